#include "controller/rollout/phases/closing.h"
#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/snapshotting.h"
#include "controller/rollout/repair/restored_backup.h"
#include "controller/rollout/rollback/newer_data.h"
#include "controller/rollout/rollback/revert_plan.h"
#include "controller/rollout/rollback/rollback.h"

namespace drover::rollout {
namespace {

// Then only the nodes' start may be left.
bool HasRestoredEveryVolume(const Rollout& rollback) {
  if (rollback.plan->undo->tier != 2) return false;
  for (size_t i = 0; i < rollback.members.size(); ++i) {
    if (AwaitsReplacement(rollback.plan->members[i], rollback.members[i])) return false;
  }
  return true;
}

std::vector<std::string> RequestsLeft(const Rollout& rollout) {
  std::vector<std::string> requests;
  Settings settings = rollout.cleanup.SettingsToRestore();
  for (const RecordedSetting& setting : rollout.cleanup.settings()) {
    // A request whose answer was lost can take effect after the setting was restored.
    if (setting.ours && rollout.settle_until) settings[setting.name] = setting.before;
  }
  auto [persistent, transient] = ByKind(settings);
  for (const auto& lost : rollout.cleanup.LostTransient()) transient.insert(lost);
  if (!persistent.empty()) requests.push_back(PutClusterSettings("persistent", persistent));
  if (!transient.empty()) requests.push_back(PutClusterSettings("transient", transient));
  if (rollout.cleanup.HasExclusions()) {
    requests.emplace_back("DELETE _cluster/voting_config_exclusions?wait_for_removal=false");
  }
  for (const std::string& policy : rollout.cleanup.policies()) {
    if (rollout.cleanup.policies_stopped() || rollout.settle_until) {
      requests.push_back("POST _plugins/_sm/policies/" + UrlWord(policy) + "/_start");
    }
  }
  const Plan& plan = *rollout.plan;
  if (rollout.snapshot.started_at && !rollout.snapshot_done) {
    const DeleteSnapshot removal = SnapshotRemoval(rollout);
    requests.push_back("DELETE _snapshot/" + UrlWord(removal.repository) + "/" +
                       UrlWord(removal.name));
    if (removal.with_repository)
      requests.push_back("DELETE _snapshot/" + UrlWord(removal.repository));
  }
  if (!plan.undo || plan.undo->tier != 3 || !NewImageRan(rollout) ||
      rollout.finishing.metadata_restored) {
    return requests;
  }
  const Inventory expected = ExpectedInventory(rollout);
  for (const RepositorySpec& one : expected.repositories) {
    requests.push_back(
        PutRepository(one.repository, one.type, {one.settings.begin(), one.settings.end()}));
  }
  return requests;
}

}  // namespace

std::string ContainerLeft(const PlannedMember& planned, const MemberState& m) {
  const std::string who = planned.name + " on " + planned.host;
  const std::string image = NeedsTargetImage(m) ? planned.to_image : planned.from_image;
  const std::string up = "run with the directory and variables of project " + planned.project +
                         ": docker compose up -d --no-deps " + planned.service;
  if (m.node.volume_changed() && m.aside.empty()) {
    return who + ": its data may be partly moved to .drover-kept; do not start it by hand";
  }
  if (m.failure && m.failure->other_data) {
    return who + ": make its mount lead to the original data before you start it";
  }
  if (m.closed && !HasNewerData(m)) {
    return who + " is closed to clients. To open it with the data that it has, " + up;
  }
  if (m.node.stopped()) {
    return who + " may be down: check that its Compose file names " + image + ", then " + up;
  }
  const bool edited = !m.NewImageRan() && m.step != MemberStep::kDone &&
                      (m.node.file_uncertain() || !m.set_image.empty());
  return edited ? who + ": check that its Compose file names " + image : "";
}

std::vector<std::string> CleanupLeft(const Rollout& rollout) {
  std::vector<std::string> lines;
  const Plan& plan = *rollout.plan;
  for (const Outstanding& one : rollout.outstanding) {
    const auto* start = std::get_if<StartOperation>(&one.action);
    if (start == nullptr) continue;
    lines.push_back(OperationInWords(start->order.verb) + " on " + start->order.host +
                    " may still run, until " + FormatTime(start->order.deadline));
  }
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    lines.push_back(ContainerLeft(plan.members[i], rollout.members[i]));
  }
  for (size_t i = 0; i < rollout.companions.size(); ++i) {
    lines.push_back(ContainerLeft(plan.companions[i], rollout.companions[i]));
  }
  lines.push_back(DescribeSavedWritesLeft(rollout, nullptr));
  std::erase(lines, "");
  if (const std::vector<std::string> requests = RequestsLeft(rollout); !requests.empty()) {
    const std::string uuid = IdentityOf(rollout).uuid;
    lines.push_back("send these requests to " + plan.spec.name +
                    (uuid.empty() ? "" : ", if GET / shows cluster_uuid " + uuid) + ":");
    lines.insert(lines.end(), requests.begin(), requests.end());
    if (const std::string how = HowToSend(plan.spec, {}, Joined(requests, "\n")); !how.empty())
      lines.push_back(how);
  }
  if (lines.empty())
    lines.emplace_back("the rollout has no setting to restore and no node to start");
  lines.emplace_back("not compared: the cluster was not contacted");
  return lines;
}

std::vector<StackProblem> ProblemsLeft(const Rollout& rollout) {
  if (SharesRepositories(rollout))
    return {
        {"this copy can write to the snapshot repositories of the original cluster: "
         "unregister them here, or keep the nodes stopped"}};
  if (!HasReplacedData(rollout) || HasRestoredEveryVolume(rollout)) return rollout.stack.problems;
  return {
      {"the rollback has replaced data and is not finished, so indexes may be missing. To "
       "finish it: " +
       printed::Rollback(rollout.plan->spec.name) +
       (IsRevertible(rollout)
            ? "; to get the retained data back: " + printed::Revert(rollout.id.str())
            : "")}};
}

}  // namespace drover::rollout
