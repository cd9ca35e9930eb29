#include "tests/commands/oracle.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "tests/commands/output.h"

namespace drover::commands {
namespace {

constexpr int kRolledBack = 6;

bool IsRefusal(int exit) { return exit == 1 || exit == 2 || exit == 3 || exit == 8; }

// The version in "Upgraded to 2.19.4. It has …".
std::optional<std::string> VersionAfter(const std::string& output, const std::string& label) {
  const std::optional<std::string> rest = TextAfter(output, label);
  if (!rest) return std::nullopt;
  const std::string word = rest->substr(0, rest->find(' '));
  return word.substr(0, word.find_last_of("0123456789") + 1);
}

}  // namespace

Oracle::Oracle(const Site& site, Installation& drover)
    : site_(site), drover_(drover), settings_(site.cluster.settings) {
  for (const Document document : PresentDocuments()) acknowledged_[document] = Time();
}

void Oracle::Require(bool holds, const std::string& violation) {
  if (!holds && violation_.empty()) violation_ = violation;
}

void Oracle::OnWritten(Document document) {
  acknowledged_[document] = Now();
  if (drover_.IsOpen(lossy_rollout_)) given_up_.insert(document);
}

void Oracle::OnDeleted(const std::vector<Document>& documents) {
  given_up_.insert(documents.begin(), documents.end());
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
  present_before_.clear();
  if (site_.cluster.HasManager()) present_before_ = site_.cluster.Documents();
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
  Require(!loss->since || loss->is_uncounted || loss->count.value_or(0) >= dropped,
          "loss: the plan drops " + std::to_string(dropped) + " documents, and counts " +
              std::to_string(loss->count.value_or(0)));
}

void Oracle::OnStarted(const std::string& rollout, const std::string& command,
                       const Result& result) {
  goals_[rollout] = {OptionOf(command, "--to"), OptionOf(command, "--image")};
  if (IsRefusal(result.exit)) return;
  AcceptLoss(rollout, result.output);
  if (absl::StrContains(result.output, "Roll back shop") && !rolled_back_at_)
    rolled_back_at_ = started_at_;
}

void Oracle::CheckImages(const Goal& goal, const std::string& output, bool must_serve) {
  for (const SimHost& host : site_.hosts) {
    const std::string image = host.Container().image;
    const bool is_asked_for =
        (goal.image.empty() || image == goal.image) && TagOf(image).starts_with(goal.version);
    Require(is_asked_for, "success: " + host.node() + " runs " + image);
    if (!must_serve) continue;
    Require(site_.Serves(host), "success: " + host.node() + " does not serve");
    // A backup starts the same container again, whatever the owner has written in its file.
    const bool warns = absl::StrContains(output, "names " + TagOf(host.file_image()) + ", but");
    Require(host.file_image() == image || goal.version.empty() || warns,
            "success: the file of " + host.node() + " names " + host.file_image());
  }
}

bool Oracle::CheckSuccess(const std::string& command, const Result& result) {
  if (result.exit != 0 && result.exit != kRolledBack) return false;
  const std::vector<std::string>& ids = drover_.rollout_ids();
  const bool has_started = ids.size() > rollouts_before_;
  const std::string ended = has_started ? ids.back() : open_before_;
  // A command may take several steps, and its last plan says what it has reached.
  const size_t last_plan = result.output.rfind("\n  Checks ");
  const std::string output = result.output.substr(last_plan == std::string::npos ? 0 : last_plan);
  Goal goal = goals_[ended];
  if (command.starts_with("drover upgrade ") && !has_started)
    goal = {OptionOf(command, "--to"), OptionOf(command, "--image")};
  if (ended.empty() || drover_.IsOpen(ended)) {
    // It has found nothing to do.
    if (command.starts_with("drover upgrade ") && !absl::StrContains(command, " --dry-run"))
      CheckImages(goal, output, /*must_serve=*/false);
    return false;
  }
  if (const auto version = VersionAfter(output, "Upgraded to ")) {
    Require(goal.version.empty() || goal.version == *version, "success: it names " + *version);
    goal.version = *version;
    rolled_back_at_.reset();
  } else if (const auto old = VersionAfter(output, "Rolled back to ")) {
    goal = {*old};
  } else if (absl::StrContains(output, "Reverted the rollback")) {
    rolled_back_at_.reset();
  } else if (!absl::StrContains(output, "\nRestarted") &&
             !absl::StrContains(output, "\nBacked up")) {
    return false;
  }
  CheckImages(goal, output, /*must_serve=*/true);
  // A restart does not bring back what was missing before it.
  Require(MissingDocuments() <= (goal.version.empty() ? missing_before_ : 0),
          "loss: " + std::to_string(MissingDocuments()) + " documents are missing after a success");
  return true;
}

bool Oracle::AfterCommand(const std::string& command, const Result& result) {
  const std::vector<std::string>& ids = drover_.rollout_ids();
  if (ids.size() > rollouts_before_) OnStarted(ids.back(), command, result);
  const bool only_plans = absl::StrContains(command, " --plan") ||
                          absl::StrContains(command, " --dry-run") ||
                          command.starts_with("drover plan");
  // However a rollout ends, it restores the owner's settings, also those that it has adopted.
  const bool only_restores = ids.size() > rollouts_before_ && site_.cluster.settings == settings_ &&
                             changes_before_.starts_with(HostChanges());
  Require(
      was_working_ || !HasChanged() || only_restores || (!IsRefusal(result.exit) && !only_plans),
      "refusal: it has changed the cluster or a host");
  const bool is_script =
      !absl::StrContains(command, " --continue") &&
      (command.starts_with("drover upgrade") || command.starts_with("drover re"));
  Require(!is_script || was_working_ || open_before_.empty() ||
              (drover_.IsOpen(open_before_) && !HasChanged()),
          "script: it has resumed or ended a paused rollout without --continue");
  newest_version_ = NewestVersion();
  const auto says = [&result](const char* text) { return absl::StrContains(result.output, text); };
  const bool says_all_is_well = says("othing needs attention") || says("nothing to repair") ||
                                (says("nothing to undo") && site_.cluster.HasManager());
  Require(!says_all_is_well || drover_.IsWorking() || MissingDocuments() == 0,
          "status: it says that all is well, and documents are missing");
  return CheckSuccess(command, result);
}

}  // namespace drover::commands
