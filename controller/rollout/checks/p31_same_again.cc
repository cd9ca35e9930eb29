#include <algorithm>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/checks/recreate.h"
#include "controller/rollout/planning/drain_plan.h"

namespace drover::rollout {
namespace {

std::vector<std::string> PathsOf(const Match& match) {
  return match.node == nullptr ? std::vector<std::string>() : DataPaths(*match.node);
}

bool IsUnmountedNext(const ServiceView& service, const std::string& at) {
  return std::ranges::any_of(service.differences, [&](const Difference& difference) {
    return difference.kind == DifferenceKind::kMount && difference.name == at &&
           difference.next.empty();
  });
}

// Taking the mount away is right only where the node's data is not on it.
std::string UncoverRemedy(const Match& match, const std::string& at, bool program) {
  const std::vector<std::string> paths = PathsOf(match);
  const auto data = std::find_if(paths.begin(), paths.end(),
                                 [&at](const std::string& path) { return Covers(at, path); });
  const MountView* mount =
      data == paths.end() ? nullptr : MountOf(*match.service->container, *data);
  if (mount == nullptr || mount->destination != at) {
    return "remove the mount at " + at + " from the Compose file: the new image contains " +
           (program ? "the program" : "the plugins");
  }
  return "that mount also holds the node's data (" + *data +
         "): stop the node, copy the data to a separate volume mounted at that path, and only then "
         "remove the mount at " +
         at + " from the Compose file";
}

// A mount over what the new image brings: program or plugins would stay those of the old one.
Problem HiddenProgram(const CheckInput& in, const Match& match) {
  if (!in.request.HasTarget()) return {};
  for (const MountView& mount : match.service->container->mounts) {
    const std::string& at = mount.destination;
    const bool program = HidesProgram(at);
    if ((!program && at != PluginFolder()) || IsUnmountedNext(*match.service, at)) continue;
    return {(mount.type == "volume" ? "the volume " + mount.name : mount.source) +
                " is mounted over " + at + ", so the old " + (program ? "program" : "plugins") +
                " would run with the new image",
            UncoverRemedy(match, at, program)};
  }
  return {};
}

Problem SeveralContainers(const Match& match) {
  if (match.service->containers <= 1) return {};
  return {"it has " + std::to_string(match.service->containers) +
              " containers, which would be replaced by one",
          "define a separate service and data directory for each node in the Compose file"};
}

constexpr char kFinalHarm[] =
    "the node would restart without its data or its network, or with an unplanned version";
constexpr size_t kMostDifferences = 30;

// Nothing in a container is lost by a start, but Docker resolves the paths of its mounts again.
void JudgeKeptContainer(const CheckInput& in, Match match, const std::vector<std::string>& data,
                        RecreateFindings* found) {
  if (match.service->containers > 1) {
    found->harms.push_back(
        ProblemAt(Place(*match.spec), "it has several containers, and only one would start again",
                  "define a separate service for each container in the Compose file"));
  }
  ServiceView service = *match.service;
  std::erase_if(service.differences,
                [](const Difference& one) { return one.kind != DifferenceKind::kMount; });
  match.service = &service;
  RecreateFindings all;
  JudgeDifferences(in, match, data, &all);
  found->harms.insert(found->harms.end(), all.harms.begin(), all.harms.end());
  found->changes.insert(found->changes.end(), all.unknown.begin(), all.unknown.end());
}

// `data` is empty for a container that is not an OpenSearch node.
void LookAtContainer(const CheckInput& in, const Match& match, const std::vector<std::string>& data,
                     RecreateFindings* found) {
  if (match.service == nullptr)
    return found->unknown.push_back({match.problem, "fix that and check again"});
  if (!match.service->container) return;  // there is nothing to lose
  if (in.request.KeepsContainers()) return JudgeKeptContainer(in, match, data, found);
  for (const Problem& problem : {SeveralContainers(match), HiddenProgram(in, match)}) {
    if (problem.empty() || data.empty()) continue;
    found->harms.push_back(ProblemAt(Place(*match.spec), problem.what, problem.remedy));
  }
  JudgeDifferences(in, match, data, found);
  const std::string& variable = match.service->image_variable;
  if (variable.empty()) return;
  const std::string where = Place(*match.spec), what = "only a shell sets its tag, " + variable;
  const std::string move = "move it from your shell to " + match.project->working_dir + "/.env";
  if (in.request.from_files) {
    found->harms.push_back(ProblemAt(where, what + ", so its files name no image", move));
  } else if (in.request.HasTarget()) {
    found->changes.push_back(
        ProblemAt(where, what + ", so Drover writes the new tag in place of the variable",
                  "to keep the variable, " + move));
  }
}

void LookAtService(const CheckInput& in, const MemberSpec& place,
                   const std::vector<std::string>& data, RecreateFindings* found) {
  ClusterSpec one;
  one.members = {place};
  LookAtContainer(in, MatchMembers(one, in.world).front(), data, found);
}

// Everything is listed, the worst first: a waiver must not hide the rest.
Finding Summarize(const PlanRequest& request, const RecreateFindings& found) {
  std::vector<Problem> evidence;
  std::vector<std::string> remedies;

  for (const auto* problems : {&found.harms, &found.losses, &found.unknown, &found.changes}) {
    for (const Problem& problem : *problems) {
      evidence.push_back(problem);
      if (evidence.size() > kMostDifferences || std::ranges::count(remedies, problem.remedy) > 0)
        continue;
      remedies.push_back(problem.remedy);
    }
  }
  const std::string remedy = Joined(remedies, "; ");
  const std::string all = Join(MergeEqualFindings(evidence), kMostDifferences);
  if (!found.harms.empty()) return Block(all, remedy, kFinalHarm);
  if (!found.losses.empty())
    return Block(all, remedy + "; or accept the loss: --waive P31 --reason TEXT");
  if (!found.unknown.empty()) return NotChecked(all, remedy);
  if (!found.changes.empty()) {
    Finding finding = Warn(all, remedy);
    finding.problems = found.changes;
    return finding;
  }
  if (request.KeepsContainers())
    return Pass("the same containers start again, on the same data directories");
  return Pass(
      "a dry run of Compose matches each container's configuration, networks and mounts, and no "
      "file in a writable layer would be lost outside the data path (see P15)");
}

Finding RunP31(const CheckInput& in) {
  RecreateFindings found;
  const std::vector<std::string>& asked = in.request.members;
  for (const Match& match : in.matches) {
    if (in.request.companions_only) break;
    if (!asked.empty() && std::ranges::count(asked, match.Name()) == 0) continue;
    const bool is_node = !in.spec.service && match.service != nullptr;
    LookAtContainer(in, match,
                    is_node ? DataPaths(*match.service, match.node) : std::vector<std::string>(),
                    &found);
  }
  for (const CompanionSpec& companion : in.spec.companions) {
    if (!in.request.MovesCompanions()) break;
    LookAtService(in, {companion.host, companion.project, companion.service, ""}, {}, &found);
  }
  return Summarize(in.request, found);
}

}  // namespace

Check P31() {
  return {.id = "P31",
          .title = "Container configuration drift",
          .asks =
              "each container's whole configuration, networks, mounted directories and writable "
              "layer, against a dry run of Compose with the edited files",
          .needs_cluster = false,
          .of_services = true,
          .protects_data = true,
          .repeat = Repeat::kAfterDelay,
          .run = &RunP31};
}

CheckResult CheckRecreated(const Plan& plan, const World& world) {
  const std::vector<Match> none;
  const CheckInput in{plan.request, plan.spec, world, none};
  RecreateFindings found;
  for (const PlannedMember& member : plan.members) {
    std::vector<std::string> data = member.more_data_paths;
    if (!member.data_path.empty()) data.push_back(member.data_path);
    LookAtService(in, {member.host, member.project, member.service, ""}, data, &found);
  }
  for (const PlannedMember& companion : plan.companions) {
    RecreateFindings own;
    LookAtService(in, {companion.host, companion.project, companion.service, ""}, {}, &own);
    for (const auto* problems : {&own.harms, &own.losses}) {
      found.losses.insert(found.losses.end(), problems->begin(), problems->end());
    }
    // A companion that cannot be inspected does not hold up the rollback of a cluster.
    for (const auto* problems : {&own.unknown, &own.changes}) {
      found.changes.insert(found.changes.end(), problems->begin(), problems->end());
    }
  }
  return Judge(P31(), Summarize(plan.request, found), plan.request);
}

}  // namespace drover::rollout
