// The simulator's clusters and hosts. Drover sees them through site_hosts.h and site_cluster.h; the
// oracles read them directly. Hold VirtualTime::Lock while a task may run.
#ifndef DROVER_TESTS_COMMANDS_SITE_H_
#define DROVER_TESTS_COMMANDS_SITE_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/commands/virtual_time.h"
#include "tests/simulation/sim_host.h"

namespace drover::commands {

using simulation::Document;
using simulation::SimHost;

// A disk has 100 GB, so these are also percentages.
inline constexpr uint64_t kGigabyte = 1'000'000'000;
inline constexpr int kIndexSize = 4, kHighWatermark = 90, kFloodStage = 95;

inline std::string ImageOf(const std::string& tag) {
  return std::string(simulation::kRepository) + ":" + tag;
}
std::string TagOf(const std::string& image);
std::string EndpointOf(const SimHost& host);

// One cluster. Its nodes are os-1, os-2, …, each on a host of its own: NAME1, NAME2, ….
class Site {
 public:
  Site(std::string cluster_name, int nodes, bool has_repository, uint64_t seed = 1);
  Site(const Site&) = delete;
  Site& operator=(const Site&) = delete;
  ~Site() = default;

  // Backups are hard links: an index takes space once, however many copies have it.
  [[nodiscard]] int DiskUse(const SimHost& host, bool with_backups = true) const;
  [[nodiscard]] bool RefusesWrites() const;
  // Whether the node runs open and is in the cluster, and the cluster has a cluster manager.
  [[nodiscard]] bool Serves(const SimHost& host) const;
  std::optional<Document> Write(const std::string& index);
  // One write of the client of `busy_index`, which sends a refused one again later.
  void Ship();

  const std::string name;
  rollout::ClusterSpec spec;  // its cluster file
  simulation::Random random;
  simulation::SimCluster cluster;
  // The hosts report to it. Nothing tells it what Drover intends, so its verdict is not read.
  simulation::Promises unread_promises;
  std::deque<SimHost> hosts;

  int other_files = 2;  // on each disk
  bool can_return = true;
  std::set<std::string> older_agents;  // their hosts
  bool is_repository_readable = true;
  bool links = true;      // its hosts can back up running nodes
  bool has_marks = true;  // no rollback can keep a write without them
  bool is_retained_damaged = false, is_copy_stalled = false;
  std::string busy_index;  // a client writes to it at each step of a rollback
  std::function<void(Document)> on_shipped;
  // By host, the start time of a container that was removed. The next start is of a new one.
  std::map<std::string, Time> removed_containers;
  Time recovers_at{};  // until then it answers without its indexes
  // After an agent has carried out an operation.
  std::function<void(SimHost&, const rollout::Verb&, const rollout::OperationEnd&)> on_operation;
  // Once, before an agent compares a container with its files. Plans need that, and diagnoses do
  // not.
  std::function<void()> on_comparison;
};

// Only one can exist at a time, because it starts the clock anew.
struct Fleet {
  Fleet() { VirtualTime::Get().Reset(); }

  void SetRegistry(bool answers);

  std::deque<Site> sites;
  std::set<std::string> tags = {simulation::kOldVersion};  // in the registry
  bool registry_answers = true;
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SITE_H_
