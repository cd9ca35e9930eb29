#ifndef DROVER_CONTROLLER_API_METRICS_SERVICE_H_
#define DROVER_CONTROLLER_API_METRICS_SERVICE_H_

#include <functional>
#include <string>
#include <utility>

#include "controller/api/desk.h"
#include "drover/control/v1/metrics.grpc.pb.h"

namespace drover::api {

class MetricsService final : public drover::control::v1::MetricsService::CallbackService {
 public:
  // `desk` outlives the service.
  MetricsService(Desk& desk, std::function<StatusOr<std::string>()> text)
      : desk_(desk), text_(std::move(text)) {}

  grpc::ServerUnaryReactor* GetMetrics(grpc::CallbackServerContext* context,
                                       const drover::control::v1::GetMetricsRequest* request,
                                       drover::control::v1::GetMetricsResponse* response) override;

 private:
  Desk& desk_;
  const std::function<StatusOr<std::string>()> text_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_METRICS_SERVICE_H_
