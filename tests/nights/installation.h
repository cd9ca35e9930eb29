// The real CLI and controller, on the fakes.
#ifndef DROVER_TESTS_NIGHTS_INSTALLATION_H_
#define DROVER_TESTS_NIGHTS_INSTALLATION_H_

#include <memory>
#include <optional>

#include "tests/nights/fake_hosts.h"
#include "tests/support/memory_store.h"

namespace drover::nights {

struct Result {
  int exit = 0;
  std::string output, last_line;
};

// The arguments in the shipped service, with `target` for its path.
std::string ShippedCommand(const std::string& target);

class Installation {
 public:
  explicit Installation(Fleet& all);
  ~Installation();
  Installation(const Installation&) = delete;
  Installation& operator=(const Installation&) = delete;

  // Time passes while the command sleeps or the controller works. `during` is called at each step,
  // and returns false to interrupt the command.
  Result Drover(const std::string& command, const std::function<bool()>& during = nullptr);
  Result DroverFor(Millis time, const std::string& command);

  void PassDay();
  // Of every host, and of the controller.
  void Reboot();
  void LoseDatabase();

  // The IDs that `drover status` would show the owner; empty if there is none.
  std::string OpenCampaign();
  std::optional<rollout::Rollout> OpenRollout(const std::string& cluster);

 private:
  struct Controller;

  bool IsWorking();
  void Step(Millis time);

  Fleet& fleet_;
  FakeHosts hosts_;
  std::string directory_;
  std::unique_ptr<testing::MemoryStore> store_;
  std::unique_ptr<Controller> controller_;
};

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_INSTALLATION_H_
