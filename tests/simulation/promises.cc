#include "tests/simulation/promises.h"

#include <algorithm>
#include <iterator>

#include "controller/model/version.h"
#include "controller/rollout/writes/automatic_revert.h"

namespace drover::simulation {
namespace {

using rollout::Phase;

// What the engine allows between its look at the cluster and a stop, with what the look took.
constexpr Millis kLookHolds{15'000};

bool Rests(const rollout::Rollout& rollout) {
  return rollout.phase == Phase::kPaused || rollout::HasEnded(rollout.phase);
}

const rollout::Verb* VerbOf(const rollout::Action& action) {
  const auto* start = std::get_if<rollout::StartOperation>(&action);
  return start == nullptr ? nullptr : &start->order.verb;
}

bool IsOutstanding(const rollout::Rollout& rollout, const rollout::ActionId& id) {
  return std::any_of(rollout.outstanding.begin(), rollout.outstanding.end(),
                     [&](const rollout::Outstanding& o) { return o.id == id; });
}

bool Changes(const rollout::Verb& verb) {
  return !std::holds_alternative<rollout::PullImage>(verb) &&
         !std::holds_alternative<rollout::TrialStart>(verb) && HookOf(verb) == nullptr;
}

bool TouchesImageOrData(const rollout::Verb& verb) {
  if (const auto* copy = std::get_if<rollout::CopyVolume>(&verb))
    return copy->purpose != rollout::CopyPurpose::kContainer;
  if (const auto* restore = std::get_if<rollout::RestoreContainer>(&verb))
    return !restore->keep_data;
  return !std::holds_alternative<rollout::StopService>(verb) &&
         !std::holds_alternative<rollout::UpService>(verb) &&
         !std::holds_alternative<rollout::TrialStart>(verb) &&
         !std::holds_alternative<rollout::ReleaseBackup>(verb);
}

}  // namespace

Promises::Promises(Schedule& schedule, SimCluster& cluster)
    : schedule_(schedule), cluster_(cluster), settings_before_(cluster.settings) {}

void Promises::Violated(const std::string& text) {
  if (violation_.empty()) violation_ = text;
}

bool Promises::Exempt(Exemption exemption, bool applies) {
  if (applies) exemptions_.insert(exemption);
  return applies;
}

bool Promises::MayOweCleanup(const rollout::Rollout& rollout) {
  const bool tries = !rollout::HasEnded(rollout.phase) && !rollout.outstanding.empty();
  const Millis outage = HasHold(rollout, rollout::PauseCause::kOperator)
                            ? kClusterOutageInOperatorPause
                            : kClusterOutage;
  const Time now = schedule_.now();
  return Exempt(Exemption::kSettingsClusterUnavailable,
                tries && cluster_outages_.Lasted(outage, now, now));
}

void Promises::OnOneController() {
  two_controllers_ = both_work_ = false;
  one_controller_since_ = schedule_.now();
  inherited_settings_ = ChangedSettings();
  inherited_exclusions_ = !cluster_.exclusions.empty();
  for (const auto& [id, look] : observed_before_) inherited_stops_.insert(id);
  // These may be the other controller's.
  flushed_at_ = {};
  elected_.clear();
  hooks_.OnOneController();
}

void Promises::OnNextRollout(const std::string& version) {
  wanted_version_ = version;
  look_of_stop_.clear();
  last_phase_ = Phase::kPlanned;
}

void Promises::OnUndo(int tier, const std::string& version) {
  OnNextRollout(version);
  undo_ = tier;
  full_stop_ = tier != 1;
}

void Promises::OnRepair(const std::string& version) {
  OnUndo(2, version);
  repairs_ = true;
}

void Promises::OnAction(const rollout::Rollout& committed, const rollout::Outstanding& action) {
  const rollout::Verb* verb = VerbOf(action.action);
  if (verb != nullptr && std::holds_alternative<rollout::ReleaseBackup>(*verb)) return;
  // Like a release, it has no result and changes nothing that lasts.
  const auto* copy = std::get_if<rollout::CopyWrites>(&action.action);
  if (copy != nullptr && copy->stage == rollout::CopyStage::kPrepare) return;
  // Commit before act: what has a result is in the outbox that the store holds.
  if (!std::holds_alternative<rollout::CancelOperation>(action.action) &&
      !IsOutstanding(committed, action.id)) {
    Violated("7: " + action.id.str() + " is performed before it is committed");
  }
  if (const auto* put = std::get_if<rollout::PutSettings>(&action.action)) {
    for (const auto& [name, value] : put->persistent) {
      inherited_settings_.erase(name);
      const auto it =
          std::find_if(committed.cleanup.settings().begin(), committed.cleanup.settings().end(),
                       [&n = name](const auto& s) { return s.name == n; });
      if (it == committed.cleanup.settings().end()) {
        Violated("6: " + name + " is changed, and what it was before is not durable");
      } else if (value != it->before && !it->changed) {
        Violated("6: " + name + " is changed, and that it differs is not durable");
      }
    }
  }
  if (const auto* add = std::get_if<rollout::AddVotingExclusion>(&action.action)) {
    for (const std::string& node : add->nodes) {
      const bool durable =
          std::find(committed.cleanup.exclusions().begin(), committed.cleanup.exclusions().end(),
                    rollout::VotingExclusion{node, true}) != committed.cleanup.exclusions().end();
      if (!durable) Violated("6: " + node + " is excluded from voting, and that is not durable");
    }
  }
  if (std::holds_alternative<rollout::ClearVotingExclusions>(action.action))
    inherited_exclusions_ = false;
  hooks_.OnAction(committed, action);
  if (std::holds_alternative<rollout::Flush>(action.action)) flushed_at_ = schedule_.now();
  if (verb == nullptr || !Changes(*verb)) return;
  for (const rollout::CheckResult& check : committed.checks) {
    if (check.verdict == rollout::Verdict::kBlock) {
      Violated("2: " + action.id.str() + " while " + check.id + " blocks: " + check.evidence);
    }
  }
  if (std::holds_alternative<rollout::StopService>(*verb)) {
    const auto [look, fresh] = observed_before_.try_emplace(action.id, observed_at_);
    // A second controller comes to the same id, by a look of its own.
    if (two_controllers_ || inherited_stops_.erase(action.id) > 0) look->second = observed_at_;
    const int member = action.member;
    if (member < 0) return Violated("a stop that belongs to no member: " + action.id.str());
    if (fresh) CheckLook(committed, action);
  }
}

// A member that is down already may be brought up without a look: nobody may be there to answer.
bool Promises::IsDown(const rollout::Rollout& committed, int member) const {
  if (committed.plan == nullptr) return false;
  const std::string& name = committed.plan->members[static_cast<size_t>(member)].name;
  const std::vector<rollout::NodeView> nodes = cluster_.Nodes();
  return std::none_of(nodes.begin(), nodes.end(),
                      [&name](const rollout::NodeView& node) { return node.name == name; });
}

// A stop that did not happen has used up the look at the cluster that allowed it.
void Promises::CheckLook(const rollout::Rollout& committed, const rollout::Outstanding& action) {
  if (full_stop_) return;
  const auto member = static_cast<size_t>(action.member);
  const bool of_the_roll = member < committed.members.size() &&
                           committed.members[member].step == rollout::MemberStep::kStop;
  if (!of_the_roll || IsDown(committed, action.member)) return;
  // A node in a restart loop may join just after the observation that has found it down.
  if (committed.plan == nullptr ||
      std::ranges::count(observed_nodes_, committed.plan->members[member].name,
                         &rollout::NodeView::name) > 0)
    stops_of_the_roll_.insert(action.id);
  const auto [it, first] = look_of_stop_.try_emplace(action.member, observed_at_);
  if (!first && it->second == observed_at_) {
    Violated("3: " + action.id.str() + " rests on the look of an earlier stop");
  }
  // Each controller flushes before its own look.
  if (observed_at_ <= flushed_at_ && !Exempt(Exemption::kOrderTwoControllers, two_controllers_)) {
    Violated("3: " + action.id.str() + " rests on a look from before the flush");
  }
  it->second = observed_at_;
}

void Promises::OnUp(const OperationId& id, const std::string& image) {
  if (wanted_version_.empty()) return;
  if (id.str().find("/up/") == std::string::npos) return;
  const std::string tag = rollout::ParseImage(image).tag;
  if (tag == wanted_version_ || Exempt(Exemption::kFileTwoControllers, two_controllers_)) return;
  Violated("8: " + id.str() + " starts " + image);
}

void Promises::OnVerb(const OperationId& id, const rollout::Verb& verb) {
  if (++acted_[id] > 1)
    Violated("7: " + id.str() + " acted " + std::to_string(acted_[id]) + " times");
  const auto look = observed_before_.find(id);
  if (stops_of_the_roll_.contains(id) && schedule_.now() - look->second > kLookHolds) {
    Violated("3: " + id.str() + " acts " + FormatDuration(schedule_.now() - look->second) +
             " after the look it rests on");
  }
  if (std::holds_alternative<rollout::StopService>(verb) && !first_stop_) {
    first_stop_ = FirstStop{schedule_.now(), schedule_.now() - cluster_.NewestBackup()};
  }
  // The way back of a rollback is what it goes back to.
  if (std::holds_alternative<rollout::StopService>(verb) && !MayStop() && undo_ == 0) {
    Violated("1: " + id.str() + " acts and no snapshot has ended as SUCCESS");
  }
  const bool is_backup = full_stop_ && std::holds_alternative<rollout::CopyVolume>(verb);
  const bool images = TouchesImageOrData(verb) && !is_backup;
  if (images_forbidden_ && images) Violated("a restart orders " + VerbName(verb) + ": " + id.str());
  if (const auto* copy = std::get_if<rollout::CopyVolume>(&verb)) {
    copying_ = id;
    copy_name_ = copy->name;
  }
  // An order from before the members served again may come late: its file is put back before a
  // start.
  const auto* set = std::get_if<rollout::SetImage>(&verb);
  const bool new_image = set != nullptr && rollout::ParseImage(set->image).tag == wanted_version_;
  if (new_image && CopiesAreMissing() && !MayBeTornApart() &&
      !Exempt(Exemption::kBackupAbandoned, copies_given_up_)) {
    Violated("5: " + id.str() + " acts in a full stop, and not every member has a copy");
  }
}

bool Promises::MayStop() const {
  switch (backup_) {
    case rollout::Backup::kSnapshot:
      return cluster_.HasBackup();
    case rollout::Backup::kColdCopies:  // promise 5 sees that they are there before a new image is
      return full_stop_;
    case rollout::Backup::kElsewhere:  // the operator's word
      return true;
    case rollout::Backup::kNone:
      return version_stays_;
  }
  return false;
}

bool Promises::CopiesAreMissing() const {
  return full_stop_ && undo_ == 0 && copied_.size() < cluster_.NodeCount();
}

bool Promises::MayBeTornApart() {
  return Exempt(Exemption::kBackupStartedByHand, started_by_hand_) ||
         Exempt(Exemption::kBackupTwoControllers, torn_apart_);
}

void Promises::OnCompanionStops() {
  if (images_forbidden_) Violated("a restart stops a companion");
  for (const rollout::NodeView& node : cluster_.Nodes()) {
    if (rollout::ParseVersion(node.version) >= rollout::ParseVersion(wanted_version_)) continue;
    Violated("a companion is stopped while " + node.name + " runs " + node.version);
  }
}

void Promises::OnIndexCreated(bool can_protect) {
  constexpr Millis kLookArrives{1'000};
  first_index_at_ = first_index_at_.value_or(schedule_.now());
  if (!can_protect || *first_index_at_ + kLookArrives > flushed_at_) OnDisturbance();
}

void Promises::BeforeStop() {
  dead_before_ = cluster_.DeadShards();
  manager_before_ = cluster_.HasManager();
}

void Promises::AfterStop(const OperationId& id) {
  if (full_stop_) return;
  const auto it = observed_before_.find(id);
  const bool disturbed =
      disturbed_at_ && (it == observed_before_.end() || *disturbed_at_ >= it->second);
  // The id of a stop names its member.
  const bool accepted =
      !downtime_of_.empty() && id.str().find("/" + downtime_of_ + "/") != std::string::npos;
  const auto exempt = [&] {
    return Exempt(Exemption::kStopOfOnlyManager, accepted) ||
           Exempt(Exemption::kStopAfterDisturbance, disturbed);
  };
  if (cluster_.DeadShards() > dead_before_ && !exempt()) {
    std::string copies;
    for (const rollout::ShardView& shard : cluster_.Observe().shards) {
      copies += " " + shard.index + std::to_string(shard.shard) + (shard.primary ? "p" : "r") +
                std::to_string(static_cast<int>(shard.state)) + shard.node_id;
    }
    Violated("3: " + id.str() + " took the last started copy of a shard; copies now:" + copies);
  }
  const bool was_seen =
      cluster_.work && it != observed_before_.end() && cluster_.work->since < it->second;
  if (was_seen && stops_of_the_roll_.contains(id) &&
      !Exempt(Exemption::kOrderTwoControllers, two_controllers_)) {
    Violated("3: " + id.str() + " interrupted the work of a client");
  }
  // An election after the manager itself has stopped is no loss of the quorum.
  int voters = 0, live = 0;
  for (const std::string& voter : cluster_.Observe().last_committed_config) {
    ++voters;
    for (const rollout::NodeView& node : cluster_.Nodes()) live += node.id == voter ? 1 : 0;
  }
  if (manager_before_ && live < voters / 2 + 1 && !exempt()) {
    Violated("3: " + id.str() + " took the quorum");
  }
}

void Promises::OnCopied(const std::string& member) {
  const bool serves = full_stop_ && !repairs_ && !cluster_.Nodes().empty();
  const bool abandoned = !copying_.empty() && !copies_ordered_.contains(copying_);
  if (serves && Exempt(Exemption::kBackupAbandoned, abandoned)) {
    late_copies_[member].insert("/copies/" + copy_name_);
    return;
  }
  copied_.insert(member);
  copies_given_up_ = false;
  if (!serves) return;
  Violated("5: the volume of " + member + " is copied while " + cluster_.Nodes().front().name +
           " serves: the copies are not of one moment");
}

void Promises::CheckCopies(const rollout::Rollout& rollout) {
  copies_ordered_.clear();
  for (const rollout::Outstanding& o : rollout.outstanding) {
    const rollout::Verb* verb = VerbOf(o.action);
    if (verb != nullptr && std::holds_alternative<rollout::CopyVolume>(*verb)) {
      copies_ordered_.insert(o.id);
    }
  }
  for (size_t i = 0; i < rollout.members.size() && !late_copies_.empty(); ++i) {
    const std::string& name = rollout.plan->members[i].name;
    const auto late = late_copies_.find(name);
    if (late == late_copies_.end() || !late->second.contains(rollout.members[i].backup.path()))
      continue;
    Violated("5: the rollout counts on a copy of " + name + " that was made while members served");
  }
}

void Promises::OnJoined(const std::string& member, const std::string& version) {
  if (!full_stop_ || version == kOtherVersion) return;
  // What it takes from clients now is in no copy of before.
  if (undo_ == 0 && version != wanted_version_) {
    copied_.clear();
    copies_given_up_ = true;
  }
  for (const rollout::NodeView& node : cluster_.Nodes()) {
    if (node.version == version || node.version == kOtherVersion || MayBeTornApart()) continue;
    Violated("5: in a full stop " + member + " of " + version + " joins " + node.name + " of " +
             node.version);
  }
}

void Promises::OnVolumeOpened(const std::string& member, const std::string& before,
                              const std::string& now, bool copied) {
  const auto old = rollout::ParseVersion(before), fresh = rollout::ParseVersion(now);
  if (fresh && old && fresh->major > old->major && !copied && cluster_.MayBeManager(member)) {
    Violated("5: " + now + " opens the volume of " + member +
             ", a cluster manager, without a copy");
  }
  if (full_stop_ && fresh > old && !copied &&
      !Exempt(Exemption::kBackupStartedByHand, started_by_hand_)) {
    Violated("5: " + now + " opens the volume of " + member + " in a full stop, without a copy");
  }
  if (fresh > old && CopiesAreMissing() && !MayBeTornApart()) {
    Violated("5: " + now + " opens the volume of " + member +
             " in a full stop, and not every member has a copy");
  }
  if (fresh < old) {
    Violated("4: " + now + " opens the volume of " + member + ", which " + before + " has opened");
  }
}

void Promises::OnCommitted(const rollout::Rollout& rollout) {
  if (rollout.plan != nullptr && rollout.plan->undo && rollout.plan->StopsAll() &&
      rollout.plan->Target() != wanted_version_)
    OnNextRollout(rollout.plan->Target());  // an automatic revert
  hooks_.OnCommitted(rollout);
  CheckWaits(rollout);
  CheckOrder(rollout);
  if (full_stop_) CheckCopies(rollout);
  const bool goes_back = rollout.phase == Phase::kRestoring &&
                         (rollout.after_restore == Phase::kAborted || HasReturned(rollout));
  if (goes_back && both_work_) torn_apart_ = true;
  if (rollout.phase == Phase::kRestoring && rollout.phase != last_phase_) {
    restoring_since_ = schedule_.now();
  }
  if (Rests(rollout) && rollout.phase != last_phase_ && !HasLeftToRevert(rollout))
    CheckRest(rollout);
  last_phase_ = rollout.phase;
}

void Promises::CheckOrder(const rollout::Rollout& rollout) {
  if (rollout.phase != Phase::kRolling || full_stop_) return;
  std::string elected, left;
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const rollout::MemberState& member = rollout.members[i];
    const std::string& name = rollout.plan->members[i].name;
    const bool goes =
        member.step == rollout::MemberStep::kFreeze || member.step == rollout::MemberStep::kStop;
    // The order is that of the first stops. A node that has failed is tried again before the
    // others.
    if (goes && name == elected_ && !member.watch.retried_at) elected = name;
    // A postponed node on the new version may have copies that only another new node can take.
    const bool needs_new_nodes =
        member.NewImageRan() && rollout.plan->members[i].batch < rollout.batch;
    if (member.step == rollout::MemberStep::kPending && !member.skipped && !needs_new_nodes)
      left = name;
  }
  if (elected.empty() || left.empty()) return;
  if (Exempt(Exemption::kOrderTwoControllers, two_controllers_)) return;
  Violated("order: " + elected + ", the elected cluster manager, goes before " + left);
}

void Promises::CheckWaits(const rollout::Rollout& rollout) {
  if (rollout.phase == Phase::kPlanned || rollout::HasEnded(rollout.phase)) return;
  const auto says = [](const std::optional<rollout::Wait>& wait) {
    return wait && !wait->reason.empty() && !EndsWhen(*wait).empty();
  };
  if (says(rollout.wait)) return;
  for (const auto* states : {&rollout.members, &rollout.companions}) {
    for (const rollout::MemberState& state : *states) {
      if (says(state.wait)) return;
    }
  }
  std::string steps;
  for (const rollout::MemberState& member : rollout.members) steps += " " + Name(member.step);
  Violated("10: " + Name(rollout.phase) + " waits and does not say for what; members" + steps);
}

std::set<std::string> Promises::ChangedSettings() const {
  std::vector<std::pair<std::string, std::string>> differences;
  std::ranges::set_symmetric_difference(cluster_.settings, settings_before_,
                                        std::back_inserter(differences));
  std::set<std::string> names;
  for (const auto& [name, value] : differences) names.insert(name);
  return names;
}

void Promises::CheckRest(const rollout::Rollout& rollout) {
  if (cluster_.settings == settings_before_ && cluster_.exclusions.empty()) return;
  const bool inherited = std::ranges::includes(inherited_settings_, ChangedSettings()) &&
                         (cluster_.exclusions.empty() || inherited_exclusions_);
  if (Exempt(Exemption::kSettingsBetweenClusters, undo_ > 1 && rollout.phase == Phase::kPaused) ||
      MayOweCleanup(rollout) ||
      Exempt(Exemption::kSettingsTwoControllers, two_controllers_ || inherited)) {
    return;
  }
  std::string now;
  for (const auto& [name, value] : cluster_.settings) now += " " + name + "=" + value;
  if (!cluster_.exclusions.empty()) now += " and a voting exclusion";
  Violated("6: " + Name(rollout.phase) + " (" + rollout.reason + ") with the settings" + now);
}

}  // namespace drover::simulation
