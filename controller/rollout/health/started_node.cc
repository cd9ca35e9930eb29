#include "controller/rollout/health/started_node.h"

#include <algorithm>
#include <iterator>
#include "common/base/words.h"
#include "controller/model/local_host.h"
#include "controller/rollout/node/failing.h"

namespace drover::rollout {
namespace {

std::optional<Time> StartOrderedAt(const MemberState& m) {
  return m.cells[static_cast<size_t>(Cell::kUp)].started_at;
}

// The owner of a restart has edited the files, so its changes are only reported.
std::vector<std::string> UnacceptedChanges(const Engine& e, int i, const NodeView& node,
                                           const NodeObservation& seen) {
  if (!e.plan().ChangesImages()) return {};
  std::vector<std::string> changes = IdentityChanges(e, i, seen);
  std::erase_if(changes, [&e](const std::string& one) {
    return std::ranges::count(e.r().reported_changes, one) > 0;
  });
  if (e.plan().request.Waives("P12")) return changes;
  std::ranges::move(ChangesSince(e.planned(i).baseline, node, nullptr),
                    std::back_inserter(changes));
  return changes;
}

}  // namespace

NodeObservation::NodeObservation(const World& world)
    : reports(&world.reports),
      nodes(world.cluster_error.empty() ? &world.cluster.nodes : nullptr),
      endpoints(&world.cluster.endpoints) {}

NodeObservation::NodeObservation(const NodesSeen& seen)
    : reports(&seen.reports),
      nodes(seen.error.empty() ? &seen.nodes : nullptr),
      endpoints(&seen.endpoints) {}

const EndpointView* NodeObservation::Endpoint(const std::string& url) const {
  if (endpoints == nullptr || url.empty()) return nullptr;
  const auto found = std::ranges::find(*endpoints, url, &EndpointView::url);
  return found == endpoints->end() ? nullptr : &*found;
}

// By its ID if that is known: the clocks of hosts do not agree with the controller's.
bool IsFromBefore(const Engine& e, int i, const ContainerView& container) {
  const MemberState& m = e.member(i);
  if (IsEarlierRun(e, i, container)) return true;
  if (m.container.empty()) return container.started_at < StartOrderedAt(m);
  if (container.id == m.container) {
    return IsDown(container) && container.finished_at != Time{} &&
           container.finished_at < StartOrderedAt(m);
  }
  // After a resume, this may be the container that had failed, which is not `former`.
  if (container.started_at != Time{} && container.started_at < StartOrderedAt(m)) return true;
  // Any other one was created since, by somebody who corrected its file.
  return m.node.former().empty() ? m.step == MemberStep::kJoined : container.id == m.node.former();
}

health::Facts FactsOfStarted(const Engine& e, int i,
                             const std::optional<ContainerView>& container) {
  const MemberState& m = e.member(i);
  health::Facts facts{.had_joined = m.step > MemberStep::kJoined, .limit = e.rules().join_timeout};
  if (container && IsFromBefore(e, i, *container)) return facts;
  facts.container = FactsOf(container, e.now());
  if (!container) return facts;
  if (container->started_at <= m.watch.retried_at) facts.container->restarts = 0;
  facts.container->closed = false;  // as the rollout has ordered
  facts.port_closed =
      !container->closed && e.planned(i).baseline.port_open && IsPortOpen(*container) == false;
  // A node that somebody has restarted gets the time of another start.
  if (facts.had_joined &&
      container->started_at <= (m.watch.serving_since ? m.watch.serving_since : m.step_since))
    facts.limit = std::min(facts.limit, health::kLongestSilence);
  return facts;
}

health::Facts FactsOfStarted(const Engine& e, int i, const NodeObservation& seen) {
  const PlannedMember& planned = e.planned(i);
  const NodeWatch& watch = e.member(i).watch;
  const auto reported =
      seen.reports->find(Place({planned.host, planned.project, planned.service, ""}));
  health::Facts facts = reported == seen.reports->end()
                            ? health::Facts{.had_joined = true, .limit = e.rules().join_timeout}
                            : FactsOfStarted(e, i, reported->second);
  if (seen.nodes == nullptr) return facts;
  const NodeView* node = NodeOf(e, i, *seen.nodes);
  facts.in_cluster = node != nullptr;
  facts.waited = e.now() - watch.silent_since.value_or(e.now());
  if (node == nullptr) return facts;
  const EndpointView* endpoint = seen.Endpoint(planned.baseline.endpoint);
  if (endpoint != nullptr && !watch.endpoint_was_down && !e.member(i).closed &&
      endpoint->fault != AccessFault::kAgentUnreachable)
    facts.endpoint_error = endpoint->error;
  // The cause can be the node's new settings, or Drover's own password.
  if (!facts.endpoint_error.empty() && endpoint->fault == AccessFault::kLogin &&
      !IsOnLocalHost(e.plan().spec))
    facts.endpoint_error += "; " + HowToRenewAccess(e.plan().spec);
  facts.changes = UnacceptedChanges(e, i, *node, seen);
  return facts;
}

std::vector<std::string> IdentityChanges(const Engine& e, int i, const NodeObservation& seen) {
  const NodeBaseline& baseline = e.planned(i).baseline;
  return ChangesSince(baseline, {}, seen.Endpoint(baseline.endpoint));
}

void FailNode(Engine& e, int i, const health::NodeHealth& health, const std::string& evidence) {
  const MemberStep step = e.member(i).step;
  FailMember(e, i, health.Text(), evidence);
  // The rollout pauses at once for a node that was done.
  e.member(i).failure = {
      .step = step,
      .reason = health.what,
      .evidence = evidence,
      .log_lines = {},
      .aftermath = step == MemberStep::kDone ? Aftermath::kSettled : Aftermath::kLog,
      .cause = health.cause,
      .root_cause = health.root_cause};
}

std::string DescribeFailures(const Engine& e, const std::string& sequel) {
  std::vector<std::string> parts;
  std::string last_cause;  // nodes often fail alike
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.member(i);
    if (m.step != MemberStep::kFailed || m.skipped || !m.failure) continue;
    const MemberFailure& failure = *m.failure;
    parts.push_back(e.planned(i).name + (failure.cause == health::Cause::kNone ? ": " : " ") +
                    failure.reason);
    if (failure.root_cause.empty() || failure.root_cause == last_cause) continue;
    last_cause = failure.root_cause;
    parts.back() += ": " + last_cause;
  }
  const std::string text = Joined(parts, "; ");
  return text + sequel.substr(text.ends_with('.') && sequel.starts_with('.') ? 1 : 0);
}

}  // namespace drover::rollout
