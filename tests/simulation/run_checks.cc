// What must hold at rests and at the end of a run.
#include <algorithm>
#include <string_view>
#include <utility>

#include "controller/rollout/writes/closed_start.h"
#include "tests/simulation/run.h"

namespace drover::simulation {

using rollout::Phase;

namespace {

std::string OutcomeText(const rollout::Rollout& rollout) {
  std::string text;
  for (const std::string& line : rollout.outcome) text += line + "\n";
  for (const rollout::StackProblem& problem : rollout.stack.problems) text += problem.text + "\n";
  return text;
}

// As whole words: "os-1" is not mentioned by "os-10" or "r/os-1/stop".
bool Mentions(const std::string& text, const std::string& words) {
  const std::string padded = " " + text + " ";
  const auto separates = [](char c) {
    return std::string_view(" \n,:;()").find(c) != std::string_view::npos;
  };
  for (size_t at = padded.find(words); at != std::string::npos; at = padded.find(words, at + 1)) {
    if (separates(padded[at - 1]) && separates(padded[at + words.size()])) return true;
  }
  return false;
}

}  // namespace

// For long enough to give up. A pause does so sooner, because a resume tries again.
bool Simulation::HostWasUnavailable(const SimHost& host, Time since) {
  return promises_.host_outages(host.index())
      .Lasted(Ended() ? kHostOutage : kThreeTries, since,
              Active().rollout().ended_at.value_or(schedule_.now()));
}

// During the cleanup of the rollout that has ended.
bool Simulation::ClusterWasUnavailable() {
  const Time end = Active().rollout().ended_at.value_or(schedule_.now());
  return promises_.cluster_outages().Lasted(kThreeTries, promises_.restoring_since(), end);
}

bool Simulation::MayStayStopped(const SimHost& host) {
  // In a pause, an earlier outage may have hidden whether the new image has run.
  const Time restoring = promises_.restoring_since();
  const Time since = Ended() ? restoring : std::min(restoring, host.stopped_at());
  const auto may_be_upgraded = [&](const auto& other) {
    return !other->has_its_former() || HostWasUnavailable(*other, since);
  };
  const bool between_versions =
      scenario_.undo > 1 || (scenario_.full_stop && std::ranges::any_of(hosts_, may_be_upgraded));
  return promises_.Exempt(Exemption::kNodeHostUnavailable, HostWasUnavailable(host, since)) ||
         promises_.Exempt(Exemption::kNodeStartFailed,
                          !host.has_its_former() && host.failed_at() >= restoring) ||
         promises_.Exempt(Exemption::kNodeBetweenVersions, between_versions) ||
         promises_.Exempt(Exemption::kNodeTwoControllers,
                          promises_.MayBeUnknown(host.stopped_at()));
}

// In a pause, after another container has run. A rollback has replaced the data.
bool Simulation::MayStayFailed(const SimHost& host) {
  return promises_.Exempt(Exemption::kNodeReturnUnsafe,
                          host.IsReturnUnsafe() || scenario_.undo > 0) ||
         promises_.Exempt(Exemption::kNodeReturnImpossible, host.IsReturnImpossible());
}

// A rollout that has ended has started every node that it stopped. A pause has started those whose
// previous container can serve, or can be made to.
void Simulation::CheckStoppedNodes() {
  const rollout::Rollout& rollout = Active().rollout();
  if (!Begun() || (rollout.phase != Phase::kPaused && !Ended())) return;
  for (const auto& each : hosts_) {
    if (!each->stopped_by_verb() || scenario_.Repairs()) continue;  // those did not serve before
    if (!Ended() && !each->has_its_former() && MayStayFailed(*each)) continue;
    if (MayStayStopped(*each)) continue;
    promises_.Violated(Name(rollout.phase) + " and " + each->node() +
                       " is stopped, although it could be started: " + rollout.reason + "\n" +
                       OutcomeText(rollout));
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
    // The run ends with the rollout, which does not wait for the last releases.
    const bool had_time = schedule_.now() - each->Container().started_at > Millis(15'000);
    if (had_time && each->has_return_backup() && !scenario_.restart && !group_)
      promises_.Violated("undisturbed and the backup of " + each->node() + " was not released");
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
  const int starts = rollout::PlansClosedStart(*plan_) ? 2 : 1;
  return host.changes() == HostChanges{starts, starts, by_another ? 0 : wanted};
}

// Members that share a file: where it names what others run, the outcome says so. One that was
// refused has touched nothing: the rollout before it has said it.
void Simulation::CheckFileIsSaid(const SimHost& host, const std::string& outcome) {
  const bool untouched = std::ranges::all_of(
      hosts_, [](const auto& each) { return each->changes() == HostChanges{}; });
  if (!scenario_.shared || host.file_image() == host.Container().image) return;
  if (untouched && Active().rollout().refused != rollout::Refused::kNone) return;
  if (Mentions(outcome, "the file of " + host.node()) ||
      Mentions(outcome, host.node() + " on " + host.name()))
    return;
  // What the other tool does after the last observation cannot be said.
  const bool changes =
      std::ranges::count(scenario_.faults, FaultKind::kFileChanges, &Fault::kind) > 0;
  if (promises_.Exempt(Exemption::kFileChangedExternally, changes) ||
      promises_.Exempt(Exemption::kFileClusterUnavailable, ClusterWasUnavailable()) ||
      promises_.Exempt(Exemption::kFileTwoControllers, Restored())) {
    return;
  }
  promises_.Violated("ended, and nobody said that the file of " + host.node() + " names " +
                     host.file_image());
}

void Simulation::CheckCompanion(const SimHost& host, const std::string& outcome) {
  if (host.companion() == nullptr || !host.companion()->stopped_by_verb()) return;
  const std::string name = std::string(kCompanionService) + "@" + host.name();
  const bool reported = Mentions(outcome, name + " on " + host.name());
  if (reported && promises_.Exempt(Exemption::kNodeHostUnavailable,
                                   HostWasUnavailable(host, promises_.restoring_since())))
    return;
  if (promises_.Exempt(Exemption::kNodeTwoControllers, outlived_ || (reported && Restored())))
    return;
  promises_.Violated("ended and " + name + " was left stopped" +
                     (reported ? ": " + outcome : ", unsaid"));
}

void Simulation::CheckEnd() {
  const rollout::Rollout& rollout = Active().rollout();
  const std::string state = Name(rollout.phase);
  if (!Ended()) promises_.Violated("the run is over and the rollout is " + state);
  if (scenario_.Repairs()) {
    CheckRepair();
  } else if (scenario_.faults.empty() && scenario_.undo == 0 && !forgot_) {
    CheckUndisturbed();
  }
  if (scenario_.undo > 0) CheckUndo();
  promises_.hooks().CheckEnd(rollout);
  // A controller that runs on beside a newer one, until it is fenced, may freeze after that has
  // ended.
  if (cluster_.settings != promises_.settings_before() &&
      !promises_.Exempt(Exemption::kSettingsTwoControllers, outlived_)) {
    promises_.Violated("6: ended as " + state + " and the settings are not as before");
  }
  if (!cluster_.exclusions.empty() &&
      !promises_.Exempt(Exemption::kSettingsTwoControllers, outlived_)) {
    promises_.Violated("6: ended as " + state + " and a node is excluded from voting");
  }
  if (!cluster_.stopped_policies.empty()) {
    promises_.Violated("6: ended as " + state + " and a policy is still stopped");
  }
  const std::string outcome = OutcomeText(rollout);
  if (cluster_.HasRuins() && !Mentions(outcome, "could not be deleted")) {
    promises_.Violated("a snapshot that is no backup was left behind, unsaid");
  }
  if (cluster_.HasRuins() &&
      !promises_.Exempt(Exemption::kSnapshotClusterUnavailable, ClusterWasUnavailable())) {
    promises_.Violated(
        "a snapshot that is no backup was left behind, although the cluster was available");
  }
  CheckStoppedNodes();
  CheckClosedNodes();
  // One that went on after that end says itself what it has stopped.
  const std::string other =
      outlived_ ? (&Active() == &first_ ? *second_ : first_).rollout().reason : "";
  for (const auto& each : hosts_) {
    CheckFileIsSaid(*each, outcome);
    CheckCompanion(*each, outcome);
    if (!each->stopped_by_verb() || Mentions(outcome, each->node() + " on " + each->name()))
      continue;
    // It cannot know what the other controller has stopped without asking the cluster.
    const bool unknown = promises_.MayBeUnknown(each->stopped_at()) && ClusterWasUnavailable();
    if (promises_.Exempt(Exemption::kNodeTwoControllers, unknown || Mentions(other, each->node())))
      continue;
    promises_.Violated("ended as " + state + " and " + each->node() + " was left stopped, unsaid");
  }
}

// What SUCCEEDED says, at the moment when it is said: nodes may die afterwards.
void Simulation::CheckSuccess() {
  for (const auto& each : hosts_) {
    // The revert of a tier 1 rollback returns to two versions.
    const bool is_other =
        std::ranges::count(plan_->others, each->node(), &rollout::PlannedMember::name) > 0;
    if (each->retired() || (scenario_.revert && is_other)) continue;
    const std::string version = WantedVersion();
    const std::string wanted = WantedImage(version);
    const bool runs = each->Container().image_id ==
                      "sha256:" + version + (scenario_.same_version ? kNewDigest : "");
    const SimCompanion* companion = each->companion();
    // The other controller may be at work on it until it is fenced. CheckCompanion demands that
    // the outcome names one that it has stopped.
    if (companion != nullptr && !companion->Runs(version) &&
        !promises_.Exempt(Exemption::kNodeTwoControllers,
                          outlived_ || (Restored() && companion->stopped_by_verb()))) {
      promises_.Violated("ended as SUCCEEDED and the companion of " + each->name() +
                         " does not run " + version);
    }
    // No version shows that the other controller has returned a restarted node.
    const bool has_returned =
        scenario_.restart && !each->made_again() && each->changes().starts > 1;
    if (has_returned && promises_.Exempt(Exemption::kNodeTwoControllers, Restored())) continue;
    const bool asked = scenario_.restart && (!scenario_.restart_one || each->index() == 1);
    if (asked && scenario_.full_stop) {
      if (each->made_again()) promises_.Violated("a backup has recreated " + each->node());
      const auto& nodes = Active().rollout().members;
      if (!std::ranges::all_of(nodes, &rollout::NodeBackup::taken, &rollout::MemberState::backup))
        promises_.Violated("a backup ended as SUCCEEDED without every volume");
    } else if (asked && !each->made_again()) {
      promises_.Violated("ended as SUCCEEDED and " + each->name() + " was not restarted");
    }
    // Another tool may change its file at any time.
    const bool is_set_back = promises_.Exempt(
        Exemption::kFileTwoControllers,
        Restored() && Mentions(OutcomeText(Active().rollout()),
                               "the file of " + each->node() + " names " + each->file_image()));
    if ((each->file_image() != wanted && !scenario_.external_files && !is_set_back) || !runs) {
      promises_.Violated("ended as SUCCEEDED and " + each->name() + " does not run " + wanted);
    }
  }
}

}  // namespace drover::simulation
