// ROLLING: a member whose container was made comes back into the cluster (opensearch.md M1 steps 13
// and 14).
#include <algorithm>
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/local_host.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/health/started_node.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/node/container_requests.h"
#include "controller/rollout/node/failing.h"

namespace drover::rollout {
namespace {

// `docker restart` leaves a container stopped for a moment.
constexpr Millis kRestartGap{3'000};

void LookAtJoining(Engine& e, int i, const ContainerSeen& seen) {
  e.member(i).booting = false;
  e.member(i).join_fault.clear();
  if (!seen.connected || !seen.container) return;
  const ContainerView& container = *seen.container;
  if (IsFromBefore(e, i, container)) return;
  // Nothing that differs from look to look: its times are corrected by a clock offset.
  e.NoteProgress(i, container.id + ", restarted " + Times(container.restart_count));
  health::Facts facts = FactsOfStarted(e, i, seen.container);
  facts.must_run = IsDown(container) && e.now() - container.finished_at > kRestartGap;
  const health::NodeHealth health = health::JudgeNode(facts);
  e.member(i).booting = container.run && health.state == health::State::kStarting;
  if (container.run) e.member(i).join_fault = container.run->join_fault;
  if (health.HasFault()) FailNode(e, i, health);
}

// Until then, a node of a full-cluster restart rightly finds no cluster manager.
bool AreOthersStarting(const Engine& e) {
  return e.plan().StopsAll() && std::ranges::any_of(e.r().members, [](const MemberState& m) {
           return m.node.stopped() && m.join_fault.empty() &&
                  (m.booting || m.step < MemberStep::kJoined);
         });
}

// Empty unless so many of the other cluster managers are down that no node can join.
std::string DescribeLostQuorum(const Engine& e, int i, const NodesSeen& seen) {
  if (e.plan().StopsAll()) return "";
  size_t managers = 0;
  std::vector<std::string> down;
  for (const auto* nodes : {&e.plan().members, &e.plan().others}) {
    for (const PlannedMember& node : *nodes) {
      if (!IsManager(node) || e.r().WasRemoved(node)) continue;
      ++managers;
      const auto report = seen.reports.find(Place({node.host, node.project, node.service, ""}));
      if (&node == &e.planned(i) || report == seen.reports.end()) continue;
      const health::NodeHealth health = HealthOf(report->second, e.now());
      if (health.needs_start) down.push_back(node.name + " " + health.what);
    }
  }
  return 2 * down.size() > managers ? "no cluster manager can be elected: " + ListInWords(down)
                                    : "";
}

// Clients must not write to it.
void OnOtherData(Engine& e, int i, const std::string& what, const std::string& evidence) {
  FailMember(e, i,
             what +
                 ": its data path is empty or another one. Make its mount lead to the original "
                 "data, recreate " +
                 e.planned(i).service + " with Compose, then resume",
             evidence);
  MemberState& m = e.member(i);
  m.node.FoundDown();
  m.failure->other_data = true;
  m.failure->aftermath = Aftermath::kStop;
}

void OnOtherVersion(Engine& e, int i, const std::string& version) {
  e.member(i).version = version;
  e.member(i).node.StartConfirmed();
  FailMember(e, i,
             "joined with version " + version + " instead of " + e.plan().TargetOf(e.planned(i)),
             "GET _nodes; image " + e.planned(i).to_image);
  // What was prefetched is not what its tag says: the operator puts another one in its place.
  for (MemberState& m : e.r().members) m.image_id.clear();
}

}  // namespace

// The report is from before the start, or the restart policy has started the container, and perhaps
// needed several tries while its host was booting.
bool IsEarlierRun(const Engine& e, int i, const ContainerView& container) {
  const MemberState& m = e.member(i);
  return container.id == m.container && container.id == m.node.former() &&
         container.started_at < m.cells[static_cast<size_t>(Cell::kUp)].started_at;
}

void OnJoinNodes(Engine& e, int i, const NodesSeen& seen) {
  const PlannedMember& planned = e.planned(i);
  const NodeView* node = seen.error.empty() ? NodeOf(e, i, seen.nodes) : nullptr;
  std::string& error = e.member(i).join_error;
  const bool is_refused =
      std::ranges::count(seen.endpoints, AccessFault::kLogin, &EndpointView::fault) > 0;
  const bool is_cut_off = std::ranges::any_of(seen.endpoints, IsCutOff, &EndpointView::fault);
  error = is_cut_off || (!e.member(i).booting && e.now() - e.ProgressSince(i) > kUsualBoot)
              ? seen.error
              : "";
  const std::string lost_quorum = node == nullptr ? DescribeLostQuorum(e, i, seen) : "";
  if (!lost_quorum.empty()) error = lost_quorum;
  if (is_refused && e.plan().undo && e.plan().undo->tier > 1)
    error = "it refuses Drover's password, and needs one that its restored data has; " +
            (IsOnLocalHost(e.plan().spec)
                 ? "to give it: drover rollout watch " + e.r().id.str() + " --password-file FILE"
                 : HowToRenewAccess(e.plan().spec));
  // There may have been no trial.
  if (is_refused && planned.baseline.access.security == Security::kOff)
    e.member(i).new_security = Security::kOn;
  if (node == nullptr) {
    if (const auto* other = InAnotherCluster(e.r(), static_cast<size_t>(i), seen.endpoints)) {
      return OnOtherData(e, i, "formed another cluster",
                         "GET " + other->url + "/: cluster UUID " + other->cluster_uuid);
    }
    if (e.Expired(i, e.rules().join_timeout)) {
      if (!lost_quorum.empty())
        return FailMember(e, i, "cannot join, because " + lost_quorum, seen.error);
      const std::string& mark = e.member(i).progress_mark;
      return FailNode(
          e, i,
          {health::State::kFailed, health::Cause::kNotJoined,
           "did not join within " + FormatDuration(e.rules().join_timeout), e.member(i).join_fault},
          "GET _nodes does not list " + planned.name + "; its container " +
              (mark.empty() ? "was not seen" : "is still running: " + mark) +
              (seen.error.empty() ? "" : "; " + seen.error));
    }

    if (!error.empty() && IsNews(e, i, error)) e.Say("cluster.error", error, i);
    ReadLastReport(e, i, "container");
    return;
  }
  e.member(i).node.FoundRunning();
  if (node->version != e.plan().TargetOf(e.planned(i))) return OnOtherVersion(e, i, node->version);
  // An adopted member that was down has none that is known; on an empty volume it gets a new one.
  const bool keeps_id = !planned.node_id.empty() && planned.volume != VolumeChange::kSetAside;
  if (keeps_id && node->id != planned.node_id) {
    return OnOtherData(e, i, "joined with another node id",
                       "GET _nodes: " + node->id + ", before " + planned.node_id);
  }
  MarkUpgraded(e, i);
  e.EndCell(i, Cell::kJoin);
  e.EnterStep(i, MemberStep::kThaw);
}

void AwaitJoin(Engine& e, int i) {
  const PlannedMember& planned = e.planned(i);
  const Time until = e.ProgressSince(i) + e.rules().join_timeout;
  if (e.Lost(planned.host)) {
    return e.WaitFor(i,
                     "the cluster to list it; the agent of " + planned.host + " is not connected",
                     until, {WaitKind::kNodeOrAgent});
  }
  const std::string& error = e.member(i).join_error;
  std::string reason = "the cluster to list it";
  if (!e.member(i).join_fault.empty() && !AreOthersStarting(e)) {
    reason = "a cluster manager to admit it; from its log: " + e.member(i).join_fault;
  } else if (!error.empty()) {
    reason += "; the cluster cannot be asked for its nodes: " + error;
  } else if (e.now() - e.ProgressSince(i) > kUsualBoot) {
    reason += "; to see why it has not joined: " +
              printed::Log(planned.host, planned.project, planned.service);
  }
  e.WaitFor(i, reason, until, {WaitKind::kNodeJoins, e.plan().TargetOf(planned)});
}

void OnJoinContainer(Engine& e, int i, const ContainerSeen& seen) {
  LookAtJoining(e, i, seen);
  const MemberState& m = e.member(i);
  if (m.step == MemberStep::kJoined && m.attempts > 0) e.RetryLater(i, kAskRetry);
}

}  // namespace drover::rollout
