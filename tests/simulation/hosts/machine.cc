#include "tests/simulation/hosts/machine.h"

#include <chrono>

namespace drover::simulation {
namespace {

constexpr Millis kBootTakes{20'000};
constexpr Millis kActionTakes{4'000};
constexpr Millis kActionTimeout{60'000};
// No observation can rule out what happens this shortly before an action.
constexpr Millis kUnseenFor{30'000};

}  // namespace

Machine::Machine(Schedule& schedule, const HostScenario& scenario, int number, const Sites& sites)
    : schedule_(schedule), scenario_(scenario), number_(number), name_(MachineName(number)) {
  for (const auto& site : sites) {
    for (const auto& host : site->around().hosts) {
      if (host->name() == name_) places_.push_back({site.get(), host->index()});
    }
  }
}

void Machine::Describe(rollout::HostView* view) const {
  view->boot_id = "boot-" + std::to_string(boots_);
  view->actions["patch"].timeout = view->actions["reboot"].timeout = kActionTimeout;
  view->actions["reboot"].reboots = true;
  for (const Place& place : places_) view->projects.push_back(place.host().Project());
}

std::string Machine::RunningNode() const {
  for (const Place& place : places_) {
    if (place.host().running()) return place.site->name() + "/" + place.host().node();
  }
  return "";
}

void Machine::Receive(const rollout::OperationOrder& order, const Reply& reply) {
  const auto [entry, is_new] = journal_.try_emplace(order.id);
  replies_[order.id] = reply;
  if (is_new && order.begin_by.value_or(order.deadline) <= schedule_.now()) {
    rollout::OperationEnd& end = entry->second.emplace();
    end.state = rollout::OperationState::kRefused;
    end.error = rollout::OperationErrorCode::kDeadlinePassed;
  }
  if (const auto& end = entry->second) return reply(*end);
  if (!is_new) return;
  const bool excused = disturbed_at_ && schedule_.now() - *disturbed_at_ < kUnseenFor;
  if (++actions_ > 1) violation_ = "7: " + name_ + " runs its action twice";
  if (!RunningNode().empty() && !excused) {
    violation_ = "3: " + name_ + " runs its action while " + RunningNode() + " is running";
  }
  action_is_running_ = true;
  schedule_.After(kActionTakes,
                  [this, id = order.id, name = std::get<rollout::RunHook>(order.verb).name] {
                    const rollout::OperationEnd end = Finish(name);
                    journal_[id] = end;
                    action_is_running_ = false;
                    replies_[id](end);
                  });
}

rollout::OperationEnd Machine::Finish(const std::string& action) {
  const ActionFault fault =
      number_ == scenario_.faulty_machine ? scenario_.action_fault : ActionFault::kNone;
  rollout::OperationEnd end;
  if (fault == ActionFault::kFails) {
    end.state = rollout::OperationState::kFailed;
    end.error = rollout::OperationErrorCode::kHookFailed;
    end.message = "exit code 1";
    return end;
  }
  if (action == "reboot" && fault == ActionFault::kNoEffect) return end;
  action_worked_ = fault != ActionFault::kNeverReturns;
  if (action != "reboot" && action_worked_) return end;
  Reboot(action_worked_);
  end.state = rollout::OperationState::kFailed;
  end.result_unknown = true;
  return end;
}

void Machine::Reboot(bool returns) {
  if (!is_up()) return;
  gone_ = !returns;
  ++boots_;
  const Millis away = returns ? kBootTakes : std::chrono::days(365);
  for (const Place& place : places_) {
    place.site->Begin({.kind = FaultKind::kHostReboots, .host = place.index, .lasts = away});
  }
  if (!scenario_.restart_always) return;
  schedule_.After(away, [this] {
    Disturb();
    for (const Place& place : places_) place.host().StartByHand();
  });
}

}  // namespace drover::simulation
