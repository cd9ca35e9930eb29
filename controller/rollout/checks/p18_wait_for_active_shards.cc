#include <string>
#include <vector>

#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::rollout {
namespace {

// A call names not more indexes; the others are found by the next check.
constexpr size_t kMostIndexes = 20;

Problem TooManyRequired(const std::vector<std::string>& found, const std::string& request) {
  return {"index.write.wait_for_active_shards: " + Join(found) +
              ": writes time out while a node is down",
          "require only one copy during the rollout: " + request};
}

Finding RunP18(const CheckInput& in) {
  if (in.stop != nullptr && in.stop->downtime) return Pass("the downtime was accepted");
  const SettingValues one_copy = {{"index.write.wait_for_active_shards", "1"}};
  std::vector<std::string> found, names;
  std::vector<Problem> problems;
  for (const IndexView& index : in.world.cluster.indices) {
    // With one member down a shard has one copy less. An index without replicas is P16's.
    if (!index.open || index.replicas == 0 || CopiesThatWritesNeed(index) <= index.replicas ||
        !in.IsAffected(index))
      continue;
    found.push_back(index.name + " (" + index.wait_for_active_shards + " of " +
                    std::to_string(index.replicas + 1) + " copies)");
    if (names.size() < kMostIndexes) names.push_back(index.name);
    problems.push_back(TooManyRequired({found.back()}, PutIndexSettings({index.name}, one_copy)));
    problems.back().subject = SubjectOf(index);
  }
  if (found.empty())
    return Pass("no index requires more active shard copies than remain with a node down");
  const std::string request = PutIndexSettings(names, one_copy);
  const Problem all = TooManyRequired(found, request);
  Finding finding =
      Block(all.what, all.remedy + ScriptToSend(in.spec, in.world, "do that", {request}));
  finding.problems = std::move(problems);
  return finding;
}

}  // namespace

Check P18() {
  return {
      .id = "P18",
      .title = "Active shards required for writes",
      .asks =
          "GET _cluster/state/metadata: index.write.wait_for_active_shards and number_of_replicas",
      .repeat = Repeat::kEachStop,
      .run = &RunP18};
}

}  // namespace drover::rollout
