#include "common/base/printed_commands.h"

#include "common/base/quoting.h"
#include "common/base/words.h"

namespace drover::printed {
namespace {

std::string CommandOn(const std::string& words, const std::string& subject) {
  return "drover " + words + (subject.empty() ? "" : " " + ShellWord(subject));
}

}  // namespace

std::string Option(const std::string& name, const std::string& value) {
  return value.empty() ? "" : " " + ShellOption(name, value);
}

std::string AcceptingLoss(const std::string& rollback) { return rollback + " --accept-loss"; }

std::string Waivers(const std::vector<std::string>& checks, const std::string& reason) {
  std::string options;
  for (const std::string& check : checks) options += Option("--waive", check);
  return options + Option("--reason", reason);
}

std::string Upgrade(const std::string& cluster, const std::string& to, const std::string& image) {
  return CommandOn("upgrade", cluster) + Option("--to", to) + Option("--image", image);
}

std::string UpgradeFromFiles(const std::string& cluster) {
  return Upgrade(cluster) + " --from-files";
}

std::string Restart(const std::string& cluster, const std::string& image) {
  return CommandOn("restart", cluster) + Option("--image", image);
}

std::string Rollback(const std::string& cluster) { return CommandOn("rollback", cluster); }
std::string Repair(const std::string& cluster) { return CommandOn("repair", cluster); }
std::string Diagnose(const std::string& cluster) { return Repair(cluster) + " --plan"; }

std::string Request(const std::string& request, const std::string& id) {
  return CommandOn("rollout " + request, id);
}

std::string Pause(const std::string& id) { return Request("pause", id); }
std::string Resume(const std::string& id) { return Request("resume", id); }
std::string Approve(const std::string& id) { return Request("approve", id); }
std::string Abort(const std::string& id) { return Request("abort", id); }
std::string Close(const std::string& id) { return Request("close", id); }
std::string Revert(const std::string& id) { return Request("revert", id); }
std::string RollbackOf(const std::string& id) { return Request("rollback", id); }

std::string Log(const std::string& host, const std::string& project, const std::string& service,
                int lines) {
  return CommandOn("logs", host + "/" + project + "/" + service) +
         Option("--tail", std::to_string(lines));
}

std::string UpdateCluster(const std::string& cluster) {
  return CommandOn("host add --cluster", cluster);
}

std::string UpdateAgents(const std::vector<std::string>& hosts) {
  std::string command = "drover host add";
  for (const std::string& host : hosts) command += " " + ShellWord(host);
  return command;
}

std::string RevokeHost(const std::string& host) { return CommandOn("host revoke", host); }

std::string GiveUpWrites(const std::string& rollback) {
  return "drover dismiss writes " + rollback;
}

std::string KeepWrites(const std::string& cluster) { return Rollback(cluster) + " --keep-writes"; }

std::string HowToRetire(const std::string& cluster, const std::string& host) {
  return "run " + RevokeHost(host) + ", and then remove its nodes with " + UpdateCluster(cluster);
}

}  // namespace drover::printed
