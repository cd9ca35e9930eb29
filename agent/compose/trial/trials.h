// The TrialStart operation. See docs/adr/2026-12-27-trial-starts.md.
#ifndef DROVER_AGENT_COMPOSE_TRIAL_TRIALS_H_
#define DROVER_AGENT_COMPOSE_TRIAL_TRIALS_H_

#include <mutex>
#include <string>
#include <utility>

#include "agent/compose/containers/guarded_compose.h"
#include "agent/compose/operations/job.h"
#include "agent/compose/operations/retained_data.h"
#include "agent/compose/trial/trial_mounts.h"

namespace drover::agent {

// Its value is the agent's state directory, because several agents can share an Engine.
inline constexpr char kTrialLabel[] = "drover.trial";

// One trial runs at a time, since each takes the memory that it finds available. Thread safe.
class Trials {
 public:
  struct Parts {
    Engine* engine = nullptr;
    ProjectCatalog* catalog = nullptr;
    GuardedCompose* guarded = nullptr;
    PolicyFile* policy = nullptr;
    RetainedData* retained = nullptr;
    std::string state_dir;
    std::string proc;
  };

  explicit Trials(Parts parts) : parts_(std::move(parts)) {}

  StatusOr<v1::OperationEnd> Run(const Job& job, const Prepared& prepared);

  // Removes what an earlier agent, or a failed cleanup, has left. Call it every few seconds.
  void RemoveLeftovers();

  // Of the service in the job's TrialStart: what Compose would create, and what is there.
  StatusOr<ContainerPreview> NextDefinition(const Job& job, const Prepared& prepared,
                                            const std::string& image_id);
  StatusOr<ContainerPreview> RunningDefinition(const Job& job, const Prepared& prepared,
                                               const ContainerDetail& current);

 private:
  // With `to_close`, the service's present container, the node starts closed.
  StatusOr<v1::TrialRun> Try(const Job& job, const ContainerPreview& definition,
                             const std::string& image_id, const TrialData& data,
                             const std::optional<ContainerDetail>& to_close = std::nullopt);
  StatusOr<v1::TrialRun> Watch(const Job& job, const std::string& id, uint16_t closed_port);
  Status Clear();

  const Parts parts_;
  std::timed_mutex turn_;
  bool is_clear_ = false;  // guarded by turn_
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_TRIAL_TRIALS_H_
