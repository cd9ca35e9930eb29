// Writes that exist only in the retained data of a rollback, until they are kept or given up.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_

#include <cstdint>
#include <string>
#include <vector>

namespace drover::rollout {

// Something that the newer version had, and the older one does not get.
struct Loss {
  std::string object;  // an index, or another object of the cluster; empty if it is no single one
  std::string reason;
  uint64_t documents = 0;
  bool can_retry = false;  // another copy may keep it
  bool operator==(const Loss&) const = default;
};

// "orders: REASON (12 documents)" for each.
inline std::vector<std::string> DescribeLosses(const std::vector<Loss>& losses) {
  std::vector<std::string> lines;
  for (const Loss& loss : losses) {
    std::string& line = lines.emplace_back(loss.object);
    line += (line.empty() ? "" : ": ") + loss.reason;
    if (loss.documents == 0) continue;
    line +=
        " (" + std::to_string(loss.documents) + " document" + (loss.documents == 1 ? ")" : "s)");
  }
  return lines;
}

struct UnkeptWrites {
  std::string rollback;
  std::vector<Loss> losses = {};  // of the last copy
  bool is_latest = false;         // no upgrade or other rollback has come since
  bool can_copy = false;
  bool is_open = false;  // the rollback, which copies them if it continues
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_UNKEPT_WRITES_H_
