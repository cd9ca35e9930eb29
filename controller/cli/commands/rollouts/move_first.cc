#include "controller/cli/commands/rollouts/move_first.h"

#include <algorithm>

#include "common/rpc/channel.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/commands/rollouts/repair.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/render/plan.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

bool WantsMove(const PlanArgs& args, const v1::Plan& plan) {
  bool wanted = args.move_data;
  for (const v1::CheckResult& check : plan.checks()) {
    if (check.verdict() != v1::VERDICT_BLOCK) continue;
    if (!check.needs_data_move()) return false;
    wanted = true;
  }
  // Without the option, `changed` means that the cluster file forbids edits.
  const bool may_edit = args.from_files || !plan.has_changed();
  return wanted && args.kind == v1::ROLLOUT_KIND_UPGRADE && !args.adopt && may_edit &&
         !args.wait_for_window && !ChangesNothing(plan) && ClosedWindow(plan) == nullptr;
}

}  // namespace

std::optional<local::DataMove> PlanMoveFirst(Session& session, const PlanArgs& args,
                                             const v1::Plan& plan) {
  v1::PlanRepairResponse diagnosis;
  if (session.local() == nullptr || !WantsMove(args, plan)) return std::nullopt;
  const Status diagnosed = rpc::FromGrpc(DiagnoseNodes(session, args, diagnosis));
  const local::VolumeChoices choices = local::MovableNodes(diagnosis);
  if (diagnosed.ok() && choices.empty()) return std::nullopt;
  StatusOr<local::DataMove> move =
      diagnosed.ok() ? local::PlanDataMove(session, choices) : diagnosed;
  if (move.ok()) return *std::move(move);
  session.Say("Drover cannot move the data yet: " + Message(move.status()), Tone::kWarn);
  return std::nullopt;
}

Lines RenderMoveFirst(Session& session, const local::DataMove& move, v1::Plan plan) {
  for (v1::CheckResult& check : *plan.mutable_checks()) {
    if (!check.needs_data_move()) continue;
    check.set_verdict(v1::VERDICT_WARN);
    check.set_remedy("the first step moves it");
  }
  plan.set_startable(true);
  Lines lines{Line("First, move the data", Tone::kBold), Line()};
  Append(lines, move.lines);
  lines.emplace_back();
  Append(lines, local::PlanLines(plan, session.is_table() ? session.OutView() : session.ErrView()));
  return lines;
}

Exit MoveAndUpgrade(Session& session, const PlanArgs& args, const local::DataMove& move,
                    const v1::Plan& plan) {
  session.Explain(RenderMoveFirst(session, move, plan));
  if (!args.move_data && (args.yes || !session.env().CanAsk())) {
    session.Fail(
        "refused: this plan moves the data; nothing was changed. To allow that without a question, "
        "add --move-data");
    return Exit::kRefused;
  }
  // The move stops the nodes together, whatever the upgrade does.
  v1::Plan stop;
  stop.set_strategy(v1::STRATEGY_FULL);
  if (const auto refused = local::RefuseUnacceptedDowntime(session, args, stop)) return *refused;
  if (!session.Confirm("\nMove the data and upgrade now?", args.yes)) {
    session.Say("not started: nothing was changed");
    return Exit::kError;
  }
  if (const Exit moved = MoveAndStart(session, args, move); moved != Exit::kOk) return moved;
  session.Explain({Line()});
  v1::Plan next;
  if (const grpc::Status status = CreatePlan(session, args, next); !status.ok())
    return session.Fail(status);
  const bool is_same = !IsBlocked(next) && ClosedWindow(next) == nullptr &&
                       next.to_version() == plan.to_version() &&
                       next.final_version() == plan.final_version();
  const Exit exit = RunPlan(session, args, next, /*is_confirmed=*/is_same);
  if (exit == Exit::kRefused) session.Say("The data stays on its new volume.");
  return exit;
}

void AddMoveData(ArgParser* sub, PlanArgs& args) {
  sub->add_flag("--move-data", args.move_data,
                "In single-host mode, first move data that is not on a named volume to one")
      ->excludes(sub->get_option("--unattended"));
}

}  // namespace drover::cli
