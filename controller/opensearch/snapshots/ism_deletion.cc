// Follows ISM's transitions as its AttemptTransitionStep would.
#include <chrono>
#include <map>
#include <set>

#include "controller/model/byte_size.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

bool HasAge(const json& since, const json& age) {
  const Millis now =
      std::chrono::duration_cast<Millis>(std::chrono::system_clock::now().time_since_epoch());
  return now - Millis(Integer(since)) >= ParseDuration(Text(age)).value_or(Millis(0));
}

// A transition has one condition at most. What is not known, such as `cron`, counts as met.
bool IsMet(const json& conditions, const json& metadata, const json& size, bool is_old_state) {
  if (conditions.contains("min_state_age")) return is_old_state;
  if (const json& age = At(conditions, {"min_index_age"}); !age.is_null())
    return HasAge(At(metadata, {"settings", "index", "creation_date"}), age);
  if (const json& age = At(conditions, {"min_rollover_age"}); !age.is_null()) {
    for (const json& rollover : At(metadata, {"rollover_info"})) {
      if (HasAge(At(rollover, {"time"}), age)) return true;
    }
    return metadata.is_null();
  }
  return size.is_null() ||
         (Unsigned(At(size, {"docs.count"})) >= Unsigned(At(conditions, {"min_doc_count"})) &&
          Number(At(size, {"pri.store.size"})) >=
              rollout::ParseBytes(Text(At(conditions, {"min_size"}))).value_or(0));
}

bool ReachesDeletion(const json& policy, const std::string& first, const json& metadata,
                     const json& size, bool keeps_state) {
  std::vector<std::string> next = {first.empty() ? Text(At(policy, {"default_state"})) : first};
  std::set<std::string> seen;
  while (!next.empty()) {
    const std::string name = next.back();
    next.pop_back();
    if (!seen.insert(name).second) continue;
    for (const json& state : At(policy, {"states"})) {
      if (Text(At(state, {"name"})) != name) continue;
      for (const json& action : At(state, {"actions"})) {
        if (action.contains("delete")) return true;
      }
      for (const json& transition : At(state, {"transitions"})) {
        if (IsMet(At(transition, {"conditions"}), metadata, size, keeps_state && name == first))
          next.push_back(Text(At(transition, {"state_name"})));
      }
    }
  }
  return false;
}

}  // namespace

StatusOr<IsmAssignments> FindDueDeletions(RestClient& client, const IsmAssignments& assignments,
                                          bool keeps_states) {
  IsmAssignments due;
  if (assignments.empty()) return due;
  DROVER_ASSIGN_OR_RETURN(const json listed,
                          AskJson(client, {.path = "/_plugins/_ism/policies?size=10000"}));
  std::map<std::string, json> policies;
  for (const json& one : At(listed, {"policies"}))
    policies[Text(At(one, {"_id"}))] = At(one, {"policy"});
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      AskJson(client, {.path = "/_cluster/state/metadata?filter_path=metadata.indices.*.rollover_"
                               "info,metadata.indices.*.settings.index.creation_date"}));
  DROVER_ASSIGN_OR_RETURN(
      const json rows,
      AskJson(client, {.path = "/_cat/indices?format=json&bytes=b&expand_wildcards=all&h=index,"
                               "docs.count,pri.store.size"}));
  std::map<std::string, json> sizes;
  for (const json& row : rows) {
    if (!At(row, {"docs.count"}).is_null()) sizes[Text(At(row, {"index"}))] = row;
  }
  for (const auto& [index, one] : assignments) {
    if (ReachesDeletion(policies[one.policy], one.state,
                        At(state, {"metadata", "indices", index.c_str()}), sizes[index],
                        keeps_states))
      due[index] = one;
  }
  return due;
}

}  // namespace drover::opensearch
