#include "agent/compose/operations/job.h"

#include "agent/compose/project/outcome.h"

namespace drover::agent {

v1::OperationEnd Succeeded() {
  v1::OperationEnd end;
  end.set_state(v1::OPERATION_STATE_SUCCEEDED);
  return end;
}

v1::OperationEnd Interrupted() {
  v1::OperationEnd end;
  end.set_state(v1::OPERATION_STATE_INTERRUPTED);
  return end;
}

RunOptions OptionsOf(const Job& job) {
  RunOptions options;
  options.deadline = job.deadline;
  options.cancel = &job.stop.canceled;
  return options;
}

ResolvedService ConfigOf(ProjectCatalog* catalog, const Job& job, const Prepared& prepared,
                         const std::string& service) {
  const auto config = catalog->Resolve(prepared.place, prepared.files, OptionsOf(job));
  if (!config.ok() || !(*config)->services.contains(service)) return {};
  return (*config)->services.at(service);
}

std::function<void(OutputStream, const std::string&)> TellingLines(
    const HostVerbs::Progress& progress) {
  return [&progress](OutputStream, const std::string& line) {
    if (!progress) return;
    v1::OperationProgress update;
    update.set_text(ShowableLine(line.substr(0, 200)));
    if (!update.text().empty()) progress(update);
  };
}

}  // namespace drover::agent
