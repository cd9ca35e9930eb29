#include "agent/compose/hooks/hook_runner.h"

#include <re2/re2.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <sstream>
#include <thread>
#include <utility>

#include "agent/compose/project/outcome.h"
#include "common/base/files.h"
#include "common/base/log.h"
#include "common/crypto/crypto.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr char kHookPath[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
constexpr Millis kConditionTimeout{20'000};
constexpr Millis kUnitPoll{500};
// Between SIGTERM, which a command gets at its timeout, and SIGKILL.
constexpr Millis kHookKillGrace{2'000};
constexpr size_t kHookOutputBytes = size_t{16} * 1024;
constexpr int kExitBySignal = 128;
// In HookRecord::started: the agent has seen this operation's unit run.
constexpr char kSeenRunning[] = "running";

bool IsHookValue(const std::string& value) {
  static const RE2 kPattern("[A-Za-z0-9._][A-Za-z0-9._@-]{0,252}");
  return value.size() < 256 && RE2::FullMatch(value, kPattern);
}

std::string DescribeHook(const v1::RunHook& verb) {
  if (verb.part() == v1::HOOK_PART_ACTION) return "action " + verb.name();
  return (verb.part() == v1::HOOK_PART_UNDO ? "undo of hook " : "hook ") + verb.name();
}

std::string UndoRecordKey(const v1::StartOperation& order) {
  const v1::RunHook& verb = order.verb().run_hook();
  return "undo " + order.project() + " " + verb.service() + " " + verb.name() + " " + verb.key();
}

std::string TransientUnit(const std::string& id) {
  return "drover-hook-" + crypto::Sha256Hex(id).substr(0, 16) + ".service";
}

Command CleanCommand(std::vector<std::string> argv) {
  return {std::move(argv), {{"PATH", kHookPath}}, "/", true};
}

Command HookCommand(const v1::StartOperation& order, const Hook& hook) {
  const v1::RunHook& verb = order.verb().run_hook();
  const bool undoes = verb.part() == v1::HOOK_PART_UNDO;
  Command command = CleanCommand(undoes ? hook.undo : hook.run);
  if (verb.part() == v1::HOOK_PART_ACTION) return command;
  command.environment.insert(command.environment.end(), {{"DROVER_CLUSTER", verb.cluster()},
                                                         {"DROVER_HOST", verb.host()},
                                                         {"DROVER_PROJECT", order.project()},
                                                         {"DROVER_SERVICE", verb.service()},
                                                         {"DROVER_KEY", verb.key()}});
  // OpenSearch allows any text as a node's name.
  if (IsHookValue(verb.node())) command.environment.emplace_back("DROVER_NODE", verb.node());
  if (undoes) command.environment.emplace_back("DROVER_SERVING", verb.serving() ? "yes" : "no");
  return command;
}

RunOptions HookOptions(Millis timeout, const StopRequest* stop) {
  RunOptions options;
  options.deadline = std::chrono::steady_clock::now() + timeout + std::min(timeout, kHookKillGrace);
  options.grace = std::min(timeout, kHookKillGrace);
  options.cancel = stop == nullptr ? nullptr : &stop->canceled;
  options.capture_limit = kHookOutputBytes;
  return options;
}

// The boot and the clock tick in which a process started; empty if it is gone.
std::string ProcessStart(int pid) {
  constexpr int kFieldsToStartTime = 20;
  const std::string text = ReadFile("/proc/" + std::to_string(pid) + "/stat").value_or("");
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  std::string field;
  for (int i = 0; i < kFieldsToStartTime; ++i) fields >> field;
  return fields ? ReadFile("/proc/sys/kernel/random/boot_id").value_or("") + field : "";
}

v1::OperationEnd HookEnd(v1::OperationState state) {
  v1::OperationEnd end;
  end.set_state(state);
  end.mutable_run_hook();
  return end;
}

v1::OperationEnd HookFailure(const std::string& message, int exit_code) {
  v1::OperationEnd end = HookEnd(v1::OPERATION_STATE_FAILED);
  end.mutable_error()->set_code(v1::OPERATION_ERROR_CODE_HOOK_FAILED);
  end.mutable_error()->set_message(ValidUtf8(message));
  end.mutable_run_hook()->set_exit_code(exit_code);
  return end;
}

v1::OperationEnd UnknownResult(const std::string& message) {
  v1::OperationEnd end = HookFailure(message + "; its result is unknown", 0);
  end.mutable_run_hook()->set_unknown(true);
  return end;
}

// The message has none of the output, which viewers must not see.
v1::OperationEnd EndOfHook(const std::string& what, const Hook& hook, const CommandResult& result) {
  if (result.ok()) return HookEnd(v1::OPERATION_STATE_SUCCEEDED);
  const std::string status = std::to_string(result.exit_status);
  v1::OperationEnd end = HookFailure(what + " exited with status " + status, result.exit_status);
  if (result.timed_out) {
    end = UnknownResult(what + " did not finish within " + FormatDuration(hook.timeout) +
                        (hook.unit.empty() ? " and was killed" : " and may still be running"));
  } else if (result.canceled) {
    end = UnknownResult(what + " was canceled");
  } else if (result.exit_status > kExitBySignal && result.exit_status <= kExitBySignal + SIGTERM) {
    end = UnknownResult(what + " was killed by signal " +
                        std::to_string(result.exit_status - kExitBySignal));
  }
  for (const std::string& line : LastLines(result)) end.mutable_error()->add_output(line);
  return end;
}

std::string DescribeUnit(const v1::StartOperation& order, const Hook& hook) {
  return DescribeHook(order.verb().run_hook()) + " (journalctl -u " + hook.unit + ")";
}

v1::OperationEnd WithTimes(v1::OperationEnd end, Time started_at, Time ended_at) {
  *end.mutable_started_at() = ToTimestamp(started_at);
  *end.mutable_ended_at() = ToTimestamp(ended_at);
  return end;
}

}  // namespace

Status HookRunner::CheckPrograms(const Hook& hook) const {
  for (const auto* command : {&hook.run, &hook.undo, &hook.condition}) {
    if (!command->empty()) DROVER_RETURN_IF_ERROR(CheckProgram(command->front(), parts_.owner));
  }
  return OkStatus();
}

// The policy's `undo` applies while its `run` is the one that ran, so that a broken one can be
// fixed. Otherwise the one that was recorded with the run does.
StatusOr<Hook> HookRunner::ResolveUndo(const v1::StartOperation& order) const {
  DROVER_ASSIGN_OR_RETURN(const std::optional<HookRecord> ran, records_.Load(UndoRecordKey(order)));
  Hook hook = parts_.policy->Current()->FindHook(order.verb().run_hook().name()).value_or(Hook());
  if (ran && (hook.run != ran->hook.run || hook.undo.empty())) hook = ran->hook;
  hook.run.clear();
  return hook;
}

StatusOr<Hook> HookRunner::Resolve(const v1::StartOperation& order) const {
  const v1::RunHook& verb = order.verb().run_hook();
  const bool is_action = verb.part() == v1::HOOK_PART_ACTION;
  if (!v1::HookPart_IsValid(verb.part()) || verb.part() == v1::HOOK_PART_UNSPECIFIED) {
    return VerbError(
        v1::OPERATION_ERROR_CODE_UNSUPPORTED_VERB,
        "The agent does not support this kind of hook; upgrade the agent on this host");
  }
  const std::vector<std::string> values = {verb.cluster(), verb.host(), order.project(),
                                           verb.service(), verb.key()};
  if (!IsHookName(verb.name()) || (!is_action && !std::ranges::all_of(values, IsHookValue))) {
    return PermissionDenied("The request for a hook has an invalid name in it");
  }
  const std::shared_ptr<const Policy> policy = parts_.policy->Current();
  DROVER_ASSIGN_OR_RETURN(Hook hook, verb.part() == v1::HOOK_PART_UNDO ? ResolveUndo(order)
                                     : is_action ? policy->FindAction(verb.name())
                                                 : policy->FindHook(verb.name()));
  if (verb.part() == v1::HOOK_PART_VERIFY && !hook.undo.empty()) {
    return PermissionDenied("The hook " + verb.name() +
                            " has an undo, so it cannot be used in verify");
  }
  DROVER_RETURN_IF_ERROR(CheckPrograms(hook));
  return hook;
}

v1::OperationError HookRunner::Check(const v1::StartOperation& order) const {
  const Status status = Resolve(order).status();
  return status.ok() ? v1::OperationError() : ToOperationError(status);
}

StatusOr<CommandResult> HookRunner::Execute(const Hook& hook, const Command& command,
                                            const std::string& id,
                                            const RunOptions& options) const {
  if (hook.user.empty()) return parts_.runner->Run(command, options);
  StatusOr<CommandResult> result = parts_.runner->Run(
      systemd_.AsUser(command, hook.user, TransientUnit(id), hook.timeout + kHookKillGrace),
      options);
  if (result.ok() && !result->ok()) systemd_.Stop(TransientUnit(id));
  return result;
}

StatusOr<v1::OperationEnd> HookRunner::RunCommand(const v1::StartOperation& order, const Hook& hook,
                                                  const StopRequest& stop) const {
  const v1::RunHook& verb = order.verb().run_hook();
  const std::string& id = order.operation_id();
  const Command command = HookCommand(order, hook);
  if (command.argv.empty()) return HookEnd(v1::OPERATION_STATE_SUCCEEDED);
  if (verb.part() == v1::HOOK_PART_RUN && !hook.undo.empty()) {
    DROVER_RETURN_IF_ERROR(records_.Save(UndoRecordKey(order), {hook}));
  }
  // The host may go down before the next record is written.
  if (hook.reboots) DROVER_RETURN_IF_ERROR(records_.Save(id, {hook}));
  RunOptions options = HookOptions(hook.timeout, &stop);
  // An undo has to run also if the disk is full.
  options.on_start = [&](int pid) {
    const Status saved = records_.Save(id, {hook, pid, ProcessStart(pid)});
    if (!saved.ok()) LogWarning("hooks", Message(saved));
  };
  DROVER_ASSIGN_OR_RETURN(const CommandResult result, Execute(hook, command, id, options));
  if (result.ok() && verb.part() == v1::HOOK_PART_UNDO && verb.serving()) {
    records_.Remove(UndoRecordKey(order));
  }
  return EndOfHook(DescribeHook(verb), hook, result);
}

StatusOr<v1::OperationEnd> HookRunner::RunUnit(const v1::StartOperation& order, const Hook& hook,
                                               const StopRequest& stop) const {
  const Time started_at = parts_.clock->Now();
  DROVER_ASSIGN_OR_RETURN(const UnitState before, systemd_.Show(hook.unit));
  if (!before.loaded) return FailedPrecondition("systemd has no unit " + hook.unit);
  if (!before.oneshot) return FailedPrecondition(hook.unit + " must have Type=oneshot");
  if (before.running) return FailedPrecondition(hook.unit + " is running already");
  DROVER_RETURN_IF_ERROR(records_.Save(order.operation_id(), {hook, 0, before.started}));
  DROVER_ASSIGN_OR_RETURN(
      CommandResult result,
      parts_.runner->Run(systemd_.Start(hook.unit), HookOptions(hook.timeout, &stop)));
  // systemd stops the agent together with its systemctl. The unit goes on.
  const bool killed = result.exit_status > kExitBySignal && !result.timed_out;
  while (killed && !stop.canceled) {
    DROVER_ASSIGN_OR_RETURN(const auto record, records_.Load(order.operation_id()));
    v1::OperationEnd end = ExamineUnit(order, record.value_or(HookRecord{hook}), started_at);
    if (end.state() != v1::OPERATION_STATE_RUNNING) return end;
    std::this_thread::sleep_for(kUnitPoll);
  }
  if (result.exit_status == 1) {  // systemctl's own, for any failure
    const UnitState after = systemd_.Show(hook.unit).value_or(UnitState());
    if (after.failed && after.exit_code != 0) result.exit_status = after.exit_code;
  }
  return EndOfHook(DescribeUnit(order, hook), hook, result);
}

v1::OperationEnd HookRunner::Run(const v1::StartOperation& order, const StopRequest& stop) const {
  const Time started_at = parts_.clock->Now();
  const StatusOr<Hook> hook = Resolve(order);
  StatusOr<v1::OperationEnd> end = !hook.ok()           ? StatusOr<v1::OperationEnd>(hook.status())
                                   : hook->unit.empty() ? RunCommand(order, *hook, stop)
                                                        : RunUnit(order, *hook, stop);
  if (!end.ok()) {
    end = HookFailure(
        DescribeHook(order.verb().run_hook()) + " could not start: " + Message(end.status()), 0);
  }
  end->mutable_run_hook()->set_nothing_to_undo(hook.ok() && hook->undo.empty());
  // After a cancel the agent may be stopping: then its next process examines the operation.
  if (!stop.canceled) records_.Remove(order.operation_id());
  return WithTimes(*std::move(end), started_at, parts_.clock->Now());
}

v1::OperationEnd HookRunner::ExamineUnit(const v1::StartOperation& order, HookRecord record,
                                         Time started_at) const {
  const std::string what = DescribeUnit(order, record.hook);
  const StatusOr<UnitState> state = systemd_.Show(record.hook.unit);
  if (!state.ok() || state->running) {
    if (parts_.clock->Now() - started_at > record.hook.timeout) {
      return EndOfHook(what, record.hook, {.timed_out = true, .out = {}, .err = {}});
    }
    if (state.ok() && std::exchange(record.started, kSeenRunning) != kSeenRunning) {
      records_.Save(order.operation_id(), record).IgnoreError();  // at worst the result is unknown
    }
    return HookEnd(v1::OPERATION_STATE_RUNNING);
  }
  const bool ran = record.started == kSeenRunning ||
                   (!state->started.empty() && state->started != record.started);
  if (!ran) return UnknownResult("the agent restarted during " + what);
  if (!state->failed) return HookEnd(v1::OPERATION_STATE_SUCCEEDED);
  return HookFailure(what + " failed with status " + std::to_string(state->exit_code),
                     state->exit_code);
}

v1::OperationEnd HookRunner::ExamineRecord(const v1::StartOperation& order, Time started_at) const {
  const v1::RunHook& verb = order.verb().run_hook();
  const HookRecord record =
      records_.Load(order.operation_id()).value_or(std::nullopt).value_or(HookRecord());
  const bool rebooted = parts_.booted_at > started_at;
  if (rebooted && record.hook.reboots) return HookEnd(v1::OPERATION_STATE_SUCCEEDED);
  if (!rebooted && !record.hook.unit.empty()) return ExamineUnit(order, record, started_at);
  // A run that outlived the agent could take effect after its undo.
  if (record.pid > 1 && !record.started.empty() && ProcessStart(record.pid) == record.started) {
    ::kill(-record.pid, SIGKILL);
  }
  if (!record.hook.user.empty()) systemd_.Stop(TransientUnit(order.operation_id()));
  v1::OperationEnd end = UnknownResult(std::string(rebooted ? "the host" : "the agent") +
                                       " restarted during " + DescribeHook(verb));
  const bool repeatable = verb.part() == v1::HOOK_PART_UNDO || verb.part() == v1::HOOK_PART_VERIFY;
  if (repeatable) end.set_state(v1::OPERATION_STATE_INTERRUPTED);
  return end;
}

v1::OperationEnd HookRunner::Examine(const v1::StartOperation& order, Time started_at) const {
  v1::OperationEnd end = ExamineRecord(order, started_at);
  if (end.state() != v1::OPERATION_STATE_RUNNING) records_.Remove(order.operation_id());
  return WithTimes(std::move(end), started_at, parts_.clock->Now());
}

StatusOr<v1::ActionNeed> HookRunner::IsNeeded(const v1::Query& query) const {
  const std::string& name = query.check_action().name();
  if (!IsHookName(name)) return PermissionDenied("The name of the action is invalid");
  DROVER_ASSIGN_OR_RETURN(Hook action, parts_.policy->Current()->FindAction(name));
  DROVER_RETURN_IF_ERROR(CheckPrograms(action));
  v1::ActionNeed need;
  need.set_needed(true);
  need.set_reason("the action has no condition");
  if (!action.if_exists.empty()) {
    struct stat about {};
    need.set_needed(::stat(action.if_exists.c_str(), &about) == 0);
    if (!need.needed() && errno != ENOENT && errno != ENOTDIR) {
      return PermissionDenied("The agent cannot tell whether " + action.if_exists + " exists");
    }
    need.set_reason(ValidUtf8(action.if_exists) + (need.needed() ? " exists" : " does not exist"));
  }
  if (!need.needed() || action.condition.empty()) return need;
  action.timeout = kConditionTimeout;
  DROVER_ASSIGN_OR_RETURN(const CommandResult result,
                          Execute(action, CleanCommand(action.condition), query.query_id(),
                                  HookOptions(action.timeout, nullptr)));
  const std::string what = "the condition of action " + name;
  if (result.timed_out || result.exit_status > 1) {
    return VerbError(v1::OPERATION_ERROR_CODE_HOOK_FAILED,
                     EndOfHook(what, {.timeout = action.timeout}, result).error().message() +
                         "; it must exit with 0 (needed) or 1 (not needed)");
  }
  need.set_needed(result.ok());
  need.set_reason(what + (result.ok() ? " is met" : " is not met"));
  return need;
}

v1::QueryResult HookRunner::Answer(const v1::Query& query) const {
  v1::QueryResult result;
  result.set_query_id(query.query_id());
  StatusOr<v1::ActionNeed> need = IsNeeded(query);
  if (need.ok()) {
    *result.mutable_action_need() = *std::move(need);
  } else {
    *result.mutable_error() = ToOperationError(need.status());
  }
  return result;
}

void HookRunner::AddTo(v1::HostReport* report) const {
  const auto describe = [this](const std::string& name, const Hook& hook, v1::Hook* out) {
    out->set_name(name);
    *out->mutable_timeout() = ToDuration(hook.timeout);
    out->set_has_undo(!hook.undo.empty());
    out->set_reboots(hook.reboots);
    out->set_conditional(!hook.condition.empty() || !hook.if_exists.empty());
    if (const Status status = CheckPrograms(hook); !status.ok()) {
      out->set_problem(ValidUtf8(Message(status)));
    }
  };
  const std::shared_ptr<const Policy> policy = parts_.policy->Current();
  for (const auto& [name, hook] : policy->hooks()) describe(name, hook, report->add_hooks());
  for (const auto& [name, hook] : policy->actions()) describe(name, hook, report->add_actions());
}

}  // namespace drover::agent
