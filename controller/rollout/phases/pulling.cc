// Images come to their hosts before anything stops, and once more after a failure that may have
// been theirs: somebody has put a mended one behind the same tag.
#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/repair/repair_steps.h"
#include "controller/rollout/rollback/revert_plan.h"

namespace drover::rollout {
namespace {

// How long a registry may be away before the rollout gives up; nothing has been stopped yet.
constexpr Millis kRegistryPatience{120'000};
constexpr Millis kPullRetry{5'000};
// A registry that serves hundreds of hosts at once has served none of them when `pull_timeout` is
// over.
constexpr int kPullsAtOnce = 32;

// A registry or an Engine that is away comes back: tried again for a while, by the clock.
bool AwaitsRegistryOrEngine(Engine& e, int i, const OperationEnd& end) {
  const bool engine = end.error == OperationErrorCode::kEngineDown;
  if (!engine && end.error != OperationErrorCode::kRegistryUnreachable) return false;
  MemberState& m = e.member(i);
  const Time since = m.cells[static_cast<size_t>(Cell::kPrefetch)].started_at.value_or(e.now());
  const Time until =
      (m.progress_at ? std::max(since, *m.progress_at) : since) +
      (engine ? std::max(kRegistryPatience, e.rules().join_timeout) : kRegistryPatience);
  if (e.now() > until) return false;
  e.WaitFor(
      i,
      (engine ? "the Docker Engine of " + e.planned(i).host : "the registry") + ": " + end.message,
      until, {engine ? WaitKind::kEngine : WaitKind::kRegistry});
  e.RetryLater(i, kPullRetry);
  return true;
}

bool IsPull(const Outstanding& o) {
  const auto* start = std::get_if<StartOperation>(&o.action);
  return start != nullptr && std::holds_alternative<PullImage>(start->order.verb);
}

void SayWhatIsUsed(Engine& e, int i, const std::string& why) {
  e.Say("member.image_there", e.planned(i).name + ": using the local image: " + why, i);
}

// Members may be down by now: no registry keeps them there.
void UseWhatIsThere(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (IsPassing(end) && ++m.attempts < kMaxAttempts) return e.RetryLater(i, kRetryDelay);
  m.attempts = 0;
  m.prefetched = true;
  e.EndCell(i, Cell::kPrefetch);
  SayWhatIsUsed(e, i, end.message);
}

}  // namespace

bool IsPulling(const Engine& e, int i) {
  const auto& all = e.r().outstanding;
  return std::any_of(all.begin(), all.end(),
                     [i](const Outstanding& o) { return o.member == i && IsPull(o); });
}

void StartPulls(Engine& e) {
  // A tag that moved must not come in with a restart.
  if (!e.plan().ChangesImages()) return;
  const auto& all = e.r().outstanding;
  auto pulling = std::count_if(all.begin(), all.end(), &IsPull);
  for (int i = 0; i < e.slots() && pulling < kPullsAtOnce; ++i) {
    if (e.member(i).prefetched || e.Busy(i)) continue;
    if (StartsPlannedContainer(e, i)) {
      e.member(i).prefetched = true;
      e.member(i).image_id = e.planned(i).to_image_id;
      continue;
    }
    ++pulling;
    e.StartCell(i, Cell::kPrefetch);
    const PlannedMember& planned = e.planned(i);
    e.Order(i, "pull",
            PullImage{planned.service, planned.to_image, !planned.to_image_id.empty(),
                      planned.retains_image ? RetainedName(e.r().id) : "", planned.restores_image},
            e.rules().pull_timeout);
  }
}

void PullAgain(Engine& e) {
  for (int i = 0; i < e.slots(); ++i) {
    MemberState& m = e.member(i);
    // Also where it is pulled by hand, or loaded.
    m.image_id.clear();
    const bool is_left = !m.skipped && m.step != MemberStep::kDone;
    if (is_left && !e.plan().undo) m.prefetched = false;
  }
}

bool AwaitsImage(const Engine& e, const std::vector<int>& members) {
  return std::any_of(members.begin(), members.end(),
                     [&e](int i) { return IsPulling(e, i) && !e.Lost(e.planned(i).host); });
}

void OnPullEnded(Engine& e, int i, const OperationEnd& end) {
  MemberState& m = e.member(i);
  const std::string& planned_id = e.planned(i).to_image_id;
  // After a failure the operator may have built a fixed image. B6 checks those of a rollback.
  if (end.state == OperationState::kSucceeded && !planned_id.empty() &&
      end.image_id != planned_id && e.r().phase != Phase::kRolling && !e.plan().undo) {
    e.r().refused = Refused::kStale;
    e.r().changes = {e.planned(i).to_image + " is a different image on " + e.planned(i).host +
                     " now"};
    return BeginRestore(e, Phase::kFailed, "the plan is stale: " + e.r().changes.front());
  }
  if (end.state == OperationState::kSucceeded) {
    m.prefetched = true;
    m.digest = end.digest;
    m.image_id = end.image_id;
    m.attempts = 0;
    m.wait.reset();
    if (!end.message.empty()) SayWhatIsUsed(e, i, end.message);
    return e.EndCell(i, Cell::kPrefetch);
  }
  if (e.r().phase == Phase::kRolling) return UseWhatIsThere(e, i, end);
  if (AwaitsRegistryOrEngine(e, i, end)) return;
  const bool hopeless = end.error == OperationErrorCode::kImageNotFound ||
                        end.error == OperationErrorCode::kPolicyDenied ||
                        end.error == OperationErrorCode::kUnknownProject ||
                        end.error == OperationErrorCode::kUnknownService ||
                        end.error == OperationErrorCode::kDiskFull;
  if (!hopeless && ++m.attempts < kMaxAttempts) return e.RetryLater(i, kRetryDelay);
  e.EndCell(i, Cell::kPrefetch, true);
  if (end.error == OperationErrorCode::kPolicyDenied) e.r().refused = Refused::kPolicy;
  // A cluster that is to be undone may be down: that is no end.
  const std::string reason =
      "cannot pull " + e.planned(i).to_image + " on " + e.planned(i).host + ": " + end.message;
  if (!e.plan().undo) return BeginRestore(e, Phase::kFailed, reason);
  e.r().resume_phase = Phase::kPrefetching;
  Pause(e, reason);
}

}  // namespace drover::rollout
