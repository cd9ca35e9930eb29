#include "controller/api/convert/plan_promises.h"

#include <algorithm>
#include <map>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/api/convert/drain.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/holds.h"

namespace drover::api {
namespace {

std::vector<std::string> UndoPromises(const rollout::Plan& plan) {
  std::vector<std::string> promises = {
      plan.StopsAll() ? "all nodes are down at the same time, for about " +
                            FormatDuration(std::chrono::ceil<std::chrono::seconds>(plan.expected))
                      : "one node down at a time",
      plan.undo->loss};
  const bool keeps = std::any_of(plan.members.begin(), plan.members.end(), [](const auto& member) {
    return member.volume != rollout::VolumeChange::kNone;
  });
  if (keeps) promises.emplace_back("the current data is retained on its hosts");
  return promises;
}

// A service has no shards, and a single node has no replicas.
bool KeepsCopies(const rollout::Plan& plan) {
  if (plan.OfService() || plan.spec.members.size() == 1) return false;
  return std::ranges::none_of(plan.checks, [](const auto& check) {
    return check.verdict != rollout::Verdict::kPass && Declares(check, &rollout::Check::of_copies);
  });
}

// The sentences that a plan ends with; only what the plan really keeps.
std::vector<std::string> Promises(const rollout::Plan& plan) {
  if (plan.undo) return UndoPromises(plan);
  if (plan.request.drain) return DrainPromises(plan);
  if (plan.request.backup_only)
    return {"all nodes are down at the same time (a snapshot needs no downtime)",
            "the same containers start again"};
  if (plan.request.companions_only) return {"no node stops"};
  if (plan.StopsAll()) {
    return {"all nodes are down at the same time",
            "a backup of each volume: a rollback restores it, and keeps the writes since"};
  }
  const int largest = LargestBatch(plan);
  std::vector<std::string> promises = {largest == 1 ? "one node down at a time"
                                                    : "at most " + std::to_string(largest) +
                                                          " nodes down at a time"};
  if (!plan.downtime_of.empty()) {
    promises.push_back("the cluster does not serve while " + plan.downtime_of +
                       " restarts, about " + FormatDuration(plan.downtime));
  } else if (KeepsCopies(plan)) {
    promises.emplace_back("no shard without a started copy");
  }
  if (!plan.ChangesImages()) promises.emplace_back("images stay, nothing is pulled");
  const std::string others =
      Joined(plan.others, ", ", [](const auto& member) { return member.name; });
  if (!others.empty()) promises.push_back(others + " left alone");
  return promises;
}

}  // namespace

int LargestBatch(const rollout::Plan& plan) {
  std::map<int, int> sizes;
  int largest = 1;
  for (const auto& member : plan.members) largest = std::max(largest, ++sizes[member.batch]);
  return largest;
}

void PromisesToProto(const rollout::Plan& plan, pb::Plan* out) {
  for (const auto& promise : Promises(plan)) out->add_promises(promise);
  if (plan.request.from_files) out->add_promises("no file is edited");
  if (plan.request.wait_for_window && !plan.spec.windows.empty()) {
    out->add_promises("prepares now, and stops the first node in a maintenance window");
  }
  if (!rollout::AsksAtStart(plan)) return;
  out->add_promises("before anything stops it pauses, until " + printed::Approve(plan.id.str()));
}

}  // namespace drover::api
