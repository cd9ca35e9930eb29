#include "controller/cli/commands/commands.h"
#include "drover/control/v1/metrics.grpc.pb.h"

namespace drover::cli {
namespace {

struct MetricsArgs {};

// As it came: a reader of the format takes no table.
Exit PrintMetrics(Session& session, const MetricsArgs&) {
  const auto stub = v1::MetricsService::NewStub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &session.connection().channel()));
  v1::GetMetricsResponse response;
  const grpc::Status status =
      session.Call(*stub, &v1::MetricsService::Stub::GetMetrics, v1::GetMetricsRequest(), response);
  if (!status.ok()) return session.Fail(status);
  if (!session.is_table()) return session.Show(response, {});
  *session.env().out << response.text();
  return Exit::kOk;
}

}  // namespace

void AddMetrics(ArgParser& app, Command& selected) {
  ArgParser* sub =
      app.add_subcommand("metrics", "Print the controller's metrics in Prometheus format");
  OnRun(sub, selected, std::make_shared<MetricsArgs>(), &PrintMetrics);
}

}  // namespace drover::cli
