// Draws a sequence without running it, so it has commands that must be refused too.
#include <absl/strings/match.h>

#include <functional>
#include <initializer_list>
#include <utility>

#include "tests/commands/sequence.h"
#include "tests/simulation/random.h"

namespace drover::commands {
namespace {

class Generator {
 public:
  explicit Generator(uint64_t seed) : random_(seed) {
    sequence_.seed = seed;
    sequence_.nodes = random_.Chance(30) ? 1 : 3;
    sequence_.has_repository = random_.Chance(sequence_.nodes == 1 ? 40 : 90);
    sequence_.links = sequence_.seed % 3 != 0;
    sequence_.watch_seconds = random_.Chance(30) ? 40 : 0;
  }

  Sequence Run() && {
    const auto length = static_cast<size_t>(random_.Below(8)) + 5;
    if (random_.Chance(95)) Upgrade();
    const std::string first = sequence_.steps.empty() ? "" : sequence_.steps.front().line;
    const bool is_faulty =
        absl::StrContains(first, "--image") && !absl::StrContains(first, "fixed");
    // Without a watch, the upgrade ends before the first crash.
    if (absl::StrContains(first, "crashes") && random_.Chance(60)) sequence_.watch_seconds = 40;
    if (random_.Chance(40)) Add("write " + Number(9));
    Choose({{30, [this] { RollBack(); }},
            {is_faulty ? 5 : 25, [this] { RollBackTwice(); }},
            {is_faulty ? 55 : 10, [this] { Adopt(); }},
            {25, [] {}}});
    while (sequence_.steps.size() < length) AnyStep();
    for (Step& step : sequence_.steps) {
      const bool has_goal = step.line.starts_with("drover upgrade") ||
                            step.line.starts_with("drover re") ||
                            step.line.starts_with("drover rollback");
      if (has_goal && step.line.ends_with("--yes")) step.line += Maybe(25, " --continue");
    }
    if (sequence_.seed % 2 == 1)
      sequence_.goal = OneOf({"upgrade", "upgrade", "patch", "rollback", "rollback"});
    AddRareSteps();
    if (sequence_.seed % 3 == 0) sequence_.steps.insert(sequence_.steps.begin(), {"race logs"});
    if (sequence_.seed % 5 == 0)
      sequence_.steps.insert(sequence_.steps.begin(), {"damage retained data"});
    return std::move(sequence_);
  }

 private:
  using Choice = std::pair<int, std::function<void()>>;  // with its weight

  void Choose(std::initializer_list<Choice> choices) {
    int total = 0;
    for (const Choice& choice : choices) total += choice.first;
    int drawn = random_.Below(total);
    for (const auto& [weight, act] : choices) {
      drawn -= weight;
      if (drawn < 0) return act();
    }
  }
  std::string OneOf(std::initializer_list<const char*> words) {
    return std::data(words)[random_.Below(static_cast<int>(words.size()))];
  }
  std::string Maybe(int percent, const std::string& text) {
    return random_.Chance(percent) ? text : "";
  }
  std::string Number(int most) { return std::to_string(1 + random_.Below(most)); }
  std::string Node() { return "os-" + Number(sequence_.nodes); }
  std::string Fault() { return OneOf({"exits", "hangs", "crashes", "crashes", "rejected"}); }
  std::string Image(int faulty_percent) {
    return " --image REPOSITORY:" + version_ + "-" +
           (random_.Chance(faulty_percent) ? Fault() : "fixed");
  }
  [[nodiscard]] std::string Confirmed() const {
    return sequence_.nodes == 1 ? " --accept-downtime --yes" : " --yes";
  }
  void Add(const std::string& line) { sequence_.steps.push_back({line}); }

  // Chance alone leads to too few backups and repairs that succeed, and leaves too little to advise
  // on.
  void AddRareSteps() {
    std::vector<Step>& steps = sequence_.steps;
    if (sequence_.seed % 20 == 3) steps.insert(steps.begin(), Step{"backup"});
    if (sequence_.seed % 20 == 5)
      steps.insert(steps.begin(), {Step{"stop " + Node()}, Step{"drover repair shop --yes"}});
    if (sequence_.seed % 25 == 9) {
      steps.insert(steps.begin(),
                   {{"drover upgrade shop --to 2.19.4 --strategy full" + Confirmed()},
                    {"drover rollback shop --yes", {"interrupt after 1 starts"}},
                    {"lose os-1"},
                    {"wait"},
                    {"heal"},
                    {"drover status"}});
    }
    if (sequence_.seed % 10 == 4) Add("stop " + Node());
    if (sequence_.seed % 3 == 0) Add("recommended");
  }

  void StopForAWhile() {
    const std::string node = Node();
    Add("stop " + node);
    Add("wait");
    Add("start " + node);
  }

  // A command that starts a rollout, and perhaps what the owner does after a Ctrl-C.
  void AddRollout(const std::string& command, int interrupted_percent) {
    Add(command);
    if (!random_.Chance(interrupted_percent)) return;
    const std::string when = random_.Chance(20) ? Number(40) + " seconds"
                                                : Number(std::min(2, sequence_.nodes)) + " " +
                                                      OneOf({"stops", "starts", "starts"});
    sequence_.steps.back().details = {"interrupt after " + when};
    Choose({{45, [this] { Add("drover rollout pause shop"); }},
            {15, [this] { Add("drover rollout abort shop"); }},
            {10, [this] { Add("restart controller"); }},
            {10, [this] { Add("again"); }},
            {25, [this] { StopForAWhile(); }},
            {20, [this] { AnyStep(); }}});
    if (random_.Chance(85)) Add("wait");
    if (random_.Chance(40))
      Add(command.starts_with("drover rollback") ? "drover rollback shop --yes" : command);
  }

  void Upgrade() {
    if (random_.Chance(sequence_.steps.empty() ? 0 : 30)) version_ = OneOf({"2.19.4", "2.19.5"});
    const std::string image = Maybe(55, Image(sequence_.steps.empty() ? 85 : 30));
    const std::string full = Maybe(sequence_.has_repository ? 8 : 80, " --strategy full");
    AddRollout("drover upgrade shop --to " + version_ + image + full + Confirmed(), 35);
  }

  void RollBack() {
    const std::string command =
        "drover rollback shop" +
        Maybe(sequence_.nodes == 1 ? 50 : 15, " --tier " + OneOf({"1", "2", "3", "3"})) +
        Maybe(20, " --discard-writes");
    random_.Chance(12) ? Add(command + " --plan") : AddRollout(command + " --yes", 45);
  }

  // The previous version fails too.
  void RollBackTwice() {
    const std::string node = Node();
    Add("break " + node + " 2.19.1 exits");
    Add("drover rollback shop" + Maybe(50, " --tier 3") + " --yes");
    Add("heal");
    if (random_.Chance(70)) Add("start " + node);
    if (random_.Chance(30)) {
      Add("drover rollout close shop --yes");
      Add("drover repair shop --yes");
    }
    Add("drover rollback shop --yes");
  }

  // The way on from a faulty build.
  void Adopt() {
    if (sequence_.nodes == 1 && random_.Chance(70)) return Upgrade();
    if (random_.Chance(70)) Add("drover rollout abort shop --watch");
    AddRollout("drover cluster adopt shop" + Maybe(80, Image(15)) + Confirmed(), 25);
  }

  void ChangeByHand() {
    Choose({{3, [this] { Add("stop " + Node()); }},
            {2, [this] { Add("start " + Node()); }},
            {3,
             [this] {
               Add("up " + Node() + " " + OneOf({"2.19.1", "2.19.4", "2.19.4-fixed", "2.19.5"}));
             }},
            {1, [this] { Add("edit " + Node() + " 2.19.1"); }},
            {2, [this] { Add("create index-" + Number(3)); }},
            {2, [this] { Add("break " + Node() + " " + version_ + " " + Fault()); }},
            {1, [this] { Add("lose " + Node()); }},
            {1, [this] { Add("heal"); }}});
  }

  void AnyStep() {
    const auto type = [this](const std::string& command) {
      return [this, command] { Add(command); };
    };
    Choose(
        {{12, [this] { Upgrade(); }},
         {14, [this] { RollBack(); }},
         {8, [this] { Adopt(); }},
         {14, [this] { AddRollout("printed " + Number(4), 15); }},
         {5, type("again")},
         {3,
          [this] { AddRollout("drover restart shop" + Maybe(40, Image(50)) + Confirmed(), 20); }},
         {4,
          [this] {
            Add("drover repair shop" + OneOf({" --yes", " --yes", " --plan"}));
          }},
         {4, type("drover status")},
         {1, [this] { Add("drover plan shop --to " + version_); }},
         {4, [this] { AddRollout("drover rollout resume shop --watch", 15); }},
         {1, [this] { Add("drover rollout resume shop --watch --skip " + Node()); }},
         {3, type("drover rollout abort shop --watch")},
         {4,
          [this] {
            AddRollout("drover rollout revert shop" + Maybe(60, " --discard-writes") + " --yes",
                       20);
          }},
         {3, type("drover rollout close shop --yes")},
         {2, [this] { AddRollout("backup", 20); }},
         {10, [this] { Add("write " + Number(9)); }},
         {9, [this] { ChangeByHand(); }},
         {2, type("restart controller")},
         {2, type("wait 60")}});
  }

  simulation::Random random_;
  Sequence sequence_;
  std::string version_ = "2.19.4";
};

}  // namespace

Sequence GenerateSequence(uint64_t seed) { return Generator(seed).Run(); }

}  // namespace drover::commands
