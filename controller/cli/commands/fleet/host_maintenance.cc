// `drover host drain`, `undrain`, `reboot` and `run`.
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "common/rpc/proto_time.h"
#include "controller/cli/commands/campaigns/campaign.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/drain.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"
#include "controller/cli/watch/drain_watch.h"

namespace drover::cli {
namespace {

using google::protobuf::util::TimeUtil;

// Each cluster on the host is planned in turn.
constexpr Millis kDrainPlanTimeout{600'000};

struct DrainArgs {
  std::string host, reason, duration;
  std::vector<std::string> waive;
  bool accept_downtime = false;
  bool yes = false;
};

struct HostActionArgs : SeveralArgs {
  std::string action, booted_before;
  std::vector<std::string> hosts;
  bool always = false;
};

template <typename Texts>
std::vector<std::string> AsList(const Texts& texts) {
  return {texts.begin(), texts.end()};
}

grpc::Status FetchHost(Session& session, const std::string& name, v1::Host* host) {
  v1::GetHostRequest request;
  request.set_host(name);
  v1::GetHostResponse response;
  grpc::Status status = session.Call(session.connection().fleet(), &v1::FleetService::Stub::GetHost,
                                     request, response);
  host->Swap(response.mutable_host());
  return status;
}

Exit ShowHostAs(Session& session, const std::string& name, const std::string& text) {
  v1::Host host;
  if (const grpc::Status status = FetchHost(session, name, &host); !status.ok()) {
    return session.Fail(status);
  }
  return session.Show(host, {Line("host " + Sanitize(host.name()) + " " + text)});
}

// Sets `*was_drained` unless there was nothing to do.
Exit EndDrain(Session& session, const std::string& host, bool* was_drained) {
  v1::UndrainHostRequest request;
  request.set_host(host);
  v1::UndrainHostResponse response;
  const grpc::Status status = session.Call(session.connection().fleet(),
                                           &v1::FleetService::Stub::UndrainHost, request, response);
  if (!status.ok()) return session.Fail(status);
  *was_drained = !response.rollouts().empty();
  return WatchDrain(session, AsList(response.rollouts()), DrainGoal::kUndrained);
}

Exit Undrain(Session& session, const DrainArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  bool was_drained = false;
  if (const Exit exit = EndDrain(session, args.host, &was_drained); exit != Exit::kOk) return exit;
  return ShowHostAs(session, args.host,
                    was_drained ? "is undrained: no node is held down any more" : "is not drained");
}

Exit AwaitDrained(Session& session, const std::string& host, const std::vector<std::string>& ids) {
  const Exit exit = WatchDrain(session, ids, DrainGoal::kDrained);
  if (exit == Exit::kWatchEnded) session.Say("to cancel: drover host undrain " + Sanitize(host));
  if (exit != Exit::kOk) return exit;
  v1::Host now;
  if (const grpc::Status status = FetchHost(session, host, &now); !status.ok()) {
    return session.Fail(status);
  }
  const std::string name = Sanitize(now.name());
  if (now.drain().state() != v1::DRAIN_STATE_DRAINED || !now.drain().running().empty()) {
    session.Say("the drain of " + name + " has changed meanwhile; see drover host show " + name,
                Tone::kBad);
    return Exit::kFailed;
  }
  return session.Show(
      now, {Line("host " + name + " is drained; when you are done: drover host undrain " + name)});
}

// The result of a drain that is under way; nothing if it has ended and a new one is needed.
std::optional<Exit> Attach(Session& session, const v1::Host& host, bool yes) {
  const v1::Drain& drain = host.drain();
  const std::string name = Sanitize(host.name());
  if (!drain.action().empty()) {
    session.Say("campaign " + Sanitize(drain.campaign()) + " is running " +
                    Sanitize(drain.action()) + " on " + name + "; nothing was changed",
                Tone::kBad);
    return Exit::kRefused;
  }
  const bool held =
      drain.state() == v1::DRAIN_STATE_DRAINED || drain.state() == v1::DRAIN_STATE_OVERDUE;
  if (!held && drain.state() != v1::DRAIN_STATE_STARTING) {
    return AwaitDrained(session, host.name(), AsList(drain.rollouts()));
  }
  if (held && (!host.connected() || !host.engine_error().empty())) {
    session.Say(name + " was drained, but its agent or Docker Engine does not answer, so it is " +
                    "not known whether its nodes are still down",
                Tone::kBad);
    return Exit::kHostsUnreachable;
  }
  if (held && drain.running().empty()) {
    session.Say(name + " " + DescribeDrain(drain, session.ErrView()));
    return session.Show(host, {Line("host " + name + " is drained")});
  }
  if (held && !session.Confirm(Sanitize(ListInWords(AsList(drain.running()))) +
                                   " started again. Let the clusters recover, then drain " + name +
                                   " again?",
                               yes)) {
    return session.Fail("not drained: nothing was changed");
  }
  bool was_drained = false;
  const Exit exit = EndDrain(session, host.name(), &was_drained);
  return exit == Exit::kOk ? std::nullopt : std::optional(exit);
}

void ExplainDrain(Session& session, const v1::DrainHostResponse& response) {
  for (const v1::Plan& plan : response.plans()) {
    Lines lines =
        local::PlanLines(plan, session.is_table() ? session.OutView() : session.ErrView());
    // It is planned as a restart.
    if (!session.options().verbose)
      lines.front() =
          Line("Stop nodes of " + Sanitize(plan.cluster()) + " for a drain", Tone::kBold);
    lines.emplace_back();
    session.Explain(lines);
  }
  if (response.unmanaged().empty()) return;
  session.Say("warning: Drover does not stop or start these containers: " +
                  Sanitize(Joined(AsList(response.unmanaged()), ", ")),
              Tone::kWarn);
}

Exit StartDrain(Session& session, const DrainArgs& args, v1::DrainHostRequest request) {
  request.set_only_plan(!args.yes);
  for (bool explained = false;; explained = true) {
    v1::DrainHostResponse response;
    const grpc::Status status =
        session.CallToStart(session.connection().fleet(), &v1::FleetService::Stub::DrainHost,
                            request, response, kDrainPlanTimeout);
    if (!status.ok()) return session.Fail(status);
    const bool blocked = std::ranges::any_of(response.plans(), IsBlocked);
    if (!explained || blocked) ExplainDrain(session, response);
    if (response.plans().empty()) {
      return ShowHostAs(session, args.host, "has no node of a registered cluster to stop");
    }
    if (blocked) {
      session.Say("not drained: a check blocks, and nothing was changed", Tone::kBad);
      return Exit::kRefused;
    }
    std::vector<std::string> ids;
    for (const v1::Plan& plan : response.plans()) ids.push_back(plan.id());
    if (response.started()) return AwaitDrained(session, args.host, ids);
    if (explained || !session.Confirm("drain " + args.host + " now?", false)) {
      return session.Fail("not drained: nothing was changed");
    }
    request.set_only_plan(false);
  }
}

Exit Drain(Session& session, const DrainArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::DrainHostRequest request;
  request.set_host(args.host);
  request.set_reason(args.reason);
  request.set_accept_downtime(args.accept_downtime);
  request.mutable_waive()->Assign(args.waive.begin(), args.waive.end());
  if (!args.duration.empty()) {
    const std::optional<Millis> duration = ParseDuration(args.duration);
    if (!duration || *duration <= Millis(0)) {
      return session.Fail("--for '" + args.duration + "': expected a duration such as 30m or 2h");
    }
    *request.mutable_duration() = ToDuration(*duration);
  }
  v1::Host host;
  if (const grpc::Status status = FetchHost(session, args.host, &host); !status.ok()) {
    return session.Fail(status);
  }
  if (host.has_drain()) {
    if (const std::optional<Exit> exit = Attach(session, host, args.yes)) {
      if (*exit == Exit::kOk && !args.duration.empty()) {
        session.Say(
            "warning: --for was not applied; to change it, undrain and drain the host again",
            Tone::kWarn);
      }
      return *exit;
    }
    if (args.reason.empty()) request.set_reason(host.drain().reason());
  }
  return StartDrain(session, args, request);
}

Exit RunHostAction(Session& session, const HostActionArgs& args) {
  if (const Status can = session.CanShow(); !can.ok()) return session.Fail(can);
  v1::StartCampaignRequest request;
  request.set_selector(args.choice.selector);
  request.set_all(args.choice.all);
  // Without a kind, a controller that does not know host actions refuses the request.
  request.mutable_plan()->set_accept_downtime(args.accept_downtime);
  request.mutable_plan()->mutable_waive()->Assign(args.waive.checks.begin(),
                                                  args.waive.checks.end());
  request.mutable_plan()->set_waive_reason(args.waive.reason);
  v1::HostAction* action = request.mutable_host_action();
  action->set_name(args.action);
  action->mutable_hosts()->Assign(args.hosts.begin(), args.hosts.end());
  action->set_always(args.always);
  if (!args.booted_before.empty()) {
    const std::string& text = args.booted_before;
    if (!TimeUtil::FromString(text, action->mutable_booted_before()) &&
        !TimeUtil::FromString(text + "T00:00:00Z", action->mutable_booted_before())) {
      return session.Fail("--booted-before '" + text +
                          "': expected a time such as 2026-12-01 or 2026-12-01T14:00:00Z");
    }
  }
  StatusOr<v1::CampaignOptions> options = ReadWaves(args.wave);
  if (!options.ok()) return session.Fail(options.status());
  *request.mutable_options() = *options;
  return ConfirmCampaign(session, args, request);
}

// `action` is empty if the command line names it.
void AddHostAction(ArgParser* sub, Command& selected, const std::string& action) {
  const auto args = std::make_shared<HostActionArgs>();
  args->action = action;
  if (action.empty()) AddName(sub, "action", args->action, "ACTION", "Action in the host policy");
  sub->add_option("hosts", args->hosts, "Hosts, instead of those of the selected clusters")
      ->type_name("HOST");
  AddSeveral(sub, *args);
  sub->get_option("--at-once")->description("Number of hosts at once (default 1)");
  sub->get_option("--max-failed")
      ->description("Stop the campaign if more hosts than this fail (default 0)");
  sub->get_option("--max-unreachable")
      ->description("Stop the campaign if more hosts than this are unreachable (default 5%)");
  ArgOption* always =
      sub->add_flag("--always", args->always, "Also on hosts whose policy says it is not needed");
  sub->add_option("--booted-before", args->booted_before,
                  "Only on hosts that booted before this time, whatever their policy says")
      ->type_name("TIME")
      ->excludes(always);
  sub->add_flag("--accept-downtime", args->accept_downtime,
                "Continue if a cluster cannot serve without a host");
  AddWaive(sub, args->waive);
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  sub->add_flag("--detach", args->detach, "Start without watching");
  OnRun(sub, selected, args, &RunHostAction);
}

}  // namespace

void AddHostMaintenance(ArgParser& hosts, Command& selected) {
  auto args = std::make_shared<DrainArgs>();
  ArgParser* sub =
      hosts.add_subcommand("drain", "Stop all nodes on a host safely, and keep them down");
  AddName(sub, "host", args->host, "HOST", "Host name or ID");
  ArgOption* reason =
      sub->add_option("--reason", args->reason, "Reason to record and show")->type_name("TEXT");
  sub->add_option("--for", args->duration, "Alert if the host is drained for longer (default 1h)")
      ->type_name("TIME");
  sub->add_flag("--accept-downtime", args->accept_downtime,
                "Continue if a cluster cannot serve without the host");
  sub->add_option("--waive", args->waive, "Continue even if this check blocks; can be repeated")
      ->type_name("CHECK")
      ->allow_extra_args(false)
      ->needs(reason);
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &Drain);

  args = std::make_shared<DrainArgs>();
  sub = hosts.add_subcommand("undrain", "Start the nodes of a drained host, and wait for recovery");
  AddName(sub, "host", args->host, "HOST", "Host name or ID");
  OnRun(sub, selected, args, &Undrain);

  AddHostAction(hosts.add_subcommand("reboot", "Drain and reboot the hosts that need it, in turn"),
                selected, "reboot");
  AddHostAction(
      hosts.add_subcommand("run", "Drain hosts in turn, and run an action of their policy"),
      selected, "");
}

}  // namespace drover::cli
