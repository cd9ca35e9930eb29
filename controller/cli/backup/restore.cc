// `drover restore`: drover-agent puts the files and the data in place, and a repair starts the
// nodes.
#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "common/base/files.h"
#include "common/base/quoting.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "controller/cli/backup/backup.h"
#include "controller/cli/backup/restic.h"
#include "controller/cli/commands/rollouts/repair.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/policy.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/local/startup.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/short/short_plan.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

using nlohmann::json;

std::vector<std::string> TextsAt(const json& plan, const char* key) {
  return plan.value(key, std::vector<std::string>());
}

class BackupRestore {
 public:
  void AddOptions(ArgParser* sub) {
    AddName(sub, "name", args_.cluster, "CLUSTER", "Directory");
    AddResticOptions(sub, args_.restic);
    sub->add_option("--snapshot", snapshot_,
                    "ID of the restic snapshot (default: the project's newest)")
        ->type_name("ID");
    sub->add_flag("--keep-files", keep_files_, "Keep existing files that differ from the backup's");
    sub->add_flag("--original-is-gone", original_is_gone_,
                  "The cluster of the backup no longer runs, so this one may write to its "
                  "repositories");
    AddWaive(sub, args_.waive);
    sub->add_flag("--dry-run,--plan", plan_only_, "Only show what would be written");
    sub->add_flag("-y,--yes", args_.yes, "Do not ask for confirmation");
  }

  // No value if the nodes are to be started.
  StatusOr<std::optional<Exit>> PlaceFiles(Session& session) {
    const local::Mode& mode = *session.local();
    std::error_code error;
    directory_ = std::filesystem::canonical(mode.path, error);
    if (!std::filesystem::is_directory(directory_, error))
      return InvalidArgument(
          args_.cluster +
          " is not a directory: name the project's directory, or a new empty one, such as .");
    DROVER_ASSIGN_OR_RETURN(const FileLock client, local::RegisterClient(mode.state));
    const std::string scratch = "restore-" + crypto::Sha256Hex(directory_).substr(0, 12);
    json request = {{"step", "restore"},
                    {"directory", directory_},
                    {"snapshot", snapshot_},
                    {"keep_files", keep_files_}};
    DROVER_ASSIGN_OR_RETURN(plan_, CallRestic(session, args_.restic, scratch, request));
    DROVER_RETURN_IF_ERROR(FromJson(plan_.at("backup").dump(), "drover.json", backup_));
    std::optional<FileLock> restoring;
    if (!plan_only_) {
      DROVER_ASSIGN_OR_RETURN(lock_, LockBackups(mode.state, plan_.at("project")));
      DROVER_ASSIGN_OR_RETURN(restoring, LockForRestore(mode.state, plan_.at("project")));
      DROVER_ASSIGN_OR_RETURN(const bool is_starting, IsAlreadyStarting(session));
      if (is_starting && original_is_gone_)
        session.Say("The restore has already started, so --original-is-gone has no effect.",
                    Tone::kWarn);
      if (is_starting) return std::nullopt;
    }
    original_is_gone_ = original_is_gone_ || plan_.value("replaces_original", false);
    session.Explain(Render(session.is_table() ? session.OutView() : session.ErrView()));
    if (!plan_only_) DROVER_RETURN_IF_ERROR(AskAboutOriginal(session));
    if (plan_only_ || !session.Confirm("\nRestore now?", args_.yes)) {
      session.Say("Nothing was changed.");
      return plan_only_ ? Exit::kOk : Exit::kError;
    }
    DROVER_RETURN_IF_ERROR(
        WriteFileAtomically(OriginMarker(mode.state, plan_.at("project")),
                            original_is_gone_ ? kOriginalIsGone : backup_.cluster_uuid(), 0600));
    request.update(
        {{"snapshot", plan_.at("snapshot")},
         {"confirmed", plan_},
         {"unfinished_marker", UnfinishedRestoreMarker(mode.state, plan_.at("project"))}});
    const StatusOr<json> images = CallRestic(session, args_.restic, scratch, request);
    if (images.status().code() == StatusCode::kAborted)
      return Aborted(Message(images.status()) + "; to finish the restore, run the command again. " +
                     (IsFile(request.at("unfinished_marker"))
                          ? "Leave the nodes stopped until then"
                          : "No data was replaced, but a partial download may be left in "
                            ".drover-kept/.download in each data directory"));
    DROVER_RETURN_IF_ERROR(images.status());
    for (const auto& [service, image] : images->items())
      (*backup_.mutable_contents()->mutable_images())[service] = image.get<std::string>();
    return std::nullopt;
  }

  Exit StartNodes(Session& session) {
    args_.yes = true;
    const Exit exit = StartRestoredNodes(session, args_, backup_.contents(), [&] {
      std::error_code ignored;
      std::filesystem::remove(UnfinishedRestoreMarker(session.local()->state, plan_.at("project")),
                              ignored);
    });
    const std::vector<std::string> up = TextsAt(plan_, "up");
    if (up.empty() || (exit != Exit::kOk && exit != Exit::kProblems)) return exit;
    const std::vector<std::string> outdated = TextsAt(plan_, "outdated");
    for (const std::string& one : outdated) session.Say(one + ".", Tone::kWarn);
    session.SayLines(
        {Line(outdated.empty() ? "To start the project's other services:"
                               : "To replace that, and start the project's other services:"),
         Line("  " + Sanitize(ShellCommand(up)), Tone::kBold)});
    return exit;
  }

 private:
  // What the restored nodes would share with the original cluster; empty if there is nothing.
  [[nodiscard]] std::string SharedStorage() const {
    std::vector<std::string> parts;
    const auto& sections = backup_.contents().sections();
    if (const auto repositories = sections.find("repositories"); repositories != sections.end()) {
      for (const auto& [name, definition] : repositories->second.objects()) parts.push_back(name);
    }
    std::ranges::sort(parts);
    std::string text = parts.empty() ? "" : "snapshot " + NearestInWords(parts, "");
    if (const auto& policies = backup_.contents().policies(); !policies.empty())
      text += (text.empty() ? "" : ", and ") +
              ("the snapshot policies " + NearestInWords({policies.begin(), policies.end()}, ""));
    return text;
  }

  // Two clusters that write to one repository damage it.
  Status AskAboutOriginal(Session& session) {
    const bool uses_remote_store = plan_.value("uses_remote_store", false);
    if (!original_is_gone_ && !args_.yes && session.env().CanAsk())
      original_is_gone_ = session.Confirm(
          "\nIs the original cluster on " + Sanitize(plan_.value("host", "")) + " gone for good?",
          false);
    backup_.mutable_contents()->set_is_copy(!original_is_gone_);
    if (original_is_gone_ || !uses_remote_store) return OkStatus();
    return FailedPrecondition(
        "these nodes would write to the remote-backed storage of the original cluster. Restore a "
        "snapshot instead; if that cluster is gone for good, add --original-is-gone");
  }

  // Whether an earlier run has begun the repair. Fails if the project has another open rollout.
  StatusOr<bool> IsAlreadyStarting(Session& offline) const {
    const LocalState& state = offline.local()->state;
    DROVER_ASSIGN_OR_RETURN(const auto variables, local::ChildVariables(offline.env(), state));
    DROVER_RETURN_IF_ERROR(local::Grant(state, {}));
    DROVER_ASSIGN_OR_RETURN(const auto connection,
                            local::StartAndConnect(offline.env(), state, variables, {}));
    Session session(offline.env(), offline.options(), connection.get(), offline.local());
    DROVER_ASSIGN_OR_RETURN(const auto registered, local::RegisteredClusters(session));
    DROVER_ASSIGN_OR_RETURN(const auto all, local::ListOpenWork(*connection));
    for (const local::OpenWork& open : all) {
      const auto file = std::ranges::find(registered, open.cluster, &local::ClusterFile::name);
      if (file == registered.end() || !file->HasMemberIn({plan_.value("project", "")})) continue;
      if (open.is_restore && plan_.at("was_installed")) return true;
      return FailedPrecondition("rollout " + open.id +
                                " of this project has to end first. For its state and your "
                                "choices: drover rollout show " +
                                open.id);
    }
    return false;
  }

  [[nodiscard]] std::string PathInWords(const std::string& path) const {
    return path.starts_with(directory_ + "/") ? path.substr(directory_.size() + 1)
                                              : path + " (outside the project)";
  }

  [[nodiscard]] std::string PathsInWords(const char* key, const std::string& remark) const {
    std::vector<std::string> paths = TextsAt(plan_, key);
    for (std::string& path : paths) path = PathInWords(path);
    return paths.empty() ? "" : Joined(paths, ", ") + remark;
  }

  [[nodiscard]] std::string DataInWords(const json& node) const {
    const std::string service = node.at("service"), volume = node.at("volume"),
                      directory = node.at("directory");
    if (node.at("is_installed"))
      return service + ": already restored, so existing files are kept too";
    return service + ": " + FormatBytes(node.at("bytes")) + " into " +
           (!directory.empty() ? "directory " + PathInWords(directory)
            : volume.empty()   ? "an anonymous volume"
                               : "volume " + volume) +
           "; any data there is kept aside";
  }

  [[nodiscard]] Lines Render(const View& view) const {
    Lines out{Line(Sanitize("Restore project " + plan_.value("project", "") + " in " + directory_),
                   Tone::kBold),
              Line()};
    const auto row = [&](const char* label, const std::string& value, Tone tone = Tone::kPlain) {
      AppendPlanRow(out, label, value, tone, view);
    };
    row("Backup", "snapshot " + plan_.value("snapshot", "") + " of project " +
                      backup_.nodes(0).member().project() + " on " + plan_.value("host", "") +
                      ", " + Moment(backup_.taken_at(), Time()) + "; later writes are not in it");
    std::set<std::string> images;
    bool stops = false;
    for (const json& node : plan_.at("nodes")) {
      row("Data", DataInWords(node));
      images.insert(node.value("image", ""));
      stops = stops || node.at("has_container");
    }
    row("Image", ListInWords({images.begin(), images.end()}) + " as it was, with OpenSearch " +
                     backup_.version() + "; set in the Compose file if that names another");
    row("Writes", PathsInWords("written", ""));
    row("Replaces", PathsInWords("replaced", "; each is kept as NAME.before-restore-TIME"),
        Tone::kWarn);
    row("Creates", Joined(TextsAt(plan_, "created"), ", "));
    if (const auto omitted = TextsAt(plan_, "omitted"); !omitted.empty())
      row("Omits", ListInWords(omitted) + "; copy what you need from the old host", Tone::kWarn);
    if (const std::string shared = SharedStorage(); !shared.empty())
      row("Snapshots",
          "it has " + shared +
              (original_is_gone_ ? ", which it uses again"
                                 : "; it writes no snapshot unless you confirm that the original "
                                   "cluster is gone (--original-is-gone)"));
    if (!original_is_gone_)
      row("Backups",
          "this copy uploads none to that repository, unless you confirm that the original cluster "
          "is gone");
    if (plan_.value("uses_remote_store", false))
      row("Warning",
          "remote-backed indexes get the present data of their storage, and not that of the backup",
          Tone::kWarn);
    if (stops) row("Downtime", "running nodes stop once the download is verified", Tone::kWarn);
    if (stops)
      row("Warning", "rollback does not undo a restore; to be able to return, take a backup first",
          Tone::kWarn);
    if (plan_.at("was_installed") && !plan_.at("nodes").at(0).at("is_installed"))
      row("Warning",
          "this snapshot was already restored here; what was written since is kept aside",
          Tone::kWarn);
    row("Warning",
        PathsInWords("unused", " is not part of the backup; check which files Compose then reads"),
        Tone::kWarn);
    if (const auto names = TextsAt(plan_, "exported"); !names.empty())
      row("Warning",
          "no file sets " + ListInWords(names) + "; set that before you run Compose yourself",
          Tone::kWarn);
    return out;
  }

  PlanArgs args_;
  std::string snapshot_, directory_;
  bool keep_files_ = false, plan_only_ = false, original_is_gone_ = false;
  json plan_;
  v1::VolumeBackup backup_;
  std::optional<FileLock> lock_;
};

}  // namespace

void AddBackupRestore(ArgParser& app, Command& selected) {
  const auto restore = std::make_shared<BackupRestore>();
  ArgParser* sub =
      app.add_subcommand("restore", "Restore a project from restic, also on a new host");
  restore->AddOptions(sub);
  sub->callback([&selected, restore] {
    selected.run = [restore](Session& session) { return restore->StartNodes(session); };
  });
  const auto place_files = [restore](Session& session) {
    const StatusOr<std::optional<Exit>> placed = restore->PlaceFiles(session);
    return placed.ok() ? *placed : session.Fail(placed.status());
  };
  Declare(sub, selected,
          {.path = local::PathUse::kProject,
           .down = local::WhenDown::kRepair,
           .in_fleet = "drover snapshot restore CLUSTER SNAPSHOT",
           .before = place_files});
}

}  // namespace drover::cli
