#include "controller/rollout/rollback/undo_files.h"

#include <algorithm>
#include <vector>

#include "common/base/printed_commands.h"
#include "common/base/retained_image.h"
#include "common/base/words.h"
#include "controller/model/restart_command.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/rollback/revert_plan.h"

namespace drover::rollout {
namespace {

void AddUnreverted(const PlannedMember& member, const World& world,
                   std::vector<Problem>* problems) {
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  if (service == nullptr) {
    return problems->push_back({"the files of " + member.name + " could not be read",
                                "see drover host show " + member.host});
  }
  if (service->image == member.to_image) return;
  const ProjectView& project = *world.Project(member.host, member.project);
  const ImageEdit* edit = project.Edit(member.service, member.to_image);
  const bool located = edit != nullptr && !edit->path.empty();
  problems->push_back({(located ? EditedLine(*edit) : project.working_dir) + " on " + member.host +
                           " names " + service->image + " for " + member.service,
                       "Drover does not edit these files: make them name " + member.to_image +
                           " (for example with git revert), without running docker compose up"});
}

}  // namespace

void PlanReturnFromFiles(const std::string& version, const World& world, PlannedMember* member) {
  member->to_image_id.clear();
  member->retains_image = false;
  const ServiceView* service = world.Service(member->host, member->project, member->service);
  if (service == nullptr) return;
  if (service->container) member->from_image = service->container->image;
  if (ParseImage(service->image).tag == version && service->image != member->to_image) {
    member->to_image = service->image;
    member->restores_image.clear();
  }
  if (service->image == member->to_image) member->to_image_id = service->image_id;
  if (member->restores_image.empty()) return;
  const std::vector<ImageView>& images = world.Project(member->host, member->project)->images;
  const auto retained = std::ranges::find(images, SourceImage(*member), &ImageView::reference);
  if (retained == images.end() || retained->id.empty()) return member->restores_image.clear();
  member->to_image_id = retained->id;
  // For a revert.
  member->retains_image = service->container && service->container->image_bytes > 0;
}

CheckResult CheckRevertedFiles(const Plan& plan, const World& world) {
  std::vector<Problem> problems;
  for (const auto* planned : {&plan.members, &plan.companions}) {
    for (const PlannedMember& member : *planned) AddUnreverted(member, world, &problems);
  }
  return Judge(
      {.id = "B8",
       .title = "Compose files",
       .not_waivable = "Compose starts the image that the files name",
       .repeat = Repeat::kByStopGate},
      problems.empty() ? Pass("the files name the images to return to") : BlockOf(problems), {});
}

std::string HowToReturnToImage(const Plan& plan) {
  const PlannedMember& first =
      plan.members.empty() ? plan.companions.front() : plan.members.front();
  const std::string from_files = printed::UpgradeFromFiles(plan.spec.name);
  if (first.retains_image) {
    const std::string name = RetainedName(RolloutId(plan.id.str()));
    return "on each host, move the tag back (docker tag " +
           RetainedImage(first.project, first.service, name) + " " + first.from_image +
           "), then run " + from_files;
  }
  if (plan.request.from_files || plan.request.companions_only) {
    return "make the files name " + first.from_image + " again, then run " + from_files;
  }
  if (first.from_image == first.to_image) {
    return "the tag has moved, so name the previous image by its digest: " +
           RestartCommand(plan.spec) + " --image " + ShellWord(first.from_image) + "@sha256:…";
  }
  return RestartCommand(plan.spec, first.from_image);
}

}  // namespace drover::rollout
