#include "controller/api/metrics_service.h"

#include "controller/api/server/unary.h"

namespace drover::api {

namespace pb = drover::control::v1;

Handler MetricsService::GetMetrics() {
  return Unary<pb::GetMetricsRequest, pb::GetMetricsResponse>(
      [this](const Caller&, const auto&, auto* answer) {
        StatusOr<std::string> text = text_();
        if (text.ok()) answer->set_text(std::move(*text));
        return rpc::ToGrpc(text.status());
      });
}

}  // namespace drover::api
