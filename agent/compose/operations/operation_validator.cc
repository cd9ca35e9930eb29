#include "agent/compose/operations/operation_validator.h"

#include <algorithm>
#include <exception>
#include <optional>

#include "agent/compose/operations/image_operations.h"
#include "agent/compose/operations/volume_order.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "common/base/words.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

// The arguments that are validated alike for all operations.
struct Named {
  std::string verb;
  std::optional<std::string> service;
  std::optional<std::string> image;
  std::optional<Millis> stop_time;
};

std::optional<Named> NamedBy(const v1::Verb& verb) {
  switch (verb.verb_case()) {
    case v1::Verb::kPullImage:
      return Named{"PullImage", verb.pull_image().service(), verb.pull_image().image(), {}};
    case v1::Verb::kUseLocalImage:
      return Named{
          "PullImage", verb.use_local_image().service(), verb.use_local_image().image(), {}};
    case v1::Verb::kSetImage:
      return Named{"SetImage", verb.set_image().service(), verb.set_image().image(), {}};
    case v1::Verb::kRestoreFile:
      return Named{"RestoreFile", {}, {}, {}};
    case v1::Verb::kStopService:
      return Named{"StopService",
                   verb.stop_service().service(),
                   {},
                   verb.stop_service().has_timeout()
                       ? std::optional<Millis>(ToMillis(verb.stop_service().timeout()))
                       : std::nullopt};
    case v1::Verb::kUpService:
      return Named{"UpService", verb.up_service().service(), {}, {}};
    case v1::Verb::kStartFormer:
      return Named{"UpService", verb.start_former().service(), {}, {}};
    case v1::Verb::kCopyVolume:
      return Named{"CopyVolume", verb.copy_volume().service(), {}, {}};
    case v1::Verb::kRestoreVolume:
      return Named{"RestoreVolume", verb.restore_volume().service(), {}, {}};
    case v1::Verb::kSetAsideVolume:
      return Named{"SetAsideVolume", verb.set_aside_volume().service(), {}, {}};
    case v1::Verb::kTrialStart: {
      const v1::TrialStart& trial = verb.trial_start();
      return Named{"UpService",
                   trial.service(),
                   trial.image().empty() ? std::nullopt : std::optional(trial.image()),
                   {}};
    }
    case v1::Verb::kCompareVolume:
      return Named{"CopyVolume", verb.compare_volume().service(), {}, {}};
    case v1::Verb::kRestoreContainer:
      return Named{"RestoreVolume", verb.restore_container().volume().service(), {}, {}};
    case v1::Verb::kAwaitAnswer:
      return Named{"UpService", verb.await_answer().service(), {}, {}};
    case v1::Verb::kReleaseBackup:
      return Named{"CopyVolume", verb.release_backup().service(), {}, {}};
    case v1::Verb::kRunHook:  // see HookRunner
    case v1::Verb::VERB_NOT_SET:
      break;
  }
  return std::nullopt;
}

Status CheckService(const Prepared& prepared, const std::string& service) {
  const std::vector<std::string> names = ServiceNames(prepared.files);
  if (std::find(names.begin(), names.end(), service) != names.end()) return OkStatus();
  const std::string known = Joined(names, ", ");
  return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
                   "The project " + prepared.place.name + " in " + prepared.place.working_dir +
                       " has no service " + service + "; it has " + known);
}

}  // namespace

Status OperationValidator::CheckArguments(const v1::StartOperation& order) {
  const std::optional<Named> named = NamedBy(order.verb());
  if (!named) {
    return VerbError(v1::OPERATION_ERROR_CODE_UNSUPPORTED_VERB,
                     "The agent does not support this operation; upgrade the agent on this host");
  }
  if (order.has_deadline() && ToTime(order.deadline()) <= parts_.clock->Now()) {
    return VerbError(
        v1::OPERATION_ERROR_CODE_DEADLINE_PASSED,
        "The request had expired when it arrived; check the clocks of the host and the controller");
  }
  if (!IsProjectName(order.project())) {
    return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_PROJECT,
                     "\"" + order.project().substr(0, 200) + "\" is not a valid project name");
  }
  const std::shared_ptr<const Policy> policy = parts_.policy->Current();
  DROVER_RETURN_IF_ERROR(policy->AllowsVerb(named->verb));
  if (order.verb().up_service().closed()) DROVER_RETURN_IF_ERROR(policy->AllowsRollback());
  if (named->service && !IsServiceName(*named->service)) {
    return VerbError(v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE,
                     "\"" + named->service->substr(0, 200) + "\" is not a valid service name");
  }
  if (named->image) {
    const auto image = ParseImageReference(*named->image);
    if (!image.ok()) {
      return AsVerbError(v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND, image.status());
    }
    DROVER_RETURN_IF_ERROR(policy->AllowsImage(*named->image));
  }
  DROVER_RETURN_IF_ERROR(CheckVolume(order.verb()));
  if (named->stop_time) {
    if (*named->stop_time < Millis(0)) {
      return VerbError(v1::OPERATION_ERROR_CODE_POLICY_DENIED,
                       "The stop timeout must not be negative");
    }
    DROVER_RETURN_IF_ERROR(policy->AllowsStopTime(*named->stop_time));
  }
  return OkStatus();
}

StatusOr<Prepared> OperationValidator::Prepare(const v1::StartOperation& order) {
  DROVER_RETURN_IF_ERROR(CheckArguments(order));
  const std::optional<Named> named = NamedBy(order.verb());
  Prepared prepared;
  prepared.scan = parts_.catalog->Scan();
  if (!prepared.scan.engine.ok()) {
    return AsVerbError(v1::OPERATION_ERROR_CODE_ENGINE_DOWN, prepared.scan.engine);
  }
  // Compose names the files that it would read, pull and write; none is needed for what is there.
  if (order.verb().has_start_former()) return prepared;
  DROVER_ASSIGN_OR_RETURN(prepared.place, ProjectCatalog::Find(prepared.scan, order.project(),
                                                               named->service.value_or("")));
  DROVER_ASSIGN_OR_RETURN(prepared.files, parts_.catalog->Open(prepared.place));
  if (named->service) {
    DROVER_RETURN_IF_ERROR(CheckService(prepared, *named->service));
    // In a rollback the file is restored while the container still has the new image.
    parts_.catalog->AddShell(prepared.scan, {*named->service}, &prepared.files, &prepared.place,
                             order.verb().up_service().kept().image());
  }
  if (order.verb().has_up_service()) {
    const StatusOr<std::string> image = ImageToStart(parts_.catalog, prepared, *named->service);
    if (!image.ok()) {
      return AsVerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT, image.status());
    }
    DROVER_RETURN_IF_ERROR(parts_.policy->Current()->AllowsImage(*image));
  }
  if (order.verb().has_restore_file()) DROVER_RETURN_IF_ERROR(parts_.files->CheckRestore(order));
  return prepared;
}

v1::OperationError OperationValidator::Check(const v1::StartOperation& order) {
  try {
    const StatusOr<Prepared> prepared = Prepare(order);
    return prepared.ok() ? v1::OperationError() : ToOperationError(prepared.status());
  } catch (const std::exception& error) {
    return ToOperationError(
        Internal(std::string("Validating the request failed: ") + error.what()));
  }
}

}  // namespace drover::agent
