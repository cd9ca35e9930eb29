#include <algorithm>
#include <thread>

#include "agent/compose/containers/settle.h"
#include "agent/compose/operations/operation_runner.h"
#include "agent/compose/project/outcome.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr Millis kEnginePoll{500};

}  // namespace

// After a reboot the agent may be up before the Engine is.
void OperationRunner::WaitForEngine() {
  const auto until = std::chrono::steady_clock::now() + parts_.engine_wait;
  while (!parts_.engine->Info().ok() && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::min(kEnginePoll, parts_.engine_wait));
  }
}

v1::OperationEnd OperationRunner::Examine(const v1::StartOperation& order, Time started_at) {
  v1::OperationEnd end;
  try {
    WaitForEngine();
    StatusOr<v1::OperationEnd> result = DispatchExamine(order, started_at);
    if (result.ok()) {
      end = *std::move(result);
    } else {
      *end.mutable_error() = ToOperationError(result.status());
      // What cannot be looked at now is not known to have failed.
      const bool unseen = end.error().code() == v1::OPERATION_ERROR_CODE_ENGINE_DOWN ||
                          end.error().code() == v1::OPERATION_ERROR_CODE_INTERNAL;
      end.set_state(unseen ? v1::OPERATION_STATE_INTERRUPTED : v1::OPERATION_STATE_FAILED);
    }
  } catch (const std::exception& error) {
    end = Interrupted();
    *end.mutable_error() = ToOperationError(Internal(error.what()));
  }
  if (end.state() == v1::OPERATION_STATE_INTERRUPTED && !end.has_error()) {
    end.mutable_error()->set_code(v1::OPERATION_ERROR_CODE_INTERNAL);
    end.mutable_error()->set_message(
        "The agent or its host restarted during the operation; it had not taken effect and is safe "
        "to retry");
  }
  *end.mutable_started_at() = ToTimestamp(started_at);
  *end.mutable_ended_at() = ToTimestamp(parts_.clock->Now());
  return end;
}

StatusOr<v1::OperationEnd> OperationRunner::DispatchExamine(const v1::StartOperation& order,
                                                            Time started_at) {
  const v1::Verb& verb = order.verb();
  if (verb.has_pull_image()) return parts_.images->ExaminePull(verb.pull_image(), started_at);
  if (verb.has_restore_file()) return parts_.files->ExamineRestore(verb.restore_file());
  if (verb.has_copy_volume()) return parts_.volumes->ExamineCopy(order);
  if (verb.has_restore_volume() || verb.has_set_aside_volume()) {
    return parts_.volumes->ExamineVolume(order);
  }
  // Ordered again it leaves alone what runs.
  if (verb.has_start_former() || verb.has_use_local_image()) return Interrupted();
  if (verb.has_trial_start()) parts_.trials->RemoveLeftovers();
  if (verb.has_trial_start() || verb.has_compare_volume() || verb.has_restore_container() ||
      verb.has_await_answer() || verb.has_release_backup()) {
    return Interrupted();
  }
  Prepared prepared;
  prepared.scan = parts_.catalog->Scan();
  DROVER_RETURN_IF_ERROR(prepared.scan.engine);
  if (verb.has_up_service()) {
    DROVER_RETURN_IF_ERROR(
        SettleContainers(parts_.engine, order.project(), verb.up_service().service()).status());
    prepared.scan = parts_.catalog->Scan();
  }
  const std::string service = verb.has_set_image()      ? verb.set_image().service()
                              : verb.has_stop_service() ? verb.stop_service().service()
                                                        : verb.up_service().service();
  DROVER_ASSIGN_OR_RETURN(prepared.place,
                          ProjectCatalog::Find(prepared.scan, order.project(), service));
  DROVER_ASSIGN_OR_RETURN(prepared.files, parts_.catalog->Open(prepared.place));
  parts_.catalog->AddShell(prepared.scan, {service}, &prepared.files, &prepared.place,
                           verb.up_service().kept().image());
  switch (verb.verb_case()) {
    case v1::Verb::kSetImage:
      return parts_.files->ExamineSetImage(order, prepared);
    case v1::Verb::kStopService:
      return parts_.stops->ExamineStop(verb.stop_service(), prepared, started_at);
    case v1::Verb::kUpService:
      return parts_.starts->ExamineUp(verb.up_service(), prepared, started_at);
    default:
      return VerbError(v1::OPERATION_ERROR_CODE_UNSUPPORTED_VERB,
                       "The agent does not support this operation");
  }
}

}  // namespace drover::agent
