#include "controller/jobs/rehearsal/live_cluster.h"

#include <nlohmann/json.hpp>
#include <string_view>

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

}  // namespace drover::jobs
