// Whether each member's container runs and is of the image that its file names. No remedy starts
// anything beside a node that runs: a second one would open the same data.
#include "common/base/printed_commands.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/drain_plan.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/versions/file_downgrade.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

Problem NotRunning(const CheckInput& in, const Match& match) {
  const ServiceView& service = *match.service;
  const std::string where = Place(*match.spec);
  if (in.spec.service) {
    const std::string start = StartCommand(service);
    return ProblemAt(where,
                     "its container " +
                         (service.container ? "is " + service.container->state : "does not exist"),
                     start.empty() ? "first " + StartAsUsual(service)
                                   : "start it first, on " + match.spec->host + ": " + start);
  }
  if (!service.container) {
    return ProblemAt(
        where, "its container does not exist",
        "under members, list the service whose container runs the node (drover cluster discover "
        "finds it). Do not start this service: if the node runs elsewhere, for example in a Swarm "
        "stack (which Drover does not support), a second node would open its data");
  }
  const ContainerView& container = *service.container;
  const std::string what = "its container is " + container.state;
  if (match.node != nullptr) {
    return ProblemAt(where, what + ", and its node runs elsewhere",
                     "under members, list the service whose container runs " + match.node->name);
  }
  return ProblemAt(where, what,
                   "find the cause with docker logs " + container.name + " on " + match.spec->host +
                       ", and get the node to rejoin the cluster first");
}

// A tag that was floating is the version that runs now: a new container is the same again.
bool NamesWhatRuns(const Match& match) {
  const ImageReference file = ParseImage(match.service->image);
  const ImageReference runs = ParseImage(match.service->container->image);
  return match.node != nullptr && file.digest.empty() && file.repository == runs.repository &&
         file.tag == match.node->version &&
         KindOfTag(match.service->container->image, match.node->version) == TagKind::kFloating;
}

Problem OtherImage(const CheckInput& in, const Match& match) {
  const ServiceView& service = *match.service;
  const std::string& runs = service.container->image;
  if (in.request.from_files || in.request.KeepsContainers()) return {};
  if (runs == service.image || FileIsAhead(in.request, service) || NamesWhatRuns(match)) return {};
  const std::string where = Place(*match.spec);
  const ImageEdit* back = match.project->Edit(service.name, runs);
  if (back != nullptr && !back->error.empty()) return ProblemAt(where, back->error, kAsTold);
  if (!in.spec.service && FileNamesOlderVersion(service)) {
    return ProblemAt(where, DescribeFileDowngrade(*match.project, service),
                     FileDowngradeRemedy(service));
  }
  std::string remedy = "change the image in the file back to " + runs +
                       "; if a variable was set only in a shell, add it to " +
                       match.project->working_dir + "/.env. ";
  remedy += in.request.kind == Kind::kRestart
                ? "Restarting with the current file would upgrade the node"
                : "The upgrade itself writes the new image";
  remedy += ". To roll out what the file names: " + printed::UpgradeFromFiles(in.spec.name);
  if (const std::string detour = DetourFromFiles(in, match); !detour.empty()) remedy = detour;
  return ProblemAt(where, "the file says " + service.image + ", the container runs " + runs,
                   remedy);
}

}  // namespace

Problem ContainerProblem(const CheckInput& in, const Match& match) {
  const ServiceView& service = *match.service;
  const std::string where = Place(*match.spec);
  if (!service.error.empty()) return ProblemAt(where, service.error, kAsTold);
  // The upgrade that is adopted stopped it, and its file may name either image.
  const bool stopped = in.request.adopt && match.node == nullptr;
  if (stopped) return DenialProblem(*match.project, where);
  if (!service.container || service.container->state != "running") return NotRunning(in, match);
  if (in.request.companions_only) return {};
  Problem other = OtherImage(in, match);
  if (TargetsImages(in.request)) {
    if (Problem target = FileTargetProblem(in, match); !target.empty()) return target;
  }
  if (in.request.HasTarget() && !in.request.from_files) {
    Problem tag = other.empty() ? TagProblem(in, match) : Problem();
    const ServicePlace place{match.spec->host, match.spec->project, service.name};
    Problem edit = EditProblem(in, place, WantedImage(in.request, service.image));
    Problem& first = tag.empty() || (service.built && !edit.empty()) ? edit : tag;
    if (service.built) first.remedy = BuildRemedy(in, match);
    if (!first.empty()) return first;
  }
  return other.empty() ? DenialProblem(*match.project, where) : other;
}

}  // namespace drover::rollout
