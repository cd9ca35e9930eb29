// What is true of the hosts and clusters. Drover sees it through the fakes, the oracle directly.
#ifndef DROVER_TESTS_NIGHTS_SITE_H_
#define DROVER_TESTS_NIGHTS_SITE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "controller/model/observation.h"
#include "tests/nights/virtual_time.h"

namespace drover::nights {

inline constexpr char kDataPath[] = "/usr/share/opensearch/data";
// A disk has 100 GB, so these are also percentages.
inline constexpr uint64_t kGigabyte = 1'000'000'000;
inline constexpr int kIndexSize = 4, kHighWatermark = 90, kFloodStage = 95;
inline constexpr int kFirstPatch = 10;

inline std::string VersionOf(int patch) { return "2.19." + std::to_string(patch); }
inline std::string ImageOf(int patch) { return "127.0.0.1:1/opensearch:" + VersionOf(patch); }
inline int PatchOf(const std::string& image) {
  return std::stoi(image.substr(image.rfind('.') + 1));
}

enum class Defect : uint8_t {
  kNone,
  kFailsTrial,
  kTrialTimesOut,
  kFailsStart,
  kCrashesSoon,
  kCrashesNextDay
};

using Indexes = std::map<std::string, uint64_t>;  // name → writes

// Hard links: an index takes space once, however many copies have it.
struct DataCopy {
  Indexes indexes;
  Time at;
  int patch = 0, settings = 0, joins = 0;
  bool temporary = false;
};

// A node, on a host of the same name. Settings are revision numbers.
struct Node {
  std::string name, id;
  int file_patch = kFirstPatch, file_settings = 0;
  int container = 1, patch = kFirstPatch, settings = 0;
  bool running = true;
  int exit_code = 0, crashes = 0, joins = 0;
  Time started_at = Now(), stopped_at = {};
  std::map<int, Time> pulled = {};
  std::map<std::string, DataCopy> backups = {}, retained = {};
  int passed_trial = 0;
};

// Drover has started a node on a newer release.
struct Upgrade {
  int patch = 0;
  bool was_tried = false, could_return = false;
};

struct Site {
  Site(std::string cluster, int node_count, bool with_repository);

  [[nodiscard]] Defect DefectOf(int patch) const;
  [[nodiscard]] bool Answers() const;
  [[nodiscard]] int DiskUse(const Node& node, bool with_backups = true) const;
  [[nodiscard]] bool RefusesWrites() const;

  void Start(Node& node);
  // Nodes crash and clients write.
  void Tick();
  void RotateIndexes();

  std::string name;
  bool has_repository;
  std::vector<Node> nodes;
  Indexes indexes, indexes_at_start;
  std::map<std::string, std::string> cluster_settings;
  std::map<std::string, rollout::SnapshotView> snapshots;
  std::map<int, Defect> defects;
  int day = 1000, other_files = 2;
  bool clients_write = false, can_return = true, has_old_agent = false;
  std::function<void()> during_trial;
  Time recovers_at{};  // until then it answers without its indexes

  // For the oracle.
  Indexes acknowledged;
  std::vector<Upgrade> upgrades;
  Time upgraded_at{};
  int rejected = 0;  // the newest release that has failed in an upgrade or was rolled back
};

struct Fleet {
  std::recursive_mutex mutex;
  std::vector<Site> sites;
  int newest_patch = kFirstPatch;
  bool registry_answers = true;
};

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_SITE_H_
