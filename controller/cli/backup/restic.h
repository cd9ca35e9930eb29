// The restic options, and the calls to `drover-agent restic`.
#ifndef DROVER_CONTROLLER_CLI_BACKUP_RESTIC_H_
#define DROVER_CONTROLLER_CLI_BACKUP_RESTIC_H_

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "common/base/local_state.h"
#include "controller/cli/commands/rollouts/plan_args.h"

namespace drover::cli {

void AddResticOptions(ArgParser* sub, ResticArgs& args);

// By an option, or by restic's own variables.
bool NamesRepository(const Environment& env, const ResticArgs& args);

StatusOr<std::string> RepositoryLocation(const Environment& env, const ResticArgs& args);

// Hides the password of the URL `repository` wherever `text` has it.
std::string WithoutUrlPassword(const std::string& text, const std::string& repository);

// Held while a backup of the project is taken, uploaded or restored.
StatusOr<FileLock> LockBackups(const LocalState& state, const std::string& project);

// Held while a restore downloads and replaces the project's data, which is not part of a rollout.
StatusOr<FileLock> LockForRestore(const LocalState& state, const std::string& project);

// A file that exists from the moment a restore stops the nodes until its repair starts.
std::string UnfinishedRestoreMarker(const LocalState& state, const std::string& project);
// Fails while a restore runs. Except for another restore, it also fails while that file exists and
// a node is down: a plain repair would start partly restored data, or a copy that writes to the
// original's repositories. Removes the file once all nodes run.
Status CheckNoRestoreIsOpen(const LocalState& state, const std::string& project, bool is_restore,
                            bool is_down);

// A file with the UUID of the cluster that the project is a restored copy of, or kOriginalIsGone.
std::string OriginMarker(const LocalState& state, const std::string& project);
inline constexpr char kOriginalIsGone[] = "gone";

// Runs the `step` of the request in the directory named `scratch`, and shows its progress.
StatusOr<nlohmann::json> CallRestic(Session& session, const ResticArgs& args,
                                    const std::string& scratch, nlohmann::json request);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_BACKUP_RESTIC_H_
