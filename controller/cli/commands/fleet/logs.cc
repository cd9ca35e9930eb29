#include <vector>

#include "common/base/words.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/commands/fleet/place.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

struct LogArgs {
  std::string service;
  uint32_t tail = 100;
  bool follow = false;
};

Exit RunLogs(Session& session, const LogArgs& args) {
  const std::optional<Place> place = ParsePlace(args.service);
  if (!place) {
    return session.Fail("`" + args.service +
                        "`: expected HOST/PROJECT/SERVICE, for example h1/search/opensearch; "
                        "drover host show HOST lists them");
  }
  v1::TailLogRequest request;
  request.set_host(place->host);
  request.set_project(place->project);
  request.set_service(place->service);
  request.set_lines(args.tail);
  request.set_follow(args.follow);
  grpc::ClientContext context;
  const Millis limit = args.follow ? Millis(std::chrono::hours(24 * 365)) : kCallTimeout;
  context.set_deadline(std::chrono::system_clock::now() +
                       session.options().timeout.value_or(limit));
  const auto reader = session.connection().fleet().TailLog(&context, request);
  const bool terminal = session.env().out_is_terminal;
  v1::TailLogResponse response;
  while (reader->Read(&response)) {
    if (response.gap()) session.Say("(lines omitted)", Tone::kWarn);
    for (const std::string& line : response.lines()) {
      // A pipe gets the bytes as they are; a terminal must not be driven by a container.
      *session.env().out << (terminal ? Sanitize(line) : line) << "\n";
    }
    session.env().out->flush();
  }
  const grpc::Status status = reader->Finish();
  if (args.follow && session.options().timeout &&
      status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) {
    return Exit::kWatchEnded;
  }
  return status.ok() ? Exit::kOk : session.Fail(status);
}

}  // namespace

void AddLogs(ArgParser& app, Command& selected) {
  auto args = std::make_shared<LogArgs>();
  ArgParser* sub = app.add_subcommand("logs", "Print a service's container log");
  AddName(sub, "service", args->service, "SERVICE", "HOST/PROJECT/SERVICE");
  sub->add_option("-n,--tail", args->tail,
                  "Number of lines to show from the end of the log (default 100)")
      ->InRange(1, 1000)
      ->type_name("N");
  sub->add_flag("-f,--follow", args->follow, "Keep printing new lines");
  OnRun(sub, selected, args, &RunLogs);
}

}  // namespace drover::cli
