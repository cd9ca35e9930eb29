#include <chrono>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/progress.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Indexes = v1::IndexService::Stub;

struct IndexArgs {
  std::string cluster;
  std::string too_old_for;
  std::vector<std::string> names;
  bool keep_old = false;
  bool yes = false;
};

Exit List(Session& session, const IndexArgs& args) {
  v1::ListIndexesRequest request;
  request.set_cluster(args.cluster);
  request.set_too_old_for(args.too_old_for);
  v1::ListIndexesResponse response;
  const grpc::Status status = session.Call(session.connection().indexes(), &Indexes::ListIndexes,
                                           request, response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderIndexes(response.indexes(), session.OutView()));
}

std::string HowFarOf(const v1::ReindexIndexesResponse& step) {
  if (step.documents_total() == 0) return "";
  return " · " + std::to_string(step.documents_done()) + " of " +
         std::to_string(step.documents_total()) + " documents";
}

Exit Follow(Session& session, const IndexArgs& args) {
  grpc::ClientContext context;
  session.SetDeadline(context);
  const Interrupts::Scope scope(*session.env().interrupts, [&context] { context.TryCancel(); });
  v1::ReindexIndexesRequest request;
  request.set_cluster(args.cluster);
  for (const std::string& name : args.names) request.add_indexes(name);
  request.set_keep_old(args.keep_old);
  const auto reader = session.connection().indexes().ReindexIndexes(&context, request);
  v1::ReindexIndexesResponse step;
  bool begun = false;
  Progress progress(session);
  while (reader->Read(&step)) {
    begun = true;
    const bool ended = step.state() != v1::REINDEX_STATE_RUNNING;
    progress.Tell(step.text(), HowFarOf(step), ended ? Tone::kGood : Tone::kPlain);
  }
  const grpc::Status status = reader->Finish();
  if (status.ok()) return Exit::kOk;
  const bool left = status.error_code() == grpc::StatusCode::CANCELLED;
  const Exit exit = left ? Exit::kWatchEnded : session.Fail(status);
  if (begun) {
    session.Say(
        "no data is lost: the index ends up either unchanged or fully reindexed. The controller "
        "finishes any remaining cleanup and reports it in drover events. To retry: drover index "
        "reindex " +
        args.cluster + (args.keep_old ? " --keep-old " : " ") + ShellArguments(args.names));
  }
  return exit;
}

Exit Reindex(Session& session, const IndexArgs& args) {
  const grpc::Status known = FindCluster(session, args.cluster);
  if (!known.ok()) return session.Fail(known);
  session.Say(
      "Each index is copied to a temporary index, verified, and recreated under its original name. "
      "Writes to it are rejected until then. Searches keep working, except briefly while the name "
      "is switched. Its ISM policy restarts, so index ages count from now.");
  if (!session.Confirm("\nreindex " + Joined(args.names, " ") + " of " + args.cluster + " now?",
                       args.yes)) {
    session.Say("not started: nothing was changed");
    return Exit::kError;
  }
  return Follow(session, args);
}

}  // namespace

void AddIndexes(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("index", "List and reindex a cluster's indexes");
  group->require_subcommand(1);
  auto args = std::make_shared<IndexArgs>();
  ArgParser* sub = group->add_subcommand("ls", "List indexes and the version that created each");
  AddName(sub, "cluster", args->cluster, "CLUSTER", "Cluster name");
  sub->add_option("--too-old-for", args->too_old_for, "Only indexes that this version cannot open")
      ->type_name("VERSION");
  OnRun(sub, selected, args, &List);

  args = std::make_shared<IndexArgs>();
  sub = group->add_subcommand("reindex",
                              "Reindex indexes so that the next major version can open them");
  AddName(sub, "cluster", args->cluster, "CLUSTER", "Cluster name");
  sub->add_option("indexes", args->names, "Index names")->type_name("INDEX")->required();
  sub->add_flag("--keep-old", args->keep_old, "Keep each old index as drover-old-NAME");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &Reindex);
}

}  // namespace drover::cli
