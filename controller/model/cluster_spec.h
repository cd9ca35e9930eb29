// A cluster file as parsed (cli.md, "A cluster file"): names and paths, never a secret.
#ifndef DROVER_CONTROLLER_MODEL_CLUSTER_SPEC_H_
#define DROVER_CONTROLLER_MODEL_CLUSTER_SPEC_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace drover::rollout {

// In the name of an image: the version takes its place.
inline constexpr char kVersionMark[] = "{version}";

struct MemberSpec {
  std::string host, project, service;
  std::string node;  // OpenSearch node name; empty: found out
  bool operator==(const MemberSpec&) const = default;
};

struct CompanionSpec {
  std::string host, project, service;
  std::string image;  // with {version} in it
  bool operator==(const CompanionSpec&) const = default;
};

// What a file of `kind: service` says: its members are containers that form no cluster
// (docs/how-to/services.md).
struct ServiceSpec {
  std::string image;  // with {version} in it; empty: the tag in the Compose files is the version
  std::string url;    // with {host} in it; answers 200 where the member serves; empty: not asked
  Millis steady{30'000};  // how long a member serves before it counts
  // `data: none`: whatever a member has written may be read by an older image, or is not missed.
  bool no_data = false;
  bool operator==(const ServiceSpec&) const = default;
};

struct RepositorySpec {
  std::string repository;
  // Empty: the repository must exist already. Else it is registered where it is missing.
  std::string type;
  std::map<std::string, std::string> settings;  // passed through: location, bucket, base_path, …
  // An upgrade's snapshot goes where all others go, and not into a repository of its own below this
  // one (own_repository.h).
  bool shared_folder = false;
  bool auto_folder = false;  // the versions decide that: SharesRepository
  bool is_optional = false;  // if it is unusable, a full-cluster restart does without it
  bool operator==(const RepositorySpec&) const = default;
};

struct TlsSpec {
  std::string ca;                              // path; empty: the system's
  std::string client_certificate, client_key;  // paths
  // The name that the nodes' certificates are verified against; empty: the endpoint's host.
  // Through the agents it may contain {host}, {service} and {node}.
  std::string server_name = {};
  // `trust: agent`: a node's certificate is not verified if the connection goes through its agent.
  bool trust_agent = false;
  bool operator==(const TlsSpec&) const = default;
};

struct AuthSpec {
  std::string username, password_file;
  bool operator==(const AuthSpec&) const = default;
};

struct Rules {
  int max_unavailable = 1;
  Millis join_timeout{600'000};
  Millis recover_stall{900'000};
  Millis snapshot_stall{1'800'000};
  Millis stop_timeout{120'000};
  Millis pull_timeout{1'800'000};
  // "start": before any stop; "first", "each": after the first, or every, batch; or member names.
  std::vector<std::string> pause_after;
  // How many shard recoveries a node may take at once while a member comes back; 0 leaves the
  // cluster's own setting alone.
  int recovery_concurrency = 8;
  // In the place of max_unavailable: a share of the members; 0: none.
  int max_unavailable_percent = 0;
  // The same: as many members of one zone as can be away at once.
  bool whole_zones = false;
  // Of each shard, that stay started while members are down.
  int min_copies = 1;
  // Of one REST request to one endpoint. Requests that are slow by nature get more.
  Millis request_timeout{20'000};
  Millis connect_timeout{3'000};
  // How long the first data node of a rolling upgrade serves before the next node stops.
  Millis min_healthy_time{60'000};
  bool operator==(const Rules&) const = default;
};

// When rollouts of the cluster may begin, each week, by the clocks of `zone`.
struct Window {
  std::vector<int> days;  // on which it begins; 0: Monday
  // Minutes after midnight. `to` is one of the next day where it is not above `from`.
  int from = 0, to = 0;
  std::string zone;  // "Europe/Berlin"
  bool operator==(const Window&) const = default;
};

// Names of hooks in the hosts' policies.
struct HooksSpec {
  std::vector<std::string> around = {};  // run before a node stops, and undone once it serves again
  std::vector<std::string> verify = {};  // run once it has recovered
  bool empty() const { return around.empty() && verify.empty(); }
  bool operator==(const HooksSpec&) const = default;
};

struct ClusterSpec {
  std::string name;
  std::vector<std::string> endpoints;  // URLs; for `via: agents`, see agent_endpoint.h
  TlsSpec tls;
  AuthSpec auth;
  RepositorySpec snapshot;
  std::vector<MemberSpec> members;
  std::vector<CompanionSpec> companions;
  std::optional<ServiceSpec> service = std::nullopt;  // nothing: an OpenSearch cluster
  Rules rules;
  std::map<std::string, std::string> labels = {};  // by which selectors choose it (selector.h)
  std::string stay = {};  // "2.19": it goes to patches of that minor version alone; empty: to any
  std::vector<Window> windows = {};  // empty: a rollout may begin at any time
  bool external_files = false;  // another tool owns the Compose files: Drover never writes them
  HooksSpec hooks = {};
  bool HasCredentials() const { return !auth.username.empty() || !tls.client_certificate.empty(); }
  bool operator==(const ClusterSpec&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_CLUSTER_SPEC_H_
