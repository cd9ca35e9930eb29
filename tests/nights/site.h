// The releases, clients and history of the nights, on the sites of tests/commands.
#ifndef DROVER_TESTS_NIGHTS_SITE_H_
#define DROVER_TESTS_NIGHTS_SITE_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/commands/installation.h"

namespace drover::nights {

using commands::Now;
using commands::Result;
using simulation::SimHost;

inline constexpr int kFirstPatch = 1;

inline std::string VersionOf(int patch) { return "2.19." + std::to_string(patch); }
inline int PatchOf(const std::string& image) {
  return std::stoi(image.substr(image.rfind('.') + 1));
}
inline int PatchOn(const SimHost& host) { return PatchOf(host.Container().image); }

enum class Defect : uint8_t {
  kNone,
  kFailsTrial,
  kTrialTimesOut,
  kFailsStart,
  kCrashesSoon,
  kCrashesNextDay
};

// Drover has started a node on a newer release.
struct Upgrade {
  int patch = 0;
  bool was_tried = false, could_return = false;
};

// It has eleven daily indexes, each with a copy on every node.
class Site {
 public:
  explicit Site(commands::Site& site);
  Site(const Site&) = delete;
  Site& operator=(const Site&) = delete;
  ~Site() = default;

  void SetDefect(int patch, Defect defect);
  [[nodiscard]] Defect DefectOf(int patch) const;
  [[nodiscard]] bool IsHealthy() const;

  void Write();
  void RotateIndexes();
  // The owner has accepted a loss.
  void AcknowledgePresentDocuments() { acknowledged = world.cluster.Documents(); }
  // Clients write, and crashes are noted.
  void Tick();

  commands::Site& world;
  bool clients_write = false;
  std::function<void()> during_trial;

  // For the oracle.
  std::map<std::string, std::vector<commands::Document>> acknowledged;
  std::vector<Upgrade> upgrades;
  Time upgraded_at{};
  int rejected = 0;  // the newest release that has failed in an upgrade or was rolled back

 private:
  struct NodeHistory {
    int patch = kFirstPatch, passed_trial = 0;
    Time backed_up_at{};
  };

  void OnOperation(SimHost& host, const rollout::Verb& verb, const rollout::OperationEnd& end);

  std::map<int, Defect> defects_;
  std::map<std::string, NodeHistory> nodes_;
  int day_ = 1000;
  Time written_at_{};
};

struct Layout {
  std::string name;
  int nodes = 1;
  bool has_repository = false;
};

class Fleet {
 public:
  explicit Fleet(const std::vector<Layout>& layouts);

  // Returns its patch number.
  int Publish();
  void PassDay();

  commands::Fleet world;
  std::deque<Site> sites;
  commands::Installation drover;
  int newest_patch = kFirstPatch;

 private:
  commands::Fleet& AddSites(const std::vector<Layout>& layouts);
};

// The arguments in the shipped service, with `target` for its path.
std::string ShippedCommand(const std::string& target);

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_SITE_H_
