// The commands that messages advise, quoted for a shell. A lint keeps other files from spelling out
// those that change a cluster. Which one comes next is decided in controller/rollout/route.
#ifndef DROVER_COMMON_BASE_PRINTED_COMMANDS_H_
#define DROVER_COMMON_BASE_PRINTED_COMMANDS_H_

#include <string>
#include <vector>

namespace drover::printed {

// " --to 2.19.4", to be appended to a command. Empty if the value is.
std::string Option(const std::string& name, const std::string& value);
// " --waive P7 --waive P16 --reason 'text'"
std::string Waivers(const std::vector<std::string>& checks, const std::string& reason);
std::string AcceptingLoss(const std::string& rollback);

std::string Upgrade(const std::string& cluster, const std::string& to = "",
                    const std::string& image = "");
std::string UpgradeFromFiles(const std::string& cluster);
std::string Restart(const std::string& cluster, const std::string& image = "");
std::string Rollback(const std::string& cluster);
std::string Repair(const std::string& cluster);
std::string Diagnose(const std::string& cluster);

// `id` is that of a rollout or a campaign, and `request` a word such as "resume".
std::string Request(const std::string& request, const std::string& id);
std::string Pause(const std::string& id);
std::string Resume(const std::string& id);
std::string Approve(const std::string& id);
std::string Abort(const std::string& id);
std::string Close(const std::string& id);
std::string Revert(const std::string& id);
std::string RollbackOf(const std::string& id);
std::string KeepWrites(const std::string& cluster);
std::string GiveUpWrites(const std::string& rollback);

std::string Log(const std::string& host, const std::string& project, const std::string& service,
                int lines = 200);

// Single-host mode lacks these three. The first updates the password, the admin certificate and the
// nodes of a cluster.
std::string UpdateCluster(const std::string& cluster);
std::string UpdateAgents(const std::vector<std::string>& hosts);
std::string RevokeHost(const std::string& host);
// Completes "If the host is gone for good, …".
std::string HowToRetire(const std::string& cluster, const std::string& host);

}  // namespace drover::printed

#endif  // DROVER_COMMON_BASE_PRINTED_COMMANDS_H_
