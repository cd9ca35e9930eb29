#include "controller/opensearch/snapshots/searchable_snapshots.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_snapshots.h"

namespace drover::opensearch {
namespace {

constexpr char kSetting[] = "index.searchable_snapshot.repository";

bool IsSearchable(const rollout::IndexView& index) {
  const auto store = index.settings.find("index.store.type");
  return store != index.settings.end() && store->second == "remote_snapshot";
}

StatusOr<nlohmann::json> Get(RestClient& client, const std::string& path) {
  const RestRequest request{.path = path};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
  return SuccessJson(request, answer);
}

}  // namespace

StatusOr<std::vector<rollout::RepositoryView>> RepositoriesInUse(
    RestClient& client, const rollout::ClusterObservation& seen) {
  std::vector<rollout::RepositoryView> repositories;
  if (std::none_of(seen.indices.begin(), seen.indices.end(), IsSearchable)) return repositories;
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json indices,
                          Get(client, std::string("/_all/_settings/") + kSetting +
                                          "?flat_settings=true&expand_wildcards=all"));
  std::set<std::string> names;
  for (const nlohmann::json& index : indices) {
    const std::string name = Text(At(index, {"settings", kSetting}));
    if (!name.empty()) names.insert(name);
  }
  DROVER_ASSIGN_OR_RETURN(const nlohmann::json registered, Get(client, "/_snapshot"));
  for (const std::string& name : names) repositories.push_back(ParseRepository(registered, name));
  return repositories;
}

}  // namespace drover::opensearch
