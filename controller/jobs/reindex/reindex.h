// One index made anew under its own name, so that its creation version is the present one
// (opensearch.md M2 b, OpenSearch#18717): copied to a temporary index and back. What comes next is
// decided from what is there. The old index goes only once the copy is proved; a run that ends
// before puts everything back, one that ends afterwards is finished.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace drover::rollout {

// Setting → value; no value: not set.
using IndexSettings = std::map<std::string, std::optional<std::string>>;

// What the index was before; kept in the temporary index's mapping (_meta), where it outlives both
// the controller and the index itself.
struct ReindexRecord {
  std::string index, uuid;
  bool closed = false;
  std::optional<std::string> write_block;  // index.blocks.write
  IndexSettings settings;                  // those that the temporary index has otherwise
  std::string policy;                      // of index management; empty: none
  std::string state = {};                  // of that policy; empty: its first
  bool operator==(const ReindexRecord&) const = default;
};

struct ReindexSide {
  bool exists = false;
  bool open = true;
  bool ready = false;       // every primary is started
  int copies = 0;           // started ones of the shard that has the fewest
  bool blocked = false;     // index.blocks.write is true
  bool read_only = false;   // index.blocks.read_only is true
  bool unreadable = false;  // index.blocks.read is true
  std::optional<std::string> write_block;
  std::string uuid, created_version;
  std::string cloned_from;  // uuid of the index that it was cloned from
  bool has_record = false;  // its mapping holds a ReindexRecord
  std::vector<std::string> aliases;
  // Unknown where it is closed or a copy runs. Beside an unreadable one, the same as `rows`.
  std::optional<uint64_t> documents;
  std::optional<uint64_t> rows;    // documents with their nested ones, whoever may see them
  std::optional<uint64_t> writes;  // that it has taken so far
};

// A _reindex from the index to the temporary one.
struct CopyTask {
  std::string id;
  bool ended = false;
  std::string failure;  // of one that ended
  uint64_t done = 0, total = 0;
};

// How far comparing the contents of both has come.
struct ContentProof {
  bool ended = false;
  std::string difference;  // the first one, a sentence; empty: none so far
  uint64_t done = 0, total = 0;
};

struct ReindexView {
  std::string name, temporary_name;
  std::string version;  // the lowest among the nodes: what a new index is created with
  ReindexSide index, temporary;
  std::optional<ReindexRecord> record;  // of the temporary index
  bool name_is_alias = false;           // of the temporary index, or of any other
  bool is_proved = false;               // the temporary one may take the old one's place
  bool old_is_kept = false;             // a copy of the old index is there (keep_old)
  bool name_is_kept = false;            // nobody else can make an index of this name
  // The Security plugin may hide it from users, but would not hide a copy under another name.
  bool is_protected = false;
  std::string policy;  // that manages the index now
  // Why the index cannot be copied exactly, and what to do; looked for before anything is made.
  std::vector<std::string> obstacles;
  // What would be, or is, otherwise than before in the index that is made: a setting, a mapping.
  std::vector<std::string> differences;
  std::optional<CopyTask> task;
};

// What is known only as long as one run lasts.
struct ReindexMemory {
  bool keep_old = false;
  bool blocked = false;            // writes are blocked, and those that were under way have ended
  std::optional<uint64_t> writes;  // ReindexSide::writes of the index since then
  std::optional<ContentProof> proof;
  // Done once: what the cluster refuses of these is said, and holds up nothing.
  bool settings_put = false, policy_put = false;
};

enum class ReindexStep {
  kCreateTemporary,
  kOpen,
  kBlock,
  kCopy,
  kCompare,
  kBlockTemporary,
  kKeepOld,
  kHandOver,  // the old index goes, its name and aliases lead to the temporary one: one call
  kFreeName,
  kClone,
  kPutSettings,
  kMoveAliases,
  kForgetRecord,
  kRestoreBlock,
  kAttachPolicy,
  kClose,
  kUnblockTemporary,
  kCancelCopy,
  kDeleteTemporary,
  kGiveName,  // anybody may make an index of the name again
  kWait,      // for shards or for the copy; look again
  kDone,
  kRefuse
};

struct ReindexDecision {
  ReindexStep step = ReindexStep::kDone;
  std::string text;  // a sentence: what is done, waited for, or why not and what to do
};

ReindexDecision DecideReindex(const ReindexView& view, const ReindexMemory& memory);

// The way out of a reindex that does not go on: as long as the old index is there, it is as it was
// before; afterwards the new one is finished. kDone: nothing of it is left.
ReindexDecision DecideWayOut(const ReindexView& view, const ReindexMemory& memory);

// "drover-reindex-NAME" and "drover-old-NAME".
std::string TemporaryIndex(const std::string& index);
std::string KeptIndex(const std::string& index);

// Only the Security plugin's admin certificate can read and replace it.
bool IsSecurityIndex(const std::string& index);

// Why this index is not for reindexing at all, and what to do in place of it; empty where it may
// be.
std::string WhyNotReindexed(const std::string& index);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_H_
