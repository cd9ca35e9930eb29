// The limit that the planner and the agent share for the backup that returns one node.
#ifndef DROVER_COMMON_BASE_RETURN_BACKUP_H_
#define DROVER_COMMON_BASE_RETURN_BACKUP_H_

#include <cstdint>

namespace drover {

// What it may copy instead of linking. More is not worth the longer stop.
inline constexpr uint64_t kMostCopiedForReturn = uint64_t{1} << 30;

}  // namespace drover

#endif  // DROVER_COMMON_BASE_RETURN_BACKUP_H_
