// The closed copy and the merge while requests fail.
#include <absl/synchronization/notification.h>

#include <array>

#include "tests/unit/api/fake_rollback.h"

namespace drover::jobs {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Of the backup, clients have deleted only `b` of books, and two indexes.
void ExpectNoLessThanBackup(const Rollback& rollback) {
  const FakeData& now = rollback.live->data;
  for (const char* name : {"books", "quiet", "sealed", "archive"}) {
    for (const char* id : {"a", "c"})
      EXPECT_TRUE(now.indexes.contains(name) && now.indexes.at(name).documents.contains(id))
          << name;
  }
}

TEST(FailedCopyTest, EachBusyAnswerIsRepeated) {
  for (int number = 0;; ++number) {
    Rollback rollback;
    rollback.Fail(number, number % 2 == 0 ? 429 : 503, /*for_good=*/false);
    ASSERT_THAT(rollback.Run(), IsEmpty()) << rollback.failed;
    ASSERT_EQ(Contents(rollback.live->data), Contents(rollback.newer)) << rollback.failed;
    if (!rollback.failed.empty()) continue;
    EXPECT_GT(number, 100);
    break;
  }
}

TEST(FailedCopyTest, EachRequestThatFailsForGoodLeavesAllOrANamedLoss) {
  for (int number = 0; !HasFailure(); ++number) {
    Rollback rollback;
    rollback.Fail(number, 500, /*for_good=*/true);
    const std::vector<std::string> said = rollback.Run();
    if (rollback.failed.empty()) break;
    SCOPED_TRACE(rollback.failed);
    const FakeData& now = rollback.live->data;
    if (said.empty()) {
      EXPECT_EQ(Contents(now), Contents(rollback.newer));
    }
    rollback.ExpectNamed();
    ExpectNoLessThanBackup(rollback);
    // Its definition was accepted under another name just before.
    EXPECT_TRUE(now.indexes.contains("rebuilt") ||
                rollback.failed.starts_with("live PUT /rebuilt "));
    const json sealed = SampleBackup().indexes["sealed"].settings;
    const bool is_needed_for_return =
        rollback.failed.starts_with("live PUT /sealed/_settings") ||
        rollback.failed.starts_with("live GET /sealed?") ||
        rollback.failed.starts_with("live GET /_cluster/state/metadata");
    EXPECT_TRUE(now.indexes.at("sealed").settings == sealed || is_needed_for_return);
    // The merge begins with what the copy could not put back.
    rollback.Fail(-1, 0, /*for_good=*/false);
    rollback.hosts.are_killed = true;
    rollback.Run(/*merges=*/true);
    EXPECT_EQ(now.indexes.at("sealed").settings, sealed);
    rollback.hosts.are_killed = false;
    rollback.hosts.nodes["1"] = std::make_unique<FakeOpenSearch>(rollback.newer);
    EXPECT_THAT(rollback.Run(), IsEmpty());
    EXPECT_EQ(Contents(now), Contents(rollback.newer));
  }
}

TEST(FailedCopyTest, EachRequestOfAMergeFailsInTurn) {
  FakeData newer = SampleBackup();
  newer.indexes["books"].Write("a", {{"price", 2}});
  newer.indexes["books"].Delete("b");
  newer.Create("fresh").Write("x", {{"n", 1}});
  for (const bool for_good : {false, true}) {
    for (int number = 0; !HasFailure(); ++number) {
      Rollback rollback(newer);
      rollback.Open();
      rollback.Fail(number, for_good ? 500 : 429, for_good);
      const std::vector<std::string> said = rollback.Run(/*merges=*/true);
      SCOPED_TRACE(rollback.failed);
      EXPECT_TRUE(for_good || said.empty()) << said.front();
      rollback.ExpectNamed();
      ExpectNoLessThanBackup(rollback);
      if (rollback.failed.empty()) break;
    }
  }
}

TEST(FailedCopyTest, ARejectedDefinitionLeavesTheIndexOfTheBackup) {
  FakeData newer = SampleBackup();
  newer.Delete("rebuilt");
  newer.Create("rebuilt").mappings["newer"] = true;
  newer.indexes["rebuilt"].Write("x", {{"n", 1}});
  Rollback rollback(newer);
  EXPECT_THAT(rollback.Run(),
              ElementsAre(testing::MatchesRegex("rebuilt: .*unknown parameter.*1 document.")));
  EXPECT_EQ(Contents(rollback.live->data), Contents(SampleBackup()));
}

TEST(FailedCopyTest, AKilledNodeLeavesTheBlocksAndNamesWhatIsLeft) {
  Rollback rollback;
  rollback.live->intercept = [&](const WireRequest& request) {
    if (request.path.starts_with("/_bulk")) rollback.hosts.are_killed = true;
    return std::nullopt;
  };
  EXPECT_THAT(rollback.Run(), Contains("fresh: its copy has broken off (3 documents)"));
  for (const char* name : {"sealed", "fresh", "archive"})
    EXPECT_EQ(rollback.live->data.indexes[name].settings, rollback.newer.indexes[name].settings);
}

TEST(FailedCopyTest, ACopyWithoutProgressFailsAfterFiveMinutes) {
  for (const std::string path : {"/_bulk", "/books/_mapping"}) {
    Rollback rollback;
    rollback.live->intercept = [&](const WireRequest& request) {
      return request.path.starts_with(path) ? std::optional(WireAnswer{429, "{}"}) : std::nullopt;
    };
    EXPECT_THAT(rollback.Run(), Contains(testing::MatchesRegex(".*no progress for 5 ?m.*429.*")));
    EXPECT_EQ(Millis(rollback.waited) / std::chrono::seconds(10), 30);
    EXPECT_EQ(rollback.live->data.indexes["sealed"].settings,
              rollback.newer.indexes["sealed"].settings);
  }
}

TEST(FailedCopyTest, TheComparisonFindsWhatTheClusterHasOnlyAcknowledged) {
  for (const std::string path :
       {"/books/_mapping", "/books/_settings", "/_aliases", "/sealed/_settings"}) {
    Rollback rollback;
    rollback.live->intercept = [&](const WireRequest& request) {
      const bool lifts = request.body.find("null") != std::string::npos;
      return request.path == path && !lifts ? std::optional(WireAnswer{200, "{}"}) : std::nullopt;
    };
    rollback.live->data.indexes["books"].settings["index.refresh_interval"] = "1s";
    EXPECT_THAT(rollback.Run(), Contains(HasSubstr("it differs in"))) << path;
  }
}

// A rollback from the snapshot has given each index another UUID, and has left no tombstone.
FakeData AfterRestore(FakeData data) {
  for (auto& [name, index] : data.indexes) index.uuid = index.history = name + "-restored";
  data.tombstones.clear();
  return data;
}

TEST(FailedCopyTest, ASecondRollbackKeepsItsWritesAndNeverHasLess) {
  const FakeData newer = AfterRestore(AfterClients(SampleBackup()));
  for (int number = 0; !HasFailure(); ++number) {
    Rollback rollback(newer);
    rollback.Fail(number, 500, /*for_good=*/true);
    const std::vector<std::string> said = rollback.Run();
    SCOPED_TRACE(rollback.failed);
    ExpectNoLessThanBackup(rollback);
    if (!rollback.failed.empty()) continue;
    EXPECT_THAT(said, IsEmpty());
    EXPECT_EQ(Contents(rollback.live->data), Contents(newer));
    break;
  }
}

TEST(FailedCopyTest, ADamagedNodeCostsOnlyTheShardsThatNoOtherHasInSync) {
  FakeData newest = AfterClients(SampleBackup()), earlier = SampleBackup();
  for (const bool is_in_sync : {true, false}) {
    newest.indexes["quiet"].has_copy = false;
    newest.indexes["quiet"].in_sync = {is_in_sync ? "second" : "third"};
    for (auto& [name, index] : earlier.indexes) index.in_sync = {index.allocation = "second"};
    Rollback rollback(earlier);
    rollback.AddNode("2", newest);
    rollback.AddNode("3", std::nullopt);
    const std::vector<std::string> said = rollback.Run();
    EXPECT_EQ(Contents(rollback.live->data), Contents(newest));
    EXPECT_EQ(said, is_in_sync ? std::vector<std::string>()
                               : std::vector<std::string>{
                                     "quiet: no node has retained a current copy of shard 0"});
  }
}

TEST(FailedCopyTest, OneNodeOfTwoSufficesOnlyIfTheOtherWasDown) {
  for (const bool was_down : {true, false}) {
    Rollback rollback;
    rollback.AddNode("2", std::nullopt);
    rollback.plan.sources.back().was_down = was_down;
    EXPECT_EQ(rollback.Run().size(), was_down ? 0 : 1);
    EXPECT_EQ(Contents(rollback.live->data), Contents(rollback.newer));
  }
}

TEST(CopyTimeTest, TheSearchesFollowTheDocumentsAndNotTheOperations) {
  FakeData newer = SampleBackup();
  FakeIndex& books = newer.indexes["books"];
  for (int number = 0; number < 100; ++number) {
    books.operations += 500'000;  // updates of the document that follows
    books.Write(std::to_string(number), {{"price", number}});
  }
  Rollback rollback(newer);
  int searches = 0;
  rollback.hosts.nodes["1"]->intercept = [&searches](const WireRequest& request) {
    if (request.path.starts_with("/books/_search")) ++searches;
    return std::optional<WireAnswer>();
  };
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(Contents(rollback.live->data), Contents(newer));
  EXPECT_LT(searches, 15);
}

TEST(CopyTimeTest, OnlyAPageWithAnErrorIsWrittenAgain) {
  FakeData newer = SampleBackup();
  for (int number = 0; number < 2'000; ++number)
    newer.indexes["books"].Write(std::to_string(number), {{"price", number}});
  Rollback rollback(newer);
  int first_attempts = 0, repetitions = 0;
  rollback.live->intercept = [&](const WireRequest& request) -> std::optional<WireAnswer> {
    if (!request.path.starts_with("/_bulk")) return std::nullopt;
    const bool is_first = request.path.ends_with("filter_path=errors");
    if (++(is_first ? first_attempts : repetitions) == 2 && is_first)
      return WireAnswer{200, R"({"errors":true})"};
    return std::nullopt;
  };
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(Contents(rollback.live->data), Contents(newer));
  EXPECT_EQ(rollback.copy.copied, 2'000U);
  EXPECT_GT(first_attempts, 2);
  EXPECT_EQ(repetitions, 1);
}

TEST(CopyTimeTest, TwoHostsAreReadAtTheSameTime) {
  FakeData first = AfterClients(SampleBackup()), second = first;
  first.indexes["fresh"].has_copy = second.indexes["books"].has_copy = false;
  Rollback rollback(first);
  rollback.AddNode("2", second);
  // Each host's first page waits for the other's.
  std::array<absl::Notification, 2> asked;
  std::atomic<int> met = 0;
  for (const size_t host : {0U, 1U}) {
    rollback.hosts.nodes[std::to_string(host + 1)]->intercept = [&, host](const WireRequest& one) {
      if (one.path.contains("/_search?") && one.path.contains("_shards:") &&
          !asked.at(host).HasBeenNotified()) {
        asked.at(host).Notify();
        if (asked.at(1 - host).WaitForNotificationWithTimeout(absl::Seconds(20))) ++met;
      }
      return std::optional<WireAnswer>();
    };
  }
  EXPECT_THAT(rollback.Run(), IsEmpty());
  EXPECT_EQ(met, 2);
  EXPECT_EQ(Contents(rollback.live->data), Contents(first));
}

// The statistics lack a shard that moves to another node meanwhile.
TEST(FailedCopyTest, ACountThatDiffersIsReadAgain) {
  int reads = 0;
  const auto losses = [&reads](int first_empty, int empty_answers) {
    Rollback rollback;
    reads = 0;
    rollback.live->intercept =
        [&](const opensearch::WireRequest& request) -> std::optional<WireAnswer> {
      if (!request.path.contains("docs.count")) return std::nullopt;
      ++reads;
      if (reads < first_empty || reads >= first_empty + empty_answers) return std::nullopt;
      return WireAnswer{200, "{}"};
    };
    return rollback.Run();
  };
  ASSERT_THAT(losses(0, 0), IsEmpty());
  const int comparison = reads;
  EXPECT_THAT(losses(comparison, 1), IsEmpty());
  EXPECT_FALSE(losses(comparison, 100).empty());
}

TEST(FailedCopyTest, AMergeCopiesAMissingIndexAndForgetsNoOtherLoss) {
  Rollback rollback(SampleBackup());
  rollback.live->data.Delete("quiet");
  rollback.live->data.indexes["books"].documents.erase("a");
  rollback.copy.losses = {{"quiet", "it is missing", 3, true},
                          {"books", "it has 2 documents", 0, true}};
  rollback.Open();
  EXPECT_THAT(rollback.Run(/*merges=*/true), ElementsAre("books: it has 2 documents"));
  EXPECT_EQ(Contents(rollback.live->data)["quiet"], Contents(rollback.newer)["quiet"]);
}

}  // namespace
}  // namespace drover::jobs
