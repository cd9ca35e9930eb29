#include "controller/rollout/health/watching.h"

#include <algorithm>
#include <iterator>
#include "common/base/words.h"
#include "controller/model/local_host.h"
#include "controller/rollout/health/retrying.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/phases/recovering.h"
#include "controller/rollout/polling.h"
#include "controller/rollout/returning/return_to_service.h"

namespace drover::rollout {
namespace {

constexpr Millis kWatchInterval{2'000};
// A shorter silence is a lost probe, and does not restart the healthy time.
constexpr Millis kLostProbe{10'000};

// A drain starts the same containers again, and a service has rules of its own.
bool IsWatched(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  return m.step > MemberStep::kJoined && m.step <= MemberStep::kDone && !m.skipped &&
         !m.node.stopped() && !e.plan().OfService() && !e.plan().request.drain &&
         !e.r().WasRemoved(e.planned(i));
}

// -1 if all serve.
int FindSilentNode(const Engine& e) {
  for (int i = 0; i < e.members(); ++i) {
    if (IsWatched(e, i) && e.member(i).watch.silent_since) return i;
  }
  return -1;
}

struct HealthyTime {
  Time until;
  int node;
  auto operator<=>(const HealthyTime&) const = default;
};

// A plan without a watch relies on the start of a node. One that has crashed and was only found
// running again has shown nothing.
Millis HealthyTimeOf(const Engine& e, int i) {
  const Plan& plan = e.plan();
  const MemberState& m = e.member(i);
  const bool is_unproven =
      m.watch.retried_at > m.cells[static_cast<size_t>(Cell::kUp)].started_at &&
      plan.ChangesImages() && !plan.undo && !plan.request.repair && !plan.request.min_healthy_time;
  return std::max(plan.min_healthy_time, is_unproven ? e.rules().min_healthy_time : Millis(0));
}

// One data node has to serve for that long, and so does each node that was tried again. An
// unattended rollout ends only when every node has.
std::optional<HealthyTime> PendingHealthyTime(const Engine& e) {
  std::optional<HealthyTime> first, retried;
  for (int i = 0; i < e.members(); ++i) {
    if (!IsWatched(e, i) || HealthyTimeOf(e, i) <= Millis(0)) continue;
    const NodeWatch& watch = e.member(i).watch;
    const HealthyTime own{watch.serving_since.value_or(e.now()) + HealthyTimeOf(e, i), i};
    NodeView node;
    node.roles = e.planned(i).roles;
    // The roles of a node that was down when the plan was made are unknown.
    if (node.HoldsData() || e.planned(i).node_id.empty())
      first = std::min(first.value_or(own), own);
    if (watch.retried_at || (e.plan().request.unattended && e.r().phase == Phase::kFinishing))
      retried = std::max(retried.value_or(own), own);
  }
  const std::optional<HealthyTime> last = std::max(first, retried);
  return last && last->until > e.now() ? last : std::nullopt;
}

// No value: the started nodes serve, and have for long enough.
std::optional<verdict::WaitUntil> HealthWait(const Engine& e, const NodeObservation& seen) {
  const Millis interval = std::max(kWatchInterval, StateInterval(e.plan()));
  if (const int i = FindSilentNode(e); i >= 0) {
    const health::Facts facts = FactsOfStarted(e, i, seen);
    const health::NodeHealth health = health::JudgeNode(facts);
    const Millis limit =
        health.state == health::State::kStarting ? facts.limit : e.rules().join_timeout;
    return {
        {e.planned(i).name + ", which " + health.Text() + HowToStart(e.planned(i), *seen.reports),
         WaitKind::kNodeAnswers, facts.waited < kWatchInterval ? kAskRetry : interval,
         e.now() - facts.waited + limit}};
  }
  const std::optional<HealthyTime> pending = PendingHealthyTime(e);
  if (!pending) return std::nullopt;
  return {{e.planned(pending->node).name + " to stay healthy for " +
               FormatDuration(HealthyTimeOf(e, pending->node)),
           WaitKind::kStaysHealthy, std::min(interval, pending->until - e.now()), pending->until}};
}

void RecordService(Engine& e, int i, const health::Facts& facts, bool serves) {
  NodeWatch& watch = e.member(i).watch;
  if (!serves) {
    watch.silent_since = watch.silent_since.value_or(e.now());
    return;
  }
  const bool has_restarted =
      facts.container && e.now() - facts.container->age > watch.serving_since;
  if (!watch.serving_since || has_restarted || facts.waited > kLostProbe)
    watch.serving_since = e.now();
  watch.silent_since.reset();
}

void FailChangedNode(Engine& e, int i, health::NodeHealth health, const NodeObservation& seen) {
  health.root_cause =
      IdentityChanges(e, i, seen).empty()
          ? "check how the plugin is installed"
          : "the new image may not read your configuration. If the change is intended, resume";
  FailNode(e, i, health);
}

// Somebody else has replaced it since it joined. The final check covers the nodes that are done.
bool FailIfOnOtherVersion(Engine& e, int i, const NodeObservation& seen) {
  const NodeView* node = seen.nodes == nullptr ? nullptr : NodeOf(e, i, *seen.nodes);
  const std::string& target = e.plan().TargetOf(e.planned(i));
  if (node == nullptr || node->version == target || e.member(i).step == MemberStep::kDone)
    return false;
  FailMember(e, i, "runs " + node->version + " now, instead of " + target, "GET _nodes");
  return true;
}

bool HasAnswered(const Engine& e, const std::vector<int>& batch) {
  return std::ranges::all_of(
      batch, [&e](int i) { return !IsWatched(e, i) || e.member(i).watch.serving_since; });
}

}  // namespace

std::string HowToStart(const PlannedMember& node, const ContainerReports& reports) {
  const auto found = reports.find(Place({node.host, node.project, node.service, ""}));
  if (found == reports.end()) return "";
  const std::optional<ContainerView>& container = found->second;
  if (!container) {
    return " (run on " + node.host + ", with the directory and variables of project " +
           node.project + ": docker compose up -d " + ShellWord(node.service) + ")";
  }
  if (!IsDown(*container) && container->state != "paused") return "";
  return " (run on " + node.host + ": docker " + (IsDown(*container) ? "start " : "unpause ") +
         ShellWord(container->name) + ")";
}

bool WatchNodes(Engine& e, const NodeObservation& seen) {
  bool failed = false;
  std::vector<std::string> reported = e.r().reported_changes;
  for (int i = 0; i < e.members(); ++i) {
    if (!IsWatched(e, i)) continue;
    if (FailIfOnOtherVersion(e, i, seen)) {
      failed = true;
      continue;
    }
    const health::Facts facts = FactsOfStarted(e, i, seen);
    health::NodeHealth health = health::JudgeNode(facts);
    // It is stopped, or its host is away.
    if (!health.Serves() && !health.HasFault() && facts.waited > e.rules().join_timeout)
      health.cause = health::Cause::kNotJoined;
    if (health.cause == health::Cause::kChanged) {
      FailChangedNode(e, i, health, seen);
      std::ranges::move(IdentityChanges(e, i, seen), std::back_inserter(reported));
    } else if (health.HasFault()) {
      FailNode(e, i, health);
    } else if (seen.nodes != nullptr) {
      RecordService(e, i, facts, health.Serves());
    }
    failed = failed || health.HasFault();
  }
  e.r().reported_changes = std::move(reported);
  return failed;
}

void OnContainersReported(Engine& e, const ContainerReports& reports) {
  if (e.plan().OfService() || (e.r().phase != Phase::kRolling && e.r().phase != Phase::kFinishing))
    return;
  const NodeObservation seen(reports);
  WatchNodes(e, seen);
  for (const int i : e.Batch()) {
    if (e.member(i).step != MemberStep::kJoined || e.member(i).return_step != ReturnStep::kNone)
      continue;
    const health::NodeHealth health = health::JudgeNode(FactsOfStarted(e, i, seen));
    if (health.HasFault()) FailNode(e, i, health);
  }
}

void OnHealthRead(Engine& e, const NodesSeen& seen) {
  const NodeObservation observed(seen);
  const std::vector<int> batch = e.Batch();
  const auto is_recovering = [&e](int i) { return e.member(i).step == MemberStep::kRecovered; };
  if (!std::ranges::all_of(batch, is_recovering) || WatchNodes(e, observed)) return;
  if (!seen.error.empty()) {
    if (PausesOfSilence(e, seen.error)) return;
    e.WaitFor(kOwnSlot, "the cluster: " + seen.error, RecoverUntil(e), {WaitKind::kCluster});
    return e.RetryLater(kOwnSlot, kRetryDelay);
  }
  e.r().progress_at.reset();
  const auto wait = HealthWait(e, observed);
  if (!wait || (e.r().phase == Phase::kRolling && HasAnswered(e, batch))) return;
  e.WaitFor(kOwnSlot, wait->reason, wait->until, {wait->kind});
  e.RetryLater(kOwnSlot, wait->retry);
}

Flow PauseIfDoneNodeFailed(Engine& e) {
  const auto has_failed = [](const MemberState& m) {
    return !m.skipped && m.failure && m.failure->step == MemberStep::kDone;
  };
  if (std::ranges::none_of(e.r().members, has_failed)) return Flow::kProceed;
  e.r().resume_phase = Phase::kRolling;
  if (e.plan().StopsAll() || AdvanceReturn(e) == Flow::kProceed)
    Pause(e, DescribeFailures(e, DescribeReturn(e)));
  return Flow::kWait;
}

Flow AwaitFirstAnswers(Engine& e, const std::vector<int>& batch) {
  if (HasAnswered(e, batch)) return Flow::kProceed;
  e.Do(kOwnSlot, "health", ReadNodes{.with_health = true});
  return Flow::kWait;
}

Flow AwaitHealthyEnd(Engine& e) {
  if (FindSilentNode(e) < 0 && !PendingHealthyTime(e)) return Flow::kProceed;
  e.Do(kOwnSlot, "health", ReadNodes{.with_health = true});
  return Flow::kWait;
}

RuleVerdict StartedNodesAreHealthy(const StopGate& gate) {
  const Engine& e = gate.e;
  const auto is_retried = [&e](int i) { return AwaitsRetry(e.member(i)); };
  const auto has_returned = [&e](int i) {
    return e.member(i).return_backup.state() == ReturnBackup::State::kRestored;
  };
  const bool retries = std::ranges::all_of(gate.batch, is_retried);
  // Their restart spreads nothing.
  if (retries && std::ranges::none_of(gate.batch, has_returned)) return verdict::Pass{};
  for (int i = 0; i < e.members() && !retries; ++i) {
    if (is_retried(i) && std::ranges::count(gate.batch, i) == 0)
      return verdict::Wait{{e.planned(i).name + " has failed, and is tried again first"}};
  }
  if (const auto wait = HealthWait(e, NodeObservation(gate.world))) return *wait;
  return verdict::Pass{};
}

RuleVerdict AnotherEndpointAnswers(const StopGate& gate) {
  const Engine& e = gate.e;
  if (e.plan().undo || e.plan().request.drain || e.plan().request.accept_downtime)
    return verdict::Pass{};
  std::vector<std::string> silent;
  for (const EndpointView& endpoint : gate.world.cluster.endpoints) {
    const auto is_its_node = [&](int i) {
      const NodeView* node = NodeOf(e, i, gate.world.cluster.nodes);
      return node != nullptr && node->name == endpoint.node_name;
    };
    if (!endpoint.error.empty()) {
      silent.push_back(endpoint.url);
    } else if (std::ranges::none_of(gate.batch, is_its_node)) {
      return verdict::Pass{};
    }
  }
  if (silent.empty()) return verdict::Pass{};
  return verdict::Wait{{"no other endpoint answers; bring back " + NearestInWords(silent, "") +
                        ", or correct the endpoints in the cluster file"}};
}

void RecordEndpoints(Engine& e, const StopGate& gate) {
  for (const int i : gate.batch) {
    const EndpointView* endpoint =
        NodeObservation(gate.world).Endpoint(e.planned(i).baseline.endpoint);
    if (endpoint == nullptr || WasStoppedOnce(e.member(i))) continue;
    // In both passes, so that it is no lost probe.
    bool& was_down = e.member(i).watch.endpoint_was_down;
    was_down = !endpoint->error.empty() && (gate.first_pass || was_down);
  }
}

void ReportHealth(Engine& e, const World& world) {
  std::vector<std::string> unchecked;
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    const PlannedMember& planned = e.planned(i);
    if (m.skipped && m.failure && m.failure->cause != health::Cause::kNone)
      e.r().stack.problems.push_back({planned.name + " was skipped, and " + m.failure->reason});
    if (!IsWatched(e, i)) continue;
    if (m.new_security != Security::kUnknown) {
      e.r().outcome.push_back(
          planned.name +
          (m.new_security == Security::kOn
               ? " has security now: its clients need a login"
               : " has no security now: anybody who reaches it can read and change the data"));
    }
    for (const std::string& change : IdentityChanges(e, i, NodeObservation(world))) {
      const std::string line = planned.name + " " + change;
      e.plan().ChangesImages() ? e.r().stack.problems.push_back({line})
                               : e.r().outcome.push_back(line);
    }
    const auto* reported = ReportOf(world, planned);
    const bool has_ports = reported != nullptr && *reported && IsPortOpen(**reported).has_value();
    if (!has_ports && planned.baseline.endpoint.empty() && !e.plan().undo &&
        !e.plan().request.repair)
      unchecked.push_back(planned.name);
  }
  if (!IsOnLocalHost(e.plan().spec) &&
      std::ranges::any_of(world.cluster.endpoints, &EndpointView::other_scheme))
    e.r().outcome.emplace_back(
        "the endpoints in the cluster file have an outdated scheme: correct it, and apply the "
        "file");
  if (unchecked.empty()) return;
  e.r().outcome.push_back("not checked: whether clients reach " + NearestInWords(unchecked, "") +
                          ": no endpoint leads there, and the agent does not report the ports");
}

}  // namespace drover::rollout
