#include "controller/cli/backup/backup.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "common/base/files.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/cli/backup/failed_uploads.h"
#include "controller/cli/backup/restic.h"
#include "controller/cli/commands/rollouts/keep_backups.h"
#include "controller/cli/commands/rollouts/plan.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/render/format.h"
#include "controller/cli/unattended/failed_rollout.h"

namespace drover::cli {
namespace {

struct BackupArgs : PlanArgs {
  bool upload_only = false, original_is_gone = false;
};

StatusOr<std::set<std::string>> ProjectsOfCluster(Session& session) {
  DROVER_ASSIGN_OR_RETURN(const auto registered, local::RegisteredClusters(session));
  const auto file =
      std::ranges::find(registered, session.local()->cluster, &local::ClusterFile::name);
  if (file == registered.end())
    return NotFound("there is no such cluster; name its project's directory, such as .");
  std::set<std::string> projects;
  for (const local::ServiceRef& member : file->members) projects.insert(member.project);
  return projects;
}

StatusOr<FileLock> LockBackupsOfCluster(Session& session) {
  DROVER_ASSIGN_OR_RETURN(const auto projects, ProjectsOfCluster(session));
  return LockBackups(session.local()->state, *projects.begin());
}

Status CheckResticRepository(Session& session, const ResticArgs& args, bool is_original = false) {
  DROVER_ASSIGN_OR_RETURN(const auto projects, ProjectsOfCluster(session));
  if (projects.size() > 1)
    return FailedPrecondition("a restic backup holds one project, but the nodes are in " +
                              ListInWords({projects.begin(), projects.end()}) + "; use snapshots");
  if (is_original)
    DROVER_RETURN_IF_ERROR(WriteFileAtomically(
        OriginMarker(session.local()->state, *projects.begin()), kOriginalIsGone, 0600));
  Status status = CallRestic(session, args, "backup-" + session.local()->cluster,
                             {{"step", "check"}, {"project", *projects.begin()}})
                      .status();
  if (status.ok())
    session.Say("The restic repository works. The backup is uploaded while the nodes serve.",
                Tone::kDim);
  if (status.code() != StatusCode::kFailedPrecondition) return status;
  return Unavailable("cannot use the restic repository: " + Message(status) +
                     "\nNo node was stopped. Check its location, password and free space, and that "
                     "no other restic command uses it");
}

// The newest that is still on this host. It has no name if there is none.
StatusOr<v1::VolumeBackup> NewestVolumeBackup(Session& session) {
  v1::ListLeftoversRequest list;
  list.set_cluster(session.local()->cluster);
  DROVER_ASSIGN_OR_RETURN(
      auto listed, local::Ask(session.connection().fleet(), &v1::FleetService::Stub::ListLeftovers,
                              list, kObserveTimeout));
  std::vector<v1::Leftover> copies(listed.leftovers().begin(), listed.leftovers().end());
  std::ranges::sort(copies, std::greater(),
                    [](const auto& one) { return one.created_at().seconds(); });
  for (const v1::Leftover& one : copies) {
    if (one.kind() != v1::LEFTOVER_KIND_COLD_COPY) continue;
    v1::GetRolloutRequest request;
    request.set_id(one.rollout());
    request.set_with_volume_backup(true);
    const auto found =
        local::Ask(session.connection().rollouts(), &v1::RolloutService::Stub::GetRollout, request);
    if (found.status().code() == StatusCode::kNotFound) continue;
    DROVER_RETURN_IF_ERROR(found.status());
    if (found->volume_backup().name() == one.name()) return found->volume_backup();
  }
  if (!listed.unseen().empty())
    return Unavailable(listed.unseen(0).what() + ": " + listed.unseen(0).reason());
  return v1::VolumeBackup();
}

Status SendNewestBackup(Session& session, const ResticArgs& args, bool must_exist) {
  DROVER_ASSIGN_OR_RETURN(const v1::VolumeBackup backup, NewestVolumeBackup(session));
  nlohmann::json result;
  if (!backup.name().empty()) {
    DROVER_ASSIGN_OR_RETURN(result,
                            CallRestic(session, args, "backup-" + session.local()->cluster,
                                       {{"step", "upload"},
                                        {"project", backup.nodes(0).member().project()},
                                        {"backup", nlohmann::json::parse(ToJson(backup))}}));
  }
  if (result.empty()) {
    const std::string none = "this host has no backup of the cluster that can be uploaded";
    if (must_exist) return NotFound(none + "; take a new one");
    session.Say("warning: " + none, Tone::kWarn);
    return OkStatus();
  }
  const std::string what = "backup of " + Moment(backup.taken_at(), Time()),
                    snapshot = "restic snapshot " + result.value("snapshot_id", "").substr(0, 8);
  if (!result.contains("data_added")) {
    session.Say("The " + what + " is already in " + snapshot + ".");
    return RecordUpload(session, OkStatus());
  }
  session.Say("Uploaded the " + what + " as " + snapshot + ", which adds " +
                  FormatBytes(result.at("data_added")) + " before compression.",
              Tone::kGood);
  return RecordUpload(session, OkStatus());
}

Status ExplainFailedUpload(Session& session, const ResticArgs& args, const Status& status) {
  if (status.ok() || status.code() == StatusCode::kNotFound) return status;
  // A timer's log is read in another directory.
  std::error_code error;
  const std::string path = std::filesystem::canonical(session.local()->path, error);
  std::string command =
      "drover backup " + (error ? session.local()->cluster : ShellWord(path)) + " --upload-only";
  const bool is_printable = !args.repository.empty() && !args.password_file.empty() &&
                            WithoutUrlPassword(args.repository, args.repository) == args.repository;
  if (is_printable)
    command += " " + ShellOption("--restic-repository", args.repository) + " " +
               ShellOption("--restic-password-file", args.password_file);
  return RecordUpload(
      session, Unavailable("the backup is only on this host, because its upload failed: " +
                           Message(status) + "\nTo upload it without another stop" +
                           (is_printable ? ": " : ", add your restic options to: ") + command));
}

// It would block every later backup and upgrade. True if there was one.
bool AbortFailedBackup(Session& session) {
  for (const local::OpenWork& open :
       local::ListOpenWork(session.connection()).value_or(std::vector<local::OpenWork>())) {
    if (open.cluster != session.local()->cluster || !open.is_backup || !open.paused_at ||
        !open.paused_by_failure)
      continue;
    // Otherwise the cluster is down, and the abort would wait for it.
    const std::optional<v1::Rollout> rollout = FetchRolloutNow(session, open.id);
    if (rollout && rollout->changed_settings().empty())
      return AbortPausedRollout(session, open.id, *open.paused_at, "it has failed");
  }
  return false;
}

Exit TakeVolumeBackup(Session& session, const PlanArgs& args) {
  if (args.yes) AbortFailedBackup(session);
  if (const std::optional<Exit> attached = local::Attach(session, args)) return *attached;
  v1::Plan plan;
  if (const grpc::Status status = CreatePlan(session, args, plan); !status.ok())
    return session.Fail(status);
  const Exit exit = RunPlan(session, args, plan);
  return exit == Exit::kPaused && args.yes && AbortFailedBackup(session) ? Exit::kFailed : exit;
}

Exit RunBackup(Session& session, const BackupArgs& given) {
  if (given.dry_run) {
    const Status usable = CheckUpload(session, given);
    return usable.ok() ? MakePlan(session, given) : session.Fail(usable);
  }
  const PlanArgs args = local::WithDefaults(session, given);
  const StatusOr<FileLock> lock = LockBackupsOfCluster(session);
  if (!lock.ok()) return session.Fail(lock.status());
  const bool uploads = given.upload_only || NamesRepository(session.env(), args.restic);
  if (const Status usable =
          uploads || given.original_is_gone
              ? CheckResticRepository(session, args.restic, given.original_is_gone)
              : OkStatus();
      !usable.ok())
    return session.Fail(RecordUpload(session, usable));
  Exit exit = given.upload_only ? Exit::kOk : TakeVolumeBackup(session, args);
  const bool is_taken = exit == Exit::kOk || exit == Exit::kProblems;
  if (is_taken && uploads) {
    exit = WithUpload(
        session, exit,
        ExplainFailedUpload(session, args.restic,
                            SendNewestBackup(session, args.restic, /*must_exist=*/true)));
  } else if (exit == Exit::kWatchEnded && uploads) {
    session.Say(
        "The backup will not be uploaded. Once it has finished, run the command again with "
        "--upload-only.",
        Tone::kWarn);
  } else if (is_taken) {
    session.Say(
        "The backup stays on this host, and is lost with its disk. To keep one elsewhere, add "
        "--restic-repository and --restic-password-file.",
        Tone::kWarn);
  }
  // A refusal changes nothing.
  return given.upload_only || (!is_taken && exit != Exit::kFailed)
             ? exit
             : KeepNewestBackups(session, args, exit);
}

}  // namespace

Status CheckUpload(Session& session, const PlanArgs& args) {
  if (!args.restic.given()) return OkStatus();
  if (session.local() == nullptr || !args.choice.empty())
    return InvalidArgument(
        "the restic options need the path of a project, such as .; a fleet uses snapshots");
  if (args.detach)
    return InvalidArgument(
        "the restic options cannot be combined with --detach: the upload comes last");
  if (args.strategy == "rolling")
    return InvalidArgument(
        "a rolling upgrade takes no volume backup for restic: omit --strategy rolling");
  // The check may create the repository.
  if (args.dry_run) return RepositoryLocation(session.env(), args.restic).status();
  return CheckResticRepository(session, args.restic);
}

Status UploadAfterUpgrade(Session& session, const PlanArgs& args, Exit upgraded) {
  if (!args.restic.given() || upgraded == Exit::kError || upgraded == Exit::kRefused)
    return OkStatus();
  if (upgraded == Exit::kWatchEnded) {
    session.Say("The backup has not been uploaded. For that, run the same command again.",
                Tone::kWarn);
    return OkStatus();
  }
  const StatusOr<FileLock> lock = LockBackupsOfCluster(session);
  return ExplainFailedUpload(
      session, args.restic,
      lock.ok() ? SendNewestBackup(session, args.restic, /*must_exist=*/false) : lock.status());
}

Exit WithUpload(Session& session, Exit exit, const Status& upload) {
  if (upload.ok()) return exit;
  session.Fail(upload);
  return exit == Exit::kOk ? Exit::kProblems : exit;
}

void AddBackup(ArgParser& app, Command& selected) {
  auto args = std::make_shared<BackupArgs>();
  args->kind = v1::ROLLOUT_KIND_RESTART;
  args->strategy = "full";
  args->backup_only = true;
  args->keep_backups = 1;
  ArgParser* sub =
      app.add_subcommand("backup", "Back up a project on this host, with a short stop");
  AddName(sub, "name", args->cluster, "CLUSTER", "Cluster name");
  AddResticOptions(sub, args->restic);
  sub->add_flag("--upload-only", args->upload_only,
                "Upload the newest volume backup; stop no node");
  sub->add_flag("--original-is-gone", args->original_is_gone,
                "This restored cluster replaces the original, so it may use its restic repository");
  sub->add_option("--keep-backups", args->keep_backups,
                  "Number of this command's backups to keep on this host (default 1); 0 keeps all")
      ->type_name("N");
  AddWaive(sub, args->waive);
  AddOutsideWindow(sub, *args);
  AddDowntime(sub, *args);
  AddDryRun(sub, *args);
  sub->get_option("--dry-run")->excludes(sub->get_option("--upload-only"));
  sub->add_flag("-y,--yes", args->yes, "Do not ask for confirmation");
  OnRun(sub, selected, args, &RunBackup);
  Declare(sub, selected,
          {.path = local::PathUse::kProject, .in_fleet = "drover snapshot create CLUSTER"});
}

}  // namespace drover::cli
