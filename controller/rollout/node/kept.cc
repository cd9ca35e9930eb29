// What has to come back of a member that stops. Its host stops nothing before it has seen that the
// next container would have it, and the container from before stays the way back until another one
// has started on the volume.
#include <algorithm>

#include "controller/rollout/engine.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/node/kept.h"

namespace drover::rollout {
namespace {

// Beside the time that the process gets.
constexpr Millis kOrderMargin{60'000};

// The host said no before it touched anything.
bool WasRefused(const OperationEnd& end) {
  switch (end.error) {
    case OperationErrorCode::kUnknownProject:
    case OperationErrorCode::kUnknownService:
    case OperationErrorCode::kPolicyDenied:
    case OperationErrorCode::kFileChanged:
    case OperationErrorCode::kInvalidProject:
    case OperationErrorCode::kImageNotFound:
    case OperationErrorCode::kNewerData:
    case OperationErrorCode::kUnsupportedVerb:
      return true;
    default:
      return end.state == OperationState::kRefused;
  }
}

}  // namespace

Kept KeptOf(const Engine& e, int i, bool new_image) {
  const PlannedMember& planned = e.planned(i);
  Kept kept;
  if (!e.IsCompanion(i) && !planned.data_path.empty()) {
    kept.paths = planned.more_data_paths;
    kept.paths.insert(kept.paths.begin(), planned.data_path);
  }
  if (e.plan().ChangesImages()) kept.image = new_image ? planned.to_image : planned.from_image;
  kept.in_file = e.plan().request.from_files;
  kept.data_was_replaced = e.plan().request.repair && planned.data_was_replaced;
  if (kept.in_file && kept.image.empty()) kept.image = planned.to_image;
  const bool prefetched = new_image && e.plan().ChangesImages();
  kept.image_id = prefetched ? e.member(i).image_id : planned.image_id;
  if (prefetched && e.plan().undo && e.plan().ChangesVersion() && !e.plan().Reverts())
    kept.version = e.plan().TargetOf(planned);
  return kept;
}

void OrderStop(Engine& e, int i, const std::string& step, Kept kept,
               std::optional<Millis> begin_within) {
  const PlannedMember& planned = e.planned(i);
  const Millis takes = std::max(e.rules().stop_timeout, planned.stop_grace);
  if (e.plan().request.KeepsContainers()) {  // the same container starts again, whatever image its
                                             // file names
    kept.image = planned.from_image;
    kept.image_id.clear();
  }
  StopService stop{planned.service, e.rules().stop_timeout, "", std::move(kept)};
  if (!e.IsCompanion(i) && !e.plan().OfService()) stop.process = kServerProcess;
  const MemberState& m = e.member(i);
  // An earlier attempt also marks it as stopped.
  const bool is_down = e.plan().request.repair ||
                       (e.plan().undo && m.node.stopped() && m.attempts == 0 && m.late_stops == 0);
  stop.by_engine =
      m.failure || m.return_step != ReturnStep::kNone || (is_down && !e.IsCompanion(i));
  e.Order(i, step, std::move(stop), takes + kOrderMargin, begin_within);
}

bool StillRuns(Engine& e, int i, const Verb& verb, const OperationEnd& end) {
  MemberState& m = e.member(i);
  if (!std::holds_alternative<StopService>(verb) || !WasRefused(end)) return false;
  // What an earlier order had begun may still be carried out.
  if (m.attempts > 0 || m.late_stops > 0) return false;
  m.node.StopRefused();
  return true;
}

bool MayServeAgain(const Engine& e, int i) {
  const MemberState& m = e.member(i);
  return !e.IsCompanion(i) && !e.plan().StopsAll() && !e.plan().undo && !m.node.volume_changed() &&
         !m.NewImageRan() && !m.node.renewed();
}

bool RunsAsBefore(Engine& e, int i, const OperationEnd& end) {
  if (!end.former) return false;
  e.member(i).node.FormerStartedInstead(end.container_id);
  e.Say("member.former",
        e.planned(i).name + " is running in its previous container again: " + end.message, i);
  return true;
}

void NoteFormer(Engine& e, int i, const std::optional<ContainerView>& container) {
  MemberState& m = e.member(i);
  if (!m.node.former().empty() || !container || container->started_at == Time{}) return;
  if (container->image == e.planned(i).from_image &&
      (!e.planned(i).retains_image || HasOldImage(e.planned(i), *container)))
    m.node.FormerIdentified(container->id);
}

void SayFollowed(Engine& e, int i, const OperationEnd& end) {
  if (!end.followed.empty()) e.Say("member.followed", e.planned(i).name + ": " + end.followed, i);
}

}  // namespace drover::rollout
