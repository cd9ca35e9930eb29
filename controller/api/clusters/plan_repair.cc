// ClusterService/PlanRepair.
#include "controller/api/clusters/cluster_service.h"
#include "controller/api/convert/convert.h"
#include "controller/api/convert/volume_backup.h"
#include "controller/api/rollouts/rollout_out.h"
#include "controller/api/server/authorize.h"
#include "controller/api/server/unary.h"
#include "controller/driver/coordinator.h"
#include "controller/jobs/cluster_status.h"

namespace drover::api {
namespace {

void DiagnosedToRef(const rollout::DiagnosedNode& node, pb::MemberRef* out) {
  out->set_name(node.name);
  out->set_host(node.member.host);
  out->set_project(node.member.project);
  out->set_service(node.member.service);
}

void DiagnosisToProto(const rollout::DiagnosedNode& node, pb::NodeDiagnosis* out) {
  const rollout::NodeFacts& facts = node.facts();
  DiagnosedToRef(node, out->mutable_member());
  if (const auto& container = node.service.container) {
    out->set_state(container->state);
    out->set_restarts(static_cast<uint32_t>(container->restart_count));
  }
  if (facts.exit_code) out->set_exit_code(*facts.exit_code);
  out->set_oom_killed(facts.oom_killed);
  out->set_summary(node.Summary());
  out->set_cause(node.health.root_cause);
  jobs::HealthToProto(node.health, node.service.container, out->mutable_health());
  out->set_data_directory(facts.directory);
  out->set_data_version(facts.version);
  if (facts.free_bytes) out->set_free_bytes(*facts.free_bytes);
  out->set_owner_uid(facts.owner);
  out->set_user(facts.user);
  out->set_unknown_indexes(facts.unknown_indexes);
  out->set_image(node.service.image);
  out->set_image_location(node.LocationOf("image"));
  if (!node.image_version) return;
  out->set_image_version(node.image_version->ToString());
  for (const std::string& index : node.IndexesTooOldFor(*node.image_version))
    out->add_old_indexes(index);
}

void AdviceToProto(const rollout::Advice& advice, pb::Advice* out) {
  out->set_text(advice.text);
  out->set_command(advice.command);
}

rollout::Advice AdviceFor(const pb::Action& step) {
  const pb::ActionPurpose purpose = step.purpose();
  const std::string label = purpose == pb::ACTION_PURPOSE_ROLL_BACK ? "To go back"
                            : purpose == pb::ACTION_PURPOSE_REVERT  ? "To undo the rollback"
                            : purpose == pb::ACTION_PURPOSE_ABORT   ? "To end it here"
                            : purpose == pb::ACTION_PURPOSE_WATCH   ? "To follow it"
                            : purpose == pb::ACTION_PURPOSE_UNSPECIFIED
                                ? step.text().substr(0, (step.text() + " ").find(". "))
                                : "To go on";
  return {label + (step.has_cost() ? " (it " + step.cost() + "):" : ":"), step.command()};
}

void RepairToProto(const driver::RepairReport& report, pb::PlanRepairResponse* out) {
  for (const rollout::DiagnosedNode& node : report.nodes) {
    if (node.down) DiagnosisToProto(node, out->add_nodes());
    if (!node.down && (node.health.HasFault() || node.health.state == health::State::kStopped))
      DiagnosisToProto(node, out->add_unhealthy_nodes());
  }
  for (const rollout::Advice& one : report.advice) AdviceToProto(one, out->add_advice());
  for (const rollout::Advice& one : report.afterwards) AdviceToProto(one, out->add_afterwards());
  for (const rollout::CheckResult& check : report.checks) ToProto(check, out->add_checks());
  for (const driver::RepairTrial& trial : report.trials) {
    pb::RepairTrial& shown = *out->add_trials();
    shown.set_node(trial.node);
    shown.set_version(trial.version);
    shown.set_evidence(trial.result.evidence);
    shown.set_verdict(trial.result.verdict == rollout::Verdict::kPass    ? pb::VERDICT_PASS
                      : trial.result.verdict == rollout::Verdict::kBlock ? pb::VERDICT_BLOCK
                                                                         : pb::VERDICT_WARN);
  }
  for (const driver::VolumeNeed& need : report.volume_needs) {
    pb::VolumeNeed& shown = *out->add_volume_needs();
    DiagnosedToRef(report.nodes[need.node], shown.mutable_member());
    shown.set_movable(need.movable);
    shown.set_blocks_repair(need.blocks_repair);
    shown.set_lacks_data(need.lacks_data);
    shown.mutable_unused_volumes()->Add(need.unused_volumes.begin(), need.unused_volumes.end());
    ToProto(need.check, shown.mutable_check());
  }
  if (report.plan) ToProto(*report.plan, out->mutable_plan());
}

}  // namespace

Handler ClusterService::PlanRepair() {
  return Unary<pb::PlanRepairRequest, pb::PlanRepairResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        rollout::PlanRequest request;
        request.cluster = question.cluster();
        request.to_version = question.to_version();
        request.image = question.image();
        request.final_version = question.upgrade_to();
        request.image_pattern = question.upgrade_image();
        request.members.assign(question.members().begin(), question.members().end());
        if (!question.ends().empty()) request.takeover = rollout::Takeover{question.ends()};
        request.waivers = WaiversOf(question, caller.name);
        if (question.has_restored()) request.restored = ReadBackupContents(question.restored());
        const Status may = request.waivers.empty() && !request.restored
                               ? OkStatus()
                               : Authorize(caller, "RolloutService/WaiveCheck");
        if (!may.ok()) return rpc::ToGrpc(may);
        const auto report =
            parts_.coordinator->PlanRepair(request, question.diagnose_only(), caller.name);
        if (!report.ok()) return rpc::ToGrpc(report.status());
        RepairToProto(*report, answer);
        for (const pb::Action& step : ChoicesOf(parts_, request.cluster, report->route))
          AdviceToProto(AdviceFor(step), answer->add_advice());
        return grpc::Status(grpc::Status::OK);
      });
}

}  // namespace drover::api
