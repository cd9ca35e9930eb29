// The command uploads a backup, so the controller does not learn of a failure. It is kept in a file
// until the cluster's next upload succeeds.
#ifndef DROVER_CONTROLLER_CLI_BACKUP_FAILED_UPLOADS_H_
#define DROVER_CONTROLLER_CLI_BACKUP_FAILED_UPLOADS_H_

#include <optional>
#include <string>

#include "controller/cli/session.h"
#include "drover/control/v1/attention.pb.h"
#include "drover/control/v1/cluster.pb.h"

namespace drover::cli {

// For the cluster of a command in single-host mode. Returns `upload`.
Status RecordUpload(Session& session, Status upload);

void AddFailedUploads(Session& session, const v1::ListClustersResponse& clusters,
                      v1::GetAttentionResponse& list);

// No value unless it has removed an item with that subject.
std::optional<v1::AttentionItem> DismissFailedUpload(Session& session, const std::string& subject);

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_BACKUP_FAILED_UPLOADS_H_
