#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {

Problem CompanionProblem(const CheckInput& in, const CompanionSpec& companion) {
  const ServicePlace place{companion.host, companion.project, companion.service};
  const std::string where = "companion " + place.Text();
  const HostView* host = in.world.Host(companion.host);
  if (host == nullptr || !host->known || !host->connected) {
    return ProblemAt(where, "its host's agent is not connected", JoinAgent(companion.host));
  }
  const ProjectView* project = in.world.Project(companion.host, companion.project);
  if (project == nullptr || !project->error.empty()) {
    return ProblemAt(where,
                     (project == nullptr ? "the host reports no such project" : project->error),
                     "correct the Compose file, or companions in the cluster file");
  }
  const ServiceView* service = project->Service(companion.service);
  if (service == nullptr) {
    return ProblemAt(where, "the project has no such service",
                     "correct companions in the cluster file");
  }
  if (!service->error.empty()) return ProblemAt(where, service->error, kAsTold);
  Problem problem = in.request.from_files
                        ? LocalImageProblem(*host, *project, *service)
                        : EditProblem(in, place, WantedImage(in.request, companion, service));
  return problem.empty() ? DenialProblem(*project, where) : problem;
}

}  // namespace drover::rollout
