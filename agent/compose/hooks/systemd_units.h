// Commands that systemd runs for the agent: outside its sandbox, or as another user.
#ifndef DROVER_AGENT_COMPOSE_HOOKS_SYSTEMD_UNITS_H_
#define DROVER_AGENT_COMPOSE_HOOKS_SYSTEMD_UNITS_H_

#include <string>
#include <utility>
#include <vector>

#include "agent/process/command_runner.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

struct UnitState {
  bool loaded = false, oneshot = false;
  bool running = false, failed = false;
  // Identifies its last start. Empty if there was none, or if systemd has unloaded the unit since,
  // which it does once a unit has succeeded and nothing refers to it.
  std::string started = {};
  int exit_code = 0;
};

// Thread safe.
class SystemdUnits {
 public:
  // `runner` outlives this. `prefix` goes before the names systemctl and systemd-run.
  SystemdUnits(CommandRunner* runner, std::string prefix)
      : runner_(runner), prefix_(std::move(prefix)) {}

  StatusOr<UnitState> Show(const std::string& unit) const;
  // A command that runs a oneshot unit to its end. Killing it leaves the unit running.
  Command Start(const std::string& unit) const;
  // A command that runs `command` as `user`, in a transient unit that ends after `timeout`.
  Command AsUser(const Command& command, const std::string& user, const std::string& unit,
                 Millis timeout) const;
  // Does nothing if the unit is gone.
  void Stop(const std::string& unit) const;

 private:
  Command Systemd(const std::string& program, std::vector<std::string> arguments) const;
  StatusOr<CommandResult> Run(const Command& command) const;

  CommandRunner* const runner_;
  const std::string prefix_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_HOOKS_SYSTEMD_UNITS_H_
