#include "tests/simulation/simulation.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controller/api/advice/actions.h"
#include "controller/rollout/control.h"
#include "controller/rollout/rollback/newer_data.h"
#include "tests/simulation/run.h"
#include "tests/simulation/world_faults.h"

namespace drover::simulation {
namespace {

using rollout::Phase;

// When every fault has ended, and until when the rollout must have.
constexpr Millis kCalm{260'000};
constexpr Millis kEnd{3 * 3'600'000};
constexpr Millis kOperatorLooks{10'000};
constexpr Millis kPatience{30'000};
constexpr int kMaxResumes = 8;
constexpr int kMaxStuckLooks = 60;
constexpr int kMaxLeaderlessLooks = 30;
constexpr int kMaxEvents = 200'000;

}  // namespace

rollout::ClusterSpec SpecOf(const Scenario& scenario) {
  rollout::ClusterSpec spec;
  spec.name = "search-prod";
  if (!scenario.no_repository) spec.snapshot = {"backups", "fs", {{"location", "/snap"}}};
  for (int i = 1; i <= scenario.members - (scenario.adds_node ? 1 : 0); ++i) {
    spec.endpoints.push_back("http://192.0.2." + std::to_string(i) + ":9200");
    const std::string n = std::to_string(i);
    spec.members.push_back(scenario.shared
                               ? rollout::MemberSpec{"h1", "search", "os-" + n, ""}
                               : rollout::MemberSpec{"h" + n, "search", "opensearch", ""});
  }
  for (int i = 1; i <= scenario.companions; ++i) {
    spec.companions.push_back({"h" + std::to_string(i), kCompanionService, kCompanionService,
                               std::string(kCompanionRepository) + ":{version}"});
  }
  spec.external_files = scenario.external_files;
  if (scenario.hooks) spec.hooks = kSimHooks;
  spec.rules.max_unavailable = scenario.max_unavailable;
  spec.rules.join_timeout = Millis(60'000);
  spec.rules.recover_stall = Millis(60'000);
  spec.rules.snapshot_stall = Millis(60'000);
  spec.rules.pull_timeout = Millis(120'000);
  spec.rules.min_healthy_time = Millis(scenario.watches ? 40'000 : 0);
  spec.rules.stop_timeout = Millis(10'000);
  if (scenario.pause_after_first) spec.rules.pause_after = {"first"};
  if (scenario.waits_for_approval) spec.rules.pause_after.emplace_back("start");
  // A run starts at 22:13:20.
  if (scenario.waits_for_window) spec.windows = {{{0, 1, 2, 3, 4, 5, 6}, 22 * 60 + 23, 240, "UTC"}};
  return spec;
}

namespace {

// Opening a database costs as much as a whole run: runs of a thread share one in memory, until it
// has grown or a run has left an unfinished rollout in it.
constexpr int kRunsPerStore = 100;
struct StoreShelf {
  std::unique_ptr<store::Store> store;
  int runs = 0;
};
StoreShelf& Shelf() {
  static thread_local StoreShelf shelf;
  return shelf;
}
}  // namespace

store::Store& StoreFor(const Scenario& scenario) {
  StoreShelf& shelf = Shelf();
  // Epochs go on from run to run and time does not: two controllers would be given the same one.
  const bool two =
      std::any_of(scenario.faults.begin(), scenario.faults.end(), [](const Fault& fault) {
        return fault.kind == FaultKind::kSecondController ||
               fault.kind == FaultKind::kRestoredBackup;
      });
  if (shelf.store == nullptr || two || ++shelf.runs > kRunsPerStore) {
    shelf.store.reset();
    shelf.store = std::move(store::OpenStore(store::kInMemory)).value();
    shelf.runs = 0;
  }
  return *shelf.store;
}

void LeaveStore() { Shelf().runs = kRunsPerStore; }

std::string NextRolloutId() {
  static thread_local uint64_t next = 0;
  std::string id = std::to_string(++next);
  return std::string(id.size() < 8 ? 8 - id.size() : 0, '0') + id;
}

void Simulation::AddHost(int i) {
  hosts_.push_back(std::make_unique<SimHost>(schedule_, random_, cluster_, promises_, i, file_));
  hosts_.back()->links = scenario_.links;
  agents_.push_back(std::make_unique<SimAgent>(
      schedule_, random_, *hosts_.back(),
      [this, i](const OperationId& id, const rollout::OperationEnd& end) {
        network_.SendEnd(i, id, end);
      },
      [this, i] {
        Tell("the agent of h" + std::to_string(i + 1) + " dies");
        network_.OnAgentDied(i);
      }));
  // Reports can get lost.
  if (scenario_.seed % 5 != 4) {
    hosts_.back()->on_fault = [this, i] {
      schedule_.After(Millis(100), [this, i] { Active().OnReport(i); });
    };
  }
  if (i < scenario_.companions) hosts_.back()->AddCompanion();
  network_.Add(*hosts_.back(), *agents_.back());
  network_.Point(i, &first_);
}

void Simulation::Tell(const std::string& line) {
  if (!with_history_) return;
  outcome_.history.push_back(std::to_string(schedule_.elapsed().count()) + " ms  " + line);
}

void Simulation::Plan() {
  rollout::PlanRequest request;
  request.cluster = "search-prod";
  request.wait_for_window = scenario_.waits_for_window;
  if (scenario_.unreplicated_index) request.waivers = {{"P16", "nobody reads it", "operator"}};
  const std::string version = scenario_.restart ? kOldVersion : NewVersion();
  for (auto& each : hosts_) {
    if (scenario_.built) each->Build(version);
    if (scenario_.external_files) each->Deliver(WantedImage(version), version);
  }
  if (scenario_.same_version) {
    promises_.KeepVersion();
    if (!scenario_.external_files) {
      request.kind = rollout::Kind::kRestart;
      request.image = WantedImage(version);
    }
  } else if (scenario_.restart) {
    request.kind = rollout::Kind::kRestart;
    if (scenario_.restart_one) request.members = {"os-2"};
    request.backup_only = scenario_.full_stop;
    promises_.ForbidImages();
  } else {
    if (!scenario_.external_files || scenario_.built) request.to_version = NewVersion();
    promises_.WantVersion(NewVersion());
  }
  if (scenario_.full_stop) {
    request.strategy = rollout::Strategy::kFull;
    promises_.AcceptFullStop();
  }
  if (scenario_.no_repository && !scenario_.restart && !scenario_.full_stop) {
    request.own_backup = rollout::OwnBackup{"restic", "restored last week", "operator"};
  }
  promises_.RestOn(request.backup_only        ? rollout::Backup::kColdCopies
                   : !scenario_.no_repository ? rollout::Backup::kSnapshot
                   : scenario_.restart        ? rollout::Backup::kNone
                   : scenario_.full_stop      ? rollout::Backup::kColdCopies
                                              : rollout::Backup::kElsewhere);
  if (scenario_.managers == 1) {
    request.accept_downtime = true;
    promises_.AcceptDowntimeOf("os-1");
  }
  const rollout::World world = first_.Observe(true, /*assume_connected=*/true);
  StatusOr<rollout::Plan> plan =
      rollout::MakePlan(PlanId(NextRolloutId()), request, SpecOf(scenario_), world, {});
  if (!plan.ok()) return promises_.Violated("no plan: " + plan.status().ToString());
  for (const rollout::CheckResult& check : plan->checks) {
    if (check.verdict == rollout::Verdict::kBlock) {
      promises_.Violated("the undisturbed plan is blocked by " + check.id + ": " + check.evidence);
    }
  }
  plan_ = std::make_shared<const rollout::Plan>(std::move(*plan));
}

// The faults are over: whatever was broken is mended, one controller runs.
void Simulation::Calm() {
  Tell("calm: every fault is over");
  calm_ = true;
  for (const auto& each : hosts_) outcome_.stopped_before_calm += each->changes().stops > 0 ? 1 : 0;
  for (const Fault& fault : scenario_.faults) {
    if (fault.lasts.count() > 0) Finish(fault);
  }
  if (second_) {
    if (first_.stopped() && second_->stopped()) second_->Revive();
    SimController& stays = Active();
    (&stays == &first_ ? *second_ : first_).Stop();
    for (int i = 0; i < scenario_.members; ++i) network_.Point(i, &stays);
  }
  for (auto& each : hosts_) each->Heal();
}

// An operator looks whether the hosts are there before the upgrade is started; some do not.
bool Simulation::OperatorWaits() {
  // A start without its agents is refused, and a run with lease faults alone must succeed.
  const bool must = group_ && scenario_.faults.empty();
  if (!must && (scenario_.seed % 4 == 1 || schedule_.now() - begun_ > kPatience)) return false;
  for (const auto& each : hosts_) {
    if (!network_.IsConnected(&Active(), each->index())) return true;
  }
  return false;
}

void Simulation::OperatorStarts() {
  if (Ended()) return;
  if (OperatorWaits()) return schedule_.After(Millis(500), [this] { OperatorStarts(); });
  if (!Begun()) Active().Start(plan_);
  const bool runs = Begun();
  if (!runs) schedule_.After(Millis(1'000), [this] { OperatorStarts(); });
}

// The operator types only what Drover suggests, and never closes: a run that does not end is a dead
// end.
void Simulation::FollowSuggestion(bool gives_up) {
  const rollout::Rollout& rollout = Active().rollout();
  std::optional<rollout::Request> chosen;
  bool may_close = false;  // only a controller that has missed something may end that way
  for (const control::v1::Action& action : api::ActionsOf(rollout)) {
    may_close = may_close || (Restored() && action.command().starts_with("drover rollout close "));
    for (const auto request :
         {rollout::Request::kResume, rollout::Request::kApprove, rollout::Request::kAbort}) {
      if (action.command() != "drover rollout " + Name(request) + " " + rollout.id.str()) continue;
      if (!chosen || (gives_up && request == rollout::Request::kAbort)) chosen = request;
    }
  }
  if (may_close && rollout.phase == Phase::kPaused &&
      (!chosen || (gives_up && chosen != rollout::Request::kAbort)))
    return Command(rollout::Request::kClose);
  if (chosen) return Command(*chosen);
  if (rollout.phase == Phase::kPaused) {
    promises_.Violated("dead end: paused, and no command is suggested: " + rollout.reason);
  }
}

// After an end as well: the one that is in charge then may be another controller, which has not
// ended.
void Simulation::OperatorLooks() {
  schedule_.After(kOperatorLooks, [this] { OperatorLooks(); });
  CheckStoppedNodes();
  CheckClosedNodes();
  if (scenario_.owner) OwnerActs();
  if (Ended()) return;
  if (calm_ && Active().rollout().phase == Phase::kPaused) {
    // Between two clusters nothing can be aborted. A restored controller may have missed a revert.
    const bool resume = resumes_++ < kMaxResumes || (scenario_.undo > 1 && !Restored());
    FollowSuggestion(!resume);
  }
  // Where nothing that can be elected runs and Drover does not know why: a controller that was
  // fenced had stopped it, or it ended after its turn.
  looks_leaderless_ = calm_ && !cluster_.HasManager() ? looks_leaderless_ + 1 : 0;
  if (looks_leaderless_ > kMaxLeaderlessLooks) {
    Tell("the operator starts what is down");
    for (auto& each : hosts_) each->StartByHand();
    looks_leaderless_ = 0;
  }
  // Where what was stopped is what the cluster lacks to take its settings back.
  const bool stuck = calm_ && Active().rollout().phase == Phase::kRestoring;
  looks_stuck_ = stuck ? looks_stuck_ + 1 : 0;
  if (looks_stuck_ > kMaxStuckLooks) FollowSuggestion(true);
}

Outcome Simulation::Run() {
  scenario_.standbys.controllers > 0 ? StartStandbys() : first_.Start();
  if (scenario_.adds_node) BeginWithoutLastNode();
  Plan();
  for (int i = 0; i < scenario_.members; ++i) network_.Connect(i);
  if (scenario_.undo > 0 || scenario_.Repairs()) RunOutward();
  ScheduleFaults();
  if (scenario_.owner) ClientWrites();
  if (scenario_.clients) ClientsAct();
  schedule_.After(Millis(500), [this] { OperatorStarts(); });
  schedule_.After(kOperatorLooks, [this] { OperatorLooks(); });
  const bool waits = scenario_.waits_for_window || scenario_.waits_for_approval;
  schedule_.At(begun_ + kCalm + (waits ? kLongWait : Millis(0)), [this] { Calm(); });
  int events = 0;
  // After the end the world runs on until it is calm and what was started has come up.
  Time until = Time::max();
  while (promises_.violation().empty() && !schedule_.empty()) {
    if (Ended() && (calm_ || !HasFaults()) && until == Time::max()) {
      until = schedule_.now() + Millis(180'000);
    }
    if (!Ended()) until = Time::max();  // the other controller is in charge now
    if (Ended() && !std::exchange(judged_, true)) {
      outlived_ = second_ && !first_.stopped() && !second_->stopped();
      const Phase reached = scenario_.undo > 0 ? Phase::kRolledBack : Phase::kSucceeded;
      if (Active().rollout().phase == reached) CheckSuccess();
    }
    if (until != Time::max() && (schedule_.now() > until || !HasFaults())) break;
    if (++events > kMaxEvents * (group_ ? 2 : 1) || schedule_.now() - begun_ > kEnd) {
      promises_.Violated(
          "the rollout does not come to an end: " + Name(Active().rollout().phase) +
          (Active().rollout().wait ? ", waits for " + Active().rollout().wait->reason : ""));
    }
    schedule_.RunNext();
    RecordOutages(around_, Active().answers() && !Active().store().failing());
    if (promises_.two_controllers()) WatchOtherController();
    if (group_) AfterEventWithStandbys();
  }
  if (promises_.violation().empty()) CheckEnd();
  outcome_.violation = promises_.violation();
  outcome_.exemptions = promises_.exemptions();
  const bool undoes = !Active().rollout().hooks.pending.empty();
  if (!outcome_.violation.empty() || second_ || undoes) LeaveStore();
  outcome_.phase = Active().rollout().phase;
  outcome_.touched = std::any_of(
      Active().rollout().members.begin(), Active().rollout().members.end(),
      [](const rollout::MemberState& member) { return member.cells[1].started_at.has_value(); });
  if (const auto& stop = promises_.first_stop()) {
    outcome_.first_stop = stop->at - start_;
    outcome_.backup_age = stop->backup_age;
  }
  outcome_.commits = first_.store().commits() - commits_before_;
  outcome_.actions = first_.actions() - actions_before_;
  if (group_) outcome_.lease = group_->world().counts;
  outcome_.took = schedule_.elapsed();
  for (size_t i = 0; i < agents_.size(); ++i) {
    const int before = writes_before_.empty() ? 0 : writes_before_[i];
    outcome_.agent_writes.push_back(agents_[i]->writes() - before);
  }
  for (const auto& each : hosts_) outcome_.changes.push_back(each->changes());
  for (const rollout::NodeView& node : cluster_.Nodes())
    outcome_.members_at.push_back(node.version);
  return std::move(outcome_);
}

Outcome Simulate(const Scenario& scenario, bool with_history) {
  return Simulation(scenario, with_history).Run();
}

Scenario Shorten(const Scenario& scenario) {
  Scenario shortest = scenario;
  const auto fails = [](const Scenario& shorter) { return !Simulate(shorter).violation.empty(); };
  ShortenList(shortest, shortest.faults, fails);
  ShortenList(shortest, shortest.standbys.faults, fails);
  return shortest;
}

std::string Report(const Scenario& scenario) {
  const Scenario shortest = Shorten(scenario);
  const Outcome outcome = Simulate(shortest, true);
  std::string text = "broken: " + outcome.violation + "\n" + Describe(shortest) + "\n";
  for (const std::string& line : outcome.history) text += "  " + line + "\n";
  return text;
}

}  // namespace drover::simulation
