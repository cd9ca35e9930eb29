#include "controller/rollout/gate/host_locks.h"

#include <algorithm>
#include <tuple>

namespace drover::rollout {
namespace {

// From the freeze until its shards have recovered. A paused rollout holds only a drained host.
bool IsOnItsWay(const Rollout& rollout, const MemberState& member) {
  if (rollout.phase == Phase::kPaused) return member.step == MemberStep::kHeld;
  if (rollout.phase == Phase::kRestoring)
    return member.node.stopped() && member.restoring.fate.empty();
  return rollout.phase == Phase::kRolling && member.step != MemberStep::kPending &&
         member.step != MemberStep::kDone && !member.skipped;
}

bool Waits(const Rollout& rollout) {
  return rollout.phase == Phase::kRolling && WaitsFor(rollout.wait, WaitKind::kHosts);
}

bool WaitsLonger(const Rollout& rollout, const Rollout& than) {
  if (!Waits(rollout)) return false;
  return !Waits(than) || std::make_tuple(rollout.wait->since, rollout.id.str()) <
                             std::make_tuple(than.wait->since, than.id.str());
}

}  // namespace

std::map<std::string, std::string> BusyHosts(const Rollout& asking,
                                             const std::vector<const Rollout*>& others) {
  std::map<std::string, std::string> busy;
  for (const Rollout* other : others) {
    const auto& drain = asking.plan->request.drain;
    if (drain && std::ranges::count(drain->rollouts, other->id.str()) > 0) continue;
    const std::string who = "rollout " + other->id.str() + " of " + other->plan->spec.name;
    const bool first = WaitsLonger(*other, asking);
    for (size_t i = 0; i < other->members.size(); ++i) {
      const PlannedMember& planned = other->plan->members[i];
      const MemberState& member = other->members[i];
      const bool wanted =
          first && planned.batch == other->batch && member.step == MemberStep::kPending;
      if (wanted || IsOnItsWay(*other, member)) busy[planned.host] = who;
    }
  }
  return busy;
}

}  // namespace drover::rollout
