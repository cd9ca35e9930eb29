#include "controller/fleet/convert.h"

#include <utility>
#include "controller/fleet/agents.h"
#include "controller/fleet/comparison.h"
#include "controller/fleet/convert_start.h"
#include "controller/fleet/convert_volumes.h"

namespace drover::fleet {
namespace {

namespace pb = drover::agent::v1;
using rollout::OperationErrorCode;
using rollout::OperationState;

void Fill(const rollout::Kept& kept, pb::Kept* out) {
  out->mutable_paths()->Add(kept.paths.begin(), kept.paths.end());
  out->set_image(kept.image);
  out->set_image_id(kept.image_id);
  out->set_in_file(kept.in_file);
  out->set_data_was_replaced(kept.data_was_replaced);
  out->set_version(kept.version);
}

// One overload for each verb: a new one in the variant does not compile without its own.
void Fill(const rollout::PullImage& verb, pb::Verb* out) {
  // An operation of its own, so that an agent that does not know it refuses instead of pulling.
  if (verb.local) {
    pb::UseLocalImage* const use = out->mutable_use_local_image();
    use->set_service(verb.service);
    use->set_image(verb.image);
    use->set_retain_as(verb.retain_as);
    use->set_restore(verb.restore);
    return;
  }
  out->mutable_pull_image()->set_service(verb.service);
  out->mutable_pull_image()->set_image(verb.image);
}
void Fill(const rollout::SetImage& verb, pb::Verb* out) {
  out->mutable_set_image()->set_service(verb.service);
  out->mutable_set_image()->set_image(verb.image);
  out->mutable_set_image()->set_expect(verb.expect);
  out->mutable_set_image()->mutable_along()->Add(verb.along.begin(), verb.along.end());
  out->mutable_set_image()->set_or_leave(verb.or_leave);
}
void Fill(const rollout::RestoreFile& verb, pb::Verb* out) {
  out->mutable_restore_file()->set_operation_id(verb.operation_id.str());
}
void Fill(const rollout::StopService& verb, pb::Verb* out) {
  out->mutable_stop_service()->set_service(verb.service);
  *out->mutable_stop_service()->mutable_timeout() = ToDuration(verb.timeout);
  out->mutable_stop_service()->set_by_engine(verb.by_engine);
  out->mutable_stop_service()->set_process(verb.process);
  if (verb.kept != rollout::Kept{}) Fill(verb.kept, out->mutable_stop_service()->mutable_kept());
}
void Fill(const rollout::UpService& verb, pb::Verb* out) {
  // A verb of its own: an agent that does not know it refuses, and does not run the file instead.
  if (!verb.former.empty()) {
    out->mutable_start_former()->set_service(verb.service);
    out->mutable_start_former()->set_container_id(verb.former);
    return;
  }
  out->mutable_up_service()->set_service(verb.service);
  out->mutable_up_service()->set_recreate(verb.recreate);
  if (verb.kept != rollout::Kept{}) Fill(verb.kept, out->mutable_up_service()->mutable_kept());
  out->mutable_up_service()->set_or_former(verb.or_former);
  out->mutable_up_service()->set_backup(verb.backup);
  out->mutable_up_service()->set_closed(verb.closed);
  out->mutable_up_service()->set_without_jobs(verb.without_jobs);
  out->mutable_up_service()->mutable_bootstrap()->insert(verb.bootstrap.begin(),
                                                         verb.bootstrap.end());
}
void Fill(const rollout::RunHook& verb, pb::Verb* out) {
  static_assert(static_cast<int>(rollout::HookPart::kAction) + 1 == pb::HOOK_PART_ACTION);
  pb::RunHook* const hook = out->mutable_run_hook();
  hook->set_name(verb.name);
  hook->set_part(static_cast<pb::HookPart>(static_cast<int>(verb.part) + 1));
  hook->set_cluster(verb.cluster);
  hook->set_node(verb.node);
  hook->set_service(verb.service);
  hook->set_key(verb.key);
  hook->set_serving(verb.serving);
}

OperationState ToState(pb::OperationState state, OperationState unknown) {
  switch (state) {
    case pb::OPERATION_STATE_ACCEPTED:
      return OperationState::kAccepted;
    case pb::OPERATION_STATE_RUNNING:
      return OperationState::kRunning;
    case pb::OPERATION_STATE_SUCCEEDED:
      return OperationState::kSucceeded;
    case pb::OPERATION_STATE_FAILED:
      return OperationState::kFailed;
    case pb::OPERATION_STATE_INTERRUPTED:
      return OperationState::kInterrupted;
    case pb::OPERATION_STATE_REFUSED:
      return OperationState::kRefused;
    default:
      return unknown;
  }
}

OperationErrorCode ToCode(pb::OperationErrorCode code) {
  static_assert(static_cast<int>(OperationErrorCode::kNewerData) ==
                pb::OPERATION_ERROR_CODE_NEWER_DATA);
  const bool known = code >= 0 && code <= pb::OPERATION_ERROR_CODE_NEWER_DATA;
  return known ? static_cast<OperationErrorCode>(code) : OperationErrorCode::kInternal;
}

void ApplyResult(const pb::OperationEnd& end, rollout::OperationEnd* out) {
  switch (end.result_case()) {
    case pb::OperationEnd::kPullImage:
      out->digest = end.pull_image().digest();
      out->image_id = end.pull_image().image_id();
      out->message = end.pull_image().not_pulled();
      return;
    case pb::OperationEnd::kSetImage:
      out->path = end.set_image().path();
      out->old_sha256 = end.set_image().old_sha256();
      out->new_sha256 = end.set_image().new_sha256();
      out->old_image = end.set_image().old_image();
      out->left_for.assign(end.set_image().left_for().begin(), end.set_image().left_for().end());
      return;
    case pb::OperationEnd::kRestoreFile:
      out->path = end.restore_file().path();
      out->new_sha256 = end.restore_file().sha256();
      out->left_for.assign(end.restore_file().left_for().begin(),
                           end.restore_file().left_for().end());
      return;
    case pb::OperationEnd::kStopService:
      out->container_id = end.stop_service().container_id();
      out->exit_code = end.stop_service().exit_code();
      out->killed = end.stop_service().killed();
      out->passed_on = end.stop_service().passed_on();
      out->skipped_hooks = end.stop_service().skipped_hooks();
      out->took = ToMillis(end.stop_service().took());
      return;
    case pb::OperationEnd::kUpService:
      out->container_id = end.up_service().container_id();
      out->image_id = end.up_service().image_id();
      out->former = end.up_service().former();
      out->followed = end.up_service().followed();
      return;
    case pb::OperationEnd::kCopyVolume:
      out->copy = end.copy_volume().copy();
      out->bytes = end.copy_volume().bytes();
      out->shared_bytes = end.copy_volume().shared_bytes();
      out->new_sha256 = end.copy_volume().sha256();
      return;
    case pb::OperationEnd::kRestoreVolume:
      out->copy = end.restore_volume().copy();
      out->aside = end.restore_volume().aside();
      out->bytes = end.restore_volume().bytes();
      return;
    case pb::OperationEnd::kSetAsideVolume:
      out->aside = end.set_aside_volume().aside();
      out->bytes = end.set_aside_volume().bytes();
      return;
    case pb::OperationEnd::kRunHook:
      out->exit_code = end.run_hook().exit_code();
      out->result_unknown = end.run_hook().unknown();
      out->nothing_to_undo = end.run_hook().nothing_to_undo();
      return;
    case pb::OperationEnd::kTrialStart:
    case pb::OperationEnd::kCompareVolume:
    case pb::OperationEnd::kRestoreContainer:
    case pb::OperationEnd::kAwaitAnswer:
      return ApplyStartResult(end, out);
    case pb::OperationEnd::RESULT_NOT_SET:
      return;
  }
}

// A container that never started has no time of its start, and 0 stays 0.
Time ByController(const google::protobuf::Timestamp& time, Millis clock_offset) {
  const Time host = ToTime(time);
  return host == Time{} ? host : host - clock_offset;
}

rollout::ContainerView ToView(const pb::Container& container, Millis clock_offset) {
  rollout::ContainerView view;
  view.id = container.id();
  view.name = container.name();
  view.image = container.image();
  view.image_id = container.image_id();
  view.state = container.state();
  view.health = container.health();
  view.hostname = container.hostname();
  view.exit_code = container.exit_code();
  view.restart_count = container.restart_count();
  view.oom_killed = container.oom_killed();
  view.started_at = ByController(container.started_at(), clock_offset);
  view.finished_at = ByController(container.finished_at(), clock_offset);
  for (const pb::Mount& mount : container.mounts()) {
    view.mounts.push_back({mount.type(), mount.name(), mount.source(), mount.destination(),
                           mount.anonymous(), mount.read_only(), mount.device()});
  }
  for (const pb::PublishedPort& port : container.ports()) {
    view.ports.push_back({port.host_ip(), static_cast<int>(port.host_port()),
                          static_cast<int>(port.container_port()), port.ephemeral()});
  }
  view.host_network = container.host_network();
  view.network_container = container.network_container();
  view.closed = container.closed();
  if (container.has_run()) view.run = ToNodeRun(container.run());
  if (container.has_dashboards()) view.dashboards = ToDashboardsRun(container.dashboards());
  view.health_output = container.health_output();
  view.restart_policy = container.restart_policy();
  view.image_bytes = container.image_bytes();
  for (const pb::Process& process : container.processes())
    view.processes.push_back({process.pid(), process.parent(), process.program()});
  view.addresses.assign(container.addresses().begin(), container.addresses().end());
  view.aliases.assign(container.aliases().begin(), container.aliases().end());
  return view;
}

rollout::ImageView ToView(const pb::Image& image) {
  rollout::ImageView view;
  view.reference = image.reference();
  view.present = image.present();
  view.bytes = image.bytes();
  view.error = image.error();
  if (view.present && view.error.empty()) {
    view.entries.emplace(image.entries().begin(), image.entries().end());
  }
  view.paths.assign(image.paths().begin(), image.paths().end());
  view.digest = image.digest();
  view.not_found = image.not_found();
  view.id = image.id();
  return view;
}

rollout::ImageEdit ToEdit(const pb::ImageEdit& edit) {
  rollout::ImageEdit out{edit.service(), edit.image(), edit.path(), {}, edit.error()};
  out.line = static_cast<int>(edit.line());
  out.tracked = edit.tracked();
  out.variables.assign(edit.variables().begin(), edit.variables().end());
  for (const pb::ChangedImage& other : edit.others()) out.others[other.service()] = other.image();
  return out;
}

rollout::ServiceView ToView(const pb::Service& service, Millis clock_offset) {
  rollout::ServiceView view;
  view.name = service.name();
  view.image = service.image();
  view.image_id = service.image_id();
  view.built = service.built();
  view.depends_on.insert(service.depends_on().begin(), service.depends_on().end());
  view.compose.assign(service.compose().begin(), service.compose().end());
  view.unset_variables.assign(service.unset_variables().begin(), service.unset_variables().end());
  if (const pb::BackupEstimate& backup = service.backup(); service.has_backup()) {
    view.backup = {backup.copied_bytes(), backup.directory(),    backup.device(),
                   backup.free_bytes(),   backup.on_data_disk(), backup.links()};
  }
  if (service.has_restore_obstacle()) view.restore_obstacle = service.restore_obstacle();
  view.return_backup = service.return_backup();
  if (service.has_node()) view.node = ToNodeFacts(service.node());
  if (service.has_container()) view.container = ToView(service.container(), clock_offset);
  view.environment.insert(service.environment().begin(), service.environment().end());
  view.running_environment.insert(service.running_environment().begin(),
                                  service.running_environment().end());
  view.hostname = service.hostname();
  view.stop_grace_period = ToMillis(service.stop_grace_period());
  ReadComparison(service, &view);
  view.path_faults = ToPathFaults(service.path_faults());
  view.containers = static_cast<int>(service.containers());
  view.error = service.error();
  view.set_variables.insert(service.set_variables().begin(), service.set_variables().end());
  return view;
}

StatusCode CodeOf(pb::OperationErrorCode code) {
  switch (code) {
    case pb::OPERATION_ERROR_CODE_UNKNOWN_PROJECT:
    case pb::OPERATION_ERROR_CODE_UNKNOWN_SERVICE:
    case pb::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND:
      return StatusCode::kNotFound;
    case pb::OPERATION_ERROR_CODE_POLICY_DENIED:
      return StatusCode::kPermissionDenied;
    case pb::OPERATION_ERROR_CODE_REGISTRY_UNREACHABLE:
      return StatusCode::kUnavailable;
    case pb::OPERATION_ERROR_CODE_INVALID_PROJECT:
    case pb::OPERATION_ERROR_CODE_FILE_CHANGED:
    case pb::OPERATION_ERROR_CODE_STALE_EPOCH:
      return StatusCode::kFailedPrecondition;
    case pb::OPERATION_ERROR_CODE_DEADLINE_PASSED:
      return StatusCode::kDeadlineExceeded;
    case pb::OPERATION_ERROR_CODE_DISK_FULL:
      return StatusCode::kResourceExhausted;
    case pb::OPERATION_ERROR_CODE_CANCELED:
      return StatusCode::kCancelled;
    case pb::OPERATION_ERROR_CODE_UNSUPPORTED_VERB:
      return StatusCode::kUnimplemented;
    default:
      return StatusCode::kInternal;
  }
}

std::map<std::string, rollout::HookView> ToViews(const auto& hooks) {
  std::map<std::string, rollout::HookView> views;
  for (const pb::Hook& hook : hooks) {
    views[hook.name()] = {ToMillis(hook.timeout()), hook.has_undo(), hook.reboots(),
                          hook.conditional(), hook.problem()};
  }
  return views;
}

// From a Hello or a HostReport.
void ApplyVersions(const auto& message, rollout::HostView* view) {
  view->engine_version = message.engine_version();
  view->compose_versions.clear();
  for (const pb::ComposeVersion& compose : message.compose_versions()) {
    view->compose_versions.push_back(compose.spelling() + " " + compose.version());
  }
}

}  // namespace

pb::StartOperation ToProto(const rollout::OperationOrder& order, uint64_t epoch) {
  pb::StartOperation out;
  out.set_operation_id(order.id.str());
  out.set_epoch(epoch);
  *out.mutable_deadline() = ToTimestamp(order.deadline);
  if (order.begin_by) *out.mutable_begin_by() = ToTimestamp(*order.begin_by);
  out.set_project(order.project);
  std::visit([&out](const auto& verb) { Fill(verb, out.mutable_verb()); }, order.verb);
  if (out.verb().has_run_hook()) out.mutable_verb()->mutable_run_hook()->set_host(order.host);
  return out;
}

rollout::OperationEnd FromProto(const pb::OperationEnd& end) {
  rollout::OperationEnd out;
  out.state = ToState(end.state(), OperationState::kFailed);
  out.error = ToCode(end.error().code());
  out.message = end.error().message();
  out.nothing_moved = end.error().nothing_moved();
  out.output.assign(end.error().output().begin(), end.error().output().end());
  out.started_at = ToTime(end.started_at());
  out.ended_at = ToTime(end.ended_at());
  ApplyResult(end, &out);
  return out;
}

OperationEvent FromProto(const pb::OperationEvent& event) {
  OperationEvent out;
  out.operation_id = OperationId(event.operation_id());
  out.sequence = event.sequence();
  switch (event.event_case()) {
    case pb::OperationEvent::kState:
      out.state = ToState(event.state(), OperationState::kRunning);
      break;
    case pb::OperationEvent::kProgress:
      out.state = OperationState::kRunning;
      out.is_progress = true;
      out.progress = {event.progress().text(), event.progress().current_bytes(),
                      event.progress().total_bytes()};
      break;
    case pb::OperationEvent::kEnd:
      out.is_end = true;
      out.end = FromProto(event.end());
      out.state = out.end.state;
      break;
    case pb::OperationEvent::EVENT_NOT_SET:
      out.state = OperationState::kRunning;
      break;
  }
  return out;
}

rollout::ProjectView FromProto(const pb::Project& project, Millis clock_offset) {
  rollout::ProjectView view;
  view.name = project.name();
  view.working_dir = project.working_dir();
  for (const pb::ProjectFile& file : project.files()) {
    view.file_sha256[file.path()] = file.sha256();
  }
  for (const pb::Service& service : project.services()) {
    view.services.push_back(ToView(service, clock_offset));
  }
  view.error = project.error();
  view.denials.assign(project.denials().begin(), project.denials().end());
  view.denied_by_policy = project.denied_by_policy();
  view.inactive_services.assign_range(project.inactive_services());
  for (const pb::Image& image : project.images()) view.images.push_back(ToView(image));
  for (const pb::ImageEdit& edit : project.edits()) view.edits.push_back(ToEdit(edit));
  return view;
}

Status ErrorOf(const pb::OperationError& error, const std::string& host) {
  const std::string message = "host " + host + ": " + error.message();
  if (error.code() == pb::OPERATION_ERROR_CODE_ENGINE_DOWN) return EngineDown(message);
  return MakeStatus(CodeOf(error.code()), message);
}

void ApplyHello(const pb::Hello& hello, rollout::HostView* view) {
  view->agent_version = hello.agent_version();
  view->boot_id = hello.boot_id();
  view->protocol = hello.protocol();
  ApplyVersions(hello, view);
  view->policy_summary.assign(hello.policy_summary().begin(), hello.policy_summary().end());
}

void ApplyReport(const pb::HostReport& report, Time now, rollout::HostView* view) {
  if (report.has_host_time()) view->clock_offset = ToTime(report.host_time()) - now;
  view->projects.clear();
  for (const pb::Project& project : report.projects()) {
    view->projects.push_back(FromProto(project, view->clock_offset));
  }
  view->disks.clear();
  for (const pb::Disk& disk : report.disks()) {
    view->disks.push_back(
        {disk.path(), disk.total_bytes(), disk.free_bytes(), disk.holds_copies()});
  }
  view->engine_error = report.engine_error();
  if (!report.engine_version().empty()) ApplyVersions(report, view);
  view->kernel_settings.clear();
  view->kernel_settings.insert(report.kernel_settings().begin(), report.kernel_settings().end());
  view->addresses = {report.addresses().begin(), report.addresses().end()};
  view->memory_available_bytes = report.memory_available_bytes();
  if (!report.policy_summary().empty()) {
    view->policy_summary.assign(report.policy_summary().begin(), report.policy_summary().end());
  }
  view->hooks = ToViews(report.hooks());
  view->actions = ToViews(report.actions());
  view->removed_backups.assign(report.removed_backups().begin(), report.removed_backups().end());
  view->kept_rehearsal.reset();
  if (const auto& kept = report.kept_rehearsal(); report.has_kept_rehearsal()) {
    view->kept_rehearsal = {kept.rehearsal_id(), kept.project(), kept.service(),
                            ToTime(kept.created_at()) - view->clock_offset};
  }
  view->booted_at.reset();
  if (report.has_booted_at()) view->booted_at = ToTime(report.booted_at()) - view->clock_offset;
  view->last_seen = now;
}

}  // namespace drover::fleet
