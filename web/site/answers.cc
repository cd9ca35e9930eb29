#include "web/site/answers.h"

#include <utility>

#include "web/server/pages.h"

namespace drover::web {

void Send(const Way& answer, Response response) {
  AddSafetyHeaders(&response);
  answer->Send(std::move(response));
}

void SendJson(const Way& answer, std::string json, std::vector<Header> headers) {
  headers.push_back({"Cache-Control", "no-store"});
  Send(answer, {200, "application/json", std::move(json), std::move(headers)});
}

void SendProblem(const Way& answer, const Problem& problem, std::vector<Header> headers) {
  headers.push_back({"Cache-Control", "no-store"});
  if (problem.status == 401) headers.push_back({"WWW-Authenticate", "Bearer"});
  Send(answer, {problem.status, "application/json", problem.json, std::move(headers)});
}

void SendProblem(const Way& answer, const Status& status) {
  SendProblem(answer, ToProblem(status));
}

void RefuseMethod(const Way& answer, const std::string& allowed) {
  Problem problem = ToProblem(InvalidArgument("method not allowed: use " + allowed));
  problem.status = 405;
  SendProblem(answer, problem, {{"Allow", allowed}});
}

Problem OfController(const Controller& controller, const grpc::Status& status) {
  if (status.error_code() == grpc::StatusCode::UNAVAILABLE && !controller.IsUp()) {
    return ToProblem(Unavailable(kControllerUnreachable));
  }
  if (status.error_message() == "Deadline Exceeded")
    return ToProblem(grpc::Status(status.error_code(), "the controller has not answered in time"));
  if (status.error_code() != grpc::StatusCode::UNAUTHENTICATED) return ToProblem(status);
  // A 401 would have people sign in again and again.
  return ToProblem(Unavailable("the controller does not accept the certificate of drover-web: " +
                               status.error_message()));
}

// Another site can make a browser send a form here, but neither of these headers without asking
// first, and nobody answers that.
Status CheckPost(const Request& request) {
  if (!request.Get("content-type").starts_with("application/json")) {
    return InvalidArgument("POST needs the header content-type: application/json");
  }
  if (request.Get("drover-request") != "1") {
    return InvalidArgument("POST needs the header drover-request: 1");
  }
  return OkStatus();
}

Visitor VisitorOf(const Request& request) {
  return {request.peer, [&request](std::string_view name) { return request.Get(name); },
          [&request](std::string_view name) { return request.GetList(name); }};
}

}  // namespace drover::web
