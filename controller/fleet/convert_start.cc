#include "controller/fleet/convert_start.h"

#include "common/rpc/proto_time.h"
#include "controller/fleet/convert.h"
#include "controller/model/agent_endpoint.h"
#include "controller/model/node_files.h"
#include "controller/model/version_id.h"

namespace drover::fleet {
namespace {

rollout::NodeAccess ToNodeAccess(agent::v1::HttpAccess access) {
  if (access == agent::v1::HTTP_ACCESS_OPEN) return {rollout::Security::kOff};
  if (access == agent::v1::HTTP_ACCESS_LOGIN) return {rollout::Security::kOn};
  if (access == agent::v1::HTTP_ACCESS_TLS) return {rollout::Security::kOn, /*tls=*/true};
  return {};
}

rollout::TrialRun ToTrialRun(const agent::v1::TrialRun& run) {
  static_assert(static_cast<int>(rollout::TrialOutcome::kDataUnused) ==
                agent::v1::TrialOutcome_MAX);
  if (!agent::v1::TrialOutcome_IsValid(run.outcome())) return {};
  return {static_cast<rollout::TrialOutcome>(run.outcome()),
          run.exit_code(),
          run.oom_killed(),
          {run.log().begin(), run.log().end()},
          run.memory_limit_bytes(),
          run.heap_bytes(),
          run.small_heap(),
          run.lower_limit(),
          run.hung(),
          run.plugins_known()
              ? std::optional(std::set<std::string>(run.plugins().begin(), run.plugins().end()))
              : std::nullopt,
          {run.omitted().begin(), run.omitted().end()},
          ToNodeAccess(run.access()),
          ToPathFaults(run.path_faults()),
          run.not_closed()};
}

template <typename Request>
void SetForbiddenUse(rollout::NodeUse use, Request* request) {
  request->set_ignore_empty_translogs(use == rollout::NodeUse::kWrite);
  if (use >= rollout::NodeUse::kJoin) request->add_same_commit(rollout::kAcceptedVersionKey);
  if (use >= rollout::NodeUse::kVote) request->add_same_commit(rollout::kCurrentTermKey);
}

}  // namespace

void Fill(const rollout::TrialStart& verb, agent::v1::Verb* out) {
  agent::v1::TrialStart& trial = *out->mutable_trial_start();
  trial.set_service(verb.service);
  trial.set_image(verb.image);
  trial.mutable_data_paths()->Add(verb.data_paths.begin(), verb.data_paths.end());
  trial.set_metadata(rollout::kNodeMetadata);
  trial.set_lock_file(rollout::kNodeLockFile);
  trial.set_empty_data(verb.empty_data);
  trial.set_backup(verb.backup);
  trial.set_closed(verb.closed);
  trial.set_port(rollout::kDefaultHttpPort);
  trial.set_ready_text(rollout::kNodeStartedText);
  (*trial.mutable_environment())[rollout::kInitialStateTimeout] = "0s";
  trial.set_java_options_variable(rollout::kJavaOptionsVariable);
  *trial.mutable_timeout() = ToDuration(verb.timeout);
}

void Fill(const rollout::CompareVolume& verb, agent::v1::Verb* out) {
  agent::v1::CompareVolume& compare = *out->mutable_compare_volume();
  compare.set_service(verb.service);
  compare.set_name(verb.name);
  compare.add_patterns(rollout::kTranslogFiles);
  SetForbiddenUse(verb.use, &compare);
}

void Fill(const rollout::RestoreContainer& verb, agent::v1::Verb* out) {
  agent::v1::RestoreContainer& restore = *out->mutable_restore_container();
  restore.mutable_volume()->set_service(verb.volume.service);
  restore.mutable_volume()->set_path(verb.volume.path);
  restore.mutable_volume()->set_name(verb.volume.name);
  restore.mutable_volume()->set_aside(verb.volume.aside);
  restore.set_image_id(verb.image_id);
  restore.add_unless_added(rollout::kTranslogFiles);
  restore.set_keep_data(verb.keep_data);
  SetForbiddenUse(verb.unless, &restore);
}

void Fill(const rollout::AwaitAnswer& verb, agent::v1::Verb* out) {
  agent::v1::AwaitAnswer& await = *out->mutable_await_answer();
  await.set_service(verb.service);
  await.set_port(static_cast<uint32_t>(verb.port));
  await.set_path(verb.path);
  *await.mutable_timeout() = ToDuration(verb.timeout);
}

void ApplyStartResult(const agent::v1::OperationEnd& end, rollout::OperationEnd* out) {
  out->trial = ToTrialRun(end.trial_start().next());
  out->current_trial = ToTrialRun(end.trial_start().current());
  out->added = end.compare_volume().added();
  out->container_id = end.restore_container().container_id();
  out->aside = end.restore_container().aside();
  out->path = end.restore_container().log();
  out->intact = end.restore_container().intact();
  const auto& edited = end.restore_container().edited_files();
  out->edited_files.assign(edited.begin(), edited.end());
  const auto& differences = end.restore_container().differences();
  out->differences.assign(differences.begin(), differences.end());
  out->status_code = static_cast<int>(end.await_answer().status_code());
  if (end.has_await_answer()) out->path = end.await_answer().path();
  out->dashboards = ToDashboardsRun(end.await_answer().dashboards());
}

std::vector<rollout::PathFault> ToPathFaults(
    const google::protobuf::RepeatedPtrField<agent::v1::PathFault>& faults) {
  using Kind = rollout::PathFault::Kind;
  static_assert(static_cast<int>(Kind::kReadOnlyMount) == agent::v1::PathFaultKind_MAX);
  std::vector<rollout::PathFault> out;
  for (const agent::v1::PathFault& one : faults) {
    if (one.kind() < agent::v1::PATH_FAULT_KIND_MISSING ||
        one.kind() > agent::v1::PathFaultKind_MAX)
      continue;
    out.push_back({static_cast<Kind>(one.kind()), one.path(), one.host_path(), one.mount(),
                   one.owner(), one.mode(), one.user(), one.is_own_directory(),
                   one.is_in_container()});
  }
  return out;
}

health::DashboardsRun ToDashboardsRun(const agent::v1::DashboardsRun& run) {
  health::DashboardsRun out{.red = run.red(),
                            .message = run.message(),
                            .migrating = run.migrating(),
                            .awaited_index = run.awaited_index(),
                            .files_edited = run.files_edited(),
                            .version = run.version(),
                            .hosts = {run.hosts().begin(), run.hosts().end()}};
  if (run.has_status_code()) out.status_code = static_cast<int>(run.status_code());
  if (run.has_last_exit_code()) out.last_exit_code = run.last_exit_code();
  return out;
}

health::NodeRun ToNodeRun(const agent::v1::NodeRun& run) {
  health::NodeRun out{.started = run.started(),
                      .fatal_error = run.fatal_error(),
                      .last_oom_killed = run.last_oom_killed(),
                      .started_before = run.started_before(),
                      .root_cause = run.root_cause(),
                      .disk_full = run.disk_full(),
                      .join_fault = run.join_fault()};
  if (run.ports_known())
    out.listening_ports.emplace(run.listening_ports().begin(), run.listening_ports().end());
  if (run.has_last_exit_code()) out.last_exit_code = run.last_exit_code();
  return out;
}

std::shared_ptr<const rollout::NodeFacts> ToNodeFacts(const agent::v1::NodeFacts& facts) {
  auto out = std::make_shared<rollout::NodeFacts>();
  out->data_path = facts.data_path();
  out->directory = facts.directory();
  out->mount = facts.mount();
  out->unreadable = facts.unreadable();
  out->has_data = facts.has_data();
  out->node_id = facts.node_id();
  out->unknown_indexes = facts.unknown_indexes();
  out->owner = facts.owner();
  out->user = facts.user();
  out->oom_killed = facts.oom_killed();
  out->memory_limit_bytes = facts.memory_limit_bytes();
  out->heap_bytes = facts.heap_bytes();
  if (facts.has_free_bytes()) out->free_bytes = facts.free_bytes();
  if (facts.has_listens()) out->listens = facts.listens();
  if (facts.has_exit_code()) out->exit_code = facts.exit_code();
  out->log = {facts.log().begin(), facts.log().end()};
  out->locations = {facts.locations().begin(), facts.locations().end()};
  out->compose = {facts.compose().begin(), facts.compose().end()};
  out->moved = facts.moved();
  out->mounted_directory = facts.mounted_directory();
  out->taken_ports = {facts.taken_ports().begin(), facts.taken_ports().end()};
  out->env_file = facts.env_file();
  out->password_variable = facts.password_variable();
  out->unused_volumes_error = facts.unused_volumes_error();
  for (const agent::v1::UnusedVolume& one : facts.unused_volumes()) {
    out->unused_volumes.push_back({one.name(),
                                   rollout::DecodeVersionId(one.version()),
                                   {one.indexes().begin(), one.indexes().end()},
                                   ToTime(one.written_at()),
                                   one.node_id()});
  }
  out->version = rollout::DecodeVersionId(facts.version());
  for (const auto& index : facts.indexes())
    out->indexes[index.first] = rollout::DecodeVersionId(index.second);
  return out;
}

}  // namespace drover::fleet
