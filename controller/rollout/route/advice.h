// The goal that every screen recommends. It predicts neither a route nor a check: the typed command
// observes the cluster, and finds the way. See docs/adr/2027-01-04-advice-names-the-goal.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_ADVICE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_ADVICE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::rollout {

// What a cluster's history leaves to do.
enum class Progress : uint8_t {
  kNothing,
  kStartingNodes,  // a rollout runs, and may have all nodes down meanwhile
  kRunning,
  kBetweenStops,  // a rolling one runs, and has no node down itself
  kPaused,        // or a rollback has ended without its data
  kStopped,
  kStoppedUpgrade,
  kUpgraded
};

struct LastWork {
  Progress progress = Progress::kNothing;
  const Rollout* rollout = nullptr;  // in the history
};

LastWork FindLastWork(const UpgradeHistory& history);

struct ClusterCondition {
  // By the agents' last reports.
  std::string lost_host = {};
  bool is_enrolled = true;  // that host
  bool has_node_down = false, has_crashed = false;
  // By the last health check; an ending has none.
  bool is_cut_off = false;  // Drover needs new credentials
  bool is_search_down = false, has_node_starting = false;
  std::string newest_of_mixed_versions = {};
};

// `hosts` lacks those that are not enrolled.
ClusterCondition ReportedCondition(const ClusterSpec& spec, const std::vector<HostView>& hosts,
                                   Time now);

enum class Advised : uint8_t { kNothing, kAccess, kHost, kWait, kRepair, kLastWork, kOneVersion };

Advised ChooseAdvice(Progress progress, const ClusterCondition& condition);

inline bool HasStoppedShort(const Rollout& rollout) {
  return rollout.phase == Phase::kPaused || rollout.phase == Phase::kFailed ||
         rollout.phase == Phase::kAborted;
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_ADVICE_H_
