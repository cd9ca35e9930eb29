// The controller's numbers: what its rollouts and its fleet do, for Prometheus.
#ifndef DROVER_CONTROLLER_METRICS_NUMBERS_H_
#define DROVER_CONTROLLER_METRICS_NUMBERS_H_

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/metrics/registry.h"
#include "controller/driver/coordinator.h"
#include "controller/fleet/fleet_admin.h"
#include "controller/store/cluster_store.h"
#include "controller/store/vitals.h"

namespace drover::metrics {

// Thread safe. No rollout's id, member, user, path or text is ever a label.
class Numbers {
 public:
  // Follows every record from now on, and takes the newest rollout of each cluster from the store.
  // The first five outlive the object.
  Numbers(driver::Coordinator& coordinator, fleet::FleetAdmin& fleet, store::ClusterStore& clusters,
          store::Vitals& database, Clock& clock, const std::string& version);
  ~Numbers();
  Numbers(const Numbers&) = delete;
  Numbers& operator=(const Numbers&) = delete;

  // The end of a call of the control services; `code` is gRPC's.
  void CountCall(const std::string& rpc, int code, Millis took);

  // In Prometheus' text format. Asks the coordinator for the rollouts that moved since the last
  // time, so it may wait for its loop; asks no cluster and no host, and looks at the database's
  // files once a minute at most.
  std::string Text();

 private:
  struct HostMetrics {
    explicit HostMetrics(Registry& registry);
    Metric &all, &connected, &cordoned, &disk, &certificate, &clock_offset;
  };
  struct RolloutMetrics {
    explicit RolloutMetrics(Registry& registry);
    Metric &state, &members, &started, &wait_since, &wait_until, &settings;
    Metric &ended, &state_seconds, &steps, &snapshots;
  };
  struct CallMetrics {
    explicit CallMetrics(Registry& registry);
    Metric &operations, &operation_seconds, &calls, &call_seconds;
  };
  struct DatabaseMetrics {
    explicit DatabaseMetrics(Registry& registry);
    Metric &commits, &size, &backup, &backups_since;
  };

  // The newest rollout of a cluster.
  struct Newest {
    std::string id, state;
    Time since{};        // until when its time in `state` is counted
    bool moved = false;  // since it was read
  };

  void OnRecord(const store::StoredRecord& stored);
  void AddCluster(const std::string& name);
  void RemoveCluster(const std::string& name);
  void CountTime(const std::string& cluster, Newest* newest, Time until);
  void ReadHosts();
  void ReadRollouts();
  void ReadDatabase();
  void ShowRollout(const rollout::Rollout& rollout);

  driver::Coordinator& coordinator_;
  fleet::FleetAdmin& fleet_;
  store::Vitals& database_;
  Clock& clock_;
  Registry registry_;
  HostMetrics hosts_;
  RolloutMetrics rollouts_;
  CallMetrics calls_;
  DatabaseMetrics stored_;

  std::mutex reading_mutex_;         // one Text at a time; taken before mutex_
  std::optional<Time> database_at_;  // when it was looked at last; guarded by reading_mutex_
  std::mutex mutex_;
  // All guarded by mutex_.
  std::map<std::string, Newest> newest_;  // by cluster
  std::vector<std::string> ended_;        // rollouts that are not counted yet
  std::set<std::string> clusters_;        // that have a counter for each ending
  std::set<std::string> removed_;         // clusters whose gauges are still there

  driver::SubscriptionId subscription_ = 0;
};

}  // namespace drover::metrics

#endif  // DROVER_CONTROLLER_METRICS_NUMBERS_H_
