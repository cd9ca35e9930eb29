#include "controller/rollout/engine.h"
#include "controller/rollout/gate/majors.h"
#include "controller/rollout/gate/stop_clock.h"
#include "controller/rollout/repair/repair_steps.h"

#include <algorithm>
#include <utility>

namespace drover::rollout {

namespace {

// Three steps are named after what they wait for, which may never happen.
std::string DescribeStep(MemberStep step) {
  static const std::map<MemberStep, std::string> kWords = {
      {MemberStep::kPending, "waiting for its turn"},
      {MemberStep::kFreeze, "restricting shard allocation"},
      {MemberStep::kFlush, "flushing"},
      {MemberStep::kStop, "stopping"},
      {MemberStep::kLeft, "waiting to leave"},
      {MemberStep::kHeld, "staying down for the maintenance"},
      {MemberStep::kCopy, "backing up or restoring its data"},
      {MemberStep::kSetImage, "changing its image"},
      {MemberStep::kUp, "starting"},
      {MemberStep::kJoined, "waiting to join"},
      {MemberStep::kThaw, "restoring shard allocation"},
      {MemberStep::kRecovered, "waiting for shard recovery"},
      {MemberStep::kDone, "done"},
      {MemberStep::kFailed, "failed"}};
  return kWords.at(step);
}

Steps StepsOf(const Plan& plan) {
  if (plan.OfService()) return ServiceSteps();
  const Steps steps = plan.StopsAll() ? FullRestartSteps() : RollingSteps();
  if (plan.request.repair) return RepairSteps(steps);
  return plan.undo ? RollbackSteps(steps) : steps;
}

bool StartsOldImage(const Verb& verb, const PlannedMember& node) {
  const auto* up = std::get_if<UpService>(&verb);
  if (up == nullptr) return false;
  // The container that a plan names has the planned image.
  return (!up->former.empty() && up->former != node.container) ||
         (node.from_image != node.to_image && up->kept.image == node.from_image);
}

bool IsAwaited(const Action& action) {
  if (action == Action(CopyWrites{CopyStage::kPrepare})) return false;
  const auto* start = std::get_if<StartOperation>(&action);
  return start == nullptr ? !std::holds_alternative<CancelOperation>(action)
                          : !std::holds_alternative<ReleaseBackup>(start->order.verb);
}

}  // namespace

Engine::Engine(const Rollout& before, Time now)
    : now_(now), out_{before, {}, {}}, steps_(StepsOf(*before.plan)) {}

std::vector<int> Engine::Batch() const {
  std::vector<int> batch;
  for (int i = 0; i < members(); ++i) {
    const MemberState& m = r().members[static_cast<size_t>(i)];
    const bool idle = m.step == MemberStep::kDone || m.skipped || m.held;
    if (planned(i).batch == r().batch && !idle) batch.push_back(i);
  }
  return batch;
}

bool Engine::Lost(const std::string& host) const {
  return std::find(r().lost_hosts.begin(), r().lost_hosts.end(), host) != r().lost_hosts.end();
}

int Engine::NodesWithout(const std::vector<int>& out) const {
  int nodes = r().NodeCount();
  for (int i = 0; i < members(); ++i) {
    const bool leaves = std::find(out.begin(), out.end(), i) != out.end();
    if (leaves || (r().members[static_cast<size_t>(i)].node.stopped() &&
                   r().members[static_cast<size_t>(i)].step != MemberStep::kJoined)) {
      --nodes;
    }
  }
  return nodes;
}

const NodeView* NodeOf(const Engine& e, int i, const std::vector<NodeView>& nodes) {
  return NodeOf(e.planned(i), nodes, e.member(i).container);
}

bool Engine::Busy(int slot) const {
  return std::any_of(r().outstanding.begin(), r().outstanding.end(),
                     [slot](const Outstanding& o) { return o.member == slot; });
}

ActionId Engine::Do(int slot, const std::string& step, Action action) {
  const std::string member = slot < 0 ? "-" : planned(slot).name;
  ActionId id(r().id.str() + "/" + member + "/" + step + "/" + std::to_string(r().next_action++));
  if (auto* start = std::get_if<StartOperation>(&action)) start->order.id = id;
  r().outstanding.push_back({id, std::move(action), slot});
  out_.actions.push_back(r().outstanding.back());
  return id;
}

OperationId Engine::Order(int i, const std::string& step, Verb verb, Millis limit,
                          std::optional<Millis> begin_within) {
  const PlannedMember& to = planned(i);
  if (StartsOldImage(verb, to)) member(i).node.OldImageOrdered();
  StartOperation start;
  start.order.host = to.host;
  start.order.project = to.project;
  start.order.verb = std::move(verb);
  start.order.deadline = now_ + limit;
  if (begin_within) start.order.begin_by = now_ + *begin_within;
  const std::string name = OperationInWords(start.order.verb);
  const OperationId id = Do(i, step, std::move(start));
  const bool lost = Lost(to.host);
  WaitFor(i,
          lost ? "the agent of " + to.host + ", which is not connected" : name + " on " + to.host,
          now_ + limit,
          {lost ? WaitKind::kAgentConnects : WaitKind::kOperation, lost ? to.host : name});
  return id;
}

void Engine::Perform(Action action) {
  const ActionId id(r().id.str() + "/-/perform/" + std::to_string(r().next_action++));
  if (auto* start = std::get_if<StartOperation>(&action)) start->order.id = id;
  out_.actions.push_back({id, std::move(action), kOwnSlot});
}

void Engine::PerformAgain(const Outstanding& outstanding) { out_.actions.push_back(outstanding); }

void Engine::RetryLater(int slot, Millis delay) { Do(slot, "retry", SetTimer{now_ + delay}); }

void Engine::SetAlarm(const std::string& step, std::optional<Time> at) {
  std::erase_if(r().outstanding, [&at](const Outstanding& o) {
    return o.member == kClockSlot && (!at || std::get<SetTimer>(o.action).at > *at);
  });
  if (at && !Busy(kClockSlot)) Do(kClockSlot, step, SetTimer{*at});
}

std::optional<Outstanding> Engine::Take(const ActionId& id) {
  auto& all = r().outstanding;
  const auto it =
      std::find_if(all.begin(), all.end(), [&](const Outstanding& o) { return o.id == id; });
  if (it == all.end()) return std::nullopt;
  Outstanding taken = std::move(*it);
  all.erase(it);
  return taken;
}

const Outstanding* Engine::Find(const ActionId& id) const {
  const auto& all = r().outstanding;
  const auto it =
      std::find_if(all.begin(), all.end(), [&](const Outstanding& o) { return o.id == id; });
  return it == all.end() ? nullptr : &*it;
}

void Engine::Drop(int slot) {
  std::erase_if(r().outstanding, [slot](const Outstanding& o) { return o.member == slot; });
}

void Engine::Enter(Phase phase) {
  if (r().phase == phase) return;
  const std::string from = Name(r().phase);
  const auto leads_to_gate = [](Phase one) {
    return one == Phase::kSnapshotting || one == Phase::kRolling;
  };
  if (!leads_to_gate(r().phase) || !leads_to_gate(phase)) r().progress_at.reset();
  EndWaitBeforeSecondPass(r());
  r().phase = phase;
  r().wait.reset();
  r().attempts = 0;
  if (HasEnded(phase)) {
    r().ended_at = now_;
    std::erase_if(r().outstanding, [](const Outstanding& o) { return o.member != kHookSlot; });
    r().holds.clear();
    for (int i = 0; i < slots(); ++i) member(i).wait.reset();
  }
  std::map<std::string, std::string> fields = {{"from", from}, {"to", Name(phase)}};
  if (!r().reason.empty()) fields["reason"] = r().reason;
  Say("rollout.state", from + " → " + Name(phase) + (r().reason.empty() ? "" : ": " + r().reason),
      kOwnSlot, std::move(fields));
}

void Engine::EnterStep(int i, MemberStep step) {
  MemberState& m = member(i);
  if (m.step == step) return;
  std::map<std::string, std::string> fields = {{"from", Name(m.step)}, {"to", Name(step)}};
  if (m.step_since) fields["took_ms"] = std::to_string((now_ - *m.step_since).count());
  m.step = step;
  m.attempts = 0;
  m.step_since = now_;
  m.progress_at.reset();
  m.progress_mark.clear();
  m.join_error.clear();
  m.join_fault.clear();
  m.booting = false;
  m.wait.reset();
  // The new version archives settings that it does not know once it is there (opensearch.md M2 c).
  if (step == MemberStep::kThaw && CrossesMajor(plan())) r().clear_archived = true;
  Say("member.step", planned(i).name + " " + DescribeStep(step), i, std::move(fields));
}

void Engine::Say(const std::string& kind, const std::string& text, int i,
                 std::map<std::string, std::string> fields) {
  Record record{kind, "", "", text, std::move(fields)};
  if (i != kOwnSlot) {
    record.member = planned(i).name;
    record.host = planned(i).host;
  }
  out_.records.push_back(std::move(record));
}

void Engine::StartCell(int i, Cell cell) {
  CellTimes& times = member(i).cells[static_cast<size_t>(cell)];
  if (times.started_at && !times.ended_at) return;
  times = CellTimes{now_, std::nullopt, false, ""};
}

void Engine::EndCell(int i, Cell cell, bool failed) {
  CellTimes& times = member(i).cells[static_cast<size_t>(cell)];
  if (!times.started_at || times.ended_at) return;
  times.ended_at = now_;
  times.failed = failed;
}

void Engine::WaitFor(int slot, const std::string& reason, std::optional<Time> until,
                     const WaitCondition& ends_when) {
  std::optional<Wait>& wait = slot == kOwnSlot ? r().wait : member(slot).wait;
  Wait next{reason, now_, until, ends_when};
  if (wait && wait->ends_when == ends_when) {
    next.since = wait->since;
    next.before = std::move(wait->before);
    next.before_since = wait->before_since;
  } else if (wait) {
    if (wait->before == ends_when) next.since = wait->before_since;
    next.before = std::move(wait->ends_when);
    next.before_since = wait->since;
  }
  if (wait) next.told = std::move(wait->told);
  wait = std::move(next);
}

bool Engine::Stalled(const std::string& mark, Millis limit) {
  if (r().progress_mark != mark) r().progress_at = now_;
  r().progress_mark = mark;
  return Stalled(limit);
}

bool Engine::Stalled(Millis limit) {
  if (!r().progress_at) r().progress_at = now_;
  return now_ - *r().progress_at > limit;
}

void Engine::NoteProgress(int i, const std::string& mark) {
  MemberState& m = member(i);
  if (m.progress_mark == mark) return;
  // What is seen first is what progress is measured from.
  if (!m.progress_mark.empty()) m.progress_at = now_;
  m.progress_mark = mark;
}

Time Engine::ProgressSince(int i) const {
  const MemberState& m = member(i);
  const Time since = m.step_since.value_or(now_);
  return m.progress_at ? std::max(since, *m.progress_at) : since;
}

bool Engine::Expired(int i, Millis limit) const {
  return !Lost(planned(i).host) && now_ - ProgressSince(i) > limit;
}

void Engine::RestartClocks(int i) {
  for (int k = 0; k < slots(); ++k) {
    if (i != -1 && i != k) continue;
    member(k).progress_at = now_;
    if (member(k).watch.silent_since) member(k).watch.silent_since = now_;
  }
  if (r().restoring.restore_since) {
    r().restoring.restore_since = now_;
    Drop(kClockSlot);
  }
  if (i != -1) return;
  r().progress_at = now_;
  r().snapshot.progress_at = now_;
}

Transition Engine::Finish() && {
  std::erase_if(out_.actions, [this](const Outstanding& action) {
    return IsAwaited(action.action) && Find(action.id) == nullptr;
  });
  return std::move(out_);
}

}  // namespace drover::rollout
