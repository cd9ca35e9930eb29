#include "controller/rollout/rollback/closed_start.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "controller/rollout/node/evidence.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/rollback/planned_copy.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

// Null if its host has not said.
const std::optional<ContainerView>* SeenContainer(const PlannedMember& node, const World& world) {
  const ServiceView* service = InspectedService(node, world);
  return service != nullptr ? &service->container : ReportOf(world, node);
}

// Without a container, nothing shows what has run.
bool WasOpenedByOthers(const PlannedMember& node, const MemberState& state, const World& world) {
  const std::optional<ContainerView>* container = SeenContainer(node, world);
  if (container == nullptr || (!state.closed && state.aside.empty())) return false;
  if (!*container) return state.closed;
  return !(*container)->closed && (*container)->started_at > state.operated_at.value_or(Time{});
}

void NoteOpenedNodes(Engine& e, const World& world) {
  for (int i = 0; i < e.members(); ++i) {
    if (!WasOpenedByOthers(e.planned(i), e.member(i), world)) continue;
    e.member(i).closed = false;
    if (StartsClosed(e.r()) && !std::exchange(e.r().writes.was_opened, true))
      e.Say("rollback.opened",
            e.planned(i).name + (SeenContainer(e.planned(i), world)->has_value()
                                     ? " was opened to clients by somebody else"
                                     : " has no container, so clients may have reached it"),
            i);
  }
}

auto FindLostMember(const Engine& e) {
  return std::ranges::find_if(e.plan().members,
                              [&e](const PlannedMember& one) { return e.Lost(one.host); });
}

// Neither the copy nor the opening can do without a host.
Flow AwaitAllAgents(Engine& e) {
  const auto lost = FindLostMember(e);
  if (lost == e.plan().members.end()) return Flow::kProceed;
  if (e.Stalled("agents", e.rules().join_timeout)) {
    e.r().resume_phase = e.r().phase;
    Pause(e, "the agent of " + lost->host + " is not connected");
    return Flow::kWait;
  }
  e.WaitFor(kOwnSlot, "the agent of " + lost->host + ", which is not connected",
            e.r().progress_at.value_or(e.now()) + e.rules().join_timeout,
            {WaitKind::kAgentConnects, lost->host});
  e.RetryLater(kOwnSlot, kAskRetry);
  return Flow::kWait;
}

void RequestCopy(Engine& e, CopyStage stage) {
  if (AwaitAllAgents(e) == Flow::kWait) return;
  e.r().progress_at.reset();
  if (e.r().attempts == 0 && e.r().writes.state == WritesState::kWaiting &&
      MarksOfBackup(e.r()).is_read) {
    e.Say("writes.copying", stage == CopyStage::kClosed
                                ? "Copying the writes since the backup, while clients are kept out"
                                : "Copying the writes since the backup, while search is up");
  }
  e.WaitFor(kOwnSlot, "the newer version to start on the retained data", std::nullopt,
            {WaitKind::kCopy});
  e.Do(kOwnSlot, "copy-writes", CopyWrites{stage});
}

Flow OpenNodes(Engine& e) {
  std::vector<int> closed = e.Batch();
  std::erase_if(closed, [&e](int i) { return !e.member(i).closed; });
  if (closed.empty()) return Flow::kProceed;
  if (AwaitAllAgents(e) == Flow::kWait) return Flow::kWait;
  e.r().progress_at.reset();
  e.Say("rollback.opening", "Restarting " + NamesOf(e, closed) + ", open to clients");
  for (const int i : closed) {
    e.EndCell(i, Cell::kRecover);
    e.EnterStep(i, MemberStep::kStop);
  }
  return Flow::kWait;
}

void RecordCopy(Engine& e, const CopyEnded& ended, CopyStage stage) {
  RetainedWrites& writes = e.r().writes;
  const bool had_writes = writes.state == WritesState::kWaiting;
  writes.needs_open_copy = false;
  if (!had_writes && !ended.error.empty() && ended.copy.finished.empty()) {
    e.r().outcome.push_back(
        "not checked: whether clients wrote in the last seconds before the stop: " + ended.error);
    return;
  }
  CopyResult& copy = writes.copy = ended.copy;
  if (!ended.error.empty()) {
    copy.problems.push_back(ended.error);
    copy.is_final = false;
  }
  writes.needs_open_copy = stage == CopyStage::kClosed && !copy.deferred.empty();
  const bool is_complete = copy.problems.empty() && !writes.needs_open_copy;
  writes.state = is_complete ? WritesState::kKept : WritesState::kWaiting;
  if (!had_writes && is_complete && copy.finished.empty()) return;
  e.Say("writes.copied", DescribeCopy(writes), kOwnSlot,
        {{"complete", copy.problems.empty() ? "true" : "false"},
         {"copied", std::to_string(copy.copied)},
         {"deleted", std::to_string(copy.deleted)}});
}

}  // namespace

bool PlansClosedStart(const Plan& plan) {
  return plan.undo && !plan.Reverts() && (plan.undo->tier == 3 || plan.undo->has_writes) &&
         !plan.request.Waives(kClosedStartCheck);
}

bool StartsClosed(const Rollout& rollout) {
  const Closing closing = rollout.writes.closing;
  return (closing == Closing::kFilling || closing == Closing::kFilled) &&
         !rollout.plan->request.Waives(kClosedStartCheck);
}

bool IsClosed(const Rollout& rollout) {
  return std::ranges::any_of(rollout.members, &MemberState::closed);
}

bool MayHaveServed(const Rollout& rollback, const World& world) {
  if (rollback.writes.was_opened) return true;
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    const MemberState& state = rollback.members[i];
    const PlannedMember& node = rollback.plan->members[i];
    if (SeenContainer(node, world) == nullptr || WasOpenedByOthers(node, state, world) ||
        (state.node.renewed() && !state.closed))
      return true;
  }
  return false;
}

std::string DescribeClosing(const Rollout& rollout) {
  if (!IsClosed(rollout)) return "";
  if (!rollout.plan->undo)
    return "search is down: the nodes are closed to clients until their repositories are read-only";
  return "search is down: the nodes are closed to clients until the rollback has given them their "
         "data";
}

bool OwesOpeningOrCopy(const Rollout& rollout) {
  const RetainedWrites& writes = rollout.writes;
  const bool owes_copy = writes.state == WritesState::kWaiting && NewImageRan(rollout) &&
                         (writes.closing == Closing::kFilling || writes.needs_open_copy);
  return IsClosed(rollout) || owes_copy;
}

void DecideClosing(Engine& e, const World& world, bool replaces) {
  if (!e.plan().undo || e.plan().Reverts()) return;
  const Undo& undo = *e.plan().undo;
  RetainedWrites& writes = e.r().writes;
  NoteOpenedNodes(e, world);
  if (!replaces || writes.state == WritesState::kWaiting) return;
  const bool copies =
      undo.keeps_writes && (undo.has_writes || MayHaveWrites(e.plan(), e.r().members, world));
  if (copies) writes.state = WritesState::kWaiting;
  if (copies || undo.tier == 3) writes.closing = Closing::kFilling;
  // Clients can write until the stop.
  writes.needs_open_copy =
      !copies && undo.keeps_writes && (writes.needs_open_copy || world.cluster_error.empty());
}

void PrepareCopy(Engine& e) {
  const auto has_started = [&e](int i) { return e.member(i).step >= MemberStep::kJoined; };
  if (e.r().writes.closing == Closing::kFilling && e.r().writes.state == WritesState::kWaiting &&
      std::ranges::all_of(e.Batch(), has_started))
    e.Perform(CopyWrites{CopyStage::kPrepare});
}

Flow AdvanceClosedStart(Engine& e) {
  RetainedWrites& writes = e.r().writes;
  if (writes.closing == Closing::kFilling) {
    if (RestoresMetadata(e)) return Flow::kWait;
    if (writes.state == WritesState::kWaiting && !writes.was_opened) {
      RequestCopy(e, CopyStage::kClosed);
      return Flow::kWait;
    }
    if (writes.state == WritesState::kWaiting) writes.needs_open_copy = true;
    writes.closing = Closing::kFilled;
  }
  if (writes.closing != Closing::kFilled) return OpenNodes(e);
  e.Do(kOwnSlot, "before-opening", ObserveWorld::ForInventory());
  return Flow::kWait;
}

bool OnObservedBeforeOpening(Engine& e, const World& world) {
  const auto is_filled = [&e](int i) { return e.member(i).step == MemberStep::kThaw; };
  RetainedWrites& writes = e.r().writes;
  if (writes.closing != Closing::kFilled || !std::ranges::all_of(e.Batch(), is_filled))
    return false;
  // That is no failure of the copy, which a resume repeats once it has started the nodes.
  if (!world.cluster_error.empty() && writes.state == WritesState::kWaiting &&
      !writes.copy.is_final && !writes.was_opened) {
    writes.closing = Closing::kFilling;
    writes.copy.problems.clear();
    e.r().resume_phase = Phase::kRolling;
    Pause(e, "the cluster has stopped answering during the copy of the writes");
    return true;
  }
  NoteOpenedNodes(e, world);
  writes.restored = world.contents.marks;
  writes.is_exact = writes.restored.is_read && !writes.was_opened;
  writes.closing = Closing::kOpening;
  return true;
}

Flow AdvanceOpenCopy(Engine& e) {
  if (!e.r().writes.needs_open_copy) return Flow::kProceed;
  RequestCopy(e, CopyStage::kOpen);
  return Flow::kWait;
}

void OnCopyProgressed(Engine& e, const CopyProgressed& progress) {
  if (e.Find(progress.id) == nullptr) return;
  e.WaitFor(kOwnSlot,
            "the copy of the writes: " + std::to_string(progress.done) + " of " +
                std::to_string(progress.total) + " documents",
            std::nullopt, {WaitKind::kCopy});
}

void OnCopyEnded(Engine& e, const CopyEnded& ended) {
  const std::optional<Outstanding> action = e.Take(ended.id);
  if (!action) return;
  const CopyStage stage = std::get<CopyWrites>(action->action).stage;
  RetainedWrites& writes = e.r().writes;
  if (ended.is_open) {
    e.Say("rollback.opened", "the cluster was opened to clients by somebody else");
    writes.was_opened = true;
    writes.copy = ended.copy;
    return;
  }
  if (ended.backup.is_read) {
    writes.backup = ended.backup;
    return;
  }
  // A lost agent has a timeout of its own.
  const bool lacks_agent = FindLostMember(e) != e.plan().members.end();
  if (ended.may_pass && (lacks_agent || ++e.r().attempts < kMaxAttempts)) {
    if (IsNews(e, kOwnSlot, ended.error)) e.Say("cluster.error", ended.error);
    return e.RetryLater(kOwnSlot, kRetryDelay);
  }
  e.r().attempts = 0;
  e.r().wait.reset();
  RecordCopy(e, ended, stage);
  if (stage == CopyStage::kClosed) writes.closing = Closing::kFilled;
}

}  // namespace drover::rollout
