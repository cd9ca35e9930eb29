#include "controller/api/rollouts/rollout_service.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "controller/api/advice/actions.h"
#include "controller/api/advice/confirmation.h"
#include "controller/api/convert/volume_backup.h"
#include "controller/api/rollouts/approver.h"
#include "controller/api/rollouts/history_page.h"
#include "controller/api/rollouts/plan_request.h"
#include "controller/api/rollouts/rollout_out.h"
#include "controller/api/rollouts/rollout_watch.h"
#include "controller/api/server/unary.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/open_times.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/rollout/rollback/choice.h"
#include "controller/rollout/rollback/upgrade_history.h"

namespace drover::api {
namespace {

// The answer of every call that steers a rollout: the rollout as it is then.
template <typename Response>
grpc::Status Answer(const jobs::Parts& parts, const Caller& caller,
                    const StatusOr<rollout::Rollout>& rollout, Response* response) {
  if (!rollout.ok()) return rpc::ToGrpc(rollout.status());
  ShowWithHistory(parts, caller, *rollout, response->mutable_rollout());
  return grpc::Status::OK;
}

template <typename Request, typename Response>
grpc::Status Ask(const jobs::Parts& parts, const Caller& caller, rollout::Request what,
                 const std::string& reason, const Request& question, Response* answer,
                 const std::string& skip = "") {
  const rollout::Asked asked{what, caller.name, reason, skip};
  return Answer(parts, caller, parts.coordinator->Ask(question.id(), asked), answer);
}

template <typename Request>
StatusOr<rollout::Rollout> AskAsConfirmed(const jobs::Parts& parts, const Request& question,
                                          const rollout::Asked& asked) {
  return parts.coordinator->AskIf(
      question.id(), asked, [shown = question.confirmation()](const rollout::Rollout& present) {
        return CheckConfirmation(shown, ActionsOf(present));
      });
}

// No value: the cluster has no upgrade in effect.
StatusOr<std::optional<rollout::Rollout>> InspectForRollback(const jobs::Parts& parts,
                                                             pb::RollBackRolloutRequest* request) {
  if (request->cluster().empty()) {
    DROVER_ASSIGN_OR_RETURN(rollout::Rollout named, parts.coordinator->GetInspected(request->id()));
    // The name of a cluster stands for its newest rollout, and a rollback has no rollback.
    if (request->revert() || !named.plan->undo || request->id() != named.plan->spec.name)
      return {std::move(named)};
    request->set_cluster(request->id());
  }
  if (request->revert())
    return InvalidArgument("a revert needs the ID of a rollback, not a cluster");
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          driver::LoadHistory(*parts.rollouts, request->cluster()));
  const rollout::Rollout* last = history.LastUpgrade();
  if (last == nullptr || history.UndoneBy(last->id.str()) != nullptr) return {std::nullopt};
  return parts.coordinator->GetInspected(last->id.str());
}

Status PlanRollback(const jobs::Parts& parts, const Caller& caller,
                    pb::RollBackRolloutRequest request, pb::RollBackRolloutResponse* response) {
  if (request.unattended() && (request.revert() || request.tier() > 0 || request.waive_size() > 0 ||
                               request.discard_writes() || request.accept_loss()))
    return InvalidArgument(
        "unattended cannot be combined with revert, tier, waive, discard_writes or accept_loss");
  DROVER_ASSIGN_OR_RETURN(const auto undone, InspectForRollback(parts, &request));
  rollout::PlanRequest wanted;
  wanted.cluster = request.cluster();
  if (undone) {
    ShowTo(caller, *undone, parts.clock->Now(), response->mutable_rollout());
    if (!request.revert() && request.tier() == 0 && rollout::NeedsOnlyAbort(*undone))
      return OkStatus();
    wanted.cluster = undone->plan->spec.name;
    wanted.undoes = undone->id.str();
  }
  wanted.tier = static_cast<int>(std::min(request.tier(), 9U));
  wanted.unattended = request.unattended();
  wanted.discard_writes = request.discard_writes();
  wanted.accept_loss = request.accept_loss();
  wanted.waivers = WaiversOf(request, caller.name);
  if (!request.ends().empty()) wanted.takeover = rollout::Takeover{request.ends()};
  if (!wanted.waivers.empty())
    DROVER_RETURN_IF_ERROR(Authorize(caller, "RolloutService/WaiveCheck"));
  DROVER_RETURN_IF_ERROR(rollout::CheckWaivers(wanted.waivers));
  DROVER_ASSIGN_OR_RETURN(const auto plan,
                          request.revert() ? parts.coordinator->PlanRevert(wanted, caller.name)
                                           : parts.coordinator->PlanRollback(wanted, caller.name));
  ToProto(*plan, response->mutable_plan());
  return OkStatus();
}

Status FindRouteFor(const jobs::Parts& parts, const Caller& caller,
                    const pb::FindRouteRequest& request, pb::FindRouteResponse* response) {
  rollout::PlanRequest goal;
  goal.cluster = request.goal().cluster();
  goal.repair = request.repair();
  if (request.goal().kind() == pb::ROLLOUT_KIND_ROLLBACK) {
    DROVER_RETURN_IF_ERROR(Authorize(caller, "RolloutService/RollBackRollout"));
    goal.kind = rollout::Kind::kRollback;
    goal.discard_writes = request.discard_writes();
    goal.accept_loss = request.accept_loss();
  } else if (!goal.repair) {
    DROVER_ASSIGN_OR_RETURN(goal, ReadPlanRequest(caller, request.goal()));
  }
  DROVER_ASSIGN_OR_RETURN(const auto route, parts.coordinator->FindRoute(goal, caller.name));
  response->set_step(static_cast<pb::RouteStep>(static_cast<int>(route.step) + 1));
  response->set_text(route.text);
  response->set_is_preliminary(route.is_preliminary);
  response->set_needs_continue(route.needs_continue);
  response->set_needs_person(route.needs_person);
  response->set_to_version(route.to_version);
  response->set_image(route.image);
  response->set_adopt(route.adopt);
  response->mutable_members()->Add(route.members.begin(), route.members.end());
  *response->mutable_choices() = ChoicesOf(parts, goal.cluster, route);
  if (route.rollout.empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto open, parts.coordinator->Get(route.rollout));
  ShowWithHistory(parts, caller, open, response->mutable_rollout());
  return OkStatus();
}

Status ListRolloutPage(const jobs::Parts& parts, const Caller& caller,
                       pb::ListRolloutsRequest request, pb::ListRolloutsResponse* response) {
  static const std::map<int, rollout::Phase> kFinalStates = {
      {pb::ROLLOUT_STATE_SUCCEEDED, rollout::Phase::kSucceeded},
      {pb::ROLLOUT_STATE_FAILED, rollout::Phase::kFailed},
      {pb::ROLLOUT_STATE_ABORTED, rollout::Phase::kAborted},
      {pb::ROLLOUT_STATE_ROLLED_BACK, rollout::Phase::kRolledBack}};
  const std::set<int> states(request.states().begin(), request.states().end());
  store::EntryQuery query{.cluster = request.cluster()};
  for (const int state : states) {
    if (state == pb::ROLLOUT_STATE_UNSPECIFIED || !pb::RolloutState_IsValid(state)) {
      return InvalidArgument("states: " + std::to_string(state) + " is not a rollout state");
    }
    if (kFinalStates.contains(state)) query.ended_as.push_back(kFinalStates.at(state));
  }
  if (!states.empty() && query.ended_as.empty()) request.set_open_only(true);
  std::map<std::string, rollout::UpgradeHistory> histories;  // by cluster
  const auto load = [&](const std::string& id, pb::Rollout* out) -> Status {
    DROVER_ASSIGN_OR_RETURN(const auto rollout, parts.rollouts->LoadRollout(RolloutId(id)));
    const std::string& cluster = rollout.plan->spec.name;
    auto& history = histories.try_emplace(cluster, std::vector<rollout::Rollout>()).first->second;
    if (const std::string start = driver::HistoryStartOf(rollout); history.Find(start) == nullptr) {
      // Twice as far each time, so that a page costs in proportion to its length.
      auto longer = driver::LoadHistory(*parts.rollouts, cluster, start, history.rollouts().size());
      if (longer.ok()) history = *std::move(longer);
    }
    ShowTo(caller, rollout, parts.clock->Now(), out, &history);
    return states.empty() || states.contains(out->state()) ? OkStatus() : NotFound(id);
  };
  return FillPage(*parts.rollouts, query, request, load, response->mutable_rollouts(), response);
}

// Where a rollout that has stopped no member would begin to outside of a maintenance window.
Status CheckWindow(const jobs::Parts& parts, const std::string& id) {
  const auto rollout = parts.coordinator->Get(id);
  // Whoever asks it next says what is wrong.
  if (!rollout.ok()) return OkStatus();
  return driver::MayResume(*rollout, parts.clock->Now(),
                           parts.coordinator->AppliedFile(rollout->plan->spec.name));
}

// The owner may have set the stored password again in OpenSearch.
void RetryPasswordOf(const jobs::Parts& parts, const std::string& id) {
  const auto rollout = parts.coordinator->Get(id);
  if (!rollout.ok()) return;
  if (const auto spec = parts.coordinator->AppliedFile(rollout->plan->spec.name))
    opensearch::RetryPassword(spec->auth.password_file);
}

Status CheckResume(const jobs::Parts& parts, const Caller& caller,
                   const pb::ResumeRolloutRequest& question) {
  if (!question.outside_window()) return CheckWindow(parts, question.id());
  if (question.reason().empty()) {
    return InvalidArgument("resuming outside the maintenance window requires --reason");
  }
  return Authorize(caller, "RolloutService/WaiveCheck");
}

// Who is asked for by another program may hold a token for approvals alone, and who names where the
// approval comes from means one: neither goes on from a failure.
rollout::Asked Approval(const Caller& caller, const std::string& by) {
  rollout::Asked asked{rollout::Request::kApprove, caller.name, ""};
  asked.approved_by = by;
  asked.only_answers = !caller.person.empty() || !by.empty();
  return asked;
}

// What StartRollout would say now, as far as that is known without contacting the cluster.
void DescribeStart(const jobs::Parts& parts, const rollout::Plan& plan, pb::GetPlanResponse* out) {
  out->set_started(parts.coordinator->Get(plan.id.str()).ok());
  if (out->started() || !plan.Startable()) return;
  driver::Refusal refusal;
  const auto applied = parts.coordinator->AppliedFile(plan.spec.name);
  out->set_start_refusal(Message(driver::MayStart(plan, parts.clock->Now(), &refusal, applied)));
  const auto newest = parts.coordinator->List(plan.spec.name, 1);
  if (!newest.ok() || newest->empty()) return;
  const rollout::Rollout& last = newest->front();
  if (last.phase == rollout::Phase::kSucceeded && last.started_at > plan.created_at)
    out->set_start_refusal("it is out of date: rollout " + last.id.str() +
                           " has finished since, and the cluster runs " + last.plan->Target());
  if (!plan.undo && !plan.request.takeover && !HasEnded(last.phase))
    out->set_start_refusal("rollout " + last.id.str() + " of this cluster must finish first");
}

grpc::Status NotYet(const std::string& what) { return {grpc::StatusCode::UNIMPLEMENTED, what}; }

}  // namespace

Handler RolloutService::FindRoute() {
  return Unary<pb::FindRouteRequest, pb::FindRouteResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(FindRouteFor(parts_, caller, question, answer));
      });
}

Handler RolloutService::CreatePlan() {
  return Unary<pb::CreatePlanRequest, pb::CreatePlanResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        if (question.cluster().empty()) {
          return rpc::ToGrpc(InvalidArgument("the cluster's name is missing"));
        }
        const auto wanted = ReadPlanRequest(caller, question);
        if (!wanted.ok()) return rpc::ToGrpc(wanted.status());
        // A job such as a rehearsal changes what the checks see. P29 reports an open rollout.
        const auto open = driver::OpenRollouts(*parts_.rollouts, wanted->cluster);
        const Status idle = parts_.coordinator->CheckIdle(wanted->cluster);
        if (open.ok() && open->empty() && idle.code() == StatusCode::kFailedPrecondition)
          return jobs::ClusterBusy(idle);
        const auto plan = parts_.coordinator->CreatePlan(*wanted, caller.name);
        if (!plan.ok()) return rpc::ToGrpc(plan.status());
        ToProto(**plan, answer->mutable_plan());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler RolloutService::GetPlan() {
  return Unary<pb::GetPlanRequest, pb::GetPlanResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const auto plan = parts_.coordinator->GetPlan(question.id());
        if (!plan.ok()) return rpc::ToGrpc(plan.status());
        ToProto(**plan, answer->mutable_plan());
        WritePlanRequest(**plan, answer);
        DescribeStart(parts_, **plan, answer);
        return grpc::Status(grpc::Status::OK);
      });
}

Handler RolloutService::StartRollout() {
  return Unary<pb::StartRolloutRequest, pb::StartRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        driver::Refusal refusal;
        const auto rollout = parts_.coordinator->Start(question.plan_id(), caller.name, &refusal);
        if (!rollout.ok()) return ToGrpc(rollout.status(), refusal);
        return Answer(parts_, caller, rollout, answer);
      });
}

Handler RolloutService::GetRollout() {
  return Unary<pb::GetRolloutRequest, pb::GetRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto rollout = parts_.coordinator->Get(question.id());
        if (!rollout.ok()) return rpc::ToGrpc(rollout.status());
        if (question.with_volume_backup()) AddVolumeBackup(*rollout, answer);
        ShowWithHistory(parts_, caller, *rollout, answer->mutable_rollout());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler RolloutService::ListRollouts() {
  return Unary<pb::ListRolloutsRequest, pb::ListRolloutsResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(ListRolloutPage(parts_, caller, question, answer));
      });
}

Handler RolloutService::WatchRollout() {
  return Streaming<pb::WatchRolloutRequest, pb::WatchRolloutResponse>(
      [this](const Caller& caller, const pb::WatchRolloutRequest& question, const auto& stream) {
        return MakeRolloutWatch(parts_, caller, question.id(), question.since_sequence(), stream);
      });
}

Handler RolloutService::PauseRollout() {
  return Unary<pb::PauseRolloutRequest, pb::PauseRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return Ask(parts_, caller, rollout::Request::kPause, "", question, answer);
      });
}

Handler RolloutService::ResumeRollout() {
  return Unary<pb::ResumeRolloutRequest, pb::ResumeRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const Status may = CheckResume(parts_, caller, question);
        if (!may.ok()) return rpc::ToGrpc(may);
        RetryPasswordOf(parts_, question.id());
        const rollout::Asked asked{rollout::Request::kResume, caller.name, question.reason(),
                                   question.skip(), question.outside_window()};
        return Answer(parts_, caller, AskAsConfirmed(parts_, question, asked), answer);
      });
}

Handler RolloutService::AbortRollout() {
  return Unary<pb::AbortRolloutRequest, pb::AbortRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const rollout::Asked asked{rollout::Request::kAbort, caller.name, question.reason()};
        return Answer(parts_, caller, AskAsConfirmed(parts_, question, asked), answer);
      });
}

Handler RolloutService::CloseRollout() {
  return Unary<pb::CloseRolloutRequest, pb::CloseRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return Ask(parts_, caller, rollout::Request::kClose, question.reason(), question, answer);
      });
}

Handler RolloutService::WaiveUndo() {
  return Unary<pb::WaiveUndoRequest, pb::WaiveUndoResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        if (question.reason().empty())
          return rpc::ToGrpc(InvalidArgument("waiving an undo needs a reason: --reason TEXT"));
        const rollout::Asked asked{rollout::Request::kWaiveUndo, caller.name, question.reason(),
                                   question.node()};
        return Answer(parts_, caller, parts_.coordinator->Ask(question.id(), asked), answer);
      });
}

Handler RolloutService::ApproveRollout() {
  return Unary<pb::ApproveRolloutRequest, pb::ApproveRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        Status may = CheckApprover(question.by());
        if (may.ok()) may = CheckWindow(parts_, question.id());
        if (!may.ok()) return rpc::ToGrpc(may);
        const rollout::Asked asked = Approval(caller, question.by());
        return Answer(parts_, caller, AskAsConfirmed(parts_, question, asked), answer);
      });
}

Handler RolloutService::DenyRollout() {
  return Unary<pb::DenyRolloutRequest, pb::DenyRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        if (const Status valid = CheckApprover(question.by()); !valid.ok())
          return rpc::ToGrpc(valid);
        rollout::Asked asked{rollout::Request::kDeny, caller.name, question.reason()};
        asked.approved_by = question.by();
        return Answer(parts_, caller, parts_.coordinator->Ask(question.id(), asked), answer);
      });
}

Handler RolloutService::RollBackRollout() {
  return Unary<pb::RollBackRolloutRequest, pb::RollBackRolloutResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(PlanRollback(parts_, caller, question, answer));
      });
}

Handler RolloutService::WaiveCheck() {
  return Unary<pb::WaiveCheckRequest, pb::WaiveCheckResponse>(
      [](const Caller&, const auto& question, auto*) {
        const std::string check = question.check_id().empty() ? "ID" : question.check_id();
        return NotYet(
            "checks can be waived only when the plan is created: drover plan NAME --to VERSION "
            "--waive " +
            check + " --reason TEXT");
      });
}

}  // namespace drover::api
