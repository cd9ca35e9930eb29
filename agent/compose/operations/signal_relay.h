// Watches the signals of a stop, and passes them on where an image does not (opensearch.md 1.4
// "SIGTERM").
#ifndef DROVER_AGENT_COMPOSE_OPERATIONS_SIGNAL_RELAY_H_
#define DROVER_AGENT_COMPOSE_OPERATIONS_SIGNAL_RELAY_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "agent/docker/engine.h"

namespace drover::agent {

// The signals that the Engine sent to a container. Of the past it tells only its last few hundred
// events, which a host with many health checks fills within a long stop.
struct SentSignals {
  std::optional<Time> first;
  bool killed = false;
};

bool IsKill(const EngineEvent& event);

// While Compose stops a container: as soon as the Engine has signalled its main process, each
// process named `process` that is not the main one gets SIGTERM as well. A shell as the main
// process keeps the signal to itself, and the Engine would kill the container when the time is
// over. It comes after the Engine's signal and not before: a container that ends without one is
// started again by its restart policy.
class SignalRelay {
 public:
  using Terminate = std::function<Status(int64_t pid, const std::function<bool()>& is_still_it)>;

  // Begins at once, on a thread of its own. `engine` outlives this. With an empty `process` it only
  // watches.
  SignalRelay(Engine* engine, std::string container, std::string process, Terminate terminate);
  ~SignalRelay();
  SignalRelay(const SignalRelay&) = delete;
  SignalRelay& operator=(const SignalRelay&) = delete;

  // Ends the watch, which takes no longer than a call of the Engine, and says what was passed on to
  // whom, or why it could not be; empty where there was nothing to pass on.
  std::string Finish();
  // Once it has finished.
  const SentSignals& sent() const { return sent_; }

 private:
  void Watch();
  void PassOn();

  Engine* const engine_;
  const std::string container_, process_;
  const Terminate terminate_;
  std::unique_ptr<EventStream> events_;
  std::string said_;  // both of the thread, until it is joined
  SentSignals sent_;
  std::atomic<bool> done_{false};
  std::thread thread_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_OPERATIONS_SIGNAL_RELAY_H_
