#include "controller/jobs/file_downgrade.h"

#include "controller/driver/await_agent.h"
#include "controller/rollout/planning/versions/file_downgrade.h"

namespace drover::jobs {

std::string ReadFileDowngrade(fleet::Agents& agents, const rollout::ClusterSpec& spec,
                              const rollout::World& reported) {
  static constexpr Millis kLineTimeout{1'500};
  for (const rollout::MemberSpec& node : rollout::FindFileDowngrades(spec, reported)) {
    rollout::ProjectView project = *reported.Host(node.host)->Project(node.project);
    fleet::ProjectQuestion question;
    question.wanted_images[node.service] =
        project.Service(node.service)->container.value_or(rollout::ContainerView()).image;
    const auto fresh = driver::AwaitAgent<rollout::ProjectView>([&](const auto& done) {
      agents.InspectProject(node.host, node.project, question, kLineTimeout, done);
    });
    if (fresh.ok() && fresh->Service(node.service) != nullptr) project = *fresh;
    const rollout::ServiceView& service = *project.Service(node.service);
    if (rollout::FileNamesOlderVersion(service))
      return node.service + " on " + node.host + ": " +
             rollout::DescribeFileDowngrade(project, service);
  }
  return "";
}

}  // namespace drover::jobs
