// What Drover has observed of a cluster and its hosts.
#ifndef DROVER_CONTROLLER_ROLLOUT_PLANNING_WORLD_WORLD_H_
#define DROVER_CONTROLLER_ROLLOUT_PLANNING_WORLD_WORLD_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/model/observation.h"
#include "controller/model/operation.h"
#include "controller/rollout/planning/drain_request.h"
#include "controller/rollout/planning/inventory.h"
#include "controller/rollout/planning/unkept_writes.h"

namespace drover::rollout {

// A time in which rollouts of a cluster may begin.
struct OpenTime {
  Time from{}, until{};
  std::string opens, closes;  // for people: "Sat 2026-12-26 22:00 (Europe/Berlin)"
  bool operator==(const OpenTime&) const = default;
};

// What the windows of a cluster file come to, worked out where there are clocks and time zones.
struct OpenTimes {
  std::vector<OpenTime> times = {};  // one that is open now and those to come, in order and apart
  std::string error = {};            // why they are not known; empty: they are
};

// A rollback that has started the nodes on empty volumes, and has not restored the snapshot.
struct UnfinishedRestore {
  std::string rollback, upgrade;  // their IDs
  bool has_ended = false;
  bool has_some_data = false;
};

// Everything that was observed for a plan or a check, at one time.
struct World {
  Time at{};
  ClusterObservation cluster;
  std::string
      cluster_error;  // set where the cluster could not be observed; then `cluster` is empty
  AccessFault cluster_fault = AccessFault::kOther;  // of `cluster_error`
  std::vector<HostView> hosts;
  // Project configurations resolved afresh: (host, project) → view or why not.
  std::map<std::pair<std::string, std::string>, ProjectView> projects;
  RepositoryView repository;
  // Where the look is for a plan: those that searchable snapshots of the cluster live in.
  std::vector<RepositoryView> repositories_in_use = {};
  // Where the request adopts: the newest finished snapshot that a rollout of this cluster took.
  std::optional<SnapshotView> adoptable;
  std::string adoptable_error = {};  // why that could not be found out; empty: it could
  Inspection inspection;             // where the look is for checks
  // Where the request goes back to cold copies: "HOST/PROJECT/SERVICE NAME" of each that its host
  // keeps, of the hosts that said so. Data that a rollback retained is listed in the same way.
  std::set<std::string> cold_copies, hosts_with_copies_told;
  // Where the request goes back to a snapshot: that one, with an empty state where it is gone;
  // nothing where it was not looked for or could not be asked for, and then why.
  std::optional<SnapshotView> way_back = std::nullopt;
  std::string way_back_error = {};
  bool way_back_unregistered = false;  // the cluster answers and does not know its repository
  // What the cluster says to the requests that would restore `way_back`, or before an upgrade to
  // a registration of `repository` with its visible settings; nothing if it was not asked.
  std::optional<Status> restore_validation = std::nullopt;
  std::vector<std::string> rolled_over = {};  // data streams, while `way_back` was taken
  // If the observation is for checks, and no operator has dismissed it.
  std::optional<UnfinishedRestore> unfinished_restore = std::nullopt;
  std::vector<UnkeptWrites> unkept_writes = {};  // only for a plan
  // A rollout of the cluster that has not ended, beside the one that looks; empty: none.
  std::string other_rollout;
  bool other_works = false;       // it is not paused: what is seen of the cluster may be its work
  std::string other_drains = {};  // the host that it drains, if any
  // Nodes that a failed `verify` hook of an ended rollout keeps drained → their hosts.
  std::map<std::string, std::string> unverified_nodes = {};
  // Of the certificate that Drover shows to the cluster; nothing where it shows none.
  std::optional<Time> client_certificate_ends;
  // Hosts on which a rollout of another cluster has members down now → "rollout 7f3c9a1e of logs".
  std::map<std::string, std::string> busy_hosts = {};
  DrainPeers drain = {};                         // if the rollout drains a host
  OpenTimes open = {};                           // of the cluster's windows, where it has some
  ClusterContents contents = {};                 // if an inventory is to be taken
  std::vector<PermissionView> permissions = {};  // of Drover's user, if the look is for checks
  std::optional<SnapshotBase> snapshot_base = std::nullopt;  // if the observation is for a plan
  // The cluster file as it is applied now, which may differ from a plan's. `open` follows it.
  std::optional<ClusterSpec> applied_file = std::nullopt;
  ContainerReports reports = {};  // of the nodes, in every observation

  [[nodiscard]] const HostView* Host(const std::string& name) const;
  [[nodiscard]] const ProjectView* Project(const std::string& host,
                                           const std::string& project) const;
  [[nodiscard]] const ServiceView* Service(const std::string& host, const std::string& project,
                                           const std::string& service) const;
  // As these two, or else as the host has last reported it.
  [[nodiscard]] const ProjectView* KnownProject(const std::string& host,
                                                const std::string& project) const;
  template <typename Place>
  [[nodiscard]] const ServiceView* KnownService(const Place& place) const {
    const ProjectView* project = KnownProject(place.host, place.project);
    return project == nullptr ? nullptr : project->Service(place.service);
  }
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_PLANNING_WORLD_WORLD_H_
