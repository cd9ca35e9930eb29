#include "tests/commands/owner.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/commands/output.h"

namespace drover::commands {
namespace {

using namespace std::chrono_literals;

constexpr int kMostCommands = 10;
constexpr int kFailed = 4, kPaused = 5, kAborted = 7;
constexpr Millis kBootTime = 15s;
// No advice can know of a crash that is yet to come.
constexpr Millis kCrashTime = 90s;
constexpr Millis kLongestCommand = 1h;

Site& AddShop(Fleet& fleet, const Sequence& sequence) {
  Site& site =
      fleet.sites.emplace_back("shop", sequence.nodes, sequence.has_repository, sequence.seed);
  site.links = sequence.links;
  rollout::Rules& rules = site.spec.rules;
  rules.join_timeout = rules.recover_stall = rules.snapshot_stall = 60s;
  rules.min_healthy_time = std::chrono::seconds(sequence.watch_seconds);
  for (const std::string version : {"2.19.1", "2.19.4", "2.19.5"}) {
    fleet.tags.insert(version);
    for (const char* build : {"fixed", "exits", "hangs", "crashes", "rejected"}) {
      const std::string tag = version + "-" + build;
      fleet.tags.insert(tag);
      const auto fault = FaultNamed(build);
      for (SimHost& host : site.hosts) {
        if (fault) host.faulty_builds[tag] = *fault;
      }
    }
  }
  return site;
}

bool StartsWithAny(const std::string& text, std::initializer_list<const char*> beginnings) {
  return std::ranges::any_of(beginnings,
                             [&text](const char* one) { return text.starts_with(one); });
}

bool IsRequest(const std::string& printed) {
  return StartsWithAny(printed, {"PUT ", "POST ", "DELETE "});
}

bool HasGoal(const std::string& command) {
  return StartsWithAny(command,
                       {"drover upgrade", "drover restart", "drover rollback", "drover repair"});
}

// Without --continue, a script learns from the exit code that there was nothing to roll back.
int ExitOfRepetition(const std::string& command) {
  const bool is_refused =
      command.starts_with("drover rollback") &&
      (!absl::StrContains(command, " --continue") || absl::StrContains(command, " --tier"));
  return is_refused ? 1 : 0;
}

// These lead to no fix. To dismiss a problem is to accept it.
bool IsDetour(const std::string& command) {
  return StartsWithAny(command,
                       {"drover logs", "drover events", "drover leftovers", "drover dismiss",
                        "drover cluster show", "drover host", "drover snapshot", "drover token"});
}

// What they say or do changes with the cluster, so they are worth another try.
bool AsksForAdvice(const std::string& command) {
  return StartsWithAny(command, {"drover status", "drover repair", "drover rollout show"});
}

}  // namespace

std::optional<simulation::FaultyBuild> FaultNamed(const std::string& name) {
  using simulation::FaultKind;
  using simulation::FaultyBuild;
  if (name == "exits") return FaultyBuild{FaultKind::kNodeRejectsOptions};
  if (name == "hangs") return FaultyBuild{FaultKind::kNodeHangs};
  if (name == "crashes") return FaultyBuild{.crashes_after = 30s};
  if (name != "rejected") return std::nullopt;
  return FaultyBuild{FaultKind::kNodeRejectsOptions, rollout::TrialOutcome::kExited};
}

Owner::Owner(const Sequence& sequence)
    : site(AddShop(fleet, sequence)), drover(fleet), oracle(site, drover) {}

Result Owner::Run(const std::string& command, const std::function<bool()>& during) {
  ++commands;
  oracle.BeforeCommand();
  const Time limit = Now() + kLongestCommand;
  Result result = drover.Drover(command.substr(command.find(' ')),
                                [&] { return Now() < limit && (!during || during()); });
  oracle.Judge(Rule::kWatching, Now() < limit, "`" + command + "` does not end");
  transcript +=
      "\n$ " + command + "\n" + result.output + "exit " + std::to_string(result.exit) + "\n";
  has_succeeded_ = oracle.AfterCommand(command, result);
  return result;
}

const Result& Owner::Type(const std::string& command, const std::function<bool()>& during) {
  last_command = command;
  if (const std::string version = OptionOf(command, "--to"); !version.empty()) target_ = version;
  last_result = Run(command, during);
  if (command.starts_with("drover rollout close")) {
    std::ranges::copy_if(PrintedCommands(last_result.output), std::back_inserter(left_by_close_),
                         [](const std::string& one) { return IsRequest(one); });
    printed_by_close_ = left_by_close_;
  }
  if (absl::StrContains(last_result.output, "send the requests that it printed again"))
    left_by_close_ = printed_by_close_;
  if (has_succeeded_ && StartsWithAny(command, {"drover upgrade", "drover rollback"})) {
    const size_t length = transcript.size();
    const int exit = Run(command, nullptr).exit;
    oracle.Judge(Rule::kRepeat, !oracle.HasChanged(),
                 "the same command has changed something again");
    oracle.Judge(Rule::kRepeat, exit == ExitOfRepetition(command),
                 "the same command exits with " + std::to_string(exit));
    if (oracle.violation().empty()) transcript.resize(length);
  }
  if (oracle.MissingDocuments() > 0 && site.cluster.HasManager() && !drover.IsWorking())
    Run("drover status", nullptr);
  const auto is_closed = [](const SimHost& host) { return host.closed() && host.running(); };
  if (std::ranges::any_of(site.hosts, is_closed) && !drover.IsWorking()) {
    oracle.Judge(Rule::kClosed,
                 absl::StrContains(drover.Drover(" status", nullptr).output, "closed to clients"),
                 "a node is closed, and status does not say so");
  }
  is_refused_advice_ = false;
  CompareAdvice();
  if (StartsWithAny(command, {"drover status"}) ||
      (StartsWithAny(command, {"drover repair"}) && IsRefusal(last_result.exit)))
    JudgeWatching();
  return last_result;
}

void Owner::CompareAdvice() {
  const bool is_status = last_command.starts_with("drover status");
  const bool has_stopped =
      last_result.exit == kFailed || last_result.exit == kPaused || last_result.exit == kAborted;
  recommended_ = has_stopped ? RecommendedByEnding(last_result.output) : "";
  if (OnlyShows(recommended_)) recommended_.clear();
  if (!is_status && recommended_.empty()) return;
  // Past the oracle, whose state is that of the last command.
  const std::string status =
      is_status ? last_result.output : drover.Drover(" status", nullptr).output;
  for (const std::string& command : RecommendedByStatus(status)) {
    if (OnlyShows(command) || command.ends_with(" --keep-writes")) continue;
    if (recommended_.empty()) {
      recommended_ = command;
      continue;
    }
    oracle.Judge(Rule::kSameAdvice, command == recommended_,
                 absl::StrCat("status recommends `", command, "` after `", recommended_, "`"));
  }
  if (const auto open = drover.OpenRollout(site.name);
      open && open->phase == rollout::Phase::kPaused && !recommended_.empty()) {
    const std::string shown = TextAfter(drover.Drover(" rollout show " + site.name, nullptr).output,
                                        "what you can do now\n")
                                  .value_or("");
    const std::string command = RecommendedByEnding(shown);
    oracle.Judge(
        Rule::kSameAdvice, command == recommended_ || OnlyShows(command),
        absl::StrCat("rollout show recommends `", command, "` after `", recommended_, "`"));
  }
  if (!is_status && !oracle.violation().empty()) transcript += "\n$ drover status\n" + status;
  recommended_at_ = Now();
}

void Owner::CarryOut(const std::string& instruction) {
  transcript += "\n$ " + instruction + "\n";
  const auto lock = VirtualTime::Get().Lock();
  simulation::SimCluster& cluster = site.cluster;
  if (instruction.starts_with("docker")) {
    for (SimHost& host : site.hosts) {
      if (absl::StrContains(instruction, host.name())) host.StartByHand();
    }
  } else if (!cluster.HasManager()) {
    transcript += "the cluster does not answer\n";
  } else if (instruction.starts_with("PUT _cluster/settings")) {
    std::istringstream text(instruction.substr(instruction.find('{')));
    nlohmann::json body;
    text >> body;
    for (const auto& [name, value] : body.at("persistent").items())
      cluster.Put(
          {{name, value.is_null() ? std::nullopt : std::optional(value.get<std::string>())}});
  } else if (instruction.starts_with("DELETE _cluster/voting_config_exclusions")) {
    cluster.ClearExclusions();
  } else {
    cluster.running_policies.merge(cluster.stopped_policies);
  }
}

void Owner::Follow(const std::string& printed, const std::function<bool()>& during) {
  // The first would accept a loss unread, and the others need what this installation lacks.
  if (StartsWithAny(printed, {"drover dismiss", "drover token", "drover snapshot",
                              "drover cluster apply", "drover host add", "drover host revoke"}))
    return;
  // Only the lab can run that merge.
  if (printed.ends_with(" --keep-writes")) return oracle.GiveUpRetained();
  if (!printed.starts_with("drover ")) {
    CarryOut(printed);
    return drover.Pass(kBootTime);
  }
  std::string running;
  for (const SimHost& host : site.hosts) running = std::max(running, TagOf(host.Container().image));
  const std::string version =
      printed.starts_with("drover restart") ? running.substr(0, running.find('-')) : target_;
  std::string command = absl::StrReplaceAll(
      printed, {{" IMAGE", " " + ImageOf(version + "-fixed")}, {" VERSION", " " + target_}});
  // As in a terminal, where the owner confirms.
  if (StartsWithAny(command, {"drover rollout resume", "drover rollout abort"}))
    command += " --watch";
  if (HasGoal(command) && !absl::StrContains(command, " --continue") &&
      !absl::StrContains(command, " --plan"))
    command += " --continue";
  if (!IsDetour(command) && !absl::StrContains(command, " --yes")) command += " --yes";
  // Advice is for the state in which it was given.
  const bool is_recommended = printed == recommended_ && Now() == recommended_at_;
  const bool follows_refusal = IsRefusal(last_result.exit) && is_refused_advice_;
  const Result& result = Type(command, during);
  if (is_recommended) JudgeAdvice(printed, follows_refusal);
  oracle.Judge(Rule::kPrinted, result.exit != 1,
               "`" + printed + "` fails: " + result.output.substr(0, result.output.find('\n')));
  const std::vector<std::string> next = PrintedCommands(result.output);
  oracle.Judge(Rule::kPrinted, result.exit != 2 || next.empty() || next != std::vector{printed},
               "the refusal of `" + printed + "` leads only to itself");
}

void Owner::JudgeAdvice(const std::string& printed, bool follows_refusal) {
  const bool is_refused = IsRefusal(last_result.exit);
  oracle.Judge(Rule::kAdvice, !is_refused || !follows_refusal,
               "`" + printed + "` is the second refusal in a row");
  if (!is_refused) return;
  if (NamesTask(last_result.output)) return recommended_.clear();
  const std::string other = RecommendedByRefusal(last_result.output);
  oracle.Judge(Rule::kAdvice, !other.empty() && other != printed,
               "`" + printed + "` is recommended, and its refusal names nothing else");
  is_refused_advice_ = true;
  recommended_ = OnlyShows(other) ? "" : other;
  recommended_at_ = Now();
}

void Owner::JudgeWatching() {
  const auto open = drover.OpenRollout(site.name);
  const auto is_stopped = [](const SimHost& host) { return host.Container().state != "running"; };
  if (!open || site.cluster.HasManager() || std::ranges::none_of(site.hosts, is_stopped)) return;
  // Only the owner can start a host.
  if (NamesTask(last_result.output) && PrintedCommands(last_result.output).empty()) return;
  // It does not count if Drover starts a node within that time.
  const auto starts = [this] {
    int count = 0;
    for (const SimHost& host : site.hosts) count += host.changes().starts;
    return count;
  };
  const int before = starts();
  const std::vector<std::string> advice = PrintedCommands(last_result.output);
  const bool only_watches = std::ranges::all_of(advice, [](const std::string& one) {
    return StartsWithAny(one, {"drover rollout watch", "drover rollout show", "drover status"});
  });
  if (only_watches) drover.Pass(kCrashTime);
  oracle.Judge(Rule::kWatching, !only_watches || starts() > before,
               "search is down, and `" + last_command + "` only advises to watch");
}

void Owner::Heal() {
  site.older_agents.clear();
  site.is_retained_damaged = site.is_copy_stalled = false;
  for (SimHost& host : site.hosts) {
    drover.hosts().SetReachable(host.name(), true);
    std::erase_if(host.faulty_builds,
                  [](const auto& build) { return !absl::StrContains(build.first, '-'); });
  }
  drover.Pass(kBootTime);
}

void Owner::FollowStatus() {
  Type("drover status");
  if (!recommended_.empty()) Follow(std::string(recommended_));
  if (is_refused_advice_ && !recommended_.empty()) Follow(std::string(recommended_));
}

void Owner::EndFaults() {
  transcript += "\n# The faults end.\n";
  Heal();
  drover.PassWhileWorking(1h);
}

void Owner::SendRequestsLeftByClose() {
  if (!site.cluster.HasManager() || left_by_close_.empty()) return;
  for (const std::string& request : std::exchange(left_by_close_, {})) CarryOut(request);
  drover.Pass(70s);  // OpenSearch delays the replicas of a node that has left for a minute
}

void Owner::FollowAdvice() {
  drover.Pass(kCrashTime);
  if (oracle.Trouble().empty()) return;
  std::vector<std::string> advice = {"drover status"};
  std::set<std::string> tried;
  for (int turn = 0; turn < kMostCommands && oracle.violation().empty(); ++turn) {
    SendRequestsLeftByClose();
    if (oracle.Trouble().empty()) break;
    std::erase_if(advice,
                  [&tried](const auto& one) { return IsDetour(one) || tried.contains(one); });
    if (advice.empty()) break;
    const std::string next = advice.front();
    const size_t rollouts = drover.rollout_ids().size();
    const bool was_open = drover.OpenRollout(site.name).has_value();
    tried.insert(next);
    Follow(next);
    drover.PassWhileWorking(1h);
    std::vector<std::string> printed = PrintedCommands(last_result.output);
    if (oracle.HasChanged() || drover.rollout_ids().size() > rollouts ||
        drover.OpenRollout(site.name).has_value() != was_open) {
      // A repair that has started one node may be advised again for another that is stopped.
      const bool may_repeat = (last_result.exit == 0 || last_result.exit == kProblems) &&
                              std::ranges::any_of(site.hosts, [](const SimHost& host) {
                                return host.Container().state != "running";
                              });
      std::erase_if(tried, [&](const auto& one) {
        return (one != next || may_repeat) && AsksForAdvice(one);
      });
      advice = {"drover status"};
      // Such an ending offers its revert, which is no advice for a fault that comes later.
      if (last_result.exit == 0 && next.starts_with("drover rollback")) printed.clear();
      drover.Pass(kCrashTime);
    }
    advice.insert(advice.begin(), printed.begin(), printed.end());
  }
  oracle.Judge(Rule::kDeadEnd, oracle.Trouble().empty(), oracle.Trouble());
}

}  // namespace drover::commands
