// The RunHook operation and the CheckAction query. Neither needs the Docker Engine.
#ifndef DROVER_AGENT_COMPOSE_HOOKS_HOOK_RUNNER_H_
#define DROVER_AGENT_COMPOSE_HOOKS_HOOK_RUNNER_H_

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "agent/compose/hooks/hook_records.h"
#include "agent/compose/hooks/systemd_units.h"
#include "agent/compose/verbs.h"
#include "agent/policy/policy_file.h"
#include "agent/process/command_runner.h"

namespace drover::agent {

// Thread safe. Check, Run, Examine and Answer have the contracts of HostVerbs.
class HookRunner {
 public:
  // The pointers outlive the runner.
  struct Parts {
    CommandRunner* runner = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    std::string state_dir = {};
    std::optional<Time> booted_at = std::nullopt;
    // Who may own a program beside root, and what goes before "systemctl". Tests set them.
    uid_t owner = 0;
    std::string systemd_prefix = {};
  };

  explicit HookRunner(const Parts& parts)
      : parts_(parts), records_(parts.state_dir), systemd_(parts.runner, parts.systemd_prefix) {}

  v1::OperationError Check(const v1::StartOperation& order) const;
  v1::OperationEnd Run(const v1::StartOperation& order, const StopRequest& stop) const;
  v1::OperationEnd Examine(const v1::StartOperation& order, Time started_at) const;
  v1::QueryResult Answer(const v1::Query& query) const;
  // Lists the policy's hooks and actions.
  void AddTo(v1::HostReport* report) const;

 private:
  // The hook as it is to be run. Its `undo` is empty if there is nothing to undo.
  StatusOr<Hook> Resolve(const v1::StartOperation& order) const;
  StatusOr<Hook> ResolveUndo(const v1::StartOperation& order) const;
  Status CheckPrograms(const Hook& hook) const;
  StatusOr<CommandResult> Execute(const Hook& hook, const Command& command, const std::string& id,
                                  const RunOptions& options) const;
  StatusOr<v1::OperationEnd> RunCommand(const v1::StartOperation& order, const Hook& hook,
                                        const StopRequest& stop) const;
  StatusOr<v1::OperationEnd> RunUnit(const v1::StartOperation& order, const Hook& hook,
                                     const StopRequest& stop) const;
  v1::OperationEnd ExamineRecord(const v1::StartOperation& order, Time started_at) const;
  v1::OperationEnd ExamineUnit(const v1::StartOperation& order, HookRecord record,
                               Time started_at) const;
  StatusOr<v1::ActionNeed> IsNeeded(const v1::Query& query) const;

  const Parts parts_;
  // By operation ID while a command runs, and by hook and key from a run until its undo.
  const HookRecords records_;
  const SystemdUnits systemd_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_HOOKS_HOOK_RUNNER_H_
