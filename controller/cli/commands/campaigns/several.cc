#include "controller/cli/commands/campaigns/several.h"

#include <memory>

#include "controller/cli/render/outlook.h"
#include "controller/cli/watch/screen.h"

namespace drover::cli {
namespace {

v1::CheckClustersRequest RequestFor(const PlanArgs& args) {
  v1::CheckClustersRequest request;
  request.set_selector(args.choice.selector);
  request.set_all(args.choice.all);
  *request.mutable_plan() = RequestOf(args);
  return request;
}

std::string CountOf(const v1::CheckClustersResponse& response) {
  return std::to_string(response.clusters_size()) + " of " + std::to_string(response.chosen()) +
         " clusters";
}

// Reads to the end, with a line on the terminal that goes when it is over.
grpc::Status Read(Session& session, const v1::CheckClustersRequest& request,
                  v1::CheckClustersResponse& all) {
  grpc::ClientContext context;
  session.SetDeadline(context);
  const Environment& env = session.env();
  const Interrupts::Scope scope(*env.interrupts, [&context] { context.TryCancel(); });
  std::unique_ptr<Screen> screen;
  if (env.err_is_terminal && env.variable("TERM") != "dumb") {
    screen = std::make_unique<Screen>(*env.err);
  }
  const auto reader = session.connection().clusters().CheckClusters(&context, request);
  v1::CheckClustersResponse part;
  while (reader->Read(&part)) {
    all.MergeFrom(part);
    if (screen) screen->Draw("checked " + CountOf(all) + "\n");
  }
  if (screen) screen->Draw("");
  return reader->Finish();
}

Exit Fail(Session& session, const grpc::Status& status, const v1::CheckClustersResponse& all) {
  if (status.error_code() == grpc::StatusCode::CANCELLED) {
    session.Say("interrupted after " + CountOf(all) + "; nothing was changed");
    return Exit::kWatchEnded;
  }
  return session.Fail(status);
}

}  // namespace

Exit CheckSeveral(Session& session, const PlanArgs& args, bool plans) {
  if (TargetOptions(args).empty())
    return session.Fail("the target version is missing: add --to VERSION");
  for (const Status& can : {CheckCommand(args), session.CanShow()}) {
    if (!can.ok()) return session.Fail(can);
  }
  v1::CheckClustersResponse all;
  const grpc::Status status = Read(session, RequestFor(args), all);
  if (!status.ok()) return Fail(session, status, all);
  SortOutlooks(all);
  const Exit shown = session.Show(all, RenderOutlooks(all,
                                                      {args.from_files   ? "their files"
                                                       : args.to.empty() ? args.image
                                                                         : args.to,
                                                       plans},
                                                      session.OutView()));
  if (shown != Exit::kOk) return shown;
  session.Say("nothing was changed; for details of one cluster: drover " +
              std::string(plans ? "plan" : "cluster check") + " CLUSTER" + TargetOptions(args));
  return ExitOf(all);
}

}  // namespace drover::cli
