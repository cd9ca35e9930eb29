#include "controller/api/convert/problems.h"

#include <string>
#include <vector>

#include "controller/rollout/writes/automatic_revert.h"
#include "controller/rollout/writes/planned_copy.h"

namespace drover::api {

void ProblemsToProto(const rollout::Rollout& rollout, const rollout::UpgradeHistory* history,
                     control::v1::Rollout* out) {
  // That revert brings every write back.
  const bool is_handed_over =
      rollout.phase == rollout::Phase::kAborted && FindRevertToFollow(rollout, history);
  for (const std::string& text :
       is_handed_over ? std::vector<std::string>() : DescribeUnkeptWrites(rollout)) {
    control::v1::StackProblem& shown = *out->add_problems();
    shown.set_text(text);
    shown.set_of_writes(true);
  }
  for (const rollout::StackProblem& problem : rollout.stack.problems) {
    control::v1::StackProblem& shown = *out->add_problems();
    shown.set_text(problem.text);
    shown.set_command(problem.command);
    if (!problem.write_target.empty()) shown.set_write_target(problem.write_target);
    if (problem.service.empty()) continue;
    shown.mutable_service()->set_host(problem.host);
    shown.mutable_service()->set_project(problem.project);
    shown.mutable_service()->set_service(problem.service);
  }
}

}  // namespace drover::api
