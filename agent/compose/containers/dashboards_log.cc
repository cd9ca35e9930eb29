#include "agent/compose/containers/dashboards_log.h"

#include <re2/re2.h>
#include <nlohmann/json.hpp>
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/project/outcome.h"
#include "common/base/words.h"
#include "common/health/node_log.h"

namespace drover::agent {
namespace {

constexpr Millis kDashboardsLogTimeout{2000};

struct DashboardsLogLine {
  std::string tags, message;
};

DashboardsLogLine ParseDashboardsLine(const std::string& line) {
  const auto record = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (record.contains("message") && record["message"].is_string()) {
    return {record.value("tags", nlohmann::json()).dump(), record["message"].get<std::string>()};
  }
  DashboardsLogLine plain;
  RE2::FullMatch(line, R"(\s*(FATAL|\w+ +\[[\d:.]+\] (?:\[[^\]]*\])+) +(.*))", &plain.tags,
                 &plain.message);
  return plain;
}

}  // namespace

void ParseDashboardsLog(const std::vector<std::string>& log, health::DashboardsRun* run) {
  for (const std::string& text : log) {
    const auto [tags, message] = ParseDashboardsLine(text);
    RE2::PartialMatch(message, R"(OpenSearch Dashboards \(v(\d+\.\d+\.\d+)\))", &run->version);
    if (health::ContainsAny(tags, {"error", "fatal", "FATAL"})) {
      run->message = message;
    } else if (tags.find("warning") != std::string::npos) {
      if (RE2::PartialMatch(message, "(?i)another .*migrating"))
        RE2::PartialMatch(message, R"((?i)index ([\w.-]+_\d+)\b)", &run->awaited_index);
    } else if (RE2::PartialMatch(message, "^(Creating index|Reindexing|Migrating) ")) {
      run->migrating = true;
    }
  }
  if (!run->awaited_index.empty()) run->migrating = false;
}

health::DashboardsRun DescribeDashboards(Engine* engine, const ContainerDetail& container,
                                         const ProbeResult& answer) {
  health::DashboardsRun run{answer.status_code, answer.red.has_value(), answer.red.value_or("")};
  if (const auto label = container.labels.find("org.label-schema.version");
      label != container.labels.end())
    RE2::FullMatch(label->second, R"((\d+\.\d+\.\d+))", &run.version);
  if (!run.IsReady() && !run.red) {
    // The runs of a restart policy belong to one start, and may have left the cause.
    const Time since = container.restart_count > 0 ? container.finished_at - std::chrono::minutes(1)
                                                   : container.started_at - Millis(500);
    ParseDashboardsLog(ReadRawLog(engine, container, since,
                                  std::chrono::steady_clock::now() + kDashboardsLogTimeout)
                           .value_or(std::vector<std::string>()),
                       &run);
  }
  run.message = ValidUtf8(Joined(ShowableMessages(container, {run.message}, 2), " "));
  return run;
}

void FillDashboardsRun(const health::DashboardsRun& run, v1::DashboardsRun* to) {
  if (run.status_code) to->set_status_code(static_cast<uint32_t>(*run.status_code));
  to->set_red(run.red);
  to->set_message(run.message);
  to->set_migrating(run.migrating);
  to->set_awaited_index(run.awaited_index);
  if (run.last_exit_code) to->set_last_exit_code(*run.last_exit_code);
  to->set_files_edited(run.files_edited);
  to->set_version(run.version);
  for (const std::string& host : run.hosts) to->add_hosts(host);
}

}  // namespace drover::agent
