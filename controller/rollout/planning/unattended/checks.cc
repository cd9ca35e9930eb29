#include "controller/rollout/planning/unattended/checks.h"

#include <algorithm>
#include <string>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/safeguards.h"

namespace drover::rollout {
namespace {

// A unit keeps its waivers for the nights that need them, so an unused one is no warning.
CheckResult JudgeUnattended(const Check& check, Finding finding, const PlanRequest& request) {
  if (finding.verdict == Verdict::kPass) return Judge(check, finding, {});
  finding.remedy += std::string("; to accept it: --waive ") + check.id + " --reason TEXT";
  return Judge(check, finding, request);
}

// The variable that holds the tag may also reach the container, through env_file.
std::vector<std::string> PendingEdits(const ProjectView& project, const ServiceView& service) {
  if (!service.comparison || !service.comparison->gaps.empty())
    return {"what could not be compared (see P31)"};
  std::vector<std::string> names = service.comparison->edited_files;
  for (const Difference& one : service.differences) {
    const bool is_tag = std::ranges::any_of(project.edits, [&one](const ImageEdit& edit) {
      return std::ranges::count(edit.variables, one.name) > 0;
    });
    if (NeedsNewContainer(one) && one.kind != DifferenceKind::kImage && !is_tag)
      names.push_back(one.name);
  }
  return names;
}

Finding FindUnprovenReturn(const Plan& plan) {
  if (plan.request.leave_failed) return Pass("--leave-failed asks for none");
  const std::vector<std::string> missing = DescribeMissingReturns(plan);
  if (!missing.empty())
    return Block(Joined(missing, "; "), "fix that, or upgrade without --unattended");
  if (!plan.returns_to_service)
    return Block("this rollout has no automatic return", "upgrade without --unattended");
  return Pass("each node can get its container and data back");
}

// The count of operations covers the indexes.
std::vector<std::string> ObjectsThatWouldBeLost(const Undo& undo, const Inventory& now) {
  std::vector<std::string> objects;
  for (const char* section : {kMetadataSection, kSettingSection}) {
    const SectionChanges changes = CompareSection(section, undo.expected, now);
    if (!changes.error.empty())
      objects.push_back("what could not be compared (" + changes.error + ")");
    for (const auto* names : {&changes.added, &changes.changed})
      objects.insert(objects.end(), names->begin(), names->end());
  }
  for (const auto& [name, before] : undo.settings) std::erase(objects, SettingObject(name));
  return objects;
}

}  // namespace

// The copy and the revert both belong to the latest rollback.
void CheckUnkeptWrites(const Plan& plan, const std::vector<UnkeptWrites>& writes,
                       std::vector<CheckResult>* checks) {
  const auto unkept = std::ranges::find(writes, true, &UnkeptWrites::is_latest);
  if (unkept == writes.end() || plan.request.kind != Kind::kUpgrade || !plan.ChangesImages())
    return;
  const std::string evidence = "after this upgrade, the writes that rollback " + unkept->rollback +
                               " lost can no longer be kept";
  const std::string keep = "to keep them first: ";
  const std::string remedy =
      unkept->is_open
          ? keep + printed::Rollback(plan.spec.name) + " --continue"
          : (unkept->can_copy ? keep + printed::KeepWrites(plan.spec.name) + "; " : "") +
                "to give them up: " + printed::GiveUpWrites(unkept->rollback);
  checks->push_back(
      Judge({.id = "U4", .title = "Writes in retained data", .repeat = Repeat::kOnce},
            plan.request.unattended ? Block(evidence, remedy) : Warn(evidence, remedy), {}));
}

CheckResult CheckOnlyImageChanges(const Plan& plan, const World& world) {
  constexpr size_t kMostEdits = 20;
  std::vector<Problem> edits, unseen;
  for (const auto* list : {&plan.members, &plan.companions}) {
    for (const PlannedMember& one : *list) {
      const ServiceView* service = world.Service(one.host, one.project, one.service);
      if (service == nullptr || !service->container) {
        unseen.push_back({"the container of " + one.name + " was not observed", "see P23"});
        continue;
      }
      const auto names = PendingEdits(*world.Project(one.host, one.project), *service);
      if (names.empty()) continue;
      edits.push_back({one.name + " would also get the changes to " + Join(names, kMostEdits),
                       "undo them, or deploy them with " +
                           (list == &plan.members ? RestartCommand(plan.spec) : "Compose")});
    }
  }
  const Check check{.id = kOnlyImageCheck, .title = "Pending edits", .repeat = Repeat::kByStopGate};
  if (edits.empty() && !unseen.empty()) return Judge(check, NotCheckedOf(unseen), {});
  return JudgeUnattended(check, edits.empty() ? Pass("only the image changes") : BlockOf(edits),
                         plan.request);
}

CheckResult CheckNothingIsLost(const Plan& plan, const Undo& undo, const World& world) {
  std::string loss =
      (undo.lossy && !undo.KeepsWrites()) || undo.attempt_has_served ? undo.loss : "";
  if (loss.empty() && !undo.KeepsWrites() && plan.StopsAll() && world.cluster_error.empty()) {
    const auto objects = ObjectsThatWouldBeLost(undo, TakeInventory(plan.spec, world));
    if (!objects.empty()) loss = "loses the changes to " + Join(objects);
  }
  return Judge({.id = "U3", .title = "Data loss", .repeat = Repeat::kOnce},
               loss.empty() ? Pass(undo.loss)
                            : Block("a rollback " + loss,
                                    "to accept that: " + printed::RollbackOf(undo.rollout)),
               {});
}

void AddUnattendedChecks(const Plan& plan, const World& world, std::vector<CheckResult>* checks) {
  CheckUnkeptWrites(plan, world.unkept_writes, checks);
  if (!plan.request.unattended) return;
  checks->push_back(CheckOnlyImageChanges(plan, world));
  if (plan.undo || plan.members.empty()) return;
  checks->push_back(JudgeUnattended(
      {.id = kProvenReturnCheck, .title = "Automatic return", .repeat = Repeat::kOnce},
      FindUnprovenReturn(plan), plan.request));
  const auto untried = std::ranges::find(plan.members, false, &PlannedMember::checks_start);
  if (untried == plan.members.end()) return;
  checks->push_back(JudgeUnattended(
      {.id = kTrialCheck, .title = "Trial start", .repeat = Repeat::kOnce},
      Block(untried->name + " would get no trial start", "upgrade without --unattended"),
      plan.request));
}

}  // namespace drover::rollout
