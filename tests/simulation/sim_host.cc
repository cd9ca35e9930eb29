#include "tests/simulation/sim_host.h"

#include <algorithm>

#include "controller/model/version.h"

namespace drover::simulation {
namespace {

using rollout::OperationEnd;
using rollout::OperationErrorCode;
using rollout::OperationState;

OperationEnd Failed(OperationErrorCode error, const std::string& message) {
  OperationEnd end;
  end.state = OperationState::kFailed;
  end.error = error;
  end.message = message;
  return end;
}

OperationEnd Interrupted() {
  OperationEnd end;
  end.state = OperationState::kInterrupted;
  end.message = "the agent was restarted in the middle";
  return end;
}

}  // namespace

SimHost::SimHost(Schedule& schedule, Random& random, SimCluster& cluster, Promises& promises,
                 int index, std::shared_ptr<SimFile> shared)
    : schedule_(schedule),
      random_(random),
      cluster_(cluster),
      promises_(promises),
      index_(index),
      file_(shared != nullptr ? std::move(shared) : std::make_shared<SimFile>()),
      name_("h" + std::to_string(index + 1)),
      node_("os-" + std::to_string(index + 1)),
      service_("opensearch"),
      file_image_(file_->image),
      image_(std::string(kRepository) + ":" + kOldVersion),
      content_(kOldVersion),
      started_at_(schedule.now() - Millis(3'600'000)) {
  const bool of_several = !file_->image.empty();
  if (of_several) {
    name_ = "h1";
    service_ = node_;
  }
  file_image_ = image_;
  file_->members.push_back(this);
  images_[file_image_] = kOldVersion;
  base_image_ = file_image_;
}

void SimHost::Settle() {
  base_image_ = delivered_.empty() ? file_image_ : image_;
  base_content_ = content_;
  made_again_ = false;
  changes_ = {};
}

void SimHost::BeginUndo() {
  Settle();
  told_how_to_begin_ = true;
}

void SimHost::BeginRepair() {
  BeginUndo();
  reports_facts_ = true;
}

void SimHost::DamageData() {
  StopByHand();
  damaged_ = true;
}

bool SimHost::NewContainer() const {
  return made_again_ || image_ != base_image_ || (built_ && content_ != base_content_);
}

std::string SimHost::ContentOf(const std::string& image) const {
  const std::string tag = rollout::ParseImage(image).tag;
  return moved_tag_ ? kOtherVersion : tag.substr(0, tag.find('-'));
}

void SimHost::StartContainer() {
  if (retired_) promises_.Violated(node_ + " was removed from the cluster, and is started");
  running_ = true;
  hung_ = false;
  stopped_by_verb_ = false;
  started_at_ = schedule_.now();
  const uint64_t life = ++life_;
  const bool too_old = rollout::ParseVersion(content_) < rollout::ParseVersion(opened_by_);
  const FaultyBuild build = FaultOf(image_);
  const std::optional<FaultKind> fault = next_start_ && NewContainer() ? next_start_ : build.start;
  // Nothing on the host shows that the new version has run, and the owner has tried the same.
  if (fault == FaultKind::kNodeRejectsOptions || damaged_ || (too_old && owner_downgraded_))
    return BootBroken(FaultKind::kNodeEndsAtBoot, life);
  promises_.OnVolumeOpened(node_, opened_by_, content_, opened_by_.empty() || !copies_.empty());
  if (too_old) return BootBroken(FaultKind::kNodeEndsAtBoot, life);
  opened_by_ = content_;
  if (fault) return BootBroken(*fault, life);
  Boot(life);
  if (build.crashes_after > Millis(0)) CrashAfter(build.crashes_after, life);
}

void SimHost::EndContainer(int exit_code, bool by_verb) {
  if (!running_) return;
  running_ = false;
  hung_ = false;
  exit_code_ = exit_code;
  finished_at_ = schedule_.now();
  booted_before_ = booted_;
  root_cause_.clear();
  booted_ = fatal_error_ = unreachable_ = data_disk_full_ = oom_killed_ = false;
  if (!by_verb) on_fault();
  stopped_by_verb_ = by_verb;
  const uint64_t life = ++life_;
  if (!by_verb) promises_.OnDisturbance();
  cluster_.Leave(index_);
  if (by_verb || !restarts_) return;
  // The Engine's restart policy.
  schedule_.After(random_.Between(300, 3'000), [this, life] {
    if (life == life_ && up_ && engine_up_) StartContainer();
  });
}

void SimHost::StopByVerb(const OperationId& id) {
  ++changes_.stops;
  stopped_at_ = schedule_.now();
  promises_.BeforeStop();
  EndContainer(143, true);
  promises_.AfterStop(id);
}

struct SimHost::Verbs {
  SimHost& h;
  const OperationId& id;

  OperationEnd operator()(const rollout::PullImage& pull) {
    if (pull.local) return h.UseLocal(pull);
    if (h.built_) h.promises_.Violated(id.str() + " pulls the name of a built image");
    return h.Pull(pull.image);
  }
  OperationEnd operator()(const rollout::SetImage& set) { return h.Edit(id, set); }
  OperationEnd operator()(const rollout::RestoreFile& restore) { return h.PutBack(restore); }
  OperationEnd operator()(const rollout::StopService& stop) {
    if (h.running_ && h.BreaksFileRule(stop.kept)) {
      return Failed(OperationErrorCode::kFileChanged, "its files name " + h.file_image_);
    }
    const std::string why = h.running_ ? h.NotKept(stop.kept) : "";
    if (!why.empty()) return Failed(OperationErrorCode::kInvalidProject, why);
    OperationEnd end;
    end.container_id = h.ContainerId();
    end.exit_code = 143;
    if (!h.running_) {
      if (!h.stopped_by_verb_) h.stopped_at_ = h.schedule_.now();
      h.stopped_by_verb_ = true;  // the restart policy leaves it alone from now on
      ++h.life_;
      return end;
    }
    h.StopByVerb(id);
    return end;
  }
  OperationEnd operator()(const rollout::UpService& up) {
    if (!up.former.empty() && h.StartFormer(up.former)) return h.Up();
    OperationEnd end = h.MakeAnew(id, up);
    if (end.state == OperationState::kSucceeded || !up.or_former || !h.StartFormer("")) return end;
    end.former = true;
    end.container_id = h.ContainerId();
    return end;
  }
  OperationEnd operator()(const rollout::CopyVolume& copy) {
    if (copy.purpose == rollout::CopyPurpose::kLive) return h.Link(copy);
    return copy.purpose == rollout::CopyPurpose::kBackup ? h.Copy(copy) : h.Save(copy);
  }
  OperationEnd operator()(const rollout::RestoreVolume& restore) { return h.Restore(restore); }
  OperationEnd operator()(const rollout::SetAsideVolume& aside) { return h.Empty(aside); }
  OperationEnd operator()(const rollout::TrialStart& trial) { return h.Try(trial.image); }
  OperationEnd operator()(const rollout::CompareVolume& compare) {
    // The return is decided now. That the others lose their quorum later does not reopen it.
    if (h.IsReturnImpossible()) h.safeguard_failed_at_ = h.schedule_.now();
    return h.Compare(compare);
  }
  OperationEnd operator()(const rollout::RestoreContainer& restore) { return h.Return(restore); }
  OperationEnd operator()(const rollout::ReleaseBackup& release) {
    h.Release(release.name);
    return {};
  }
  OperationEnd operator()(const rollout::AwaitAnswer&) { return {}; }
  OperationEnd operator()(const rollout::RunHook&) {
    return Failed(OperationErrorCode::kPolicyDenied, "the simulated policy has no such hook");
  }
};

OperationEnd SimHost::Pull(const std::string& image) {
  if (!images_.contains(image)) {
    if (!image_exists_) return Failed(OperationErrorCode::kImageNotFound, "manifest unknown");
    if (!registry_up_)
      return Failed(OperationErrorCode::kRegistryUnreachable, "connection refused");
    if (disk_full_) return Failed(OperationErrorCode::kDiskFull, "no space left on device");
    images_[image] = ContentOf(image);
    pulled_[image] = schedule_.now();
  }
  OperationEnd end;
  end.digest = "sha256:" + image;
  end.image_id = IdOf(image, images_[image]);
  return end;
}

OperationEnd SimHost::Act(const OperationId& id, const rollout::Verb& verb) {
  if (const rollout::RunHook* hook = HookOf(verb))
    return promises_.hooks().Act(id, *hook, stopped_by_verb_);
  if (std::holds_alternative<rollout::StopService>(verb) && running_)
    promises_.hooks().OnStop(id, node_);
  if (!engine_up_) return Failed(OperationErrorCode::kEngineDown, "cannot connect to the Engine");
  promises_.OnVerb(id, verb);
  const bool writes = std::holds_alternative<rollout::SetImage>(verb) ||
                      std::holds_alternative<rollout::RestoreFile>(verb);
  if (writes && !delivered_.empty())
    promises_.Violated("8: " + id.str() + " writes an external file");
  const bool of_companion = companion_ && IsOfCompanion(verb);
  OperationEnd end = of_companion ? companion_->Act(verb) : std::visit(Verbs{*this, id}, verb);
  end.started_at = end.ended_at = schedule_.now();
  const bool starts = writes || std::holds_alternative<rollout::UpService>(verb);
  if (starts && !of_companion && end.state == OperationState::kFailed) failed_at_ = schedule_.now();
  return end;
}

OperationEnd SimHost::Examine(const OperationId& id, const rollout::Verb& verb, Time began) const {
  if (const rollout::RunHook* hook = HookOf(verb)) return promises_.hooks().Examine(*hook);
  if (companion_ && IsOfCompanion(verb) && engine_up_) return companion_->Examine(verb);
  if (IsSafeguard(verb)) return Interrupted();
  OperationEnd done;
  done.started_at = began;
  done.ended_at = schedule_.now();
  if (const auto* set = std::get_if<rollout::SetImage>(&verb)) {
    return kept_.contains(id) && file_image_ == set->image ? done : Interrupted();
  }
  if (const auto* restore = std::get_if<rollout::RestoreFile>(&verb)) {
    const auto it = kept_.find(restore->operation_id);
    return it != kept_.end() && it->second == file_image_ ? done : Interrupted();
  }
  if (const auto* copy = std::get_if<rollout::CopyVolume>(&verb)) {
    if (!copies_.contains(copy->name)) return Interrupted();
    done.copy = "/copies/" + copy->name;
    return done;
  }
  if (const auto* restore = std::get_if<rollout::RestoreVolume>(&verb)) {
    if (!set_aside_.contains(restore->aside)) return Interrupted();
    done.copy = "/copies/" + restore->name;
    done.aside = "/kept/" + restore->aside;
    return done;
  }
  if (const auto* aside = std::get_if<rollout::SetAsideVolume>(&verb)) {
    if (!set_aside_.contains(aside->name)) return Interrupted();
    done.aside = "/kept/" + aside->name;
    return done;
  }
  if (!engine_up_) {
    OperationEnd end = Interrupted();
    end.error = OperationErrorCode::kEngineDown;
    return end;
  }
  if (const auto* pull = std::get_if<rollout::PullImage>(&verb)) {
    if (pull->local || !images_.contains(pull->image)) return Interrupted();
    done.digest = "sha256:" + pull->image;
    done.image_id = IdOf(pull->image, images_.at(pull->image));
    return done;
  }
  done.container_id = ContainerId();
  if (std::holds_alternative<rollout::StopService>(verb)) return running_ ? Interrupted() : done;
  if (std::get<rollout::UpService>(verb).former == ContainerId()) {
    return running_ ? done : Interrupted();
  }
  const bool made_since = created_at_ >= began || !std::get<rollout::UpService>(verb).recreate;
  const bool up = running_ && image_ == file_image_ && made_since &&
                  closed_ == std::get<rollout::UpService>(verb).closed &&
                  (!built_ || content_ == images_.at(image_));
  return up ? done : Interrupted();
}

void SimHost::AddCompanion() { companion_.emplace(schedule_, random_, promises_, kOldVersion); }

void SimHost::Break(FaultKind kind) {
  switch (kind) {
    case FaultKind::kHostSlow:
      slow_ = true;
      return;
    case FaultKind::kEngineDown:
      engine_up_ = false;
      restart_count_ = 0;
      if (running_) {
        EndContainer(137, false);
      }
      return;
    case FaultKind::kDiskFull:
      disk_full_ = true;
      return;
    case FaultKind::kRegistryDown:
      registry_up_ = false;
      return;
    case FaultKind::kImageMissing:
      image_exists_ = false;
      return;
    case FaultKind::kWrongVersion:
      moved_tag_ = !built_;
      return;
    case FaultKind::kComposeFails:
      compose_fails_ = true;
      return;
    case FaultKind::kOtherVolume:
      other_volume_ = true;
      return;
    case FaultKind::kFileChanges:
      if (delivered_.empty()) return;
      // The worst case: Compose could start it at once.
      file_image_ = std::string(kRepository) + ":" + kOtherVersion;
      images_[file_image_] = kOtherVersion;
      return;
    default:
      next_start_ = kind;
      return;
  }
}

void SimHost::Mend(FaultKind kind) {
  if (kind == FaultKind::kHostSlow) slow_ = false;
  if (kind == FaultKind::kDiskFull) disk_full_ = false;
  if (kind == FaultKind::kRegistryDown) registry_up_ = true;
  if (kind == FaultKind::kImageMissing) image_exists_ = true;
  if (kind == FaultKind::kComposeFails) compose_fails_ = false;
  if (kind == FaultKind::kOtherVolume) other_volume_ = false;
  if (kind == FaultKind::kFileChanges && !delivered_.empty()) file_image_ = delivered_;
  if (kind == FaultKind::kEngineDown && !engine_up_) {
    engine_up_ = true;
    if (up_ && !running_ && !stopped_by_verb_ && restarts_) StartContainer();
  }
}

void SimHost::Reboot(Millis away) {
  if (!up_) return;
  PowerOff();
  schedule_.After(away, [this] { PowerOn(); });
}

void SimHost::PowerOff() {
  up_ = false;
  restart_count_ = 0;
  if (companion_) companion_->Lose();
  if (running_) EndContainer(137, false);
}

void SimHost::PowerOn() {
  up_ = true;
  if (engine_up_ && !running_ && !stopped_by_verb_ && restarts_) StartContainer();
}

// The operator's hand: whatever was wrong is mended; where a container had ended by itself, half of
// them start it and half leave that to Drover.
void SimHost::Heal() {
  if (retired_) return;
  for (FaultKind kind : {FaultKind::kHostSlow, FaultKind::kDiskFull, FaultKind::kRegistryDown,
                         FaultKind::kImageMissing, FaultKind::kComposeFails,
                         FaultKind::kOtherVolume, FaultKind::kEngineDown}) {
    Mend(kind);
  }
  if (moved_tag_) {
    moved_tag_ = false;
    for (auto& [reference, content] : images_) content = ContentOf(reference);
  }
  const std::optional<FaultKind> was = std::exchange(next_start_, std::nullopt);
  data_disk_full_ = false;
  if (hung_) {
    hung_ = false;
    Boot(life_);
  }
  // Drover brings up the only node that may be elected. Where another one holds the vote, nobody
  // but an operator can.
  const bool may_leave = cluster_.HasManager() || cluster_.Eligible() == 1;
  const bool leave_it =
      was == FaultKind::kNodeEndsAtBoot && NewContainer() && may_leave && random_.Chance(50);
  if (up_ && !running_ && !stopped_by_verb_ && !leave_it && started_at_ != Time{}) {
    restarts_ = true;
    StartContainer();
  }
}

void SimHost::StartByHand() {
  if (fatal_error_) StopByHand();
  if (owner_downgraded_) return UpByHand(opened_by_);
  if (!up_ || !engine_up_ || running_ || !CanStart()) return;
  stopped_by_verb_ = false;
  restarts_ = true;
  restart_count_ = 0;
  StartContainer();
}

}  // namespace drover::simulation
