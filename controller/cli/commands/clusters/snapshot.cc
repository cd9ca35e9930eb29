#include <vector>

#include "common/base/quoting.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/progress.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/setup.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using Snapshots = v1::SnapshotService::Stub;

struct SnapshotArgs {
  std::string cluster;
  std::string name;
  std::string type, place;  // of `setup`
};

// The call was left, by Ctrl-C or by --timeout; `last` is what was seen of the snapshot.
Exit Left(Session& session, const SnapshotArgs& args, const v1::Snapshot& last) {
  if (last.name().empty()) {
    session.Say(
        "detached before the snapshot was confirmed: if it started, it keeps running and drover "
        "snapshot ls " +
        args.cluster + " lists it");
  } else {
    const std::string name = Sanitize(last.name());
    session.Say("detached: snapshot " + name + " is still running; drover snapshot show " +
                ShellArguments({args.cluster, name}) + " shows its progress");
  }
  return Exit::kWatchEnded;
}

bool SnapshotHasEnded(const v1::Snapshot& last) {
  return !last.state().empty() && last.state() != "IN_PROGRESS";
}

Exit Create(Session& session, const SnapshotArgs& args) {
  grpc::ClientContext context;
  session.SetDeadline(context);
  const Interrupts::Scope scope(*session.env().interrupts, [&context] { context.TryCancel(); });
  v1::CreateSnapshotRequest request;
  request.set_cluster(args.cluster);
  request.set_name(args.name);
  const auto reader = session.connection().snapshots().CreateSnapshot(&context, request);
  v1::CreateSnapshotResponse response;
  v1::Snapshot last;
  {
    Progress progress(session);
    while (reader->Read(&response)) {
      last.Swap(response.mutable_snapshot());
      progress.Tell("snapshot " + Sanitize(last.name()),
                    " " + Sanitize(last.state()) + HowFar(last));
    }
  }
  const grpc::Status status = reader->Finish();
  if (!status.ok() && !SnapshotHasEnded(last)) {
    const bool over = status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED;
    const bool left = status.error_code() == grpc::StatusCode::CANCELLED ||
                      (over && session.options().timeout.has_value());
    return left ? Left(session, args, last) : session.Fail(status);
  }
  const Exit exit = session.Show(last, RenderSnapshot(last, session.OutView()));
  if (exit != Exit::kOk) return exit;
  if (last.state() == "SUCCESS") return Exit::kOk;
  if (!status.ok()) session.Fail(status);
  return Exit::kFailed;
}

Exit List(Session& session, const SnapshotArgs& args) {
  v1::ListSnapshotsRequest request;
  request.set_cluster(args.cluster);
  v1::ListSnapshotsResponse response;
  const grpc::Status status =
      session.Call(session.connection().snapshots(), &Snapshots::ListSnapshots, request, response);
  if (!status.ok()) return session.Fail(status);
  for (const std::string& problem : response.unreadable()) {
    session.Say(Sanitize(problem), Tone::kWarn);
  }
  return session.Show(response, RenderSnapshots(response.snapshots(), session.OutView()));
}

Exit ShowOne(Session& session, const SnapshotArgs& args) {
  v1::GetSnapshotRequest request;
  request.set_cluster(args.cluster);
  request.set_name(args.name);
  v1::GetSnapshotResponse response;
  const grpc::Status status =
      session.Call(session.connection().snapshots(), &Snapshots::GetSnapshot, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.snapshot(), RenderSnapshot(response.snapshot(), session.OutView()));
}

Exit Verify(Session& session, const SnapshotArgs& args) {
  v1::VerifyRepositoryRequest request;
  request.set_cluster(args.cluster);
  v1::VerifyRepositoryResponse response;
  const grpc::Status status =
      session.Call(session.connection().snapshots(), &Snapshots::VerifyRepository, request,
                   response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  Lines lines;
  const int verified = response.verified_nodes_size();
  const int all = verified + response.missing_nodes_size();
  lines.emplace_back("repository " + Sanitize(response.repository()) + " (" +
                     Sanitize(response.type()) + "): verified by " + std::to_string(verified) +
                     " of " + Count(static_cast<size_t>(all), "node"));
  for (const std::string& node : response.verified_nodes()) {
    lines.push_back(Line("  ✔ ", Tone::kGood).Add(Sanitize(node)));
  }
  for (const std::string& node : response.missing_nodes()) {
    lines.push_back(Line("  ✖ ", Tone::kBad).Add(Sanitize(node) + " did not verify it"));
  }
  const Exit exit = session.Show(response, lines);
  if (exit != Exit::kOk) return exit;
  return response.missing_nodes().empty() ? Exit::kOk : Exit::kRefused;
}

Exit SetUp(Session& session, const SnapshotArgs& args) {
  v1::PrepareRepositoryRequest request;
  request.set_cluster(args.cluster);
  request.set_type(args.type);
  request.set_place(args.place);
  v1::PrepareRepositoryResponse response;
  const grpc::Status status =
      session.Call(session.connection().snapshots(), &Snapshots::PrepareRepository, request,
                   response, kObserveTimeout);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response, RenderSetup(response, session.OutView()));
}

}  // namespace

void AddSnapshots(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("snapshot", "Manage a cluster's snapshots");
  group->require_subcommand(1);
  auto args = std::make_shared<SnapshotArgs>();
  const auto add = [&](const std::string& name, const std::string& what,
                       Exit (*run)(Session&, const SnapshotArgs&)) {
    ArgParser* sub = group->add_subcommand(name, what);
    AddName(sub, "cluster", args->cluster, "CLUSTER", "Cluster name");
    OnRun(sub, selected, args, run);
    return sub;
  };
  add("create", "Take a snapshot of the whole cluster", &Create)
      ->add_option("--name", args->name, "Snapshot name (default drover-<time>)");
  add("ls", "List the snapshots in the cluster's repository", &List);
  ArgParser* show = add("show", "Show a snapshot", &ShowOne);
  AddName(show, "snapshot", args->name, "SNAPSHOT", "Snapshot name");
  add("verify", "Register the repository if needed, and verify that every node can access it",
      &Verify);
  ArgParser* setup = add(
      "setup", "Print the configuration changes needed to set up a snapshot repository", &SetUp);
  setup
      ->add_option("--type", args->type,
                   "fs (shared directory) or s3 (bucket); detected by default")
      ->OneOf({"fs", "s3"})
      ->type_name("TYPE");
  setup->add_option("--place", args->place, "Directory on the hosts, or bucket name")
      ->type_name("PLACE");
  AddRestores(*group, selected);
}

}  // namespace drover::cli
