#include "agent/compose/trial/trial_watch.h"

#include <algorithm>
#include <vector>

#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/trial/trial_access.h"
#include "agent/docker/listening_ports.h"
#include "common/health/node_log.h"
#include "common/health/node_verdict.h"

namespace drover::agent {
namespace {

constexpr size_t kTrialLinesKept = 60;
constexpr Millis kTrialLogTimeout{15'000};
// After a fatal error: for the process to exit with a code, and for the cause to be logged.
constexpr Millis kTrialExitWait{2000}, kTrialCauseWait{5000};

bool UsesDataPaths(Engine* engine, const v1::TrialStart& verb, const std::string& id) {
  return std::ranges::none_of(verb.data_paths(), [&](const std::string& path) {
    return engine->StatFile(id, path + "/" + verb.lock_file()).status().code() ==
           StatusCode::kNotFound;
  });
}

bool LogsReadiness(const v1::TrialStart& verb, const std::vector<std::string>& log) {
  return health::LogsStart(log) || std::ranges::any_of(log, [&verb](const std::string& line) {
           return line.ends_with(verb.ready_text());
         });
}

uint32_t HttpPortOf(const v1::TrialStart& verb, const StatusOr<std::set<uint32_t>>& ports) {
  for (const uint32_t port : ports.value_or(std::set<uint32_t>())) {
    if (health::IsHttpPort(static_cast<int>(port))) return port;
  }
  return verb.port();
}

v1::TrialRun StartedTrial(bool uses_data, const std::vector<std::string>& log) {
  v1::TrialRun run;
  run.set_outcome(uses_data ? v1::TRIAL_OUTCOME_STARTED : v1::TRIAL_OUTCOME_DATA_UNUSED);
  const auto plugins = health::LoadedPlugins(log);
  // A log that was cut may list only some.
  if (!plugins || log.size() >= kRawLogLines) return run;
  run.set_plugins_known(true);
  for (const std::string& name : *plugins) run.add_plugins(ValidUtf8(name));
  return run;
}

}  // namespace

std::optional<v1::TrialRun> TrialWatch::Check(const ContainerDetail& container, SteadyTime now) {
  const bool runs = container.state == "running";
  if (runs) {
    const StatusOr<std::set<uint32_t>> ports = ListeningPorts(proc_, container);
    const auto log =
        ReadRawLog(engine_, container, Time{}, std::chrono::steady_clock::now() + kTrialLogTimeout)
            .value_or(std::vector<std::string>());
    if (!fatal_at_ && health::HasFatalError(log)) fatal_at_ = now;
    if (fatal_at_) {
      if (now < *fatal_at_ + (health::RootCause(log).empty() ? kTrialCauseWait : kTrialExitWait))
        return std::nullopt;
    } else if ((ports.ok() && (ports->contains(verb_.port()) || ports->contains(closed_port_))) ||
               LogsReadiness(verb_, log)) {
      v1::TrialRun run = StartedTrial(UsesDataPaths(engine_, verb_, container.id), log);
      // The log may be newer than `ports`.
      const auto now_open = closed_port_ == 0 ? ports : ListeningPorts(proc_, container);
      const bool is_closed =
          closed_port_ != 0 && (!now_open.ok() || now_open->contains(closed_port_));
      if (closed_port_ != 0 && !is_closed)
        run.set_not_closed("it takes http.port from neither a variable nor opensearch.yml");
      run.set_access(ProbeHttpAccess(engine_, container.id,
                                     is_closed ? closed_port_ : HttpPortOf(verb_, now_open)));
      return run;
    } else if (now < until_) {
      return std::nullopt;
    }
  }
  v1::TrialRun run;
  run.set_outcome(runs && !fatal_at_ ? v1::TRIAL_OUTCOME_TIMED_OUT : v1::TRIAL_OUTCOME_EXITED);
  run.set_hung(runs && fatal_at_);
  run.set_exit_code(container.exit_code);
  run.set_oom_killed(container.oom_killed);
  for (const auto& line : ReadMessages(engine_, container, kTrialLinesKept)) run.add_log(line);
  return run;
}

}  // namespace drover::agent
