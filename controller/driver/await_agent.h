// Waits for an agent's answer to a query.
#ifndef DROVER_CONTROLLER_DRIVER_AWAIT_AGENT_H_
#define DROVER_CONTROLLER_DRIVER_AWAIT_AGENT_H_

#include <future>
#include <memory>
#include <utility>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::driver {

inline constexpr Millis kListTagsTimeout{45'000};
inline constexpr Millis kPullAndReadTimeout{600'000};

// `ask` gets a callback, which the agents call exactly once.
template <typename T, typename Ask>
StatusOr<T> AwaitAgent(const Ask& ask) {
  const auto promise = std::make_shared<std::promise<StatusOr<T>>>();
  std::future<StatusOr<T>> future = promise->get_future();
  ask([promise](StatusOr<T> answer) { promise->set_value(std::move(answer)); });
  return future.get();
}

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_AWAIT_AGENT_H_
