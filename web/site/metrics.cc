// Site's answer to Prometheus: the controller's numbers, then this program's.
#include "drover/control/v1/metrics.pb.h"
#include "web/bridge/json.h"
#include "web/site/site.h"

namespace drover::web {
namespace {

// Below the 10 s that Prometheus waits.
constexpr Millis kPatience{8'000};

std::string Head(const std::string& name, const std::string& type, const std::string& help) {
  return "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n";
}

std::string SignIns(const std::string& way, const std::string& outcome, uint64_t count) {
  return "drover_web_sign_ins_total{way=\"" + way + "\",outcome=\"" + outcome + "\"} " +
         std::to_string(count) + "\n";
}

}  // namespace

void Site::Metrics(const Request& request, const Way& answer) {
  const StatusOr<Person> person = door_.Identify(VisitorOf(request));
  if (!person.ok()) return SendProblem(answer, person.status());
  if (!person->May("metrics")) {
    return SendProblem(answer, PermissionDenied(person->name + " may not read the metrics"));
  }
  const auto send = [answer](std::string text) {
    Send(answer, {200, "text/plain; version=0.0.4; charset=utf-8", std::move(text), {}});
  };
  // A controller that is away is what somebody wants to be told, not a reason to say nothing.
  if (!ready_) return send(OwnMetrics(false));
  controller_.Ask(*FindCall("MetricsService/GetMetrics"), "", person->As(), kPatience,
                  [this, send](const grpc::Status& status, const std::string& bytes) {
                    drover::control::v1::GetMetricsResponse metrics;
                    metrics.ParseFromString(bytes);
                    send(metrics.text() + OwnMetrics(status.ok()));
                  });
}

std::string Site::OwnMetrics(bool controller_up) const {
  return Head("drover_controller_up", "gauge", "Whether the controller returned its metrics.") +
         "drover_controller_up " + (controller_up ? "1" : "0") + "\n" +
         Head("drover_web_streams", "gauge", "Event streams that are open.") +
         "drover_web_streams " + std::to_string(seats_.taken()) + "\n" +
         Head("drover_web_sign_ins_total", "counter",
              "Sign-ins by link, and refused tokens and proxy users.") +
         SignIns("link", "ok", signed_in_) + SignIns("link", "refused", refused_links_) +
         SignIns("other", "refused", refused_others_) +
         (options_.more_metrics ? options_.more_metrics() : "");
}

}  // namespace drover::web
