#include "controller/cli/local/registry.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/base/files.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/login.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/policy.h"

namespace drover::cli::local {
namespace {

using ClusterStub = v1::ClusterService::Stub;

}  // namespace

StatusOr<AccessError> LoginRefusal(Session& session, const std::string& cluster) {
  v1::GetClusterRequest request;
  request.set_name(cluster);
  DROVER_ASSIGN_OR_RETURN(const v1::GetClusterResponse response,
                          Ask(session.connection().clusters(), &ClusterStub::GetCluster, request));
  AccessError error(response.cluster().problem(), response.cluster().access_fault());
  // GetCluster waits only briefly, and a busy node is slow to check a password.
  if (!error.text.empty() && error.fault == v1::ACCESS_FAULT_UNSPECIFIED) {
    v1::TryClusterAccessRequest again;
    again.set_file(response.cluster().file());
    const auto answer = Ask(session.connection().clusters(), &ClusterStub::TryClusterAccess, again);
    if (answer.ok()) error = AccessError(answer->access_error(), answer->access_fault());
  }
  return error.IsOfLogin() ? error : AccessError();
}

StatusOr<std::vector<ClusterFile>> RegisteredClusters(Session& session) {
  v1::ListClustersRequest request;
  request.set_files_only(true);
  DROVER_ASSIGN_OR_RETURN(
      const v1::ListClustersResponse response,
      Ask(session.connection().clusters(), &ClusterStub::ListClusters, request));
  std::vector<ClusterFile> files;
  for (const v1::Cluster& cluster : response.clusters()) {
    StatusOr<ClusterFile> file = ClusterFile::Parse(cluster.file(), cluster.name());
    if (file.ok()) files.push_back(*std::move(file));
  }
  return files;
}

std::string ClusterFilePath(Session& session, const std::string& cluster) {
  return session.local()->state.Clusters() + "/" + cluster + ".yaml";
}

Status Register(Session& session, const ClusterFile& file, const std::string& file_name) {
  v1::ApplyClusterRequest request;
  request.set_file(file.text);
  request.set_file_name(file_name);
  DROVER_RETURN_IF_ERROR(
      Ask(session.connection().clusters(), &ClusterStub::ApplyCluster, request).status());
  // The controller has checked that the name is safe in a path.
  ::mkdir(session.local()->state.Clusters().c_str(), 0700);
  return WriteFileAtomically(ClusterFilePath(session, file.name), file.text, 0600);
}

Status EnsureLogin(Session& session, const ClusterFile& file, bool probe) {
  if (SkipsLogin(session, file.name)) return OkStatus();
  const std::string path = PasswordPath(session.local()->state, file.name);
  const bool given = !session.options().user.empty() || !session.options().password_file.empty();
  const bool is_ours = file.password_file == path;
  if (!is_ours || IsFile(path)) {
    if (!given && !(probe && file.password_file.empty())) return OkStatus();
    // A password that works is not replaced while a rollout is using it.
    DROVER_ASSIGN_OR_RETURN(const AccessError refusal, LoginRefusal(session, file.name));
    const bool replaces = given && is_ours && !HasStoredLogin(session, file) &&
                          !IsBusy(session.connection(), file.name);
    if (refusal.text.empty() && !replaces) return OkStatus();
  }
  Status login = AskForLogin(session, file);
  if (login.ok() || given || session.local()->needs_login) return login;
  session.Say("warning: " + Message(login), Tone::kWarn);
  return OkStatus();
}

Status AskForLogin(Session& session, const ClusterFile& file) {
  const std::string path = PasswordPath(session.local()->state, file.name);
  bool applied = false;
  const auto attempt = [&](const std::string& user) -> StatusOr<AccessError> {
    if (file.password_file != path || user != file.username) {
      DROVER_ASSIGN_OR_RETURN(const ClusterFile changed, file.WithLogin(user, path));
      DROVER_RETURN_IF_ERROR(Register(session, changed, "cluster " + file.name));
      applied = true;
    }
    return LoginRefusal(session, file.name);
  };
  Status status = LogIn(session, file, file.username, attempt).status();
  if (!status.ok() && applied) Register(session, file, "cluster " + file.name).IgnoreError();
  return status;
}

Status GrantCluster(Session& session, const ClusterFile& file, const std::string& target_image) {
  Grants grants;
  grants.AddImage(target_image);
  for (const std::string& image : file.images) grants.AddImage(image);
  if (file.port > 0 && file.port <= UINT16_MAX) grants.reach.insert(file.port);
  DROVER_ASSIGN_OR_RETURN(const v1::Host host, GetLocalHost(session.connection()));
  for (const v1::HostProject& project : host.projects()) {
    for (const v1::HostService& service : project.services()) {
      const ServiceRef ref{kLocalHost, project.name(), service.name()};
      if (std::ranges::count(file.members, ref) + std::ranges::count(file.companions, ref) > 0) {
        grants.AddImage(service.image());
      }
    }
  }
  return Grant(session.local()->state, std::move(grants));
}

}  // namespace drover::cli::local
