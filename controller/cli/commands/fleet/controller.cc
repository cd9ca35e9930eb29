// drover controller hand-over.
#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "controller/cli/commands/commands.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr Millis kLeaderPoll{100};
constexpr Millis kLeaderCallTimeout{2'000};
// If the successor fails, a standby takes over within two leases.
constexpr Millis kHandOverPatience{30'000};

struct HandOverArgs {
  std::string to;
  bool force = false;
};

// Asks until a controller with an epoch above `epoch` answers. Returns the last failure, if any.
grpc::Status AwaitNextLeader(Session& session, uint64_t epoch, v1::GetControllerResponse& leader) {
  const auto deadline = std::chrono::steady_clock::now() + session.Patience(kHandOverPatience);
  while (true) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kLeaderCallTimeout);
    context.set_wait_for_ready(true);
    const grpc::Status status = session.connection().fleet().GetController(&context, {}, &leader);
    if (status.ok() && leader.epoch() > epoch && leader.controllers_size() > 0) return {};
    if (std::chrono::steady_clock::now() >= deadline) {
      return {grpc::StatusCode::ABORTED,
              status.ok() ? "the leader has not changed" : status.error_message()};
    }
    std::this_thread::sleep_for(kLeaderPoll);
  }
}

Exit RunHandOver(Session& session, const HandOverArgs& args) {
  if (const Status status = session.CanShow(); !status.ok()) return session.Fail(status);
  v1::HandOverRequest request;
  request.set_to(args.to);
  request.set_force(args.force);
  v1::HandOverResponse begun;
  grpc::Status status =
      session.Call(session.connection().fleet(), &v1::FleetService::Stub::HandOver, request, begun);
  if (!status.ok()) return session.Fail(status);
  session.Say(Sanitize(begun.from() + " hands over to " + begun.to()));
  v1::GetControllerResponse leader;
  status = AwaitNextLeader(session, begun.epoch(), leader);
  if (!status.ok()) {
    return session.Fail("no new leader has answered (" + Sanitize(status.error_message()) +
                        "). Run drover status on " + Sanitize(begun.to()));
  }
  const std::string& address = leader.controllers(0).address();
  if (address == begun.to()) return session.Show(leader, {Line(Sanitize(address) + " leads")});
  return session.Fail(Sanitize(begun.to() + " did not take over, and " + address +
                               " leads instead. Check the log of " + begun.to()));
}

}  // namespace

void AddController(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("controller", "Manage controllers that share a database");
  Declare(group, selected, {.for_fleet = true});
  group->require_subcommand(1);
  const auto args = std::make_shared<HandOverArgs>();
  ArgParser* sub = group->add_subcommand("hand-over", "Make a standby the leader, and wait for it");
  sub->add_option("name", args->to, "The standby, as drover status lists it (default: any)")
      ->type_name("NAME");
  sub->add_flag("--force", args->force,
                "Also if that ends a reindex, restore or rehearsal, or the standby cannot lead");
  OnRun(sub, selected, args, &RunHandOver);
}

}  // namespace drover::cli
