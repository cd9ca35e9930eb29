// A stream of the controller's, passed on as server-sent events.
#ifndef DROVER_WEB_SITE_RELAY_H_
#define DROVER_WEB_SITE_RELAY_H_

#include <functional>
#include <memory>
#include <string>

#include "web/server/http.h"
#include "web/site/event_texts.h"
#include "web/site/shared_reading.h"

namespace drover::web {

struct RelayRequest {
  const Call* call = nullptr;
  std::string request;  // the call's, as bytes
  std::string as;       // whom it is for
  // As StreamHooks has it; also asked before each message, on any thread.
  std::function<std::string()> ends_with;
  // Kept until the stream has ended.
  std::shared_ptr<void> seat;
  std::shared_ptr<EventTexts> texts;
};

// Begins the answer and ends it with `event: end`, or `event: error` where the controller says why.
// Called on the server's thread.
void Relay(const Controller& controller, SharedReadings& readings, RelayRequest request,
           Answer& answer);

// What ends a stream: the problem as JSON.
std::string ErrorEvent(const std::string& problem);

}  // namespace drover::web

#endif  // DROVER_WEB_SITE_RELAY_H_
