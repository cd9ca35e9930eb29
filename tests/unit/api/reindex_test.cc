// An index made anew: in one go, with an interruption after each call, and over the service.
#include "controller/jobs/reindex/reindex_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drover/control/v1/index.grpc.pb.h"
#include "drover/control/v1/rollout.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {

namespace pb = drover::control::v1;
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr int kMostSteps = 90;
constexpr char kTemporary[] = "drover-reindex-logs";

bool HasEnded(const jobs::ReindexProgress& progress) {
  return progress.what == jobs::ReindexProgress::What::kDone ||
         progress.what == jobs::ReindexProgress::What::kLeftAlone;
}

// Advances until it is done, while a client writes between any two steps.
StatusOr<jobs::ReindexProgress> RunToEnd(FakeReindexApi& api,
                                         jobs::IndexReindex::Options options = {}) {
  jobs::IndexReindex run(api, "logs", options);
  for (int i = 0; i < kMostSteps; ++i) {
    api.Write("logs");
    const StatusOr<jobs::ReindexProgress> progress = run.Advance();
    if (!progress.ok() || HasEnded(*progress)) return progress;
  }
  return Internal("it does not come to an end");
}

// As a controller that is killed once `calls` have changed something.
void RunUntil(FakeReindexApi& api, size_t calls, bool keep_old = false) {
  jobs::IndexReindex run(api, "logs", {.keep_old = keep_old});
  while (api.calls.size() < calls) {
    api.Write("logs");
    ASSERT_TRUE(run.Advance().ok());
  }
  api.Write("logs");
}

void RunUntil(FakeReindexApi& api, const std::string& call) {
  jobs::IndexReindex run(api, "logs", {});
  while (api.calls.empty() || api.calls.back() != call) ASSERT_TRUE(run.Advance().ok());
}

void ExpectNothingLeft(const FakeReindexApi& api) {
  ASSERT_TRUE(api.indices.contains("logs"));
  const FakeIndex& logs = api.indices.at("logs");
  EXPECT_EQ(logs.documents, FakeReindexApi::kDocuments);
  EXPECT_EQ(logs.updates, api.acknowledged);
  EXPECT_THAT(logs.aliases, ElementsAre("all-logs", "write-logs"));
  EXPECT_FALSE(logs.record.has_value());
  EXPECT_EQ(logs.settings, FakeIndex().settings);
  EXPECT_FALSE(api.indices.contains(kTemporary));
  EXPECT_FALSE(api.data_lost);
}

void ExpectMadeAnew(const FakeReindexApi& api) {
  ExpectNothingLeft(api);
  EXPECT_EQ(api.indices.at("logs").created_version, "2.19.4");
}

void ExpectAsBefore(const FakeReindexApi& api) {
  ExpectNothingLeft(api);
  EXPECT_EQ(api.indices.at("logs").uuid, "old");
  EXPECT_FALSE(api.indices.at("logs").write_block.has_value());
}

TEST(ReindexTest, InOneGo) {
  FakeReindexApi api;
  const auto end = RunToEnd(api);
  ASSERT_TRUE(end.ok()) << end.status();
  EXPECT_EQ(end->what, jobs::ReindexProgress::What::kDone);
  ExpectMadeAnew(api);
  EXPECT_GT(api.acknowledged, 0U);
  EXPECT_FALSE(api.indices.at("logs").write_block.has_value());
  EXPECT_THAT(api.calls,
              ElementsAre("CreateTemporary", "BlockWrites", "BeginCopy", "BlockTemporary",
                          "HandOver", "FreeName", "Clone", "PutSettings", "MoveAliases",
                          "ForgetRecord", "RestoreBlock", "DeleteTemporary"));
}

// The controller is killed after each call; the next one puts right what is left, and the same
// command leads to the end. A client writes all the time.
TEST(ReindexTest, KilledAtAnyStepItIsPutRightAndLosesNothing) {
  FakeReindexApi once;
  ASSERT_TRUE(RunToEnd(once).ok());
  for (size_t killed = 1; killed < once.calls.size(); ++killed) {
    SCOPED_TRACE("killed after " + once.calls[killed - 1]);
    FakeReindexApi api;
    ASSERT_NO_FATAL_FAILURE(RunUntil(api, killed));
    const auto right = RunToEnd(api, {.only_put_right = true});
    ASSERT_TRUE(right.ok()) << right.status();
    const bool was_gone = killed >= 5;  // HandOver
    if (was_gone) {
      ExpectMadeAnew(api);
    } else {
      ExpectAsBefore(api);
    }
    EXPECT_THAT(right->text, HasSubstr(was_gone ? "was reindexed" : "in its original state"));
    ASSERT_TRUE(RunToEnd(api).ok());
    ExpectMadeAnew(api);
  }
}

TEST(ReindexTest, TheSameCommandPutsRightFirstToo) {
  FakeReindexApi api;
  ASSERT_NO_FATAL_FAILURE(RunUntil(api, "BeginCopy"));
  api.copied_each_look = 0;  // it runs still
  jobs::IndexReindex run(api, "logs", {});
  while (api.calls.back() != "CancelCopy") ASSERT_TRUE(run.Advance().ok());
  api.copied_each_look = FakeReindexApi::kDocuments;
  ASSERT_TRUE(RunToEnd(api).ok());
  ExpectMadeAnew(api);
}

TEST(ReindexTest, AnAnswerThatIsLostIsNoHarmAtAnyCall) {
  FakeReindexApi once;
  ASSERT_TRUE(RunToEnd(once).ok());
  const int calls = static_cast<int>(once.calls.size());
  for (int lost = 1; lost <= calls; ++lost) {
    FakeReindexApi api;
    api.lost_answer = lost;
    const auto end = RunToEnd(api);
    ASSERT_TRUE(end.ok()) << lost << ": " << end.status();
    ExpectMadeAnew(api);
  }
}

TEST(ReindexTest, WhatWasSetBeforeIsPutBack) {
  FakeReindexApi api;
  FakeIndex& logs = api.indices.at("logs");
  logs.open = false;
  logs.write_block = "false";
  logs.policy = "hot-cold";
  logs.state = "cold";
  const auto end = RunToEnd(api);
  ASSERT_TRUE(end.ok()) << end.status();
  ExpectMadeAnew(api);
  EXPECT_FALSE(api.indices.at("logs").open);
  EXPECT_EQ(api.indices.at("logs").write_block, "false");
  EXPECT_EQ(api.indices.at("logs").policy, "hot-cold");
  EXPECT_EQ(api.indices.at("logs").state, "cold");
}

TEST(ReindexTest, ABlockOfSomebodyElseStays) {
  FakeReindexApi api;
  api.indices.at("logs").write_block = "true";
  ASSERT_TRUE(RunToEnd(api).ok());
  EXPECT_EQ(api.indices.at("logs").write_block, "true");
  EXPECT_THAT(api.calls, Not(Contains("RestoreBlock")));
}

TEST(ReindexTest, APolicyThatCannotBeAttachedIsSaidAndHoldsUpNothing) {
  FakeReindexApi api;
  api.indices.at("logs").policy = "hot-cold";
  api.refusal = FailedPrecondition("no such policy");
  const auto end = RunToEnd(api);
  ASSERT_TRUE(end.ok()) << end.status();
  EXPECT_THAT(end->text, HasSubstr("its policy hot-cold is not attached"));
  EXPECT_FALSE(api.indices.at("logs").write_block.has_value());
  EXPECT_FALSE(api.indices.contains(kTemporary));
}

TEST(ReindexTest, TheOldOneIsKeptWhereItIsWanted) {
  FakeReindexApi api;
  ASSERT_TRUE(RunToEnd(api, {.keep_old = true}).ok());
  ExpectMadeAnew(api);
  EXPECT_EQ(api.indices.at("drover-old-logs").created_version, "1.3.20");
  // One of an earlier time is not taken for it.
  FakeReindexApi again;
  again.indices["drover-old-logs"] = FakeIndex();
  EXPECT_THAT(Message(RunToEnd(again, {.keep_old = true}).status()),
              HasSubstr("drover-old-logs already"));
  EXPECT_THAT(again.calls, IsEmpty());
}

TEST(ReindexTest, OneOfThePresentVersionIsLeftAlone) {
  FakeReindexApi api;
  api.indices.at("logs").created_version = "2.0.1";
  const auto end = RunToEnd(api);
  ASSERT_TRUE(end.ok());
  EXPECT_EQ(end->what, jobs::ReindexProgress::What::kLeftAlone);
  EXPECT_THAT(end->text, HasSubstr("skipped: it was created by 2.0.1"));
  EXPECT_THAT(api.calls, IsEmpty());
}

TEST(ReindexTest, WhatCannotBeCopiedExactlyIsRefusedBeforeAnythingIsDone) {
  FakeReindexApi api;
  api.obstacles = {"its mapping keeps no _source"};
  EXPECT_THAT(Message(RunToEnd(api).status()),
              HasSubstr("nothing was changed: its mapping keeps no _source"));
  EXPECT_THAT(api.calls, IsEmpty());
}

TEST(ReindexTest, ACopyThatFailsOrIsNotTheSameIsGivenUp) {
  FakeReindexApi failing, lossy, other;
  failing.copy_failure = "document 7: mapper_parsing_exception: no";
  lossy.documents_lost = 1;
  other.content_difference = "the field body finds less";
  const std::map<FakeReindexApi*, std::string> said = {{&failing, "document 7"},
                                                       {&lossy, "999 documents, but logs has 1000"},
                                                       {&other, "the field body finds less"}};
  for (const auto& [api, text] : said) {
    const std::string message = Message(RunToEnd(*api).status());
    EXPECT_THAT(message, HasSubstr(text));
    EXPECT_THAT(message, HasSubstr("logs is in its original state"));
    ExpectAsBefore(*api);
  }
}

TEST(ReindexTest, WhatSomebodyElseDidIsNotPapered) {
  FakeReindexApi api;
  ASSERT_NO_FATAL_FAILURE(RunUntil(api, "FreeName"));
  FakeIndex foreign;
  foreign.uuid = "foreign";
  api.indices["logs"] = foreign;
  EXPECT_THAT(Message(RunToEnd(api).status()), HasSubstr("another client created an index logs"));
  EXPECT_EQ(api.indices.at(kTemporary).documents, FakeReindexApi::kDocuments);
}

TEST(ReindexTest, AnOldIndexThatIsGoneIsNotReplacedByHalfACopy) {
  FakeReindexApi api;
  ASSERT_NO_FATAL_FAILURE(RunUntil(api, "BeginCopy"));
  api.indices.erase("logs");
  EXPECT_THAT(Message(RunToEnd(api).status()), HasSubstr("not a complete copy"));
  EXPECT_THAT(api.calls, Not(Contains("Clone")));
}

TEST(ReindexTest, ABlockThatWasTakenAwayIsSeen) {
  for (const bool is_back : {false, true}) {
    FakeReindexApi api;
    jobs::IndexReindex run(api, "logs", {});
    while (api.calls.empty() || api.calls.back() != "BeginCopy") ASSERT_TRUE(run.Advance().ok());
    api.indices.at("logs").write_block.reset();
    ASSERT_TRUE(api.Write("logs"));
    if (is_back) api.indices.at("logs").write_block = "true";
    StatusOr<jobs::ReindexProgress> progress = run.Advance();
    while (progress.ok() && !HasEnded(*progress)) progress = run.Advance();
    EXPECT_THAT(Message(progress.status()), HasSubstr("write"));
    ExpectAsBefore(api);
  }
}

TEST(ReindexTest, ItDoesNotWaitForEver) {
  FakeReindexApi api;
  api.copied_each_look = 0;
  EXPECT_THAT(Message(RunToEnd(api, {.patience = Millis(0)}).status()), HasSubstr("timed out"));
  ExpectAsBefore(api);
}

TEST(ReindexTest, SomeAreNotForIt) {
  for (const std::string name :
       {".ds-metrics-000001", "a*", "", "drover-reindex-logs", "drover-old-logs"}) {
    EXPECT_NE(rollout::WhyNotReindexed(name), "") << name;
  }
  EXPECT_EQ(rollout::WhyNotReindexed(".opendistro_security"), "");
  EXPECT_EQ(rollout::WhyNotReindexed(".hidden"), "");
}

TEST(ReindexTest, NoUnprotectedCopyOfTheSecurityIndexIsKept) {
  rollout::ReindexView view;
  view.name = ".opendistro_security";
  view.is_protected = true;
  view.version = "2.19.4";
  view.index.exists = true;
  view.index.created_version = "1.3.20";
  rollout::ReindexMemory memory;
  EXPECT_EQ(rollout::DecideReindex(view, memory).step, rollout::ReindexStep::kCreateTemporary);
  memory.keep_old = true;
  EXPECT_EQ(rollout::DecideReindex(view, memory).step, rollout::ReindexStep::kRefuse);
}

TEST(ReindexTest, AnUnreadableCopyIsVerifiedByItsWrites) {
  rollout::ReindexView view;
  view.name = ".opendistro_security";
  view.record.emplace().index = view.name;
  view.index.exists = view.index.ready = view.index.blocked = true;
  view.index.documents = view.index.writes = 10;
  view.temporary = view.index;
  view.temporary.unreadable = view.is_proved = true;
  view.task = rollout::CopyTask{"n1:4", true, "", 10, 10};
  rollout::ReindexMemory memory;
  memory.blocked = true;
  EXPECT_EQ(rollout::DecideReindex(view, memory).step, rollout::ReindexStep::kHandOver);
  view.temporary.writes = 11;
  EXPECT_EQ(rollout::DecideReindex(view, memory).step, rollout::ReindexStep::kRefuse);
}

class ReindexServiceTest : public ::testing::Test {
 protected:
  ReindexServiceTest() {
    EXPECT_TRUE(
        served.clusters.PutCluster({"search-prod", "search-prod h1/search/os", Time{}}).ok());
    rollout::World& world = served.coordinator.world;
    world.hosts = {TestHost("h1")};
    rollout::ProjectView& project = world.projects[{"h1", "search"}] = world.hosts[0].projects[0];
    project.services[0].name = "os";
    project.services[0].environment["node.name"] = "os-1";
    world.cluster.nodes.emplace_back().name = "os-1";
  }

  // Its last message and how it ended.
  std::pair<pb::ReindexIndexesResponse, grpc::Status> Reindex(
      const std::vector<std::string>& names) {
    grpc::ClientContext context;
    pb::ReindexIndexesRequest request;
    request.set_cluster("search-prod");
    for (const std::string& name : names) request.add_indexes(name);
    const auto reader = indexes->ReindexIndexes(&context, request);
    pb::ReindexIndexesResponse message, last;
    while (reader->Read(&message)) last = message;
    return {last, reader->Finish()};
  }

  Served served;
  std::unique_ptr<pb::IndexService::Stub> indexes = pb::IndexService::NewStub(served.channel);
};

TEST_F(ReindexServiceTest, RunsToItsEnd) {
  served.reindex_api->copied_each_look = FakeReindexApi::kDocuments;
  const auto [last, status] = Reindex({"logs"});
  EXPECT_TRUE(status.ok()) << status.error_message();
  EXPECT_EQ(last.state(), pb::REINDEX_STATE_DONE);
  ExpectMadeAnew(*served.reindex_api);
  EXPECT_TRUE(Eventually([&] { return Reindex({"logs"}).second.ok(); }));
}

TEST_F(ReindexServiceTest, WhereTheCallerLeavesTheIndexIsPutBack) {
  served.reindex_api->copied_each_look = 0;
  grpc::ClientContext context;
  pb::ReindexIndexesRequest request;
  request.set_cluster("search-prod");
  request.add_indexes("logs");
  const auto reader = indexes->ReindexIndexes(&context, request);
  pb::ReindexIndexesResponse message;
  while (reader->Read(&message) && !message.text().starts_with("copying ")) {
  }
  context.TryCancel();
  EXPECT_EQ(reader->Finish().error_code(), grpc::StatusCode::CANCELLED);
  EXPECT_TRUE(Eventually([&] { return served.reindex_api->Write("logs"); }));
  EXPECT_TRUE(Eventually([&] { return served.reindex_api->Calls().back() == "DeleteTemporary"; }));
  // The same command waits until that is done.
  served.reindex_api->copied_each_look = FakeReindexApi::kDocuments;
  EXPECT_TRUE(Reindex({"logs"}).second.ok());
  ExpectMadeAnew(*served.reindex_api);
}

TEST_F(ReindexServiceTest, AStartPutsRightWhatADeadControllerHasLeft) {
  ASSERT_NO_FATAL_FAILURE(RunUntil(*served.reindex_api, "BeginCopy"));
  served.control->PutReindexesRight();
  EXPECT_TRUE(Eventually([&] { return served.reindex_api->Calls().back() == "DeleteTemporary"; }));
  EXPECT_TRUE(Reindex({"logs"}).second.ok());
  ExpectMadeAnew(*served.reindex_api);
}

TEST_F(ReindexServiceTest, AStartLeavesTheReindexOfAnotherClusterAtTheSameAddressAlone) {
  ASSERT_NO_FATAL_FAILURE(RunUntil(*served.reindex_api, "BeginCopy"));
  served.coordinator.world.projects.at({"h1", "search"}).services[0].container->state = "exited";
  served.control->PutReindexesRight();
  ASSERT_TRUE(Eventually([&] { return !served.coordinator.Appended().empty(); }));
  EXPECT_THAT(served.coordinator.Appended().front().text, HasSubstr("no host confirms"));
  EXPECT_EQ(served.reindex_api->Calls().back(), "BeginCopy");
}

TEST_F(ReindexServiceTest, ARolloutThatHasNotEndedRefusesIt) {
  rollout::Rollout rollout = TestRollout();
  rollout.phase = rollout::Phase::kPaused;
  served.coordinator.Commit(rollout, {});
  const auto [last, status] = Reindex({"logs"});
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("has not finished (PAUSED)"));
  pb::ErrorDetail detail;
  ASSERT_TRUE(detail.ParseFromString(status.error_details()));
  EXPECT_EQ(detail.reason(), pb::ERROR_REASON_CLUSTER_BUSY);
  EXPECT_THAT(served.reindex_api->calls, IsEmpty());
}

TEST_F(ReindexServiceTest, ARefusalNamesWhatToDo) {
  const auto [last, status] = Reindex({".ds-app-logs-000001"});
  EXPECT_EQ(status.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(status.error_message(), HasSubstr("POST app-logs/_rollover"));
  EXPECT_EQ(Reindex({}).second.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(ReindexServiceTest, ListsWhatIsTooOld) {
  for (const auto& [name, created] : std::map<std::string, std::string>{
           {"new", "2.19.4"}, {"old", "1.3.20"}, {"older", "elasticsearch-7.10.2"}}) {
    rollout::IndexView index;
    index.name = name;
    index.created_version = created;
    served.cluster_api->observation.indices.push_back(index);
  }
  const auto names = [&](const std::string& too_old_for) {
    grpc::ClientContext context;
    pb::ListIndexesRequest request;
    request.set_cluster("search-prod");
    request.set_too_old_for(too_old_for);
    pb::ListIndexesResponse response;
    EXPECT_TRUE(indexes->ListIndexes(&context, request, &response).ok());
    std::vector<std::string> out;
    for (const auto& index : response.indexes()) out.push_back(index.name());
    return out;
  };
  EXPECT_THAT(names(""), ElementsAre("new", "old", "older"));
  EXPECT_THAT(names("3.8.0"), ElementsAre("old", "older"));
  EXPECT_THAT(names("2.19.4"), IsEmpty());
}

}  // namespace
}  // namespace drover::api
