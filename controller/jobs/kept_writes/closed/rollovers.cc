#include "controller/jobs/kept_writes/closed/rollovers.h"

#include <re2/re2.h>

#include <algorithm>
#include <format>
#include <ranges>
#include <vector>

#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/opensearch/contents.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;

// Of those that write to the index: one that is known to roll over. Empty if there is none.
StatusOr<std::string> RolloverAliasOf(opensearch::RestClient& live, const IndexDefinition& index,
                                      const Rollovers& earlier) {
  std::string found;
  for (const auto& [alias, options] : index.aliases.items()) {
    DROVER_ASSIGN_OR_RETURN(const json holders, HoldersOfAlias(live, alias));
    if (opensearch::WriteIndexesOfAliases(holders)[alias] != index.name) continue;
    if (At(index.settings, {"index.plugins.index_state_management.rollover_alias"}) == alias ||
        std::ranges::contains(earlier | std::views::values | std::views::join, alias))
      return alias;
    if (options.contains("is_write_index")) found = alias;
  }
  return found;
}

}  // namespace

StatusOr<Rollovers> ReadRollovers(opensearch::RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      AskJson(client,
              {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.rollover_info"}));
  Rollovers rollovers;
  for (const auto& [name, index] : At(state, {"metadata", "indices"}).items()) {
    for (const auto& alias : At(index, {"rollover_info"}).items())
      rollovers[name].insert(alias.key());
  }
  return rollovers;
}

Status RecordRollover(opensearch::RestClient& live, const std::string& index,
                      const std::string& alias) {
  DROVER_ASSIGN_OR_RETURN(const json holders, HoldersOfAlias(live, alias));
  std::map<std::string, json> before;
  for (const auto& [name, holder] : holders.items())
    before[name] = At(holder, {"aliases", alias.c_str()});
  std::map<std::string, json> meanwhile = before;
  for (auto& [name, options] : meanwhile) {
    if (At(options, {"is_write_index"}) == true) options["is_write_index"] = false;
  }
  // All holders must agree on whether it is hidden.
  meanwhile[index] = before.empty() ? json::object() : before.begin()->second;
  meanwhile[index]["is_write_index"] = true;
  DROVER_RETURN_IF_ERROR(MatchAlias(live, alias, meanwhile));
  Status status = WithoutTemplates(live, {kOwnIndex}, [&] {
    DROVER_RETURN_IF_ERROR(ChangeDefinition(
        live, "POST", "/" + Escape(alias) + "/_rollover/" + kOwnIndex + "?wait_for_active_shards=0",
        {{"settings",
          {{"index.number_of_replicas", 0}, {"index.routing.allocation.enable", "none"}}}}));
    return ChangeDefinition(live, "DELETE", std::string("/") + kOwnIndex);
  });
  status.Update(MatchAlias(live, alias, before));
  return status;
}

StatusOr<std::string> ContinueDatePattern(opensearch::RestClient& live,
                                          const IndexDefinition& retained, const Rollovers& earlier,
                                          const rollout::Version& version) {
  std::string pattern;
  uint64_t number = 0;
  if (!RE2::FullMatch(opensearch::Text(At(retained.settings, {kProvidedName})), R"((<.*-)(\d+)>)",
                      &pattern, &number))
    return "";
  DROVER_ASSIGN_OR_RETURN(IndexDefinition next, ReadDefinition(live, retained.name));
  if (At(next.settings, {kProvidedName}) != retained.name || next.settings.contains(kClosedSetting))
    return "";
  DROVER_ASSIGN_OR_RETURN(const std::string alias, RolloverAliasOf(live, next, earlier));
  if (alias.empty()) return "";
  next.aliases.erase(alias);
  for (json& options : next.aliases) options.erase("is_write_index");
  for (const char* setting : opensearch::kAutoManageSettings) next.settings.erase(setting);
  const std::string path = std::format("/{}/_rollover/{}", Escape(alias),
                                       Escape(std::format("{}{:06}>", pattern, number + 1)));
  const auto roll_over = [&](json body) {
    body["aliases"] = next.aliases;
    return ChangeDefinition(live, "POST", path, body);
  };
  std::vector<std::string> omissions;  // none, because this version has accepted them before
  DROVER_RETURN_IF_ERROR(Annotate(SendDefinition(next, version, roll_over, &omissions),
                                  "the names of its successors would keep its date"));
  return "alias " + alias + " is rolled over from " + retained.name +
         ", so that new indexes get the current date in their names";
}

}  // namespace drover::jobs
