#include "controller/rollout/rollback/undo_validation.h"
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/repository_state.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/planning/snapshots/restore.h"
#include "controller/rollout/planning/snapshots/restore_obstacles.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

Finding JudgeRollbackImage(const Plan& plan, const PlannedMember& member, const World& world) {
  const std::string& version = plan.Target();
  const std::string what = SourceImage(member) + " on " + member.host;
  const std::string remedy = "pull, load or build an image of OpenSearch " + version +
                             " there, and give it that name with docker tag";
  const ProjectView* project = world.Project(member.host, member.project);
  for (const ImageView& image : project == nullptr ? std::vector<ImageView>() : project->images) {
    if (image.reference != SourceImage(member)) continue;
    if (!image.present && !image.not_found.empty()) {
      return Block(what + " is missing, also in its registry: " + image.not_found, remedy);
    }
    if (!image.present)
      return CheckedLater(what + " is not pulled yet",
                          "nothing to do: it is checked before any node stops");
    const auto is_library = [&version](const std::string& path) {
      return path.ends_with("/" + LibraryOf(version));
    };
    if (std::any_of(image.paths.begin(), image.paths.end(), is_library)) return Pass(what);
    if (!image.paths.empty())
      return Block(what + " does not contain OpenSearch " + version, remedy);
  }
  return NotChecked("the version in " + what + " could not be read",
                    "make sure that it is " + version);
}

Finding JudgeRollbackImages(const Plan& plan, const World& world) {
  std::vector<std::string> checked;
  std::optional<Finding> unknown;
  for (const PlannedMember& member : plan.members) {
    if (plan.TargetOf(member) != plan.Target())
      continue;  // it keeps the image that the rollback checked
    Finding one = JudgeRollbackImage(plan, member, world);
    if (one.verdict == Verdict::kBlock) return one;
    if (one.verdict != Verdict::kPass) unknown = std::move(one);
    checked.push_back(member.name);
  }
  if (checked.empty()) return Pass("no node changes its version");
  return unknown.value_or(
      Pass("OpenSearch " + plan.Target() + " is in the image of " + Join(checked)));
}

Finding JudgeRollbackPlugins(const Plan& plan, const World& world) {
  std::vector<std::string> missing, unknown;
  for (const PlannedMember& member : plan.members) {
    const ProjectView* project = world.Project(member.host, member.project);
    const auto images = project == nullptr ? std::vector<ImageView>() : project->images;
    const auto image = std::ranges::find(images, SourceImage(member), &ImageView::reference);
    for (const std::string& plugin : member.needed_plugins) {
      const std::string what = plugin + " in " + SourceImage(member) + " on " + member.host;
      if (image == images.end() || !image->entries) {
        unknown.push_back(what);
      } else if (std::ranges::count(*image->entries, plugin) == 0) {
        missing.push_back("there is no " + what);
      }
    }
  }
  if (!missing.empty()) {
    return Block(Join(missing) + "; it was installed inside the previous container",
                 "build an image of " + plan.Target() +
                     " with the plugin there, and give it that name with docker tag; if no index "
                     "uses the plugin: --waive P12 --reason TEXT");
  }
  if (unknown.empty()) return Pass("the image has the plugins of the previous container");
  return CheckedLater("not seen yet: " + Join(unknown),
                      "nothing to do: it is checked after the pull");
}

Finding JudgeRestoreRequests(const Plan& plan, const World& world) {
  if (const Problem secret = SecretProblem(plan, world); !secret.empty())
    return Block(secret.what, secret.remedy);
  if (!PlansClosedStart(plan) && LacksAdminCertificate(plan.spec)) {
    return NotChecked("the requests need the admin certificate", "see B5");
  }
  if (!world.restore_validation) {
    return NotChecked(
        "no running cluster could read the snapshot. A data stream that rolled over during it "
        "returns without the backing indexes created meanwhile",
        "if the restore fails, drover rollout revert brings the present data back");
  }
  const Status& status = *world.restore_validation;
  if (status.ok() && !world.rolled_over.empty())
    return Warn(DescribeRollovers(world.rolled_over), "continue only if you accept this loss");
  if (status.ok())
    return Pass(
        "the cluster has read the snapshot with the stored settings, and has accepted each "
        "request that Drover's user may try");
  if (status.code() == StatusCode::kUnavailable) {
    return Block(Message(status),
                 "try again; if the cluster cannot answer this any more, stop its nodes first");
  }
  const bool has_keys = plan.repository.type == "s3";
  return Block(
      Message(status),
      std::string("fix that first: the new cluster would stay empty") +
          (has_keys ? std::string(". If the store denies access, ") + kMoveKeysToKeystore : ""));
}

}  // namespace

// Where it was registered by the rollout itself, the cluster file says what it is.
RepositoryView StoredRepository(const Plan& undone) {
  RepositoryView repository = undone.repository;
  if (repository.type.empty()) {
    repository.name = undone.spec.snapshot.repository;
    repository.type = undone.spec.snapshot.type;
    repository.settings = undone.spec.snapshot.settings;
  }
  if (const auto own = OwnRepository(repository, undone.own_repository)) {
    repository.name = undone.own_repository;
    repository.type = own->type;
    repository.settings = own->settings;
  }
  return repository;
}

CheckResult CheckRollbackImages(const Plan& plan, const World& world) {
  return Judge({.id = "B6",
                .title = "Rollback images",
                .not_waivable = "another version cannot use the restored data",
                .repeat = Repeat::kNeverChanges},
               JudgeRollbackImages(plan, world), plan.request);
}

std::optional<CheckResult> CheckRollbackPlugins(const Plan& plan, const World& world) {
  const auto needs_none = [](const PlannedMember& one) { return one.needed_plugins.empty(); };
  if (plan.Reverts() || std::ranges::all_of(plan.members, needs_none)) return std::nullopt;
  return Judge(
      {.id = "P12", .title = "Plugins in the previous image", .repeat = Repeat::kNeverChanges},
      JudgeRollbackPlugins(plan, world), plan.request);
}

CheckResult CheckRestoreRequests(const Plan& plan, const World& world) {
  return Judge({.id = "B7",
                .title = "Restore requests",
                .not_waivable = "the cluster would be left empty",
                .repeat = Repeat::kOnce},
               JudgeRestoreRequests(plan, world), {});
}

}  // namespace drover::rollout
