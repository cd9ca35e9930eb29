// Whether a snapshot of the whole cluster can go into the repository that its file names.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_REPOSITORY_STATE_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_REPOSITORY_STATE_H_

#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"

namespace drover::rollout {

inline constexpr char kMoveKeysToKeystore[] =
    "the keys are probably in the repository's settings, where OpenSearch hides them: add them to "
    "the keystore of every node, and register the repository without them";

struct RepositoryState {
  Finding finding;  // kPass where it can; else the cause, and the line to add
  // The Compose files have what the containers lack: a restart brings it in.
  bool in_the_files = false;
  bool Usable() const { return finding.verdict != Verdict::kBlock; }
};

RepositoryState JudgeRepository(const CheckInput& in);

// Whether the cluster itself knows it, and not only because this look tried to register it.
bool IsRegistered(const RepositoryView& repository);

// Where the containers have the folder of an fs repository: as registered, else as the cluster file
// says, else what every node allows; empty where none of them says.
std::string FolderInContainers(const RepositorySpec& spec, const RepositoryView& registered,
                               const std::vector<NodeView>& nodes);

// Whether a node with these path.repo may write there.
bool Allows(const std::vector<std::string>& repo_paths, const std::string& location);

// The path.repo that the service's next container gets by its environment; empty where none.
std::string NextRepoPath(const ServiceView& service);

// Of what the next container has a mount at `location`, where this one has another or none; empty:
// nothing changes there.
std::string NextMount(const ServiceView& service, const std::string& location);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_REPOSITORY_STATE_H_
