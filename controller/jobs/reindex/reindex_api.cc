// ReindexApi over REST.
#include "controller/jobs/reindex/reindex_api.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/crypto/crypto.h"
#include "controller/jobs/reindex/reindex_body.h"
#include "controller/jobs/reindex/reindex_client.h"
#include "controller/jobs/reindex/reindex_fit.h"
#include "controller/jobs/reindex/reindex_proof.h"
#include "controller/opensearch/cluster_api.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::TemporaryIndex;

constexpr Millis kCompareTime{1'000};  // of one call

// _update returns a document despite a read block. So in the copy of the security index, each ID
// follows this, a secret and a space. It also stands for the task of that copy.
constexpr char kHiddenId[] = "drover-hidden-";

constexpr rollout::Version kKnowsMustExist{2, 19, 0};

// An alias of the temporary index from when it is proved until the old one goes: whoever puts the
// old one back takes it away first, and then no other call can delete that any more.
std::string ProvedAlias(const std::string& index) { return "drover-proved-" + index; }

json AliasAction(const char* action, const std::string& index, const std::string& alias) {
  return {{action, {{"index", index}, {"alias", alias}}}};
}

// A clone is younger than every `ism_template`, so one that matches its name would take it.
rollout::IndexSettings SettingsOfClone(const json& metadata, bool has_ism) {
  rollout::IndexSettings settings = SettingsToPutBack(metadata);
  if (!has_ism) return settings;
  for (const char* name : kAutoManageSettings) settings[name] = "false";
  return settings;
}

class RestReindexApi final : public ReindexApi {
 public:
  RestReindexApi(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels)
      : client_(spec, tunnels) {}

  StatusOr<rollout::ReindexView> Look(const std::string& index, const std::string& task) override {
    rollout::ReindexView view;
    view.name = index;
    view.temporary_name = TemporaryIndex(index);
    DROVER_ASSIGN_OR_RETURN(const rollout::Version version, client_.Version());
    view.version = version.ToString();
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    const json& indices = At(state, {"metadata", "indices"});
    view.index = SideOf(state, index);
    view.temporary = SideOf(state, view.temporary_name);
    view.record = ReadRecord(MappingOf(At(indices, {view.temporary_name.c_str()})));
    view.old_is_kept = SideOf(state, rollout::KeptIndex(index)).exists;
    for (const json& one : indices) {
      for (const json& alias : At(one, {"aliases"})) {
        view.name_is_alias = view.name_is_alias || Text(alias) == index;
      }
    }
    // The name itself is no alias of the temporary index that has to be moved.
    std::erase(view.temporary.aliases, index);
    view.is_proved = std::erase(view.temporary.aliases, ProvedAlias(index)) > 0;
    if (!view.temporary.exists) {
      DROVER_RETURN_IF_ERROR(LookAtBeginning(indices, &view));
      return view;
    }
    DROVER_RETURN_IF_ERROR(LookAtCopy(task, &view));
    DROVER_RETURN_IF_ERROR(Compare(indices, version, &view));
    return view;
  }

  StatusOr<std::vector<std::string>> Unfinished() override {
    DROVER_ASSIGN_OR_RETURN(std::vector<std::string> names, client_.KeptNames());
    const std::string prefix = TemporaryIndex("");
    DROVER_ASSIGN_OR_RETURN(
        const json found,
        client_.Ask("/_cluster/state/metadata/" + prefix +
                    "*?expand_wildcards=all&ignore_unavailable=true&allow_no_indices=true"));
    for (const auto& [name, metadata] : At(found, {"metadata", "indices"}).items()) {
      const auto record = ReadRecord(MappingOf(metadata));
      if (record && name == TemporaryIndex(record->index)) names.push_back(record->index);
    }
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return names;
  }

  Status CreateTemporary(const std::string& index) override {
    DROVER_ASSIGN_OR_RETURN(
        const json answer,
        client_.Ask("/" + Escape(index) + "?flat_settings=true&expand_wildcards=all"));
    const json& source = At(answer, {index.c_str()});
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    const json& metadata = At(state, {"metadata", "indices", index.c_str()});
    DROVER_ASSIGN_OR_RETURN(const rollout::Version version, client_.Version());
    if (!source.is_object()) {
      return FailedPrecondition("cluster " + client_.cluster() + " does not list index " + index +
                                ": check whether it still exists");
    }
    const rollout::ReindexSide side = ReadSide(metadata, {});
    rollout::ReindexRecord record{index, side.uuid, !side.open, side.write_block, {}, ""};
    DROVER_ASSIGN_OR_RETURN(const std::optional<IsmAssignment> ism, client_.Policy(index));
    record.settings = SettingsOfClone(metadata, ism.has_value());
    DROVER_ASSIGN_OR_RETURN(const bool is_protected, IsProtected(index, metadata));
    if (is_protected) record.settings[kReadBlock] = std::nullopt;
    record.policy = ism.value_or(IsmAssignment()).policy;
    record.state = ism.value_or(IsmAssignment()).state;
    // The new index has no record of the rollover, and the restarted policy would fail to repeat
    // it.
    if (!record.policy.empty() && !At(metadata, {"rollover_info"}).empty()) {
      record.settings["index.plugins.index_state_management.rollover_skip"] = "true";
    }
    DROVER_RETURN_IF_ERROR(client_.KeepName(index));
    return client_.Change("PUT", PathOf(TemporaryIndex(index)),
                          TemporaryBody(source, record, version));
  }

  Status Open(const std::string& index) override {
    return client_.Change("POST", PathOf(index) + "/_open");
  }
  Status Close(const std::string& index) override {
    return client_.Change("POST", PathOf(index) + "/_close");
  }
  Status BlockWrites(const std::string& index) override { return client_.BlockWrites(index); }
  Status RestoreBlock(const std::string& index, const std::optional<std::string>& value) override {
    return client_.RestoreBlock(index, value);
  }

  StatusOr<std::string> BeginCopy(const std::string& index) override {
    proof_.reset();
    if (rollout::IsSecurityIndex(index)) {
      const auto hide = [this](const std::string& id) { return kHiddenId + secret_ + " " + id; };
      DROVER_ASSIGN_OR_RETURN(hidden_, client_.CopyUnderNewIds(index, TemporaryIndex(index), hide));
      return kHiddenId;
    }
    DROVER_ASSIGN_OR_RETURN(const json settings, client_.Settings(index));
    DROVER_ASSIGN_OR_RETURN(const json started,
                            client_.Send("POST", "/_reindex?wait_for_completion=false&slices=auto",
                                         CopyBody(index, settings).dump()));
    return Text(At(started, {"task"}));
  }
  Status CancelCopy(const std::string& task) override {
    return client_.Change("POST", "/_tasks/" + Escape(task) + "/_cancel");
  }

  StatusOr<rollout::ContentProof> Compare(const std::string& index) override {
    if (!proof_) DROVER_RETURN_IF_ERROR(BeginProof(index));
    return proof_->Advance(kCompareTime);
  }

  Status BlockTemporary(const std::string& index) override {
    DROVER_RETURN_IF_ERROR(client_.Change(
        "POST", PathOf(TemporaryIndex(index)) + "/_flush?force=true&wait_if_ongoing=true"));
    DROVER_RETURN_IF_ERROR(client_.BlockWrites(TemporaryIndex(index)));
    return ChangeAliases(
        json::array({AliasAction("add", TemporaryIndex(index), ProvedAlias(index))}));
  }
  Status UnblockTemporary(const std::string& index) override {
    DROVER_RETURN_IF_ERROR(client_.Remove("/" + Escape(TemporaryIndex(index)) + "/_alias/" +
                                          Escape(ProvedAlias(index))));
    return client_.RestoreBlock(TemporaryIndex(index), std::nullopt);
  }

  Status KeepOld(const std::string& index) override {
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    DROVER_ASSIGN_OR_RETURN(const std::optional<IsmAssignment> ism, client_.Policy(index));
    const rollout::IndexSettings settings =
        SettingsOfClone(At(state, {"metadata", "indices", index.c_str()}), ism.has_value());
    return client_.Change("PUT", PathOf(index) + "/_clone/" + Escape(rollout::KeptIndex(index)),
                          CloneBody(settings));
  }

  Status HandOver(const std::string& index) override {
    const std::string temporary = TemporaryIndex(index);
    for (const std::string& name : {index, temporary})
      DROVER_RETURN_IF_ERROR(client_.CheckReadsAll(name));
    DROVER_ASSIGN_OR_RETURN(const json aliases, client_.Aliases(index));
    DROVER_ASSIGN_OR_RETURN(const rollout::Version version, client_.Version());
    json proved = AliasAction("remove", temporary, ProvedAlias(index));
    // Older ones do not know the word.
    if (!(version < kKnowsMustExist)) proved["remove"]["must_exist"] = true;
    json actions = json::array();
    actions.push_back(json::object({{"remove_index", {{"index", index}}}}));
    actions.push_back(proved);
    for (const json& add : AddAliases(aliases, temporary)) actions.push_back(add);
    actions.push_back(AliasAction("add", temporary, index));
    return ChangeAliases(actions);
  }

  Status FreeName(const std::string& index) override {
    return ChangeAliases(json::array({AliasAction("remove", TemporaryIndex(index), index)}));
  }

  Status Clone(const std::string& index) override {
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    const auto record =
        ReadRecord(MappingOf(At(state, {"metadata", "indices", TemporaryIndex(index).c_str()})));
    if (!record) return FailedPrecondition(TemporaryIndex(index) + " holds no record of " + index);
    return client_.Change("PUT", PathOf(TemporaryIndex(index)) + "/_clone/" + Escape(index),
                          CloneBody(record->settings));
  }

  Status PutSettings(const std::string& index, const rollout::IndexSettings& settings) override {
    return client_.Change("PUT", PathOf(index) + "/_settings", SettingsBody(settings));
  }

  Status MoveAliases(const std::string& index) override {
    DROVER_ASSIGN_OR_RETURN(const json aliases, client_.Aliases(TemporaryIndex(index)));
    json actions = AddAliases(aliases, index, index);
    for (const auto& [name, properties] : aliases.items()) {
      actions.push_back(AliasAction("remove", TemporaryIndex(index), name));
    }
    return ChangeAliases(actions);
  }

  Status ForgetRecord(const std::string& index) override {
    if (rollout::IsSecurityIndex(index)) {
      const auto reveal = [](const std::string& id) {
        return id.starts_with(kHiddenId) ? id.substr(id.find(' ') + 1) : "";
      };
      DROVER_RETURN_IF_ERROR(client_.RestoreBlock(index, std::nullopt));
      DROVER_RETURN_IF_ERROR(client_.CopyUnderNewIds(index, index, reveal).status());
    }
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    const json& mapping = MappingOf(At(state, {"metadata", "indices", index.c_str()}));
    return client_.Change("PUT", PathOf(index) + "/_mapping",
                          {{"_meta", MetaWithoutRecord(mapping)}});
  }

  Status AttachPolicy(const std::string& index, const std::string& policy,
                      const std::string& state) override {
    return client_.AttachPolicy(index, {policy, state});
  }

  Status DeleteTemporary(const std::string& index) override {
    proof_.reset();
    DROVER_RETURN_IF_ERROR(client_.GiveName(index));
    return client_.Remove(PathOf(TemporaryIndex(index)));
  }
  Status GiveName(const std::string& index) override { return client_.GiveName(index); }

 private:
  static std::string PathOf(const std::string& index) { return "/" + Escape(index); }

  Status ChangeAliases(const json& actions) {
    return client_.Change("POST", "/_aliases", json::object({{"actions", actions}}));
  }

  static rollout::ReindexSide SideOf(const json& state, const std::string& index) {
    return ReadSide(At(state, {"metadata", "indices", index.c_str()}),
                    At(state, {"routing_table", "indices", index.c_str()}));
  }

  // Only the admin certificate reads what the Security plugin hides. Other errors than a lost
  // answer mean that the plugin is not there.
  StatusOr<bool> IsAdmin() {
    const StatusOr<json> identity = client_.Ask("/_plugins/_security/whoami");
    if (identity.status().code() == StatusCode::kUnavailable) return identity.status();
    return identity.ok() && Truth(At(*identity, {"is_admin"}));
  }

  // Dashboards' indexes are system indexes too, but its users read them.
  StatusOr<bool> IsProtected(const std::string& index, const json& metadata) {
    if (rollout::IsSecurityIndex(index)) return true;
    if (!Truth(At(metadata, {"system"})) || index.starts_with(".kibana")) return false;
    return IsAdmin();
  }

  // Whether the index can be copied, and what goes with it.
  Status LookAtBeginning(const json& indices, rollout::ReindexView* view) {
    DROVER_ASSIGN_OR_RETURN(view->name_is_kept, client_.NameIsKept(view->name));
    if (!view->index.exists) return OkStatus();
    if (rollout::IsSecurityIndex(view->name)) {
      // Anybody else's search finds no document in it, and the copy would be empty.
      DROVER_ASSIGN_OR_RETURN(const bool is_admin, IsAdmin());
      if (!is_admin) {
        view->obstacles = {
            "only the admin certificate can read it, and the cluster did not confirm one: set "
            "tls.client_certificate and tls.client_key in the cluster file, and apply it"};
        return OkStatus();
      }
    }
    DROVER_ASSIGN_OR_RETURN(const json about,
                            client_.Ask(PathOf(view->name) + "?expand_wildcards=all"));
    const char* name = view->name.c_str();
    DROVER_ASSIGN_OR_RETURN(view->is_protected, IsProtected(view->name, At(indices, {name})));
    view->obstacles = WhyNotCopied(view->name, At(indices, {name}), At(about, {name}));
    const StatusOr<std::optional<IsmAssignment>> ism = client_.Policy(view->name);
    if (ism.ok()) view->policy = ism->value_or(IsmAssignment()).policy;
    const Status status =
        ism.ok() && view->obstacles.empty() ? client_.CheckReadsAll(view->name) : ism.status();
    if (status.code() != StatusCode::kFailedPrecondition) return status;
    view->obstacles.push_back(Message(status));
    return OkStatus();
  }

  // The copy that runs, or the documents on both sides where none does.
  Status LookAtCopy(const std::string& task, rollout::ReindexView* view) {
    if (task == kHiddenId) {
      view->task = {.id = task, .ended = true, .failure = "", .done = hidden_, .total = hidden_};
    } else if (!task.empty()) {
      DROVER_ASSIGN_OR_RETURN(const json answer, client_.Ask("/_tasks/" + Escape(task)));
      view->task = ReadCopy(task, answer);
    } else {
      DROVER_ASSIGN_OR_RETURN(const json tasks,
                              client_.Ask("/_tasks?actions=*reindex&detailed=true"));
      view->task = FindCopy(tasks, view->temporary_name);
    }
    if (view->task && !view->task->ended) return OkStatus();
    for (auto [name, side] :
         {std::pair{view->name, &view->index}, std::pair{view->temporary_name, &view->temporary}}) {
      if (!side->exists || !side->ready) continue;
      DROVER_RETURN_IF_ERROR(client_.Change("POST", PathOf(name) + "/_refresh"));
      DROVER_ASSIGN_OR_RETURN(
          const json stats,
          client_.Ask(PathOf(name) + "/_stats/docs?level=shards&expand_wildcards=all"));
      ReadNumbers(stats, name, side);
      side->documents = side->rows;
      if (view->temporary.unreadable) continue;
      DROVER_ASSIGN_OR_RETURN(const json count, client_.Ask(PathOf(name) + "/_count"));
      side->documents = Unsigned(At(count, {"count"}));
    }
    return OkStatus();
  }

  // What the new index would have, or has, otherwise than the old one.
  Status Compare(const json& indices, const rollout::Version& version, rollout::ReindexView* view) {
    if (!view->record || !view->index.exists || (view->task && !view->task->ended)) {
      return OkStatus();
    }
    const json& index = At(indices, {view->name.c_str()});
    if (view->index.uuid == view->record->uuid) {
      DROVER_ASSIGN_OR_RETURN(const json defaults, client_.Settings(view->name, "defaults"));
      view->differences = DifferencesOf(index, At(indices, {view->temporary_name.c_str()}),
                                        view->record->settings, defaults, version);
      return OkStatus();
    }
    view->differences = SettingsMissing(index, view->record->settings);
    return OkStatus();
  }

  Status BeginProof(const std::string& index) {
    DROVER_ASSIGN_OR_RETURN(const json state, client_.State(index));
    DROVER_ASSIGN_OR_RETURN(const json settings, client_.Settings(index));
    DROVER_ASSIGN_OR_RETURN(const json count, client_.Ask(PathOf(index) + "/_count"));
    ContentCheck::Subject subject;
    subject.index = index;
    subject.copy = TemporaryIndex(index);
    subject.fields = SearchedFields(MappingOf(At(state, {"metadata", "indices", index.c_str()})));
    subject.documents = 2 * Unsigned(At(count, {"count"}));
    subject.page = LargestPage(settings, kReindexPage);
    subject.options = WithoutPipeline(settings);
    // Replicas of segments may lag behind a refresh.
    if (Text(At(settings, {"index.replication.type"})) == "SEGMENT") {
      subject.options += subject.options.empty() ? "preference=_primary" : "&preference=_primary";
    }
    proof_ = std::make_unique<ContentCheck>(
        subject, [this](const std::string& method, const std::string& path,
                        const std::string& body) { return client_.Send(method, path, body); });
    return OkStatus();
  }

  ReindexClient client_;
  const std::string secret_ = crypto::RandomHex(16);
  uint64_t hidden_ = 0;                  // documents
  std::unique_ptr<ContentCheck> proof_;  // of the index that was copied last
};

}  // namespace

StatusOr<std::shared_ptr<ReindexApi>> MakeRestReindexApi(fleet::Tunnels* tunnels,
                                                         const rollout::ClusterSpec& spec) {
  // The same things are wrong with a spec for either client.
  DROVER_RETURN_IF_ERROR(MakeRestClusterApi(spec).status());
  return std::shared_ptr<ReindexApi>(std::make_shared<RestReindexApi>(spec, tunnels));
}

}  // namespace drover::opensearch
