#include "controller/cli/commands/rollouts/plan_args.h"

#include <algorithm>
#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "common/base/words.h"

namespace drover::cli {
namespace {

constexpr char kOwnBackup[] = "--own-backup";
constexpr char kOutsideWindow[] = "--outside-window";
constexpr char kWindowCheck[] = "P40";

bool IsVersion(const std::string& text) {
  if (text.empty()) return false;
  const bool plain = text.find_first_not_of("0123456789.") == std::string::npos;
  return plain && std::count(text.begin(), text.end(), '.') == 2 && text.find("..") == text.npos &&
         text.front() != '.' && text.back() != '.';
}

// After AddWaive.
void AddOwnBackup(ArgParser* sub, PlanArgs& args) {
  sub->add_option(kOwnBackup, args.own_backup,
                  "Rely on this external backup instead of a snapshot; Drover cannot restore it")
      ->type_name("NAME")
      ->check([](const std::string& name) {
        return name.empty() ? "the backup name must not be empty" : std::string();
      })
      ->needs(sub->get_option("--reason"));
}

}  // namespace

v1::CreatePlanRequest RequestOf(const PlanArgs& args) {
  v1::CreatePlanRequest request;
  request.set_cluster(args.cluster);
  request.set_kind(args.kind);
  // It may choose only for an upgrade with downtime.
  if (!args.strategy.empty() || !args.accept_downtime || args.kind != v1::ROLLOUT_KIND_UPGRADE) {
    request.set_strategy(args.strategy == "full" ? v1::STRATEGY_FULL : v1::STRATEGY_ROLLING);
  }
  if (args.strategy == "rolling") request.set_without_repository(true);
  request.set_leave_failed(args.leave_failed);
  request.set_backup_only(args.backup_only);
  request.set_unattended(args.unattended);
  if (const std::optional<Millis> time = ParseDuration(args.min_healthy_time)) {
    request.mutable_min_healthy_time()->set_seconds(time->count() / 1000);
    request.mutable_min_healthy_time()->set_nanos(
        static_cast<int32_t>(time->count() % 1000 * 1'000'000));
  }
  if (const std::optional<Millis> age = ParseDuration(args.min_release_age))
    request.mutable_min_release_age()->set_seconds(age->count() / 1000);
  request.set_to_version(args.to);
  request.set_image(args.image);
  request.set_adopt(args.adopt);
  if (!args.ends.empty()) request.set_ends(args.ends);
  request.set_from_files(args.from_files);
  for (const std::string& member : args.members) request.add_members(member);
  request.set_accept_downtime(args.accept_downtime);
  request.set_accept_no_return(args.accept_no_return);
  request.set_wait_for_window(args.wait_for_window);
  request.set_follow_path(args.kind == v1::ROLLOUT_KIND_UPGRADE && !args.one_hop && !args.adopt);
  for (const std::string& version : args.via) request.add_via(version);
  for (const std::string& check : args.waive.checks) {
    if (!args.rehearse || check != kRehearsalWaiver) request.add_waive(check);
  }
  if (args.outside_window) request.add_waive(kWindowCheck);
  if (request.waive_size() > 0) request.set_waive_reason(args.waive.reason);
  if (!args.own_backup.empty()) {
    request.set_own_backup(args.own_backup);
    request.set_own_backup_reason(args.waive.reason);
  }
  return request;
}

Status CheckCommand(const PlanArgs& args) {
  if (!args.to.empty() && !IsVersion(args.to) && !IsVersionRange(args.to))
    return InvalidArgument(NotATarget(args.to) +
                           ". For another tag, add --image REPOSITORY:TAG to the version in it");
  if (args.rehearse && !args.choice.empty())
    return InvalidArgument("--rehearse applies to one cluster: name it");
  if (!args.max_backup_age.empty() && args.detach) {
    return InvalidArgument("--max-backup-age cannot be combined with --detach: it acts at the end");
  }
  if (args.keep_backups > 0 && args.detach) {
    return InvalidArgument("--keep-backups cannot be combined with --detach: it acts at the end");
  }
  for (const std::string& version : args.via) {
    if (IsVersion(version)) continue;
    return InvalidArgument("'" + version +
                           "' is not a version: expected three numbers such as 2.19.1");
  }
  return OkStatus();
}

Status CheckWhich(const PlanArgs& args, const std::string& command) {
  const Choice& choice = args.choice;
  if (!choice.selector.empty() && choice.all) {
    return InvalidArgument("--selector and --all cannot be combined: use one of them");
  }
  if (args.cluster.empty() && choice.empty()) {
    return InvalidArgument("a cluster name is required: " + command +
                           " CLUSTER. For several clusters, use --selector env=prod or --all. For "
                           "a project on this host, give its directory, such as .");
  }
  if (args.cluster.empty() || choice.empty()) return OkStatus();
  const std::string option = choice.all ? "--all" : "--selector";
  return InvalidArgument("cluster " + args.cluster + " and " + option +
                         " cannot be combined: use one of them");
}

std::string TargetOptions(const PlanArgs& args) {
  if (args.to.empty() && !args.from_files && !args.image.empty() &&
      args.kind == v1::ROLLOUT_KIND_UPGRADE)
    return " --image " + ShellWord(args.image);
  return (args.from_files ? " --from-files" : "") + (args.to.empty() ? "" : " --to " + args.to);
}

std::string UpgradeCommand(const PlanArgs& args) {
  const bool restarts = args.kind == v1::ROLLOUT_KIND_RESTART;
  std::string command =
      (restarts ? printed::Restart(args.cluster) : printed::Upgrade(args.cluster)) +
      TargetOptions(args);
  if (!args.members.empty()) command += " --members " + ShellWord(Joined(args.members, ","));
  for (const std::string& version : args.via) command += " --via " + version;
  if (!args.image.empty() && (!args.to.empty() || args.from_files || restarts))
    command += " --image " + ShellWord(args.image);
  if (args.accept_no_return) command += " --accept-no-return";
  if (!args.strategy.empty()) command += " --strategy " + args.strategy;
  if (args.leave_failed) command += " --leave-failed";
  if (args.unattended) command += " --unattended";
  if (args.rehearse) command += " --rehearse";
  const RehearsalArgs& rehearsal = args.rehearsal;
  command += printed::Option("--searches", rehearsal.searches.name) +
             printed::Option("--host", rehearsal.host) +
             printed::Option("--snapshot", rehearsal.snapshot) +
             printed::Option("--indices", Joined(rehearsal.indices, ","));
  if (rehearsal.sample != RehearsalArgs::kDefaultSample)
    command += " --sample " + std::to_string(rehearsal.sample);
  if (rehearsal.all) command += " --all-indices";
  if (!args.min_healthy_time.empty()) command += " --min-healthy-time " + args.min_healthy_time;
  if (!args.min_release_age.empty() && IsVersionRange(args.to))
    command += " --min-release-age " + args.min_release_age;
  if (args.accept_downtime) command += " --accept-downtime";
  const WaiveArgs& waive = args.waive;
  for (const std::string& check : waive.checks) command += " --waive " + check;
  if (args.outside_window) command += std::string(" ") + kOutsideWindow;
  if (args.wait_for_window) command += " --wait-for-window";
  if (!args.own_backup.empty()) command += " --own-backup " + ShellWord(args.own_backup);
  if (!waive.reason.empty()) command += " --reason " + ShellWord(waive.reason);
  return command;
}

void AddDowntime(ArgParser* sub, PlanArgs& args) {
  sub->add_flag("--accept-downtime", args.accept_downtime,
                "Allow downtime while the only cluster manager restarts, or for a full-cluster "
                "restart in single-host mode");
}

void AddMinHealthyTime(ArgParser* sub, PlanArgs& args) {
  sub->add_option(
         "--min-healthy-time", args.min_healthy_time,
         std::string(
             "How long the first data node must serve before the rollout continues (default: ") +
             (args.kind == v1::ROLLOUT_KIND_RESTART ? "0s)"
                                                    : "10m if unattended, rules.min_healthy_time "
                                                      "in a rolling upgrade, otherwise 0s)"))
      ->type_name("DURATION")
      ->check([](const std::string& text) {
        return ParseDuration(text) ? std::string() : "expected a duration such as 0s, 90s or 5m";
      });
}

void AddStrategy(ArgParser* sub, PlanArgs& args) {
  sub->add_option("--strategy", args.strategy,
                  "rolling, or full: a full-cluster restart (default: full for one node, and in "
                  "single-host mode without a repository). With either, volume backups can take "
                  "the place of a repository")
      ->OneOf({"rolling", "full"})
      ->type_name("STRATEGY");
}

void AddExceptions(ArgParser* sub, PlanArgs& args) {
  AddWaive(sub, args.waive);
  AddOwnBackup(sub, args);
}

void AddOutsideWindow(ArgParser* sub, PlanArgs& args) {
  sub->add_flag(kOutsideWindow, args.outside_window,
                "Start even if the rollout does not fit into an open maintenance window")
      ->needs(sub->get_option("--reason"));
  sub->add_flag("--wait-for-window", args.wait_for_window,
                args.backup_only
                    ? "Stop the nodes in the next maintenance window"
                    : "Take the snapshot and pull the images now, and stop nodes in the next "
                      "maintenance window")
      ->excludes(sub->get_option(kOutsideWindow));
}

const v1::CheckResult* ClosedWindow(const v1::Plan& plan) {
  const auto closed = std::find_if(plan.checks().begin(), plan.checks().end(), [](const auto& one) {
    return one.id() == kWindowCheck && one.verdict() == v1::VERDICT_WARN;
  });
  return closed == plan.checks().end() ? nullptr : &*closed;
}

void AddSelector(ArgParser* sub, std::string& selector) {
  sub->add_option("--selector", selector,
                  "Select clusters by label: env=prod,region!=us; also: ring in (a,b), ring notin "
                  "(a), ring, !ring")
      ->type_name("SELECTOR")
      ->check([](const std::string& text) {
        return text.empty() ? "the selector must not be empty" : std::string();
      });
}

void AddChoice(ArgParser* sub, Choice& choice) {
  AddSelector(sub, choice.selector);
  sub->add_flag("--all", choice.all, "Select all clusters");
}

void AddTarget(ArgParser* sub, PlanArgs& args) {
  AddName(sub, "name", args.cluster, "CLUSTER", "Cluster name");
  ArgOption* const to =
      sub->add_option(
             "--to", args.to,
             "Target version, or the newest allowed release in a range: 2.19, 2, patch or latest. "
             "Required unless --image or --from-files is given")
          ->type_name("VERSION");
  sub->Validate([&args, to]() -> std::string {
    if (!args.min_release_age.empty() && !IsVersionRange(args.to))
      return "--min-release-age needs a range, such as --to patch";
    if (to->count() > 0 || args.from_files || !args.image.empty()) return "";
    return "--to is required, unless --image or --from-files is given. To see the newer "
           "releases: drover outdated " +
           (args.cluster.empty() ? "." : ShellWord(args.cluster));
  });
  sub->add_flag(
      "--from-files", args.from_files,
      "Roll out the images that the Compose files name, and edit no file. --to is then needed "
      "only if the tag is not a version");
  sub->add_option(
         "--min-release-age", args.min_release_age,
         "Let a range such as --to patch skip images that were built less than this long ago")
      ->type_name("DURATION")
      ->check([](const std::string& text) {
        return ParseDuration(text) ? std::string() : "expected a duration such as 12h or 3d";
      });
  sub->add_option("--via", args.via, "Intermediate version to upgrade to first; can be repeated")
      ->type_name("VERSION")
      ->Repeatable();
  sub->add_flag("--accept-no-return", args.accept_no_return,
                "In a major upgrade, do not pause while a rollback still keeps search up");
  sub->add_flag("--one-hop", args.one_hop, "Refuse an upgrade that needs an intermediate version");
  sub->add_option("--image", args.image,
                  "Full target image reference, in which {version} is replaced (default: the "
                  "current image with a new tag). Without --to, it is pulled to read its version")
      ->type_name("REF");
  AddStrategy(sub, args);
  sub->add_flag("--leave-failed", args.leave_failed,
                "If the new version does not start, do not return to the old one");
  AddMinHealthyTime(sub, args);
  AddExceptions(sub, args);
  AddDowntime(sub, args);
}

void AddStart(ArgParser* sub, PlanArgs& args) {
  sub->add_flag("-y,--yes", args.yes, "Do not ask for confirmation");
  sub->add_flag("--detach", args.detach, "Start the rollout without watching it");
}

void AddDryRun(ArgParser* sub, PlanArgs& args) {
  sub->add_flag("--dry-run", args.dry_run, "Show the plan, and change nothing");
}

void AddWaive(ArgParser* sub, WaiveArgs& args) {
  ArgOption* const waive =
      sub->add_option("--waive", args.checks, "Continue even if this check blocks; can be repeated")
          ->type_name("CHECK")
          ->allow_extra_args(false);
  ArgOption* const reason =
      sub->add_option("--reason", args.reason, "Justification to record")->type_name("TEXT");
  waive->needs(reason);
  sub->Validate([sub, waive, reason]() -> std::string {
    const ArgOption* const own = sub->get_option(kOwnBackup);
    const ArgOption* const outside = sub->get_option(kOutsideWindow);
    if (reason->count() == 0 || waive->count() > 0 || (own != nullptr && own->count() > 0))
      return "";
    if (outside != nullptr && outside->count() > 0) return "";
    return own == nullptr ? "--reason requires --waive"
                          : "--reason requires --waive or --own-backup";
  });
}

}  // namespace drover::cli
