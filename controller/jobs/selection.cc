#include "controller/jobs/selection.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/driver/find_rollout.h"

namespace drover::jobs {
namespace {

size_t CountFitting(const Condition& condition, const std::vector<Labels>& all) {
  return static_cast<size_t>(std::count_if(
      all.begin(), all.end(), [&](const Labels& labels) { return condition.Fits(labels); }));
}

std::string WhyNone(const Condition& condition, const std::vector<Labels>& all) {
  std::set<std::string> names, values;
  for (const Labels& labels : all) {
    for (const auto& [name, value] : labels) {
      names.insert(name);
      if (name == condition.label) values.insert(value);
    }
  }
  if (names.empty()) {
    return "no cluster has labels yet: write labels: {env: prod} into a cluster file, then drover "
           "cluster apply FILE";
  }
  const std::string none = "no cluster matches " + condition.text + ": ";
  if (values.empty()) {
    return none + "none has the label " + condition.label + "; there is " +
           NearestInWords({names.begin(), names.end()}, condition.label);
  }
  const std::string wanted = condition.values.empty() ? "" : condition.values.front();
  return none + condition.label + " is " + NearestInWords({values.begin(), values.end()}, wanted);
}

}  // namespace

std::string WhyNoneFits(const Selector& selector, const std::vector<Labels>& all) {
  if (all.empty()) {
    return "no cluster is known yet; begin with: drover cluster discover -o cluster.yaml";
  }
  std::vector<std::string> alone;
  for (const Condition& condition : selector.conditions()) {
    const size_t fitting = CountFitting(condition, all);
    if (fitting == 0) return WhyNone(condition, all);
    alone.push_back(condition.text + " alone matches " + std::to_string(fitting));
  }
  return "no cluster matches all conditions: " + ListInWords(alone);
}

StatusOr<std::vector<KnownCluster>> ChooseClusters(const Parts& parts,
                                                   const std::string& selector) {
  std::optional<Selector> wanted;
  if (!selector.empty()) {
    DROVER_ASSIGN_OR_RETURN(wanted, Selector::Parse(selector));
  }
  DROVER_ASSIGN_OR_RETURN(auto records, parts.clusters->ListClusters());
  std::vector<KnownCluster> chosen;
  std::vector<Labels> all;
  for (store::ClusterRecord& record : records) {
    auto spec = parts.parse_cluster_file(record.file, record.name);
    all.push_back(spec.ok() ? spec->labels : Labels());
    if (wanted && !wanted->Matches(all.back())) continue;
    chosen.push_back({std::move(record), std::move(spec)});
  }
  if (wanted && chosen.empty()) return NotFound(WhyNoneFits(*wanted, all));
  return chosen;
}

StatusOr<std::vector<KnownCluster>> FindCluster(const Parts& parts, const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(store::ClusterRecord record, parts.clusters->GetCluster(name));
  auto spec = parts.parse_cluster_file(record.file, record.name);
  std::vector<KnownCluster> found;
  found.push_back({std::move(record), std::move(spec)});
  return found;
}

StatusOr<std::string> CampaignId(const Parts& parts, const std::string& reference) {
  return driver::FindCampaign(*parts.rollouts, reference, [&parts](const std::string& name) {
    return parts.clusters->GetCluster(name).status();
  });
}

}  // namespace drover::jobs
