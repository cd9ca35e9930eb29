// The closed copy and the merge between fake clusters, from the start of the temporary nodes on.
#ifndef DROVER_TESTS_UNIT_API_FAKE_ROLLBACK_H_
#define DROVER_TESTS_UNIT_API_FAKE_ROLLBACK_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "controller/jobs/kept_writes/closed/closed_copy.h"
#include "controller/jobs/kept_writes/merge.h"
#include "tests/unit/api/fake_opensearch.h"

namespace drover::jobs {

using nlohmann::json;
using opensearch::WireAnswer;
using opensearch::WireRequest;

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

inline FakeData SampleBackup() {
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

inline FakeData AfterClients(FakeData data) {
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
inline std::map<std::string, json> Contents(const FakeData& data) {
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
      EXPECT_THAT(copy.losses, testing::Contains(testing::Field(&rollout::Loss::object, name)));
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

}  // namespace drover::jobs

#endif  // DROVER_TESTS_UNIT_API_FAKE_ROLLBACK_H_
