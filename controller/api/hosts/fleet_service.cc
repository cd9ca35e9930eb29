#include "controller/api/hosts/fleet_service.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/protocol.h"
#include "controller/api/hosts/expired_backups.h"
#include "controller/api/hosts/host_drains.h"
#include "controller/api/hosts/host_list.h"
#include "controller/api/hosts/host_watch.h"
#include "controller/api/hosts/log_tail.h"
#include "controller/api/server/unary.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/controllers.h"
#include "controller/jobs/host_look.h"
#include "controller/jobs/leftovers.h"

namespace drover::api {
namespace {

constexpr Millis kLookLimit{5'000};
constexpr int kMostListedTokens = 10'000;

pb::JoinTokenState TokenStateOnWire(store::TokenState state) {
  switch (state) {
    case store::TokenState::kActive:
      return pb::JOIN_TOKEN_STATE_ACTIVE;
    case store::TokenState::kUsed:
      return pb::JOIN_TOKEN_STATE_USED;
    case store::TokenState::kExpired:
      return pb::JOIN_TOKEN_STATE_EXPIRED;
    case store::TokenState::kRevoked:
      return pb::JOIN_TOKEN_STATE_REVOKED;
  }
  return pb::JOIN_TOKEN_STATE_UNSPECIFIED;
}

void FillToken(const fleet::TokenStatus& token, pb::JoinToken* to) {
  to->set_id(token.id);
  to->set_state(TokenStateOnWire(token.state));
  to->set_uses(token.uses);
  to->set_used(token.used);
  ToProto(token.created_at, to->mutable_created_at());
  ToProto(token.expires_at, to->mutable_expires_at());
  to->mutable_hosts()->Assign(token.hosts.begin(), token.hosts.end());
}

template <typename Response>
grpc::Status AnswerHost(const StatusOr<fleet::HostStatus>& host, Response* response) {
  if (!host.ok()) return rpc::ToGrpc(host.status());
  ToProto(*host, response->mutable_host());
  return grpc::Status::OK;
}

// A pause restores shard allocation, so the cluster can replace the copies that the host had.
void PauseWaitsForHost(const jobs::Parts& parts, const Caller& caller,
                       const std::vector<rollout::Rollout>& open, const std::string& host) {
  for (const rollout::Rollout& one : open) {
    if (one.phase != rollout::Phase::kRolling || one.plan->request.drain ||
        std::ranges::count(one.lost_hosts, host) == 0)
      continue;
    const auto paused = parts.coordinator->Ask(
        one.id.str(), {rollout::Request::kPause, caller.name, host + " was revoked"});
    if (!paused.ok()) LogWarning("api", Message(paused.status()));
  }
}

}  // namespace

std::string ControllerAddresses(const jobs::ControllerInfo& info) {
  return info.controllers == nullptr ? info.agent_address : info.controllers->Addresses();
}

void FleetService::Record(const std::string& kind, const std::string& host, const std::string& text,
                          const Caller& caller) {
  rollout::Record record;
  record.kind = kind;
  record.host = host;
  record.text = text;
  record.fields = {{"by", caller.name}, {"role", Name(caller.role)}};
  parts_.coordinator->Append(record);
}

Handler FleetService::GetController() {
  return Unary<pb::GetControllerRequest, pb::GetControllerResponse>(
      [this](const Caller&, const auto&, auto* answer) {
        answer->set_version(parts_.info.version);
        answer->set_protocol(kProtocol);
        ToProto(parts_.info.started_at, answer->mutable_started_at());
        answer->set_epoch(parts_.info.epoch);
        answer->set_fleet(parts_.fleet->FleetName());
        answer->set_agent_address(ControllerAddresses(parts_.info));
        answer->set_data_folder(parts_.info.data_folder);
        answer->set_ca_digest(parts_.info.ca_digest);
        answer->set_page(sign_ins_.Page());
        const auto problem =
            parts_.info.problem ? parts_.info.problem() : jobs::ControllerProblem();
        answer->set_problem(problem.text);
        if (!problem.text.empty()) {
          answer->set_fault(problem.of_database ? pb::CONTROLLER_FAULT_DATABASE
                                                : pb::CONTROLLER_FAULT_CAPACITY);
        }
        if (parts_.info.controllers != nullptr) parts_.info.controllers->Describe(answer);
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::HandOver() {
  return Unary<pb::HandOverRequest, pb::HandOverResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const jobs::ControllerInfo& info = parts_.info;
        if (info.controllers == nullptr) {
          return rpc::ToGrpc(FailedPrecondition(
              "this controller runs on SQLite, so it has no standby to hand over to. Standbys need "
              "PostgreSQL: see docs/how-to/postgresql.md"));
        }
        const auto successor = info.controllers->ChooseSuccessor(question);
        if (!successor.ok()) return rpc::ToGrpc(successor.status());
        Record("controller.hand_over", "", info.agent_address + " hands over to " + *successor,
               caller);
        info.controllers->HandOver(*successor);
        answer->set_from(info.agent_address);
        answer->set_to(*successor);
        answer->set_epoch(info.epoch);
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::ListHosts() {
  return Unary<pb::ListHostsRequest, pb::ListHostsResponse>(
      [this](const Caller&, const auto&, auto* answer) {
        const OpenDrains drains(parts_);
        for (const auto& host : parts_.fleet->ListHosts()) {
          pb::Host* const shown = answer->add_hosts();
          ToProto(host, shown);
          drains.AddTo(host, shown);
        }
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::StreamHosts() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::StreamHostsResponse>>>;
  return Streaming<pb::StreamHostsRequest, pb::StreamHostsResponse>(
      [this](const Caller&, const pb::StreamHostsRequest& question, const auto&) -> Made {
        return MakeHostList(*parts_.fleet, OpenDrains(parts_), question.brief());
      });
}

Handler FleetService::GetHost() {
  return Unary<pb::GetHostRequest, pb::GetHostResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        auto host = parts_.fleet->GetHost(question.host());
        if (host.ok() && !question.as_reported() &&
            !jobs::LookAfresh(*parts_.agents, kLookLimit, &host->view))
          answer->mutable_host()->set_is_silent(true);
        if (host.ok()) OpenDrains(parts_).AddTo(*host, answer->mutable_host());
        return AnswerHost(host, answer);
      });
}

Handler FleetService::WatchHosts() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::WatchHostsResponse>>>;
  return Streaming<pb::WatchHostsRequest, pb::WatchHostsResponse>(
      [this](const Caller&, const auto&, const auto& stream) -> Made {
        return MakeHostWatch(parts_, stream);
      });
}

Handler FleetService::CreateJoinToken() {
  return Unary<pb::CreateJoinTokenRequest, pb::CreateJoinTokenResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        if (question.has_ttl() && ToMillis(question.ttl()) <= Millis(0)) {
          return rpc::ToGrpc(
              InvalidArgument("the join token's lifetime is not valid: expected between one minute "
                              "and seven days"));
        }
        const Millis ttl = question.has_ttl() ? ToMillis(question.ttl()) : Millis(0);
        const int uses = question.has_uses() ? question.uses() : 1;
        const auto token = parts_.fleet->CreateToken(ttl, uses);
        if (!token.ok()) return rpc::ToGrpc(token.status());
        Record("token.created", "",
               "a join token was created, valid until " + FormatTime(token->expires_at) + " (ID " +
                   token->id + ", uses " + std::to_string(uses) + ")",
               caller);
        answer->set_id(token->id);
        answer->set_uses(uses);
        answer->set_token(token->token);
        ToProto(token->expires_at, answer->mutable_expires_at());
        answer->set_agent_address(ControllerAddresses(parts_.info));
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::ListJoinTokens() {
  return Unary<pb::ListJoinTokensRequest, pb::ListJoinTokensResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        const auto tokens = parts_.fleet->ListTokens();
        if (!tokens.ok()) return rpc::ToGrpc(tokens.status());
        auto next = tokens->begin();
        if (!question.page_token().empty()) {
          next = std::ranges::find(*tokens, question.page_token(), &fleet::TokenStatus::id);
          if (next == tokens->end()) {
            return rpc::ToGrpc(
                InvalidArgument("the page token is not valid; use the one from the previous page"));
          }
        }
        for (; next != tokens->end(); ++next) {
          if (!question.all() && next->state != store::TokenState::kActive) continue;
          if (answer->tokens_size() == kMostListedTokens) {
            answer->set_next_page_token(next->id);
            break;
          }
          FillToken(*next, answer->add_tokens());
        }
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::RevokeJoinToken() {
  return Unary<pb::RevokeJoinTokenRequest, pb::RevokeJoinTokenResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto token = parts_.fleet->RevokeToken(question.id());
        if (!token.ok()) return rpc::ToGrpc(token.status());
        Record("token.revoked", "", "join token " + token->id + " was revoked", caller);
        FillToken(*token, answer->mutable_token());
        return grpc::Status(grpc::Status::OK);
      });
}

Handler FleetService::RevokeHost() {
  return Unary<pb::RevokeHostRequest, pb::RevokeHostResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        // Before the revocation, which disconnects an agent that may be enrolled again at once.
        const auto open = driver::LoadRollouts(*parts_.rollouts, {.open = true});
        const auto host = parts_.fleet->RevokeHost(question.host());
        if (host.ok()) {
          Record("host.revoked", host->view.name, host->view.name + " was revoked", caller);
          if (open.ok()) PauseWaitsForHost(parts_, caller, *open, host->view.name);
          const Status ended = EndDrainOfRevoked(parts_, caller, host->view.name);
          if (!ended.ok()) return rpc::ToGrpc(ended);
        }
        return AnswerHost(host, answer);
      });
}

Handler FleetService::CordonHost() {
  return Unary<pb::CordonHostRequest, pb::CordonHostResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto host = parts_.fleet->CordonHost(question.host());
        if (host.ok()) {
          Record("host.cordoned", host->view.name,
                 host->view.name + " was cordoned: it accepts no new operations", caller);
        }
        return AnswerHost(host, answer);
      });
}

Handler FleetService::UncordonHost() {
  return Unary<pb::UncordonHostRequest, pb::UncordonHostResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        const auto host = parts_.fleet->UncordonHost(question.host());
        if (host.ok()) {
          Record("host.uncordoned", host->view.name, host->view.name + " accepts operations again",
                 caller);
        }
        return AnswerHost(host, answer);
      });
}

Handler FleetService::DrainHost() {
  return Unary<pb::DrainHostRequest, pb::DrainHostResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return api::DrainHost(parts_, caller, question, answer);
      });
}

Handler FleetService::UndrainHost() {
  return Unary<pb::UndrainHostRequest, pb::UndrainHostResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return rpc::ToGrpc(api::UndrainHost(parts_, caller, question, answer));
      });
}

Handler FleetService::TailLog() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::TailLogResponse>>>;
  return Streaming<pb::TailLogRequest, pb::TailLogResponse>(
      [this](const Caller&, const pb::TailLogRequest& question, const auto& stream) -> Made {
        return MakeLogTail(*parts_.fleet, *parts_.agents, question, stream);
      });
}

Handler FleetService::ListLeftovers() {
  return Unary<pb::ListLeftoversRequest, pb::ListLeftoversResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(jobs::ListLeftovers(parts_, question.cluster(), answer));
      });
}

Handler FleetService::ListExpiredBackups() {
  return Unary<pb::ListExpiredBackupsRequest, pb::ListExpiredBackupsResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(FindExpiredBackups(parts_, question, answer));
      });
}

Handler FleetService::RemoveLeftover() {
  return Unary<pb::RemoveLeftoverRequest, pb::RemoveLeftoverResponse>(
      [this](const Caller& caller, const auto& question, auto* answer) {
        return jobs::RemoveLeftover(parts_, caller.name, Name(caller.role), question, answer);
      });
}

Handler FleetService::StreamClusters() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::StreamClustersResponse>>>;
  return Streaming<pb::StreamClustersRequest, pb::StreamClustersResponse>(
      [this](const Caller& caller, const auto& asked, const auto&) -> Made {
        // Like a cluster file, a login makes the controller read a file and send it.
        if (asked.has_login())
          DROVER_RETURN_IF_ERROR(Authorize(caller, "ClusterService/ApplyCluster"));
        return discovery_.Run(asked.name(), asked.login());
      });
}

}  // namespace drover::api
