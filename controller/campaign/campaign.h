// The durable state of one campaign: one request, carried out on many clusters, wave after wave.
// Step() is its only writer.
#ifndef DROVER_CONTROLLER_CAMPAIGN_CAMPAIGN_H_
#define DROVER_CONTROLLER_CAMPAIGN_CAMPAIGN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/rollout/planning/plan.h"

namespace drover::campaign {

enum class Phase {
  kPlanned,
  kWave,
  kSoaking,   // the wave has ended; its clusters are being sampled
  kAsking,    // the next wave, or all that is left of this one, waits for an approval
  kStopped,   // the line stopped: a budget is used up, or a wave proved nothing
  kPaused,    // an operator asked for it
  kAborting,  // no cluster begins; those that roll go to their end
  kDone,
  kAborted
};

enum class Standing {
  kWaiting,  // its turn has not come
  kPlanning,
  kStarting,  // its plan is within the approval; its rollout may exist
  kRolling,
  kAsking,  // its plan needs more than was approved
  kBusy,    // see Wait
  kDone,    // it runs the target
  kFailed,
  kUnreachable,  // nothing was touched
  kBlocked,      // a check refused, it runs something newer, its file forbids it
  kLeft          // an operator left it as it is
};

// What a busy cluster waits for.
enum class Wait { kNone, kOtherWork, kPartner, kWindow, kSettling };
// Why the rollout of a rolling cluster is paused. kHeld: by an operator or the campaign.
enum class Pause { kNone, kHeld, kRule, kNoReturn };

std::string Name(Phase phase);        // "SOAKING"
std::string Name(Standing standing);  // "unreachable"

// A number of clusters, or a share of those that were selected, rounded up.
struct Amount {
  int number = 0;
  bool percent = false;
  int Of(int clusters) const { return percent ? (clusters * number + 99) / 100 : number; }
  bool operator==(const Amount&) const = default;
};

struct Wave {
  std::string name;  // as it was asked for: "10%", "ring=canary"
  Millis soak{};
  bool ask = false;  // before it begins; the first one begins with the campaign
  Millis soaked{};   // the part of `soak` that lies between two samples
  bool soak_passed = false;
  bool operator==(const Wave&) const = default;
};

struct Limits {
  int clusters = 5;  // that are planned or roll at the same time
  int hosts = 0;     // in the largest batches of those that roll; 0: any number
  Amount failed, unreachable = {5, true};
  bool operator==(const Limits&) const = default;
};

struct ClusterState {
  std::string name;
  int wave = 0;
  // "pair=search-a": two clusters that have one in common are never worked on at the same time.
  std::vector<std::string> apart = {};

  Standing standing = Standing::kWaiting;
  std::string reason = {};
  Time since{};           // of the standing
  std::string from = {};  // the version before its first hop
  std::string runs = {};  // where its last hop that succeeded ended
  int hops = 0;           // that succeeded
  std::string plan = {};  // of the present or last hop: the plan's id, which is its rollout's
  int hosts = 0;          // of that plan's largest batch
  // Of an attempt to plan: an answer to an older one counts for nothing.
  int attempt = 0;
  int settling = 0;  // plans of this hop that were discarded because the cluster was changing
  int misses = 0;    // looks of the soak in a row that found something wrong
  bool downtime_approved = false;
  bool touched = false;  // its present rollout has stopped a member
  bool open = false;     // its rollout has paused by a failure and can go on
  bool held = false;     // its rollout has, or may have, the campaign's hold
  bool pending = false;  // a request to its rollout has not been answered
  uint64_t seen = 0;     // the sequence of its rollout's newest state that was read
  // Of a failure: an operator went on from it, so that it uses up no budget any more.
  bool accepted = false;
  std::optional<Time> opens_at = {};  // kBusy: when its next maintenance window opens
  // Others replicate from it (check P22): it goes last in its wave, as none of them may be older.
  bool followed = false;
  std::optional<Time> began_at = {};  // its first hop
  Wait wait = Wait::kNone;            // kept while a busy cluster is checked again
  std::optional<Time> retry_at = {};  // kBusy
  Pause pause = Pause::kNone;
  std::string denied_by = {};  // who refused the approval that its rollout waits for
  std::string asked_by = {};   // who last skipped or retried it
  bool skipped = false;
  bool damaged = false;     // it failed after a node was stopped, and has not succeeded since
  bool up_to_date = false;  // it ran the target version, or a newer one, before the campaign
  rollout::ReleaseLookup lookup = {};  // of its last plan
  bool operator==(const ClusterState&) const = default;
};

// A cluster outside the campaign that has an `apart` label.
struct Partner {
  std::string name;
  std::vector<std::string> apart;
  bool operator==(const Partner&) const = default;
};

struct Campaign {
  std::string id;  // 8 hexadecimal digits, unique over campaigns and rollouts
  // What every cluster gets. It names a cluster only where the campaign is of that one alone.
  // With `drain`, each of `clusters` is a host that gets an action (driver/host_work.h).
  rollout::PlanRequest wanted;
  std::string selector;  // for people; empty: all
  std::vector<Wave> waves;
  Limits limits;
  // Asked during a soak, {wave} being the wave's number; the line stops where it keeps saying no.
  std::string check = {};
  std::vector<ClusterState> clusters;  // fixed at the start
  std::vector<Partner> partners;

  Phase phase = Phase::kPlanned;
  std::string reason;
  int wave = 0;           // waves.size(): what did not answer is tried a last time
  int approved = 0;       // waves up to this one may begin
  int passed = -1;        // it has stopped because this wave changed nothing; a resume accepts that
  int retried = -1;       // what did not answer in this wave was tried again
  int refusals = 0;       // of the check, in a row
  bool hold_all = false;  // while the line is closed, clusters that have stopped a member wait too
  int sample = 0;         // the number of the soak's latest sample
  int unanswered = 0;     // clusters, and the check, that have not answered it
  // When the latest sample was complete, and when the next is due. Unset after an interruption.
  std::optional<Time> sampled_at, next_look;
  std::optional<Time> wake;  // when a Tick is due

  uint64_t sequence = 0;  // of the last record committed
  Time created_at{};
  std::optional<Time> started_at, ended_at;
  std::string started_by;
  std::string asked_by;  // who last paused, resumed or aborted it; empty if it stopped itself

  // One cluster on its way over several versions: there is no line that others wait in.
  bool OfOne() const { return !wanted.cluster.empty(); }
};

bool HasEnded(Phase phase);
// No cluster begins.
bool IsClosed(Phase phase);
// Nothing of the cluster is under way or to come, unless an operator asks for it.
bool HasEnded(Standing standing);
// Its limits count it.
bool IsActive(Standing standing);
int Count(const Campaign& campaign, Standing standing);
// The standing for users. A rollout that waits for approval is asking, though it keeps its slot.
Standing ShownStanding(const ClusterState& cluster);
// Whether this campaign brought it to the target.
bool WasChanged(const ClusterState& cluster);
// Whether it is done only because its range may not take a newer release.
bool StaysBehind(const ClusterState& cluster);
bool WaveAwaitsApproval(const Campaign& campaign);
// The clusters of the first wave that need the change, if a later wave has some too.
std::vector<std::string> Canaries(const Campaign& campaign);
// The clusters, in the campaign or not, that share an `apart` label with `cluster`.
std::vector<std::string> PartnersOf(const Campaign& campaign, const ClusterState& cluster);

}  // namespace drover::campaign

#endif  // DROVER_CONTROLLER_CAMPAIGN_CAMPAIGN_H_
