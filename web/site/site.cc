#include "web/site/site.h"

#include <utility>

#include "web/bridge/openapi.h"
#include "web/bridge/sequence.h"
#include "web/site/answers.h"
#include "web/site/relay.h"

namespace drover::web {
namespace {

constexpr std::string_view kApi = "/api/v1/";

StatusOr<std::string> ReadRequest(const Call& call, const Request& request) {
  if (request.method == "POST") return RequestFromJson(call, request.body);
  std::vector<std::pair<std::string, std::string>> values;
  for (Header& value : ParseQuery(request.query)) {
    values.emplace_back(std::move(value.name), std::move(value.value));
  }
  return RequestFromQuery(call, values);
}

}  // namespace

Site::Site(SiteOptions options, Controller& controller, Door& door, Sessions& sessions,
           const Pages& pages)
    : options_(std::move(options)),
      controller_(controller),
      door_(door),
      sessions_(sessions),
      pages_(pages),
      problem_(kControllerUnreachable) {}

void Site::Handle(const Request& request, std::shared_ptr<Answer> answer) {
  if (request.path.starts_with(kApi)) return HandleApi(request, answer);
  if (request.method != "GET") return RefuseMethod(answer, "GET");
  if (request.path == "/metrics") return Metrics(request, answer);
  if (request.path == "/healthz") return Health(answer);
  Send(answer, pages_.Get(request));
}

void Site::HandleApi(const Request& request, const Way& answer) {
  const std::string name = request.path.substr(kApi.size());
  const bool get = request.method == "GET";
  if (name == "openapi.json") {
    if (!get) return RefuseMethod(answer, "GET");
    // The default address contains the fleet's name, and only browsers resolve it.
    const bool configured = options_.url.find("FLEET") == std::string::npos;
    if (openapi_.empty()) openapi_ = MakeOpenApi(configured ? options_.url : "");
    return SendJson(answer, openapi_);
  }
  if (name == "me") {
    if (!get) return RefuseMethod(answer, "GET");
    const StatusOr<Person> person = Identify(request);
    return person.ok() ? Me(*person, {}, answer) : SendProblem(answer, person.status());
  }
  if (name == "sign-in" || name == "sign-out") {
    if (request.method != "POST") return RefuseMethod(answer, "POST");
    if (const Status status = CheckPost(request); !status.ok()) return SendProblem(answer, status);
    return name == "sign-in" ? SignIn(request, answer) : SignOut(request, answer);
  }
  const Call* const call = FindCall(name);
  if (call == nullptr) return SendProblem(answer, NotFound("unknown API call " + name));
  HandleCall(*call, request, answer);
}

void Site::HandleCall(const Call& call, const Request& request, const Way& answer) {
  const StatusOr<Person> person = Identify(request);
  if (!person.ok()) return SendProblem(answer, person.status());
  if (request.method == "POST") {
    if (const Status status = CheckPost(request); !status.ok()) return SendProblem(answer, status);
  } else if (request.method != "GET" || !call.reads) {
    return RefuseMethod(answer, call.reads ? "GET, POST" : "POST");
  }
  if (call.for_page_alone || !person->May(call.name)) {
    return SendProblem(answer, PermissionDenied(person->name + " may not call " + call.name));
  }
  const StatusOr<std::string> message = ReadRequest(call, request);
  if (!message.ok()) return SendProblem(answer, message.status());
  if (!call.streams()) {
    return controller_.Ask(
        call, *message, person->As(), options_.patience,
        [this, &call, answer](const grpc::Status& status, const std::string& bytes) {
          if (!status.ok()) return SendProblem(answer, OfController(controller_, status));
          const auto reply = NewMessage(*call.method->output_type());
          reply->ParseFromString(bytes);
          SendJson(answer, ToJson(*reply));
        });
  }
  StatusOr<std::shared_ptr<void>> seat = seats_.Take(person->As());
  if (!seat.ok()) return SendProblem(answer, seat.status());
  const auto ends_with = [this, cookie = person->cookie]() -> std::string {
    if (cookie.empty() || sessions_.IsOpen(cookie)) return "";
    return ErrorEvent(ToProblem(Unauthenticated("your session has expired")).json);
  };
  Relay(controller_, readings_,
        {&call, BeginAfter(call, *message, request.Get("last-event-id")), person->As(), ends_with,
         std::move(*seat), texts_},
        *answer);
}

void Site::Health(const Way& answer) const {
  const bool up = ready_ && !refused_ && controller_.IsUp();
  Response response;
  response.status = up ? 200 : 503;
  response.body = std::string(R"({"page":true,"controller":)") + (up ? "true}" : "false}");
  response.headers = {{"Cache-Control", "no-store"}};
  Send(answer, std::move(response));
}

}  // namespace drover::web
