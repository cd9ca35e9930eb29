#ifndef DROVER_CONTROLLER_API_EVENT_SERVICE_H_
#define DROVER_CONTROLLER_API_EVENT_SERVICE_H_

#include "controller/api/convert/convert.h"
#include "controller/api/server/service.h"
#include "controller/jobs/parts.h"
#include "drover/control/v1/event.pb.h"

namespace drover::api {

class EventService final : public Service {
 public:
  explicit EventService(const jobs::Parts& parts) : parts_(parts) {}

  Handler ListEvents();
  Handler WatchEvents();

 private:
  const jobs::Parts& parts_;
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_EVENT_SERVICE_H_
