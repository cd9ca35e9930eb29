#include "controller/api/access_service.h"

#include <algorithm>
#include <optional>

#include "common/base/protocol.h"
#include "controller/api/hosts/fleet_service.h"
#include "controller/api/server/unary.h"

namespace drover::api {
namespace {

pb::Role Shown(Role role) {
  switch (role) {
    case Role::kViewer:
      return pb::ROLE_VIEWER;
    case Role::kOperator:
      return pb::ROLE_OPERATOR;
    case Role::kAdmin:
      return pb::ROLE_ADMIN;
    case Role::kNobody:
      return pb::ROLE_UNSPECIFIED;
  }
  return pb::ROLE_UNSPECIFIED;
}

// Nothing for ROLE_UNSPECIFIED, and for a role of a newer caller.
std::optional<Role> Wanted(pb::Role role) {
  for (const Role known : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
    if (Shown(known) == role) return known;
  }
  return std::nullopt;
}

void Show(const store::OperatorRecord& record, pb::Operator* out) {
  out->set_name(record.name);
  for (const Role role : {Role::kViewer, Role::kOperator, Role::kAdmin}) {
    if (Name(role) == record.role) out->set_role(Shown(role));
  }
  ToProto(record.created_at, out->mutable_created_at());
  ToProto(record.certificate_ends, out->mutable_certificate_ends());
  out->set_created_by(record.created_by);
  if (record.revoked_at) ToProto(*record.revoked_at, out->mutable_revoked_at());
}

}  // namespace

void AccessService::Record(const std::string& kind, const std::string& text, const Caller& caller) {
  rollout::Record record;
  record.kind = kind;
  record.text = text;
  record.fields = {{"by", caller.name}, {"role", Name(caller.role)}};
  parts_.coordinator->Append(record);
}

Handler AccessService::CreateOperator() {
  return Unary<pb::CreateOperatorRequest, pb::CreateOperatorResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const std::optional<Role> role = Wanted(question.role());
        if (!role) {
          return rpc::ToGrpc(InvalidArgument("expected a role: viewer, operator or admin"));
        }
        fleet::OperatorRequest wanted{question.name(), Name(*role), question.signing_request(),
                                      Millis(0), caller.name};
        if (question.has_ttl()) {
          // Zero would be the default.
          wanted.life = std::max(ToMillis(question.ttl()), Millis(1));
        }
        const auto made = operators_.Create(wanted);
        if (!made.ok()) return rpc::ToGrpc(made.status());
        Record("operator.created",
               made->record.name + " was issued a certificate with the role " + made->record.role +
                   ", valid until " + FormatTime(made->record.certificate_ends),
               caller);
        Show(made->record, answer->mutable_operator_());
        answer->set_certificate(made->certificate);
        answer->set_authority(made->authority);
        answer->set_address(ControllerAddresses(parts_.info));
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::ListOperators() {
  return Unary<pb::ListOperatorsRequest, pb::ListOperatorsResponse>(
      [this](const Caller&, const auto&, auto* answer) {
        for (const auto& known : operators_.List()) Show(known, answer->add_operators());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::RevokeOperator() {
  return Unary<pb::RevokeOperatorRequest, pb::RevokeOperatorResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto revoked = operators_.Revoke(question.name());
        if (!revoked.ok()) return rpc::ToGrpc(revoked.status());
        Record("operator.revoked", revoked->name + " was revoked", caller);
        sign_ins_.Forget(revoked->name);
        desk_.AdmitAgain();
        Show(*revoked, answer->mutable_operator_());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::RenewOperator() {
  return Unary<pb::RenewOperatorRequest, pb::RenewOperatorResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        if (!caller.certificate) {
          return rpc::ToGrpc(FailedPrecondition(
              "only the holder of a certificate can renew it: connect with that certificate"));
        }
        const auto renewed =
            operators_.Renew(caller.name, *caller.certificate, question.signing_request());
        if (!renewed.ok()) return rpc::ToGrpc(renewed.status());
        Record("operator.renewed", "the certificate of " + caller.name + " was renewed", caller);
        answer->set_certificate(*renewed);
        return grpc::Status();
      });
}

Handler AccessService::GetCaller() {
  return Unary<pb::GetCallerRequest, pb::GetCallerResponse>(
      [this](const Caller& caller, const auto&, auto* answer) {
        answer->set_name(caller.Person());
        answer->set_role(Shown(caller.role));
        answer->set_protocol(kProtocol);
        answer->set_fleet(parts_.fleet->FleetName());
        ToProto(parts_.clock->Now(), answer->mutable_now());
        for (const auto& [rpc, role] : RequiredRoles()) {
          if (role <= caller.role) answer->add_calls(rpc);
        }
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::CreateSignIn() {
  return Unary<pb::CreateSignInRequest, pb::CreateSignInResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const std::string name = question.name().empty() ? caller.Person() : question.name();
        const auto made = sign_ins_.Create(name, Wanted(question.role()), caller);
        if (!made.ok()) return rpc::ToGrpc(made.status());
        Record("sign_in.created",
               "a sign-in link was created for " + name + " as " + Name(made->who.role), caller);
        answer->set_url(made->url);
        answer->set_name(made->who.name);
        answer->set_role(Shown(made->who.role));
        ToProto(made->who.expires_at, answer->mutable_expires_at());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::RedeemSignIn() {
  return Unary<pb::RedeemSignInRequest, pb::RedeemSignInResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto who = sign_ins_.Redeem(question.code(), caller);
        if (!who.ok()) return rpc::ToGrpc(who.status());
        Record("sign_in.used", who->name + " signed in as " + Name(who->role), caller);
        answer->set_name(who->name);
        answer->set_role(Shown(who->role));
        return grpc::Status(grpc::Status::OK);
      });
}

Handler AccessService::AnnouncePage() {
  return Unary<pb::AnnouncePageRequest, pb::AnnouncePageResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        // A renewed certificate counts once it is in use: the reply with it may have been lost.
        if (caller.certificate) {
          const Status noted = operators_.NoteInUse(caller.name, *caller.certificate);
          if (!noted.ok()) return rpc::ToGrpc(noted);
        }
        const auto is_new = sign_ins_.Announce(question.url(), caller);
        if (!is_new.ok()) return rpc::ToGrpc(is_new.status());
        if (*is_new) Record("page.announced", "the web UI is at " + question.url(), caller);
        answer->set_fleet(parts_.fleet->FleetName());
        return grpc::Status(grpc::Status::OK);
      });
}

}  // namespace drover::api
