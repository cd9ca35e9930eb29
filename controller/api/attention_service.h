// Serves the list of what needs attention.
#ifndef DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_
#define DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_

#include "controller/api/attention_monitor.h"
#include "controller/api/server/service.h"
#include "drover/control/v1/attention.pb.h"

namespace drover::api {

class AttentionService final : public Service {
 public:
  // All outlive the service.
  AttentionService(const jobs::Parts& parts, AttentionMonitor& monitor)
      : parts_(parts), monitor_(monitor) {}

  Handler GetAttention();
  Handler DismissAttention();
  Handler ReportNotifier();

 private:
  const jobs::Parts& parts_;
  AttentionMonitor& monitor_;
};

// Adds to each cluster the items that name it.
void AttachAttention(const pb::GetAttentionResponse& list, pb::ListClustersResponse* clusters);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_
