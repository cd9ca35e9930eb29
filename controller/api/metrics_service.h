#ifndef DROVER_CONTROLLER_API_METRICS_SERVICE_H_
#define DROVER_CONTROLLER_API_METRICS_SERVICE_H_

#include <functional>
#include <string>
#include <utility>

#include "controller/api/server/service.h"
#include "drover/control/v1/metrics.pb.h"

namespace drover::api {

class MetricsService final : public Service {
 public:
  explicit MetricsService(std::function<StatusOr<std::string>()> text) : text_(std::move(text)) {}

  Handler GetMetrics();

 private:
  const std::function<StatusOr<std::string>()> text_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_METRICS_SERVICE_H_
