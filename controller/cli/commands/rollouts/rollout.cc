#include "controller/cli/render/rollout.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/rollouts/rollout_list.h"
#include "controller/cli/render/campaign.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/listings.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"
#include "controller/cli/watch/watch.h"

namespace drover::cli {
namespace {

using Rollouts = v1::RolloutService::Stub;

struct RolloutArgs {
  std::string id;
  std::string cluster;
  std::string reason;
  std::string skip;
  std::string by;
  uint64_t since = 0;
  bool watch = false;
  bool through_pauses = false;
  bool yes = false;
  // Of campaigns.
  bool retry = false;
  bool now = false;
  uint32_t wave = 0;
  bool outside_window = false;
};

grpc::Status Get(Session& session, const std::string& id, v1::Rollout& rollout) {
  v1::GetRolloutRequest request;
  request.set_id(id);
  v1::GetRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &Rollouts::GetRollout, request, response);
  rollout.Swap(response.mutable_rollout());
  return status;
}

// Ids are unique over rollouts and campaigns: what is none of the first may be one of the others.
bool IsMissing(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::NOT_FOUND;
}

std::optional<Exit> AskOfCampaign(Session& session, const RolloutArgs& args,
                                  v1::CampaignRequest what) {
  if (args.outside_window) {
    return session.Fail(
        "--outside-window applies to a paused rollout, without --retry. For a cluster that waits "
        "in a campaign, skip it and run it alone with --outside-window");
  }
  v1::AskCampaignRequest request;
  request.set_id(args.id);
  request.set_request(what);
  request.set_reason(args.reason);
  request.set_skip(args.skip);
  request.set_retry(args.retry);
  request.set_now(args.now);
  request.set_cluster(args.cluster);
  request.set_wave(args.wave);
  request.set_by(args.by);
  return AskCampaign(session, request, args.watch);
}

Exit ShowOne(Session& session, const RolloutArgs& args) {
  v1::Rollout rollout;
  const grpc::Status status = Get(session, args.id, rollout);
  if (IsMissing(status)) {
    if (const auto exit = ShowCampaign(session, args.id)) return *exit;
  }
  if (!status.ok()) return session.Fail(status);
  if (!HasEnded(rollout.state())) session.NameByCluster(rollout);
  Lines lines;
  if (session.is_table() && (rollout.state() == v1::ROLLOUT_STATE_PAUSED ||
                             rollout.state() == v1::ROLLOUT_STATE_FAILED)) {
    const std::optional<v1::Cluster> now = FetchClusterNow(session, rollout.cluster());
    lines = RenderWhetherUp(rollout.cluster(), now ? &*now : nullptr, session.OutView());
    AppendWrapped(lines, "The rest is what the rollout saw when it stopped.", 0, Tone::kDim,
                  session.OutView());
  }
  v1::Rollout shown = rollout;
  shown.clear_next_commands();
  shown.clear_actions();
  for (int i = 0; i < std::min(rollout.actions_size(), rollout.next_commands_size()); ++i) {
    if (rollout.actions(i).purpose() == v1::ACTION_PURPOSE_SHOW) continue;
    shown.add_next_commands(rollout.next_commands(i));
    *shown.add_actions() = rollout.actions(i);
  }
  Append(lines, RenderRollout(shown, session.OutView()));
  return session.Show(rollout, lines);
}

Exit WatchOne(Session& session, const RolloutArgs& args) {
  // The whole id from its beginning, and a plain error where there is no such rollout.
  v1::Rollout rollout;
  const grpc::Status status = Get(session, args.id, rollout);
  WatchOptions options;
  options.id = args.id;
  options.since = args.since;
  options.through_pauses = args.through_pauses;
  if (IsMissing(status)) {
    if (const auto exit = FollowCampaign(session, options)) return *exit;
  }
  if (!status.ok()) return session.Fail(status);
  options.id = rollout.id();
  return Watch(session, options);
}

template <typename Request, typename Response>
Exit Control(Session& session, const RolloutArgs& args, v1::CampaignRequest what, Request request,
             grpc::Status (Rollouts::*method)(grpc::ClientContext*, const Request&, Response*)) {
  if (args.retry || args.now) {
    if (const auto exit = AskOfCampaign(session, args, what)) return *exit;
    return session.Fail("--retry and --now are for campaigns, and there is no campaign " + args.id);
  }
  request.set_id(args.id);
  Response response;
  Rollouts& stub = session.connection().rollouts();
  const bool stops = what == v1::CAMPAIGN_REQUEST_PAUSE || what == v1::CAMPAIGN_REQUEST_ABORT;
  const grpc::Status status = stops ? session.Call(stub, method, request, response)
                                    : session.CallToStart(stub, method, request, response);
  if (IsMissing(status)) {
    if (const auto exit = AskOfCampaign(session, args, what)) return *exit;
  }
  if (!status.ok()) return session.Fail(status);
  const v1::Rollout& rollout = response.rollout();
  if (args.watch) {
    WatchOptions options;
    options.id = rollout.id();
    options.since = rollout.sequence();
    return Watch(session, options);
  }
  Line line("rollout " + Sanitize(rollout.id()) + " of " + Sanitize(rollout.cluster()) + " ");
  line.Add(StateBadge(rollout));
  if (!rollout.reason().empty()) line.Add(": " + Sanitize(rollout.reason()));
  if (what == v1::CAMPAIGN_REQUEST_PAUSE && rollout.state() != v1::ROLLOUT_STATE_PAUSED)
    line.Add("; it pauses at the next safe step");
  const Exit exit = session.Show(rollout, {line});
  if (!HasEnded(rollout.state())) {
    session.NameByCluster(rollout);
    session.Say("follow it with: drover rollout watch " + rollout.id());
  }
  return exit;
}

Exit Pause(Session& session, const RolloutArgs& args) {
  return Control(session, args, v1::CAMPAIGN_REQUEST_PAUSE, v1::PauseRolloutRequest(),
                 &Rollouts::PauseRollout);
}

Exit Resume(Session& session, const RolloutArgs& given) {
  RolloutArgs args = given;
  // Scripts rely on its returning at once.
  args.watch = args.watch || session.OutView().width > 0;
  v1::ResumeRolloutRequest request;
  request.set_skip(args.skip);
  request.set_outside_window(args.outside_window);
  request.set_reason(args.reason);
  return Control(session, args, v1::CAMPAIGN_REQUEST_RESUME, request, &Rollouts::ResumeRollout);
}

Exit Approve(Session& session, const RolloutArgs& args) {
  v1::ApproveRolloutRequest request;
  request.set_by(args.by);
  RolloutArgs of_campaign = args;
  if (!args.by.empty()) of_campaign.reason = "approved by " + args.by;
  if (!args.cluster.empty() || args.wave > 0) {
    return AskOfCampaign(session, of_campaign, v1::CAMPAIGN_REQUEST_APPROVE).value_or(Exit::kError);
  }
  return Control(session, of_campaign, v1::CAMPAIGN_REQUEST_APPROVE, request,
                 &Rollouts::ApproveRollout);
}

Exit SkipCluster(Session& session, const RolloutArgs& args) {
  return AskOfCampaign(session, args, v1::CAMPAIGN_REQUEST_SKIP).value_or(Exit::kError);
}

Exit Abort(Session& session, const RolloutArgs& given) {
  RolloutArgs args = given;
  args.watch = args.watch || session.OutView().width > 0;
  v1::AbortRolloutRequest request;
  request.set_reason(args.reason);
  return Control(session, args, v1::CAMPAIGN_REQUEST_ABORT, request, &Rollouts::AbortRollout);
}

Exit CloseOne(Session& session, const RolloutArgs& args) {
  v1::Rollout rollout;
  if (const grpc::Status found = Get(session, args.id, rollout); !found.ok()) {
    return session.Fail(found);
  }
  const std::string question =
      "Close rollout " + Sanitize(rollout.id()) + " of " + Sanitize(rollout.cluster()) +
      "? Drover will neither restore its settings nor start its stopped nodes.";
  if (!HasEnded(rollout.state()) && !session.Confirm(question, args.yes)) return Exit::kError;
  v1::CloseRolloutRequest request;
  request.set_id(rollout.id());
  request.set_reason(args.reason);
  v1::CloseRolloutResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &Rollouts::CloseRollout, request, response);
  if (!status.ok()) return session.Fail(status);
  // Not wrapped: the requests are there to be copied.
  Lines lines{Line("rollout " + Sanitize(rollout.id()) + " of " + Sanitize(rollout.cluster()) +
                   " is closed")};
  for (const std::string& line : response.rollout().outcome()) lines.emplace_back(Sanitize(line));
  for (const v1::StackProblem& problem : response.rollout().problems())
    lines.emplace_back(Sanitize(problem.text()), Tone::kWarn);
  return session.Show(response.rollout(), lines);
}

Exit WaiveUndo(Session& session, const RolloutArgs& args) {
  v1::Rollout rollout;
  if (const grpc::Status found = Get(session, args.id, rollout); !found.ok())
    return session.Fail(found);
  const std::string question = "Stop trying the undo of hooks for " +
                               (args.skip.empty() ? "all nodes" : Sanitize(args.skip)) + " of " +
                               Sanitize(rollout.cluster()) +
                               "? What the hooks did, such as a drain, stays until you reverse it.";
  if (!rollout.pending_undo().empty() && !session.Confirm(question, args.yes)) return Exit::kError;
  v1::WaiveUndoRequest request;
  request.set_id(rollout.id());
  request.set_node(args.skip);
  request.set_reason(args.reason);
  v1::WaiveUndoResponse response;
  const grpc::Status status =
      session.Call(session.connection().rollouts(), &Rollouts::WaiveUndo, request, response);
  if (!status.ok()) return session.Fail(status);
  return session.Show(response.rollout(),
                      {Line("rollout " + Sanitize(rollout.id()) + ": the undo is waived")});
}

ArgParser* AddOne(ArgParser* group, Command& selected, std::shared_ptr<RolloutArgs> args,
                  const std::string& name, const std::string& what,
                  Exit (*run)(Session&, const RolloutArgs&)) {
  ArgParser* sub = group->add_subcommand(name, what);
  AddName(sub, "id", args->id, "ROLLOUT",
          "Rollout ID, ID prefix, cluster name or project directory");
  OnRun(sub, selected, args, run);
  return sub;
}

void AddRevert(ArgParser* group, Command& selected) {
  auto args = std::make_shared<RollBackArgs>();
  args->revert = true;
  ArgParser* sub =
      group->add_subcommand("revert", "Return to the data and version from before a rollback");
  AddName(sub, "id", args->id, "ROLLOUT",
          "Rollback ID, ID prefix, cluster name or project directory");
  AddRollBackOptions(sub, *args);
  OnRun(sub, selected, args, &RollBack);
  Declare(sub, selected, {.login = local::LoginTo::kRollout});
}

void AddNow(ArgParser* sub, RolloutArgs& args) {
  sub->add_flag(
      "--now", args.now,
      "For a campaign: also pause clusters that have already stopped a node, at their next batch");
}

}  // namespace

void AddRollouts(ArgParser& app, Command& selected) {
  ArgParser* group = app.add_subcommand("rollout", "Inspect and manage rollouts and campaigns");
  group->require_subcommand(1);
  auto args = std::make_shared<RolloutArgs>();
  AddRolloutList(group, selected);
  AddOne(group, selected, args, "show", "Show a rollout's progress", &ShowOne);
  ArgParser* sub =
      AddOne(group, selected, args, "watch", "Follow a rollout until it finishes", &WatchOne);
  sub->add_option("--since", args->since, "Only events after this sequence number")->type_name("N");
  sub->add_flag("--through-pauses", args->through_pauses,
                "Keep watching during a pause instead of exiting with code 5");
  sub = AddOne(group, selected, args, "pause", "Pause a rollout before the next node, or in a wait",
               &Pause);
  AddNow(sub, *args);
  sub = AddOne(group, selected, args, "resume", "Resume a paused rollout and retry any failed node",
               &Resume);
  sub->add_option("--skip", args->skip,
                  "Skip this node (for a campaign, this cluster) and leave it as it is")
      ->type_name("NODE");
  sub->add_flag("--retry", args->retry,
                "For a campaign: retry failed, unreachable and blocked clusters");
  ArgOption* const outside =
      sub->add_flag("--outside-window", args->outside_window,
                    "Stop the first node even if no maintenance window is open");
  ArgOption* const reason = sub->add_option("--reason", args->reason, "Justification to record");
  outside->needs(reason->type_name("TEXT"));
  reason->needs(outside);
  sub->add_flag("-w,--watch", args->watch, "Watch the rollout afterwards (default in a terminal)");
  sub = AddOne(group, selected, args, "abort",
               "Abort a rollout: restore cluster settings and start stopped nodes. Upgraded nodes "
               "are not rolled back",
               &Abort);
  sub->add_option("--reason", args->reason, "Reason to record");
  AddNow(sub, *args);
  sub->add_flag("-w,--watch", args->watch, "Watch the rollout afterwards (default in a terminal)");
  sub =
      AddOne(group, selected, args, "close",
             "Close a rollout that cannot finish, and print the remaining manual steps", &CloseOne);
  sub->add_option("--reason", args->reason, "Reason to record");
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  sub = AddOne(group, selected, args, "waive-undo",
               "Stop trying the pending undo of a rollout's hooks", &WaiveUndo);
  sub->add_option("--node", args->skip, "Only for this node")->type_name("NODE");
  sub->add_option("--reason", args->reason, "Reason to record")->type_name("TEXT")->required();
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  sub = AddOne(group, selected, args, "approve", "Approve a rollout that is waiting for approval",
               &Approve);
  sub->add_option("--by", args->by,
                  "Approver or ticket ID to record. With this option, a rollout paused by a "
                  "failure is not resumed")
      ->type_name("TEXT");
  sub->add_flag("-w,--watch", args->watch, "Watch the rollout afterwards");
  // An empty name must not approve the whole campaign.
  const auto not_empty = [](const std::string& name) -> std::string {
    return name.empty() ? "expected a cluster name" : "";
  };
  ArgOption* const cluster =
      sub->add_option("--cluster", args->cluster, "In a campaign, approve only this cluster")
          ->type_name("CLUSTER")
          ->check(not_empty);
  sub->add_option("--wave", args->wave, "In a campaign, approve only the start of this wave")
      ->type_name("N")
      ->InUnlistedRange(1, 10'000)
      ->excludes(cluster);
  sub = group->add_subcommand("skip",
                              "Leave a cluster out of a campaign, without resuming the campaign");
  AddName(sub, "id", args->id, "ROLLOUT", "Campaign ID or ID prefix");
  AddName(sub, "cluster", args->cluster, "CLUSTER", "Cluster to leave out");
  OnRun(sub, selected, args, &SkipCluster);
  auto back = std::make_shared<RollBackArgs>();
  sub = group->add_subcommand(
      "rollback", "Roll back to the previous version, after showing the method and any data loss");
  AddName(sub, "id", back->id, "ROLLOUT",
          "Rollout ID, ID prefix, cluster name or project directory");
  AddRollBackOptions(sub, *back);
  OnRun(sub, selected, back, &RollBack);
  Declare(sub, selected, {.login = local::LoginTo::kRollout});
  AddRevert(group, selected);
}

}  // namespace drover::cli
