// Answers that every path gives alike.
#ifndef DROVER_WEB_SITE_ANSWERS_H_
#define DROVER_WEB_SITE_ANSWERS_H_

#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "web/bridge/controller.h"
#include "web/bridge/json.h"
#include "web/server/http.h"
#include "web/signin/door.h"

namespace drover::web {

inline constexpr char kControllerUnreachable[] =
    "the controller is unreachable: check that drover-controller is running and that the "
    "certificate of drover-web is valid";

using Way = std::shared_ptr<Answer>;

void Send(const Way& answer, Response response);
void SendJson(const Way& answer, std::string json, std::vector<Header> headers = {});
void SendProblem(const Way& answer, const Problem& problem, std::vector<Header> headers = {});
void SendProblem(const Way& answer, const Status& status);
void RefuseMethod(const Way& answer, const std::string& allowed);

// What the controller said, as the one who asks should see it.
Problem OfController(const Controller& controller, const grpc::Status& status);

// INVALID_ARGUMENT without the headers that another site can't send.
Status CheckPost(const Request& request);

// Valid as long as the request.
Visitor VisitorOf(const Request& request);

}  // namespace drover::web

#endif  // DROVER_WEB_SITE_ANSWERS_H_
