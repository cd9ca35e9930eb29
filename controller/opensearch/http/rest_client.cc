#include "controller/opensearch/http/rest_client.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/log.h"
#include "common/base/quoting.h"
#include "controller/model/agent_endpoint.h"
#include "controller/model/local_host.h"
#include "controller/opensearch/http/refusal.h"
#include "controller/opensearch/http/refused_logins.h"
#include "controller/opensearch/http/transfer_failure.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/parse/parse_nodes.h"

namespace drover::opensearch {
namespace {

constexpr size_t kQuotedBytes = 200;

const RestRequest& IdentityRequest() {
  static const RestRequest request{.path = "/"};
  return request;
}

// Without the query: it says nothing to a reader and can be long.
std::string Name(const RestRequest& request) {
  return request.method + " " + request.path.substr(0, request.path.find('?'));
}

bool MeansAskAnother(long status) {
  return status == 429 || status == 502 || status == 503 || status == 504;
}

Millis TimeoutOf(const RestRequest& request, const rollout::Rules& rules) {
  if (request.timeout == Millis(0)) return rules.request_timeout;
  return request.timeout +
         std::max(Millis(0), rules.request_timeout - rollout::Rules().request_timeout);
}

// Endpoints that hang one after the other do not add up for ever.
std::chrono::steady_clock::time_point GiveUpAt(const RestRequest& request,
                                               const rollout::Rules& rules) {
  return std::chrono::steady_clock::now() + 2 * TimeoutOf(request, rules);
}

// Why the endpoint is not one of the wanted cluster; empty if it is.
std::string IdentityMismatch(const rollout::ClusterIdentity& wanted,
                             const rollout::EndpointView& seen) {
  if (seen.cluster_uuid.empty()) return "GET / shows no cluster UUID";
  if (seen.cluster_uuid == rollout::kNoClusterUuid) return "its node has not joined a cluster yet";
  const bool by_name = wanted.uuid.empty();
  if (by_name ? wanted.nodes.contains(seen.node_name) : seen.cluster_uuid == wanted.uuid) return "";
  return "another cluster answers there: node " + seen.node_name + " of " + seen.cluster_name +
         ", UUID " + seen.cluster_uuid + (by_name ? "" : " instead of " + wanted.uuid);
}

std::string QuotedBody(const std::string& body) {
  std::string text;
  for (const char c : body.substr(0, kQuotedBytes)) {
    text += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
  }
  return text;
}

}  // namespace

std::string Escape(const std::string& name) { return UrlWord(name); }

std::string FailureReason(const RestAnswer& answer) {
  const nlohmann::json body = ParseJson(answer.body);
  const nlohmann::json& error = At(body, {"error"});
  if (error.is_string()) return Text(error);
  if (!error.is_object()) return QuotedBody(answer.body);
  const auto describe = [](const nlohmann::json& one) {
    return Text(At(one, {"type"})) + ": " + Text(At(one, {"reason"}));
  };
  const nlohmann::json& first = At(error, {"caused_by"});
  if (!first.is_object()) return describe(error);
  const nlohmann::json* last = &first;
  while (At(*last, {"caused_by"}).is_object()) last = &At(*last, {"caused_by"});
  return describe(error) + " (" + describe(first) +
         (last == &first ? "" : "; caused by " + describe(*last)) + ")";
}

Status FailureStatus(const RestRequest& request, const RestAnswer& answer) {
  const std::string reason = FailureReason(answer);
  const std::string message = answer.endpoint + " answered " + Name(request) + " with " +
                              std::to_string(answer.status) + ": " + reason;
  const bool no_manager = reason.find("not_discovered_exception") != std::string::npos;
  return no_manager ? Unavailable(message) : FailedPrecondition(message);
}

std::shared_ptr<RestClient> MakeRestClient(fleet::Tunnels* tunnels,
                                           const rollout::ClusterSpec& spec) {
  return std::make_shared<RestClient>(spec, OptionsFor(spec, tunnels));
}

RestOptions OptionsFor(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels) {
  RestOptions options{.tunnels = tunnels};
  options.identity_timeout += spec.rules.connect_timeout - options.connect_timeout;
  options.connect_timeout = spec.rules.connect_timeout;
  return options;
}

RestClient::RestClient(rollout::ClusterSpec spec, RestOptions options,
                       std::shared_ptr<Transport> transport)
    : spec_(std::move(spec)),
      options_(options),
      transport_(std::move(transport)),
      endpoints_(spec_.endpoints, options.endpoint_memory),
      connections_(spec_, options.tunnels, options.answer_limit) {}

void RestClient::Bind(const rollout::ClusterIdentity& identity) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!identity_) identity_ = identity;
}

RestClient::Judgement RestClient::Send(const ConnectionSettings& settings,
                                       const RestRequest& request, size_t endpoint) {
  std::vector<Transfer> transfers{MakeTransfer(request, endpoint)};
  Run(settings, transfers);
  return Judge(request, endpoint, transfers[0]);
}

RestClient::Judgement RestClient::CheckIdentity(const ConnectionSettings& settings, size_t endpoint,
                                                Millis timeout) {
  std::unique_lock<std::mutex> lock(mutex_);
  const rollout::ClusterIdentity wanted = identity_.value_or(rollout::ClusterIdentity());
  const bool binds = !identity_ && options_.bind_to_first_cluster;
  lock.unlock();
  if (wanted.empty() && !binds) return {};
  RestRequest request = IdentityRequest();
  if (timeout < rollout::Rules().request_timeout) request.timeout = timeout;
  Judgement judgement = Send(settings, request, endpoint);
  if (judgement.verdict != Verdict::kAnswered) return judgement;
  const rollout::EndpointView seen = ParseIdentity(ParseJson(judgement.result->body));
  if (binds && seen.cluster_uuid != rollout::kNoClusterUuid) {
    Bind({seen.cluster_uuid});
    return judgement;
  }
  const std::string mismatch = IdentityMismatch(wanted, seen);
  if (mismatch.empty()) return judgement;
  return {Verdict::kAskNext, Unavailable(endpoints_.url(endpoint) + ": " + mismatch), mismatch};
}

StatusOr<RestAnswer> RestClient::Call(const RestRequest& request,
                                      const std::vector<std::string>& avoid_nodes) {
  for (Millis delay{250};; delay = std::min(2 * delay, Millis(4'000))) {
    StatusOr<RestAnswer> answer = CallSome(request, avoid_nodes, endpoints_.size());
    const bool is_busy =
        answer.ok() ? answer->status == 429 || answer->status == 503
                    : request.repeatable && answer.status().code() == StatusCode::kUnavailable;
    if (!is_busy || !wait_) return answer;
    if (const Status waited = wait_(delay); !waited.ok())
      return Unavailable(Message(waited) + ": " +
                         Message(answer.ok() ? FailureStatus(request, *answer) : answer.status()));
  }
}

StatusOr<RestAnswer> RestClient::CallOnce(const RestRequest& request,
                                          const std::vector<std::string>& avoid_nodes) {
  return CallSome(request, avoid_nodes, 1);
}

StatusOr<RestAnswer> RestClient::CallAt(size_t endpoint, const RestRequest& request) {
  DROVER_ASSIGN_OR_RETURN(const ConnectionSettings settings, LoadConnectionSettings(spec_));
  Judgement judgement = CheckIdentity(settings, endpoint, options_.identity_timeout);
  if (judgement.verdict == Verdict::kAnswered) judgement = Send(settings, request, endpoint);
  return std::move(judgement.result);
}

StatusOr<RestAnswer> RestClient::CallSome(const RestRequest& request,
                                          const std::vector<std::string>& avoid_nodes,
                                          size_t attempts) {
  DROVER_ASSIGN_OR_RETURN(const ConnectionSettings settings, LoadConnectionSettings(spec_));
  const auto give_up = GiveUpAt(request, spec_.rules);
  std::vector<Status> reasons;
  for (const size_t endpoint : endpoints_.Order(avoid_nodes)) {
    if (reasons.size() == attempts) break;
    if (!reasons.empty() && std::chrono::steady_clock::now() >= give_up) break;
    Judgement judgement = CheckIdentity(settings, endpoint, request.timeout);
    if (judgement.verdict == Verdict::kAnswered) judgement = Send(settings, request, endpoint);
    Note(endpoint, judgement);
    if (judgement.verdict == Verdict::kAnswered) endpoints_.Prefer(endpoint);
    if (judgement.verdict != Verdict::kAskNext) return std::move(judgement.result);
    reasons.push_back(judgement.result.status());
  }
  return NoneAnswered(Name(request), reasons);
}

StatusOr<RestAnswer> RestClient::CallFastest(const RestRequest& request) {
  DROVER_ASSIGN_OR_RETURN(const ConnectionSettings settings, LoadConnectionSettings(spec_));
  std::vector<Transfer> transfers;
  for (const size_t endpoint : endpoints_.Order({})) {
    Transfer& transfer = transfers.emplace_back(MakeTransfer(request, endpoint));
    transfer.spare = transfers.size() > 1;
    transfer.ends_run = [](long status) { return !MeansAskAnother(status); };
    if (transfer.spare) transfer.ends_run = [](long status) { return status == 200; };
  }
  Run(settings, transfers);
  std::ranges::stable_partition(transfers, EndsRun);
  std::vector<Status> reasons;
  for (Transfer& transfer : transfers) {
    Judgement judgement = Judge(request, transfer.endpoint, transfer);
    Note(transfer.endpoint, judgement);
    if (judgement.verdict == Verdict::kAnswered) endpoints_.Prefer(transfer.endpoint);
    if (judgement.verdict != Verdict::kAskNext) return std::move(judgement.result);
    reasons.push_back(judgement.result.status());
  }
  return NoneAnswered(Name(request), reasons);
}

StatusOr<RestClient::Survey> RestClient::AskAll(const std::vector<RestRequest>& requests) {
  DROVER_ASSIGN_OR_RETURN(const ConnectionSettings settings, LoadConnectionSettings(spec_));
  Survey survey;
  std::vector<size_t> unknown;
  for (size_t i = 0; i < endpoints_.size(); ++i) {
    const std::optional<std::string> reason = endpoints_.LatelyTimedOut(i);
    survey.identities.push_back(Unavailable(reason.value_or("was not contacted")));
    if (!reason) unknown.push_back(i);
  }
  const auto give_up = GiveUpAt(requests.front(), spec_.rules);
  std::vector<Status> reasons;
  for (const size_t endpoint : endpoints_.Order({})) {
    if (!reasons.empty() && std::chrono::steady_clock::now() >= give_up) break;
    Judgement judgement = CheckIdentity(settings, endpoint, requests.front().timeout);
    if (judgement.verdict == Verdict::kGiveUp) return judgement.result.status();
    // Unless one request goes first, a refused password is counted for each of them.
    if (judgement.result.ok() && judgement.result->status == 0 && !settings.username.empty()) {
      Judgement first = Send(settings, IdentityRequest(), endpoint);
      if (first.verdict == Verdict::kAskNext) judgement = std::move(first);
    }
    if (judgement.verdict == Verdict::kAnswered) {
      judgement = AskRound(settings, requests, endpoint, std::exchange(unknown, {}), survey);
    } else {
      Note(endpoint, judgement);
    }
    if (judgement.failure.empty()) {
      endpoints_.Prefer(endpoint);
      return survey;
    }
    reasons.push_back(judgement.result.status());
  }
  return NoneAnswered("the request", reasons);
}

StatusOr<std::vector<StatusOr<RestAnswer>>> RestClient::AskEachWhoItIs() {
  DROVER_ASSIGN_OR_RETURN(const ConnectionSettings settings, LoadConnectionSettings(spec_));
  std::vector<Transfer> transfers;
  for (size_t i = 0; i < endpoints_.size(); ++i) {
    transfers.push_back(MakeTransfer(IdentityRequest(), i));
    transfers.back().timeout = options_.identity_timeout;
  }
  Run(settings, transfers);
  std::vector<StatusOr<RestAnswer>> identities;
  for (size_t i = 0; i < transfers.size(); ++i) {
    identities.push_back(Judge(IdentityRequest(), i, transfers[i]).result);
  }
  return identities;
}

RestClient::Judgement RestClient::AskRound(const ConnectionSettings& settings,
                                           const std::vector<RestRequest>& requests,
                                           size_t endpoint, const std::vector<size_t>& unknown,
                                           Survey& survey) {
  std::vector<Transfer> transfers;
  for (const RestRequest& request : requests) transfers.push_back(MakeTransfer(request, endpoint));
  for (const size_t other : unknown) {
    transfers.push_back(MakeTransfer(IdentityRequest(), other));
    transfers.back().timeout = options_.identity_timeout;
  }
  Run(settings, transfers);
  for (size_t i = 0; i < unknown.size(); ++i) {
    Judgement judgement = Judge(IdentityRequest(), unknown[i], transfers[requests.size() + i]);
    // What the one that was asked everything is worth, the rest of its answers tells.
    if (unknown[i] != endpoint) Note(unknown[i], judgement);
    survey.identities[unknown[i]] = std::move(judgement.result);
  }
  survey.answers.clear();
  Judgement whole;
  for (size_t i = 0; i < requests.size(); ++i) {
    Judgement judgement = Judge(requests[i], endpoint, transfers[i]);
    survey.answers.push_back(judgement.result);
    if (whole.failure.empty()) whole = std::move(judgement);
  }
  Note(endpoint, whole);
  return whole;
}

Transfer RestClient::MakeTransfer(const RestRequest& request, size_t endpoint) const {
  Transfer transfer;
  transfer.url = endpoints_.url(endpoint) + request.path;
  transfer.endpoint = endpoint;
  transfer.method = request.method;
  transfer.body = request.body;
  transfer.timeout = TimeoutOf(request, spec_.rules);
  transfer.connect_timeout = options_.connect_timeout;
  transfer.fresh_connection = !request.repeatable;
  return transfer;
}

void RestClient::RunByTransport(std::vector<Transfer>& transfers) {
  for (Transfer& transfer : transfers) {
    const size_t base = endpoints_.url(transfer.endpoint).size();
    StatusOr<WireAnswer> answer = transport_->Send(
        {transfer.method, transfer.url.substr(base), transfer.body, transfer.timeout});
    if (answer.ok()) {
      transfer.status = answer->status;
      transfer.answer = std::move(answer->body);
    } else {
      transfer.curl_code = kNotByCurl;
      transfer.curl_detail = Message(answer.status());
      transfer.sent = answer.status().code() != StatusCode::kNotFound;
    }
  }
}

void RestClient::Run(const ConnectionSettings& settings, std::vector<Transfer>& transfers) {
  if (transport_ != nullptr) return RunByTransport(transfers);
  // The Security plugin answers this path without a login.
  RunUnlessRefused(settings, spec_.endpoints, "/_plugins/_security/health", transfers,
                   [&](std::vector<Transfer>& some) { connections_.Run(settings, some); });
}

RestClient::Judgement RestClient::Judge(const RestRequest& request, size_t endpoint,
                                        Transfer& transfer) const {
  if (transfer.curl_code != 0) return JudgeFailure(request, endpoint, transfer);
  return JudgeAnswer(request, endpoint, transfer);
}

RestClient::Judgement RestClient::JudgeFailure(const RestRequest& request, size_t endpoint,
                                               const Transfer& transfer) const {
  const std::string reason = DescribeTransferFailure(transfer, spec_);
  const std::string& url = endpoints_.url(endpoint);
  if (transfer.too_long) {
    return {Verdict::kGiveUp,
            FailedPrecondition(url + " answered " + Name(request) + " with more than " +
                               std::to_string(options_.answer_limit) + " bytes")};
  }
  // A slow answer to another question says nothing about how fast it can say who it is.
  const bool costly =
      transfer.tunnel_timed_out || (TimedOut(transfer) && (!transfer.sent || request.path == "/"));
  if (request.repeatable || !transfer.sent) {
    const Status failure =
        rollout::WithFault(Unavailable(url + ": " + reason), FaultOfTransfer(transfer, spec_));
    return {Verdict::kAskNext, failure, reason, costly};
  }
  return {Verdict::kGiveUp,
          Unavailable(url + ": " + reason + "; it is not known whether " + Name(request) +
                      " took effect: check before you retry"),
          reason, costly};
}

RestClient::Judgement RestClient::JudgeAnswer(const RestRequest& request, size_t endpoint,
                                              Transfer& transfer) const {
  const std::string& url = endpoints_.url(endpoint);
  RestAnswer answer{transfer.status, std::move(transfer.answer), url};
  const std::string& user = spec_.auth.username;
  if (answer.status == 401) {
    return {
        Verdict::kGiveUp,
        Unauthenticated(
            url + (user.empty() ? " requires authentication (401): set auth in the cluster file"
                                : " refused user " + user +
                                      " (401): check auth.username and the password in " +
                                      spec_.auth.password_file + " against the cluster's users"))};
  }
  if (answer.status == 403) {
    const std::string reason = FailureReason(answer);
    // A node that the owner has opened does not know the admin of the closed ones.
    const bool is_mixed =
        rollout::IsClosedEndpoint(url) && reason.starts_with("security_exception");
    if (is_mixed) return {Verdict::kAskNext, Unavailable(url + ": " + reason), reason};
    return {Verdict::kGiveUp,
            rollout::WithFault(
                PermissionDenied(url + " does not allow " + Name(request) +
                                 (user.empty() ? "" : " to user " + user) + " (403): " + reason +
                                 "; " + RemedyOfRefusal(reason, user)),
                At(ParseJson(answer.body), {"error", "type"}) == "cluster_block_exception"
                    ? rollout::AccessFault::kBlock
                    : rollout::AccessFault::kPermission)};
  }
  if (answer.status >= 300 && answer.status < 400) {
    return {Verdict::kGiveUp,
            FailedPrecondition(
                url + " answered " + Name(request) + " with a redirect (" +
                std::to_string(answer.status) +
                "), which is not followed: write the node's own address under endpoints")};
  }
  if (request.repeatable && MeansAskAnother(answer.status)) {
    const std::string reason =
        "answered " + std::to_string(answer.status) + ": " + ExplainRefusal(FailureReason(answer));
    const Status failure =
        rollout::WithFault(Unavailable(url + " " + reason), FaultOfRefusal(reason));
    return {Verdict::kAskNext, failure, reason};
  }
  return {Verdict::kAnswered, std::move(answer)};
}

void RestClient::Note(size_t endpoint, const Judgement& judgement) {
  const std::string& url = endpoints_.url(endpoint);
  if (judgement.failure.empty()) {
    if (endpoints_.Answered(endpoint)) {
      LogInfo("opensearch", "cluster " + spec_.name + ": " + url + " answers again");
    }
    return;
  }
  const std::string reason = url + ": " + judgement.failure;
  if (endpoints_.Failed(endpoint, reason, judgement.costly)) {
    LogWarning("opensearch", "cluster " + spec_.name + ": " + reason);
  }
}

Status RestClient::NoneAnswered(const std::string& request,
                                const std::vector<Status>& reasons) const {
  std::string cause;
  rollout::AccessFault fault = rollout::AccessFault::kOther;
  for (const Status& reason : reasons) {
    cause += (cause.empty() ? "" : "; ") + Message(reason);
    fault = std::max(fault, rollout::FaultOf(reason));
  }
  // Each node gives the same alert.
  if (fault == rollout::AccessFault::kClientCertificate) {
    cause = "the nodes refused the client certificate " + spec_.tls.client_certificate +
            ": it has expired, or they do not trust its CA";
    return rollout::WithCause(
        rollout::WithFault(Unavailable(cause + "; " + rollout::HowToRenewAccess(spec_)), fault),
        cause);
  }
  const std::string none = "no endpoint of cluster " + spec_.name + " answered " + request;
  if (reasons.empty()) return Unavailable(none);
  return rollout::WithCause(rollout::WithFault(Unavailable(none + ": " + cause), fault), cause);
}

}  // namespace drover::opensearch
