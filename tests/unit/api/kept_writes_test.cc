#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <utility>

#include "controller/jobs/kept_writes/closed/closed_shard.h"
#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/jobs/kept_writes/shard_copy.h"
#include "controller/opensearch/documents/documents.h"

namespace drover::jobs {
namespace {

using opensearch::CutOutSources;
using opensearch::WireAnswer;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(KeptDocumentsTest, SourcesAreCutOutAsTheyAre) {
  std::vector<std::string> sources;
  EXPECT_EQ(CutOutSources(R"([{"_id":"\"_source\":{","_source":{"z":1.10,"_source":{"a":"}\\"}}},)"
                          "{\"_source\":\n{\n}}]",
                          &sources),
            "[{\"_id\":\"\\\"_source\\\":{\",\"_source\":0},{\"_source\":\n1}]");
  EXPECT_THAT(sources, ElementsAre(R"({"z":1.10,"_source":{"a":"}\\"}})", "{ }"));
}

TEST(KeptDocumentsTest, AnAnswerThatBreaksOffAnywhereIsReadWithinItsBounds) {
  const std::string answer = R"({"hits":[{"_id":"a\\","_source":{"b":"\"{"}}]})";
  for (size_t length = 0; length < answer.size(); ++length) {
    std::vector<std::string> sources;
    EXPECT_FALSE(nlohmann::json::accept(CutOutSources(answer.substr(0, length), &sources)));
  }
}

RetainedContents NodeWith(const std::string& uuid, uint64_t created, rollout::ShardMark shard) {
  return {{true, {{"logs", {uuid, created, {shard}}}}}, {{"logs", 0}}, {}};
}

rollout::WriteMarks BackupOfLogs() { return NodeWith("u", 1, {10, 1}).marks; }

TEST(ShardChoiceTest, AnIndexWithoutChangesIsNotRead) {
  EXPECT_THAT(ChooseShards(BackupOfLogs(), {NodeWith("u", 1, {10, 3})}), IsEmpty());
}

TEST(ShardChoiceTest, TheLaterTermWinsOverWritesThatNobodyAcknowledged) {
  auto changes = ChooseShards(BackupOfLogs(), {NodeWith("u", 1, {20, 3}), NodeWith("u", 1, {25, 2}),
                                               NodeWith("u", 1, {15, 3})});
  ASSERT_EQ(changes["logs"].shards.size(), 1U);
  EXPECT_EQ(changes["logs"].shards[0].node, 0U);
}

TEST(ShardChoiceTest, AStaleOrMissingShardIsAGap) {
  RetainedContents missing = NodeWith("u", 1, {0, 1});
  missing.started.clear();
  for (const RetainedContents& node : {missing, NodeWith("u", 1, {9, 2})}) {
    auto changes = ChooseShards(BackupOfLogs(), {node});
    EXPECT_THAT(changes["logs"].shards, IsEmpty());
    EXPECT_THAT(changes["logs"].gap, HasSubstr("shard 0"));
  }
}

TEST(ShardChoiceTest, AnotherHistoryIsAGapWhereverItEnds) {
  for (const uint64_t operations : {5U, 10U, 200U}) {
    auto changes = ChooseShards(NodeWith("u", 1, {10, 1, "first"}).marks,
                                {NodeWith("u", 1, {operations, 2, "second"})});
    EXPECT_THAT(changes["logs"].shards, IsEmpty());
    EXPECT_THAT(changes["logs"].gap, HasSubstr("restored from a snapshot"));
  }
}

TEST(ShardChoiceTest, ANodeThatStoppedEarlyDoesNotBringBackADeletedIndex) {
  auto changes = ChooseShards(BackupOfLogs(), {NodeWith("u", 1, {20, 2}), {{true, {}}, {}, {"u"}}});
  EXPECT_TRUE(changes["logs"].is_deleted);
  EXPECT_THAT(changes["logs"].shards, IsEmpty());
}

// Gives its answers in turn, and then errors.
class ScriptedNode final : public opensearch::Transport {
 public:
  StatusOr<WireAnswer> Send(const opensearch::WireRequest& request) override {
    if (request.path.starts_with("/_bulk")) written += request.body;
    if (request.path.starts_with("/logs/_search")) searched += request.body;
    if (request.path.starts_with("/logs/_stats")) {
      return WireAnswer{200, R"({"indices":{"logs":{"shards":{"0":[{"routing":{"primary":true},)"
                             R"("commit":{"user_data":{"history_uuid":"h"}}}]}}}})"};
    }
    if (answers.empty()) return WireAnswer{500, R"({"error":{"type":"broken","reason":"secret"}})"};
    WireAnswer answer{200, answers.front()};
    answers.pop_front();
    return answer;
  }

  std::deque<std::string> answers;
  std::string written, searched;
};

class ShardCopyTest : public ::testing::Test {
 protected:
  static std::string Hit(const std::string& id, int sequence, int term,
                         const std::string& more = "") {
    return R"({"_index":"logs","found":true,"_id":")" + id + R"(","_seq_no":)" +
           std::to_string(sequence) + R"(,"_primary_term":)" + std::to_string(term) + more + "}";
  }
  static std::string Hits(int total, const std::string& hits, int failed = 0) {
    return R"({"timed_out":false,"_shards":{"total":1,"successful":1,"failed":)" +
           std::to_string(failed) + R"(},"hits":{"total":{"value":)" + std::to_string(total) +
           R"(},"hits":[)" + hits + "]}}";
  }
  static std::string Item(int status) {
    return R"({"items":[{"x":{"_index":"logs","status":)" + std::to_string(status) +
           (status < 300 ? "" : R"(,"error":{"type":"refused"})") + "}}]}";
  }

  // The backup had 10 operations in term 1, and the retained shard has one more.
  Status Copy() {
    rollout::ClusterSpec spec;
    spec.endpoints = {"node"};
    const auto connect = [&spec](const std::shared_ptr<ScriptedNode>& node) {
      return std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), node);
    };
    const auto go_on = [this](Millis delay) {
      waited_ += delay;
      return OkStatus();
    };
    return CopyShard([&](bool /*has_failed*/) { return connect(retained_); }, connect(live_),
                     {{"logs", "", {}, {}, {}}, {true}, 0, {{10, 1, "h"}, {11, 2, "h"}, {}}, go_on},
                     &result_);
  }

  const std::shared_ptr<ScriptedNode> retained_ = std::make_shared<ScriptedNode>();
  const std::shared_ptr<ScriptedNode> live_ = std::make_shared<ScriptedNode>();
  control::v1::KeptIndex result_;
  Millis waited_{};
};

TEST_F(ShardCopyTest, AnUpdateWaitsAfterA429AndIsConditional) {
  retained_->answers = {Hits(1, Hit("a", 10, 2, R"(,"_source":{"n":1.10})"))};
  live_->answers = {Item(429), Item(409), R"({"docs":[)" + Hit("a", 3, 1) + "]}", Item(200)};
  ASSERT_TRUE(Copy().ok());
  EXPECT_GT(waited_, Millis(0));
  EXPECT_EQ(result_.updated(), 1U);
  EXPECT_THAT(live_->written, HasSubstr("\"if_primary_term\":1,\"if_seq_no\":3}}\n{\"n\":1.10}\n"));
}

TEST_F(ShardCopyTest, ADocumentThatCannotBeReadOrWrittenDoesNotStopTheNext) {
  const std::string large = R"(,"_source":{"n":")" + std::string(size_t{9} << 20, 'x') + R"("})";
  retained_->answers = {
      "too long",
      Hits(3, Hit("unread", 10, 2) + "," + Hit("large", 10, 2) + "," + Hit("small", 10, 2)),
      "too long",
      "too long",
      R"({"docs":[)" + Hit("large", 10, 2, large) + "]}",
      R"({"docs":[)" + Hit("small", 10, 2, R"(,"_source":{})") + "]}"};
  live_->answers.assign(9, Item(429));
  live_->answers.push_back(Item(201));
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(result_.created(), 1U);
  EXPECT_EQ(result_.not_kept(), 2U);
}

TEST_F(ShardCopyTest, RejectedDocumentsAreNamed) {
  for (const char* id : {"a", "b"}) {
    retained_->answers = {Hits(1, Hit(id, 10, 2, R"(,"_source":{})"))};
    live_->answers = {Item(400)};
    ASSERT_TRUE(Copy().ok());
  }
  EXPECT_EQ(result_.reason(),
            R"(the cluster has rejected writes with refused, among them _id "b", "a")");
  EXPECT_EQ(result_.not_kept(), 2U);
}

TEST_F(ShardCopyTest, AWriteSinceTheRollbackWins) {
  retained_->answers = {Hits(1, Hit("a", 10, 2, R"(,"_source":{"n":1})"))};
  live_->answers = {Item(409), R"({"docs":[)" + Hit("a", 10, 2, R"(,"_source":{"n":2})") + "]}"};
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(result_.superseded(), 1U);
  EXPECT_EQ(result_.updated(), 0U);
}

TEST_F(ShardCopyTest, OnlyADocumentOfTheBackupIsDeleted) {
  retained_->answers = {Hits(0, ""), R"({"docs":[{"found":false}]})"};
  live_->answers = {Hits(2, Hit("old", 3, 1) + "," + Hit("new", 10, 2)), Item(200)};
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(live_->written,
            R"({"delete":{"_id":"old","_index":"logs","if_primary_term":1,"if_seq_no":3}})"
            "\n");
}

TEST_F(ShardCopyTest, AReadThatBreaksOffDeletesNothing) {
  for (const std::deque<std::string>& answers : std::vector<std::deque<std::string>>{
           {Hits(0, "", /*failed=*/1)},
           {Hits(1, "")},
           {Hits(0, "")},
           {Hits(0, ""), R"({"docs":[]})"},
           {Hits(0, ""), R"({"docs":[{"error":{"type":"no_shard_available_action_exception"}}]})"},
           {Hits(0, ""), R"({"docs":[{"found":fal)"}}) {
    retained_->answers = answers;
    live_->answers = {Hits(1, Hit("old", 3, 1)), Item(200)};
    const Status copied = Copy();
    EXPECT_FALSE(copied.ok());
    EXPECT_THAT(Message(copied), ::testing::Not(HasSubstr("secret")));
    EXPECT_EQ(live_->written, "");
  }
}

class ClosedShardTest : public ShardCopyTest {
 protected:
  static std::string Count(int documents) { return nlohmann::json{{"count", documents}}.dump(); }
  // Each has its first number, its count and its sum.
  static std::string Buckets(const std::vector<std::array<int, 3>>& buckets) {
    nlohmann::json answer = nlohmann::json::object();
    for (const auto& [key, count, sum] : buckets) {
      answer["aggregations"]["numbers"]["buckets"].push_back(
          {{"key", key}, {"doc_count", count}, {"sum", {{"value", sum}}}});
    }
    return answer.dump();
  }

  // The backup has term 1, and the retained shard has three more operations.
  Status CopyAbove(uint64_t mark, bool checks_mark) {
    rollout::ClusterSpec spec;
    spec.endpoints = {"node"};
    auto retained =
        std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), retained_);
    opensearch::RestClient live(spec, opensearch::RestOptions(), live_);
    const IndexDefinition index{"logs", "", {}, {}, {}};
    return CopyClosedShard([&](bool /*has_failed*/) { return retained; }, live,
                           {.index = index,
                            .shard = {0, 0, {mark, 1, "h"}, {mark + 3, 2, "h"}},
                            .go_on = [](Millis /*delay*/) { return OkStatus(); },
                            .checks_mark = checks_mark},
                           &result_);
  }
};

TEST_F(ClosedShardTest, OnlyABucketWithSeveralDeletionsIsSplit) {
  const std::string absent = R"({"docs":[{"found":false}]})";
  retained_->answers = {Hits(0, ""), Count(1), Buckets({{100, 1, 101}}), absent, Buckets({}),
                        absent,      Count(1)};
  live_->answers = {"{}",
                    Count(4),
                    Buckets({{100, 2, 258}, {300, 2, 630}}),
                    Hits(1, Hit("a", 157, 1)),
                    Item(200),
                    Buckets({{300, 1, 305}, {320, 1, 325}}),
                    Hits(1, Hit("b", 305, 1)),
                    Item(200),
                    "{}",
                    Count(1)};
  ASSERT_TRUE(CopyAbove(1'000'000, /*checks_mark=*/false).ok());
  EXPECT_THAT(live_->searched, HasSubstr(R"({"terms":{"_seq_no":[157]}})"));
  EXPECT_THAT(live_->searched,
              HasSubstr(R"("should":[{"range":{"_seq_no":{"gte":300,"lt":400}}}])"));
  EXPECT_THAT(live_->searched, HasSubstr(R"({"terms":{"_seq_no":[305,325]}})"));
}

TEST_F(ClosedShardTest, AMarkThatTheRetainedShardHasUsedAgainDoesNotCount) {
  for (const auto& [term, range] :
       {std::pair(1, R"("gte":10,"lt":13)"), std::pair(2, R"("gte":0,"lt":13)")}) {
    retained_->answers = {Hits(1, Hit("a", 9, term)), Hits(0, ""), Count(1)};
    live_->answers = {"{}", Count(1)};
    ASSERT_TRUE(CopyAbove(10, /*checks_mark=*/true).ok());
    EXPECT_THAT(std::exchange(retained_->searched, ""), HasSubstr(range));
  }
}

}  // namespace
}  // namespace drover::jobs
