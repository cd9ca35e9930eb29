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
std::future<StatusOr<T>> AskAgent(const Ask& ask) {
  const auto promise = std::make_shared<std::promise<StatusOr<T>>>();
  std::future<StatusOr<T>> future = promise->get_future();
  ask([promise](StatusOr<T> answer) { promise->set_value(std::move(answer)); });
  return future;
}

template <typename T, typename Ask>
StatusOr<T> AwaitAgent(const Ask& ask) {
  return AskAgent<T>(ask).get();
}

// Fails with DEADLINE_EXCEEDED after `limit`, which must exceed the query's own timeout.
template <typename T, typename Ask>
StatusOr<T> AwaitAgent(Millis limit, const Ask& ask) {
  std::future<StatusOr<T>> future = AskAgent<T>(ask);
  if (future.wait_for(limit) == std::future_status::ready) return future.get();
  return DeadlineExceeded("the host gave no answer");
}

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_AWAIT_AGENT_H_
