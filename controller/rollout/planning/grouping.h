// Puts members into batches whose members may be down together, by the rules of
// docs/how-to/batches.md. Every part of such a batch is one, too: plan and gate rest on that.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_GROUPING_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_GROUPING_H_

#include <string>
#include <unordered_map>
#include <vector>

#include "controller/rollout/planning/plan.h"
#include "controller/rollout/planning/shard_map.h"

namespace drover::rollout {

// How many of so many members the rules let be down together.
int MostMembers(const Rules& rules, size_t members);

// The members, and how much of the cluster may be away at once.
class Neighbours {
 public:
  struct Member {
    std::string name, zone;
    int host = 0;            // its place in map()
    std::vector<int> roles;  // positions in roles()
    bool votes = false, elected = false, holds_shards = false;
  };
  struct Role {
    std::string name;
    int all = 0, there = 0;
    double load = 0;  // percent of a node, of all that are there
  };

  // `away`: nodes that belong to the cluster and are not in it.
  Neighbours(const ClusterObservation& cluster, const Rules& rules,
             const std::vector<PlannedMember>& members, const std::vector<NodeView>& away,
             const std::vector<HomelessReplicas>& homeless);

  const std::vector<Member>& members() const { return members_; }
  const std::vector<Role>& roles() const { return roles_; }
  const ShardMap& map() const { return map_; }
  // Of one batch.
  int most_members() const { return most_members_; }
  int most_voters() const { return most_voters_; }
  int most_data_nodes() const { return most_data_nodes_; }

 private:
  void CountRoles(const std::vector<NodeView>& nodes, bool there);

  std::vector<Member> members_;
  std::vector<Role> roles_;
  std::unordered_map<std::string, int> role_numbers_;
  int most_members_ = 1, most_voters_ = 1, most_data_nodes_ = 0;
  ShardMap map_;
};

class Grouping {
 public:
  explicit Grouping(const Neighbours& all);

  int Open();  // a new batch, without members
  void Join(int batch, int member);
  // Why the member may not be down with those of the batch; an empty rule: it may.
  KeptOut WhyNot(int batch, int member) const;
  // Whether copies of all that its host holds may be away.
  bool IsFree(int member) const { return WhyNotByHost(Of(member).host).rule.empty(); }
  // Joins the first batch that may take it, else a new one.
  void Place(int member);

  int size() const { return static_cast<int>(batches_.size()); }
  const std::vector<int>& MembersOf(int batch) const { return At(batch).members; }

 private:
  struct Batch {
    std::vector<int> members;
    std::vector<int> roles;  // how many of them have each
    int voters = 0, data_nodes = 0, copies = 0;
  };
  static constexpr int kNoUse = -1;
  // Copies of a shard that a batch takes away.
  struct Use {
    int batch = 0, copies = 0;
    int before = kNoUse;  // the next one of the same shard, in uses_
  };

  const Batch& At(int batch) const { return batches_[static_cast<size_t>(batch)]; }
  const Neighbours::Member& Of(int member) const {
    return all_.members()[static_cast<size_t>(member)];
  }
  bool Touches(int batch, int host) const;
  int UseIn(int batch, int shard) const;
  int Used(int batch, int shard) const;
  KeptOut WhyNotByKind(const Batch& batch, const Neighbours::Member& member) const;
  KeptOut WhyNotByHost(int host) const;
  KeptOut WhyNotByCopies(int batch, const Neighbours::Member& member) const;
  std::string HolderIn(int batch, int shard) const;

  const Neighbours& all_;
  std::vector<Batch> batches_;
  std::vector<Use> uses_;
  std::vector<int> newest_use_;               // of each shard
  std::vector<std::vector<int>> batches_of_;  // of each host
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_GROUPING_H_
