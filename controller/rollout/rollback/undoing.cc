// How a rollback begins: what the undone rollout owes is taken over, the snapshot and the images of
// before are there, and the cluster need not be well.
#include "common/base/words.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/windows.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "controller/rollout/rollback/undo_validation.h"

namespace drover::rollout {
namespace {

// An image that a host has is not asked of a registry, which may be away tonight.
void NoteImages(Engine& e, const World& world) {
  if (e.plan().request.from_files) return;  // PlannedMember::to_image_id says so
  for (int i = 0; i < e.slots(); ++i) {
    const ProjectView* project = world.Project(e.planned(i).host, e.planned(i).project);
    if (project == nullptr) continue;
    for (const ImageView& image : project->images) {
      if (image.reference != e.planned(i).to_image || !image.present) continue;
      e.member(i).prefetched = true;
    }
  }
}

// It pauses instead of failing: its cluster may be down.
void OnRollbackImagesSeen(Engine& e, const World& world) {
  CheckResult check = CheckRollbackImages(e.plan(), world);
  Replace(check, &e.r().checks);
  if (const auto plugins = CheckRollbackPlugins(e.plan(), world)) {
    Replace(*plugins, &e.r().checks);
    if (check.verdict != Verdict::kBlock) check = *plugins;
  }
  if (check.verdict != Verdict::kBlock) return BeginRolling(e);
  // The operator replaces the image, and the next check looks at that one.
  for (MemberState& m : e.r().members) m.image_id.clear();
  Pause(e, check.id + " " + check.title + ": " + check.evidence + "; " + check.remedy);
}

void OnUndoChecked(Engine& e, const World& world) {
  // Only a cluster that goes on serving is frozen member by member. If it does not answer now, the
  // first gate records its settings.
  if (!e.plan().StopsAll() && world.cluster_error.empty()) RecordSettings(e, world.cluster);
  NoteWhoIsDown(e, world);
  NoteImages(e, world);
  e.r().snapshot_done = true;
  e.r().snapshot.state = "SUCCESS";
  e.Say("rollout.undoes", (e.plan().Reverts() ? "reverts rollback " + e.plan().undo->reverts
                                              : "undoes rollout " + e.plan().undo->rollout + " " +
                                                    drover::RollbackMethod(e.plan().undo->tier)) +
                              ": " + e.plan().undo->loss);
  EnterAtBoundary(e, Phase::kPrefetching);
}

}  // namespace

Steps RollbackSteps(Steps steps) {
  steps.preflight = RunUndoChecks;
  steps.needs_planned_state = false;
  steps.begin = OnUndoChecked;
  steps.check_images = OnRollbackImagesSeen;
  return steps;
}

// Only a cluster that goes on serving is rolled member by member, and there the gate sees it.
void NoteWhoIsDown(Engine& e, const World& world) {
  if (!e.plan().StopsAll()) return;
  for (int i = 0; i < e.members(); ++i) {
    NodeState& node = e.member(i).node;
    NodeOf(e, i, world.cluster.nodes) == nullptr ? node.FoundDown() : node.FoundRunning();
  }
}

void OweWhatCopiesHold(Engine& e) {
  const Undo& undo = *e.plan().undo;
  for (const auto& [name, before] : undo.settings) e.r().cleanup.MayHaveChanged(name);
  for (const std::string& node : undo.exclusions) e.r().cleanup.Excludes(node);
  e.r().cleanup.RecordPolicies(undo.policies, true);
}

}  // namespace drover::rollout
