#include "web/site/relay.h"

#include <utility>

#include "web/bridge/json.h"
#include "web/site/answers.h"

namespace drover::web {
namespace {

struct Line {
  const Call* call = nullptr;
  std::function<std::string()> ends_with;
  std::shared_ptr<EventStream> stream;
  std::shared_ptr<Reading> reading;
  std::shared_ptr<void> seat;
  std::shared_ptr<EventTexts> texts;
};

void PassOn(const std::shared_ptr<Line>& line, const std::string& bytes) {
  if (const std::string last = line->ends_with(); !last.empty()) return line->stream->End(last);
  line->stream->Send(line->texts->Of(*line->call, bytes), [line] { line->reading->Next(); });
}

}  // namespace

std::string ErrorEvent(const std::string& problem) { return EventText("", "error", problem); }

void Relay(const Controller& controller, SharedReadings& readings, RelayRequest request,
           Answer& answer) {
  const auto line = std::make_shared<Line>();
  line->call = request.call;
  line->ends_with = request.ends_with;
  line->seat = std::move(request.seat);
  line->texts = std::move(request.texts);
  // Runs on this thread, thus after what is below.
  const auto closed = [line] { line->reading->Cancel(); };
  line->stream = answer.Begin({std::move(request.ends_with), closed});
  Reader reader;
  reader.message = [line](const std::string& bytes) { PassOn(line, bytes); };
  reader.ended = [line, &controller](const grpc::Status& status) {
    line->stream->End(status.ok() ? EventText("", "end", "{}")
                                  : ErrorEvent(OfController(controller, status).json));
  };
  line->reading = readings.Read(*request.call, request.request, request.as, std::move(reader));
  line->reading->Next();
}

}  // namespace drover::web
