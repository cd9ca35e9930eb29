#include "controller/rollout/route/image_choice.h"

#include <algorithm>

#include "common/health/node_verdict.h"
#include "controller/rollout/holds.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/route/next_request.h"
#include "controller/rollout/route/same_request.h"

namespace drover::rollout {

bool HasFailedOnUpgrade(const Situation& s, const NodeSituation& node) {
  return node.is_down && node.image == node.file_image && s.UpgradeFailedOn(node);
}

std::string WorkingImage(const Situation& s, const PlanRequest& request) {
  const std::optional<Version> wanted = ParseVersion(request.to_version);
  if (!wanted || request.kind != Kind::kUpgrade || request.from_files) return "";
  const auto works_on_it = [&request](const NodeSituation& node) {
    return node.image == request.image && !node.is_down && !node.has_crashed &&
           node.progress != nullptr && node.progress->step == MemberStep::kDone;
  };
  const auto has_failed_by_itself = [](const NodeSituation& node) {
    return node.has_failed || (node.progress != nullptr && node.progress->failure &&
                               node.progress->failure->cause != health::Cause::kNone);
  };
  // The pause has another cause then, such as the very image that the owner has put there.
  if (std::ranges::any_of(s.nodes, works_on_it) &&
      std::ranges::none_of(s.nodes, has_failed_by_itself))
    return "";
  for (const NodeSituation& node : s.nodes) {
    const auto tag = ParseVersionTag(node.image);
    if (!tag || tag->version != wanted || node.version != wanted || node.has_failed ||
        node.has_crashed || node.image != node.file_image)
      continue;
    if (node.planned == nullptr
            ? request.image.empty() && !tag->suffix.empty() && s.Oldest() != s.Newest()
            : Fulfills(*s.open, request) && HasHold(*s.open, PauseCause::kFailure) &&
                  !HasPlannedImages(node))
      return node.image;
  }
  return "";
}

std::string ImageForNewest(const Situation& s) {
  const auto has_suffix = [](const NodeSituation& node) {
    const auto tag = ParseVersionTag(node.file_image);
    return tag && !tag->suffix.empty();
  };
  const auto has_newest = [&s](const NodeSituation& node) {
    const auto tag = ParseVersionTag(node.image);
    return tag && tag->version == s.Newest() && !node.has_failed && !node.has_crashed;
  };
  const auto newest = std::ranges::find_if(s.nodes, has_newest);
  return newest != s.nodes.end() && std::ranges::any_of(s.nodes, has_suffix) ? newest->image : "";
}

std::string Replacement(const Situation& s, const PlanRequest& request,
                        const std::vector<const NodeSituation*>& down) {
  const std::optional<Version> wanted = ParseVersion(request.to_version);
  const std::optional<Version> newest = s.Newest();
  const std::optional<Version> target = request.kind == Kind::kRestart ? newest : wanted;
  if (!newest || !target || request.from_files || !IsSameMinor(*newest, *target)) return "";
  const bool has_failed = std::ranges::any_of(down, [&](const NodeSituation* node) {
    const bool was_stopped_after_fault = node->progress != nullptr && node->progress->failure &&
                                         health::IsFaultOfContainer(node->progress->failure->cause);
    return node->version == newest &&
           (node->has_failed || was_stopped_after_fault || HasFailedOnUpgrade(s, *node));
  });
  const bool is_upgraded = s.upgrade != nullptr || newest != s.Oldest();
  if (target != newest && !(has_failed && is_upgraded)) return "";
  if (!request.image.empty() || target == newest) return request.image;
  return WithTag(down.front()->file_image, request.to_version);
}

std::string OtherBuild(const Situation& s, const Rollout& rollout) {
  std::optional<PlanRequest> request = RequestToContinue(*rollout.plan);
  if (!request || rollout.plan->undo || request->from_files ||
      std::ranges::none_of(s.nodes, &NodeSituation::has_failed))
    return "";
  request->image = "IMAGE";
  return " To try another build: " + CommandFor(*request);
}

}  // namespace drover::rollout
