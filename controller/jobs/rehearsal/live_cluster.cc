#include "controller/jobs/rehearsal/live_cluster.h"

#include <nlohmann/json.hpp>
#include <string_view>

#include "controller/jobs/rehearsal/generated_searches.h"
#include "controller/jobs/rehearsal/search_results.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {

std::set<std::string> ReadConfigDirectories(opensearch::ClusterApi& cluster) {
  constexpr std::string_view kOption = "-Dopensearch.path.conf=";
  const auto answer =
      cluster.Read({"GET", "/_nodes/jvm?timeout=10s&filter_path=nodes.*.jvm.input_arguments", ""});
  const nlohmann::json all = opensearch::ParseJson(answer.ok() ? answer->body : "");
  std::set<std::string> directories;
  for (const nlohmann::json& node : opensearch::At(all, {"nodes"})) {
    for (const std::string& one :
         opensearch::Texts(opensearch::At(node, {"jvm", "input_arguments"}))) {
      if (one.starts_with(kOption)) directories.insert(one.substr(kOption.size()));
    }
  }
  return directories;
}

std::map<std::string, rollout::IndexKind> ReadIndexKinds(
    opensearch::ClusterApi& cluster, const std::vector<rollout::IndexView>& indexes) {
  constexpr size_t kLongestPath = 1000;
  std::map<std::string, rollout::IndexKind> kinds;
  std::map<size_t, std::string> first_with;  // by a digest of what makes a kind
  for (auto next = indexes.begin(); next != indexes.end();) {
    std::vector<const rollout::IndexView*> batch;
    std::string path;
    for (; next != indexes.end() && path.size() < kLongestPath; ++next) {
      if (!rollout::IsUserIndex(next->name)) continue;
      batch.push_back(&*next);
      path += (path.empty() ? "/" : ",") + opensearch::Escape(next->name);
    }
    if (batch.empty()) break;
    const auto answer = cluster.Read({"GET", path + "/_mapping?ignore_unavailable=true", ""});
    const nlohmann::json all = opensearch::ParseJson(answer.ok() ? answer->body : "");
    for (const rollout::IndexView* index : batch) {
      nlohmann::json mappings = opensearch::At(all, {index->name.c_str(), "mappings"});
      if (!mappings.is_object()) mappings = {{"unknown", index->name}};
      const auto first = [&]() -> std::string& {
        return first_with[std::hash<std::string>()(index->created_version +
                                                   opensearch::Dump(mappings))];
      };
      std::string& equal = first();
      // With dynamic mappings, each day's index has other fields.
      const auto types = FieldsByType(mappings);
      mappings["properties"] = {rollout::FamilyOf(index->name)};
      for (const auto& [type, fields] : types) mappings["properties"].push_back(type);
      std::string& similar = first();
      if (equal.empty()) equal = similar.empty() ? index->name : similar;
      if (similar.empty()) similar = equal;
      kinds[index->name] = {equal, types.size()};
    }
  }
  return kinds;
}

opensearch::WireRequest IndexesRequest(const Search& search, const std::string& api) {
  const std::string wildcards = ParametersOf(search, "expand_wildcards");
  return {"GET",
          "/" +
              (search.target.empty() ? "_all" : search.target.substr(0, search.target.find('/'))) +
              "/" + api + "&ignore_unavailable=true&" +
              (wildcards.empty() ? "expand_wildcards=open" : wildcards),
          "", Millis(30'000)};
}

StatusOr<std::set<std::string>> IndexesIn(const Search& search,
                                          const StatusOr<opensearch::WireAnswer>& answer) {
  DROVER_RETURN_IF_ERROR(answer.status());
  std::set<std::string> names;
  if (answer->status == 400 || answer->status == 404) return names;
  const nlohmann::json all = opensearch::ParseJson(answer->body);
  if (const std::string failure = FailureOf(answer->status, all); !failure.empty())
    return FailedPrecondition(failure);
  for (const auto& [name, settings] : all.items()) {
    if (rollout::IsUserIndex(name) ||
        ("," + search.target).find("," + name.substr(0, 2)) != std::string::npos)
      names.insert(name);
  }
  return names;
}

bool FailsOnCluster(opensearch::ClusterApi& cluster, Search search) {
  // It must leave no search context there.
  search.parameters = ParametersOf(search, "scroll", false);
  const auto answer = cluster.Read({"GET", RequestPath(search), search.body, Millis(10'000)});
  return answer.ok() &&
         (answer->status >= 400 || !FailedShards(opensearch::ParseJson(answer->body)).empty());
}

}  // namespace drover::jobs
