#include "controller/cli/unattended/last_run.h"

#include <filesystem>
#include <map>

#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/output.h"
#include "controller/cli/render/format.h"

namespace drover::cli {
namespace {

constexpr char kRunExtension[] = ".run";

// By their files. The item of a run that has succeeded has no severity.
std::map<std::string, v1::AttentionItem> ReadRuns(Session& session) {
  std::map<std::string, v1::AttentionItem> runs;
  std::error_code ignored;
  if (session.local() == nullptr) return runs;
  for (const auto& file :
       std::filesystem::directory_iterator(session.local()->state.directory, ignored)) {
    v1::AttentionItem run;
    if (file.path().extension() == kRunExtension &&
        FromJson(ReadFile(file.path()).value_or(""), file.path(), run).ok())
      runs[file.path()] = run;
  }
  return runs;
}

}  // namespace

void RecordRun(Session& session, const std::string& failure) {
  const local::Mode* mode = session.local();
  if (mode == nullptr || !mode->is_unattended || !IsFile(mode->state.ClientsLock())) return;
  const std::string id = crypto::Sha256Hex(mode->target + session.options().cluster).substr(0, 8);
  v1::AttentionItem run;
  run.set_subject("run " + id);
  run.set_name(mode->target);
  if (!mode->cluster.empty()) run.add_clusters(mode->cluster);
  run.mutable_since()->set_seconds(ToUnixMillis(session.env().clock->Now()) / 1000);
  if (!failure.empty()) {
    run.set_kind(v1::ATTENTION_KIND_ROLLOUT_PROBLEM);
    run.set_severity(v1::SEVERITY_WARNING);
    run.set_summary("the last unattended run for " + mode->target + " has failed");
    run.set_reason(failure);
    run.set_dismissible(true);
  }
  const Status kept = WriteFileAtomically(mode->state.Path(id + kRunExtension), ToJson(run), 0600);
  if (!kept.ok()) session.Say("warning: " + Message(kept), Tone::kWarn);
}

void AddLastRuns(Session& session, const std::string& cluster, StatusData& data) {
  for (const auto& [path, run] : ReadRuns(session)) {
    if (!cluster.empty() && !run.clusters().empty() && run.clusters(0) != cluster) continue;
    data.last_runs.push_back("last unattended run for " + run.name() + ": " +
                             (run.reason().empty() ? "ok" : "failed") + ", " +
                             Moment(run.since(), session.env().clock->Now()));
    if (run.reason().empty() || !data.attention) continue;
    *data.attention->add_items() = run;
    data.attention->set_total(data.attention->total() + 1);
  }
}

std::optional<v1::AttentionItem> DismissFailedRun(Session& session, const std::string& subject) {
  for (const auto& [path, run] : ReadRuns(session)) {
    std::error_code ignored;
    if (run.dismissible() && run.subject() == subject && std::filesystem::remove(path, ignored))
      return run;
  }
  return std::nullopt;
}

}  // namespace drover::cli
