
#include "common/base/words.h"
#include "controller/attention/rules.h"
#include "controller/rollout/planning/unkept_advice.h"

namespace drover::attention {

void AddUnkeptWritesItems(const State& state, Result* result) {
  constexpr size_t kMostProblems = 5;
  for (const auto& [name, cluster] : state.clusters) {
    for (const rollout::UnkeptWrites& writes : cluster.unkept_writes) {
      if (writes.is_open) continue;  // it has an item of its own
      std::vector<std::string> reasons = rollout::DescribeLosses(writes.losses);
      if (reasons.size() > kMostProblems) {
        reasons.resize(kMostProblems);
        reasons.push_back(std::to_string(writes.losses.size() - kMostProblems) + " more indexes");
      }
      if (reasons.empty()) reasons.emplace_back("they have not been copied yet");
      if (!writes.is_latest)
        reasons.emplace_back("a later upgrade or rollback has ended the chance to copy them");
      const ItemText text{"writes " + writes.rollback, name + " " + DescribeLack(writes),
                          Joined(reasons, "; "), CommandFor(writes, name)};
      pb::AttentionItem& item =
          AddItem(pb::ATTENTION_KIND_ROLLOUT_PROBLEM, pb::SEVERITY_WARNING, text, Time(), result);
      if (writes.can_copy) item.set_purpose(pb::ACTION_PURPOSE_KEEP_WRITES);
      item.add_clusters(name);
      item.set_rollout_id(writes.rollback);
      item.set_dismissible(true);
    }
  }
}

}  // namespace drover::attention
