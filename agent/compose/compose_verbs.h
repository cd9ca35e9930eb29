// HostVerbs over Compose, the Engine and the host's policy.
#ifndef DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_
#define DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_

#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "agent/compose/editing/shared_place.h"
#include "agent/compose/inspection/container_watcher.h"
#include "agent/compose/inspection/host_reporter.h"
#include "agent/compose/inspection/log_reader.h"
#include "agent/compose/inspection/project_inspector.h"
#include "agent/compose/operations/operation_runner.h"
#include "agent/compose/rehearsal/rehearsals.h"
#include "agent/compose/verbs.h"
#include "agent/process/terminate.h"

namespace drover::agent {

// Owns the classes that do the work, and passes each call to one of them. Thread safe.
class ComposeVerbs final : public HostVerbs {
 public:
  // All outlive this.
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    std::string state_dir;
    Variables::Environment environment;
    // How long Examine waits for an Engine that is still starting.
    Millis engine_wait{30'000};
    // How a process in a container is ended.
    SignalRelay::Terminate terminate = Terminate;
    // Whether the agent can put another file in the place of one.
    std::function<Status(const std::string& path)> may_replace = MayReplace;
    // Where the system shows its processes.
    std::string proc = "/proc";
  };

  explicit ComposeVerbs(const Parts& parts);

  v1::OperationError Check(const v1::StartOperation& order) override;
  v1::OperationEnd Run(const v1::StartOperation& order, const Progress& progress,
                       const StopRequest& stop) override;
  v1::OperationEnd Examine(const v1::StartOperation& order, Time started_at) override;
  v1::HostReport Report() override;
  void FillHello(v1::Hello* hello) override;
  v1::QueryResult Answer(const v1::Query& query) override;
  Status FollowLog(const v1::TailLog& request, const StopRequest& stop,
                   const std::function<bool(const std::string& bytes)>& sink) override;
  bool WaitForChange(Millis timeout) override;

 private:
  StatusOr<ContainerPreview> DefineRehearsal(const v1::StartRehearsal& start,
                                             const ContainerDetail& member,
                                             const std::string& image_id, const StopRequest& stop);

  // Members point to those above them.
  ProjectCatalog catalog_;
  MountIdentity mounts_;
  GuardedCompose guarded_;
  StoppedFolders folders_;
  NodeRuns runs_;

  RetainedData retained_;
  ImageOperations images_;
  FileOperations files_;
  StopOperations stops_;
  StartOperations starts_;
  VolumeOperations volumes_;
  Trials trials_;
  OperationValidator validator_;
  OperationRunner runner_;

  ImageInspector image_inspector_;
  EditPreview edits_;
  ContainerComparer comparer_;
  ProjectInspector projects_;
  HostReporter reporter_;
  LogReader logs_;
  ContainerWatcher watcher_;
  // The Engine has no event for an edit.
  std::mutex files_mutex_;
  std::map<std::string, std::filesystem::file_time_type> reported_files_;

  Rehearsals rehearsals_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_COMPOSE_VERBS_H_
