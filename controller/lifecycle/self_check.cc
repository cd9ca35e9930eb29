#include "controller/lifecycle/self_check.h"

#include <algorithm>
#include <utility>

#include "common/base/time_zone.h"
#include "common/base/words.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/opensearch/http/connection_settings.h"

namespace drover::lifecycle {
namespace {

Status CheckLocalFiles(const StatusOr<rollout::ClusterSpec>& spec) {
  DROVER_RETURN_IF_ERROR(spec.status());
  for (const rollout::Window& window : spec->windows) {
    DROVER_RETURN_IF_ERROR(TimeZone::Load(window.zone).status());
  }
  return opensearch::LoadConnectionSettings(*spec).status();
}

}  // namespace

std::string SelfCheck::Run(const std::map<std::string, std::string>& files_by_cluster) {
  auto before = std::exchange(parsed_, {});
  std::string problems;
  for (const auto& [name, file] : files_by_cluster) {
    auto known = before.extract(file);
    const StatusOr<rollout::ClusterSpec> spec =
        known ? std::move(known.mapped()) : clusterfile::ParseClusterFile(file, "its file");
    if (spec.ok()) parsed_.emplace(file, spec);
    const Status status = CheckLocalFiles(spec);
    if (status.ok()) continue;
    std::string line = kClusterProblem + name + ": " + Message(status);
    std::ranges::replace(line, '\n', ' ');
    problems += line + "\n";
  }
  return problems;
}

std::string ProblemsBeyond(const std::string& problems, const std::string& shared) {
  const std::string known = "\n" + shared;
  std::string first;
  int count = 0;
  for (const std::string& line : SplitLines(problems)) {
    if (known.find("\n" + line + "\n") == std::string::npos && ++count == 1) first = line;
  }
  return count > 1 ? first + " (and " + std::to_string(count - 1) + " more)" : first;
}

}  // namespace drover::lifecycle
