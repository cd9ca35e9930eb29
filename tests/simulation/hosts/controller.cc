#include "tests/simulation/hosts/controller.h"

#include <algorithm>
#include <utility>

#include "controller/driver/campaigns/campaign_driver.h"
#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/campaigns/host_work.h"
#include "controller/driver/drains.h"
#include "tests/simulation/campaigns/coordinator.h"

namespace drover::simulation {

// The process as one cluster and its hosts see it.
class HostController::Port final : public SimReach {
 public:
  Port(HostController& process, Site& site)
      : SimReach("controller", site.around()), process_(process) {}

  bool alive() const override { return process_.life_ != nullptr; }
  uint64_t epoch() const override { return process_.epoch_; }
  void OnFenced() override { around_.promises.Violated("the only controller is fenced"); }
  const rollout::Rollout& rollout() const override { return rollout_; }
  void SetRollout(const rollout::Rollout& rollout) { rollout_ = rollout; }
  using SimReach::Act;

  bool Reaches(const std::string& machine) const {
    return std::ranges::all_of(around_.hosts, [&](const auto& host) {
      return host->name() != machine || around_.network.IsConnected(this, host->index());
    });
  }

  // An answer that is lost comes again when the agent connects, as the order is then repeated.
  void OrderAction(const rollout::OperationOrder& order) {
    if (!Reaches(order.host)) return;
    const auto reply = [this, order, life = current_life()](const rollout::OperationEnd& end) {
      around_.schedule.After(Millis(5), [this, order, life, end] {
        if (life != current_life() || !Reaches(order.host)) return;
        Give(rollout::OperationEnded{order.id, end}, nullptr);
      });
    };
    process_.MachineOf(order.host).Receive(order, reply);
  }

 private:
  uint64_t current_life() const override { return process_.lives_; }
  void Give(rollout::EventBody body, std::function<void()> then) override;

  HostController& process_;
  rollout::Rollout rollout_;
};

struct HostController::Life final : Clock {
  explicit Life(HostController& self)
      : schedule(self.world_.schedule),
        rollouts(self.rollouts_, self,
                 [&self](const auto&, const auto& records) { self.OnRecords(records); }),
        coordinator(
            self.rollouts_, rollouts, *this,
            [&self](const std::string& cluster) {
              const size_t site = self.SiteOf(cluster);
              return self.world_.sites[site]->Answers()
                         ? self.ports_[site]->Observe(true)
                         : self.ports_[site]->ObserveDown(true, "connection refused");
            },
            [&self](const std::string& cluster) -> Site& {
              return *self.world_.sites[self.SiteOf(cluster)];
            }),
        work(
            coordinator, [&self] { return self.Hosts(); },
            {&self.rollouts_, [&self] { return self.Specs(); }, nullptr}, *this),
        campaigns(
            self.campaigns_,
            [&self](const auto& campaign, const auto& action) {
              self.PerformCampaign(campaign, action);
            },
            [&self](const auto&, const auto& records) { self.OnRecords(records); }) {}

  Time Now() override { return schedule.now(); }

  const Schedule& schedule;
  driver::RolloutDriver rollouts;
  SimCoordinator coordinator;
  driver::HostWork work;
  driver::CampaignDriver campaigns;
  std::deque<Given> waiting;
};

void HostController::Port::Give(rollout::EventBody body, std::function<void()> then) {
  if (!alive()) return;
  if (auto* observed = std::get_if<rollout::Observed>(&body)) {
    observed->world.hosts = Observe(true).hosts;
    for (rollout::HostView& view : observed->world.hosts) {
      process_.MachineOf(view.name).Describe(&view);
    }
  }
  const RolloutId id = std::visit(
      [this](const auto& event) {
        if constexpr (requires { event.id; }) {
          return RolloutId(event.id.str().substr(0, event.id.str().find('/')));
        } else {
          return rollout_.id;
        }
      },
      body);
  process_.Take({[this, id, body = std::move(body)] {
                   return process_.life_->rollouts.Handle(id, {around_.schedule.now(), body});
                 },
                 std::move(then)});
}

HostController::HostController(World world, store::Store& store)
    : world_(std::move(world)),
      epochs_(store),
      rollouts_(store, [this](const rollout::Rollout& rollout) { OnCommitted(rollout); }),
      campaigns_(store, [](const campaign::Campaign&) {}) {
  for (const auto& site : world_.sites) {
    ports_.push_back(std::make_unique<Port>(*this, *site));
    for (const auto& host : site->around().hosts) {
      site->network().Point(host->index(), ports_.back().get());
      site->network().Connect(host->index());
    }
  }
}

HostController::~HostController() = default;

void HostController::Guard(const std::function<void()>& work) {
  if (life_ == nullptr) return;
  try {
    work();
  } catch (const ControllerDied&) {
    Die();
  }
}

void HostController::Later(Millis delay, std::function<void()> work) {
  world_.schedule.After(delay, [this, life = lives_, work = std::move(work)] {
    if (life == lives_) Guard(work);
  });
}

void HostController::Start() {
  epoch_ = epochs_.NextEpoch(epoch_ + 1).value();
  ++lives_;
  life_ = std::make_unique<Life>(*this);
  Guard([this] {
    const Time now = world_.schedule.now();
    if (!life_->rollouts.Recover(now).ok() || !life_->campaigns.Recover(now).ok()) {
      throw ControllerDied{};
    }
  });
}

void HostController::Die() {
  if (life_ == nullptr) return;
  world_.tell("the controller dies");
  life_.reset();
  ++lives_;
  for (size_t i = 0; i < ports_.size(); ++i) {
    world_.sites[i]->network().OnControllerDied(ports_[i].get());
  }
  world_.schedule.After(world_.random.Between(200, 4'000), [this] { Start(); });
}

void HostController::Take(Given given) {
  life_->waiting.push_back(std::move(given));
  if (life_->waiting.size() == 1) Guard([this] { TakeWaiting(); });
}

void HostController::TakeWaiting() {
  while (!life_->waiting.empty()) {
    const auto [give, then] = life_->waiting.front();
    const Status status = give();
    if (!status.ok() && status.code() != StatusCode::kNotFound) {
      return Later(Millis(1'000), [this] { TakeWaiting(); });
    }
    life_->waiting.pop_front();
    if (then) then();
  }
}

void HostController::Report(const campaign::EventBody& body) {
  Take({[this, body] {
          return life_->campaigns.Handle(campaign().id, {life_->Now(), body});
        },
        nullptr});
}

void HostController::PerformCampaign(const campaign::Campaign& campaign,
                                     const campaign::Action& action) {
  if (const auto* timer = std::get_if<campaign::SetTimer>(&action)) {
    return Later(timer->at - world_.schedule.now(), [this] { Report(campaign::Tick{}); });
  }
  // Like the real planner, this one gives agents time to connect after a start.
  const Millis delay = std::holds_alternative<campaign::PlanCluster>(action)
                           ? world_.random.Between(2'500, 4'000)
                           : world_.random.Between(1, 200);
  Later(delay, [this, campaign, action] {
    const driver::CampaignWork::Answer answer = life_->work.Do(action, campaign);
    Later(answer.after + Millis(1), [this, body = answer.event] { Report(body); });
  });
}

void HostController::OnCommitted(const rollout::Rollout& rollout) {
  const size_t site = SiteOf(rollout.plan->request.cluster);
  if (ports_[site]->rollout().id != rollout.id) world_.sites[site]->OnRollout("");
  ports_[site]->SetRollout(rollout);
  committed_[rollout.id.str()] = rollout;
  world_.sites[site]->promises().OnCommitted(rollout);
}

void HostController::OnRecords(const std::vector<store::StoredRecord>& records) {
  for (const store::StoredRecord& stored : records) {
    world_.tell(stored.rollout.str() + " " + stored.cluster + " " + stored.record.text);
    const auto found = committed_.find(stored.rollout.str());
    if (found == committed_.end() || !driver::ConcernsCampaign(stored.record)) continue;
    Later(Millis(1), [this, first = found->second.plan->request.drain->rollouts.front()] {
      if (!campaign().id.empty()) Report(campaign::RolloutNoticed{first});
    });
  }
}

void HostController::Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) {
  const size_t site = SiteOf(rollout.plan->request.cluster);
  world_.sites[site]->promises().OnAction(ports_[site]->rollout(), action);
  world_.on_action(rollout, action.action);
  const auto* start = std::get_if<rollout::StartOperation>(&action.action);
  if (start != nullptr && std::holds_alternative<rollout::RunHook>(start->order.verb)) {
    return ports_[site]->OrderAction(start->order);
  }
  ports_[site]->Act(action);
}

std::vector<std::string> HostController::Drain(const std::string& machine) {
  std::vector<std::string> ids;
  Guard([&] {
    rollout::PlanRequest wanted;
    wanted.kind = rollout::Kind::kRestart;
    wanted.drain = rollout::DrainRequest{.host = machine, .duration = kSimulatedHold};
    const auto plans = driver::DraftDrain(life_->coordinator, driver::ClustersOn(machine, Specs()),
                                          wanted, "playbook");
    if (!plans.ok() || !std::ranges::all_of(*plans, &rollout::Plan::Startable)) return;
    for (const rollout::Plan& plan : *plans) {
      rollouts_.SavePlan(plan).IgnoreError();
      ids.push_back(plan.id.str());
    }
    driver::Refusal refusal;
    life_->coordinator.Start(ids.front(), "playbook", &refusal).IgnoreError();
  });
  if (!ids.empty() && !committed_.contains(ids.front())) ids.clear();
  return ids;
}

void HostController::Ask(const std::string& rollout, rollout::Request request) {
  Guard([&] { life_->coordinator.Ask(rollout, {request, "operator", ""}).IgnoreError(); });
}

void HostController::Begin(const campaign::Campaign& campaign) {
  Guard([&] { life_->campaigns.Start(campaign, kStarter, life_->Now()).IgnoreError(); });
}

void HostController::AskCampaign(campaign::Request request) {
  Guard([&] { Report(campaign::Asked{request, "operator"}); });
}

size_t HostController::SiteOf(const std::string& cluster) const {
  return static_cast<size_t>(std::ranges::find(world_.sites, cluster, &Site::name) -
                             world_.sites.begin());
}

Machine& HostController::MachineOf(const std::string& name) const {
  return *std::ranges::find(world_.machines, name, &Machine::name);
}

std::vector<rollout::ClusterSpec> HostController::Specs() const {
  std::vector<rollout::ClusterSpec> specs;
  specs.reserve(world_.sites.size());
  for (const auto& site : world_.sites) specs.push_back(site->spec());
  return specs;
}

std::vector<rollout::HostView> HostController::Hosts() const {
  std::vector<rollout::HostView> views;
  for (const Machine& machine : world_.machines) {
    rollout::HostView& view = views.emplace_back();
    view.name = machine.name();
    view.known = true;
    view.connected =
        std::ranges::all_of(ports_, [&](const auto& port) { return port->Reaches(view.name); });
    machine.Describe(&view);
  }
  return views;
}

}  // namespace drover::simulation
