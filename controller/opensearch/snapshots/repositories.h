// Registering a repository from the settings that Drover has stored. OpenSearch never shows an
// `access_key` or `secret_key` in a repository's settings, so the stored settings may not work.
#ifndef DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REPOSITORIES_H_
#define DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REPOSITORIES_H_

#include <optional>
#include <string>

#include "controller/opensearch/cluster_api.h"

namespace drover::opensearch {

// Exists only while a probe runs. After a crash, the next probe removes it.
inline constexpr char kProbeRepository[] = "drover-temporary-read-only-probe";

// For one that is not registered. OpenSearch keeps a registration whose verification fails; this
// removes it.
Status RegisterNewRepository(ClusterApi& api, const rollout::RepositorySpec& spec);

// One sentence instead of an exception for each node that cannot see the cluster manager's test
// file. Any other error is returned as it is.
std::string ExplainVerification(const std::string& error);

// See ClusterApi::ProbeRepository.
Status ProbeRepository(ClusterApi& api, const rollout::RepositorySpec& stored,
                       const std::string& snapshot);

// Registers the repository in a new cluster, unless an existing registration can be read and shows
// `snapshot` (empty: any). That may be the owner's, with keys.
Status EnsureReadableRepository(ClusterApi& api, const rollout::RepositorySpec& stored,
                                const std::string& snapshot);

// Registers the repository as it was, and anew if it is disabled, unless that would replace a
// registration with one that does not work.
Status RestoreRegistration(ClusterApi& api, const rollout::RepositorySpec& stored);

// Whether OpenSearch has disabled the repository because something else changed its contents.
bool IsRepositoryDisabled(const Status& status);

// Empty if the repository's snapshots can be read. An error if the cluster does not answer.
StatusOr<std::string> WhyUnreadable(ClusterApi& api, const std::string& repository);

// The failed snapshot that an error stands for, if no retry can succeed.
std::optional<rollout::SnapshotView> AsFailedSnapshot(const Status& status);

// For a cluster that was restored from a volume backup, with the registrations of its original.
// Makes them read-only in a copy, or unregisters them, or fails. Otherwise it reads each. Returns a
// sentence for each finding.
StatusOr<std::vector<std::string>> AdaptRestoredRepositories(ClusterApi& api, bool is_copy);

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_SNAPSHOTS_REPOSITORIES_H_
