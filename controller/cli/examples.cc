#include "controller/cli/examples.h"

#include <map>

namespace drover::cli {
namespace {

constexpr const char* kExamples[] = {
    "drover upgrade search --to 2.19",
    "drover status",
    "drover dismiss campaign 7f3c9a1e",
    "drover host add admin@h1 admin@h2 admin@h3",
    "drover host ls",
    "drover host show h1",
    "drover host revoke h1",
    "drover host cordon h1",
    "drover host uncordon h1",
    "drover host drain h1 --reason kernel-update --for 30m",
    "drover host undrain h1",
    "drover host reboot --selector env=prod",
    "drover host run engine-upgrade h1 h2",
    "drover token create --uses 20 --ttl 4h",
    "drover token ls --all",
    "drover token revoke 5d41402a",
    "drover operator create oncall --role operator --for 30d",
    "drover operator ls",
    "drover operator revoke oncall",
    "drover web login --role viewer",
    "drover controller hand-over ctl2.example",
    "drover metrics",
    "drover cluster ls --selector env=prod",
    "drover cluster discover search -o search.yaml",
    "drover cluster apply search.yaml",
    "drover cluster show search",
    "drover cluster check search --to 2.19",
    "drover cluster remove search",
    "drover cluster adopt search",
    "drover plan search --to 2.19 -o plan.json",
    "drover apply plan.json",
    "drover backup . --restic-repository sftp:nas:/search --restic-password-file key",
    "drover restore . --restic-repository sftp:nas:/search --restic-password-file key",
    "drover restart search --members os-2",
    "drover rollback search",
    "drover repair search --dry-run",
    "drover index ls search --too-old-for 3.8.0",
    "drover index reindex search logs-2021 --keep-old",
    "drover rollout ls --cluster search",
    "drover rollout show search",
    "drover rollout watch search --through-pauses",
    "drover rollout pause search",
    "drover rollout resume search --watch",
    "drover rollout skip 7f3c9a1e search",
    "drover rollout abort search --reason \"search latency rose\"",
    "drover rollout close search --reason \"the cluster was decommissioned\"",
    "drover rollout waive-undo 7f3c9a1e --node os-2 --reason \"the host was retired\"",
    "drover rollout approve search --by CHG-1042",
    "drover rollout rollback search --dry-run",
    "drover rollout revert search --dry-run",
    "drover snapshot ls search",
    "drover snapshot create search --name before-migration",
    "drover snapshot show search before-migration",
    "drover snapshot verify search",
    "drover snapshot setup search --type fs --place /mnt/snapshots",
    "drover snapshot restore search before-migration orders --prefix restored-",
    "drover snapshot prove search before-migration --sample 5",
    "drover snapshot delete search before-migration",
    "drover snapshot prune search --keep 3 --older-than 720h",
    "drover outdated --selector env=prod",
    "drover leftovers search",
    "drover leftovers remove h1/search/opensearch drover-7f3c9a1e --kind volume-backup",
    "drover rehearse search --to 3.8",
    "drover events --rollout 7f3c9a1e --follow",
    "drover logs h1/search/opensearch --tail 50",
    "drover completion bash",
    "drover version",
};

// A second example, in single-host mode.
std::string LocalExample(const std::string& command) {
  static const std::map<std::string, std::string> kByCommand = {
      {"drover", "upgrade . --to 2.19"},
      {"drover upgrade", "upgrade . --to 2.19"},
      {"drover plan", "plan /srv/search --to 2.19 --user admin --password-file admin.txt"},
      {"drover restart", "restart . --yes --accept-downtime"},
      {"drover cluster check", "cluster check . --to 2.19"},
      {"drover rollback", "rollback ."},
      {"drover repair", "repair ."},
      {"drover status", "status ."},
      {"drover rollout rollback", "rollout rollback ."}};
  const auto found = kByCommand.find(command);
  return found == kByCommand.end() ? "" : "\n  sudo drover " + found->second;
}

}  // namespace

std::string ExampleFooter(const std::string& command) {
  for (const std::string example : kExamples) {
    if ((example + " ").starts_with(command + " "))
      return "Example:\n  " + example + LocalExample(command);
  }
  return "";
}

}  // namespace drover::cli
