// Deletes plans that were never started and, if configured, old rollouts and campaigns.
#ifndef DROVER_CONTROLLER_DRIVER_RETENTION_H_
#define DROVER_CONTROLLER_DRIVER_RETENTION_H_

#include <atomic>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/executor.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/campaign_store.h"
#include "controller/store/rollout_store.h"

namespace drover::driver {

struct RetentionPolicy {
  Millis plans{};
  std::optional<Millis> rollouts = std::nullopt;  // and campaigns; unset: keep all
};

// docs/how-to/controller.md lists what is kept regardless of its age.
class Retention {
 public:
  // The stores and the clock must outlive this object.
  Retention(store::RolloutStore& rollouts, store::CampaignStore& campaigns, Clock& clock,
            RetentionPolicy policy)
      : rollouts_(rollouts), campaigns_(campaigns), clock_(clock), policy_(policy) {}
  ~Retention() { stopping_ = true; }

  // Sweeps after `delay` and then every hour, on a thread of its own.
  void Start(Millis delay = Millis(0));
  Status Sweep();

 private:
  // Returns the IDs of the plans and rollouts that the remaining campaigns need.
  StatusOr<std::set<std::string>> SweepCampaigns(Time now);
  Status SweepRollouts(Time cutoff, std::set<std::string> needed);
  Status Remove(store::EntryKind kind, const std::vector<std::string>& ids,
                const std::string& what);

  store::RolloutStore& rollouts_;
  store::CampaignStore& campaigns_;
  Clock& clock_;
  const RetentionPolicy policy_;
  std::atomic<bool> stopping_{false};
  Executor thread_;  // last: its task uses the other members
};

}  // namespace drover::driver

#endif  // DROVER_CONTROLLER_DRIVER_RETENTION_H_
