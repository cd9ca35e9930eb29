// When an invariant does not apply. The reasons come from the simulated world, never from what the
// engine says.
#ifndef DROVER_TESTS_SIMULATION_EXEMPTIONS_H_
#define DROVER_TESTS_SIMULATION_EXEMPTIONS_H_

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "common/base/time.h"

namespace drover::simulation {

// Named after the invariant and the reason. docs/internals/simulation.md explains each.
enum class Exemption {
  kNodeHostUnavailable,
  kNodeStartFailed,
  kNodeReturnUnsafe,
  kNodeReturnImpossible,
  kNodeBetweenVersions,
  kNodeTwoControllers,
  kSettingsClusterUnavailable,
  kSettingsBetweenClusters,
  kSettingsTwoControllers,
  kSnapshotClusterUnavailable,
  kFileClusterUnavailable,
  kFileChangedExternally,
  kFileTwoControllers,
  kLossClusterUnavailable,
  kStopAfterDisturbance,
  kStopOfOnlyManager,
  kBackupAbandoned,
  kBackupStartedByHand,
  kBackupTwoControllers,
  kOrderTwoControllers,
  kHooksTwoControllers,
  kDrainFaults,
};
inline constexpr std::array kExemptionNames = {"node/host-unavailable",
                                               "node/start-failed",
                                               "node/return-unsafe",
                                               "node/return-impossible",
                                               "node/between-versions",
                                               "node/two-controllers",
                                               "settings/cluster-unavailable",
                                               "settings/between-clusters",
                                               "settings/two-controllers",
                                               "snapshot/cluster-unavailable",
                                               "file/cluster-unavailable",
                                               "file/changed-externally",
                                               "file/two-controllers",
                                               "loss/cluster-unavailable",
                                               "stop/after-disturbance",
                                               "stop/only-manager",
                                               "backup/abandoned",
                                               "backup/started-by-hand",
                                               "backup/two-controllers",
                                               "order/two-controllers",
                                               "hooks/two-controllers",
                                               "drain/faults"};
static_assert(kExemptionNames.size() == static_cast<size_t>(Exemption::kDrainFaults) + 1);

// Those without which a run would have failed.
using Exemptions = std::set<Exemption>;

// How long an outage must last before Drover may give up. These repeat the engine's limits on
// purpose, so that a change there is noticed. The last three leave out one retry delay.
inline constexpr Millis kThreeTries{4'000};
inline constexpr Millis kClusterOutageInOperatorPause{8'000};
inline constexpr Millis kClusterOutage{18'000};
inline constexpr Millis kHostOutage{28'000};

// When one host or cluster was unavailable.
class Outages {
 public:
  // A shorter gap can fall between two tries, and does not end an outage.
  static constexpr Millis kGap{3'000};

  // Call after every event.
  void Record(Time now, bool unavailable) {
    const bool continues =
        !spans_.empty() && (open_ || (unavailable && now - spans_.back().to <= kGap));
    if (continues) spans_.back().to = now;
    if (!continues && unavailable) spans_.push_back({now, now});
    open_ = unavailable;
  }

  // Whether an outage that reached into [from, to] had lasted that long by `to`.
  bool Lasted(Millis length, Time from, Time to) const {
    for (const Span& span : spans_) {
      const Time end = open_ && &span == &spans_.back() ? to : std::min(span.to, to);
      if (end + kGap >= from && end - span.from >= length) return true;
    }
    return false;
  }

 private:
  struct Span {
    Time from, to;
  };
  std::vector<Span> spans_;
  bool open_ = false;
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_EXEMPTIONS_H_
