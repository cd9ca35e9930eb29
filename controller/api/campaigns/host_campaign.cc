#include "controller/api/campaigns/host_campaign.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <future>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "common/base/words.h"
#include "controller/api/campaigns/campaign_waves.h"
#include "controller/api/hosts/host_drains.h"
#include "controller/api/rollouts/plan_request.h"
#include "controller/driver/campaigns/host_work.h"
#include "controller/driver/drains.h"
#include "controller/jobs/selection.h"
#include "controller/model/agent_protocol.h"
#include "controller/rollout/planning/drain_plan.h"

namespace drover::api {
namespace {

constexpr size_t kHostsAskedAtOnce = 32;

struct ChosenHost {
  fleet::HostStatus status;
  std::vector<rollout::ClusterSpec> clusters;
  int elected = 0;  // clusters whose elected cluster manager is on it
  bool needed = true;
  const std::string& name() const { return status.view.name; }
};

StatusOr<rollout::PlanRequest> ReadHostAction(const Caller& caller,
                                              const pb::StartCampaignRequest& request) {
  const pb::HostAction& action = request.host_action();
  if (action.name().empty()) return InvalidArgument("the name of the action is missing");
  if (action.always() && action.has_booted_before()) {
    return InvalidArgument("--always and --booted-before exclude each other");
  }
  if (!request.options().apart().empty()) {
    return InvalidArgument(
        "apart does not apply to hosts; hosts that share a cluster are always kept apart");
  }
  pb::CreatePlanRequest plan;
  plan.set_kind(pb::ROLLOUT_KIND_RESTART);
  plan.set_accept_downtime(request.plan().accept_downtime());
  *plan.mutable_waive() = request.plan().waive();
  plan.set_waive_reason(request.plan().waive_reason());
  DROVER_ASSIGN_OR_RETURN(rollout::PlanRequest wanted, ReadPlanRequest(caller, plan));
  DROVER_RETURN_IF_ERROR(rollout::CheckWaivers(wanted.waivers));
  rollout::DrainRequest drain;
  drain.action = action.name();
  drain.always = action.always();
  if (action.has_booted_before()) {
    drain.booted_before = FromUnixMillis(action.booted_before().seconds() * 1000);
  }
  wanted.drain = std::move(drain);
  return wanted;
}

StatusOr<std::vector<ChosenHost>> ChooseHosts(const jobs::Parts& parts,
                                              const pb::StartCampaignRequest& request) {
  const auto& named = request.host_action().hosts();
  if ((named.empty() ? 0 : 1) + (request.selector().empty() ? 0 : 1) + request.all() != 1) {
    return InvalidArgument("expected host names, --selector or --all");
  }
  DROVER_ASSIGN_OR_RETURN(const auto all, AllClusterSpecs(parts));
  std::set<std::string> names(named.begin(), named.end());
  if (named.empty()) {
    DROVER_ASSIGN_OR_RETURN(const auto known, jobs::ChooseClusters(parts, request.selector()));
    for (const jobs::KnownCluster& cluster : known) {
      DROVER_RETURN_IF_ERROR(cluster.spec.status());
      for (const rollout::MemberSpec& member : cluster.spec->members) names.insert(member.host);
    }
  }
  std::map<std::string, ChosenHost> by_name;  // a name and an ID may mean the same host
  for (const std::string& name : names) {
    ChosenHost host;
    DROVER_ASSIGN_OR_RETURN(host.status, parts.fleet->GetHost(name));
    if (host.status.revoked) {
      return FailedPrecondition("host " + host.name() +
                                " is revoked; enroll it again, or remove it from the cluster file");
    }
    host.clusters = driver::ClustersOn(host.name(), all);
    if (host.clusters.empty()) {
      return FailedPrecondition("no cluster file lists a node on " + host.name() +
                                ", so Drover has nothing to protect there; maintain it directly");
    }
    by_name[host.name()] = host;
  }
  std::vector<ChosenHost> hosts;
  hosts.reserve(by_name.size());
  for (auto& [name, host] : by_name) hosts.push_back(std::move(host));
  if (hosts.empty()) return NotFound("no cluster is registered; see drover cluster apply");
  return hosts;
}

Status CheckWindowsOverlap(const ChosenHost& host, const rollout::PlanRequest& wanted, Time now) {
  const auto open = driver::CommonOpenTimes(host.clusters, wanted, now);
  if (!host.needed || !open || !open->error.empty() || !open->times.empty()) return OkStatus();
  std::vector<std::string> names;
  for (const rollout::ClusterSpec& spec : host.clusters) {
    if (!spec.windows.empty()) names.push_back(spec.name);
  }
  return FailedPrecondition("P40: the maintenance windows of " + ListInWords(names) +
                            " never overlap, and all have nodes on " + host.name() +
                            "; give them a common window, or use --waive P40 --reason TEXT");
}

// A host that is not connected, or does not answer, is asked again when its turn comes.
Status AskWhichNeedIt(const jobs::Parts& parts, const rollout::DrainRequest& wanted,
                      std::vector<ChosenHost>* hosts, std::vector<std::string>* warnings) {
  const driver::NeedFunction ask = driver::AskAgentsForNeed(*parts.agents);
  const auto need_of = [&](const rollout::HostView* host) -> StatusOr<rollout::ActionNeed> {
    if (!host->connected) return Unavailable("its agent is not connected");
    return driver::NeedOf(*host, wanted, ask);
  };
  std::vector<const rollout::HostView*> views;
  views.reserve(hosts->size());
  for (const ChosenHost& host : *hosts) views.push_back(&host.status.view);
  DROVER_RETURN_IF_ERROR(rollout::CheckProtocol(views));
  for (const ChosenHost& host : *hosts) {
    const std::string problem = rollout::ActionProblem(host.status.view, wanted.action);
    if (host.status.view.connected && !problem.empty()) return FailedPrecondition(problem);
  }
  for (size_t first = 0; first < hosts->size(); first += kHostsAskedAtOnce) {
    std::vector<std::future<StatusOr<rollout::ActionNeed>>> answers;
    for (size_t i = first; i < std::min(first + kHostsAskedAtOnce, hosts->size()); ++i) {
      answers.push_back(std::async(std::launch::async, need_of, &(*hosts)[i].status.view));
    }
    for (size_t i = 0; i < answers.size(); ++i) {
      ChosenHost& host = (*hosts)[first + i];
      const StatusOr<rollout::ActionNeed> need = answers[i].get();
      host.needed = !need.ok() || need->needed;
      if (need.ok()) continue;
      warnings->push_back("it is not known whether " + host.name() + " needs " + wanted.action +
                          ": " + Message(need.status()));
    }
  }
  return OkStatus();
}

Status CountElected(const jobs::Parts& parts, const ObserveClusters& observe,
                    std::vector<ChosenHost>* hosts) {
  std::set<std::string> names;
  for (const ChosenHost& host : *hosts) {
    for (const rollout::ClusterSpec& spec : host.clusters) names.insert(spec.name);
  }
  DROVER_ASSIGN_OR_RETURN(const auto known, jobs::ChooseClusters(parts, ""));
  std::vector<jobs::ClusterToLookAt> clusters;
  for (const jobs::KnownCluster& cluster : known) {
    if (!cluster.spec.ok() || !names.contains(cluster.record.name)) continue;
    clusters.push_back({cluster.record.file, *cluster.spec});
  }
  std::map<std::string, int> elected;
  for (const jobs::Look& look : observe(clusters)) {
    for (const pb::ClusterMember& member : look.members()) {
      if (member.elected_manager()) ++elected[member.member().host()];
    }
  }
  for (ChosenHost& host : *hosts) host.elected = elected[host.name()];
  return OkStatus();
}

bool RunsController(const fleet::HostStatus& host) {
  std::array<char, 256> name{};
  const bool same_name =
      ::gethostname(name.data(), name.size() - 1) == 0 && host.view.name == name.data();
  return same_name || host.address.starts_with("127.") || host.address == "::1";
}

void DescribeHosts(const std::vector<ChosenHost>& hosts, const std::string& action,
                   std::vector<std::string>* warnings) {
  std::vector<std::string> unmanaged;
  for (const ChosenHost& host : hosts) {
    if (!host.needed) continue;
    for (const std::string& name : UnmanagedOn(host.status.view, host.clusters)) {
      unmanaged.push_back(host.name() + "/" + name);
    }
  }
  if (unmanaged.empty()) return;
  warnings->push_back(action + " may interrupt containers that Drover does not stop or start: " +
                      NearestInWords(unmanaged, ""));
}

}  // namespace

Status DraftHostCampaign(const jobs::Parts& parts, const Caller& caller,
                         const pb::StartCampaignRequest& request, const ObserveClusters& observe,
                         campaign::Campaign* campaign, std::vector<std::string>* warnings) {
  DROVER_ASSIGN_OR_RETURN(campaign->wanted, ReadHostAction(caller, request));
  const rollout::DrainRequest drain = campaign->wanted.drain.value_or(rollout::DrainRequest());
  DROVER_ASSIGN_OR_RETURN(std::vector<ChosenHost> hosts, ChooseHosts(parts, request));
  DROVER_RETURN_IF_ERROR(AskWhichNeedIt(parts, drain, &hosts, warnings));
  for (const ChosenHost& host : hosts) {
    DROVER_RETURN_IF_ERROR(CheckWindowsOverlap(host, campaign->wanted, parts.clock->Now()));
  }
  DROVER_RETURN_IF_ERROR(CountElected(parts, observe, &hosts));
  std::ranges::stable_sort(hosts, {}, [](const ChosenHost& host) {
    return std::tuple(RunsController(host.status), host.elected);
  });
  const auto& named = request.host_action().hosts();
  if (!named.empty()) campaign->selector = Joined({named.begin(), named.end()}, ",");
  if (request.options().clusters_at_once() == 0) campaign->limits.clusters = 1;
  std::vector<Candidate> candidates;
  for (const ChosenHost& host : hosts) {
    campaign::ClusterState& state = campaign->clusters.emplace_back();
    state.name = host.name();
    state.up_to_date = !host.needed;
    std::vector<std::string> names;
    Candidate& candidate = candidates.emplace_back();
    if (!host.status.view.connected) candidate.readiness = Candidate::Readiness::kUnhealthy;
    if (std::ranges::count(request.canaries(), host.name()) > 0) {
      candidate.readiness = Candidate::Readiness::kConfirmed;
    }
    for (const rollout::ClusterSpec& spec : host.clusters) {
      names.push_back(spec.name);
      state.apart.push_back("cluster=" + spec.name);
      candidate.labels.insert(spec.labels.begin(), spec.labels.end());
    }
    state.reason = host.needed ? "has nodes of " + ListInWords(names) : "not needed now";
  }
  DescribeHosts(hosts, drain.action, warnings);
  return AssignWaves(request.options(), candidates, campaign, warnings);
}

}  // namespace drover::api
