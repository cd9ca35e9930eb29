// The facts from which Evaluate decides what needs attention.
#ifndef DROVER_CONTROLLER_ATTENTION_STATE_H_
#define DROVER_CONTROLLER_ATTENTION_STATE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/model/cluster_spec.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/versions/file_downgrade.h"
#include "controller/rollout/planning/world/world.h"
#include "drover/control/v1/attention.pb.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/cluster.pb.h"
#include "drover/control/v1/fleet.pb.h"
#include "drover/control/v1/rollout.pb.h"

namespace drover::attention {

namespace pb = drover::control::v1;

// A node whose verdict is not "serving".
struct AilingNode {
  pb::MemberRef member;
  pb::NodeHealth health;
  Time since{};
};

// The result of a cluster's latest health check.
struct Sample {
  Time at{};
  std::string health, version, error;
  pb::AccessFault access_fault = pb::ACCESS_FAULT_UNSPECIFIED;  // of `error`
  bool needs_credentials = false;
  std::multiset<std::string> nodes;
  std::optional<pb::ClusterVerdict> verdict;  // a service has none
  std::vector<AilingNode> ailing;
  pb::AttentionKind fault = pb::ATTENTION_KIND_UNSPECIFIED;
  Time since{};                 // of the first check in a row with this result
  bool during_rollout = false;  // the fault began while a rollout was restarting nodes
  // Independent of `fault`. Kept while the cluster does not list its nodes.
  std::vector<std::string> unlisted;
  Time unlisted_since{};
  // Independent of `fault`. Kept while the cluster does not say.
  std::string write_blocks;
  Time write_blocks_since{};
  std::optional<pb::NodeCertificate> expiring_certificate;  // kept while a node is missing
  std::optional<Time> client_certificate_ends;              // if that is soon
  bool refuses_password = false, certificate_is_not_admin = false;
};

struct FillingDisk {
  std::string node;
  double used_percent = 0;
  std::string flood_stage;
  pb::Leftover oldest;  // of that node
};

struct Cluster {
  std::string file;
  rollout::ClusterSpec spec;
  std::string file_error;  // if set, `spec` is empty
  Time known_since{};
  std::optional<Sample> sample;
  // The newest rollout first, then any older one that is still open.
  std::vector<pb::Rollout> rollouts;
  // Every item about its nodes or its newest rollout recommends these.
  google::protobuf::RepeatedPtrField<pb::Action> next_steps;
  std::map<std::string, std::string>
      lost_hosts;         // → what its running rollout advises; may be empty
  std::string filled_at;  // the last rollout that has counted the documents, if it has found any
  bool is_empty = false;  // at a later health check
  // Not while a rollback or a revert runs.
  std::optional<rollout::UnfinishedRestore> unfinished_restore;
  std::vector<rollout::UnkeptWrites> unkept_writes;  // likewise
  bool is_request_refused = false;                   // the newest rollout waits to send it again
  bool holds_writes = false;      // the newest rollout has yet to let clients create indexes again
  bool needs_repair = false;      // a node is down, and no rollout is going to start it
  bool downtime_planned = false;  // by the newest rollout
  Millis expected_downtime{};     // by its plan
  std::optional<std::string> newest_patch;  // as in pb::Cluster
  std::set<std::string> tried_versions;     // the targets of its rollouts
  // The newest patch release that has failed on it or was rolled back, and by which rollout.
  std::string rejected_patch, rejected_by;
  std::optional<FillingDisk> filling_disk;
  Time disks_read_at{};
  // The rollout whose aliases and data streams take writes again, after its problems with them.
  std::string writable_after;
  // At the last health check that saw a version.
  std::string file_downgrade;  // of one of its nodes, in words; empty if there is none
  std::vector<rollout::FileAhead> files_ahead;
  std::vector<rollout::DashboardsMismatch> dashboards;
  std::vector<rollout::DashboardsFault> dashboards_faults;
};

struct Campaign {
  pb::Campaign view;  // with its clusters
  Time changed_at{};  // of its last event
};

struct Host {
  std::string name;
  bool connected = false, cordoned = false;
  std::string engine_error;
  Time last_seen{}, certificate_expires{};
};

struct Operator {
  std::string name;
  Time issued{}, expires{};
};

struct Notifier {
  std::optional<Time> reported_at;  // not set: not since the controller started
  pb::ReportNotifierRequest report;
  bool locked_out = false;  // its certificate was revoked or has expired
};

struct State {
  Time now{}, started_at{};
  Millis health_interval{30'000};
  std::string controller_problem;
  bool database_failing = false;  // that is its cause
  std::vector<pb::ControllerStatus> controllers;
  std::optional<Time> ca_expires;
  std::map<std::string, Cluster> clusters;    // by name
  std::map<std::string, Campaign> campaigns;  // by ID
  std::vector<Host> hosts;                    // without revoked ones
  std::map<std::string, Time> silent_hosts;   // connected, but without an answer since then
  std::vector<Operator> operators;            // without revoked ones
  std::map<std::string, Notifier> notifiers;  // by name
  std::set<std::string> closed;               // keys of problems that are permanently over
};

}  // namespace drover::attention

#endif  // DROVER_CONTROLLER_ATTENTION_STATE_H_
