// An answer that comes from another thread, waited for.
#ifndef DROVER_CONTROLLER_JOBS_AWAIT_H_
#define DROVER_CONTROLLER_JOBS_AWAIT_H_

#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::jobs {

// Blocks until what is given to `ask` was called; DEADLINE_EXCEEDED after `limit`, which is above
// what the answer may take by itself: one that was dropped holds no worker for ever.
template <typename Answer>
StatusOr<Answer> Await(Millis limit,
                       const std::function<void(std::function<void(StatusOr<Answer>)>)>& ask) {
  const auto promise = std::make_shared<std::promise<StatusOr<Answer>>>();
  auto future = promise->get_future();
  ask([promise](StatusOr<Answer> answer) { promise->set_value(std::move(answer)); });
  if (future.wait_for(limit) == std::future_status::ready) return future.get();
  return DeadlineExceeded("the host gave no answer");
}

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_AWAIT_H_
