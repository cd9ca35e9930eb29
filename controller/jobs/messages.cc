#include "controller/jobs/messages.h"

#include <utility>

#include "common/rpc/channel.h"
#include "common/rpc/proto_time.h"
#include "controller/model/display_name.h"
#include "controller/rollout/checks/checks.h"

namespace drover::jobs {
namespace {

pb::Verdict ToProto(rollout::Verdict verdict) {
  switch (verdict) {
    case rollout::Verdict::kPass:
      return pb::VERDICT_PASS;
    case rollout::Verdict::kWarn:
      return pb::VERDICT_WARN;
    case rollout::Verdict::kBlock:
      return pb::VERDICT_BLOCK;
    case rollout::Verdict::kWaived:
      return pb::VERDICT_WAIVED;
    case rollout::Verdict::kNotChecked:
      return pb::VERDICT_NOT_CHECKED;
  }
  return pb::VERDICT_UNSPECIFIED;
}

pb::ErrorReason ToProto(driver::RefusalReason reason) {
  switch (reason) {
    case driver::RefusalReason::kNone:
      return pb::ERROR_REASON_UNSPECIFIED;
    case driver::RefusalReason::kCheck:
      return pb::ERROR_REASON_REFUSED_BY_CHECK;
    case driver::RefusalReason::kPolicy:
      return pb::ERROR_REASON_REFUSED_BY_POLICY;
    case driver::RefusalReason::kStale:
      return pb::ERROR_REASON_PLAN_STALE;
    case driver::RefusalReason::kHostsUnreachable:
      return pb::ERROR_REASON_HOSTS_UNREACHABLE;
    case driver::RefusalReason::kClusterBusy:
      return pb::ERROR_REASON_CLUSTER_BUSY;
  }
  return pb::ERROR_REASON_UNSPECIFIED;
}

}  // namespace

void ToProto(Time time, google::protobuf::Timestamp* out) { *out = ToTimestamp(time); }

void AddDisplayName(const rollout::ClusterSpec& spec, pb::MemberRef* node) {
  const std::string name = rollout::DisplayName(spec, node->name(), node->host(), node->service());
  if (!node->name().empty() && name != node->name()) node->set_display_name(name);
}

void ToProto(const rollout::CheckResult& check, pb::CheckResult* out) {
  out->set_id(check.id);
  out->set_title(check.title);
  out->set_verdict(ToProto(check.verdict));
  out->set_evidence(check.evidence);
  out->set_remedy(check.remedy);
  out->set_waived_by(check.waived_by);
  out->set_waived_reason(check.waived_reason);
  out->set_not_checked(check.not_checked || check.verdict == rollout::Verdict::kNotChecked);
  if (check.verdict != rollout::Verdict::kPass && Declares(check, &rollout::Check::needs_data_move))
    out->set_needs_data_move(true);
  if (check.runs_later) out->set_runs_later(true);
  if (check.needs_admin_certificate) out->set_needs_admin_certificate(true);
  if (check.needs_login) out->set_needs_login(true);
  for (const rollout::CheckProblem& problem : check.problems) {
    pb::CheckProblem& shown = *out->add_problems();
    shown.set_evidence(problem.evidence);
    shown.set_remedy(problem.remedy);
  }
}

grpc::Status ToGrpc(const Status& status, const driver::Refusal& refusal) {
  grpc::Status plain = rpc::ToGrpc(status);
  if (plain.ok() || refusal.reason == driver::RefusalReason::kNone) return plain;
  pb::ErrorDetail detail;
  detail.set_reason(ToProto(refusal.reason));
  for (const auto& check : refusal.checks) ToProto(check, detail.add_checks());
  for (const auto& change : refusal.changes) detail.add_changes(change);
  for (const auto& host : refusal.hosts) detail.add_hosts(host);
  return {plain.error_code(), plain.error_message(), detail.SerializeAsString()};
}

grpc::Status ClusterBusy(const Status& status) {
  driver::Refusal refusal;
  if (status.code() == StatusCode::kFailedPrecondition)
    refusal.reason = driver::RefusalReason::kClusterBusy;
  return ToGrpc(status, refusal);
}

}  // namespace drover::jobs
