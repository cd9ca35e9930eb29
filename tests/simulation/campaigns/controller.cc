#include "tests/simulation/campaigns/controller.h"

#include <algorithm>
#include <utility>

#include "controller/driver/campaigns/campaign_driver.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/campaigns/campaign_work.h"
#include "controller/driver/open_times.h"
#include "controller/driver/rollout_driver.h"
#include "controller/rollout/control.h"
#include "tests/simulation/campaigns/coordinator.h"

namespace drover::simulation {
namespace {

constexpr Millis kCommitRetry{1'000};
constexpr Millis kAgentsAreBack{10'000};  // after a start, as in driver::WorldObserver
constexpr Millis kReconnectLook{250};

class VirtualClock final : public Clock {
 public:
  explicit VirtualClock(const Schedule& schedule) : schedule_(schedule) {}
  Time Now() override { return schedule_.now(); }

 private:
  const Schedule& schedule_;
};

// The rollout that an answer belongs to; empty: whichever runs.
std::string RolloutOf(const rollout::EventBody& body) {
  return std::visit(
      [](const auto& event) -> std::string {
        if constexpr (requires { event.id; }) {
          return event.id.str().substr(0, event.id.str().find('/'));
        } else {
          return "";
        }
      },
      body);
}

// How long the work takes: plans and starts wait for cluster and hosts.
Millis LatencyOf(const campaign::Action& action, Random& random) {
  if (std::holds_alternative<campaign::PlanCluster>(action)) return random.Between(200, 3'000);
  if (std::holds_alternative<campaign::ReadRollout>(action)) return random.Between(1, 20);
  return random.Between(5, 1'000);
}

}  // namespace

// The process as one cluster and its hosts see it.
class FleetController::Port final : public SimReach {
 public:
  Port(FleetController& process, Site& site, const rollout::Rollout& newest)
      : SimReach("controller", site.around()), process_(process), site_(site), rollout_(newest) {}

  bool alive() const override { return process_.alive(); }
  uint64_t epoch() const override { return process_.epoch_; }
  void OnFenced() override {
    if (machine_ != nullptr) return machine_->OnFenced();
    around_.promises.Violated("the only controller is fenced");
  }
  void RunOn(ControllerMachine& machine) { machine_ = &machine; }
  bool IsConnected() const {
    return std::all_of(around_.hosts.begin(), around_.hosts.end(), [this](const auto& host) {
      return around_.network.IsConnected(this, host->index());
    });
  }

  const rollout::Rollout& rollout() const override { return rollout_; }
  using SimReach::Act;

 private:
  uint64_t current_life() const override { return process_.lives_; }
  void Give(rollout::EventBody body, std::function<void()> then) override;

  FleetController& process_;
  const Site& site_;
  const rollout::Rollout& rollout_;
};

struct FleetController::Life {
  explicit Life(FleetController& self)
      : clock(self.world_.schedule),
        rollouts(self.rollouts_, self,
                 [&self](const rollout::Rollout&, const auto& records) {
                   self.Tell(records);
                   self.Notice(records);
                 }),
        coordinator(
            self.rollouts_, rollouts, clock,
            [&self](const std::string& cluster) { return self.Look(cluster); },
            [&self](const std::string& cluster) -> Site& {
              return *self.world_.sites[static_cast<size_t>(self.SiteOf(cluster))];
            }),
        work(
            coordinator, [this] { return coordinator.hosts(); },
            [&self](const std::string&) { return self.world_.check(); }, clock),
        campaigns(
            self.campaigns_,
            [&self](const auto& campaign, const auto& action) {
              self.PerformCampaign(campaign, action);
            },
            [&self](const campaign::Campaign&, const auto& records) { self.Tell(records); }),
        agents_are_back(self.world_.schedule.now() + kAgentsAreBack) {}

  VirtualClock clock;
  driver::RolloutDriver rollouts;
  SimCoordinator coordinator;
  driver::CampaignWork work;
  driver::CampaignDriver campaigns;
  const Time agents_are_back;
  std::deque<Given> to_rollouts, to_campaigns;
};

void FleetController::Port::Give(rollout::EventBody body, std::function<void()> then) {
  if (!process_.alive()) return;
  if (auto* observed = std::get_if<rollout::Observed>(&body))
    observed->world.open = site_.open_times();
  std::string id = RolloutOf(body);
  if (id.empty()) id = rollout_.id.str();
  process_.Take(
      &Life::to_rollouts,
      {[this, id, body = std::move(body)] {
         return process_.life_->rollouts.Handle(RolloutId(id), {around_.schedule.now(), body});
       },
       std::move(then)});
}

FleetController::FleetController(const World& world, store::Store& store)
    : world_(world),
      epochs_(store),
      shared_(std::make_shared<Shared>(
          Shared{SimStore(store, [this](const rollout::Rollout& rollout) { OnCommitted(rollout); }),
                 SimCampaignStore(store, [this](const auto& campaign) { OnCommitted(campaign); }),
                 std::vector<rollout::Rollout>(world.sites.size())})) {
  for (const auto& site : world_.sites) {
    ports_.push_back(std::make_unique<Port>(*this, *site, shared_->newest[ports_.size()]));
    for (const auto& host : site->around().hosts) {
      site->network().Point(host->index(), ports_.back().get());
    }
  }
}

FleetController::FleetController(FleetController* first)
    : world_(first->world_), epochs_(first->epochs_), shared_(first->shared_) {
  for (const auto& site : world_.sites) {
    ports_.push_back(std::make_unique<Port>(*this, *site, shared_->newest[ports_.size()]));
  }
}

FleetController::~FleetController() = default;

ControllerPort* FleetController::port(size_t site) { return ports_[site].get(); }

void FleetController::RunOn(ControllerMachine& machine) {
  machine_ = &machine;
  for (const auto& each : ports_) each->RunOn(machine);
}

void FleetController::Guard(const std::function<void()>& work) {
  rollouts_.UseFrom(machine_);
  campaigns_.UseFrom(machine_);
  try {
    work();
  } catch (const ControllerDied&) {
    Die();
  }
}

void FleetController::Start() {
  if (life_ != nullptr) return;
  const auto epoch = TakeEpoch(epochs_, machine_, world_.schedule.now());
  if (!epoch.ok() && machine_ != nullptr) return machine_->Crash();
  if (!epoch.ok()) return world_.judge.Violated("no epoch: " + epoch.status().ToString());
  epoch_ = *epoch;
  ++lives_;
  world_.tell("the controller starts with epoch " + std::to_string(epoch_));
  life_ = std::make_unique<Life>(*this);
  world_.judge.OnControllerReady();
  world_.gates.OnController(true);
  Guard([this] {
    const Time now = world_.schedule.now();
    // A disk that is full at the start: the process ends, and is started again.
    if (!life_->rollouts.Recover(now).ok()) throw ControllerDied{};
    if (!life_->campaigns.Recover(now).ok()) throw ControllerDied{};
  });
}

void FleetController::EndTerm(bool silently) {
  life_.reset();
  if (machine_ == nullptr || machine_->has_newest_term()) world_.gates.OnController(false);
  ++lives_;
  if (silently) return OnFrozen();
  for (size_t i = 0; i < ports_.size(); ++i) world_.sites[i]->network().OnControllerDied(port(i));
}

void FleetController::Die(Millis downtime) {
  if (machine_ != nullptr) return machine_->Crash(downtime);
  if (life_ == nullptr) return;
  world_.tell("the controller dies");
  EndTerm(false);
  world_.schedule.After(downtime + world_.random.Between(200, 4'000), [this] { Start(); });
}

void FleetController::SetFull(bool full) {
  rollouts_.SetFull(full);
  campaigns_.SetFull(full);
  if (full) return;
  world_.judge.OnControllerReady();
  world_.gates.OnController(alive());
}

void FleetController::Take(Queue queue, Given given) {
  if (life_ == nullptr) return;
  std::deque<Given>& waiting = (*life_).*queue;
  waiting.push_back(std::move(given));
  if (waiting.size() == 1) Drain(queue);
}

void FleetController::Drain(Queue queue) {
  Guard([this, queue] {
    std::deque<Given>& waiting = (*life_).*queue;
    while (!waiting.empty()) {
      if (Frozen()) return machine_->Run([this, queue] { Drain(queue); });
      const Given next = waiting.front();
      const Status status = next.give();
      const bool done = status.ok() || status.code() == StatusCode::kNotFound;
      if (!done) {
        world_.schedule.After(kCommitRetry, [this, queue, life = lives_] {
          if (life == lives_) Drain(queue);
        });
        return;
      }
      waiting.pop_front();
      if (next.then) next.then();
    }
  });
}

int FleetController::SiteOf(const std::string& cluster) const {
  for (size_t i = 0; i < world_.sites.size(); ++i) {
    if (world_.sites[i]->name() == cluster) return static_cast<int>(i);
  }
  world_.judge.Violated("no cluster has the name '" + cluster + "'");
  return 0;
}

const rollout::Rollout& FleetController::rollout(int site) const {
  return ports_[static_cast<size_t>(site)]->rollout();
}

void FleetController::OnCommitted(const campaign::Campaign& campaign) {
  if (shared_->on_commit) std::exchange(shared_->on_commit, nullptr)();
  world_.judge.OnCampaign(campaign);
  world_.gates.OnCampaign(campaign);
}

void FleetController::OnCommitted(const rollout::Rollout& rollout) {
  if (shared_->on_commit) std::exchange(shared_->on_commit, nullptr)();
  const auto site = static_cast<size_t>(SiteOf(rollout.plan->request.cluster));
  if (ports_[site]->rollout().id != rollout.id) {
    world_.sites[site]->OnRollout(rollout.plan->ChangesImages() ? rollout.plan->Target() : "");
  }
  shared_->newest[site] = rollout;
  world_.sites[site]->promises().OnCommitted(rollout);
  world_.judge.OnRollout(static_cast<int>(site), rollout);
  world_.gates.OnRollout(site, rollout);
}

void FleetController::Tell(const std::vector<store::StoredRecord>& records) const {
  for (const store::StoredRecord& stored : records) {
    world_.tell(stored.rollout.str() + " " + stored.record.kind + " " + stored.record.text);
    world_.gates.OnRecord(stored.record);
  }
}

void FleetController::Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) {
  const int count = ++shared_->actions;
  if (shared_->die_before.contains(count)) throw ControllerDied{};
  const auto site = static_cast<size_t>(SiteOf(rollout.plan->request.cluster));
  world_.sites[site]->promises().OnAction(ports_[site]->rollout(), action);
  world_.gates.OnAction(site, *rollout.plan, action);
  ports_[site]->Act(action);
  if (shared_->die_after.contains(count)) throw ControllerDied{};
}

// As LiveCampaigns subscribes to it.
void FleetController::Notice(const std::vector<store::StoredRecord>& records) {
  for (const store::StoredRecord& stored : records) {
    if (!driver::ConcernsCampaign(stored.record)) continue;
    world_.schedule.After(Millis(1), [this, life = lives_, id = stored.rollout.str()] {
      if (life != lives_) return;
      for (const auto& [name, campaign] : life_->campaigns.active()) {
        const auto& all = campaign.clusters;
        const bool knows =
            std::any_of(all.begin(), all.end(), [&id](const auto& one) { return one.plan == id; });
        if (knows) return Report(name, campaign::RolloutNoticed{id});
      }
    });
  }
}

void FleetController::PerformCampaign(const campaign::Campaign& campaign,
                                      const campaign::Action& action) {
  world_.judge.OnAction(campaign, action);
  if (const auto* timer = std::get_if<campaign::SetTimer>(&action)) {
    world_.schedule.At(timer->at, [this, life = lives_, id = campaign.id] {
      if (life == lives_) Report(id, campaign::Tick{});
    });
    return;
  }
  campaign::Campaign request;
  request.id = campaign.id;
  request.wanted = campaign.wanted;
  request.started_by = campaign.started_by;
  world_.schedule.After(LatencyOf(action, world_.random), [this, life = lives_, request, action] {
    if (life == lives_) Work(request, action);
  });
}

void FleetController::Work(const campaign::Campaign& campaign, const campaign::Action& action) {
  if (Frozen()) return machine_->Run([this, campaign, action] { Work(campaign, action); });
  const auto* plan = std::get_if<campaign::PlanCluster>(&action);
  const auto is_away = [](const auto& each) { return !each->IsConnected(); };
  const bool starts = machine_ != nullptr && std::holds_alternative<campaign::StartRollout>(action);
  const bool waits = world_.schedule.now() < life_->agents_are_back &&
                     (plan != nullptr ? is_away(ports_[plan->cluster])
                                      : starts && std::ranges::any_of(ports_, is_away));
  if (waits) {
    return world_.schedule.After(kReconnectLook, [this, life = lives_, campaign, action] {
      if (life == lives_) Work(campaign, action);
    });
  }
  Guard([&] {
    if (const auto* look = std::get_if<campaign::LookAtCluster>(&action))
      world_.gates.OnSample(look->cluster);
    if (std::holds_alternative<campaign::AskCheck>(action))
      world_.gates.OnCheck(world_.check().empty());
    const auto answer = life_->work.Do(action, campaign);
    world_.schedule.After(answer.after + world_.random.Between(1, 100),
                          [this, life = lives_, id = campaign.id, body = answer.event] {
                            if (life == lives_) Report(id, body);
                          });
  });
}

void FleetController::Report(const std::string& id, const campaign::EventBody& body) {
  Take(&Life::to_campaigns, {[this, id, body] {
                               world_.judge.OnEvent(body);
                               return life_->campaigns.Handle(id, {world_.schedule.now(), body});
                             },
                             nullptr});
}

rollout::World FleetController::Look(const std::string& cluster) {
  const auto site = static_cast<size_t>(SiteOf(cluster));
  SimReach& port = *ports_[site];
  rollout::World world = world_.sites[site]->Answers()
                             ? port.Observe(true)
                             : port.ObserveDown(true, "connection refused");
  world.open = world_.sites[site]->open_times();
  return world;
}

void FleetController::Begin(const campaign::Campaign& campaign) {
  if (!Answers()) return;
  Guard([&] { life_->campaigns.Start(campaign, kStarter, world_.schedule.now()).IgnoreError(); });
}

void FleetController::Ask(const campaign::Asked& asked) {
  if (!Answers() || this->campaign().id.empty()) return;
  const auto active = life_->campaigns.active().find(this->campaign().id);
  if (active == life_->campaigns.active().end()) return;
  if (!campaign::CanAsk(active->second, asked).ok()) return;
  shared_->on_commit = [this, asked] {
    world_.judge.OnAsked(asked);
    world_.gates.OnAsked(asked);
  };
  Guard([&] {
    const campaign::Campaign before = active->second;
    if (!life_->campaigns.Handle(before.id, {world_.schedule.now(), asked}).ok()) return;
    life_->work
        .ApproveRollouts(
            before, asked,
            [&](const campaign::EventBody& seen) {
              world_.judge.OnEvent(seen);
              life_->campaigns.Handle(before.id, {world_.schedule.now(), seen}).IgnoreError();
            })
        .IgnoreError();
  });
  shared_->on_commit = nullptr;
}

void FleetController::AskRollout(int site, rollout::Request request, bool only_answers) {
  if (!Answers() || rollout(site).id.str().empty()) return;
  // As the control API does.
  const bool resumes =
      request == rollout::Request::kResume || request == rollout::Request::kApprove;
  if (resumes && !driver::MayResume(rollout(site), world_.schedule.now()).ok()) return;
  rollout::Asked asked{request, "operator", ""};
  asked.only_answers = only_answers;
  shared_->on_commit = [this, site, asked] {
    // A paused rollout keeps its place in the campaign, unless it has failed or was left behind.
    const auto i = static_cast<size_t>(site);
    const bool has_place = !campaign().id.empty() &&
                           campaign::IsActive(campaign().clusters[i].standing) &&
                           !campaign().clusters[i].skipped;
    if (!has_place || HasHold(rollout(site), rollout::PauseCause::kFailure))
      world_.judge.OnHand(site);
    world_.gates.OnAsked(i, asked);
  };
  const std::string id = rollout(site).id.str();
  Guard([&] { life_->coordinator.Ask(id, asked).IgnoreError(); });
  shared_->on_commit = nullptr;
}

void FleetController::StartOther(int site, rollout::PlanRequest request) {
  request.cluster = SiteName(site);
  request.accept_downtime = request.accept_no_return = true;
  if (!Answers() || !life_->coordinator.CheckIdle(request.cluster).ok()) return;
  Guard([&] {
    const auto plan = life_->coordinator.CreatePlan(request, "operator");
    driver::Refusal refusal;
    if (plan.ok()) life_->coordinator.Start((*plan)->id.str(), "operator", &refusal).IgnoreError();
  });
}

}  // namespace drover::simulation
