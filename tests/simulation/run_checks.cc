// What must hold at rests and at the end of a run.
#include <algorithm>
#include <utility>

#include "tests/simulation/run.h"

namespace drover::simulation {

using rollout::Phase;

// Where a host makes no new container, a member whose volume the new image has never opened serves
// again in the one that it had.
void Simulation::CheckFormers() {
  const rollout::Rollout& rollout = Active().rollout();
  const bool rests = rollout.phase == Phase::kPaused || Ended();
  if (!Begun() || !rests || Restored() || scenario_.full_stop || scenario_.undo > 0) return;
  std::string outcome;
  for (const std::string& line : rollout.outcome) outcome += line + "\n";
  for (const auto& each : hosts_) {
    const std::string node = "os-" + std::to_string(each->index() + 1);
    // Its agent was away for too long.
    const bool excused =
        outcome.find(node + " on " + each->name() + " was left as it is") != std::string::npos;
    if (!each->lacks_its_former() || excused) continue;
    promises_.Violated("at rest as " + Name(rollout.phase) + " and " + node +
                       " does not run, although its previous container could: " + outcome);
  }
}

// Without faults nothing is done twice, nothing pauses by itself, and the aim is reached.
void Simulation::CheckUndisturbed() {
  if (Active().rollout().phase != Phase::kSucceeded) {
    promises_.Violated("undisturbed and not SUCCEEDED but " + Name(Active().rollout().phase) +
                       ": " + Active().rollout().reason);
  }
  // The replicas of a single node have no home.
  if (scenario_.members > 1 && !cluster_.Whole()) {
    promises_.Violated("undisturbed and SUCCEEDED before every copy was started again");
  }
  // Behind the last batch there is nothing to pause before; before the last old-major node stops,
  // an operator is asked.
  const bool one_batch = scenario_.restart_one || scenario_.members == 1 || scenario_.full_stop;
  const int pauses = (scenario_.waits_for_approval ? 1 : 0) +
                     (scenario_.pause_after_first && !one_batch ? 1 : 0) +
                     (scenario_.major && !scenario_.full_stop ? 1 : 0);
  if (const int paused = group_ ? pauses_ : resumes_; paused != pauses) {
    promises_.Violated("undisturbed and paused " + std::to_string(paused) + " times");
  }
  bool edited = false;
  for (const auto& each : hosts_) {
    const bool left_alone = scenario_.restart_one && each->index() != 1;
    if (left_alone ? each->changes() == HostChanges{} : ChangedOnce(*each, &edited)) continue;
    promises_.Violated("undisturbed and " + each->name() + " was not changed exactly once");
  }
}

// One edit is that of all who share the file.
bool Simulation::ChangedOnce(const SimHost& host, bool* edited) const {
  const int edits = host.changes().edits;
  const bool no_edit = scenario_.external_files || (scenario_.restart && !scenario_.same_version);
  const int wanted = no_edit || (scenario_.shared && *edited) ? 0 : 1;
  *edited = *edited || edits > 0;
  const bool by_another = scenario_.shared && edits == 0;
  return host.changes() == HostChanges{1, 1, by_another ? 0 : wanted};
}

// Members that share a file: where it names what others run, the outcome says so. One that was
// refused has touched nothing: the rollout before it has said it.
void Simulation::CheckFileIsSaid(const SimHost& host, const std::string& outcome) {
  const bool ahead = host.file_image() != host.Container().image;
  const bool unseen = outcome.find("the cluster does not answer") != std::string::npos;
  const bool refused = Active().rollout().refused != rollout::Refused::kNone;
  // What the other tool does after the last observation cannot be said.
  const bool changes =
      std::ranges::count(scenario_.faults, FaultKind::kFileChanges, &Fault::kind) > 0;
  if (!scenario_.shared || changes || !ahead || unseen || Restored() || refused) return;
  const bool said = outcome.find("the file of " + host.node()) != std::string::npos ||
                    outcome.find(host.node() + " on h1") != std::string::npos;
  if (!said)
    promises_.Violated("ended, and nobody said that the file of " + host.node() + " names " +
                       host.file_image());
}

void Simulation::CheckEnd() {
  const rollout::Rollout& rollout = Active().rollout();
  const std::string state = Name(rollout.phase);
  if (!Ended()) promises_.Violated("the run is over and the rollout is " + state);
  if (scenario_.faults.empty() && scenario_.undo == 0 && !forgot_) CheckUndisturbed();
  if (scenario_.undo > 0) CheckUndo();
  promises_.hooks().CheckEnd(rollout);
  // A controller that runs on beside a newer one, until it is fenced, may freeze after that has
  // ended.
  if (cluster_.settings != promises_.settings_before() && !outlived_) {
    promises_.Violated("6: ended as " + state + " and the settings are not as before");
  }
  if (!cluster_.exclusions.empty() && !outlived_) {
    promises_.Violated("6: ended as " + state + " and a node is excluded from voting");
  }
  if (!cluster_.stopped_policies.empty()) {
    promises_.Violated("6: ended as " + state + " and a policy is still stopped");
  }
  std::string outcome;
  for (const std::string& line : rollout.outcome) outcome += line + "\n";
  if (cluster_.HasRuins() && outcome.find("could not be deleted") == std::string::npos) {
    promises_.Violated("a snapshot that is no backup was left behind, unsaid");
  }
  // One that went on after that end says itself what it has stopped.
  std::string said = outcome;
  if (outlived_) said += (&Active() == &first_ ? *second_ : first_).rollout().reason;
  for (const auto& each : hosts_) {
    const std::string node = "os-" + std::to_string(each->index() + 1);
    CheckFileIsSaid(*each, outcome);
    if (each->stopped_by_verb() && said.find(node) == std::string::npos) {
      promises_.Violated("ended as " + state + " and " + node + " was left stopped, unsaid");
    }
    const SimCompanion* companion = each->companion();
    // Why it could not be helped, and not only that it is old or does not run.
    const std::string name =
        std::string(kCompanionService) + "@" + each->name() + " on " + each->name();
    const bool explained =
        outcome.find(name + " could not be started") != std::string::npos ||
        outcome.find(name + " was left as it is") != std::string::npos ||
        (Restored() && outcome.find(name + " does not run") != std::string::npos);
    if (companion != nullptr && companion->stopped_by_verb() && !outlived_ && !explained) {
      promises_.Violated("ended as " + state + " and " + name + " was left stopped, unsaid");
    }
  }
}

// What SUCCEEDED says, at the moment when it is said: nodes may die afterwards.
void Simulation::CheckSuccess() {
  for (const auto& each : hosts_) {
    if (each->retired()) continue;
    const std::string version = WantedVersion();
    const std::string wanted = WantedImage(version);
    const bool runs = each->Container().image_id ==
                      "sha256:" + version + (scenario_.same_version ? kNewDigest : "");
    const SimCompanion* companion = each->companion();
    // The other controller may be at work on it until it is fenced.
    if (companion != nullptr && !companion->Runs(version) && !outlived_) {
      promises_.Violated("ended as SUCCEEDED and the companion of " + each->name() +
                         " does not run " + version);
    }
    const bool asked = scenario_.restart && (!scenario_.restart_one || each->index() == 1);
    if (asked && !each->made_again()) {
      promises_.Violated("ended as SUCCEEDED and " + each->name() + " was not restarted");
    }
    // Another tool may change its file at any time.
    if ((each->file_image() != wanted && !scenario_.external_files) || !runs) {
      promises_.Violated("ended as SUCCEEDED and " + each->name() + " does not run " + wanted);
    }
  }
}

}  // namespace drover::simulation
