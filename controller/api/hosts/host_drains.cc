#include "controller/api/hosts/host_drains.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/words.h"
#include "common/rpc/channel.h"
#include "controller/api/convert/drain.h"
#include "controller/attention/drains.h"
#include "controller/driver/drains.h"
#include "controller/driver/open_times.h"
#include "controller/jobs/cluster_looks.h"
#include "controller/jobs/discovery/found_nodes.h"
#include "controller/jobs/gathering.h"
#include "controller/jobs/selection.h"
#include "controller/rollout/drain/drain_peers.h"

namespace drover::api {
namespace {

constexpr Millis kDefaultHold = std::chrono::hours(1);
constexpr Millis kLongestHold = std::chrono::days(30);
constexpr size_t kLongestDrainReason = 200;
constexpr Millis kUnlistedSearchTimeout{15'000};

StatusOr<rollout::PlanRequest> ReadDrainRequest(const Caller& caller, const std::string& host,
                                                const pb::DrainHostRequest& request) {
  rollout::DrainRequest drain;
  drain.host = host;
  drain.reason = request.reason();
  drain.duration = request.has_duration() ? ToMillis(request.duration()) : kDefaultHold;
  if (drain.duration <= Millis(0) || drain.duration > kLongestHold) {
    return InvalidArgument("the duration of a drain must be above zero, and at most 30 days");
  }
  if (drain.reason.size() > kLongestDrainReason) {
    return InvalidArgument("the reason is too long: expected at most 200 characters");
  }
  rollout::PlanRequest wanted;
  wanted.kind = rollout::Kind::kRestart;
  wanted.accept_downtime = request.accept_downtime();
  wanted.drain = std::move(drain);
  for (const std::string& check : request.waive()) {
    wanted.waivers.push_back({check, request.reason(), caller.name});
  }
  if (!wanted.waivers.empty()) {
    DROVER_RETURN_IF_ERROR(Authorize(caller, "RolloutService/WaiveCheck"));
  }
  return wanted;
}

StatusOr<std::vector<rollout::Plan>> PlanHostDrain(const jobs::Parts& parts, const Caller& caller,
                                                   const pb::DrainHostRequest& request,
                                                   pb::DrainHostResponse* response) {
  DROVER_ASSIGN_OR_RETURN(const fleet::HostStatus host, parts.fleet->GetHost(request.host()));
  const std::string& name = host.view.name;
  if (host.revoked) return FailedPrecondition("host " + name + " is revoked");
  DROVER_ASSIGN_OR_RETURN(const auto wanted, ReadDrainRequest(caller, name, request));
  DROVER_ASSIGN_OR_RETURN(const auto all, AllClusterSpecs(parts));
  const std::vector<rollout::ClusterSpec> clusters = driver::ClustersOn(name, all);
  for (const std::string& other : UnmanagedOn(host.view, clusters)) response->add_unmanaged(other);
  DROVER_ASSIGN_OR_RETURN(auto plans,
                          driver::DraftDrain(*parts.coordinator, clusters, wanted, caller.name));
  for (const rollout::Plan& plan : plans) ToProto(plan, response->add_plans());
  return plans;
}

Status StartHostDrain(const jobs::Parts& parts, const Caller& caller,
                      const std::vector<rollout::Plan>& plans, driver::Refusal* refusal) {
  for (const rollout::Plan& plan : plans) {
    DROVER_RETURN_IF_ERROR(driver::MayStart(plan, parts.clock->Now(), refusal));
  }
  for (const rollout::Plan& plan : plans) DROVER_RETURN_IF_ERROR(parts.rollouts->SavePlan(plan));
  return parts.coordinator->Start(plans.front().id.str(), caller.name, refusal).status();
}

// "runs OpenSearch in …"; empty if every OpenSearch process on the host is a member of `clusters`.
std::string DescribeUnlistedProcesses(const jobs::Parts& parts, const std::string& host,
                                      const std::vector<rollout::ClusterSpec>& clusters) {
  jobs::Gathering<std::string, fleet::FoundProcesses> search(
      {host}, [&parts](const std::string& name, auto done) {
        parts.processes->FindProcesses(name, jobs::kNodeProcess, {}, kUnlistedSearchTimeout,
                                       std::move(done));
      });
  const StatusOr<fleet::FoundProcesses> found = search.Await(kUnlistedSearchTimeout).at(host);
  if (!found.ok()) return "may run any node (" + Message(found.status()) + ")";
  std::vector<std::string> containers;
  for (const fleet::FoundProcess& process : found->processes) {
    const auto is_this = [&](const rollout::MemberSpec& member) {
      return member.host == host && member.project == process.project &&
             member.service == process.service;
    };
    const auto lists = [&](const auto& spec) { return std::ranges::any_of(spec.members, is_this); };
    if (std::ranges::none_of(clusters, lists)) containers.push_back(process.container);
  }
  if (containers.empty()) return "";
  return "runs OpenSearch in " + NearestInWords(containers, "") + ", which no cluster file lists";
}

// Why a node of the cluster may be anywhere, and what to do; empty if each is a member.
std::string DescribeUnplacedNodes(const std::string& cluster, const jobs::Look& look) {
  if (!look.problem().empty()) {
    return "the nodes of cluster " + cluster + " are unknown (" + look.problem() +
           "). Make that cluster reachable";
  }
  std::vector<std::string> names(look.nodes().begin(), look.nodes().end());
  for (const pb::ClusterMember& member : look.members()) {
    const auto found = std::ranges::find(names, member.member().name());
    if (found != names.end()) names.erase(found);
  }
  if (names.empty()) return "";
  return "the file of cluster " + cluster + " does not list its node " + NearestInWords(names, "") +
         " (see drover cluster show " + cluster +
         "). Add the node under members and apply the cluster file";
}

// The driver passes a request on to the other rollouts, so some may have ended by their turn.
Status AskEach(const jobs::Parts& parts, const std::vector<rollout::Rollout>& rollouts,
               const rollout::Asked& asked) {
  for (const rollout::Rollout& before : rollouts) {
    DROVER_ASSIGN_OR_RETURN(const auto now, parts.coordinator->Get(before.id.str()));
    const bool ending =
        now.phase == rollout::Phase::kRestoring && now.after_restore != rollout::Phase::kPaused;
    const bool released = now.phase != rollout::Phase::kPaused && now.holds.empty() &&
                          now.drain.stage >= rollout::DrainStage::kReleased;
    if (HasEnded(now.phase) || ending) continue;
    if (released && asked.request == rollout::Request::kUndrain) continue;
    DROVER_RETURN_IF_ERROR(parts.coordinator->Ask(now.id.str(), asked).status());
  }
  return OkStatus();
}

}  // namespace

OpenDrains::OpenDrains(const jobs::Parts& parts) {
  for (rollout::Rollout& rollout : parts.coordinator->OpenDrains()) {
    const std::string host = DrainOf(rollout)->host;
    by_host_.emplace(host, std::move(rollout));
  }
}

std::map<std::string, std::string> OpenDrains::Marks() const {
  std::map<std::string, std::string> marks;
  for (const auto& [host, rollout] : by_host_) {
    pb::Rollout shown;
    DrainToProto(rollout, &shown);
    marks[host] += shown.SerializeAsString();
  }
  return marks;
}

std::vector<rollout::Rollout> OpenDrains::On(const std::string& host) const {
  std::vector<rollout::Rollout> rollouts;
  const auto [first, last] = by_host_.equal_range(host);
  for (auto it = first; it != last; ++it) rollouts.push_back(it->second);
  return rollouts;
}

void OpenDrains::AddTo(const fleet::HostStatus& host, pb::Host* out) const {
  if (host.revoked) return;
  attention::DrainsByHost drains;
  int holding = 0;
  for (const rollout::Rollout& rollout : On(host.view.name)) {
    pb::Rollout shown;
    DrainToProto(rollout, &shown);
    if (HoldsNodes(rollout)) ++holding;
    for (const std::string& node : RunningAgain(rollout, host.view)) {
      if (host.view.connected) shown.mutable_drain()->add_running(node);
    }
    attention::AddToDrains(shown, &drains);
  }
  if (drains.empty()) return;
  pb::Drain* drain = out->mutable_drain();
  *drain = drains.begin()->second;
  if (holding == drain->rollouts_size()) return;
  // Both states tell a playbook that every node on the host is down.
  if (drain->state() == pb::DRAIN_STATE_DRAINED) drain->set_state(pb::DRAIN_STATE_STARTING);
  if (drain->state() == pb::DRAIN_STATE_OVERDUE) drain->set_state(pb::DRAIN_STATE_PAUSED);
}

StatusOr<std::vector<rollout::ClusterSpec>> AllClusterSpecs(const jobs::Parts& parts) {
  DROVER_ASSIGN_OR_RETURN(const auto records, parts.clusters->ListClusters());
  std::vector<rollout::ClusterSpec> specs;
  for (const store::ClusterRecord& record : records) {
    StatusOr<rollout::ClusterSpec> spec = parts.parse_cluster_file(record.file, record.name);
    if (!spec.ok()) {
      return FailedPrecondition(
          "the file of cluster " + record.name +
          " is invalid, so its hosts are unknown; apply a valid one: " + Message(spec.status()));
    }
    specs.push_back(*std::move(spec));
  }
  return specs;
}

std::vector<std::string> UnmanagedOn(const rollout::HostView& host,
                                     const std::vector<rollout::ClusterSpec>& clusters) {
  std::vector<std::string> names;
  for (const rollout::ProjectView& project : host.projects) {
    for (const rollout::ServiceView& service : project.services) {
      if (!service.container || service.container->state != "running") continue;
      const auto is_this = [&](const rollout::MemberSpec& member) {
        return member.host == host.name && member.project == project.name &&
               member.service == service.name;
      };
      const auto lists = [&](const auto& spec) {
        return std::ranges::any_of(spec.members, is_this);
      };
      if (std::ranges::any_of(clusters, lists)) continue;
      const bool stays_down = service.container->restart_policy == "no";
      names.push_back(project.name + "/" + service.name +
                      (stays_down ? " (no restart policy)" : ""));
    }
  }
  return names;
}

Status CheckNoUnlistedNode(const jobs::Parts& parts, const std::string& host) {
  DROVER_ASSIGN_OR_RETURN(const auto known, jobs::ChooseClusters(parts, ""));
  std::vector<rollout::ClusterSpec> here;
  std::vector<jobs::ClusterToLookAt> elsewhere;
  for (const auto& [record, spec] : known) {
    DROVER_RETURN_IF_ERROR(spec.status());
    if (std::ranges::count(spec->members, host, &rollout::MemberSpec::host) > 0) {
      here.push_back(*spec);
    } else if (!spec->service) {
      elsewhere.push_back({record.file, *spec});
    }
  }
  if (elsewhere.empty()) return OkStatus();
  const std::string processes = DescribeUnlistedProcesses(parts, host, here);
  if (processes.empty()) return OkStatus();
  jobs::ClusterLooks observer(parts);
  const auto looks = observer.At(elsewhere, jobs::Depth::kMembers, kUnlistedSearchTimeout);
  observer.Shutdown();
  for (size_t i = 0; i < looks.size(); ++i) {
    const std::string nodes = DescribeUnplacedNodes(elsewhere[i].spec.name, looks[i]);
    if (nodes.empty()) continue;
    return FailedPrecondition("host " + host + " cannot be drained: it " + processes + ", and " +
                              nodes);
  }
  return OkStatus();
}

grpc::Status DrainHost(const jobs::Parts& parts, const Caller& caller,
                       const pb::DrainHostRequest& request, pb::DrainHostResponse* response) {
  const auto plans = PlanHostDrain(parts, caller, request, response);
  if (!plans.ok()) return rpc::ToGrpc(plans.status());
  const auto host = parts.fleet->GetHost(request.host());
  if (!host.ok()) return rpc::ToGrpc(host.status());
  driver::Refusal refusal;
  if (const Status listed = CheckNoUnlistedNode(parts, host->view.name); !listed.ok()) {
    refusal.reason = driver::RefusalReason::kCheck;
    return ToGrpc(listed, refusal);
  }
  if (request.only_plan() || plans->empty() ||
      !std::ranges::all_of(*plans, &rollout::Plan::Startable)) {
    return grpc::Status::OK;
  }
  const Status started = StartHostDrain(parts, caller, *plans, &refusal);
  if (!started.ok()) return ToGrpc(started, refusal);
  response->set_started(true);
  return grpc::Status::OK;
}

Status UndrainHost(const jobs::Parts& parts, const Caller& caller,
                   const pb::UndrainHostRequest& request, pb::UndrainHostResponse* response) {
  DROVER_ASSIGN_OR_RETURN(const fleet::HostStatus host, parts.fleet->GetHost(request.host()));
  const std::vector<rollout::Rollout> rollouts = OpenDrains(parts).On(host.view.name);
  for (const rollout::Rollout& rollout : rollouts) response->add_rollouts(rollout.id.str());
  return AskEach(parts, rollouts, {rollout::Request::kUndrain, caller.name, ""});
}

Status EndDrainOfRevoked(const jobs::Parts& parts, const Caller& caller, const std::string& host) {
  Status status = AskEach(parts, OpenDrains(parts).On(host),
                          {rollout::Request::kAbort, caller.name, host + " was revoked"});
  if (status.ok()) return status;
  return MakeStatus(status.code(),
                    host + " is revoked, but its drain was not aborted: " + Message(status));
}

}  // namespace drover::api
