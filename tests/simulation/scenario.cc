#include "tests/simulation/scenario.h"

#include <algorithm>
#include <array>
#include <utility>

namespace drover::simulation {
namespace {

enum class Shape { kAtCommit, kAtAction, kAtWrite, kMoment, kSpan };

struct KindInfo {
  const char* name;
  Shape shape;
  bool of_host;
  int longest_s;  // of a span
};

// In the order of FaultKind.
constexpr std::array<KindInfo, kFaultKinds> kKinds = {{
    {"ControllerDiesBeforeCommit", Shape::kAtCommit, false, 0},
    {"ControllerDiesAfterCommit", Shape::kAtCommit, false, 0},
    {"ControllerDiesBeforeAction", Shape::kAtAction, false, 0},
    {"ControllerDiesAfterAction", Shape::kAtAction, false, 0},
    {"ControllerDies", Shape::kMoment, false, 0},
    {"CommitsFail", Shape::kSpan, false, 10},
    {"SecondController", Shape::kMoment, false, 0},
    {"AgentDiesBeforeWrite", Shape::kAtWrite, true, 0},
    {"AgentDiesAfterWrite", Shape::kAtWrite, true, 0},
    {"AgentDies", Shape::kMoment, true, 0},
    {"LinkDown", Shape::kSpan, true, 120},
    {"MessagesDoubled", Shape::kSpan, true, 60},
    {"MessagesLate", Shape::kSpan, true, 60},
    {"HostReboots", Shape::kSpan, true, 150},
    {"HostSlow", Shape::kSpan, true, 60},
    {"EngineDown", Shape::kSpan, true, 40},
    {"DiskFull", Shape::kSpan, true, 60},
    {"RegistryDown", Shape::kSpan, false, 40},
    {"ImageMissing", Shape::kSpan, true, 120},
    {"NodeNeverJoins", Shape::kMoment, true, 0},
    {"NodeEndsAtBoot", Shape::kMoment, true, 0},
    {"NodeCrashLoops", Shape::kMoment, true, 0},
    {"NodeJoinsAndLeaves", Shape::kMoment, true, 0},
    {"NodeBootsSlowly", Shape::kMoment, true, 0},
    {"WrongVersion", Shape::kMoment, true, 0},
    {"StartFails", Shape::kMoment, true, 0},
    {"NodeKilled", Shape::kMoment, true, 0},
    {"IndexRed", Shape::kSpan, false, 120},
    {"RecoveryStuck", Shape::kSpan, false, 120},
    {"SettingsRefused", Shape::kSpan, false, 40},
    {"NoManager", Shape::kSpan, false, 40},
    {"CallsFail", Shape::kSpan, false, 40},
    {"RepliesLost", Shape::kSpan, false, 40},
    {"CallsLate", Shape::kSpan, false, 20},
    {"CallsSlow", Shape::kSpan, false, 40},
    {"SnapshotFails", Shape::kMoment, false, 0},
    {"SnapshotPartial", Shape::kMoment, false, 0},
    {"SnapshotStalls", Shape::kSpan, false, 120},
    {"Pause", Shape::kMoment, false, 0},
    {"Resume", Shape::kMoment, false, 0},
    {"Abort", Shape::kMoment, false, 0},
    {"Approve", Shape::kMoment, false, 0},
    {"ComposeFails", Shape::kSpan, true, 120},
    {"OtherVolume", Shape::kSpan, true, 120},
    {"ElectionMoves", Shape::kMoment, false, 0},
    {"RestoredBackup", Shape::kMoment, false, 0},
    {"FileChanges", Shape::kSpan, true, 120},
    {"HooksFail", Shape::kSpan, true, 120},
    {"NodeRejectsOptions", Shape::kMoment, true, 0},
    {"NodeHangs", Shape::kMoment, true, 0},
    {"NodeCrashesLater", Shape::kMoment, true, 0},
    {"NodeOutOfMemory", Shape::kMoment, true, 0},
    {"NodeUnreachable", Shape::kMoment, true, 0},
    {"NodeFillsDisk", Shape::kMoment, true, 0},
}};

const KindInfo& Info(FaultKind kind) { return kKinds[static_cast<size_t>(kind)]; }

// An undisturbed rollout of three members takes about this long and this many writes.
constexpr int kRunMs = 70'000;
constexpr int kRunCommits = 110;
constexpr int kRunActions = 110;
constexpr int kHostWrites = 16;

std::string Seconds(Millis span) {
  return std::to_string(span.count() / 1'000) + "." + std::to_string(span.count() % 1'000 / 100) +
         " s";
}

void ChooseUndo(Random& random, Scenario* scenario) {
  const bool undone = random.Chance(15) && !scenario->restart && scenario->managers == 3;
  const int tier = 1 + random.Below(3);
  if (!undone) return;
  scenario->undo = tier;
  scenario->companions = 0;
  scenario->unreplicated_index = false;
  scenario->pause_after_first = tier == 1;
  if (tier == 1) {
    scenario->members = 3;
    scenario->max_unavailable = 1;
    scenario->full_stop = false;
  }
  if (tier == 2) scenario->full_stop = true;
}

// What is rolled, from a stream of its own: a seed keeps its faults whatever is added here.
void ChooseWork(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0x5851f42d4c957f2dULL + 3);
  scenario->restart = random.Chance(20);
  scenario->restart_one = scenario->restart && random.Chance(25);
  if (random.Chance(15)) scenario->managers = 2;
  if (random.Chance(8)) scenario->managers = 1;
  if (scenario->managers == 1 && random.Chance(60)) {
    scenario->members = scenario->max_unavailable = 1;
    scenario->restart_one = false;
  }
  if (random.Chance(25)) scenario->companions = 1 + random.Below(scenario->members > 1 ? 2 : 1);
  // Companions come last: an abort at the usual times hardly meets them.
  if (scenario->companions > 0 && random.Chance(15)) {
    Fault abort;
    abort.kind = FaultKind::kAbort;
    abort.at = Millis(35'000 + random.Below(50'000));
    scenario->faults.push_back(abort);
  }
  scenario->full_stop = random.Chance(15) && !scenario->restart;
  ChooseUndo(random, scenario);
}

// What keeps a member from coming back, from a stream of its own as well.
void AddHostsThatMakeNothing(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0x9e3779b97f4a7c15ULL + 5);
  if (!random.Chance(15)) return;
  const FaultKind kind = random.Chance(60) ? FaultKind::kComposeFails : FaultKind::kOtherVolume;
  scenario->faults.push_back(MakeFault(kind, scenario->members, random));
}

// From a stream of its own too.
void ChooseSharing(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0xd1342543de82ef95ULL + 7);
  scenario->shared = random.Chance(12);
  // They are told apart by their hosts.
  if (scenario->shared) scenario->companions = std::min(scenario->companions, 1);
}

// What there is to go back to, from a stream of its own too.
void ChooseRepository(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0xd1342543de82ef95ULL + 11);
  scenario->no_repository = random.Chance(15) && scenario->undo != 3;
}

// Copies that are no matter of course, and who is elected, from a stream of its own too.
void ChooseCopiesAndElections(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0xd1342543de82ef95ULL + 13);
  const bool plain = scenario->undo == 0 && scenario->members > 1;
  scenario->homeless_replica = random.Chance(12) && plain;
  scenario->search_replica = random.Chance(40) && plain && scenario->members == 5;
  if (!random.Chance(15)) return;
  scenario->faults.push_back(MakeFault(FaultKind::kElectionMoves, scenario->members, random));
}

// A bad release fails on every host.
void ChooseUnhealthyNodes(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0xd1342543de82ef95ULL + 47);
  scenario->watches = random.Chance(25);
  scenario->links = scenario->seed % 4 != 0;
  if (scenario->faults.empty() || !random.Chance(15)) return;
  constexpr int kFirst = static_cast<int>(FaultKind::kNodeHangs);
  const auto kind = static_cast<FaultKind>(kFirst + random.Below(kFaultKinds - kFirst));
  if (random.Chance(50))
    return scenario->faults.push_back(MakeFault(kind, scenario->members, random));
  for (int host = 0; host < scenario->members; ++host)
    scenario->faults.push_back({kind, {}, 0, host});
}

// From a stream of its own too.
void ChooseBackup(uint64_t seed, Scenario* scenario) {
  Random random(seed * 0xd1342543de82ef95ULL + 17);
  if (!random.Chance(5)) return;
  scenario->faults.push_back(MakeFault(FaultKind::kRestoredBackup, scenario->members, random));
}

void ChooseRevertOrRepair(Scenario* scenario) {
  Random random(scenario->seed * 0xd1342543de82ef95ULL + 53);
  if (scenario->external_files || scenario->restart || scenario->hooks) return;
  scenario->revert = scenario->undo > 0 && random.Chance(30);
  if (scenario->undo > 0 || scenario->major || !random.Chance(8)) return;
  scenario->companions = 0;
  scenario->pause_after_first = scenario->unreplicated_index = false;
  (scenario->managers == 3 && random.Chance(50) ? scenario->damaged : scenario->set_back) = true;
  // A repair is short.
  for (Fault& fault : scenario->faults) {
    fault.at /= 4;
    fault.count = (fault.count + 2) / 3;
  }
}

}  // namespace

void ChooseImageMode(Scenario* scenario) {
  Random random(scenario->seed * 0xd1342543de82ef95ULL + 19);
  scenario->revert = scenario->set_back = scenario->damaged = false;
  scenario->same_version = scenario->restart;
  if (scenario->restart) scenario->full_stop = false;
  scenario->restart_one = false;
  scenario->external_files = !scenario->restart || random.Chance(50);
  if (!scenario->external_files) return;
  scenario->built = !scenario->restart && !scenario->shared && random.Chance(35);
  if (!random.Chance(50)) return;
  scenario->faults.push_back(MakeFault(FaultKind::kFileChanges, scenario->members, random));
}

void ChooseHooks(Scenario* scenario) {
  Random random(scenario->seed * 0xd1342543de82ef95ULL + 31);
  if (std::exchange(scenario->hooks, true)) return;
  if (random.Chance(40))
    scenario->faults.push_back(MakeFault(FaultKind::kHooksFail, scenario->members, random));
  if (random.Chance(15))
    scenario->faults.push_back(MakeFault(FaultKind::kAbort, scenario->members, random));
}

Scenario MakeOwnerScenario(uint64_t seed) {
  Random random(seed * 0xd1342543de82ef95ULL + 43);
  Scenario scenario;
  scenario.seed = seed;
  scenario.owner = true;
  if (random.Chance(20)) {
    scenario.members = 4;
    scenario.pause_after_first = true;
    (random.Chance(60) ? scenario.adds_node : scenario.removes_node) = true;
    scenario.faults.push_back(MakeFault(FaultKind::kControllerDies, scenario.members, random));
    return scenario;
  }
  if (random.Chance(60)) scenario.members = scenario.managers = 1;
  scenario.full_stop = scenario.members > 1 || random.Chance(75);
  scenario.no_repository = scenario.full_stop && random.Chance(50);
  constexpr std::array kFailures = {FaultKind::kNodeRejectsOptions, FaultKind::kNodeRejectsOptions,
                                    FaultKind::kNodeEndsAtBoot, FaultKind::kStartFails,
                                    FaultKind::kNodeNeverJoins};
  const FaultKind failure = kFailures[static_cast<size_t>(random.Below(kFailures.size()))];
  const int failing = random.Chance(70) ? scenario.members : 1;
  for (int host = 0; host < failing; ++host) scenario.faults.push_back({failure, {}, 0, host});
  for (const FaultKind kind : {FaultKind::kPause, FaultKind::kControllerDies, FaultKind::kAgentDies,
                               FaultKind::kHostReboots}) {
    if (random.Chance(15)) scenario.faults.push_back(MakeFault(kind, scenario.members, random));
  }
  return scenario;
}

void ChooseStandbys(Scenario* scenario) {
  Random random(scenario->seed * 0xd1342543de82ef95ULL + 37);
  // These are controllers with a database of their own.
  std::erase_if(scenario->faults, [](const Fault& fault) {
    return fault.kind == FaultKind::kSecondController || fault.kind == FaultKind::kRestoredBackup;
  });
  scenario->standbys = DrawStandbys(random, 1);
  // The rollout must then finish as if nothing had happened.
  if (random.Chance(25)) return scenario->faults.clear();
  for (const LeaseFault& near : scenario->standbys.faults) {
    if (near.trigger != LeaseFault::Trigger::kTime || !random.Chance(40)) continue;
    constexpr std::array kCommands = {FaultKind::kPause, FaultKind::kAbort, FaultKind::kResume};
    Fault command;
    command.kind = kCommands[static_cast<size_t>(random.Below(3))];
    command.at = near.at + (random.Chance(50) ? Millis(1) : random.Between(-500, 15'000));
    scenario->faults.push_back(command);
  }
}

void ChooseLostCommits(Scenario* scenario) {
  Random random(scenario->seed * 0xd1342543de82ef95ULL + 41);
  scenario->standbys.faults.push_back({.kind = LeaseFault::Kind::kCommitsForgotten,
                                       .at = Millis(random.Below(kRunMs)),
                                       .lasts = random.Between(1'000, 30'000),
                                       .forgotten = 1 + random.Below(40)});
}

Fault MakeFault(FaultKind kind, int members, Random& random) {
  Fault fault;
  fault.kind = kind;
  const KindInfo& info = Info(kind);
  if (info.of_host) fault.host = random.Below(members);
  switch (info.shape) {
    case Shape::kAtCommit:
      fault.count = 1 + random.Below(kRunCommits);
      break;
    case Shape::kAtAction:
      fault.count = 1 + random.Below(kRunActions);
      break;
    case Shape::kAtWrite:
      fault.count = 1 + random.Below(kHostWrites);
      break;
    case Shape::kMoment:
      fault.at = Millis(random.Below(kRunMs));
      break;
    case Shape::kSpan:
      fault.at = Millis(random.Below(kRunMs));
      fault.lasts = Millis(500 + random.Below(info.longest_s * 1'000));
      break;
  }
  return fault;
}

Scenario MakeScenario(uint64_t seed) {
  // A stream of its own, so that what goes wrong does not depend on how the run uses chance.
  Random random(seed * 2 + 1);
  Scenario scenario;
  scenario.seed = seed;
  scenario.via_agents = seed % 8 == 6;
  if (random.Chance(15)) {
    scenario.members = 5;
    scenario.max_unavailable = random.Chance(60) ? 2 : 1;
  }
  scenario.pause_after_first = random.Chance(10);
  scenario.unreplicated_index = random.Chance(10);
  scenario.allocation_was_set = random.Chance(20);
  int faults = random.Chance(3) ? 0 : 1 + random.Below(4);
  if (random.Chance(20)) faults += random.Below(6);
  ChooseWork(seed, &scenario);
  for (int i = 0; i < faults; ++i) {
    const auto kind = static_cast<FaultKind>(random.Below(kDrawnKinds));
    scenario.faults.push_back(MakeFault(kind, scenario.members, random));
  }
  AddHostsThatMakeNothing(seed, &scenario);
  ChooseSharing(seed, &scenario);
  ChooseRepository(seed, &scenario);
  ChooseCopiesAndElections(seed, &scenario);
  ChooseBackup(seed, &scenario);
  ChooseUnhealthyNodes(seed, &scenario);
  scenario.major =
      random.Chance(25) && !scenario.restart && (scenario.undo == 0 || scenario.full_stop);
  scenario.creates_indexes = seed % 7 == 2 && scenario.undo == 0 && !scenario.full_stop;
  if (seed % 16 == 3 || seed % 16 == 6) ChooseImageMode(&scenario);
  if (seed % 16 == 1 || seed % 16 == 12) ChooseHooks(&scenario);
  ChooseRevertOrRepair(&scenario);
  if (scenario.restart && !scenario.restart_one && !scenario.same_version && seed % 5 == 0)
    scenario.full_stop = true;
  scenario.clients =
      seed % 3 == 1 && scenario.undo == 0 && !scenario.Repairs() && !scenario.full_stop;
  return scenario;
}

std::string Name(FaultKind kind) { return Info(kind).name; }

std::string Describe(const Fault& fault) {
  const KindInfo& info = Info(fault.kind);
  std::string text = info.of_host ? "h" + std::to_string(fault.host + 1) + " " : "";
  text += info.name;
  if (info.shape == Shape::kAtCommit) text += " " + std::to_string(fault.count);
  if (info.shape == Shape::kAtAction) text += " " + std::to_string(fault.count);
  if (info.shape == Shape::kAtWrite) text += " " + std::to_string(fault.count);
  if (info.shape == Shape::kMoment || info.shape == Shape::kSpan)
    text += " at " + Seconds(fault.at);
  if (info.shape == Shape::kSpan) text += " for " + Seconds(fault.lasts);
  return text;
}

}  // namespace drover::simulation
