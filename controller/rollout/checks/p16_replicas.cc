#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::rollout {
namespace {

// Open indexes of which something is away while one member restarts.
struct Gaps {
  std::set<std::string> bare;    // without a replica
  std::set<std::string> alone;   // whose replica no node could take
  std::set<std::string> search;  // search-only, with one search replica
};

Gaps FindGaps(const CheckInput& in) {
  const ClusterObservation& cluster = in.world.cluster;
  Gaps gaps;
  std::set<std::string> open;
  for (const IndexView& index : cluster.indices) {
    if (!index.open || !in.IsAffected(index)) continue;
    open.insert(index.name);
    if (index.replicas == 0) gaps.bare.insert(index.name);
  }
  // A node that is down takes its replicas back when it returns.
  const std::vector<NodeView> down(
      static_cast<size_t>(std::ranges::count(in.matches, nullptr, &Match::node)));
  const std::vector<HomelessReplicas> none;
  const Places places{cluster, in.stop == nullptr ? down : in.stop->away,
                      in.stop == nullptr ? none : in.stop->homeless};
  for (const ShardCopies& shard : CopiesIn(cluster)) {
    if (!open.contains(shard.index)) continue;
    if (IsAloneForGood(places, shard)) gaps.alone.insert(shard.index);
    if (!shard.data.empty()) continue;
    gaps.bare.erase(shard.index);
    if (shard.search.size() == 1) gaps.search.insert(shard.index);
  }
  return gaps;
}

std::string Names(const std::set<std::string>& indices) {
  return "index " + Join({indices.begin(), indices.end()});
}

std::string Evidence(const Gaps& gaps) {
  std::string text;
  if (!gaps.bare.empty()) text = Names(gaps.bare) + " has no replica";
  if (!gaps.alone.empty()) {
    text += (text.empty() ? "" : "; ") + Names(gaps.alone) +
            " has only one copy, because its replica cannot be allocated";
  }
  return text + ": unavailable while its node restarts";
}

Finding BlockOfGaps(const CheckInput& in, const Gaps& gaps) {
  const auto remedy = [&in](const Gaps& those, const std::string& index) -> std::string {
    if (in.request.kind == Kind::kRollback)
      return "this rollback would lose it: delete it, or abort the rollback and finish the upgrade";
    std::string accept = "accept the downtime: --waive P16 --reason TEXT";
    if (those.bare.empty()) return accept;
    return "add a replica (PUT " + index + "/_settings {\"index.number_of_replicas\": 1}), or " +
           accept;
  };
  constexpr size_t kMostInRequest = 20;
  std::vector<std::string> bare;
  for (const std::string& name : gaps.bare) {
    if (bare.size() < kMostInRequest) bare.push_back(UrlWord(name));
  }
  Finding finding = Block(Evidence(gaps), remedy(gaps, Joined(bare, ",")));
  // No index can have a replica then, so a waiver covers those to come too.
  if (HasOneDataNode(in.world.cluster) && (in.stop == nullptr || in.stop->away.empty()))
    return finding;
  for (const IndexView& index : in.world.cluster.indices) {
    Gaps one;
    if (gaps.bare.contains(index.name)) one.bare = {index.name};
    if (gaps.alone.contains(index.name)) one.alone = {index.name};
    if (one.bare.empty() && one.alone.empty()) continue;
    finding.problems.push_back({Evidence(one), remedy(one, UrlWord(index.name)), SubjectOf(index)});
  }
  return finding;
}

Finding RunP16(const CheckInput& in) {
  if (in.stop != nullptr && in.stop->downtime) return Pass("the downtime was accepted");
  const Gaps gaps = FindGaps(in);
  const bool any = !gaps.bare.empty() || !gaps.alone.empty();
  if (!any && gaps.search.empty()) return Pass("every open index has a replica");
  if (in.request.strategy == Strategy::kFull) {
    return Pass("in a full-cluster restart, all indexes are unavailable regardless of replicas");
  }
  if (!any) {
    return Warn(Names(gaps.search) +
                    " is search-only with one search replica: it cannot be searched while its node "
                    "restarts",
                "choose a quiet time; its data is safe in the remote store");
  }
  // P5 asks for the downtime.
  if (in.stop == nullptr && in.world.cluster.nodes.size() == 1 && in.matches.size() == 1)
    return Pass("a single node holds no replicas");
  return BlockOfGaps(in, gaps);
}

}  // namespace

Check P16() {
  return {.id = "P16",
          .title = "Index replicas",
          .asks =
              "GET _cluster/state: number_of_replicas of every open index, and where its copies "
              "are",
          .needs_downtime = true,
          .of_copies = true,
          .repeat = Repeat::kEachStop,
          .run = &RunP16};
}

}  // namespace drover::rollout
