#include "tests/commands/player.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include <algorithm>

#include "tests/commands/goals.h"
#include "tests/commands/output.h"
#include "tests/commands/owner.h"

namespace drover::commands {
namespace {

using Words = std::vector<std::string>;
using namespace std::chrono_literals;

constexpr Millis kTimeByHand = 15s;

class Player {
 public:
  explicit Player(const Sequence& sequence) : sequence_(sequence), owner_(sequence) {}

  Verdict Run() && {
    for (const Step& step : sequence_.steps) {
      if (!oracle_.violation().empty()) break;
      const Words words = SplitWords(step.line);
      const bool is_known = RunCommand(step, words) || RunEvent(step.line, words);
      oracle_.Require(is_known, "file: `" + step.line + "` is no step");
      for (const std::string& detail : step.details) Expect(detail);
    }
    if (oracle_.violation().empty()) {
      owner_.EndFaults();
      sequence_.goal == "advice" ? owner_.FollowAdvice() : ReachGoal(owner_, sequence_);
    }
    return {oracle_.violation(), std::move(owner_.transcript), owner_.commands,
            static_cast<int>(owner_.drover.rollout_ids().size()), oracle_.applied()};
  }

 private:
  int Number(const Words& words, size_t position) {
    int number = 0;
    oracle_.Require(position < words.size() && absl::SimpleAtoi(words[position], &number),
                    "file: `" + absl::StrJoin(words, " ") + "` lacks its number");
    return number;
  }

  [[nodiscard]] int Count(const std::string& what) const {
    if (what.starts_with("second")) return static_cast<int>(ToUnixMillis(Now()) / 1000 % 1'000'000);
    int count = 0;
    for (const SimHost& host : site_.hosts)
      count += what.starts_with("stop") ? host.changes().stops : host.changes().starts;
    return count;
  }

  // "interrupt after 2 starts"
  std::function<bool()> Interruption(const Step& step) {
    for (const std::string& detail : step.details) {
      const Words words = SplitWords(detail);
      if (words.front() != "interrupt") continue;
      const std::string& what = words.back();
      return [this, what, limit = Count(what) + Number(words, 2)] { return Count(what) < limit; };
    }
    return nullptr;
  }

  // "meanwhile start os-1"
  std::function<void()> StartMeanwhile(const Step& step) {
    for (SimHost& host : site_.hosts) {
      if (std::ranges::count(step.details, "meanwhile start " + host.node()) > 0)
        return [&host] { host.StartByHand(); };
    }
    return nullptr;
  }

  bool RunCommand(const Step& step, const Words& words) {
    const std::string& verb = words.front();
    const std::function<bool()> during = Interruption(step);
    site_.on_comparison = StartMeanwhile(step);
    for (SimHost& host : site_.hosts) {
      host.starts_before_up =
          std::ranges::count(step.details, "meanwhile start " + host.node() + " late") > 0;
    }
    for (const std::string& detail : step.details) {
      if (detail.starts_with("shows "))
        owner_.drover.awaited_output = detail.substr(detail.find(' ') + 1);
    }
    if (verb == "drover") {
      const std::vector<std::string>& ids = owner_.drover.rollout_ids();
      owner_.Type(
          absl::StrReplaceAll(step.line, {{"REPOSITORY", simulation::kRepository},
                                          {"FIRST", ids.empty() ? "0" : ids.front()},
                                          {"PREVIOUS", ids.size() < 2 ? "0" : ids[ids.size() - 2]},
                                          {"LAST", ids.empty() ? "0" : ids.back()}}),
          during);
    } else if (verb == "again") {
      if (!owner_.last_command.empty()) owner_.Type(std::string(owner_.last_command), during);
    } else if (verb == "printed") {
      const Words printed =
          is_output_current_ ? PrintedCommands(owner_.last_result.output) : Words();
      const auto position = static_cast<size_t>(Number(words, 1) - 1);
      // Advice is for the state in which it was given.
      printed.empty() ? owner_.Follow("drover status")
                      : owner_.Follow(printed[position % printed.size()], during);
    } else if (verb == "recommended") {
      owner_.FollowStatus();
    } else if (verb == "backup") {
      const std::string plan = owner_.drover.PlanBackup(site_.name);
      if (!plan.empty()) owner_.Type("drover apply " + plan + " --yes", during);
    } else {
      return false;
    }
    site_.on_comparison = nullptr;
    is_output_current_ = true;
    return true;
  }

  void Write(int count) {
    // Apart from what happens before and after, so that the time of a backup tells them apart.
    owner_.drover.Pass(10ms);
    // A write waits for a primary that is starting.
    if (site_.cluster.HasManager() && site_.cluster.Health().status == "red")
      owner_.drover.Pass(5s);
    for (int i = 0; i < count; ++i) {
      if (const auto document = site_.Write("logs")) oracle_.OnWritten(*document);
    }
    owner_.drover.Pass(10ms);
  }

  bool ChangeHost(SimHost& host, const Words& words) {
    const std::string& verb = words.front();
    const auto fault = FaultNamed(words.back());
    if (verb == "break" && words.size() == 4 && fault) {
      host.faulty_builds[words[2]] = *fault;
      return true;
    }
    if (verb == "stop") {
      host.StopByHand();
    } else if (verb == "down") {
      host.StopByHand();
      site_.removed_containers[host.name()] = host.Container().started_at;
    } else if (verb == "wipe") {
      host.StopByHand();
      host.DeleteData();
    } else if (verb == "start") {
      host.StartByHand();
    } else if (verb == "up" && words.size() == 3) {
      host.UpByHand(words[2]);
    } else if (verb == "edit" && words.size() == 3) {
      host.EditByHand(words[2]);
    } else if (verb == "outdate") {
      site_.older_agents.insert(host.name());
    } else if (verb == "lose") {
      owner_.drover.hosts().SetReachable(host.name(), false);
    } else {
      return false;
    }
    owner_.drover.Pass(kTimeByHand);
    return true;
  }

  bool RunEvent(const std::string& line, const Words& words) {
    owner_.transcript += "\n# " + line + "\n";
    is_output_current_ = false;
    const std::string& verb = words.front();
    if (line == "restart controller") {
      owner_.drover.RestartController();
    } else if (line == "heal") {
      owner_.Heal();
    } else if (line == "delete snapshots") {
      for (const rollout::SnapshotView& one : site_.cluster.Snapshots())
        site_.cluster.DeleteSnapshot(one.repository, one.name, /*with_repository=*/false);
    } else if (line == "delete volume backups") {
      for (const std::string& name : site_.hosts.front().Leftovers()) {
        if (name.ends_with("-live")) site_.hosts.front().RemoveLeftover(name);
      }
    } else if (line == "omit marks") {
      site_.has_marks = false;
    } else if (line == "damage retained data") {
      site_.is_retained_damaged = true;
    } else if (line == "stall copy") {
      site_.is_copy_stalled = true;
    } else if (line == "lock repository" || line == "unlock repository") {
      site_.is_repository_readable = verb == "unlock";
    } else if (verb == "race" && words.size() == 2) {
      site_.busy_index = words[1];
      site_.on_shipped = [this](simulation::Document id) { oracle_.OnRaced(id); };
      site_.on_operation = [this](const auto&...) {
        if (owner_.last_command.starts_with("drover rollback")) site_.Ship();
      };
    } else if (verb == "wait") {
      if (words.size() > 1) owner_.drover.Pass(std::chrono::seconds(Number(words, 1)));
      owner_.drover.PassWhileWorking(10min);
    } else if (verb == "write") {
      Write(Number(words, 1));
    } else if (verb == "create" && words.size() == 2) {
      if (const auto document = site_.Write(words[1])) oracle_.OnWritten(*document);
      owner_.drover.Pass(kTimeByHand);
    } else {
      const auto host = std::ranges::find_if(site_.hosts, [&words](const SimHost& one) {
        if (words.size() < 2) return false;
        return words[1] == "upgraded" ? TagOf(one.Container().image) != simulation::kOldVersion
                                      : words[1] == one.node();
      });
      return host != site_.hosts.end() && ChangeHost(*host, words);
    }
    return true;
  }

  [[nodiscard]] std::string Seen(const std::string& what) const {
    if (what == "exit") return std::to_string(owner_.last_result.exit);
    Words tags;
    for (const SimHost& host : site_.hosts) tags.push_back(TagOf(host.Container().image));
    std::ranges::sort(tags);
    if (what == "runs") return absl::StrJoin(tags, " ");
    size_t count = 0;
    for (const auto& [index, documents] : site_.cluster.Documents()) count += documents.size();
    return std::to_string(count);
  }

  void Expect(const std::string& detail) {
    const std::string what = detail.substr(0, detail.find(' '));
    const std::string wanted = detail.substr(std::min(what.size() + 1, detail.size()));
    if (what == "exit" || what == "runs" || what == "documents") {
      oracle_.Require(Seen(what) == wanted, "expected: `" + detail + "`, and saw " + Seen(what));
    } else if (what == "says" || what == "shows" || what == "omits") {
      oracle_.Require(absl::StrContains(owner_.last_result.output, wanted) == (what != "omits"),
                      "expected: `" + detail + "`");
    } else {
      oracle_.Require(what == "interrupt" || detail.starts_with("meanwhile start os-"),
                      "file: `" + detail + "` is no expectation");
    }
  }

  const Sequence& sequence_;
  Owner owner_;
  Site& site_ = owner_.site;
  Oracle& oracle_ = owner_.oracle;
  bool is_output_current_ = false;
};

}  // namespace

Verdict Play(const Sequence& sequence) { return Player(sequence).Run(); }

Sequence Shorten(Sequence sequence, const std::string& rule) {
  for (size_t i = sequence.steps.size(); i-- > 0;) {
    Sequence shorter = sequence;
    shorter.steps.erase(shorter.steps.begin() + static_cast<std::ptrdiff_t>(i));
    if (Play(shorter).Rule() == rule) sequence = std::move(shorter);
  }
  return sequence;
}

}  // namespace drover::commands
