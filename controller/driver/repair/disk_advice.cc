#include "controller/driver/repair/disk_advice.h"

#include <algorithm>

#include "common/base/quoting.h"
#include "common/health/node_log.h"
#include "controller/driver/await_agent.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/match.h"

namespace drover::driver {
namespace {

constexpr Millis kBackupListTimeout{15'000};
// With less, no backup can be taken or restored.
constexpr uint64_t kLeastUsefulBytes = uint64_t{72} << 20;

bool IsOnDataDisk(const fleet::Leftover& one, const rollout::DiagnosedNode& node) {
  const auto& backups = node.service.backup;
  return !one.missing && one.project == node.member.project && one.service == node.member.service &&
         (rollout::Covers(node.facts().directory, one.path) ||
          (backups && backups->on_data_disk && rollout::Covers(backups->directory, one.path)));
}

rollout::Advice RemovalAdvice(const fleet::Leftover& one, const rollout::MemberSpec& member) {
  const bool is_backup = one.kind == fleet::LeftoverKind::kColdCopy;
  const std::string cost = one.temporary ? ""
                           : is_backup   ? ", and with it the rollback to that data"
                                         : ", with any writes that only it has";
  return {(is_backup ? "A backup of " : "Replaced data of ") + FormatTime(one.created_at) +
              " takes up to " + std::to_string((one.bytes >> 20) + 1) + " MiB there. To remove it" +
              cost + ":",
          "drover leftovers remove " + ShellArguments({rollout::Place(member), one.name})};
}

}  // namespace

bool AdviseOnFullDisks(fleet::Leftovers& leftovers, RepairReport* report) {
  bool found = false;
  for (const rollout::DiagnosedNode& node : report->nodes) {
    if (node.facts().free_bytes.value_or(kLeastUsefulBytes) >= kLeastUsefulBytes) continue;
    found = true;
    report->Advise({"The disk of " + node.facts().directory + " has " +
                    std::to_string(*node.facts().free_bytes >> 20) + " MiB free."});
    auto listed = AwaitAgent<std::vector<fleet::Leftover>>([&](const auto& done) {
      leftovers.ListLeftovers(node.member.host, kBackupListTimeout, done);
    });
    if (!listed.ok()) {
      report->Advise({"The backups cannot be listed: " + Message(listed.status())});
      continue;
    }
    std::ranges::sort(*listed, {}, &fleet::Leftover::created_at);
    for (const fleet::Leftover& one : *listed) {
      if (IsOnDataDisk(one, node)) report->Advise(RemovalAdvice(one, node.member));
    }
  }
  return found;
}

void AdviseOnSilentNodes(RepairReport* report) {
  for (const rollout::DiagnosedNode& node : report->nodes) {
    const std::vector<std::string>& log = node.facts().log;
    if (health::ErrorLines(log).empty()) continue;
    report->Advise({"The log of " + node.name + " says: " + health::RootCause(log)});
  }
}

}  // namespace drover::driver
