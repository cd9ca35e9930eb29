#include "tests/simulation/standbys/setup.h"

#include <array>
#include <cstddef>

namespace drover::simulation {
namespace {

// Roughly, of an undisturbed rollout of three nodes.
constexpr int kRolloutMs = 60'000;
constexpr int kRolloutCommits = 100;
constexpr int kRolloutRequests = 14;  // that change the cluster; as many orders

LeaseFault DrawLeaseFault(Random& random, int rollouts) {
  using enum LeaseFault::Kind;
  using enum LeaseFault::Trigger;
  LeaseFault fault;
  fault.kind = static_cast<LeaseFault::Kind>(random.Below(static_cast<int>(kCommitsForgotten)));
  fault.at = Millis(random.Below(rollouts * kRolloutMs));
  // Half of them end near the time of a takeover.
  fault.lasts = random.Chance(50) ? random.Between(1'000, 60'000) : random.Between(7'000, 14'000);
  if (fault.kind == kCommitLate && random.Chance(50)) fault.lasts = random.Between(1, 3'000);
  if (fault.kind >= kCommitLost && random.Chance(75)) {
    fault.trigger = kCommit;
    fault.count = 1 + random.Below(rollouts * kRolloutCommits);
  } else if (fault.kind >= kFrozen && fault.kind <= kDatabaseDown && random.Chance(60)) {
    // Nothing can stop the unsent request of a machine whose clock has stopped.
    fault.trigger = fault.kind != kSuspended && random.Chance(60) ? kChange : kOrder;
    fault.count = 1 + random.Below(rollouts * kRolloutRequests);
  } else if (fault.kind <= kCutOff) {
    fault.of_standby = random.Chance(25);
  }
  return fault;
}

}  // namespace

StandbySetup DrawStandbys(Random& random, int rollouts) {
  using enum LeaseFault::Kind;
  StandbySetup setup;
  setup.controllers = 2 + random.Below(2);
  const int count = 1 + random.Below(random.Chance(25) ? 6 : 3);
  for (int i = 0; i < count; ++i) {
    LeaseFault fault = DrawLeaseFault(random, rollouts);
    // The next failure hits the takeover.
    if (i > 0 && random.Chance(40)) fault.at = setup.faults.back().at + random.Between(0, 13'000);
    setup.faults.push_back(fault);
    if (fault.kind < kCommitLost || !random.Chance(35)) continue;
    // The leader does not get to settle that commit itself.
    fault.kind = kCutOff;
    fault.lasts = random.Between(7'000, 30'000);
    setup.faults.push_back(fault);
  }
  return setup;
}

std::string Name(LeaseFault::Kind kind) {
  constexpr std::array kNames = {"MachineLost",  "MachineReboots",   "Stopped",    "HandOver",
                                 "Frozen",       "FrozenUnkillable", "Suspended",  "CutOff",
                                 "DatabaseDown", "DatabaseFlaky",    "CommitLost", "AnswerLost",
                                 "CommitLate",   "CommitsForgotten"};
  return kNames.at(static_cast<size_t>(kind));
}

std::string Describe(const LeaseFault& fault) {
  constexpr std::array kTriggers = {" at ", " at commit ", " before change ", " before order "};
  std::string text = fault.of_standby ? "standby " : "";
  text += Name(fault.kind);
  if (fault.forgotten > 0) text += " " + std::to_string(fault.forgotten);
  text += kTriggers.at(static_cast<size_t>(fault.trigger));
  text += fault.trigger == LeaseFault::Trigger::kTime ? std::to_string(fault.at.count()) + " ms"
                                                      : std::to_string(fault.count);
  return text + " for " + std::to_string(fault.lasts.count()) + " ms";
}

std::string Describe(const StandbySetup& setup) {
  if (setup.controllers == 0) return "";
  std::string text = "\n  " + std::to_string(setup.controllers) + " controllers";
  if (!setup.fence) text += ", without the fence";
  if (!setup.guard) text += ", without the guard";
  for (const LeaseFault& fault : setup.faults) text += "\n  " + Describe(fault);
  return text;
}

}  // namespace drover::simulation
