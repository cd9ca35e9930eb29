// Keeps the input of attention::Evaluate current, and schedules the health checks.
#ifndef DROVER_CONTROLLER_API_ATTENTION_MONITOR_H_
#define DROVER_CONTROLLER_API_ATTENTION_MONITOR_H_

#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "common/base/executor.h"
#include "controller/api/advice/next_steps.h"
#include "controller/api/control_server.h"
#include "controller/api/silent_hosts.h"
#include "controller/attention/evaluate.h"
#include "controller/jobs/cluster_looks.h"

namespace drover::api {

namespace pb = drover::control::v1;

// Thread safe. Calls read the store but never wait for a cluster. After the first one, their cost
// does not depend on the length of the history: events say what has to be read again.
class AttentionMonitor {
 public:
  // The parts outlive it.
  AttentionMonitor(const jobs::Parts& parts, fleet::OperatorAdmin& operators,
                   const ControlOptions& options);
  ~AttentionMonitor();
  AttentionMonitor(const AttentionMonitor&) = delete;
  AttentionMonitor& operator=(const AttentionMonitor&) = delete;

  // `looks` must pass its results to RecordHealth, and be shut down before this is destroyed.
  void StartHealthChecks(jobs::ClusterLooks& looks, Millis interval);
  void StopHealthChecks() { timer_.Stop(); }
  void RecordHealth(const jobs::ClusterToLookAt& cluster, const jobs::Look& seen);

  StatusOr<pb::GetAttentionResponse> List();
  using PatchFinder = std::function<std::optional<std::string>(const rollout::ClusterSpec&,
                                                               const std::string& version)>;
  StatusOr<std::string> Metrics(const PatchFinder& newest_patch = nullptr);
  // NOT_FOUND if there is no such item; FAILED_PRECONDITION if it is not dismissible.
  StatusOr<pb::AttentionItem> Dismiss(const std::string& subject, const std::string& by);
  Status Report(const std::string& notifier, const pb::ReportNotifierRequest& report);

 private:
  struct Changes {
    std::set<std::string> clusters, campaigns;
    bool affects_health = false;
  };

  void OnRecord(const store::StoredRecord& stored);
  void RunDueChecks(jobs::ClusterLooks& looks);

  // These require mutex_.
  StatusOr<attention::Result> Evaluate();
  Status Load();
  Status ReadChanges();
  Status ReadClusters();
  void Advise(attention::Cluster* cluster);
  Status ReadRollouts(const std::string& name, attention::Cluster* cluster);
  Status ReadCampaign(const std::string& id);
  void KeepCampaign(const campaign::Campaign& campaign);
  void ReadInfrastructure();
  Status Store(store::AttentionSet set, const std::set<std::string>& add,
               const std::set<std::string>& remove);

  const jobs::Parts& parts_;
  fleet::OperatorAdmin& operators_;
  driver::Campaigns* const campaigns_;  // may be null
  store::AttentionStore* const store_;  // may be null

  std::mutex mutex_;
  std::map<std::string, RecordedSteps> recorded_steps_;  // by cluster
  attention::State state_;
  bool loaded_ = false;
  std::optional<driver::SubscriptionId> subscription_;

  // Taken after mutex_, and on the driver's thread.
  std::mutex changes_mutex_;
  Changes changes_;
  std::set<std::string> checking_;

  SilentHosts silent_hosts_;
  Executor timer_;  // last: its task uses the other members
};

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_ATTENTION_MONITOR_H_
