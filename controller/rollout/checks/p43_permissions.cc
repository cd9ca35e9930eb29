#include <string>
#include <vector>
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/backup.h"
#include "controller/rollout/planning/snapshots/own_repository.h"

namespace drover::rollout {
namespace {

bool IsPermissionUsed(const CheckInput& in, PermissionUse use) {
  if (use == PermissionUse::kEveryRollout || use == PermissionUse::kOptional) return true;
  if (in.request.adopt || ChooseBackup(in) != Backup::kSnapshot) return false;
  const RepositorySpec& spec = in.spec.snapshot;
  const bool shares =
      spec.shared_folder || (spec.auto_folder && CanShareRepository(in.request, in.world.cluster));
  return use == PermissionUse::kSnapshot || (in.request.kind == Kind::kUpgrade && !shares);
}

Finding RunP43(const CheckInput& in) {
  std::vector<PermissionView> permissions = in.world.permissions;
  const bool secured = in.spec.HasCredentials();
  std::string unknown = secured && permissions.empty() ? "no permission was tried" : "";
  // A policy that cannot be listed is not stopped, and would take snapshots during the rollout.
  permissions.insert(
      permissions.begin(),
      PermissionOf("cluster:admin/opensearch/snapshot_management/policy/search",
                   PermissionUse::kEveryRollout, in.world.cluster.snapshot_policies.status()));
  std::vector<std::string> required, optional;
  std::string refusal;
  for (const PermissionView& one : permissions) {
    if (one.error.empty() || !IsPermissionUsed(in, one.use)) continue;
    if (!one.denied) {
      unknown = one.action + ": " + one.error;
    } else if (one.use == PermissionUse::kOptional) {
      optional.push_back(one.action);
    } else {
      required.push_back(one.action);
      refusal = one.error;
    }
  }
  const std::string remedy =
      "add them to the role of Drover's user: see docs/reference/permissions.md";
  if (!required.empty()) return Block("denied: " + Join(required) + " (" + refusal + ")", remedy);
  if (!unknown.empty()) return NotChecked(unknown, "run the check again");
  if (!optional.empty()) {
    return Warn("denied: " + Join(optional) + "; the rollout can run without them", remedy);
  }
  if (!secured) return Pass("the cluster answers without credentials");
  return Pass("the cluster authorized a trial of each request that the rollout needs");
}

}  // namespace

Check P43() {
  return {.id = "P43",
          .title = "OpenSearch permissions",
          .asks = "for each permission, a request that cannot take effect",
          .repeat = Repeat::kOnce,
          .run = &RunP43};
}

}  // namespace drover::rollout
