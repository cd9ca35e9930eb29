// Snapshots by their names: one name is one snapshot, and a deletion is sent once.
#include "controller/opensearch/snapshots/snapshot_calls.h"

#include <gmock/gmock.h>

#include <atomic>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;

// Resolves a wildcard as a cluster does.
Reply OfWildcard(const SeenRequest& seen, const std::string& snapshots) {
  if (seen.Line() == "GET /_snapshot/backups/_status") return {200, R"({"snapshots":[]})"};
  return {200, snapshots};
}

StatusOr<rollout::SnapshotView> Get(const std::string& name, const std::string& answer) {
  HttpServer server([&](const SeenRequest& seen) { return OfWildcard(seen, answer); });
  return ApiOf(SpecOf({server.url()}))->GetSnapshot("backups", name);
}

constexpr char kOne[] = R"({"snapshots":[{"snapshot":"drover-7f3c9a1e","state":"SUCCESS"}]})";

TEST(NewestSnapshot, IsTheLatestSuccessWithItsSizesOrSaysWhyNot) {
  std::atomic<bool> readable{true};
  HttpServer server([&](const SeenRequest& seen) -> Reply {
    if (seen.Line() == "GET /_snapshot/backups/_all") {
      return {200, R"({"snapshots":[{"snapshot":"b","state":"SUCCESS","start_time_in_millis":2},
                                    {"snapshot":"a","state":"SUCCESS","start_time_in_millis":1},
                                    {"snapshot":"c","state":"FAILED","start_time_in_millis":3}]})"};
    }
    if (!readable || seen.Line() != "GET /_snapshot/backups/b/_status") return {500, "unreadable"};
    return {200, R"({"snapshots":[{"indices":{"logs":{"stats":{"total":{"size_in_bytes":7}}}}}]})"};
  });
  const auto api = ApiOf(SpecOf({server.url()}));
  const rollout::SnapshotBase base = api->NewestSnapshot("backups");
  EXPECT_EQ(base.error, "");
  EXPECT_EQ(base.index_bytes, (std::map<std::string, uint64_t>{{"logs", 7}}));
  readable = false;
  EXPECT_THAT(api->NewestSnapshot("backups").error, HasSubstr("snapshot b cannot be read"));
}

TEST(SnapshotByName, OneOfAnotherNameIsNotThere) {
  const auto exact = Get("drover-7f3c9a1e", kOne);
  ASSERT_TRUE(exact.ok()) << exact.status();
  EXPECT_EQ(exact->state, "SUCCESS");
  const auto wildcard = Get("drover-7f*", kOne);
  ASSERT_TRUE(wildcard.ok()) << wildcard.status();
  EXPECT_EQ(wildcard->state, "");
  EXPECT_EQ(wildcard->name, "drover-7f*");
}

TEST(SnapshotByName, SeveralAreNoneUnlessOneHasTheName) {
  const std::string two = R"({"snapshots":[{"snapshot":"a","state":"SUCCESS"},
                                           {"snapshot":"b","state":"PARTIAL"}]})";
  EXPECT_EQ(Get("_all", two)->state, "");
  EXPECT_EQ(Get("b", two)->state, "PARTIAL");
}

// "Not there" has consequences: what is no list of snapshots does not say so.
TEST(SnapshotByName, AnAnswerWithoutAListIsAnError) {
  EXPECT_EQ(Get("a", "{}").status().code(), StatusCode::kFailedPrecondition);
}

class DeleteOnce final : public Transport {
 public:
  StatusOr<WireAnswer> Send(const WireRequest& request) override {
    sent.push_back(request);
    if (!down.ok()) return down;
    return answer;
  }
  std::vector<WireRequest> sent;
  WireAnswer answer{200, R"({"acknowledged":true})"};
  Status down;
};

class SnapshotDeletion : public ::testing::Test {
 protected:
  Status Delete() { return DeleteSnapshot(client_, "backups", "drover-1"); }

  std::shared_ptr<DeleteOnce> wire_ = std::make_shared<DeleteOnce>();
  RestClient client_{SpecOf({"http://10.0.0.1:9200", "http://10.0.0.2:9200"}), {}, wire_};
};

TEST_F(SnapshotDeletion, HasMinutes) {
  EXPECT_TRUE(Delete().ok());
  ASSERT_THAT(wire_->sent, SizeIs(1));
  EXPECT_EQ(wire_->sent[0].method, "DELETE");
  EXPECT_EQ(wire_->sent[0].path, "/_snapshot/backups/drover-1");
  EXPECT_GE(wire_->sent[0].timeout, Millis(240'000));
  // drover itself waits ten minutes.
  EXPECT_LT(wire_->sent[0].timeout, Millis(600'000));
}

TEST_F(SnapshotDeletion, IsNotSentTwice) {
  wire_->down = DeadlineExceeded("no answer in time");
  const Status status = Delete();
  EXPECT_EQ(status.code(), StatusCode::kUnavailable);
  EXPECT_THAT(Message(status), HasSubstr("check before you retry"));
  EXPECT_THAT(wire_->sent, SizeIs(1));
}

// Such an answer says nothing about whether it was done, and may be another one the next time.
TEST_F(SnapshotDeletion, IsInDoubtWhereTheClusterIsBusyOrAProxyGaveUp) {
  for (const long status : {429, 502, 503, 504}) {
    wire_->answer = {status, R"({"error":{"type":"busy","reason":"another one runs"}})"};
    wire_->sent.clear();
    EXPECT_EQ(Delete().code(), StatusCode::kUnavailable) << status;
    EXPECT_THAT(wire_->sent, SizeIs(1));
  }
  wire_->answer = {500, R"({"error":{"type":"repository_exception","reason":"read-only"}})"};
  EXPECT_EQ(Delete().code(), StatusCode::kFailedPrecondition);
  wire_->answer = {404, R"({"error":{"type":"snapshot_missing_exception","reason":"gone"}})"};
  EXPECT_EQ(Delete().code(), StatusCode::kNotFound);
}

TEST(RequestTimeout, IsTheRuleAndSlowRequestsGrowWithIt) {
  const auto timeouts = [](Millis rule) {
    rollout::ClusterSpec spec = SpecOf({"http://127.0.0.1:9200"});
    spec.rules.request_timeout = rule;
    const auto wire = std::make_shared<DeleteOnce>();
    RestClient client(spec, OptionsFor(spec, nullptr), wire);
    EXPECT_TRUE(client.Call({.path = "/_nodes"}).ok());
    EXPECT_TRUE(client.Call({.path = "/_flush", .timeout = Millis(90'000)}).ok());
    return std::pair(wire->sent.at(0).timeout, wire->sent.at(1).timeout);
  };
  EXPECT_EQ(timeouts(Millis(20'000)), std::pair(Millis(20'000), Millis(90'000)));
  EXPECT_EQ(timeouts(Millis(50'000)), std::pair(Millis(50'000), Millis(120'000)));
  EXPECT_EQ(timeouts(Millis(5'000)), std::pair(Millis(5'000), Millis(90'000)));
}

}  // namespace
}  // namespace drover::opensearch
