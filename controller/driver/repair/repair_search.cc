#include "controller/driver/repair/repair_search.h"

#include <algorithm>

#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/targets.h"
#include "controller/rollout/planning/safeguards.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/repair/repair_plan.h"
#include "controller/rollout/trial/trial_verdict.h"

namespace drover::driver {
namespace {

using rollout::DiagnosedNode;
using rollout::RepairTarget;

constexpr size_t kMostImagesRead = 10;

class RepairSearch {
 public:
  RepairSearch(fleet::Agents& agents, const rollout::Plan& draft, RepairReport* report)
      : agents_(agents), draft_(draft), report_(*report) {}

  // Empty unless every node that is down starts.
  std::vector<rollout::PlannedMember> TryAll(const RepairTarget& target) {
    std::vector<rollout::PlannedMember> members;
    for (const DiagnosedNode& node : report_.nodes) {
      if (!node.down) continue;
      const auto moved = rollout::PlanStartAfterMove(node, target);
      if (moved && !draft_.request.restored) {
        members.push_back(*moved);
        continue;
      }
      const StatusOr<rollout::ProjectView> project = FindImage(node, target);
      if (!project.ok()) {
        report_.Advise({"Drover cannot give " + node.name + " OpenSearch " +
                        target.version.ToString() + ": " + Message(project.status())});
        return {};
      }
      members.push_back(rollout::PlanRepairOf(node, target, *project));
      if (const DiagnosedNode* newer = NewerSharer(members.back(), target)) {
        report_.Advise({"To start " + node.name + " on " + target.version.ToString() +
                        ", give it an image line of its own: it shares one with " + newer->name +
                        ", whose data is newer."});
        return {};
      }
      const rollout::Verdict tried = Try(node, target, members.back().to_image);
      // A real start of the data's own version risks nothing.
      const bool is_harmless = target.rebuilds || node.data_version == target.version;
      if (tried == rollout::Verdict::kBlock || (tried != rollout::Verdict::kPass && !is_harmless))
        return {};
      members.back().recreates =
          tried == rollout::Verdict::kPass && rollout::MayRecreate(node, draft_.request);
    }
    return members;
  }

  // Pulls the image if the host lacks it.
  StatusOr<rollout::ProjectView> Inspect(const DiagnosedNode& node, const std::string& image,
                                         bool rebuilds) {
    fleet::ProjectQuestion question;
    question.images = {image};
    question.image_paths = rollout::VersionPatterns("");
    question.pull_images = true;
    question.verbs = {"PullImage", "StopService", "UpService",
                      rebuilds ? "SetAsideVolume" : "CopyVolume"};
    if (image != node.service.image) {
      question.verbs.emplace_back("SetImage");
      question.wanted_images[node.member.service] = image;
    }
    DROVER_ASSIGN_OR_RETURN(rollout::ProjectView project,
                            AwaitAgent<rollout::ProjectView>([&](const auto& done) {
                              agents_.InspectProject(node.member.host, node.member.project,
                                                     question, kPullAndReadTimeout, done);
                            }));
    if (project.images.empty()) return FailedPrecondition(project.error);
    if (!project.denials.empty()) return FailedPrecondition(Joined(project.denials, "; "));
    if (const rollout::ImageView& view = project.images.front(); !view.present)
      return FailedPrecondition(view.error + view.not_found);
    const rollout::ImageEdit* edit = project.Edit(node.member.service, image);
    if (edit != nullptr && !edit->error.empty()) return FailedPrecondition(edit->error);
    return project;
  }

 private:
  // A node that the same edit would give an image that cannot open its data; null if none.
  [[nodiscard]] const DiagnosedNode* NewerSharer(const rollout::PlannedMember& edited,
                                                 const RepairTarget& target) const {
    for (const DiagnosedNode& node : report_.nodes) {
      if (node.member.host == edited.host && node.member.project == edited.project &&
          std::ranges::count(edited.along, node.member.service) > 0 &&
          node.data_version > target.version)
        return &node;
    }
    return nullptr;
  }

  StatusOr<rollout::ProjectView> InspectFor(const DiagnosedNode& node, const std::string& image,
                                            const RepairTarget& target) {
    StatusOr<rollout::ProjectView> project = Inspect(node, image, target.rebuilds);
    if (!project.ok() || rollout::VersionInImage(project->images.front()) == target.version)
      return project;
    return FailedPrecondition(image + " does not contain that version");
  }

  // The image in the files, the version as a tag, then the host's other tags: a vendor's are not
  // OpenSearch versions.
  StatusOr<rollout::ProjectView> FindImage(const DiagnosedNode& node, const RepairTarget& target) {
    if (const auto& restored = draft_.request.restored;
        restored && restored->images.contains(node.member.service))
      return InspectFor(node, restored->images.at(node.member.service), target);
    if (!draft_.request.image.empty() && !target.rebuilds)
      return InspectFor(node, draft_.request.image, target);
    const std::string& named = node.service.image;
    const std::string exact = rollout::WithTag(named, target.version.ToString());
    if (node.image_version == target.version || named == exact)
      return InspectFor(node, named, target);
    if (node.service.built)
      return FailedPrecondition(
          "its image is built here; set that version in its Dockerfile, and build it");
    if (draft_.spec.external_files)
      return FailedPrecondition("it does not edit your files; set that version in " +
                                node.LocationOf("image"));
    StatusOr<rollout::ProjectView> found = InspectFor(node, exact, target);
    if (found.ok()) return found;
    std::vector<std::string> tags =
        AwaitAgent<fleet::ImageTags>([&](const auto& done) {
          agents_.ListTags(node.member.host, rollout::ParseImage(named).repository, true,
                           kListTagsTimeout, done);
        })
            .value_or(fleet::ImageTags())
            .tags;
    tags.resize(std::min(tags.size(), kMostImagesRead));
    for (const std::string& tag : tags) {
      if (auto other = InspectFor(node, rollout::WithTag(named, tag), target); other.ok())
        return other;
    }
    return found;
  }

  rollout::Verdict Try(const DiagnosedNode& node, const RepairTarget& target,
                       const std::string& image) {
    if (draft_.request.Waives(rollout::kTrialCheck)) return rollout::Verdict::kWaived;
    const rollout::TrialStart trial{.service = node.member.service,
                                    .image = image == node.service.image ? "" : image,
                                    .data_paths = {node.facts().data_path},
                                    .empty_data = target.rebuilds,
                                    .timeout = draft_.spec.rules.join_timeout};
    auto end = AwaitAgent<rollout::OperationEnd>([&](const auto& done) {
      agents_.TryStart(node.member.host, node.member.project, trial, done);
    });
    const rollout::StartCheck result = end.ok()
                                           ? rollout::JudgeTrial(*end, {.is_running = false})
                                           : rollout::StartCheck{.evidence = Message(end.status())};
    report_.trials.push_back({node.name, target.version.ToString(), result});
    if (result.verdict == rollout::Verdict::kBlock) {
      if (const auto advice = rollout::AdviceForExit(node, end->trial)) report_.Advise(*advice);
    }
    return result.verdict;
  }

  fleet::Agents& agents_;
  const rollout::Plan& draft_;
  RepairReport& report_;
};

// True if it has made the plan.
bool PlanIfAllStart(fleet::Agents& agents, rollout::Plan plan, const rollout::World& world,
                    const RepairTarget& target, const rollout::Version& final_version,
                    RepairReport* report) {
  plan.members = RepairSearch(agents, plan, report).TryAll(target);
  if (plan.members.empty()) return false;
  rollout::CompleteRepairPlan(report->nodes, target, world, &plan);
  report->afterwards = rollout::AdviceAfterRepair(report->nodes, world, final_version.ToString());
  report->plan = std::move(plan);
  return true;
}

}  // namespace

Status SearchRepair(fleet::Agents& agents, const rollout::Plan& draft, const rollout::World& world,
                    const std::optional<rollout::Version>& upgrade, RepairReport* report) {
  RepairSearch search(agents, draft, report);
  const bool keeps_version = rollout::KeepsOwnVersion(report->nodes, upgrade, draft.request);
  for (const DiagnosedNode& node : report->nodes) {
    if (!upgrade || node.service.built || draft.spec.external_files) continue;
    if (!node.down && keeps_version) continue;
    if (node.data_version > upgrade) {
      return FailedPrecondition(node.facts().version + " has written the data of " + node.name +
                                ", and OpenSearch cannot be downgraded to " + upgrade->ToString());
    }
    if (!draft.request.image.empty()) continue;
    DROVER_RETURN_IF_ERROR(
        search.Inspect(node, rollout::WithTag(node.service.image, upgrade->ToString()), false)
            .status());
  }
  for (const RepairTarget& target :
       rollout::RepairTargets(report->nodes, draft.spec, world, upgrade, draft.request)) {
    const rollout::Version final_version = upgrade.value_or(target.version);
    if (PlanIfAllStart(agents, draft, world, target, final_version, report)) break;
    if (target.rebuilds || !draft.request.image.empty() || draft.spec.external_files) continue;
    rollout::Plan other = draft;
    other.request.image = rollout::ImageOfRunningNodes(report->nodes, target.version);
    if (!other.request.image.empty() &&
        PlanIfAllStart(agents, other, world, target, final_version, report))
      break;
  }
  return OkStatus();
}

void TryTargetOfUpgrade(fleet::Agents& agents, rollout::Plan draft, const rollout::World& world,
                        const rollout::PlanRequest& request, RepairReport* report) {
  const std::vector<DiagnosedNode>& nodes = report->nodes;
  if (report->plan || report->trials.empty() ||
      (request.final_version.empty() && request.image_pattern.empty()))
    return;
  rollout::PlanRequest upgrade;
  upgrade.cluster = request.cluster;
  upgrade.to_version = request.final_version;
  upgrade.image = request.image_pattern;
  upgrade.waivers = request.waivers;
  const StatusOr<ExactTarget> exact =
      MakeTargetExact(agents, upgrade, draft.spec,
                      ReportedWorld(agents, draft.spec, nodes.front().facts().version));
  if (!exact.ok())
    return report->Advise(
        {"Drover cannot try the target of the upgrade: " + Message(exact.status())});
  const std::string& version = exact->request.to_version;
  const std::optional<rollout::Version> target = rollout::ParseVersion(version);
  const bool was_tried = upgrade.image.empty() &&
                         std::ranges::count(report->trials, version, &RepairTrial::version) > 0;
  // While the others serve every shard, a node on a newer patch can be rebuilt from them.
  std::vector<DiagnosedNode> upgraded = nodes;
  if (const auto others = rollout::LowestVersion(world.cluster);
      others && target && IsSameMinor(*others, *target) && rollout::ServesEveryShard(world))
    std::erase_if(upgraded, std::not_fn(&DiagnosedNode::down));
  if (!target || was_tried ||
      !rollout::MayUpgradeInRepair(upgraded, draft.spec, world, *target, draft.request))
    return;
  draft.request.image = FillVersion(exact->request.image, version);
  PlanIfAllStart(agents, draft, world, {*target}, *target, report);
}

}  // namespace drover::driver
