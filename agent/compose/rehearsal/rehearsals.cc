#include "agent/compose/rehearsal/rehearsals.h"

#include <re2/re2.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "agent/compose/containers/settings_file.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/rehearsal/node_connection.h"
#include "agent/compose/rehearsal/node_copy.h"
#include "agent/docker/image_store.h"
#include "common/base/log.h"
#include "common/base/retained_image.h"
#include "common/base/words.h"
#include "common/health/node_log.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

constexpr char kRoom[] = "rehearsal";
constexpr char kRehearsalPrefix[] = "drover-rehearsal-";
constexpr uint32_t kLogLines = 40;
constexpr Millis kRehearsalLogTimeout{15'000};
constexpr Millis kShortestLease{10'000};
constexpr Millis kLongestLease{15 * 60 * 1000};

Status NotKnown(const std::string& id) {
  return VerbError(
      v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
      "The temporary node " + id.substr(0, 40) +
          " no longer exists on this host: the agent restarted, or it was idle for too long");
}

// The copy of the writes is a part of a rollback.
Status AllowsRehearsal(const Policy& policy, const v1::StartRehearsal& order) {
  if (!order.copy().retained().empty() && policy.AllowsRollback().ok()) return OkStatus();
  return policy.AllowsVerb("Rehearse");
}

}  // namespace

struct Rehearsals::Present {
  std::string id;
  v1::StartRehearsal order;
  StopRequest stop;
  std::thread worker;
  SteadyTime lease_ends;
  std::optional<Time> kept;  // since when
  std::string progress = "is being prepared";
  Status error;                          // why there is no container
  std::string container;                 // its id, once it was started
  std::shared_ptr<const NodeCopy> copy;  // once it is complete
  uint64_t full_copy_bytes = 0;
  NodeConnection connection;
};

Rehearsals::Rehearsals(Parts parts) : parts_(std::move(parts)) {}

Rehearsals::~Rehearsals() {
  const std::shared_ptr<Present> present = present_;
  if (present == nullptr) return;
  const Status removed = present->kept ? OkStatus() : Remove(present);
  if (!removed.ok()) LogWarning(kRoom, Message(removed));
  if (present->worker.joinable()) present->worker.join();
}

StatusOr<v1::Rehearsed> Rehearsals::Answer(const v1::Rehearse& query) {
  v1::Rehearsed result;
  const std::string& id = query.rehearsal_id();
  switch (query.step_case()) {
    case v1::Rehearse::kStart: {
      DROVER_ASSIGN_OR_RETURN(*result.mutable_rehearsal(), Start(id, query.start()));
      return result;
    }
    case v1::Rehearse::kLook: {
      DROVER_ASSIGN_OR_RETURN(*result.mutable_rehearsal(), Look(id));
      return result;
    }
    case v1::Rehearse::kCall: {
      DROVER_ASSIGN_OR_RETURN(*result.mutable_answer(), Call(id, query.call()));
      return result;
    }
    case v1::Rehearse::kEnd: {
      DROVER_RETURN_IF_ERROR(End(id, query.end().keep()));
      result.mutable_rehearsal()->set_state(query.end().keep() ? v1::REHEARSAL_STATE_RUNNING
                                                               : v1::REHEARSAL_STATE_ENDED);
      return result;
    }
    case v1::Rehearse::STEP_NOT_SET:
      break;
  }
  return VerbError(v1::OPERATION_ERROR_CODE_UNSUPPORTED_VERB,
                   "The agent does not support this rehearsal step; upgrade the agent");
}

Status Rehearsals::CheckOrder(const std::string& id, const v1::StartRehearsal& order) const {
  static const RE2 ids("[a-z0-9]{1,40}");
  static const RE2 names("[A-Za-z_][A-Za-z0-9_.]{0,199}");
  if (!RE2::FullMatch(id, ids))
    return InvalidArgument("\"" + id.substr(0, 40) + "\" is not a valid ID");
  for (const auto& [name, value] : order.environment()) {
    if (!RE2::FullMatch(name, names) || value.find('\0') != std::string::npos) {
      return InvalidArgument("\"" + name.substr(0, 200) + "\" is not a valid variable name");
    }
  }
  if (order.port() == 0 || order.port() > 65'535) return InvalidArgument("The port is invalid");
  const std::shared_ptr<const Policy> policy = parts_.policy->Current();
  DROVER_RETURN_IF_ERROR(AllowsRehearsal(*policy, order));
  return policy->AllowsImage(order.image());
}

StatusOr<v1::Rehearsal> Rehearsals::Start(const std::string& id, const v1::StartRehearsal& order) {
  DROVER_RETURN_IF_ERROR(CheckOrder(id, order));
  {
    const std::lock_guard turn(turn_);
    std::shared_ptr<Present> before;
    SteadyTime lease_ends;
    {
      const std::lock_guard lock(mutex_);
      before = present_;
      if (before != nullptr) lease_ends = before->lease_ends;
    }
    if (before != nullptr && before->id != id && !before->kept) {
      const auto left = std::chrono::duration_cast<Millis>(lease_ends - parts_.now());
      return FailedPrecondition("The temporary node " + before->id +
                                " is running on this host; try again when it finishes. If it was "
                                "abandoned, it is removed within " +
                                FormatDuration(std::max(left, Millis(1'000))));
    }
    const bool is_new = before == nullptr || before->id != id;
    if (is_new || before->order.round() < order.round()) {
      if (is_new) {
        DROVER_RETURN_IF_ERROR(before != nullptr ? Remove(before) : Sweep(""));
      } else {
        before->stop.canceled = true;
        if (before->worker.joinable()) before->worker.join();
        DROVER_RETURN_IF_ERROR(before->error);
        DROVER_RETURN_IF_ERROR(RemoveContainers(""));
      }
      DROVER_ASSIGN_OR_RETURN(ContainerDetail member,
                              parts_.member(order.project(), order.service()));
      const auto present = std::make_shared<Present>();
      present->id = id;
      present->order = order;
      if (!is_new) present->copy = before->copy;
      present->lease_ends = parts_.now() + kLongestLease;
      const std::lock_guard lock(mutex_);
      present_ = present;
      present->worker = std::thread([this, present = present.get(), member = std::move(member)] {
        Prepare(*present, member);
      });
    }
  }
  return Look(id);
}

NewContainer MadeAfter(const ContainerDetail& member, const std::string& id,
                       const v1::StartRehearsal& order) {
  NewContainer made;
  made.name = kRehearsalPrefix + id;
  made.image = order.image();
  made.user = member.user;
  made.memory_bytes = order.memory_bytes();
  made.ulimits = member.ulimits;
  if (order.no_network()) {
    made.network = "none";
    made.hostname = "localhost";  // no other name resolves
  } else {
    made.extra_hosts = member.extra_hosts;
    made.dns = member.dns;
    // In the host's own network it would be a port of the host.
    const std::string& mode = member.network_mode;
    const bool is_shared = mode == "host" || mode == "none" || mode.starts_with("container:");
    made.network = mode.empty() || is_shared ? "bridge" : mode;
  }
  std::map<std::string, std::string> environment;
  for (const std::string& entry : member.environment) {
    const std::string name = entry.substr(0, entry.find('='));
    if (IsInherited(order, name) && name.size() < entry.size())
      environment[name] = entry.substr(name.size() + 1);
  }
  for (const auto& [name, value] : order.environment()) environment[name] = value;
  for (const auto& [name, value] : environment) made.environment.push_back(name + "=" + value);
  for (const ContainerMount& mount : member.mounts) {
    if (mount.type != "bind" && mount.type != "volume") continue;
    const auto& out = order.left_out_mounts();
    const bool left_out = std::any_of(out.begin(), out.end(), [&](const std::string& path) {
      return LiesUnder(mount.destination, path);
    });
    if (!left_out) made.mounts.push_back(mount);
  }
  return made;
}

StatusOr<std::string> Rehearsals::StartEmpty(Present& present, const ContainerDetail& member,
                                             const std::string& image) {
  const auto create = [&](const ReplacedFiles& replaced) {
    NewContainer made = MadeAfter(member, present.id, present.order);
    made.image = image;
    made.labels = Labels(present.id);
    made.files = replaced.files;
    replaced.RemoveFrom(made.mounts);
    std::ranges::copy(replaced.mounts, std::back_inserter(made.mounts));
    return parts_.engine->CreateContainer(made);
  };
  DROVER_ASSIGN_OR_RETURN(
      const std::string id,
      CreateWithSettings(parts_.engine, present.order, member.id, parts_.directory, create));
  if (present.stop.canceled) return Aborted("The start of the temporary node was canceled");
  DROVER_RETURN_IF_ERROR(parts_.engine->StartContainer(id));
  return id;
}

StatusOr<std::string> Rehearsals::StartOnCopy(Present& present, const ContainerDetail& member,
                                              const std::string& image) {
  DROVER_ASSIGN_OR_RETURN(const ImageDetail local, parts_.engine->InspectImage(image));
  DROVER_ASSIGN_OR_RETURN(ContainerPreview definition,
                          parts_.define(present.order, member, local.id, present.stop));
  if (present.copy == nullptr) {
    const auto copy =
        std::make_shared<NodeCopy>(parts_.engine, parts_.directory, present.order.copy());
    uint64_t full_copy_bytes = 0;
    KeptVolumes::Kept retained;
    std::shared_lock<std::shared_mutex> no_removal;
    if (const v1::StartRehearsal& order = present.order; !order.copy().retained().empty()) {
      no_removal = parts_.retained->BlockRemoval();
      DROVER_ASSIGN_OR_RETURN(retained,
                              parts_.retained->kept_volumes().Find(
                                  {order.project(), order.service(), order.copy().retained()}));
    }
    const Status copied = copy->CopyData(member, retained.path, present.stop, &full_copy_bytes);
    const std::lock_guard lock(mutex_);
    present.full_copy_bytes = full_copy_bytes;
    DROVER_RETURN_IF_ERROR(copied);
    present.copy = copy;
  }
  return present.copy->Start(kRehearsalPrefix + present.id, present.order, member.id,
                             std::move(definition),
                             {.image = local.id, .labels = Labels(present.id)});
}

Status Rehearsals::Make(Present& present, const ContainerDetail& member) {
  const v1::StartRehearsal& order = present.order;
  const auto tell = [this, &present](const v1::OperationProgress& progress) {
    const std::lock_guard lock(mutex_);
    present.progress = "pulling the image: " + progress.text();
  };
  std::string image = order.current() ? LocalImageId(parts_.engine, member) : order.image();
  const std::string& retained = order.copy().retained();
  // The rollback has given the tag of a built image to the previous build.
  if (const std::string own = RetainedImage(order.project(), order.service(), retained);
      !retained.empty() && parts_.engine->InspectImage(own).ok())
    image = own;
  if (order.round() == 0 && (retained.empty() || !parts_.engine->InspectImage(image).ok()))
    DROVER_RETURN_IF_ERROR(parts_.pull(order.image(), tell, present.stop));
  if (present.stop.canceled) return Aborted("The start of the temporary node was canceled");
  DROVER_ASSIGN_OR_RETURN(const std::string id, order.has_copy()
                                                    ? StartOnCopy(present, member, image)
                                                    : StartEmpty(present, member, image));
  const std::lock_guard lock(mutex_);
  present.container = id;
  return OkStatus();
}

void Rehearsals::Prepare(Present& present, const ContainerDetail& member) {
  Status made;
  try {
    made = Make(present, member);
  } catch (const std::exception& error) {
    made = Internal(std::string("Creating the container failed: ") + error.what());
  }
  const std::lock_guard lock(mutex_);
  present.error = made;
}

StatusOr<std::shared_ptr<Rehearsals::Present>> Rehearsals::Find(const std::string& id) {
  const std::lock_guard lock(mutex_);
  if (present_ == nullptr || present_->id != id) return NotKnown(id);
  const Millis asked = ToMillis(present_->order.lease());
  present_->lease_ends = parts_.now() + std::clamp(asked, kShortestLease, kLongestLease);
  return present_;
}

StatusOr<v1::Rehearsal> Rehearsals::Look(const std::string& id) {
  DROVER_ASSIGN_OR_RETURN(const std::shared_ptr<Present> present, Find(id));
  v1::Rehearsal view;
  view.set_container_name(kRehearsalPrefix + id);
  std::string container;
  {
    const std::lock_guard lock(mutex_);
    view.set_progress(ValidUtf8(present->progress));
    container = present->container;
    if (!present->error.ok()) {
      view.set_state(v1::REHEARSAL_STATE_ENDED);
      *view.mutable_error() = ToOperationError(present->error);
      view.set_full_copy_bytes(present->full_copy_bytes);
      return view;
    }
  }
  view.set_state(v1::REHEARSAL_STATE_PREPARING);
  if (container.empty()) return view;
  const StatusOr<ContainerDetail> detail = parts_.engine->InspectContainer(container);
  if (detail.status().code() == StatusCode::kNotFound) return NotKnown(id);
  if (!detail.ok()) return detail.status();
  view.set_state(v1::REHEARSAL_STATE_RUNNING);
  const auto log =
      ReadRawLog(parts_.engine, *detail, Time{}, steady_clock::now() + kRehearsalLogTimeout)
          .value_or(std::vector<std::string>());
  // What the Security plugin logs for each of the agent's requests if it expects TLS.
  if (RE2::PartialMatch(Joined(log, "\n"), "NotSslRecordException|speaks http plaintext")) {
    view.set_state(v1::REHEARSAL_STATE_ENDED);
    *view.mutable_error() = ToOperationError(FailedPrecondition(
        "The node of " + detail->image +
        " keeps TLS on, whatever its variables and opensearch.yml say, so it cannot be rehearsed"));
    return view;
  }
  // A plugin's thread can keep the process alive.
  const bool hangs = health::HasFatalError(log) && !health::RootCause(log).empty();
  if (detail->state == "running" && !hangs) return view;
  view.set_state(v1::REHEARSAL_STATE_ENDED);
  view.set_exit_code(detail->state == "running" ? -1 : detail->exit_code);
  view.set_oom_killed(detail->oom_killed);
  for (const std::string& line : ShowableMessages(*detail, log, kLogLines)) view.add_log(line);
  return view;
}

StatusOr<v1::RehearsalAnswer> Rehearsals::Call(const std::string& id,
                                               const v1::CallRehearsal& call) {
  DROVER_ASSIGN_OR_RETURN(const std::shared_ptr<Present> present, Find(id));
  DROVER_RETURN_IF_ERROR(AllowsRehearsal(*parts_.policy->Current(), present->order));
  std::string container;
  {
    const std::lock_guard lock(mutex_);
    container = present->container;
  }
  if (container.empty()) return Unavailable("The temporary node is not running yet");
  const StatusOr<ContainerDetail> detail = parts_.engine->InspectContainer(container);
  if (detail.status().code() == StatusCode::kNotFound) return NotKnown(id);
  if (!detail.ok()) return detail.status();
  if (detail->state != "running") return Unavailable("The temporary node has stopped");
  return present->connection.Send(
      parts_.engine, container, static_cast<uint16_t>(present->order.port()), call, present->stop);
}

Status Rehearsals::Remove(const std::shared_ptr<Present>& present) {
  present->stop.canceled = true;
  if (present->worker.joinable()) present->worker.join();
  {
    const std::lock_guard lock(mutex_);
    if (present_ == present) present_.reset();
  }
  swept_ = false;
  return Sweep("");
}

std::map<std::string, std::string> Rehearsals::Labels(const std::string& id) const {
  return {{kRehearsalLabel, id}, {kRehearsalOwnerLabel, parts_.directory}};
}

Status Rehearsals::RemoveContainers(const std::string& but) {
  DROVER_ASSIGN_OR_RETURN(auto containers, parts_.engine->ListContainers({kRehearsalLabel}));
  for (ContainerSummary& container : containers) {
    const std::string& id = container.labels[kRehearsalLabel];
    // Earlier releases named no owner.
    const std::string& owner = container.labels[kRehearsalOwnerLabel];
    if (id.empty() || id == but || (!owner.empty() && owner != parts_.directory)) continue;
    DROVER_RETURN_IF_ERROR(parts_.engine->RemoveContainer(container.id));
    LogInfo(kRoom, "removed the container " + container.name);
  }
  return OkStatus();
}

Status Rehearsals::Sweep(const std::string& but) {
  swept_ = false;
  DROVER_RETURN_IF_ERROR(RemoveContainers(but));
  if (but.empty()) DROVER_RETURN_IF_ERROR(RemoveNodeCopy(parts_.directory));
  swept_ = true;
  return OkStatus();
}

Status Rehearsals::End(const std::string& id, bool keep) {
  const std::lock_guard turn(turn_);
  std::shared_ptr<Present> present;
  {
    const std::lock_guard lock(mutex_);
    if (present_ != nullptr && present_->id == id) present = present_;
    if (keep && present != nullptr)
      present->kept =
          std::chrono::time_point_cast<Time::duration>(std::chrono::system_clock::now());
  }
  if (keep) return present != nullptr ? OkStatus() : NotKnown(id);
  return present != nullptr ? Remove(present) : OkStatus();
}

void Rehearsals::AddKept(v1::HostReport* report) {
  const std::lock_guard lock(mutex_);
  if (present_ == nullptr || !present_->kept || !present_->error.ok()) return;
  v1::KeptRehearsal& kept = *report->mutable_kept_rehearsal();
  kept.set_rehearsal_id(present_->id);
  kept.set_project(present_->order.project());
  kept.set_service(present_->order.service());
  *kept.mutable_created_at() = ToTimestamp(*present_->kept);
}

bool Rehearsals::Tend() {
  const std::lock_guard turn(turn_);
  std::shared_ptr<Present> present;
  std::shared_ptr<const NodeCopy> copy;
  bool is_abandoned = false;
  std::string kept;
  {
    const std::lock_guard lock(mutex_);
    present = present_;
    is_abandoned = present != nullptr && !present->kept && parts_.now() >= present->lease_ends;
    if (present != nullptr && present->kept) kept = present->container;
    if (present != nullptr && present->error.ok() && !present->container.empty())
      copy = present->copy;
  }
  Status done = OkStatus();
  if (is_abandoned) {
    LogWarning(kRoom,
               "the rehearsal " + present->id + " was idle for too long: removing its container");
    done = Remove(present);
  } else if (!kept.empty() &&
             parts_.engine->InspectContainer(kept).status().code() == StatusCode::kNotFound) {
    done = Remove(present);
  } else if (const Status room = copy != nullptr ? copy->CheckDisks() : OkStatus(); !room.ok()) {
    present->stop.canceled = true;
    if (present->worker.joinable()) present->worker.join();
    {
      const std::lock_guard lock(mutex_);
      present->error = room;
    }
    done = Sweep("");
  } else if (!swept_) {
    done = Sweep(present != nullptr && !present->stop.canceled ? present->id : "");
  }
  if (!done.ok()) LogDebug(kRoom, Message(done));
  return std::exchange(last_kept_, kept) != kept;
}

}  // namespace drover::agent
