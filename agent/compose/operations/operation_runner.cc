#include "agent/compose/operations/operation_runner.h"

#include <exception>

#include "agent/compose/operations/await_answer.h"
#include "agent/compose/project/outcome.h"
#include "common/base/log.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

using std::chrono::steady_clock;

constexpr Millis kDefaultDeadline{10LL * 60 * 1000};

// A missing image fails a pull. A start is tried without it, and reports its own error.
Status PullExtraImagesFor(const Job& job, const Prepared& prepared, ImageOperations* images) {
  const v1::Verb& verb = job.order.verb();
  const auto pull = [&](const auto& request, const std::string& image) {
    return images->PullExtraImages(job, prepared, request.service(), image);
  };
  if (verb.has_pull_image()) return pull(verb.pull_image(), verb.pull_image().image());
  if (verb.has_use_local_image())
    return pull(verb.use_local_image(), verb.use_local_image().image());
  if (verb.has_trial_start()) pull(verb.trial_start(), verb.trial_start().image()).IgnoreError();
  if (verb.has_up_service()) pull(verb.up_service(), "").IgnoreError();
  if (verb.has_restore_container()) pull(verb.restore_container().volume(), "").IgnoreError();
  return OkStatus();
}

}  // namespace

SteadyTime OperationRunner::DeadlineOf(const v1::StartOperation& order) {
  if (!order.has_deadline()) return steady_clock::now() + kDefaultDeadline;
  return steady_clock::now() + (ToTime(order.deadline()) - parts_.clock->Now());
}

StatusOr<v1::OperationEnd> OperationRunner::Dispatch(const Job& job, const Prepared& prepared) {
  DROVER_RETURN_IF_ERROR(PullExtraImagesFor(job, prepared, parts_.images));
  switch (job.order.verb().verb_case()) {
    case v1::Verb::kPullImage: {
      const v1::PullImage& pull = job.order.verb().pull_image();
      if (BuildFileOf(prepared.files, pull.service()).empty()) {
        return parts_.images->PullForService(job, prepared,
                                             PlatformOf(prepared.files, pull.service()));
      }
      // In a registry, the name of a built image may belong to a stranger.
      v1::UseLocalImage local;
      local.set_service(pull.service());
      local.set_image(pull.image());
      return parts_.images->UseLocalImage(prepared, local);
    }
    case v1::Verb::kUseLocalImage:
      return parts_.images->UseLocalImage(prepared, job.order.verb().use_local_image());
    case v1::Verb::kSetImage:
      return parts_.files->SetImage(job, prepared);
    case v1::Verb::kRestoreFile:
      return parts_.files->RestoreFile(job, prepared);
    case v1::Verb::kStopService:
      return parts_.stops->Stop(job, prepared);
    case v1::Verb::kUpService:
      return parts_.starts->Up(job, prepared);
    case v1::Verb::kStartFormer:
      return parts_.starts->StartFormer(job, prepared);
    case v1::Verb::kCopyVolume:
      return parts_.volumes->Copy(job, prepared);
    case v1::Verb::kRestoreVolume:
      return parts_.volumes->RestoreVolume(job);
    case v1::Verb::kSetAsideVolume:
      return parts_.volumes->SetAsideVolume(job);
    case v1::Verb::kTrialStart:
      return parts_.trials->Run(job, prepared);
    case v1::Verb::kCompareVolume:
      return parts_.volumes->Compare(job);
    case v1::Verb::kRestoreContainer:
      return parts_.volumes->RestoreContainer(job, prepared);
    case v1::Verb::kAwaitAnswer:
      return AwaitAnswer(job, parts_.engine, parts_.catalog, parts_.proc);
    case v1::Verb::kReleaseBackup:
      return parts_.volumes->Release(job);
    case v1::Verb::kRunHook:  // see HookRunner
    case v1::Verb::VERB_NOT_SET:
      break;
  }
  return Internal("The request specifies no operation");
}

v1::OperationEnd OperationRunner::Run(const v1::StartOperation& order,
                                      const HostVerbs::Progress& progress,
                                      const StopRequest& stop) {
  const Time started = parts_.clock->Now();
  const Job job{order, progress, stop, DeadlineOf(order)};
  StatusOr<v1::OperationEnd> result = Internal("Nothing ran");
  try {
    const StatusOr<Prepared> prepared = parts_.validator->Prepare(order);
    result =
        prepared.ok() ? Dispatch(job, *prepared) : StatusOr<v1::OperationEnd>(prepared.status());
  } catch (const std::exception& error) {
    result = Internal(std::string("The operation failed: ") + error.what());
  }
  v1::OperationEnd end;
  if (result.ok()) {
    end = *std::move(result);
  } else {
    end.set_state(v1::OPERATION_STATE_FAILED);
    *end.mutable_error() = ToOperationError(result.status());
    end.mutable_error()->set_nothing_moved(parts_.volumes->HasMovedNothing(order));
    LogWarning("compose", order.operation_id() + " failed: " + end.error().message());
  }
  *end.mutable_started_at() = ToTimestamp(started);
  *end.mutable_ended_at() = ToTimestamp(parts_.clock->Now());
  return end;
}

}  // namespace drover::agent
