#include "controller/cli/commands/commands.h"
#include "controller/cli/watch/watch_output.h"

namespace drover::cli {
namespace {

constexpr uint32_t kPage = 1000;

struct EventArgs {
  std::string rollout;
  uint64_t since = 0;
  bool follow = false;
};

class EventPrinter {
 public:
  EventPrinter(Session& session, const EventArgs& args) : session_(session), args_(args) {}

  Exit Run() {
    const Format format = session_.options().format;
    const bool lines = format == Format::kTable || format == Format::kNdjson;
    if (args_.follow && !lines) {
      return session_.Fail("--follow prints a stream: use -o ndjson, or omit -o");
    }
    v1::ListEventsResponse all;
    cursor_ = args_.since;
    while (true) {
      v1::ListEventsRequest request;
      request.set_rollout_id(args_.rollout);
      request.set_since_sequence(cursor_);
      request.set_page_size(kPage);
      v1::ListEventsResponse page;
      const grpc::Status status = session_.Call(session_.connection().events(),
                                                &v1::EventService::Stub::ListEvents, request, page);
      if (!status.ok()) return session_.Fail(status);
      if (lines) {
        for (const v1::Event& event : page.events()) Print(event);
      } else {
        all.mutable_events()->MergeFrom(page.events());
      }
      const uint64_t next = std::max(cursor_, page.next_sequence());
      // A server that says there is more but does not go on would be asked for ever.
      const bool more = page.more() && next > cursor_;
      cursor_ = next;
      if (!more) break;
    }
    if (args_.follow) return Follow();
    all.set_next_sequence(cursor_);
    return lines ? Exit::kOk : session_.Show(all, {});
  }

 private:
  void Print(const v1::Event& event) { PrintEvent(session_, event, args_.rollout.empty()); }

  Exit Follow() {
    Following<v1::WatchEventsResponse> stream(session_, [this](grpc::ClientContext* context) {
      v1::WatchEventsRequest request;
      request.set_rollout_id(args_.rollout);
      request.set_since_sequence(cursor_);
      return session_.connection().events().WatchEvents(context, request);
    });
    const FollowEnd end = stream.Run([this](const v1::WatchEventsResponse& message) {
      // After a new connection the last ones may come again.
      if (message.event().sequence() > cursor_) {
        cursor_ = message.event().sequence();
        Print(message.event());
      }
      return false;
    });
    const Exit exit =
        end == FollowEnd::kFailed ? session_.Fail(stream.status()) : Exit::kWatchEnded;
    session_.Say("to continue from here: drover events --follow --since " +
                 std::to_string(cursor_) +
                 (args_.rollout.empty() ? "" : " --rollout " + args_.rollout));
    return exit;
  }

  Session& session_;
  const EventArgs& args_;
  uint64_t cursor_ = 0;
};

Exit RunEvents(Session& session, const EventArgs& args) {
  return EventPrinter(session, args).Run();
}

}  // namespace

void AddEvents(ArgParser& app, Command& selected) {
  auto args = std::make_shared<EventArgs>();
  ArgParser* sub = app.add_subcommand("events", "List events, oldest first");
  sub->add_option("--rollout", args->rollout, "Only events of this rollout")->type_name("ROLLOUT");
  sub->add_option("--since", args->since, "Only events after this sequence number")->type_name("N");
  sub->add_flag("-f,--follow", args->follow, "Keep printing new events");
  OnRun(sub, selected, args, &RunEvents);
}

}  // namespace drover::cli
