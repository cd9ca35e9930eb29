// The process of a controller: how it ends, freezes and wakes, and what it may send.
#include "tests/simulation/standbys/machine.h"

#include <algorithm>
#include <utility>

#include "tests/simulation/standbys/group.h"

namespace drover::simulation {
namespace {

constexpr Millis kGuardRecheck{100};

}  // namespace

ControllerMachine::ControllerMachine(ControllerGroup& group, std::string name, TermWork& work)
    : group_(group),
      world_(group.world()),
      database_(group.database()),
      work_(work),
      name_(std::move(name)),
      clock_speed_(98 + world_.random.Below(5)),
      clock_offset_(world_.random.Between(100'000, 100'000'000)),
      fit_(group.machines().empty() || world_.random.Chance(85)) {}

Millis ControllerMachine::Now() const {
  return clock_offset_ + world_.schedule.elapsed() * clock_speed_ / 100;
}

void ControllerMachine::StartProcess() {
  running_ = true;
  holder_ = name_.substr(name_.size() - 1) + "/" + std::to_string(boots_);
  standby_.emplace(options_, holder_, name_, noted_commits_);
  Poll();
}

void ControllerMachine::EndProcess(const std::string& why, Millis downtime, bool silently) {
  world_.tell(name_ + " " + why);
  if (leads()) work_.EndTerm(silently);
  ++process_;
  leader_.reset();
  successor_.clear();
  running_ = frozen_ = connected_ = clock_lags_ = saw_loss_ = false;
  unsent_changes_ = 0;
  frozen_work_.clear();
  frozen_threads_.clear();
  if (lost_) return;
  world_.schedule.After(downtime, [this, process = process_] {
    if (process == process_) StartProcess();
  });
}

void ControllerMachine::Crash(Millis downtime) {
  if (running_) EndProcess("dies", downtime + world_.random.Between(200, 4'000));
}

void ControllerMachine::Restart(const std::string& why, const std::string& successor) {
  EndProcess("restarts: " + why, world_.random.Between(20, 300));
  successor_ = successor;
}

void ControllerMachine::OnFenced() {
  Run([this] {
    const Write record = [] { return OkStatus(); };
    if (Commit(record, [&record]() -> const Write& { return record; }).ok()) {
      world_.TermViolated(name_ + " exits with code 3, and only a person can start it again");
    }
    Restart("an agent has connected to a newer controller");
  });
}

void ControllerMachine::Suffer(const LeaseFault& fault) {
  using enum LeaseFault::Kind;
  if (lost_) return;
  switch (fault.kind) {
    case kMachineLost:
    case kMachineReboots:
      lost_ = fault.kind == kMachineLost;
      ++boots_;
      return EndProcess("loses its machine", fault.lasts, true);
    case kHandOver: {
      const std::string successor = ControllerName(world_.random.Next() % group_.machines().size());
      if (leads() && !frozen_ && successor != name_) Restart("it hands over", successor);
      return;
    }
    case kStopped:
      if (!running_ || frozen_) return;
      if (leads() && Transact(Purpose::kRelease, nullptr, nullptr).ok())
        ++world_.counts["released"];
      return EndProcess("is stopped", fault.lasts);
    case kFrozen:
    case kFrozenUnkillable:
    case kSuspended:
      return Freeze(fault);
    case kCutOff:
      cut_off_until_ = std::max(cut_off_until_, world_.schedule.now() + fault.lasts);
      return;
    default:
      next_commit_ = fault;
  }
}

void ControllerMachine::Freeze(const LeaseFault& fault) {
  if (!running_ || frozen_) return;
  frozen_ = true;
  killable_ = fault.kind == LeaseFault::Kind::kFrozen;
  if (leads()) work_.OnFrozen();
  const Millis to_kill = (watch_.kill_at - Now()) * 100 / clock_speed_;
  const bool killed = killable_ && leads() && to_kill < fault.lasts;
  const bool clock_stops = fault.kind == LeaseFault::Kind::kSuspended;
  clock_lags_ = clock_lags_ || clock_stops;
  world_.schedule.After(killed ? to_kill : fault.lasts, [=, this, process = process_] {
    if (process != process_) return;
    // The product cannot stop an unsent request then, so it takes a fault that asks for that.
    const bool sends = unsent_changes_ > 0 && fault.trigger != LeaseFault::Trigger::kChange;
    if (clock_stops && !sends) clock_offset_ -= fault.lasts * clock_speed_ / 100;
    if (!killed) return Wake();
    ++world_.counts["killed"];
    EndProcess("is killed by its timer", world_.random.Between(200, 4'000));
  });
}

// Any thread may be the first to run.
void ControllerMachine::Wake() {
  world_.tell(name_ + " wakes");
  frozen_ = false;
  if (leads() && !has_newest_term()) ++world_.counts["woke replaced"];
  std::vector<Task> tasks;
  for (Task& thread : std::exchange(frozen_threads_, {})) {
    if (world_.random.Chance(20)) {
      tasks.push_back(std::move(thread));
    } else {
      world_.schedule.After(world_.random.Between(1, 200), std::move(thread));
    }
  }
  for (Task& work : std::exchange(frozen_work_, {})) tasks.push_back(std::move(work));
  const uint64_t process = process_;
  for (Task& task : tasks) {
    if (process == process_) Run(std::move(task));
  }
}

void ControllerMachine::Run(Task task) {
  if (frozen_) return frozen_work_.push_back(std::move(task));
  task();
}

void ControllerMachine::SendOrder(Task send) {
  group_.Count(LeaseFault::Trigger::kOrder, *this);
  Run(std::move(send));
}

bool ControllerMachine::MayChange() const {
  return !world_.setup.guard || (leader_ && Now() < watch_.change_until);
}

// A process can freeze after it has passed the guard. Only the kernel timer helps then, so the
// others freeze before it.
void ControllerMachine::SendChange(Task send) {
  group_.Count(LeaseFault::Trigger::kChange, *this);
  ++unsent_changes_;
  if (frozen_ && killable_ && MayChange()) {
    return Run([this, send = std::move(send)] { Transmit(send); });
  }
  AwaitGuard(send);
}

void ControllerMachine::AwaitGuard(const Task& send) {
  if (frozen_) return Run([this, send] { AwaitGuard(send); });
  if (MayChange()) return Transmit(send);
  if (!has_newest_term()) ++world_.counts["guarded"];
  world_.schedule.After(kGuardRecheck, [this, send, process = process_] {
    if (process == process_) AwaitGuard(send);
  });
}

void ControllerMachine::Transmit(const Task& send) {
  --unsent_changes_;
  if (!has_newest_term()) {
    world_.TermViolated("term " + std::to_string(term_) + " changes the cluster in term " +
                        std::to_string(database_.row().term));
  }
  send();
}

StatusOr<uint64_t> TakeEpoch(store::EpochStore& epochs, ControllerMachine* machine, Time now) {
  // In tenths of a second, because a run is short.
  const auto at_least = static_cast<uint64_t>(ToUnixMillis(now) / 100);
  if (machine == nullptr) return epochs.NextEpoch(at_least);
  const ControllerMachine::Write write = [&epochs, at_least] {
    return epochs.NextEpoch(at_least).status();
  };
  DROVER_RETURN_IF_ERROR(machine->Commit(
      write, [&write]() -> const auto& { return write; }));
  DROVER_ASSIGN_OR_RETURN(const store::EpochHistory history, epochs.Epochs());
  return history.last;
}

}  // namespace drover::simulation
