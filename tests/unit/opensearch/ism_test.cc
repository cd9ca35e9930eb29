// Restores against a fake of Index State Management, written from the plugin's replies and source.
#include "controller/opensearch/snapshots/ism.h"

#include <gmock/gmock.h>

#include <map>
#include <mutex>
#include <sstream>

#include "controller/model/ism_index.h"
#include "controller/opensearch/snapshots/refill.h"
#include "tests/unit/opensearch/helpers.h"
#include "tests/unit/opensearch/unused_cluster_api.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kCopy[] = "drover-proof-.opendistro-ism-config";

// A new cluster in which policy `expire` has a template for app-*.
class IsmNode {
 public:
  struct Index {
    bool auto_manage = true;
    bool open = true;
    std::string policy = {}, state = {};
    std::chrono::days age{1};
    std::optional<std::chrono::days> rollover_age = {};
  };

  void Save(const std::string& index, const std::string& policy, const std::string& state,
            const json& change = nullptr) {
    const std::string uuid = "old-" + std::to_string(documents.size());
    documents.push_back({{"managed_index",
                          {{"index", index},
                           {"index_uuid", uuid},
                           {"policy_id", policy},
                           {"change_policy", change}}}});
    if (state.empty()) return;
    documents.push_back(
        {{"managed_index_metadata",
          {{"index_uuid", uuid}, {"transition_to", nullptr}, {"state", {{"name", state}}}}}});
  }

  Reply Answer(const SeenRequest& seen) {
    const std::lock_guard lock(mutex_);
    if (seen.target.size() > 4'096) return {400, R"({"error":"too_long_frame_exception"})"};
    const std::string line = seen.Line();
    const json body = json::parse(seen.body, nullptr, false);
    if (line.ends_with("/_restore")) return Restore(body);
    if (line == std::string("DELETE /") + kCopy) return {indices.erase(kCopy) > 0 ? 200U : 404U};
    if (line == std::string("POST /") + kCopy + "/_search") return Search(body);
    if (line == "POST /.opendistro-ism-config/_search") return Search(body, rollout::kIsmIndex);
    if (line == "GET /_plugins/_ism/policies")
      return {hides_policies ? 403U : 200U, json{{"policies", policies}}.dump()};
    if (line == "GET /_cluster/state/metadata") return {200, Metadata().dump()};
    if (line == "GET /_cat/indices") return {200, Sizes().dump()};
    if (seen.method == "PUT" && line.ends_with("/_settings")) {
      for (const std::string& name : Split(line.substr(5, line.rfind('/') - 5)))
        indices.at(name).auto_manage =
            body.value(kAutoManageSettings[0], true) || body.value(kAutoManageSettings[1], true);
      return {200, "{}"};
    }
    const std::string prefix = "POST /_plugins/_ism/";
    if (!line.starts_with(prefix)) return {400, R"({"error":"no handler found"})"};
    if (denied) return {403, R"({"error":{"type":"security_exception","reason":"no"}})"};
    const size_t slash = line.rfind('/');
    return Manage(line.substr(prefix.size(), slash - prefix.size()), line.substr(slash + 1), body);
  }

  std::map<std::string, Index> indices;
  std::vector<json> documents;  // of the snapshot's ISM index
  json policies = json::array();
  bool hides_policies = false, denied = false, copy_fails = false, change_fails = false;

 private:
  static std::vector<std::string> Split(const std::string& list) {
    std::vector<std::string> names;
    std::istringstream stream(list);
    for (std::string name; std::getline(stream, name, ',');) names.push_back(name);
    return names;
  }

  json Metadata() {
    const auto ago = [](std::chrono::days age) {
      const auto time = std::chrono::system_clock::now() - age;
      return std::chrono::duration_cast<Millis>(time.time_since_epoch()).count();
    };
    json state;
    for (const auto& [name, index] : indices) {
      json& one = state["metadata"]["indices"][name];
      one["settings"]["index"]["creation_date"] = std::to_string(ago(index.age));
      if (index.rollover_age) one["rollover_info"]["app"]["time"] = ago(*index.rollover_age);
    }
    return state;
  }

  json Sizes() {
    json rows = json::array();
    for (const auto& [name, index] : indices)
      rows.push_back({{"index", name}, {"docs.count", "100"}, {"pri.store.size", "2048"}});
    return rows;
  }

  Reply Restore(const json& body) {
    if (body.contains("rename_replacement")) {
      if (!indices.try_emplace(body["rename_replacement"]).second) return {500, "exists"};
      return {200, json{{"snapshot", {{"shards", {{"failed", copy_fails ? 1 : 0}}}}}}.dump()};
    }
    const json settings = body.value("index_settings", json::object());
    const bool auto_manage =
        settings.value("index.plugins.index_state_management.auto_manage", true) ||
        settings.value("index.opendistro.index_state_management.auto_manage", true);
    for (const std::string& name : Split(body["indices"])) {
      indices[name] = {auto_manage};
      if (auto_manage && name.starts_with("app-")) indices[name].policy = "expire";
    }
    return {200, R"({"accepted":true})"};
  }

  Reply Search(const json& body, const std::string& index = kCopy) {
    if (!indices.contains(index)) return {404, R"({"error":"no such index"})"};
    size_t next = body.contains("search_after") ? body["search_after"][0].get<size_t>() + 1 : 0;
    json hits = json::array();
    for (; next < documents.size() && hits.size() < body["size"].get<size_t>(); ++next) {
      hits.push_back({{"_source", documents[next]}, {"sort", json::array({next})}});
    }
    return {200, json{{"hits", {{"hits", hits}}}}.dump()};
  }

  Reply Manage(const std::string& operation, const std::string& targets, const json& body) {
    if (operation != "remove" && body["policy_id"] == "deleted") {
      return {404, R"({"error":{"type":"status_exception","reason":"Could not find policy"}})"};
    }
    json failed = json::array();
    int updated = 0;
    for (const std::string& name : Split(targets)) {
      Index& index = indices.at(name);
      const bool refused = !index.open || (operation == "add") != index.policy.empty() ||
                           (operation == "change_policy" && change_fails);
      if (refused) {
        failed.push_back({{"index_name", name}, {"index_uuid", "new"}, {"reason", "refused"}});
        continue;
      }
      ++updated;
      index.policy = operation == "remove" ? "" : body["policy_id"].get<std::string>();
      index.state = operation == "change_policy" ? body["state"].get<std::string>() : "";
    }
    return {200, json{{"updated_indices", updated},
                      {"failures", !failed.empty()},
                      {"failed_indices", failed}}
                     .dump()};
  }

  std::mutex mutex_;
};

// Observes the fake directly, and sends it everything else over REST.
class IsmCluster final : public UnusedClusterApi {
 public:
  StatusOr<rollout::ClusterObservation> Observe() override {
    rollout::ClusterObservation cluster;
    cluster.nodes.emplace_back().version = "2.19.1";
    cluster.nodes[0].plugins = plugins;
    for (const auto& [name, index] : node.indices) {
      cluster.indices.emplace_back().name = name;
      cluster.indices.back().open = index.open;
    }
    return cluster;
  }
  StatusOr<rollout::SnapshotView> GetSnapshot(const std::string&, const std::string&) override {
    return snapshot;
  }
  Status BeginRestore(const rollout::RestorePlan& plan, bool sample) override {
    return rest->BeginRestore(plan, sample);
  }
  Status BeginUnmanagedRestore(const rollout::RestorePlan& plan) override {
    return rest->BeginUnmanagedRestore(plan);
  }
  StatusOr<IsmAssignments> ReadIsmAssignments(const rollout::SnapshotView& view) override {
    return rest->ReadIsmAssignments(view);
  }
  StatusOr<std::vector<std::string>> AttachIsmPolicies(const IsmAssignments& wanted) override {
    return rest->AttachIsmPolicies(wanted);
  }
  StatusOr<IsmAssignments> FindDueDeletions(const IsmAssignments& assignments) override {
    return rest->FindDueDeletions(assignments);
  }
  StatusOr<IsmAssignments> RemoveDueDeletions(const std::vector<std::string>& spared) override {
    return rest->RemoveDueDeletions(spared);
  }
  Status CloseIndex(const std::string& index) override {
    node.indices.at(index).open = false;
    return OkStatus();
  }

  std::map<std::string, std::string> plugins = {{"opensearch-index-management", "2.19.1.0"}};
  rollout::SnapshotView snapshot;
  IsmNode node;
  HttpServer server{[this](const SeenRequest& seen) { return node.Answer(seen); }};
  std::shared_ptr<ClusterApi> rest = ApiOf(SpecOf({server.url()}));
};

class IsmTest : public ::testing::Test {
 protected:
  IsmTest() {
    cluster.snapshot.repository = "backups";
    cluster.snapshot.name = "drover-1";
    cluster.snapshot.state = "SUCCESS";
    cluster.snapshot.version = "2.19.1";
    cluster.snapshot.indices = {rollout::kIsmIndex, "app-held", "app-old", "app-free", "manual-1"};
    node.Save("app-held", "hold", "kept");
    node.Save("app-old", "expire", "warm");
    node.Save("manual-1", "hold", "");
    node.Save("not-restored", "hold", "kept");
  }

  void Fill() {
    const Status status = RefillFromSnapshot(cluster, {"backups", "drover-1", {}, true, true});
    ASSERT_TRUE(status.ok()) << status;
  }
  std::vector<std::string> Finish(const rollout::RestoreMetadata& order = {}) {
    const auto sentences = RestoreMetadata(cluster, order, "backups", "drover-1", present);
    EXPECT_TRUE(sentences.ok()) << sentences.status();
    EXPECT_FALSE(node.indices.contains(kCopy));
    return sentences.value_or(std::vector<std::string>());
  }
  std::string JobOf(const std::string& index) {
    return node.indices.at(index).policy + "/" + node.indices.at(index).state;
  }

  // From hot, through warm and cold, to the deletion. Only cold has a way back.
  void ExpireIf(const json& conditions) {
    node.policies = json::parse(R"([{"_id": "expire", "policy": {"default_state": "hot", "states": [
      {"name": "hot", "actions": [], "transitions": [{"state_name": "warm"}]},
      {"name": "warm", "actions": [{"read_only": {}}], "transitions": [{"state_name": "cold"}]},
      {"name": "cold", "transitions": [{"state_name": "gone"}, {"state_name": "warm"}]},
      {"name": "gone", "actions": [{"retry": {"count": 3}, "delete": {}}], "transitions": []}]}}])");
    node.policies[0]["policy"]["states"][2]["transitions"][0]["conditions"] = conditions;
  }

  std::vector<std::string> present;
  IsmCluster cluster;
  IsmNode& node = cluster.node;
};

TEST_F(IsmTest, EachIndexGetsItsPolicyAndStateAndNoTemplateAppliesMeanwhile) {
  Fill();
  EXPECT_EQ(JobOf("app-held"), "/");
  EXPECT_THAT(Finish(), ElementsAre("ISM: policy expire manages app-old again",
                                    AllOf(HasSubstr("policy hold manages"), HasSubstr("app-held"),
                                          HasSubstr("manual-1"))));
  EXPECT_EQ(JobOf("app-held"), "hold/kept");
  EXPECT_EQ(JobOf("app-old"), "expire/warm");
  EXPECT_EQ(JobOf("manual-1"), "hold/");
  EXPECT_EQ(JobOf("app-free"), "/");
}

TEST_F(IsmTest, APolicyWhoseDeletionIsDueIsNotAttached) {
  const std::map<std::string, bool> is_due = {{R"({"min_index_age": "30d"})", true},
                                              {R"({"min_index_age": "41d"})", false},
                                              {R"({"min_rollover_age": "7d"})", true},
                                              {R"({"min_rollover_age": "300h"})", false},
                                              {R"({"min_doc_count": 100})", true},
                                              {R"({"min_doc_count": 101})", false},
                                              {R"({"min_size": "2kb"})", true},
                                              {R"({"min_size": "1gb"})", false},
                                              {R"({"cron": {"cron": {}}})", true},
                                              {R"({"min_state_age": "1d"})", false},
                                              {"null", true}};
  Fill();
  for (const auto& [conditions, due] : is_due) {
    SCOPED_TRACE(conditions);
    ExpireIf(json::parse(conditions));
    node.indices["app-old"] = {.age = std::chrono::days(40), .rollover_age = std::chrono::days(10)};
    EXPECT_THAT(
        Finish(),
        Contains(due ? "ISM: policy expire would delete app-old at once, so it is not attached"
                     : "ISM: policy expire manages app-old again"));
    EXPECT_EQ(JobOf("app-old"), due ? "/" : "expire/warm");
    EXPECT_EQ(JobOf("app-held"), "hold/kept");
  }
}

TEST_F(IsmTest, AnIndexThatTheRollbackDoesNotBringBackKeepsItsDuePolicy) {
  ExpireIf(nullptr);
  present = {"app-old"};
  Fill();
  Finish();
  EXPECT_EQ(JobOf("app-old"), "expire/warm");
}

TEST_F(IsmTest, APolicyThatCannotBeReadIsNotAttached) {
  node.hides_policies = true;
  Fill();
  EXPECT_THAT(Finish(), ElementsAre(AllOf(HasSubstr("have no policy"), HasSubstr("app-old"))));
  EXPECT_EQ(JobOf("app-old"), "/");
}

TEST_F(IsmTest, AnIndexThatAVolumeBackupBringsBackLosesItsDuePolicy) {
  ExpireIf({{"min_state_age", "1d"}});  // the backup has the time at which its state began
  node.Save("app-back", "expire", "cold");
  node.Save("app-present", "expire", "cold");
  node.indices[rollout::kIsmIndex] = {};
  node.indices["app-back"] = node.indices["app-present"] = {.policy = "expire", .state = "cold"};
  EXPECT_THAT(RestoreMetadata(cluster, {}, "", "", {"app-present"}).value(),
              ElementsAre(HasSubstr("would delete app-back at once")));
  EXPECT_EQ(JobOf("app-back"), "/");
  EXPECT_FALSE(node.indices["app-back"].auto_manage);
  EXPECT_EQ(JobOf("app-present"), "expire/cold");
}

TEST_F(IsmTest, APendingChangeAndTheNewerOfTwoJobsWin) {
  node.Save("app-old", "expire", "warm", {{"policy_id", "hold"}, {"state", nullptr}});
  Fill();
  Finish();
  EXPECT_EQ(JobOf("app-old"), "hold/");
}

TEST_F(IsmTest, ARepetitionReplacesOtherPoliciesAndKeepsThoseOfClosedIndexes) {
  Fill();
  node.indices["app-held"].policy = "expire";
  node.indices[kCopy] = {};
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_THAT(Finish({{}, {"app-old"}}), ::testing::Not(Contains(HasSubstr("not attached"))));
    EXPECT_EQ(JobOf("app-held"), "hold/kept");
    EXPECT_EQ(JobOf("app-old"), "expire/warm");
  }
}

TEST_F(IsmTest, AnIndexWhoseStateCannotBeSetIsLeftUnmanaged) {
  node.change_fails = true;
  Fill();
  EXPECT_THAT(Finish(),
              Contains(AllOf(HasSubstr("policy expire was not attached to app-old"),
                             HasSubstr(R"(POST _plugins/_ism/add/app-old {"policy_id":"expire"})"),
                             HasSubstr(R"({"policy_id":"expire","state":"warm"})"))));
  EXPECT_EQ(JobOf("app-old"), "/");
  EXPECT_EQ(JobOf("manual-1"), "hold/");
}

TEST_F(IsmTest, ADeletedPolicyAndAMissingPermissionAreReported) {
  node.Save("app-free", "deleted", "");
  Fill();
  EXPECT_THAT(Finish(), Contains(HasSubstr("policy deleted was not attached to app-free")));
  node.denied = true;
  EXPECT_THAT(Finish(), Contains(AllOf(HasSubstr("app-held (Drover's user may not manage"),
                                       HasSubstr("POST _plugins/_ism/add/app-held"))));
}

TEST_F(IsmTest, JobsThatCannotBeReadAreNotTakenForNone) {
  node.copy_fails = true;
  Fill();
  EXPECT_THAT(Finish(), ElementsAre(HasSubstr("the restored indexes have no policy")));
  EXPECT_EQ(JobOf("app-held"), "/");
}

TEST_F(IsmTest, ThousandsOfIndexesNeedSeveralPagesAndRequests) {
  for (int i = 0; i < 2'600; ++i) {
    cluster.snapshot.indices.push_back("app-" + std::to_string(i));
    node.Save(cluster.snapshot.indices.back(), "hold", "kept");
    node.indices[cluster.snapshot.indices.back()] = {};
  }
  node.indices[rollout::kIsmIndex] = {};
  EXPECT_THAT(Finish(), ElementsAre(HasSubstr("and 2580 more again")));
  EXPECT_EQ(JobOf("app-2599"), "hold/kept");
}

TEST_F(IsmTest, ANodeWithoutThePluginGetsNoneOfItsSettingsOrRequests) {
  cluster.plugins.clear();
  Fill();
  EXPECT_TRUE(node.indices.at("manual-1").auto_manage);
  EXPECT_THAT(Finish(), IsEmpty());
  EXPECT_EQ(cluster.server.requests().size(), 1U);
}

}  // namespace
}  // namespace drover::opensearch
