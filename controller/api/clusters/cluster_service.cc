#include "controller/api/clusters/cluster_service.h"

#include <map>
#include <utility>
#include <vector>

#include "controller/api/clusters/cluster_changes.h"
#include "controller/api/clusters/stored_passwords.h"
#include "controller/api/rollouts/plan_request.h"
#include "controller/api/server/unary.h"
#include "controller/driver/targets.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/selection.h"
#include "controller/model/version.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/same_members.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/windows.h"

namespace drover::api {
namespace {

constexpr size_t kMaxSurveys = 200;

// What the file alone says.
void Fill(const store::ClusterRecord& record, const rollout::ClusterSpec& spec, pb::Cluster* out) {
  out->set_name(record.name);
  for (const auto& endpoint : spec.endpoints) out->add_endpoints(endpoint);
  out->set_repository(spec.snapshot.repository);
  for (const auto& member : spec.members) {
    pb::MemberRef* const to = out->add_members()->mutable_member();
    to->set_name(member.node);
    to->set_host(member.host);
    to->set_project(member.project);
    to->set_service(member.service);
  }
  out->mutable_labels()->insert(spec.labels.begin(), spec.labels.end());
  out->set_stay(spec.stay);
  for (const auto& window : spec.windows) out->add_windows(rollout::Describe(window));
  out->set_file(record.file);
  ToProto(record.applied_at, out->mutable_applied_at());
}

// During a rollout the two are expected to differ.
void AddDrift(const rollout::ClusterSpec& spec, const std::vector<rollout::HostView>& hosts,
              pb::Cluster* out) {
  if (!out->active_rollout().empty()) return;
  for (const std::string& line : rollout::DescribeDrift(spec, hosts)) out->add_drift(line);
}

// Adds what was seen; members as seen take the place of those of the file.
void Merge(const jobs::Look& look, pb::Cluster* out) {
  if (look.members_size() > 0) *out->mutable_members() = look.members();
  out->set_version(look.version());
  out->set_health(look.health());
  if (look.has_verdict()) *out->mutable_verdict() = look.verdict();
  *out->mutable_nodes() = look.nodes();
  *out->mutable_unlisted_nodes() = look.unlisted_nodes();
  if (look.has_write_blocks()) out->set_write_blocks(look.write_blocks());
  if (look.has_expiring_certificate())
    *out->mutable_expiring_certificate() = look.expiring_certificate();
  if (look.has_client_certificate_expires_at())
    *out->mutable_client_certificate_expires_at() = look.client_certificate_expires_at();
  if (look.refuses_password()) out->set_refuses_password(true);
  if (look.certificate_is_not_admin()) out->set_certificate_is_not_admin(true);
  out->set_problem(look.problem());
  out->set_problem_cause(look.problem_cause());
  out->set_access_fault(look.access_fault());
  if (look.needs_credentials()) out->set_needs_credentials(true);
}

rollout::PlanRequest PlanRequestOf(const pb::CheckClusterRequest& request, const Caller& caller) {
  rollout::PlanRequest wanted;
  wanted.cluster = request.name();
  wanted.to_version = request.to_version();
  wanted.image = request.image();
  wanted.waivers = WaiversOf(request, caller.name);
  wanted.accept_downtime = request.accept_downtime();
  if (request.strategy() == pb::STRATEGY_FULL) wanted.strategy = rollout::Strategy::kFull;
  wanted.without_repository = request.without_repository();
  if (!request.own_backup().empty() || !request.own_backup_reason().empty()) {
    wanted.own_backup = {request.own_backup(), request.own_backup_reason(), caller.name};
  }
  return wanted;
}

}  // namespace

ClusterService::ClusterService(const jobs::Parts& parts, Millis look_timeout)
    : parts_(parts), looks_(parts), look_timeout_(look_timeout), discovery_(parts, kMaxSurveys) {}

void ClusterService::Shutdown() {
  releases_.Shutdown();
  looks_.Shutdown();
  outlooks_.Shutdown();
  discovery_.Shutdown();
}

std::string ClusterService::ActiveRollout(const std::string& cluster) {
  const auto open = parts_.rollouts->FindEntries({.open = true, .cluster = cluster});
  return open.ok() && !open->empty() ? open->front().id : "";
}

// A cluster that got another name in its file is there under both.
std::vector<std::string> ClusterService::OtherNames(const rollout::ClusterSpec& spec) {
  std::vector<std::string> warnings;
  const auto known = parts_.clusters->ListClusters();
  if (!known.ok()) return warnings;
  for (const store::ClusterRecord& record : *known) {
    if (record.name == spec.name) continue;
    const auto other = parts_.parse_cluster_file(record.file, record.name);
    const std::string member = other.ok() ? rollout::MemberOfBoth(*other, spec) : "";
    if (member.empty()) continue;
    warnings.push_back("warning: cluster " + record.name + " has the node " + member +
                       " as well; if that is this cluster's old name, run: drover cluster remove " +
                       record.name);
  }
  return warnings;
}

Status ClusterService::Apply(const Caller& caller, const pb::ApplyClusterRequest& request,
                             bool dry_run, pb::ApplyClusterResponse* response) {
  const std::string file_name =
      request.file_name().empty() ? "the cluster file" : request.file_name();
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec,
                          parts_.parse_cluster_file(request.file(), file_name));
  const auto hosts = parts_.agents->Hosts();
  DROVER_RETURN_IF_ERROR(
      CheckHosts(spec, parts_.coordinator->AppliedFile(spec.name).value_or(rollout::ClusterSpec()),
                 file_name, hosts));
  DROVER_RETURN_IF_ERROR(CheckCredentialFiles(spec, file_name));

  std::vector<std::string> changes;
  bool changed = true;
  const auto before = parts_.clusters->GetCluster(spec.name);
  if (!before.ok() && before.status().code() != StatusCode::kNotFound) return before.status();
  if (before.ok()) {
    // A file of an older version that no longer parses can't be compared; it is replaced.
    const auto old_spec = parts_.parse_cluster_file(before->file, spec.name);
    if (old_spec.ok()) changes = Changes(*old_spec, spec);
    changed = !old_spec.ok() || *old_spec != spec;
    if (changed && changes.empty()) changes.emplace_back("the file was replaced");
  }
  const store::ClusterRecord record{spec.name, request.file(),
                                    changed ? parts_.clock->Now() : before->applied_at};
  // New comments are stored, but are no change.
  if (!dry_run && (changed || before->file != record.file))
    DROVER_RETURN_IF_ERROR(parts_.clusters->PutCluster(record));
  if (!dry_run && changed) {
    rollout::Record event;
    event.kind = "cluster.applied";
    event.text = "cluster " + spec.name + (before.ok() ? " was changed" : " was added");
    event.fields = {{"by", caller.name}, {"cluster", spec.name}};
    parts_.coordinator->Append(event);
  }

  Fill(record, spec, response->mutable_cluster());
  const std::string active = ActiveRollout(spec.name);
  response->mutable_cluster()->set_active_rollout(active);
  if (!active.empty() && !changes.empty()) {
    changes.push_back("warning: rollout " + active +
                      " uses endpoints, tls and auth of this file from now on, if the same cluster "
                      "answers, and stay and windows until its first stop. It leaves out removed "
                      "nodes and does not change added ones; the rest applies to the next rollout");
  }
  for (const auto& warning : Warnings(spec, hosts)) changes.push_back(warning);
  for (const auto& warning : OtherNames(spec)) changes.push_back(warning);
  response->set_created(!before.ok());
  for (const auto& change : changes) response->add_changes(change);
  return OkStatus();
}

Status ClusterService::Get(const std::string& name, pb::Cluster* out) {
  DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record, parts_.clusters->GetCluster(name));
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec,
                          parts_.parse_cluster_file(record.file, name));
  Fill(record, spec, out);
  out->set_active_rollout(ActiveRollout(name));
  AddDrift(spec, parts_.agents->Hosts(), out);
  Merge(looks_.At({{record.file, spec}}, jobs::Depth::kMembers, look_timeout_).front(), out);
  const rollout::World world = driver::ReportedWorld(*parts_.agents, spec, out->version());
  for (const rollout::HostView& host : world.hosts) {
    for (pb::ClusterMember& node : *out->mutable_members()) {
      if (host.cordoned && node.member().host() == host.name) node.set_cordoned(true);
    }
  }
  for (const auto& mismatch : rollout::FindDashboardsMismatches(spec, world)) {
    if (mismatch.upgradable) out->add_outdated_dashboards(mismatch.text);
  }
  return OkStatus();
}

grpc::Status ClusterService::Remove(const Caller& caller, const std::string& name,
                                    pb::RemoveClusterResponse* out) {
  const auto record = parts_.clusters->GetCluster(name);
  if (!record.ok()) return rpc::ToGrpc(record.status());
  const auto hold = parts_.coordinator->LockCluster(name, "the removal");
  if (!hold.ok()) return jobs::ClusterBusy(hold.status());
  const auto registered = parts_.clusters->ListClusters();
  if (!registered.ok()) return rpc::ToGrpc(registered.status());
  // First, so that the command can be repeated after a failure.
  const auto deleted = DeleteStoredFiles(parts_.info.data_folder, *record, *registered);
  if (!deleted.ok()) return rpc::ToGrpc(deleted.status());
  for (const std::string& path : *deleted) out->add_deleted_files(path);
  const Status removed = parts_.clusters->RemoveCluster(name);
  if (!removed.ok()) return rpc::ToGrpc(removed);
  // A file of an older version may no longer parse; it can go all the same.
  const auto spec = parts_.parse_cluster_file(record->file, name);
  Fill(*record, spec.ok() ? *spec : rollout::ClusterSpec(), out->mutable_cluster());
  rollout::Record event;
  event.kind = "cluster.removed";
  event.text =
      "cluster " + name + " was removed: Drover no longer manages it, and it keeps running";
  event.fields = {{"by", caller.name}, {"cluster", name}};
  parts_.coordinator->Append(event);
  return grpc::Status::OK;
}

grpc::Status ClusterService::Check(const Caller& caller, const pb::CheckClusterRequest& request,
                                   pb::CheckClusterResponse* response) {
  const rollout::PlanRequest wanted = PlanRequestOf(request, caller);
  if (wanted.own_backup) {
    const Status may = Authorize(caller, "RolloutService/WaiveCheck");
    if (!may.ok()) return rpc::ToGrpc(may);
  }
  const auto checks = parts_.coordinator->Check(wanted);
  if (!checks.ok()) return rpc::ToGrpc(checks.status());
  for (const auto& check : *checks) ToProto(check, response->add_checks());
  return grpc::Status::OK;
}

Status ClusterService::List(const pb::ListClustersRequest& request,
                            pb::ListClustersResponse* response) {
  DROVER_ASSIGN_OR_RETURN(const auto known, jobs::ChooseClusters(parts_, request.selector()));
  response->set_selector(request.selector());
  std::vector<jobs::ClusterToLookAt> wanted;
  std::vector<pb::Cluster*> shown;
  DROVER_ASSIGN_OR_RETURN(const auto open, parts_.rollouts->FindEntries({.open = true}));
  std::map<std::string, std::string> active;
  for (const store::Entry& entry : open) active.emplace(entry.cluster, entry.id);
  const auto hosts =
      request.files_only() ? std::vector<rollout::HostView>() : parts_.agents->Hosts();
  for (const auto& [record, spec] : known) {
    pb::Cluster* const cluster = response->add_clusters();
    if (!spec.ok()) {
      cluster->set_name(record.name);
      cluster->set_file(record.file);
      cluster->set_problem(Message(spec.status()));
      continue;
    }
    Fill(record, *spec, cluster);
    if (request.files_only()) continue;
    cluster->set_active_rollout(active[record.name]);
    AddDrift(*spec, hosts, cluster);
    wanted.push_back({record.file, *spec});
    shown.push_back(cluster);
  }
  const auto looks = looks_.At(wanted, jobs::Depth::kHealth, look_timeout_);
  for (size_t i = 0; i < looks.size(); ++i) {
    Merge(looks[i], shown[i]);
    std::string held_back;
    if (const auto patch = releases_.NewestPatch(wanted[i].spec, looks[i].version(), &held_back))
      shown[i]->set_newest_patch(*patch);
    if (!held_back.empty()) shown[i]->set_held_back_patch(held_back);
  }
  return annotate_ && !request.files_only() ? annotate_(response) : OkStatus();
}

StatusOr<std::unique_ptr<jobs::Source<pb::CheckClustersResponse>>> ClusterService::CheckSeveral(
    const Caller& caller, const pb::CheckClustersRequest& request,
    const std::shared_ptr<Stream>& stream) {
  if (request.selector().empty() != request.all()) {
    return InvalidArgument("no clusters are selected: expected either a selector or `all`");
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::PlanRequest wanted,
                          ReadPlanRequest(caller, request.plan()));
  if (wanted.kind != rollout::Kind::kUpgrade)
    return InvalidArgument("only upgrades can be checked");
  DROVER_RETURN_IF_ERROR(CheckTargetOfSeveral(wanted));
  DROVER_RETURN_IF_ERROR(rollout::CheckWaivers(wanted.waivers));
  DROVER_RETURN_IF_ERROR(rollout::CheckOwnBackup(wanted));
  DROVER_ASSIGN_OR_RETURN(const auto clusters, jobs::ChooseClusters(parts_, request.selector()));
  return outlooks_.Begin(clusters, wanted, stream);
}

Handler ClusterService::DiscoverClusters() {
  return Unary<pb::DiscoverClustersRequest, pb::DiscoverClustersResponse>(
      [this](const Caller&, const auto&, auto* answer) {
        discovery_.Run(answer);
        return grpc::Status(grpc::Status::OK);
      });
}

Handler ClusterService::ApplyCluster() {
  return Unary<pb::ApplyClusterRequest, pb::ApplyClusterResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(Apply(caller, question, false, answer));
      });
}

Handler ClusterService::ValidateCluster() {
  return Unary<pb::ValidateClusterRequest, pb::ValidateClusterResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(Apply(caller, question.request(), true, answer->mutable_result()));
      });
}

Handler ClusterService::TryClusterAccess() {
  return Unary<pb::TryClusterAccessRequest, pb::TryClusterAccessResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const auto spec = parts_.parse_cluster_file(question.file(), "the cluster file");
        if (!spec.ok()) return rpc::ToGrpc(spec.status());
        const auto api = parts_.cluster_api(*spec);
        const Status access = api.ok() ? (*api)->Nodes().status() : api.status();
        if (!access.ok()) {
          answer->set_access_error(rollout::CauseOf(access));
          answer->set_access_fault(jobs::FaultToProto(rollout::FaultOf(access)));
        } else if (const std::optional<bool> is_admin = (*api)->IsAdmin()) {
          answer->set_is_admin(*is_admin);
        }
        return grpc::Status(grpc::Status::OK);
      });
}

Handler ClusterService::StorePassword() {
  return Unary<pb::StorePasswordRequest, pb::StorePasswordResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const StatusOr<std::string> path =
            StorePasswordFile(parts_.info.data_folder, question.name(), question.password());
        if (path.ok()) answer->set_password_file(*path);
        return rpc::ToGrpc(path.status());
      });
}

Handler ClusterService::RetryPassword() {
  return Unary<pb::RetryPasswordRequest, pb::RetryPasswordResponse>(
      [](const Caller&, const auto& question, auto*) {
        opensearch::RetryPassword(question.password_file());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler ClusterService::ListVersions() {
  return Unary<pb::ListVersionsRequest, pb::ListVersionsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(releases_.List(question, answer));
      });
}

Handler ClusterService::GetCluster() {
  return Unary<pb::GetClusterRequest, pb::GetClusterResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(Get(question.name(), answer->mutable_cluster()));
      });
}

Handler ClusterService::ListClusters() {
  return Unary<pb::ListClustersRequest, pb::ListClustersResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(List(question, answer));
      });
}

Handler ClusterService::RemoveCluster() {
  return Unary<pb::RemoveClusterRequest, pb::RemoveClusterResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return Remove(caller, question.name(), answer);
      });
}

Handler ClusterService::CheckCluster() {
  return Unary<pb::CheckClusterRequest, pb::CheckClusterResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return Check(caller, question, answer);
      });
}

Handler ClusterService::CheckClusters() {
  return Streaming<pb::CheckClustersRequest, pb::CheckClustersResponse>(
      [this](const Caller& caller, const auto& question, const auto& stream) {
        return CheckSeveral(caller, question, stream);
      });
}

Handler ClusterService::ListChecks() {
  return Unary<pb::ListChecksRequest, pb::ListChecksResponse>(
      [](const Caller&, const auto&, auto* answer) {
        for (const auto& check : rollout::CheckDefinitions()) {
          pb::CheckDefinition* const to = answer->add_checks();
          to->set_id(check.id);
          to->set_title(check.title);
          to->set_asks(check.asks);
          to->set_waivable(check.not_waivable.empty());
          to->set_not_waivable(check.not_waivable);
        }
        return grpc::Status(grpc::Status::OK);
      });
}

}  // namespace drover::api
