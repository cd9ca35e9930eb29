// One run: the real engine, driver and store among simulated hosts, a cluster and an operator, in
// virtual time from one seed (architecture.md, "The engine").
#ifndef DROVER_TESTS_SIMULATION_SIMULATION_H_
#define DROVER_TESTS_SIMULATION_SIMULATION_H_

#include <cstddef>
#include <string>
#include <vector>

#include "controller/rollout/rollout.h"
#include "tests/simulation/exemptions.h"
#include "tests/simulation/scenario_text.h"
#include "tests/simulation/standbys/database.h"

namespace drover::simulation {

// What verbs changed on a host, each change once.
struct HostChanges {
  int stops = 0, starts = 0, edits = 0;
  bool operator==(const HostChanges&) const = default;
};

struct Outcome {
  // Empty: every promise held, and the rollout came to an end.
  std::string violation;
  rollout::Phase phase = rollout::Phase::kPlanned;
  bool touched = false;  // a member was stopped
  // When that first happened, and how long before it the newest snapshot had ended.
  Millis first_stop{}, backup_age{};
  // Of a rollback only what came after the rollout that it undoes.
  int commits = 0, actions = 0;
  std::vector<int> agent_writes;        // a host
  Millis took{};                        // virtual
  std::vector<std::string> members_at;  // version that each node ended at
  int stopped_before_calm = 0;          // nodes
  std::vector<HostChanges> changes;     // by verbs, a host
  std::vector<std::string> history;     // where it was asked for
  LeaseCounts lease;                    // with standbys
  Exemptions exemptions;
};

// The same scenario gives the same outcome.
Outcome Simulate(const Scenario& scenario, bool with_history = false);

// Removes from `list`, a part of `scenario`, whatever `fails` does not need to stay true.
template <typename AnyScenario, typename Item, typename Fails>
void ShortenList(const AnyScenario& scenario, std::vector<Item>& list, Fails fails) {
  for (size_t i = 0; i < list.size();) {
    const std::vector<Item> before = list;
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(i));
    if (fails(scenario)) {
      i = 0;
    } else {
      list = before;
      ++i;
    }
  }
}

// The scenario with as few faults as still break a promise; `scenario` breaks one.
Scenario Shorten(const Scenario& scenario);

// What a person needs of a run that failed: the seed, the shortest list of faults, the history.
std::string Report(const Scenario& scenario);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIMULATION_H_
