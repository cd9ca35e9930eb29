#include "controller/api/campaigns/campaign_draft.h"

#include <algorithm>
#include <map>
#include <utility>

#include "controller/api/campaigns/campaign_waves.h"
#include "controller/api/campaigns/host_campaign.h"
#include "controller/api/rollouts/plan_request.h"
#include "controller/driver/open_times.h"
#include "controller/driver/targets.h"
#include "controller/jobs/selection.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/windows.h"

namespace drover::api {
namespace {

constexpr uint32_t kMostAtOnce = 100;

// The controller asks it, from where it stands in the network.
Status CheckAddress(const Caller& caller, const std::string& url) {
  if (url.empty()) return OkStatus();
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return InvalidArgument("check: '" + url + "' is not a URL: expected http://… or https://…");
  }
  if (caller.role >= Role::kAdmin) return OkStatus();
  return PermissionDenied(
      "check: the controller requests that URL itself, which requires the role " +
      Name(Role::kAdmin) + "; " + caller.name + " has the role " + Name(caller.role));
}

Status CheckRequest(const rollout::PlanRequest& wanted) {
  if (!wanted.cluster.empty()) return OkStatus();  // its plan says what is wrong with it
  if (!wanted.members.empty() || wanted.adopt) {
    return InvalidArgument(
        "a campaign covers whole clusters; to select nodes, name a single cluster");
  }
  if (wanted.own_backup) {
    return InvalidArgument("--own-backup applies to a single cluster; name that cluster");
  }
  if (wanted.kind == rollout::Kind::kUpgrade) DROVER_RETURN_IF_ERROR(CheckTargetOfSeveral(wanted));
  return rollout::CheckWaivers(wanted.waivers);
}

Labels LabelsOf(const jobs::KnownCluster& cluster) {
  return cluster.spec.ok() ? cluster.spec->labels : Labels();
}

std::vector<std::string> ApartValues(const jobs::KnownCluster& cluster,
                                     const pb::CampaignOptions& options) {
  std::vector<std::string> values;
  for (const auto& [label, value] : LabelsOf(cluster)) {
    if (std::ranges::count(options.apart(), label) > 0) values.push_back(label + "=" + value);
  }
  return values;
}

Status FindPartners(const jobs::Parts& parts, const pb::CampaignOptions& options,
                    campaign::Campaign* c, std::vector<std::string>* warnings) {
  if (options.apart().empty()) return OkStatus();
  std::map<std::string, int> uses;  // "pair=a" of a selected cluster → clusters that have it
  for (const auto& cluster : c->clusters) {
    for (const std::string& value : cluster.apart) ++uses[value];
  }
  DROVER_ASSIGN_OR_RETURN(const auto all, jobs::ChooseClusters(parts, ""));
  for (const jobs::KnownCluster& other : all) {
    if (std::ranges::count(c->clusters, other.record.name, &campaign::ClusterState::name) > 0)
      continue;
    campaign::Partner partner{other.record.name, ApartValues(other, options)};
    std::erase_if(partner.apart, [&uses](const auto& value) { return !uses.contains(value); });
    for (const std::string& value : partner.apart) ++uses[value];
    if (!partner.apart.empty()) c->partners.push_back(std::move(partner));
  }
  for (const std::string& label : options.apart()) {
    int most = 0;
    for (const auto& [value, count] : uses) {
      if (value.starts_with(label + "=")) most = std::max(most, count);
    }
    if (most == 0)
      return InvalidArgument("apart: no selected cluster has the label '" + label +
                             "'; check its spelling against the cluster files");
    if (most == 1)
      warnings->push_back("apart has no effect for '" + label + "': no two clusters share a value");
  }
  return OkStatus();
}

bool IsUpToDate(const jobs::Parts& parts, const rollout::PlanRequest& wanted,
                const rollout::ClusterSpec& spec, const jobs::Look& look, driver::TagCache& tags) {
  if (wanted.from_files) return false;  // only its plan can tell
  // Mixed versions are a comma-separated list.
  if (wanted.kind != rollout::Kind::kUpgrade || look.version().find(',') != std::string::npos)
    return false;
  if (driver::IsIndirectTarget(*parts.agents, wanted, spec, look.version()))
    return driver::HasReachedTarget(*parts.agents, *parts.rollouts, wanted, spec, look.version(),
                                    tags);
  const auto runs = rollout::ParseVersion(look.version());
  const auto target = rollout::ParseVersion(wanted.to_version);
  return runs && target && !(*runs < *target);
}

Candidate Assess(const jobs::Parts& parts, const rollout::PlanRequest& wanted,
                 const rollout::ClusterSpec& spec, const jobs::Look& look, bool up_to_date) {
  using enum Candidate::Readiness;
  Candidate candidate{kReady, spec.labels};
  const Time now = parts.clock->Now();
  const rollout::OpenTimes open = driver::OpenTimesOf(spec.windows, now);
  if (!open.times.empty() && !wanted.Waives(rollout::kWindowCheck) && !up_to_date) {
    const rollout::OpenTime& next = open.times.front();
    candidate.readiness = next.from > now ? kWindowClosed : kWindowOpen;
    candidate.delay = "its maintenance window " +
                      (next.from > now ? "opens " + next.opens : "closes " + next.closes);
  }
  if (const Status idle = parts.coordinator->CheckIdle(spec.name);
      !idle.ok() && !driver::MayEndReturnedRollout(*parts.coordinator, wanted, spec.name)) {
    candidate.readiness = kBusy;
    candidate.delay = Message(idle);
  }
  const bool pinned = wanted.kind == rollout::Kind::kUpgrade && !wanted.from_files &&
                      !spec.stay.empty() && wanted.to_version != "patch";
  if (!look.problem().empty() || look.health() == "red" || pinned) candidate.readiness = kUnhealthy;
  return candidate;
}

// Adds the clusters to the campaign, and returns what is known about each.
std::vector<Candidate> AddClusters(const jobs::Parts& parts,
                                   const pb::StartCampaignRequest& request,
                                   const std::vector<jobs::KnownCluster>& known,
                                   const ObserveClusters& observe, campaign::Campaign* c) {
  std::vector<jobs::ClusterToLookAt> valid;
  for (const jobs::KnownCluster& cluster : known) {
    if (cluster.spec.ok()) valid.push_back({cluster.record.file, *cluster.spec});
  }
  const std::vector<jobs::Look> looks = observe(valid);
  auto look = looks.begin();
  driver::TagCache tags;
  std::vector<Candidate> candidates;
  for (const jobs::KnownCluster& cluster : known) {
    campaign::ClusterState& state = c->clusters.emplace_back();
    state.name = cluster.record.name;
    state.apart = ApartValues(cluster, request.options());
    Candidate candidate{Candidate::Readiness::kUnhealthy};
    if (cluster.spec.ok()) {
      state.up_to_date = IsUpToDate(parts, c->wanted, *cluster.spec, *look, tags);
      candidate = Assess(parts, c->wanted, *cluster.spec, *look++, state.up_to_date);
    }
    if (std::ranges::count(request.canaries(), state.name) > 0)
      candidate.readiness = Candidate::Readiness::kConfirmed;
    candidates.push_back(std::move(candidate));
  }
  return candidates;
}

campaign::Amount AmountOf(const pb::ClusterAmount& amount) {
  const bool percent = amount.percent() > 0;
  const uint32_t number = percent ? std::min(amount.percent(), 100U) : amount.clusters();
  return {static_cast<int>(std::min(number, 1'000'000U)), percent};
}

campaign::Limits LimitsOf(const pb::CampaignOptions& options) {
  campaign::Limits limits;
  if (options.clusters_at_once() > 0) {
    limits.clusters = static_cast<int>(std::min(options.clusters_at_once(), kMostAtOnce));
  }
  limits.hosts = static_cast<int>(std::min(options.hosts_at_once(), 1'000'000U));
  if (options.has_failed()) limits.failed = AmountOf(options.failed());
  if (options.has_unreachable()) limits.unreachable = AmountOf(options.unreachable());
  return limits;
}

Status DraftClusterCampaign(const jobs::Parts& parts, const Caller& caller,
                            const pb::StartCampaignRequest& request, const ObserveClusters& observe,
                            campaign::Campaign* c, std::vector<std::string>* warnings) {
  const std::string& one = request.plan().cluster();
  const int choices = (one.empty() ? 0 : 1) + (request.selector().empty() ? 0 : 1) + request.all();
  if (choices != 1) {
    return InvalidArgument("expected exactly one of a selector, `all` or a cluster name");
  }
  DROVER_ASSIGN_OR_RETURN(c->wanted, ReadPlanRequest(caller, request.plan()));
  DROVER_RETURN_IF_ERROR(CheckRequest(c->wanted));
  DROVER_ASSIGN_OR_RETURN(const std::vector<jobs::KnownCluster> known,
                          one.empty() ? jobs::ChooseClusters(parts, request.selector())
                                      : jobs::FindCluster(parts, one));
  for (const jobs::KnownCluster& cluster : known)
    DROVER_RETURN_IF_ERROR(
        driver::ShareRejections(*parts.rollouts, cluster.record.name, &c->wanted));
  const std::vector<Candidate> candidates = AddClusters(parts, request, known, observe, c);
  DROVER_RETURN_IF_ERROR(FindPartners(parts, request.options(), c, warnings));
  pb::CampaignOptions options = request.options();
  if (options.waves().empty() &&
      std::ranges::count(c->clusters, false, &campaign::ClusterState::up_to_date) > 1)
    options.add_waves()->set_clusters(1);
  return AssignWaves(options, candidates, c, warnings);
}

}  // namespace

StatusOr<campaign::Campaign> DraftCampaign(const jobs::Parts& parts, const Caller& caller,
                                           const pb::StartCampaignRequest& request,
                                           const ObserveClusters& observe,
                                           std::vector<std::string>* warnings) {
  campaign::Campaign campaign;
  campaign.selector = request.selector();
  campaign.limits = LimitsOf(request.options());
  DROVER_RETURN_IF_ERROR(CheckAddress(caller, request.options().check()));
  campaign.check = request.options().check();
  const auto draft = request.has_host_action() ? DraftHostCampaign : DraftClusterCampaign;
  DROVER_RETURN_IF_ERROR(draft(parts, caller, request, observe, &campaign, warnings));
  if (request.options().clusters_at_once() > kMostAtOnce) {
    warnings->push_back("at most " + std::to_string(kMostAtOnce) + " rollouts run at once");
  }
  if (!request.canaries().empty() &&
      !std::ranges::is_permutation(request.canaries(), campaign::Canaries(campaign))) {
    return FailedPrecondition(
        "the canaries have changed since the confirmation, so nothing was started; run the command "
        "again");
  }
  return campaign;
}

}  // namespace drover::api
