// Serves the list of what needs attention.
#ifndef DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_
#define DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_

#include "controller/api/attention_monitor.h"
#include "controller/api/desk.h"
#include "drover/control/v1/attention.grpc.pb.h"

namespace drover::api {

class AttentionService final : public pb::AttentionService::CallbackService {
 public:
  // All outlive the service.
  AttentionService(Desk& desk, const jobs::Parts& parts, AttentionMonitor& monitor)
      : desk_(desk), parts_(parts), monitor_(monitor) {}

  grpc::ServerUnaryReactor* GetAttention(grpc::CallbackServerContext* context,
                                         const pb::GetAttentionRequest* request,
                                         pb::GetAttentionResponse* response) override;
  grpc::ServerUnaryReactor* DismissAttention(grpc::CallbackServerContext* context,
                                             const pb::DismissAttentionRequest* request,
                                             pb::DismissAttentionResponse* response) override;
  grpc::ServerUnaryReactor* ReportNotifier(grpc::CallbackServerContext* context,
                                           const pb::ReportNotifierRequest* request,
                                           pb::ReportNotifierResponse* response) override;

 private:
  Desk& desk_;
  const jobs::Parts& parts_;
  AttentionMonitor& monitor_;
};

// Adds to each cluster the items that name it.
void AttachAttention(const pb::GetAttentionResponse& list, pb::ListClustersResponse* clusters);

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ATTENTION_SERVICE_H_
