#ifndef DROVER_CONTROLLER_API_CLUSTERS_REHEARSAL_SERVICE_H_
#define DROVER_CONTROLLER_API_CLUSTERS_REHEARSAL_SERVICE_H_

#include <memory>

#include "controller/api/server/service.h"
#include "controller/api/server/stream.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/rehearsal/rehearsal_run.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::api {

namespace pb = drover::control::v1;

class RehearsalService final : public Service {
 public:
  RehearsalService(Desk& desk, const jobs::Parts& parts, const jobs::RehearsalLimits& limits = {})
      : desk_(desk), parts_(parts), limits_(limits) {}

  Handler Rehearse();

 private:
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::RehearseResponse>>>;

  using Lock = std::unique_ptr<driver::ClusterLock>;

  Made Begin(const Caller& caller, const pb::RehearseRequest& request,
             const std::shared_ptr<Stream>& stream);
  // Looks at everything, and refuses what cannot be rehearsed. The result may first take a
  // snapshot.
  Made Plan(const Caller& caller, const pb::RehearseRequest& request, Lock& lock,
            const std::shared_ptr<Stream>& stream, bool has_taken_snapshot = false);
  Made SnapshotFirst(const Caller& caller, pb::RehearseRequest request, Lock& lock,
                     const std::shared_ptr<Stream>& stream);

  Desk& desk_;
  const jobs::Parts& parts_;
  const jobs::RehearsalLimits limits_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_CLUSTERS_REHEARSAL_SERVICE_H_
