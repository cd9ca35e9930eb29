// What an observation fetches. The driver and the simulator both follow it.
#ifndef DROVER_CONTROLLER_ROLLOUT_OBSERVE_OPTIONS_H_
#define DROVER_CONTROLLER_ROLLOUT_OBSERVE_OPTIONS_H_

#include <optional>
#include <string>
#include <vector>
#include "controller/model/version.h"
#include "controller/rollout/rollout.h"

namespace drover::rollout {

struct SnapshotName {
  std::string repository, snapshot;  // empty: none
  RepositoryView stored = {};        // of a rollback: the registration for the new cluster
};

struct ObserveOptions {
  bool hosts = true;         // resolve the members' projects afresh
  bool repository = true;    // look at the repository and have the nodes verify it
  bool gate = false;         // of the cluster only what gates read
  bool settled = false;      // give shards that begin or move a few seconds to come to rest
  bool reconnected = false;  // right after the controller's start, give agents a moment to connect
  bool explanation = false;  // ask for ClusterObservation::explanation and security_upgrade
  bool images = false;       // look into the new image, where a host has it, and at processes
  bool inspection = false;   // World::inspection
  bool preflight = false;    // compare each container with the one that Compose would create
  bool operations = false;   // ask for IndexView::operations
  // Where it has a target, the hosts are asked whether their policy allows it.
  PlanRequest request = {};
  // Register the repository where it is missing and the spec says how; taken away again where the
  // verification fails.
  bool register_repository = false;
  SnapshotName way_back = {};  // of World::way_back
  ClusterIdentity identity = {};
  bool inventory = false;  // World::contents, and World::hosts as last reported
  bool count = false;      // with it: refresh the indexes and count their documents
  // Of a rollback: the hosts are asked about the `to_image` of each of these.
  std::vector<PlannedMember> returning = {};
  bool snapshot_base = false;  // with `repository`: World::snapshot_base
  // The oldest version in the cluster, if the caller knows it: then the hosts are asked while the
  // cluster is, and not after it.
  std::optional<Version> version = std::nullopt;
  std::string home = {};       // with `version`: the nodes' path.home
  std::string backup = {};     // with `returning`: the name of the data that they get back
  bool data_versions = false;  // with `hosts`: ServiceView::node
  // Nodes that will not be recreated again, so `preflight` leaves them out.
  std::vector<MemberSpec> finished = {};
  bool routing = false;  // ClusterContents::routing

  bool ComparesNode(const std::string& host, const std::string& project,
                    const std::string& service) const;
};

ObserveOptions OptionsFor(const ObserveWorld& observe, const Rollout& rollout);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_OBSERVE_OPTIONS_H_
