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
  // `engine` and `verb` outlive this. The trial times out at `until`.
  TrialWatch(Engine* engine, std::string proc, const v1::TrialStart& verb, SteadyTime until)
      : engine_(engine), proc_(std::move(proc)), verb_(verb), until_(until) {}

  // No value while the trial goes on.
  std::optional<v1::TrialRun> Check(const ContainerDetail& container, SteadyTime now);

 private:
  Engine* const engine_;
  const std::string proc_;
  const v1::TrialStart& verb_;
  const SteadyTime until_;
  std::optional<SteadyTime> fatal_at_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIAL_WATCH_H_
