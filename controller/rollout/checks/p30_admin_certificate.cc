#include <optional>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/model/local_host.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::rollout {
namespace {

std::string HowToStoreCertificate(const ClusterSpec& spec) {
  if (!IsOnLocalHost(spec)) return "to store it now: " + printed::UpdateCluster(spec.name);
  return "set it in the cluster file: tls: {client_certificate, client_key}, with absolute paths; "
         "then run drover cluster apply FILE";
}

Finding RunP30(const CheckInput& in) {
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!to) return Block("the target is not a valid version", "specify a version such as 2.19.1");
  std::vector<std::string> guarded;
  for (const IndexView& index : in.world.cluster.indices) {
    const std::optional<Version> created = ParseVersion(index.created_version);
    if (NeedsAdmin(index.name) && (!created || created->major < to->major - 1)) {
      guarded.push_back(index.name);
    }
  }
  if (guarded.empty()) return Pass("no index needs the admin certificate");
  const std::string& certificate = in.spec.tls.client_certificate;
  if (certificate.empty()) {
    return Block(Join(guarded) + " must be reindexed, which requires the admin certificate",
                 HowToStoreCertificate(in.spec));
  }
  const std::optional<bool>& admin = in.world.inspection.admin;
  if (!admin) {
    return Warn("the cluster did not confirm that " + certificate +
                    " is an admin certificate, which " + Join(guarded) +
                    " needs (GET _plugins/_security/whoami)",
                "its subject has to be in plugins.security.authcz.admin_dn of every node");
  }
  if (*admin)
    return Pass(certificate + " is an admin certificate, which " + Join(guarded) + " needs");
  return Block(certificate + " is not an admin certificate, and " + Join(guarded) +
                   " must be reindexed, which requires one",
               "use another certificate, or add its subject to plugins.security.authcz.admin_dn on "
               "every node");
}

}  // namespace

Check P30() {
  return {.id = "P30",
          .title = "Admin certificate",
          .asks =
              "the security index in the cluster state, tls in the cluster file, GET "
              "_plugins/_security/whoami",
          .needs_target = true,
          .repeat = Repeat::kOnce,
          .run = &RunP30};
}

}  // namespace drover::rollout
