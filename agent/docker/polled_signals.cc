#include "agent/docker/polled_signals.h"

#include <csignal>
#include <thread>
#include <utility>

namespace drover::agent {
namespace {

class PolledSignals final : public EventStream {
 public:
  PolledSignals(Engine* engine, std::string id) : engine_(engine), id_(std::move(id)) {}

  StatusOr<EngineEvent> Next(Millis timeout) override {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, engine_->InspectContainer(id_));
    if (container.state == "exited") {
      const bool killed = container.exit_code == 128 + SIGKILL && !container.oom_killed;
      if (killed && last_ != SIGKILL) return Signal(SIGKILL);
      return EngineEvent{"container", "die", id_, {}, container.finished_at};
    }
    if (container.stopping && last_ == 0) return Signal(SIGTERM);
    std::this_thread::sleep_for(timeout);
    return DeadlineExceeded("The container got no signal");
  }

 private:
  EngineEvent Signal(int number) {
    last_ = number;
    return {"container", "kill", id_, {{"signal", std::to_string(number)}}, SystemClock().Now()};
  }

  Engine* const engine_;
  const std::string id_;
  int last_ = 0;
};

}  // namespace

std::unique_ptr<EventStream> PollStopSignals(Engine* engine, const std::string& id) {
  return std::make_unique<PolledSignals>(engine, id);
}

}  // namespace drover::agent
