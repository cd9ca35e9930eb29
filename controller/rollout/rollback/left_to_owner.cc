#include "controller/rollout/rollback/left_to_owner.h"

#include <algorithm>
#include <functional>
#include <set>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/planning/versions/dashboards.h"

namespace drover::rollout {
namespace {

struct LeftToOwner {
  std::vector<Problem> broken;  // until the owner acts
  std::vector<Problem> others;
};

// The rollback moves the tag of the built image, and the next build would move it again.
void AddDockerfiles(const Plan& plan, const World& world, std::vector<Problem>* left) {
  std::set<std::string> places;
  for (const auto* planned : {&plan.members, &plan.companions}) {
    for (const PlannedMember& one : *planned) {
      const ServiceView* service = world.Service(one.host, one.project, one.service);
      if (service == nullptr || !service->built) continue;
      places.insert(one.service + " in " + world.Project(one.host, one.project)->working_dir +
                    " on " + one.host);
    }
  }
  if (places.empty()) return;
  left->push_back({"Drover does not edit the Dockerfile of " + Join({places.begin(), places.end()}),
                   HowToRebuild(plan.Target()) +
                       " before the next build, which would otherwise change the version again"});
}

// `stays` says whether a service keeps the container that `world` shows.
LeftToOwner FindLeftToOwner(const Plan& plan, const World& world,
                            const std::function<bool(const Application&)>& stays) {
  LeftToOwner left;
  const std::optional<Version> target = ParseVersion(plan.Target());
  if (!target || plan.members.empty() || plan.OfService()) return left;
  std::vector<Application> applications = ApplicationsOf(plan.spec, world);
  std::erase_if(applications, std::not_fn(stays));
  left.others = MustFollow(applications, plan.members.front().to_image);
  if (plan.undo) AddDockerfiles(plan, world, &left.others);
  const PlanRequest& request = plan.request;
  const bool is_last_hop =
      request.final_version.empty() || request.final_version == request.to_version;
  if (!plan.undo && !(plan.ChangesVersion() && is_last_hop)) return left;
  for (const IncompatibleDashboards& one : FindIncompatibleDashboards(plan.spec, world, *target)) {
    if (!stays(one.service)) continue;
    (one.is_broken ? left.broken : left.others)
        .push_back({one.service.service + " on " + one.service.host + " stays on " + one.runs,
                    (one.is_ours ? "" : "if it calls this cluster, ") + one.remedy});
  }
  return left;
}

}  // namespace

std::optional<CheckResult> CheckLeftToOwner(const Plan& plan, const World& world) {
  LeftToOwner left = FindLeftToOwner(plan, world, [&plan](const Application& one) {
    return std::ranges::none_of(plan.companions, [&one](const PlannedMember& planned) {
      return planned.host == one.host && planned.project == one.project &&
             planned.service == one.service;
    });
  });
  left.broken.insert(left.broken.end(), left.others.begin(), left.others.end());
  if (left.broken.empty()) return std::nullopt;
  return Judge({.id = "B11", .title = "Other services and files", .repeat = Repeat::kOnce},
               WarnOf(left.broken), {});
}

void ReportLeftToOwner(Engine& e, const World& world) {
  if (!e.plan().ChangesImages() || e.plan().request.repair) return;
  const LeftToOwner left =
      FindLeftToOwner(e.plan(), world, [](const Application&) { return true; });
  for (const Problem& one : left.broken)
    e.r().stack.problems.push_back({one.what + "; " + one.remedy});
  for (const Problem& one : left.others) e.r().outcome.push_back(one.what + "; " + one.remedy);
  // What it has found does its harm only now.
  for (const CheckResult& check : e.plan().checks) {
    if (check.id == "P11" && check.verdict == Verdict::kWaived)
      e.r().outcome.push_back("P11 was waived: " + check.evidence + "; " + check.remedy);
  }
}

}  // namespace drover::rollout
