#include "controller/api/convert/convert.h"

namespace drover::api {

void ToProto(Millis span, google::protobuf::Duration* out) { *out = ToDuration(span); }

void ToProto(const rollout::Wait& wait, pb::Wait* out) {
  out->set_reason(wait.reason);
  ToProto(wait.since, out->mutable_since());
  if (wait.until) ToProto(*wait.until, out->mutable_until());
  out->set_ends_when(EndsWhen(wait));
  if (wait.ends_when.kind == rollout::WaitKind::kStaysHealthy) out->set_fixed_length(true);
}

void ToProto(const rollout::PlannedMember& member, pb::MemberRef* out) {
  out->set_name(member.name);
  out->set_host(member.host);
  out->set_project(member.project);
  out->set_service(member.service);
}

void ToProto(const store::StoredRecord& record, pb::Event* out) {
  out->set_sequence(record.sequence);
  ToProto(record.at, out->mutable_time());
  out->set_rollout_id(record.rollout.str());
  out->set_cluster(record.cluster);
  out->set_member(record.record.member);
  out->set_host(record.record.host);
  out->set_kind(record.record.kind);
  out->set_text(record.record.text);
  out->mutable_fields()->insert(record.record.fields.begin(), record.record.fields.end());
}

}  // namespace drover::api
