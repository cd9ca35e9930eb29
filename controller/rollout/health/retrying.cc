#include "controller/rollout/health/retrying.h"

#include <algorithm>
#include "controller/rollout/health/started_node.h"

namespace drover::rollout {

void RetryUnhealthyNodes(Engine& e) {
  const auto is_unhealthy = [](const MemberState& m) {
    return !m.skipped && m.failure && m.failure->cause != health::Cause::kNone;
  };
  const bool retries = std::ranges::any_of(e.r().members, is_unhealthy) && !e.plan().request.drain;
  for (int i = 0; i < e.members(); ++i) {
    MemberState& m = e.member(i);
    m.watch.silent_since.reset();
    const bool was_started =
        m.node.StartedSinceStop() || m.step == MemberStep::kDone || is_unhealthy(m);
    if (!retries || m.skipped || !was_started) continue;
    m.watch.retried_at = e.now();
    m.watch.serving_since.reset();
    if (!is_unhealthy(m)) continue;
    m.failure.reset();
    m.late_stops = 0;
    e.EnterStep(i, MemberStep::kPending);
  }
}

void TakeRetriesFirst(Engine& e) {
  const auto is_down = [&e](int i) { return e.member(i).node.stopped(); };
  if (std::ranges::any_of(e.Batch(), is_down)) return;
  int next = -1;
  for (int i = 0; i < e.members(); ++i) {
    if (AwaitsRetry(e.member(i)) && (next < 0 || (is_down(i) && !is_down(next)))) next = i;
  }
  if (next >= 0) e.r().batch = e.planned(next).batch;
}

bool IsRetriedNodeDown(const Engine& e, const ClusterObservation& cluster) {
  for (int i = 0; i < e.members(); ++i) {
    if (AwaitsRetry(e.member(i)) && NodeOf(e, i, cluster.nodes) == nullptr) return true;
  }
  return false;
}

void RecordNeededRestarts(Engine& e, const StopGate& gate) {
  for (const int i : gate.batch) {
    if (!gate.first_pass || !AwaitsRetry(e.member(i))) continue;
    const PlannedMember& planned = e.planned(i);
    const ServiceView* service = gate.world.Service(planned.host, planned.project, planned.service);
    const health::Facts facts = FactsOfStarted(e, i, NodeObservation(gate.world));
    const bool fault_lasts =
        facts.port_closed || !facts.endpoint_error.empty() || !facts.changes.empty();
    e.member(i).watch.needs_restart =
        fault_lasts || (service != nullptr && IsContainerOutdated(*service));
  }
}

}  // namespace drover::rollout
