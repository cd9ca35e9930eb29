// Operations as the engine sees them: plain structs beside the RPC messages.
#ifndef DROVER_CONTROLLER_MODEL_OPERATION_H_
#define DROVER_CONTROLLER_MODEL_OPERATION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/health/node_run.h"
#include "controller/model/host_view.h"
#include "controller/model/node_access.h"
#include "controller/model/path_fault.h"

namespace drover::rollout {

struct PullImage {
  std::string service, image;
  // Use the image that is on the host. See drover.agent.v1.UseLocalImage for the two names.
  bool local = false;
  std::string retain_as = {}, restore = {};
  bool operator==(const PullImage&) const = default;
};
struct SetImage {
  std::string service, image, expect;
  // Other services that may get another image by the same edit.
  std::vector<std::string> along = {};
  // Where yet another one would, the file stays as it is, and that is a success.
  bool or_leave = false;
  bool operator==(const SetImage&) const = default;
};
struct RestoreFile {
  OperationId operation_id;
  bool operator==(const RestoreFile&) const = default;
};
// What the container that Compose makes next has to have of the one that is there.
struct Kept {
  std::vector<std::string> paths;  // folders in it that hold data
  std::string image, image_id;     // the image that will be started; empty: any
  bool in_file = false;            // the project's files must name `image`
  bool data_was_replaced = false;  // see drover.agent.v1.Kept
  std::string version = {};        // likewise
  bool operator==(const Kept&) const = default;
};
// Nothing is stopped where `kept` would not be kept.
struct StopService {
  std::string service;
  Millis timeout{};
  // Gets SIGTERM as well where it is not the container's main process; empty: none.
  std::string process = {};
  Kept kept = {};
  bool by_engine = false;  // without Compose and its hooks
  bool operator==(const StopService&) const = default;
};
// A new container that does not have what is `kept` is not started.
struct UpService {
  std::string service;
  bool recreate = false;
  Kept kept = {};
  // Where the new container cannot be made or started, the one from before is started again, and
  // the operation fails all the same.
  bool or_former = false;
  // Id of the container that is started as it is, by the Engine alone; empty: it comes up by
  // Compose.
  std::string former = {};
  // The start fails if a container of another image has run since the backup of this name.
  std::string backup = {};
  bool closed = false, without_jobs = false;          // see drover.agent.v1.UpService
  std::map<std::string, std::string> bootstrap = {};  // likewise
  bool operator==(const UpService&) const = default;
};
// In the order of drover.agent.v1.CopyPurpose. The numbers are stored.
enum class CopyPurpose { kBackup, kReturn, kContainer, kLive };
// A cold copy of what a stopped service keeps at `path`; a whole one of that name stays as it is.
struct CopyVolume {
  std::string service, path, name;
  bool or_configured = false;  // without a container, copy what Compose would mount
  CopyPurpose purpose = CopyPurpose::kBackup;
  std::string watermark = {};  // of kLive: the agent removes it before its disk reaches that
  bool operator==(const CopyVolume&) const = default;
};
// Removes a backup of another purpose than kBackup.
struct ReleaseBackup {
  std::string service, name;
  bool operator==(const ReleaseBackup&) const = default;
};
// Puts the cold copy `name` in the place of what a stopped service keeps at `path`; that is set
// aside as `aside`, unless it was already.
struct RestoreVolume {
  std::string service, path, name, aside;
  std::vector<std::string> shards = {};  // see drover.agent.v1.RestoreVolume
  bool operator==(const RestoreVolume&) const = default;
};
// Leaves an empty folder at `path`; what was there is kept as `name`. Done once it stays as it is.
struct SetAsideVolume {
  std::string service, path, name;
  bool operator==(const SetAsideVolume&) const = default;
};
// The numbers are stored.
enum class HookPart { kRun, kUndo, kVerify, kAction };
// See drover.agent.v1.RunHook. An action needs only its name and part, and its order no project.
struct RunHook {
  std::string name = {};
  HookPart part = HookPart::kRun;
  std::string cluster = {}, node = {}, service = {};
  std::string key = {};  // the same for a run and its undo
  bool serving = false;
  bool operator==(const RunHook&) const = default;
};
// These four are described in drover.agent.v1. What they need to know about OpenSearch's files is
// added from node_files.h when they are sent.
struct TrialStart {
  std::string service, image;
  std::vector<std::string> data_paths = {};
  bool empty_data = false;
  std::string backup = {};
  Millis timeout{};
  bool closed = false;
  bool operator==(const TrialStart&) const = default;
};
// What a node must not have done since its backup. Each includes those before it. The numbers are
// stored.
enum class NodeUse { kWrite, kJoin, kVote };
// Whether the node may have done that since the backup `name`.
struct CompareVolume {
  std::string service, name;
  NodeUse use = NodeUse::kWrite;
  bool operator==(const CompareVolume&) const = default;
};
struct RestoreContainer {
  RestoreVolume volume;
  std::string image_id;
  bool keep_data = false;
  NodeUse unless = NodeUse::kWrite;
  bool operator==(const RestoreContainer&) const = default;
};
struct AwaitAnswer {
  std::string service;
  int port = 0;
  std::string path = {};
  Millis timeout{};
  bool operator==(const AwaitAnswer&) const = default;
};
using Verb = std::variant<PullImage, SetImage, RestoreFile, StopService, UpService, CopyVolume,
                          RestoreVolume, SetAsideVolume, RunHook, TrialStart, CompareVolume,
                          RestoreContainer, AwaitAnswer, ReleaseBackup>;

// Whether it leaves nothing half done if it is canceled.
bool IsCancelable(const Verb& verb);

// "PullImage", "SetImage", …: as a host's policy file spells it.
std::string VerbName(const Verb& verb);
std::string OperationInWords(const Verb& verb);  // "the trial start"

// What the controller orders. `host` is the host's name, `project` the Compose project's.
struct OperationOrder {
  OperationId id;
  std::string host, project;
  Verb verb;
  Time deadline{};
  // Where it has not begun by then it does not begin: what it rests on was looked at too long ago.
  std::optional<Time> begin_by = std::nullopt;
  bool operator==(const OperationOrder&) const = default;
};

enum class OperationState { kAccepted, kRunning, kSucceeded, kFailed, kInterrupted, kRefused };

// The same reasons as drover.agent.v1.OperationErrorCode, in its order.
enum class OperationErrorCode {
  kNone,
  kUnknownProject,
  kUnknownService,
  kPolicyDenied,
  kFileChanged,
  kEngineDown,
  kDiskFull,
  kDeadlinePassed,
  kStaleEpoch,
  kImageNotFound,
  kInvalidProject,
  kComposeFailed,
  kCanceled,
  kUnsupportedVerb,
  kRegistryUnreachable,
  kInternal,
  kHookFailed,
  kNewerData
};

// In the order of drover.agent.v1.TrialOutcome.
enum class TrialOutcome { kNone, kStarted, kExited, kTimedOut, kDataUnused };

// See drover.agent.v1.TrialRun.
struct TrialRun {
  TrialOutcome outcome = TrialOutcome::kNone;
  int exit_code = 0;
  bool oom_killed = false;
  std::vector<std::string> log = {};
  uint64_t memory_limit_bytes = 0, heap_bytes = 0;
  bool small_heap = false, lower_limit = false;
  bool hung = false;
  std::optional<std::set<std::string>> plugins = std::nullopt;
  std::vector<std::string> omitted = {};
  NodeAccess access = {};
  std::vector<PathFault> path_faults = {};
  std::string not_closed = {};
  bool operator==(const TrialRun&) const = default;
};

struct OperationEnd {
  OperationState state = OperationState::kSucceeded;
  OperationErrorCode error = OperationErrorCode::kNone;
  std::string message;              // of a PullImage that succeeded: why what was there is used
  std::vector<std::string> output;  // last lines of the command, bounded
  Time started_at{}, ended_at{};
  // Of the verb that ended; fields of other verbs stay empty.
  std::string digest, image_id;                         // PullImage, UpService
  std::string path, old_sha256, new_sha256, old_image;  // SetImage
  std::string container_id;                             // StopService, UpService
  int exit_code = 0;                                    // StopService, RunHook
  bool killed = false;                                  // StopService
  Millis took{};                                        // StopService
  std::string passed_on;  // StopService: to whom its signal was passed on
  std::string copy;       // CopyVolume: the copy's folder on the host
  // RestoreVolume, SetAsideVolume: the folder on the host that holds what was set aside.
  std::string aside = {};
  uint64_t bytes = 0;         // of the copy, or of what was set aside
  bool former = false;        // UpService: `container_id` is the container from before
  std::string followed = {};  // UpService: what was done beside it, a sentence
  // SetImage, RestoreFile: the file stays as it is because of these services.
  std::vector<std::string> left_for = {};
  bool result_unknown = false;   // RunHook: it timed out or was cut off, and may have taken effect
  bool nothing_to_undo = false;  // RunHook: the hook has no `undo`
  TrialRun trial = {}, current_trial = {};  // TrialStart
  uint64_t shared_bytes = 0;                // CopyVolume
  std::string added = {};                   // CompareVolume
  // RestoreContainer, which also sets `container_id` and `aside`, and `path` to the saved log.
  bool intact = false;
  std::vector<std::string> edited_files = {};
  int status_code = 0;  // AwaitAnswer, which also sets `path`
  // See StopServiceResult and RestoreContainerResult in drover.agent.v1.
  bool skipped_hooks = false;
  std::vector<std::string> differences = {};
  bool nothing_moved = false;             // a RestoreVolume or SetAsideVolume that failed
  health::DashboardsRun dashboards = {};  // AwaitAnswer
  bool operator==(const OperationEnd&) const = default;
};

struct OperationProgress {
  std::string text;
  int64_t current_bytes = 0, total_bytes = 0;
  bool operator==(const OperationProgress&) const = default;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_OPERATION_H_
