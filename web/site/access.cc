// Site's parts about people, and about the controller that knows them.
#include <algorithm>
#include <cctype>
#include <utility>

#include "common/base/log.h"
#include "common/base/protocol.h"
#include "common/base/words.h"
#include "drover/control/v1/access.pb.h"
#include "web/bridge/json.h"
#include "web/site/site.h"

namespace drover::web {
namespace {

namespace pb = drover::control::v1;

constexpr char kRoom[] = "site";
constexpr Millis kShortPatience{10'000};

std::optional<Role> ToRole(pb::Role role) {
  switch (role) {
    case pb::ROLE_VIEWER:
      return Role::kViewer;
    case pb::ROLE_OPERATOR:
      return Role::kOperator;
    case pb::ROLE_ADMIN:
      return Role::kAdmin;
    default:
      return std::nullopt;
  }
}

// `url` with the fleet's name as a part of a host's name: "Prod EU" is prod-eu.
std::string UrlOf(const std::string& url, const std::string& fleet) {
  std::string label;
  for (const unsigned char c : Lower(fleet))
    label += std::isalnum(c) != 0 ? static_cast<char>(c) : '-';
  return Replaced(url, "FLEET", label);
}

}  // namespace

StatusOr<Person> Site::Identify(const Request& request) {
  const Visitor visitor = VisitorOf(request);
  StatusOr<Person> person = door_.Identify(visitor);
  const bool by_session = visitor.header("authorization").empty() &&
                          person.status().code() == StatusCode::kUnauthenticated;
  if (!person.ok() && !by_session) {
    ++refused_others_;
    LogWarning(kRoom, "refused " + door_.AddressOf(visitor) + ": " + Message(person.status()));
  }
  if (person.ok()) person->role = std::min(person->role, own_role_.load());
  if (!person.ok() || ready_) return person;
  const std::lock_guard lock(told_mutex_);
  return Unavailable(problem_);
}

void Site::Me(const Person& person, const std::vector<Header>& cookie, const Way& answer) {
  controller_.Ask(
      *FindCall("AccessService/GetCaller"), "", person.As(), kShortPatience,
      [this, person, cookie, answer](const grpc::Status& status, const std::string& bytes) {
        if (!status.ok()) return SendProblem(answer, OfController(controller_, status), cookie);
        pb::GetCallerResponse caller;
        caller.ParseFromString(bytes);
        auto& calls = *caller.mutable_calls();
        calls.erase(std::remove_if(calls.begin(), calls.end(),
                                   [&](const auto& call) { return !person.May(call); }),
                    calls.end());
        std::string json = ToJson(caller);
        json.pop_back();
        SendJson(answer, json + R"(,"version":")" + options_.version + R"("})", cookie);
      });
}

void Site::SignIn(const Request& request, const Way& answer) {
  const std::string address = door_.AddressOf(VisitorOf(request));
  if (const Status status = door_.MayTry(address); !status.ok()) {
    ++refused_links_;
    return SendProblem(answer, status);
  }
  const Call& call = *FindCall("AccessService/RedeemSignIn");
  const StatusOr<std::string> code = RequestFromJson(call, request.body);
  if (!code.ok()) return SendProblem(answer, InvalidArgument(R"(expected {"code":"…"})"));
  controller_.Ask(
      call, *code, "", kShortPatience,
      [this, address, answer](const grpc::Status& status, const std::string& bytes) {
        pb::RedeemSignInResponse who;
        who.ParseFromString(bytes);
        const std::optional<Role> role = ToRole(who.role());
        if (!status.ok() || !role || !CheckName(who.name()).ok()) {
          if (status.error_code() != grpc::StatusCode::UNAVAILABLE) door_.Failed(address);
          ++refused_links_;
          LogWarning(kRoom, "refused a sign-in from " + address + ": " + status.error_message());
          return SendProblem(answer, status.ok()
                                         ? ToProblem(Internal("the sign-in link has no valid user"))
                                         : OfController(controller_, status));
        }
        ++signed_in_;
        LogInfo(kRoom, who.name() + " signed in as " + Name(*role) + " from " + address);
        Me({*role, who.name(), "", {}}, {{"Set-Cookie", sessions_.Begin(*role, who.name())}},
           answer);
      });
}

void Site::SignOut(const Request& request, const Way& answer) {
  const StatusOr<Person> person = sessions_.Find(request.Get("cookie"));
  const Status saved = sessions_.End(person.ok() ? person->cookie : "");
  const std::vector<Header> cookie = {{"Set-Cookie", Sessions::EmptyCookie()}};
  if (saved.ok()) return SendJson(answer, "{}", cookie);
  LogWarning(kRoom, "cannot save a sign-out: " + Message(saved));
  SendProblem(answer,
              ToProblem(Internal("drover-web could not save it, so a copy of the cookie would work "
                                 "after a restart: see its log")),
              cookie);
}

void Site::Announce() {
  controller_.Ask(
      *FindCall("AccessService/GetCaller"), "", "", kShortPatience,
      [this](const grpc::Status& status, const std::string& bytes) { OnOwnRole(status, bytes); });
}

// Asks as a viewer, as it will for its users.
void Site::OnOwnRole(const grpc::Status& own_status, const std::string& answer) {
  if (!own_status.ok()) return OnProof(own_status, answer);
  pb::GetCallerResponse own;
  own.ParseFromString(answer);
  own_role_ = ToRole(own.role()).value_or(Role::kViewer);
  controller_.Ask(
      *FindCall("AccessService/GetCaller"), "", "viewer/drover-web", kShortPatience,
      [this](const grpc::Status& status, const std::string& bytes) { OnProof(status, bytes); });
}

void Site::OnProof(const grpc::Status& status, const std::string& answer) {
  pb::GetCallerResponse caller;
  caller.ParseFromString(answer);
  refused_ = status.error_code() == grpc::StatusCode::PERMISSION_DENIED ||
             status.error_code() == grpc::StatusCode::UNAUTHENTICATED;
  // An older controller may not enforce what the roles of users rely on.
  const bool has_answered = status.ok() || status.error_code() == grpc::StatusCode::UNIMPLEMENTED;
  if (has_answered && !CanUseController(caller.protocol())) {
    ready_ = false;
    return NotReady("the controller is older than drover-web: update drover-controller");
  }
  if (!status.ok()) {
    // What worked before works again when it is back.
    if (status.error_code() == grpc::StatusCode::PERMISSION_DENIED ||
        status.error_code() == grpc::StatusCode::UNAUTHENTICATED) {
      return NotReady("the controller refuses drover-web: " + status.error_message());
    }
    return NotReady(kControllerUnreachable, " (" + status.error_message() + ")");
  }
  pb::AnnouncePageRequest page;
  page.set_url(UrlOf(options_.url, caller.fleet()));
  {
    const std::lock_guard lock(told_mutex_);
    place_ = {caller.fleet(), page.url()};
    logged_.clear();
  }
  if (!ready_.exchange(true)) {
    LogInfo(kRoom, "serves fleet " + caller.fleet() + " at " + page.url());
  }
  controller_.Ask(
      *FindCall("AccessService/AnnouncePage"), page.SerializeAsString(), "", kShortPatience,
      [](const grpc::Status& told, const std::string&) {
        if (told.ok()) return;
        LogWarning(kRoom, "the controller rejected the web UI's address: " + told.error_message());
      });
}

Place Site::place() const {
  const std::lock_guard lock(told_mutex_);
  return place_;
}

void Site::NotReady(const std::string& problem, const std::string& log_detail) {
  const std::lock_guard lock(told_mutex_);
  if (problem + log_detail != logged_) LogWarning(kRoom, problem + log_detail);
  logged_ = problem + log_detail;
  problem_ = problem;
}

}  // namespace drover::web
