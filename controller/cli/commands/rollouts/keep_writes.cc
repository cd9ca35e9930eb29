#include "controller/cli/commands/rollouts/keep_writes.h"

#include "common/base/printed_commands.h"
#include "controller/cli/render/kept_writes.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// `last` gets the message that is no progress.
grpc::Status CallKeepWrites(Session& session, const std::string& cluster, bool dry_run,
                            v1::KeepWritesResponse& last) {
  v1::KeepWritesRequest request;
  request.set_cluster(cluster);
  request.set_dry_run(dry_run);
  grpc::ClientContext context;
  session.SetDeadline(context);
  const Interrupts::Scope scope(*session.env().interrupts, [&context] { context.TryCancel(); });
  const auto reader = session.connection().indexes().KeepWrites(&context, request);
  while (reader->Read(&last)) {
    if (!last.text().empty()) session.Say("  " + Sanitize(last.text()), Tone::kDim);
  }
  return reader->Finish();
}

void SayNotes(Session& session, const v1::KeepWritesResponse& plan) {
  for (const std::string& note : plan.notes())
    session.Say("Warning: " + Sanitize(note) + ".", Tone::kWarn);
}

Exit CopyWrites(Session& session, const std::string& cluster) {
  v1::KeepWritesResponse ending;
  const grpc::Status status = CallKeepWrites(session, cluster, /*dry_run=*/false, ending);
  const std::string again = printed::KeepWrites(cluster);
  if (!status.ok()) {
    const bool is_interrupted = status.error_code() == grpc::StatusCode::CANCELLED;
    if (!is_interrupted) session.Fail(status);
    session.Say("Not all writes are kept. The retained data still has them. To continue: " + again,
                Tone::kWarn);
    return is_interrupted ? Exit::kAborted : Exit::kProblems;
  }
  SayNotes(session, ending);
  const Exit shown = session.Show(ending, RenderKeptWrites(ending, again, session.OutView()));
  return shown == Exit::kOk && !ending.is_complete() ? Exit::kProblems : shown;
}

}  // namespace

std::optional<Exit> KeepWritesLater(Session& session, const std::string& cluster,
                                    const RollBackArgs& args) {
  v1::KeepWritesResponse plan;
  if (const grpc::Status status = CallKeepWrites(session, cluster, /*dry_run=*/true, plan);
      !status.ok()) {
    session.Fail("no write can be kept now: " + status.error_message());
    session.Say("Nothing was changed.");
    return Exit::kRefused;
  }
  if (plan.rollback().empty()) return std::nullopt;
  SayNotes(session, plan);
  if (plan.is_complete()) {
    session.Say(cluster + " is rolled back, and there are no further writes to keep.");
    return session.Show(plan, {});
  }
  if (args.detach)
    return session.Fail("this copy works only while the command runs, so omit --detach");
  session.Say(cluster + " is rolled back. Drover merges the writes in the retained data " +
              Sanitize(plan.retained()) +
              " with those that clients have made since, while search stays up.");
  if (args.plan_only) return session.Show(plan, {});
  return session.Confirm("\nCopy them now?", args.yes) ? CopyWrites(session, cluster)
                                                       : Exit::kError;
}

}  // namespace drover::cli
