// The closed copy and the merge, from the start of the temporary nodes on, while requests fail.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "controller/jobs/kept_writes/closed_copy.h"
#include "controller/jobs/kept_writes/merge.h"
#include "tests/unit/api/fake_opensearch.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::WireAnswer;
using opensearch::WireRequest;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A host has one temporary node. One without data exits.
class TemporaryNodes final : public fleet::RehearsalHosts {
 public:
  void StartRehearsal(const std::string& host, const std::string& id,
                      const fleet::RehearsalOrder& order, Looked done) override {
    if (order.copy->bootstrap_home.empty() || !nodes.contains(host))
      return LookAtRehearsal(host, id, done);
    fleet::RehearsalView view;
    view.state = fleet::RehearsalView::State::kEnded;
    view.log = {"(term, version) pair is (1, " + host + ")"};
    done(view);
  }
  void LookAtRehearsal(const std::string& host, const std::string& /*id*/, Looked done) override {
    using enum fleet::RehearsalView::State;
    fleet::RehearsalView view;
    view.state = nodes.contains(host) && !are_killed ? kRunning : kEnded;
    view.exit_code = 137;
    done(view);
  }
  void EndRehearsal(const std::string& /*host*/, const std::string& /*id*/, bool /*keep*/,
                    Looked done) override {
    done(fleet::RehearsalView());
  }
  void CallRehearsal(const std::string& host, const std::string& id, const fleet::NodeCall& call,
                     std::function<void(StatusOr<fleet::NodeAnswer>)> done) override {
    if (are_killed) return done(Unavailable("connection refused"));
    if (call.path.starts_with("/_nodes/_local")) {
      const json own = {{"attributes", {{"drover_rehearsal", id}}}};
      return done(fleet::NodeAnswer{200, json({{"nodes", {{"own", own}}}}).dump()});
    }
    if (call.path.starts_with("/_cluster/state/master_node"))
      return done(fleet::NodeAnswer{200, R"({"master_node":"own"})"});
    const WireAnswer answer = *nodes.at(host)->Send({call.method, call.path, call.body});
    done(fleet::NodeAnswer{static_cast<int>(answer.status), answer.body});
  }

  // By host, whose name is the version of the node's cluster state.
  std::map<std::string, std::unique_ptr<FakeOpenSearch>> nodes;
  std::atomic<bool> are_killed = false;
};

FakeData SampleBackup() {
  FakeData data;
  data.objects["/_ingest/pipeline/mask"] = {{"processors", json::array()}};
  for (const char* name : {"books", "quiet", "sealed", "rebuilt", "dropped", "archive"}) {
    FakeIndex& index = data.Create(name);
    for (const char* id : {"a", "b", "c"}) index.Write(id, {{"of", name}});
  }
  data.indexes["books"].aliases["current"] = json::object();
  data.indexes["sealed"].settings = {{"index.blocks.write", "true"},
                                     {"index.final_pipeline", "mask"}};
  return data;
}

FakeData AfterClients(FakeData data) {
  FakeIndex& books = data.indexes["books"];
  books.Write("a", {{"price", 2}});
  books.Delete("b");
  for (const char* id : {"d", "e", "f"}) books.Write(id, {{"price", 1}});
  books.mappings["properties"]["price"]["type"] = "long";
  books.settings["index.refresh_interval"] = "7s";
  books.aliases.erase("current");
  ++books.revision;
  data.indexes["sealed"].Write("d", {{"piped", {true}}});
  data.indexes["archive"].Write("d", {{"n", 1}});
  data.indexes["archive"].settings["index.verified_before_close"] = "true";
  data.Delete("dropped");
  data.Delete("rebuilt");
  for (const char* name : {"rebuilt", "fresh"}) {
    FakeIndex& index = data.Create(name);
    for (const char* id : {"x", "y", "z"}) index.Write(id, {{"of", name}});
  }
  data.indexes["fresh"].aliases["current"] = json::object();
  data.indexes["fresh"].settings = {{"index.blocks.read_only", "true"}};
  data.objects["/_index_template/logs"] = {{"index_patterns", {"logs-*"}}};
  return data;
}

// What clients see, by index or object.
std::map<std::string, json> Contents(const FakeData& data) {
  std::map<std::string, json> all(data.objects.begin(), data.objects.end());
  for (const auto& [name, index] : data.indexes) {
    all[name] = {
        {"settings", index.settings}, {"mappings", index.mappings}, {"aliases", index.aliases}};
    for (const auto& [id, one] : index.documents) all[name]["documents"][id] = one.source;
  }
  return all;
}

struct Rollback {
  explicit Rollback(const FakeData& newer = AfterClients(SampleBackup()),
                    const FakeData& backup = SampleBackup())
      : newer(newer), live(std::make_shared<FakeOpenSearch>(backup)) {
    rollout::ClusterSpec spec;
    spec.endpoints = {"closed"};
    plan.live = std::make_shared<opensearch::RestClient>(spec, opensearch::RestOptions(), live);
    plan.marks = Marks();
    live->data.clock = 100;
    parts.rehearsal_hosts = &hosts;
    AddNode("1", newer);
  }

  void AddNode(const std::string& host, const std::optional<FakeData>& data) {
    if (data) hosts.nodes[host] = std::make_unique<FakeOpenSearch>(*data);
    plan.sources.push_back({"os-" + host, host, "writes", {}});
    for (RetainedSource& source : plan.sources)
      source.order.copy.emplace().bootstrap_home = plan.sources.size() > 1 ? "/home" : "";
  }

  [[nodiscard]] rollout::WriteMarks Marks() const {
    return *ReadWriteMarks(*plan.live, opensearch::Checkpoint::kLocal);
  }

  // Returns the losses, and why it has broken off.
  std::vector<std::string> Run(bool merges = false) {
    const CopyWait wait = WithStallLimit(
        [this](Millis delay) {
          waited += delay.count();
          return OkStatus();
        },
        [this] { return std::chrono::steady_clock::time_point(Millis(waited)); });
    RetainedCluster retained(parts, plan.sources, wait);
    const CopyJob job{plan, retained, wait, [](const auto&...) {}};
    const auto ending = merges ? MergeWrites(job) : control::v1::KeepWritesResponse();
    const Status status = merges ? ending.status() : CopyWhileClosed(job, &copy);
    if (merges && ending.ok()) copy = ResultOfMerge(copy, *ending);
    has_broken_off = !status.ok();
    std::vector<std::string> said = DescribeLosses(copy.losses);
    if (has_broken_off) said.push_back(Message(status));
    return said;
  }

  void Open() {
    plan.writes.CloseNodes(/*copies=*/true);
    plan.writes.CopyEnded(copy);
    plan.writes.OpenNodes(Marks());
  }

  // Request `number` of either side gets `status`; with `for_good`, so does each repetition.
  void Fail(int number, int status, bool for_good) {
    const auto on = [=, this](const std::string& side) {
      return [=, this](const WireRequest& request) -> std::optional<WireAnswer> {
        const std::lock_guard lock(mutex);
        const std::string key =
            side + " " + request.method + " " + request.path + " " + request.body;
        const bool is_first = requests++ == number;
        if (is_first) failed = key;
        if (!is_first && (!for_good || key != failed)) return std::nullopt;
        return WireAnswer{status, R"({"error":{"type":"injected"}})"};
      };
    };
    live->intercept = on("live");
    hosts.nodes["1"]->intercept = on("retained");
  }

  // Each index that differs is named, unless the copy has broken off.
  void ExpectNamed() const {
    const auto wanted = Contents(newer), present = Contents(live->data);
    for (const auto& [name, index] : newer.indexes) {
      if (has_broken_off || (present.contains(name) && present.at(name) == wanted.at(name)))
        continue;
      EXPECT_THAT(copy.losses, Contains(testing::Field(&rollout::Loss::object, name)));
    }
  }

  FakeData newer;
  std::shared_ptr<FakeOpenSearch> live;
  TemporaryNodes hosts;
  Parts parts;
  KeepPlan plan;
  rollout::CopyResult copy;
  bool has_broken_off = false;
  std::atomic<int64_t> waited = 0;
  std::mutex mutex;
  int requests = 0;
  std::string failed;
};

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
