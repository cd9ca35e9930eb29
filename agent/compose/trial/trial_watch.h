// Decides when a trial container has started or failed.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIAL_WATCH_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIAL_WATCH_H_

#include <optional>
#include <string>
#include <utility>

#include "agent/docker/engine.h"
#include "drover/agent/v1/operation.pb.h"

namespace drover::agent {

class TrialWatch {
 public:
  // `engine` and `verb` outlive this. The trial times out at `until`. `closed_port` is 0 unless the
  // node starts closed.
  TrialWatch(Engine* engine, std::string proc, const v1::TrialStart& verb, SteadyTime until,
             uint16_t closed_port = 0)
      : engine_(engine),
        proc_(std::move(proc)),
        verb_(verb),
        until_(until),
        closed_port_(closed_port) {}

  // No value while the trial goes on.
  std::optional<v1::TrialRun> Check(const ContainerDetail& container, SteadyTime now);

 private:
  Engine* const engine_;
  const std::string proc_;
  const v1::TrialStart& verb_;
  const SteadyTime until_;
  const uint16_t closed_port_;
  std::optional<SteadyTime> fatal_at_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_WATCH_H_
