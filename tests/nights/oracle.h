// Judges a night by the state of the sites, the exit code and the last line.
#ifndef DROVER_TESTS_NIGHTS_ORACLE_H_
#define DROVER_TESTS_NIGHTS_ORACLE_H_

#include "tests/nights/site.h"

namespace drover::nights {

class Oracle {
 public:
  // Before the night's first command. `stopped_at`: the release at which an open campaign has
  // stopped, or 0.
  Oracle(const Fleet& all, int stopped_at);

  void NoteReboot() { has_rebooted_ = true; }

  // Each begins with its rule: exit, image, trial, return, watch, loss, memory, progress or disk.
  std::vector<std::string> Violations(const Result& result);

 private:
  struct NodeBefore {
    int patch = 0, revision = 0, stops = 0;
    std::map<std::string, SimHost::Data> retained;
  };

  void Require(bool holds, const std::string& violation);
  void CheckExit(const Result& result);
  void CheckChanges(const Site& site);
  void CheckDisk(const Site& site);

  const Fleet& fleet_;
  std::map<std::string, NodeBefore> nodes_before_;  // by host
  std::map<std::string, size_t> upgrades_before_;   // by site
  bool had_obstacle_ = false, has_rebooted_ = false;
  int stopped_at_;
  int rejected_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_ORACLE_H_
