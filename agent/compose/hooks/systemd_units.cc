#include "agent/compose/hooks/systemd_units.h"

#include <charconv>
#include <chrono>
#include <map>

#include "agent/compose/project/outcome.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr Millis kSystemctlTimeout{15'000};

// systemd expands $NAME in a command line.
std::string EscapeDollars(const std::string& argument) {
  std::string escaped;
  for (const char c : argument) escaped.append(c == '$' ? 2 : 1, c);
  return escaped;
}

}  // namespace

Command SystemdUnits::Systemd(const std::string& program,
                              std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {prefix_ + program, "--no-ask-password"});
  return {std::move(arguments), {}, "/", true};
}

StatusOr<CommandResult> SystemdUnits::Run(const Command& command) const {
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + kSystemctlTimeout;
  return runner_->Run(command, options);
}

StatusOr<UnitState> SystemdUnits::Show(const std::string& unit) const {
  const std::string names =
      "--property=LoadState,Type,ActiveState,Job,InactiveExitTimestampMonotonic,ExecMainStatus";
  DROVER_ASSIGN_OR_RETURN(const CommandResult result,
                          Run(Systemd("systemctl", {"show", names, unit})));
  std::map<std::string, std::string> values = SplitAssignments(result.out);
  const std::string active = values["ActiveState"];
  if (!result.ok() || active.empty()) {
    return FailedPrecondition("systemctl show " + unit + " failed: " + ShowableLine(result.err));
  }
  UnitState state;
  state.loaded = values["LoadState"] == "loaded";
  state.oneshot = values["Type"] == "oneshot";
  state.running = active == "activating" || active == "deactivating" ||
                  (!values["Job"].empty() && values["Job"] != "0");
  state.failed = active == "failed";
  state.started = values["InactiveExitTimestampMonotonic"];
  if (state.started == "0") state.started.clear();
  const std::string& status = values["ExecMainStatus"];
  std::from_chars(status.data(), status.data() + status.size(), state.exit_code);
  return state;
}

// With RemainAfterExit=yes, a second `start` would succeed without running anything.
Command SystemdUnits::Start(const std::string& unit) const {
  return Systemd("systemctl", {"restart", unit});
}

Command SystemdUnits::AsUser(const Command& command, const std::string& user,
                             const std::string& unit, Millis timeout) const {
  Command run = Systemd(
      "systemd-run", {"--quiet", "--pipe", "--wait", "--collect", "--unit=" + unit, "--uid=" + user,
                      "--property=RuntimeMaxSec=" + std::to_string(timeout.count()) + "ms",
                      "--property=TimeoutStopSec=2s"});
  for (const auto& [name, value] : command.environment) {
    run.argv.push_back("--setenv=" + name + "=" + value);
  }
  run.argv.insert(run.argv.end(), {"--", command.argv.front()});
  for (size_t i = 1; i < command.argv.size(); ++i)
    run.argv.push_back(EscapeDollars(command.argv[i]));
  return run;
}

void SystemdUnits::Stop(const std::string& unit) const {
  Run(Systemd("systemctl", {"stop", unit})).IgnoreError();
}

}  // namespace drover::agent
