// Compares a shard's translog with its backup. See docs/internals/backups.md.
#ifndef DROVER_AGENT_VOLUMES_TRANSLOG_H_
#define DROVER_AGENT_VOLUMES_TRANSLOG_H_

#include <string>

namespace drover::agent {

// Whether the two translog directories prove that the shard has had no operation since the backup.
// False if anything is missing, unreadable or in an unknown format.
bool IsTranslogUnwritten(const std::string& backup, const std::string& present);

}  // namespace drover::agent

#endif  // DROVER_AGENT_VOLUMES_TRANSLOG_H_
