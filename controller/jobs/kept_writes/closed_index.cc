#include "controller/jobs/kept_writes/closed_index.h"

#include <utility>

#include "controller/jobs/reindex/reindex_fit.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::RestClient;

bool IsBlock(const std::string& setting) { return setting.starts_with("index.blocks."); }

bool IsObstacle(const std::string& setting) {
  return IsBlock(setting) || setting == kFinalPipeline || setting == kClosedSetting;
}

bool NeedsClosedIndex(const std::string& setting) {
  return setting.starts_with("index.analysis.") || setting.starts_with("index.similarity.");
}

bool IsClosedIndex(const IndexDefinition& index) { return index.settings.contains(kClosedSetting); }

// OpenSearch and ISM set the others, and a temporary node expands replicas for itself alone.
bool IsOfOwner(const std::string& name, const IndexDefinition& index) {
  const json& expands = At(index.settings, {"index.auto_expand_replicas"});
  if (name == "index.number_of_replicas") return expands.is_null() || expands == "false";
  // The metadata block is lifted on both sides.
  if (IsBlock(name))
    return name != "index.blocks.read_only_allow_delete" && name != "index.blocks.metadata";
  return !opensearch::IsSettingOfOneIndex(name) && name != kDerivedVectors &&
         !name.ends_with(".index_state_management.auto_manage");
}

// Null stands for the default.
json SettingsToChange(const IndexDefinition& wanted, const IndexDefinition& present) {
  json changes = json::object();
  for (const json* settings : {&present.settings, &wanted.settings}) {
    for (const auto& one : settings->items()) {
      const json& value = At(wanted.settings, {one.key().c_str()});
      if (IsOfOwner(one.key(), wanted) && value != At(present.settings, {one.key().c_str()}))
        changes[one.key()] = value;
    }
  }
  return changes;
}

Status PutIndexSettings(RestClient& live, const std::string& index, const json& settings,
                        std::vector<std::string>* omissions) {
  if (settings.empty()) return OkStatus();
  Status put = ChangeDefinition(live, "PUT", "/" + Escape(index) + "/_settings", settings);
  if (put.code() != StatusCode::kFailedPrecondition) return put;
  // Each version gives an index some settings that the other lacks, or that cannot be removed.
  const std::string name = settings.begin().key();
  const bool is_own = settings.front().is_null()
                          ? IsObstacle(name)
                          : Message(put).find("unknown setting") == std::string::npos;
  if (is_own) omissions->push_back("the cluster has rejected its setting " + name);
  return OkStatus();
}

}  // namespace

Status MatchSettings(RestClient& live, const IndexDefinition& wanted,
                     std::vector<std::string>* omissions) {
  DROVER_ASSIGN_OR_RETURN(const IndexDefinition present, ReadDefinition(live, wanted.name));
  const std::string path = "/" + Escape(wanted.name);
  json while_closed = json::object(), blocks = json::object();
  for (const json changes = SettingsToChange(wanted, present);
       const auto& [name, value] : changes.items()) {
    if (IsBlock(name)) {
      blocks[name] = value;
    } else if (NeedsClosedIndex(name)) {
      while_closed[name] = value;
    } else {
      DROVER_RETURN_IF_ERROR(PutIndexSettings(live, wanted.name, {{name, value}}, omissions));
    }
  }
  if (!while_closed.empty() || (IsClosedIndex(wanted) && !IsClosedIndex(present))) {
    DROVER_RETURN_IF_ERROR(ChangeDefinition(live, "POST", path + "/_close"));
    DROVER_RETURN_IF_ERROR(PutIndexSettings(live, wanted.name, while_closed, omissions));
    if (!IsClosedIndex(wanted))
      DROVER_RETURN_IF_ERROR(ChangeDefinition(live, "POST", path + "/_open"));
  }
  return PutIndexSettings(live, wanted.name, blocks, omissions);
}

IndexDefinition WithoutObstacles(IndexDefinition index) {
  for (const json all = index.settings; const auto& one : all.items()) {
    if (IsObstacle(one.key())) index.settings.erase(one.key());
  }
  return index;
}

Status Unblock(RestClient& live, const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(const IndexDefinition present, ReadDefinition(live, index));
  const std::string path = "/" + Escape(index);
  // The first refuses every change but its own removal.
  for (const std::string block : {"read_only", "read", "write"}) {
    if (!present.settings.contains("index.blocks." + block)) continue;
    DROVER_RETURN_IF_ERROR(
        ChangeDefinition(live, "PUT", path + "/_settings", {{"index.blocks." + block, nullptr}}));
  }
  return IsClosedIndex(present) ? ChangeDefinition(live, "POST", path + "/_open") : OkStatus();
}

Status PrepareIndex(RestClient& live, const IndexDefinition& retained,
                    std::vector<std::string>* omissions) {
  DROVER_RETURN_IF_ERROR(Unblock(live, retained.name));
  DROVER_RETURN_IF_ERROR(MatchSettings(live, WithoutObstacles(retained), omissions));
  DROVER_ASSIGN_OR_RETURN(const IndexDefinition present, ReadDefinition(live, retained.name));
  if (present.mappings == retained.mappings) return OkStatus();
  Status put =
      ChangeDefinition(live, "PUT", "/" + Escape(retained.name) + "/_mapping", retained.mappings);
  if (put.code() != StatusCode::kFailedPrecondition) return put;
  const size_t known = omissions->size();
  DROVER_RETURN_IF_ERROR(AddMissingFields(live, retained, present, omissions));
  if (omissions->size() == known)
    omissions->emplace_back("the cluster has rejected a parameter of its mapping");
  return OkStatus();
}

std::vector<std::string> Differences(const IndexDefinition& wanted,
                                     const IndexDefinition& present) {
  std::vector<std::string> names;
  for (const json changes = SettingsToChange(wanted, present);
       const auto& [name, value] : changes.items()) {
    // Only one of the versions may know the others.
    if (IsObstacle(name) || name.ends_with("pipeline") ||
        (!value.is_null() && present.settings.contains(name)))
      names.push_back("setting " + name);
  }
  if (IsClosedIndex(wanted) != IsClosedIndex(present)) names.emplace_back("closed state");
  for (const std::string& field : UnmappedFields(wanted, present))
    names.push_back("field " + field);
  json aliases = present.aliases;
  aliases.update(wanted.aliases);
  for (const auto& one : aliases.items()) {
    if (At(wanted.aliases, {one.key().c_str()}) != At(present.aliases, {one.key().c_str()}))
      names.push_back("alias " + one.key());
  }
  return names;
}

StatusOr<std::vector<std::string>> MergeSettings(RestClient& live, const IndexDefinition& wanted,
                                                 bool may_replace) {
  DROVER_ASSIGN_OR_RETURN(const IndexDefinition present, ReadDefinition(live, wanted.name));
  std::vector<std::string> names;
  for (const json changes = SettingsToChange(wanted, present);
       const auto& [name, value] : changes.items()) {
    const bool may_set = !IsBlock(name) && !NeedsClosedIndex(name) &&
                         (may_replace || !present.settings.contains(name));
    std::vector<std::string> rejected;
    if (may_set)
      DROVER_RETURN_IF_ERROR(PutIndexSettings(live, wanted.name, {{name, value}}, &rejected));
    if (!value.is_null() && (!may_set || !rejected.empty())) names.push_back(name);
  }
  for (const auto& [name, value] : wanted.mappings.items()) {
    if (name != "properties" && value != At(present.mappings, {name.c_str()}))
      names.push_back("mappings." + name);
  }
  if (IsClosedIndex(wanted) && !IsClosedIndex(present)) names.emplace_back("its closed state");
  return names;
}

Status MatchAlias(RestClient& live, const std::string& alias,
                  const std::map<std::string, json>& wanted) {
  DROVER_ASSIGN_OR_RETURN(const json holders, HoldersOfAlias(live, alias));
  json actions = json::array();
  for (const auto& holder : holders.items()) {
    if (!wanted.contains(holder.key()))
      actions.push_back({{"remove", {{"index", holder.key()}, {"alias", alias}}}});
  }
  for (const auto& [index, options] : wanted) {
    if (At(holders, {index.c_str(), "aliases", alias.c_str()}) == options) continue;
    json added = options;
    added.update({{"index", index}, {"alias", alias}});
    actions.push_back({{"add", added}});
  }
  return actions.empty() ? OkStatus()
                         : ChangeDefinition(live, "POST", "/_aliases", {{"actions", actions}});
}

}  // namespace drover::jobs
