#include "tests/commands/oracle.h"

#include <absl/strings/match.h>

#include <algorithm>

namespace drover::commands {
namespace {

constexpr int kReverted = 4, kRolledBack = 6;

bool IsAnyOf(const std::string& command, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&command](const std::string& name) {
    return (command + " ").starts_with("drover " + name + " ");
  });
}

bool OnlyPlans(const std::string& command) {
  return absl::StrContains(command, " --plan") || absl::StrContains(command, " --dry-run") ||
         IsAnyOf(command, {"plan"});
}

// They pass a request to a rollout, and do not wait for what becomes of the nodes.
bool OnlyAsks(const std::string& command) {
  return IsAnyOf(command, {"rollout pause", "rollout abort", "rollout resume", "rollout close"}) &&
         !absl::StrContains(command, " --watch");
}

}  // namespace

bool IsRefusal(int exit) { return exit == 1 || exit == 2 || exit == 3 || exit == 8; }

bool OnlyShows(const std::string& command) {
  return OnlyPlans(command) ||
         IsAnyOf(command, {"status", "events", "logs", "leftovers", "rollout show", "rollout ls",
                           "cluster show", "cluster check", "host ls", "host show"});
}

Oracle::Oracle(const Site& site, Installation& drover)
    : site_(site), drover_(drover), settings_(site.cluster.settings) {
  for (const Document document : PresentDocuments()) acknowledged_[document] = Time();
}

void Oracle::Require(bool holds, const std::string& violation) {
  if (!holds && violation_.empty()) violation_ = violation;
}

void Oracle::Judge(Rule rule, bool holds, const std::string& otherwise) {
  ++applied_.at(static_cast<size_t>(rule));
  Require(holds, Name(rule) + ": " + otherwise);
}

void Oracle::OnWritten(Document document) {
  acknowledged_[document] = Now();
  if (drover_.IsOpen(lossy_rollout_)) given_up_.insert(document);
}

void Oracle::OnRaced(Document document) {
  OnWritten(document);
  if (site_.cluster.Health().status == "red") return;
  has_raced_ = true;
  const std::set<Document> present = PresentDocuments();
  for (const auto& [earlier, at] : acknowledged_) {
    if (at < started_at_ && !present.contains(earlier)) unseen_.insert(earlier);
  }
}

void Oracle::OnDeleted(const std::vector<Document>& documents) {
  given_up_.insert(documents.begin(), documents.end());
}

void Oracle::GiveUpRetained() {
  const auto retains = [](const SimHost& host) { return !host.retained().empty(); };
  if (std::ranges::none_of(site_.hosts, retains)) return;
  const std::set<Document> present = PresentDocuments();
  for (const auto& [document, at] : acknowledged_) {
    if (!present.contains(document)) given_up_.insert(document);
  }
}

std::set<Document> Oracle::PresentDocuments() const {
  std::set<Document> present;
  for (const auto& [index, documents] : site_.cluster.Documents())
    present.insert(documents.begin(), documents.end());
  return present;
}

size_t Oracle::MissingDocuments() const {
  const std::set<Document> present = PresentDocuments();
  return static_cast<size_t>(std::ranges::count_if(acknowledged_, [&](const auto& one) {
    return !present.contains(one.first) && !given_up_.contains(one.first);
  }));
}

std::string Oracle::HostChanges() const {
  std::string changes;
  for (const SimHost& host : site_.hosts) {
    const simulation::HostChanges& counts = host.changes();
    for (const int count : {counts.stops, counts.starts, counts.edits})
      changes += std::to_string(count) + " ";
    changes += host.Container().id + " " + std::to_string(host.retained().size()) + "\n";
  }
  return changes;
}

std::string Oracle::Changes() const {
  std::string changes = HostChanges();
  for (const auto& [name, value] : site_.cluster.settings) changes.append(name).append(value);
  return changes;
}

std::string Oracle::Trouble() const {
  for (const SimHost& host : site_.hosts) {
    if (!site_.Serves(host) || host.faulty_builds.contains(TagOf(host.Container().image)))
      return host.node() + " does not serve, on " + TagOf(host.Container().image);
  }
  if (const size_t missing = MissingDocuments(); missing > 0)
    return std::to_string(missing) + " documents are missing";
  if (site_.cluster.Health().status == "red") return "the cluster is red";
  const bool has_settings = site_.cluster.settings == settings_ &&
                            site_.cluster.exclusions.empty() &&
                            site_.cluster.stopped_policies.empty();
  return has_settings ? "" : "the owner's settings are not restored";
}

std::string Oracle::NewestVersion() const {
  std::string newest = newest_version_;
  for (const SimHost& host : site_.hosts) newest = std::max(newest, host.Facts().version);
  return newest;
}

void Oracle::BeforeCommand() {
  newest_version_ = NewestVersion();
  changes_before_ = Changes();
  const std::vector<std::string>& ids = drover_.rollout_ids();
  rollouts_before_ = ids.size();
  const auto open =
      std::ranges::find_if(ids, [this](const auto& id) { return drover_.IsOpen(id); });
  open_before_ = open == ids.end() ? "" : *open;
  was_working_ = drover_.IsWorking();
  started_at_ = Now();
  missing_before_ = MissingDocuments();
  unseen_.clear();
  has_raced_ = false;
  nodes_before_.clear();
  for (const SimHost& host : site_.hosts)
    nodes_before_.push_back({host.file_image(), host.Facts().version, host.changes().starts});
  present_before_.clear();
  if (site_.cluster.HasManager()) present_before_ = site_.cluster.Documents();
  const auto is_closed = [](const SimHost& host) { return host.closed(); };
  has_answered_ = site_.cluster.HasManager() && std::ranges::none_of(site_.hosts, is_closed);
}

void Oracle::AcceptLoss(const std::string& rollout, const std::string& output) {
  const std::optional<AnnouncedLoss> loss = ReadLoss(output);
  if (!loss) return;
  const Time since = loss->since.value_or(rolled_back_at_.value_or(Time::max()));
  const auto is_lost = [&](Document document) {
    return acknowledged_.contains(document) && acknowledged_.at(document) >= since;
  };
  for (const auto& [document, at] : acknowledged_) {
    if (is_lost(document)) given_up_.insert(document);
  }
  uint64_t dropped = 0;
  for (const auto& [index, documents] : present_before_) {
    if (!absl::StrContains(loss->not_kept, "index " + index))
      dropped += static_cast<uint64_t>(std::ranges::count_if(documents, is_lost));
  }
  lossy_rollout_ = rollout;
  // The plan of a revert does not promise a number.
  if (!loss->since || loss->is_uncounted) return;
  Judge(Rule::kLossCount, loss->count.value_or(0) >= dropped,
        "the plan drops " + std::to_string(dropped) + " documents, and counts " +
            std::to_string(loss->count.value_or(0)));
}

void Oracle::OnStarted(const std::string& rollout, const std::string& command,
                       const Result& result) {
  goals_[rollout] = {OptionOf(command, "--to"), OptionOf(command, "--image")};
  if (IsRefusal(result.exit)) return;
  AcceptLoss(rollout, result.output);
  // Of a plan that upgrades while writes are only in the retained data.
  if (absl::StrContains(result.output, "can no longer be kept")) GiveUpRetained();
  if (absl::StrContains(result.output, "Roll back shop") && !rolled_back_at_)
    rolled_back_at_ = started_at_;
  if (absl::StrContains(result.output, "\nNot rolled back: ")) rolled_back_at_.reset();
}

void Oracle::CheckImages(Rule rule, const Goal& goal, const std::string& output) {
  for (const SimHost& host : site_.hosts) {
    const std::string image = host.Container().image;
    const bool is_asked_for =
        (goal.image.empty() || image == goal.image) && TagOf(image).starts_with(goal.version);
    Judge(rule, is_asked_for, host.node() + " runs " + image);
    if (rule == Rule::kNothingToDo) continue;
    Judge(rule, site_.Serves(host), host.node() + " does not serve");
    // A backup starts the same container again, whatever the owner has written in its file.
    const bool warns = absl::StrContains(output, "names " + TagOf(host.file_image()) + ", but");
    Judge(rule, host.file_image() == image || goal.version.empty() || warns,
          "the file of " + host.node() + " names " + host.file_image());
  }
}

void Oracle::CheckRepair(const std::string& version, const std::string& output) {
  for (size_t i = 0; i < site_.hosts.size(); ++i) {
    const SimHost& host = site_.hosts[i];
    const NodeBefore& before = nodes_before_[i];
    if (host.changes().starts == before.starts) continue;
    const std::string image = host.Container().image;
    const std::string started = "it has started " + host.node() + " on " + image;
    Judge(Rule::kRepair, TagOf(image).starts_with(version), started + ", and names " + version);
    Judge(Rule::kRepair, host.file_image() == image, started + ", which its file does not name");
    // The plan of a repair that is resumed was in the output of an earlier command.
    if (drover_.rollout_ids().size() == rollouts_before_) continue;
    Judge(Rule::kRepair,
          image == before.file_image || absl::StrContains(output, "set " + image + " "),
          started + ", which neither the owner's file nor the plan names");
  }
}

// Of a rollback that only had to end the upgrade.
void Oracle::CheckAbort() {
  Judge(Rule::kAbort, !drover_.IsOpen(open_before_), "the upgrade is still open");
  Judge(Rule::kLoss, MissingDocuments() <= missing_before_, "the abort has lost documents");
  for (size_t i = 0; i < site_.hosts.size(); ++i) {
    const SimHost& host = site_.hosts[i];
    const bool has_started = host.changes().starts > nodes_before_[i].starts;
    Judge(Rule::kAbort, !has_started || host.Facts().version <= nodes_before_[i].data_version,
          "it has upgraded the data of " + host.node());
  }
}

bool Oracle::CheckSuccess(const std::string& command, const Result& result) {
  if (result.exit != 0 && result.exit != kRolledBack && result.exit != kProblems) return false;
  const bool shows_the_past = IsAnyOf(command, {"rollout watch"}) && open_before_.empty();
  if (OnlyShows(command) || shows_the_past || OnlyAsks(command)) return false;
  CheckExitCode(command, result);
  const std::vector<std::string>& ids = drover_.rollout_ids();
  const bool has_started = ids.size() > rollouts_before_;
  // A command may take several steps, and its last plan says what it has reached.
  const size_t last_plan = result.output.rfind("\n  Checks ");
  const std::string output = result.output.substr(last_plan == std::string::npos ? 0 : last_plan);
  const std::optional<Ending> ending = ReadEnding(output);
  // With --unattended, this code also reports the problems of a cluster that was not changed.
  if (!ending && result.exit == kProblems && absl::StrContains(command, " --unattended"))
    return false;
  Require(ending.has_value(), "unread: it exits with " + std::to_string(result.exit) +
                                  ", and the oracle does not know its ending");
  if (!ending) return false;
  const Rule rule = ending->rule;
  const bool is_upgrade = IsAnyOf(command, {"upgrade"});
  Goal goal = is_upgrade ? Goal{OptionOf(command, "--to"), OptionOf(command, "--image")}
                         : goals_[has_started ? ids.back() : open_before_];
  if (rule == Rule::kNothingToDo) {
    CheckImages(rule, is_upgrade ? goal : Goal(), output);
    return false;
  }
  if (rule == Rule::kAbort) {
    CheckAbort();
    return false;
  }
  if (rule == Rule::kRepair) {
    CheckRepair(ending->version, output);
    if (!is_upgrade) return false;
  } else if (rule == Rule::kUpgrade) {
    Judge(rule, goal.version.empty() || goal.version == ending->version,
          "it names " + ending->version);
    goal.version = ending->version;
  } else if (rule == Rule::kRollback) {
    goal = {ending->version};
    if (has_raced_ && result.exit == 0 && missing_before_ == 0 && !was_working_) {
      Judge(Rule::kOutdated, std::ranges::includes(given_up_, unseen_),
            "a client has reached the cluster before its writes");
    }
  }
  if (rule == Rule::kUpgrade || rule == Rule::kRevert) rolled_back_at_.reset();
  CheckImages(rule, goal, output);
  if (result.exit == kProblems &&
      absl::StrContains(output, "The retained data has what is missing"))
    return true;
  // A restart does not bring back what was missing before it.
  Judge(Rule::kLoss, MissingDocuments() <= (goal.version.empty() ? missing_before_ : 0),
        std::to_string(MissingDocuments()) + " documents are missing after a success");
  return true;
}

void Oracle::CheckExitCode(const std::string& command, const Result& result) {
  if (result.exit != 0) return;
  for (const SimHost& host : site_.hosts) {
    Judge(Rule::kServing, site_.Serves(host),
          "`" + command + "` exits with 0, and " + host.node() + " is out of the cluster");
  }
}

// A rollback is all or nothing.
void Oracle::CheckWhole(const std::string& command, const Result& result) {
  const auto has = [&command](const char* text) { return absl::StrContains(command, text); };
  const bool has_ended = result.exit == 0 || result.exit == kReverted || result.exit == kProblems;
  if (!IsAnyOf(command, {"rollback", "rollout rollback"}) || !has_answered_ || was_working_ ||
      !has_ended || has(" --accept-loss") || has(" --discard-writes") || has(" --detach") ||
      drover_.rollout_ids().size() == rollouts_before_)
    return;
  Judge(Rule::kWhole, site_.cluster.IsOpen() && MissingDocuments() <= missing_before_,
        "the cluster answered before the rollback, and no version serves everything now");
}

bool Oracle::AfterCommand(const std::string& command, const Result& result) {
  const std::vector<std::string>& ids = drover_.rollout_ids();
  if (ids.size() > rollouts_before_) OnStarted(ids.back(), command, result);
  // However a rollout ends, it restores the owner's settings, also those that it has adopted.
  const bool only_restores = ids.size() > rollouts_before_ && site_.cluster.settings == settings_ &&
                             changes_before_.starts_with(HostChanges());
  if (!was_working_ && (IsRefusal(result.exit) || OnlyPlans(command)))
    Judge(Rule::kRefusal, !HasChanged() || only_restores, "it has changed the cluster or a host");
  const bool is_script = !absl::StrContains(command, " --continue") &&
                         IsAnyOf(command, {"upgrade", "restart", "repair"});
  if (is_script && !was_working_ && !open_before_.empty()) {
    Judge(Rule::kScript, drover_.IsOpen(open_before_) && !HasChanged(),
          "it has resumed or ended a paused rollout without --continue");
  }
  newest_version_ = NewestVersion();
  if (!PrintedCommands(result.output).empty()) {
    const std::string why = WhyNotPastable(result.output);
    Judge(Rule::kPaste, why.empty(), why);
  }
  const auto says = [&result](const char* text) { return absl::StrContains(result.output, text); };
  const bool says_all_is_well = says("othing needs attention") || says("nothing to repair") ||
                                (says("nothing to undo") && site_.cluster.HasManager());
  if (says_all_is_well && !drover_.IsWorking()) {
    Judge(Rule::kStatus, MissingDocuments() == 0,
          "it says that all is well, and documents are missing");
  }
  if (ShowsBlock(result.output) && !OnlyShows(command))
    Judge(Rule::kBlock, result.exit != 0, "it exits with 0, and one of its checks blocks");
  CheckWhole(command, result);
  return CheckSuccess(command, result);
}

}  // namespace drover::commands
