// What plugins and Dashboards keep in their own indexes, and what a rollback does with it.
#ifndef DROVER_CONTROLLER_MODEL_PLUGIN_OBJECTS_H_
#define DROVER_CONTROLLER_MODEL_PLUGIN_OBJECTS_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

namespace drover::rollout {

inline constexpr char kSecurityIndex[] = ".opendistro_security";

enum class Keeping : uint8_t {
  kLeft,  // the plugin writes it by itself, so it returns to the backup
  kLost,  // a change of it is a loss
  kCopied,
  kCopiedLast  // it runs once it is there
};

// Lists are separated by commas.
struct ObjectKind {
  const char* indexes;    // the beginnings of their names
  const char* documents;  // JSON pointers, each perhaps with "=VALUE"; empty for all the others
  Keeping keeping;
  const char *one = "", *many = "";  // empty for a document that only goes with another one
  // Pointers to what only a user's edit changes; empty for everything. Another version may write
  // further defaults, and both Drover and the plugins start and stop jobs.
  const char* parts = "";
  // The request that lists them, and the pointer to the list in its answer.
  const char *path = "", *list = "", *body = "";
  bool is_recorded = true;  // a rollout lists them, so that a plan can count their changes

  [[nodiscard]] bool IsIn(const std::string& index) const;
  // As rollouts store it.
  [[nodiscard]] std::string Key() const;
};

std::span<const ObjectKind> ObjectKinds();
// Those of a plugin's index. A document is of the first that fits, and the last fits all.
std::vector<const ObjectKind*> KindsIn(const std::string& index);

bool HasSavedObjects(const std::string& index);
// Whether the number of its writes says nothing: they are the plugin's own, or a rollout lists the
// objects in it.
bool IsHousekeepingIndex(const std::string& index);
// "users and roles", "saved objects".
std::string DescribeContents(const std::string& index);

using ObjectCounts = std::map<std::string, uint64_t>;  // by ObjectKind::Key
// "3 users", "1 policy", in the order of the kinds.
std::vector<std::string> DescribeCounts(const ObjectCounts& counts);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_PLUGIN_OBJECTS_H_
