// Chooses, from what the retained nodes have, the copy of each shard to read. Pure.
#ifndef DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_CHOICE_H_
#define DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_CHOICE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include <optional>
#include "controller/opensearch/write_marks.h"

namespace drover::jobs {

// The number of documents in each shard, with nested ones.
using ShardSizes = std::map<opensearch::ShardOfIndex, uint64_t>;

// What one node's retained data has. A node that stopped early has an older state.
struct RetainedContents {
  rollout::WriteMarks marks;
  std::set<opensearch::ShardOfIndex> started;
  std::set<std::string> deleted;  // the UUIDs in its index graveyard
  ShardSizes sizes = {};
  // Of one node of several: the allocation IDs of its copies, and all that it knows to be in sync.
  std::map<opensearch::ShardOfIndex, std::string> allocations = {};
  std::set<std::string> in_sync = {};
};

struct ChangedShard {
  size_t shard = 0, node = 0;
  rollout::ShardMark backup, retained;
};

struct ChangedIndex {
  std::vector<ChangedShard> shards = {};
  std::string gap = {};  // why some of its changes are unknown
  bool is_deleted = false;
  bool is_system = false;   // it is not copied whole
  bool is_rewound = false;  // its history is no longer that of the backup
};

// The Security plugin's, under its default names. An open node adds to it all the time.
bool IsAuditLog(const std::string& index);
// Whether it is copied as a client's index is. Of the others, only the objects are.
bool IsCopiedWhole(const std::string& name, const rollout::IndexMarks& index);

// The node with the newest copy of the shard of that index; no value if none has one.
std::optional<size_t> NewestCopy(const std::vector<RetainedContents>& nodes,
                                 const opensearch::ShardOfIndex& shard, const std::string& uuid);

// Forgets the copies that the node with the newest cluster state does not list as in sync.
void DropOutdatedCopies(size_t newest, std::vector<RetainedContents>* nodes);

// By name; an index without changes is left out. Of equal copies, it takes that of the later node.
std::map<std::string, ChangedIndex> ChooseShards(const rollout::WriteMarks& backup,
                                                 const std::vector<RetainedContents>& nodes);

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_KEPT_WRITES_SHARD_CHOICE_H_
