// The real CLI, control API, coordinator and SQLite store, on the simulator's hosts and clusters.
#ifndef DROVER_TESTS_COMMANDS_INSTALLATION_H_
#define DROVER_TESTS_COMMANDS_INSTALLATION_H_

#include <map>
#include <memory>
#include <optional>

#include "controller/cli/interrupts.h"
#include "controller/rollout/rollout.h"
#include "tests/commands/site_hosts.h"

namespace drover::store {
class Store;
}  // namespace drover::store

namespace drover::commands {

struct Result {
  int exit = 0;
  std::string output, last_line;
};

class Installation {
 public:
  using StoreFactory = std::function<std::unique_ptr<store::Store>()>;
  // Without `make_store` it uses SQLite, in memory.
  explicit Installation(Fleet& all, StoreFactory make_store = nullptr);
  ~Installation();
  Installation(const Installation&) = delete;
  Installation& operator=(const Installation&) = delete;

  // Time passes only while the command waits. While it watches a rollout, `during` is called at
  // each step, and returns false to interrupt it.
  Result Drover(const std::string& command, const std::function<bool()>& during = nullptr);
  Result DroverFor(Millis time, const std::string& command);
  // The next interruption waits until the command has printed this.
  std::string awaited_output;

  void Pass(Millis time);
  // Until every rollout has paused or ended, or for that long.
  void PassWhileWorking(Millis limit);
  // Called at each step of a command and of PassWhileWorking.
  std::function<void()> on_step = [] {};

  void RestartController();
  // Of every host, and of the controller.
  void Reboot();
  void LoseDatabase();
  SiteHosts& hosts() { return hosts_; }

  // The plan of `drover backup`, which only single-host mode offers. Empty if there is none.
  std::string PlanBackup(const std::string& cluster);

  // What `drover rollout ls` would show the owner.
  bool IsWorking();
  [[nodiscard]] const std::vector<std::string>& rollout_ids() const { return rollout_ids_; }
  [[nodiscard]] bool IsOpen(const std::string& rollout) const { return states_.contains(rollout); }
  std::string OpenCampaign();  // empty if there is none
  std::optional<rollout::Rollout> OpenRollout(const std::string& cluster);

 private:
  struct Controller;

  void StartController();
  // Runs `caller` on a thread of its own, and moves time whenever it waits for that.
  void RunCaller(const std::function<void(cli::Interrupts&)>& caller,
                 const std::function<bool()>& during = nullptr);
  void NoteState(const std::string& rollout, const std::string& state);
  void Step(Time limit);

  Fleet& fleet_;
  SiteHosts hosts_;
  std::string directory_;
  StoreFactory make_store_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<Controller> controller_;
  // The coordinator's thread changes these three, under the lock of the world.
  std::vector<std::string> rollout_ids_;       // oldest first
  std::map<std::string, std::string> states_;  // of the open ones
  std::string automatic_revert_;               // the latest
  std::optional<bool> campaign_runs_;          // no value: it may have changed
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_INSTALLATION_H_
