#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/plan_args.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/table.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

Line ReleaseCell(const v1::ClusterVersions& cluster, const v1::NewerRelease& release) {
  if (!cluster.problem().empty()) return Line("?");
  if (!release.version().empty()) return Line(Sanitize(release.version()));
  if (!release.held_back().empty()) return Line("held back", Tone::kDim);
  return Line(cluster.no_registry().empty() ? "-" : "?");
}

Lines RenderVersions(const v1::ListVersionsResponse& response, const View& view) {
  if (response.clusters().empty()) return {Line("no OpenSearch cluster is registered")};
  Table table({"CLUSTER", "RUNS", "PATCH", "MINOR", "MAJOR"});
  Lines notes;
  for (const v1::ClusterVersions& cluster : response.clusters()) {
    table.Add({Line(Sanitize(cluster.name()), Tone::kBold),
               Line(cluster.version().empty() ? "?" : Sanitize(cluster.version())),
               ReleaseCell(cluster, cluster.patch()), ReleaseCell(cluster, cluster.minor()),
               ReleaseCell(cluster, cluster.major())});
    std::set<std::string> reasons = {""};
    for (const auto* release : {&cluster.patch(), &cluster.minor(), &cluster.major()}) {
      if (!cluster.problem().empty() || !reasons.insert(release->held_back()).second) continue;
      AppendWrapped(notes,
                    cluster.name() + ": a newer release is held back: " + release->held_back(), 0,
                    Tone::kPlain, view);
    }
    for (const std::string& mismatch : cluster.dashboards())
      AppendWrapped(notes, cluster.name() + ": " + mismatch, 0, Tone::kWarn, view);
    if (!cluster.no_registry().empty()) {
      AppendWrapped(notes,
                    cluster.name() +
                        ": only the images on its hosts and the tags that Docker found count: " +
                        cluster.no_registry(),
                    0, Tone::kWarn, view);
    }
    if (!cluster.problem().empty())
      AppendWrapped(notes, cluster.name() + ": " + cluster.problem(), 0, Tone::kBad, view);
  }
  Lines out = table.Render();
  Append(out, notes);
  return out;
}

Exit ListOutdated(Session& session, const PlanArgs& given) {
  const PlanArgs args = local::WithDefaults(session, given);
  if (!args.cluster.empty()) {
    if (const Status which = CheckWhich(args, ""); !which.ok()) return session.Fail(which);
  }
  v1::ListVersionsRequest request;
  request.set_name(args.cluster);
  request.set_selector(args.choice.selector);
  v1::ListVersionsResponse response;
  const grpc::Status status =
      session.Call(session.connection().clusters(), &v1::ClusterService::Stub::ListVersions,
                   request, response, kPlanTimeout);
  if (!status.ok()) return session.Fail(status);
  const Exit shown = session.Show(response, RenderVersions(response, session.OutView()));
  const bool known = std::ranges::all_of(
      response.clusters(), [](const auto& cluster) { return cluster.problem().empty(); });
  return known ? shown : Exit::kError;
}

}  // namespace

void AddOutdated(ArgParser& app, Command& selected) {
  auto args = std::make_shared<PlanArgs>();
  ArgParser* sub =
      app.add_subcommand("outdated", "List the newer releases of each cluster's image");
  AddName(sub, "name", args->cluster, "CLUSTER", "Only this cluster")->required(false);
  AddSelector(sub, args->choice.selector);
  OnRun(sub, selected, args, &ListOutdated);
  Declare(sub, selected,
          {.path = local::PathUse::kProject,
           .login = local::LoginTo::kNamedOrAll,
           .asks_for_password = false});
}

}  // namespace drover::cli
