#include "controller/api/campaigns/campaign_waves.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "controller/api/convert/convert.h"

namespace drover::api {
namespace {

constexpr int kNoWave = -1;
constexpr int kMaxDelaysNamed = 10;

std::string WaveName(const pb::WaveSpec& spec) {
  if (!spec.selector().empty()) return spec.selector();
  if (spec.percent() > 0) return std::to_string(spec.percent()) + "%";
  return spec.clusters() > 0 ? std::to_string(spec.clusters()) : "the rest";
}

// Clusters that need the change, in the waves from `first` to `last`.
int ToChange(const campaign::Campaign& c, int first, int last = INT32_MAX) {
  return static_cast<int>(std::ranges::count_if(c.clusters, [=](const auto& one) {
    return !one.up_to_date && one.wave >= first && one.wave <= last;
  }));
}

bool IsEmptyWave(const campaign::Campaign& c, int wave) {
  return std::ranges::count(c.clusters, wave, &campaign::ClusterState::wave) == 0;
}

Status AddWave(const pb::WaveSpec& spec, const std::vector<Candidate>& candidates,
               campaign::Campaign* c) {
  std::optional<Selector> selector;
  if (!spec.selector().empty()) {
    DROVER_ASSIGN_OR_RETURN(selector, Selector::Parse(spec.selector()));
  }
  const bool sized = spec.clusters() > 0 || spec.percent() > 0;
  int64_t left = sized ? spec.clusters() : UINT32_MAX;
  if (spec.percent() > 0) {
    left = campaign::Amount{static_cast<int>(std::min(spec.percent(), 100U)), true}.Of(
        ToChange(*c, kNoWave));
  }
  std::vector<size_t> order(candidates.size());
  std::iota(order.begin(), order.end(), 0U);
  std::ranges::stable_sort(order, {}, [&](size_t i) { return candidates[i].readiness; });
  const int number = static_cast<int>(c->waves.size());
  for (const size_t i : order) {
    campaign::ClusterState& cluster = c->clusters[i];
    if (left == 0 || cluster.wave != kNoWave || (sized && cluster.up_to_date)) continue;
    if (selector && !selector->Matches(candidates[i].labels)) continue;
    cluster.wave = number;
    --left;
  }
  const auto matches = [&selector](const Candidate& one) { return selector->Matches(one.labels); };
  if (number == 0 && selector && std::ranges::none_of(candidates, matches)) {
    return InvalidArgument(
        "wave 1: '" + spec.selector() +
        "' matches none of the selected clusters, so there would be no canary; fix the selector");
  }
  // An empty wave is passed over, but its approval is not.
  const bool inherits = number > 1 && c->waves.back().ask && IsEmptyWave(*c, number - 1);
  c->waves.push_back({WaveName(spec), ToMillis(spec.soak()), spec.ask() || inherits});
  return OkStatus();
}

Status CheckGates(const campaign::Campaign& c, std::vector<std::string>* warnings) {
  bool soaks = false;
  for (int i = 0; i < static_cast<int>(c.waves.size()); ++i) {
    const bool has_soak = c.waves[static_cast<size_t>(i)].soak > Millis(0);
    const bool changes = ToChange(c, i, i) > 0;
    soaks = soaks || (has_soak && (changes || ToChange(c, 0) == 0));
    if (ToChange(c, i + 1) == 0) continue;
    const std::string wave = "wave " + std::to_string(i + 1);
    if (!changes) {
      const bool stops = ToChange(c, 0, i) == 0 && (i == 0 || !IsEmptyWave(c, i));
      warnings->push_back(
          wave + " has no cluster that needs the change" +
          (has_soak ? ", so its soak will be skipped" : "") +
          (stops ? "; without a canary, the campaign will stop there until you resume it" : ""));
    } else if (!has_soak && !c.check.empty()) {
      warnings->push_back(wave + " has no soak, so the check is not requested after it");
    }
  }
  if (c.waves.size() > 1 && ToChange(c, 0) > 1 && ToChange(c, 1) == 0) {
    warnings->push_back(
        "wave 1 has every cluster that needs the change, so no soak or approval protects any of "
        "them");
  }
  // --ask marks every wave.
  if (c.waves[0].ask && (c.waves.size() == 1 || !c.waves[1].ask)) {
    warnings->push_back("ask has no effect on wave 1, which starts with the campaign");
  }
  if (c.check.empty() || soaks) return OkStatus();
  return InvalidArgument(
      "check: the URL is requested only during a soak, and no wave that changes a cluster has one; "
      "add a soak or remove the check");
}

void WarnOfDelays(const campaign::Campaign& c, const std::vector<Candidate>& candidates,
                  std::vector<std::string>* warnings) {
  int count = 0;
  for (size_t i = 0; i < candidates.size(); ++i) {
    const campaign::ClusterState& cluster = c.clusters[i];
    if (candidates[i].delay.empty()) continue;
    const int later = ToChange(c, cluster.wave + 1);
    if (later == 0 && candidates[i].readiness == Candidate::Readiness::kWindowOpen) continue;
    if (++count > kMaxDelaysNamed) continue;
    warnings->push_back(
        cluster.name + " (wave " + std::to_string(cluster.wave + 1) + ") can delay " +
        (later == 0 ? "the end of the campaign" : "all later waves") + ": " + candidates[i].delay);
  }
  if (count <= kMaxDelaysNamed) return;
  warnings->push_back("windows or other work can delay " + std::to_string(count - kMaxDelaysNamed) +
                      " more of the clusters");
}

}  // namespace

Status AssignWaves(const pb::CampaignOptions& options, const std::vector<Candidate>& candidates,
                   campaign::Campaign* campaign, std::vector<std::string>* warnings) {
  for (campaign::ClusterState& cluster : campaign->clusters) cluster.wave = kNoWave;
  for (const pb::WaveSpec& spec : options.waves()) {
    DROVER_RETURN_IF_ERROR(AddWave(spec, candidates, campaign));
  }
  if (campaign->waves.empty() || !IsEmptyWave(*campaign, kNoWave)) {
    DROVER_RETURN_IF_ERROR(AddWave({}, candidates, campaign));
  }
  DROVER_RETURN_IF_ERROR(CheckGates(*campaign, warnings));
  WarnOfDelays(*campaign, candidates, warnings);
  return OkStatus();
}

}  // namespace drover::api
