// What a cluster and its Compose projects contain, recorded before a rollout and compared after it.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_INVENTORY_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_INVENTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/model/operation.h"

namespace drover::rollout {

// The objects that one source lists.
struct InventorySection {
  // "alias orders" → its state, or a checksum of its definition. Never the definition itself, which
  // can hold secrets.
  std::map<std::string, std::string> objects = {};
  std::string error = {};  // why the source could not be read
  bool operator==(const InventorySection&) const = default;
};

inline constexpr char kIndexSection[] = "indexes";
inline constexpr char kMetadataSection[] = "metadata";
// "KIND/ID" for each of ClusterContents::objects, and "KIND/" for each kind that was read.
inline constexpr char kObjectSection[] = "objects";
inline constexpr char kPluginSection[] = "plugins";
inline constexpr char kRepositorySection[] = "repositories";
inline constexpr char kSettingSection[] = "settings";
// Aliases and data streams → why they refuse writes; empty if they take them.
inline constexpr char kWriteSection[] = "write indexes";
inline constexpr char kServiceSections[] = "services on ";  // followed by a host

// Stands for the value of a repository setting that holds a secret.
inline constexpr char kOmittedSecret[] = "<secret>";

struct ShardMark {
  uint64_t operations = 0;  // its checkpoint plus one, so a later write has at least this _seq_no
  uint64_t term = 0;        // its primary term, which a restore from a snapshot can repeat
  // Its history_uuid; empty if unknown. A restore from a snapshot and a forced primary change it,
  // and can repeat sequence numbers.
  std::string history = {};
  bool operator==(const ShardMark&) const = default;
};

struct IndexMarks {
  std::string uuid = {};
  uint64_t created = 0;  // in Unix milliseconds
  std::vector<ShardMark> shards = {};
  bool is_system = false;  // a plugin has registered its name
  uint64_t revision = 0;   // each change of its mappings, settings or aliases raises it
  uint64_t settings_version = 0;
  bool operator==(const IndexMarks&) const = default;
};

// What a backup has at least, because they are read before it.
struct WriteMarks {
  bool is_read = false;
  std::map<std::string, IndexMarks> indexes = {};
  bool operator==(const WriteMarks&) const = default;

  // One without operations and history if there is none.
  [[nodiscard]] ShardMark Of(const std::string& index, size_t shard) const {
    const auto found = indexes.find(index);
    return found == indexes.end() || shard >= found->second.shards.size()
               ? ShardMark()
               : found->second.shards[shard];
  }
};

struct Inventory {
  Time at{};
  std::map<std::string, InventorySection> sections = {};
  // No snapshot contains the registrations of repositories.
  std::vector<RepositorySpec> repositories = {};
  // By index, counted after a refresh; empty if the refresh failed.
  std::map<std::string, uint64_t> documents = {};
  // When each of those indexes was created, in Unix milliseconds. A restore keeps that time.
  std::map<std::string, uint64_t> created = {};
  // If the rollout takes both a snapshot and volume backups: `sections` for the latter.
  std::map<std::string, InventorySection> sections_at_stop = {};
  WriteMarks marks = {}, marks_at_stop = {};  // like `sections` and `sections_at_stop`
  // If the volume backups are of running nodes: each node's name → the shards that it gets back,
  // as INDEX_UUID/NUMBER and separated by spaces.
  std::map<std::string, std::string> linked_shards = {};
  bool operator==(const Inventory&) const = default;
};

struct ShardRouting {
  std::string primary = {};                // a node's ID; empty unless it is started
  std::vector<std::string> replicas = {};  // the started ones that index their own documents
  std::optional<uint64_t> operations = std::nullopt;  // the primary's highest _seq_no plus one
};

struct IndexRouting {
  std::string checksum = {};  // of its primary terms, and the allocation IDs of its started copies
  std::vector<ShardRouting> shards = {};
};
using Routing = std::map<std::string, IndexRouting>;  // by the index's UUID

// What an inventory needs of a cluster in addition to a ClusterObservation.
struct ClusterContents {
  InventorySection metadata = {{}, "it was not requested"};
  std::vector<RepositoryView> repositories = {};
  std::string repositories_error = "they were not requested";
  std::map<std::string, uint64_t> documents = {};
  std::map<std::string, Time> deleted_indices = {};  // the cluster's index graveyard
  WriteMarks marks = {};
  // "alias NAME" or "data stream NAME" → its write index; empty if it has none.
  InventorySection write_indexes = {};
  PluginObjects objects = {};
  StatusOr<Routing> routing = Routing();  // only on request
};

struct World;
Inventory TakeInventory(const ClusterSpec& spec, const World& world);

// Eight hexadecimal digits: enough to notice a change, too few to recover the text.
std::string Checksum(const std::string& text);

// Replaces each secret with kOmittedSecret.
std::map<std::string, std::string> WithoutSecrets(std::map<std::string, std::string> settings);
bool LacksSecret(const RepositorySpec& repository);

// How the sections name these objects.
std::string IndexObject(const std::string& name);
std::string RepositoryObject(const std::string& name);
std::string SettingObject(const std::string& name);

// Whether a plugin sets that cluster setting by itself.
bool IsSettingOfPlugin(const std::string& name);

std::vector<std::string> ClosedIndices(const Inventory& inventory);

// Replaces the repositories of `older` with those of `newer`, if these could be read.
void TakeRepositories(const Inventory& newer, Inventory* older);

struct SectionChanges {
  std::vector<std::string> missing, changed, added;
  std::string error;  // why nothing could be compared
};
SectionChanges CompareSection(const std::string& section, const Inventory& before,
                              const Inventory& now);

// The indexes, metadata and settings that were added or changed after `before`.
std::vector<std::string> NewerObjects(const Inventory& before, const Inventory& now);

bool ListsRunningService(const Inventory& inventory, const std::string& host,
                         const std::string& project, const std::string& service);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_INVENTORY_H_
