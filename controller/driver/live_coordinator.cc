#include "controller/driver/live_coordinator.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "common/base/log.h"
#include "controller/driver/find_rollout.h"
#include "controller/driver/new_id.h"
#include "controller/driver/open_times.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/control.h"
#include "controller/rollout/hooks/hook_undo.h"
#include "controller/rollout/planning/health/node_health.h"

namespace drover::driver {
namespace {

constexpr Millis kCheckTimeout{60'000};

RolloutId RolloutOf(const OperationId& id) {
  return RolloutId(id.str().substr(0, id.str().find('/')));
}

RefusalReason ToReason(rollout::Refused refused) {
  switch (refused) {
    case rollout::Refused::kNone:
      return RefusalReason::kNone;
    case rollout::Refused::kCheck:
      return RefusalReason::kCheck;
    case rollout::Refused::kPolicy:
      return RefusalReason::kPolicy;
    case rollout::Refused::kStale:
      return RefusalReason::kStale;
    case rollout::Refused::kHosts:
      return RefusalReason::kHostsUnreachable;
  }
  return RefusalReason::kNone;
}

// Whether the plan has something to do on the host, or looks at it.
bool IsOn(const rollout::Plan& plan, const std::string& host) {
  const auto here = [&host](const auto& one) { return one.host == host; };
  const auto any = [&here](const auto& some) {
    return std::any_of(some.begin(), some.end(), here);
  };
  return any(plan.members) || any(plan.companions) || any(plan.others) || any(plan.spec.members) ||
         any(plan.spec.companions);
}

bool IsResult(const rollout::EventBody& body) {
  return !std::holds_alternative<rollout::Asked>(body) &&
         !std::holds_alternative<rollout::TimerFired>(body);
}

}  // namespace

LiveCoordinator::LiveCoordinator(store::RolloutStore& store, fleet::Agents& agents,
                                 fleet::Leftovers& leftovers,
                                 opensearch::ClusterApiFactory clusters, SpecFinder find_spec,
                                 Clock& clock)
    : store_(store),
      agents_(agents),
      leftovers_(leftovers),
      find_spec_(std::move(find_spec)),
      clock_(clock),
      clusters_(std::move(clusters), find_spec_),
      observer_(clusters_, agents, leftovers, clock),
      intake_(loop_),
      history_(store, loop_, clock, [this](const auto& record) { ShowRecord(record); }) {
  effects_ = std::make_unique<LiveEffects>(
      clusters_, agents_, observer_, loop_, clock_,
      [this](const RolloutId& id, rollout::EventBody body) { Report(id, std::move(body)); });
  driver_ = std::make_unique<RolloutDriver>(
      store_, *effects_,
      [this](const rollout::Rollout& rollout, const std::vector<store::StoredRecord>& records) {
        OnCommitted(rollout, records);
      });
}

LiveCoordinator::~LiveCoordinator() { Stop(); }

Status LiveCoordinator::Recover() {
  return loop_.Call<Status>([this] { return driver_->Recover(clock_.Now()); },
                            Unavailable("the controller is stopping"));
}

void LiveCoordinator::KeepEvents(Millis age) {
  loop_.Post([this, age] { history_.KeepFor(age); });
}

void LiveCoordinator::Stop() {
  loop_.Stop();
  history_.Flush();
  effects_->Stop();
}

void LiveCoordinator::SetFencedHandler(std::function<void(const fleet::Fenced&)> fenced) {
  on_fenced_ = std::move(fenced);
}

void LiveCoordinator::OnFenced(const fleet::Fenced& fenced) {
  if (fenced_.exchange(true)) return;
  effects_->Fence();
  if (on_fenced_) on_fenced_(fenced);
}

Status LiveCoordinator::Handle(const RolloutId& id, rollout::EventBody body) {
  if (fenced_) return FailedPrecondition("another controller has taken over; this one is stopping");
  return driver_->Handle(id, {clock_.Now(), std::move(body)});
}

void LiveCoordinator::Report(const RolloutId& id, rollout::EventBody body) {
  const auto arrived = std::chrono::steady_clock::now();
  loop_.Post([this, id, arrived, body = std::move(body)]() mutable {
    const bool is_result = IsResult(body);
    intake_.Take([this, id, body = std::move(body)] { return Handle(id, body); });
    if (is_result) {
      const std::chrono::duration<double, std::milli> took =
          std::chrono::steady_clock::now() - arrived;
      reactions_.Add(id, took.count());
    }
  });
}

void LiveCoordinator::OnCommitted(const rollout::Rollout& rollout,
                                  const std::vector<store::StoredRecord>& records) {
  drains_.Update(rollout);
  for (const store::StoredRecord& stored : records) {
    if (stored.record.kind == "rollout.state") {
      LogInfo("driver", "rollout " + rollout.id.str() + " " + stored.record.text);
    }
  }
  if (rollout::HasEnded(rollout.phase) && rollout.hooks.pending.empty()) {
    if (const std::string summary = reactions_.TakeSummary(rollout.id); !summary.empty()) {
      LogInfo("driver", "rollout " + rollout.id.str() + " " + summary);
    }
  }
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  for (const auto& [id, subscription] : subscriptions_) {
    if (subscription.on_rollout && subscription.rollout == rollout.id) {
      subscription.on_rollout(rollout, records);
    }
    if (!subscription.on_record) continue;
    for (const store::StoredRecord& stored : records) subscription.on_record(stored);
  }
}

StatusOr<rollout::World> LiveCoordinator::Observe(const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, find_spec_(cluster));
  return observer_.Observe(spec, {.hosts = true, .repository = false, .reconnected = true});
}

rollout::ClusterSpec LiveCoordinator::SpecOrName(const std::string& cluster) const {
  rollout::ClusterSpec spec = find_spec_(cluster).value_or(rollout::ClusterSpec());
  spec.name = cluster;
  return spec;
}

StatusOr<std::unique_ptr<ClusterLock>> LiveCoordinator::LockCluster(const std::string& cluster,
                                                                    const std::string& work) {
  const rollout::ClusterSpec spec = SpecOrName(cluster);
  return loop_.Call<StatusOr<std::unique_ptr<ClusterLock>>>(
      [&] { return driver_->LockCluster(spec, work); }, Unavailable("the controller is stopping"));
}

std::vector<std::string> LiveCoordinator::RunningJobs() {
  return loop_.Call<std::vector<std::string>>([this] { return driver_->RunningJobs(); }, {});
}

Status LiveCoordinator::CheckIdle(const std::string& cluster) {
  const rollout::ClusterSpec spec = SpecOrName(cluster);
  return loop_.Call<Status>([&] { return driver_->CheckIdle(spec); },
                            Unavailable("the controller is stopping"));
}

StatusOr<RolloutId> LiveCoordinator::Resolve(const std::string& reference) {
  const auto find = [&] {
    return FindRollout(store_, reference,
                       [this](const std::string& name) { return find_spec_(name).status(); });
  };
  StatusOr<RolloutId> id = find();
  // The loop announces the end of a failed rollback just before it begins its revert.
  return id.status().code() == StatusCode::kNotFound ? loop_.Call<StatusOr<RolloutId>>(find, id)
                                                     : id;
}

StatusOr<rollout::Rollout> LiveCoordinator::AwaitChecked(const RolloutId& id) {
  std::promise<void> checked;
  const std::future<void> done = checked.get_future();
  bool reported = false;
  const auto watch = [&](const rollout::Rollout& rollout, const auto& /*records*/) {
    if (rollout.phase == rollout::Phase::kPlanned || rollout.phase == rollout::Phase::kChecking) {
      return;
    }
    if (!std::exchange(reported, true)) checked.set_value();
  };
  DROVER_ASSIGN_OR_RETURN(const SubscriptionId subscription, Subscribe(id.str(), watch));
  done.wait_for(kCheckTimeout);
  Unsubscribe(subscription);
  return Get(id.str());
}

StatusOr<rollout::Rollout> LiveCoordinator::Start(const std::string& plan_id, const std::string& by,
                                                  Refusal* refusal) {
  const RolloutId id(plan_id);
  StatusOr<rollout::Rollout> known = store_.LoadRollout(id);
  if (known.ok() && known->phase != rollout::Phase::kPlanned) return known;
  DROVER_ASSIGN_OR_RETURN(const std::shared_ptr<const rollout::Plan> plan, GetPlan(plan_id));
  // One that was begun, and that a crash kept from its start, looks at that itself.
  if (!known.ok()) {
    DROVER_RETURN_IF_ERROR(MayStart(*plan, clock_.Now(), refusal, AppliedFile(plan->spec.name)));
    const Status fits = CheckBeforeHandOver(*plan, refusal);
    // If another caller has started this plan meanwhile, its changes are no reason to refuse.
    if (!fits.ok() && !store_.LoadRollout(id).ok()) return fits;
    *refusal = {};
  }
  const Status begun =
      loop_.Call<Status>([this, plan, by, refusal] { return BeginOnLoop(plan, by, refusal); },
                         Unavailable("the controller is stopping"));
  if (!begun.ok()) {
    if (begun.code() == StatusCode::kFailedPrecondition &&
        refusal->reason == RefusalReason::kNone) {
      refusal->reason = RefusalReason::kClusterBusy;
    }
    return begun;
  }
  DROVER_ASSIGN_OR_RETURN(rollout::Rollout rollout, AwaitChecked(id));
  if (rollout.phase == rollout::Phase::kFailed && rollout.refused != rollout::Refused::kNone) {
    refusal->reason = ToReason(rollout.refused);
    refusal->checks = rollout.checks;
    (refusal->reason == RefusalReason::kHostsUnreachable ? refusal->hosts : refusal->changes) =
        rollout.changes;
    return FailedPrecondition(rollout.reason);
  }
  return rollout;
}

StatusOr<rollout::Rollout> LiveCoordinator::AskIf(const std::string& rollout_id,
                                                  const rollout::Asked& asked,
                                                  const RolloutCheck& check) {
  DROVER_ASSIGN_OR_RETURN(const RolloutId id, Resolve(rollout_id));
  if (asked.request == rollout::Request::kAbort || asked.request == rollout::Request::kResume)
    DROVER_RETURN_IF_ERROR(InspectUnfinishedNodes(id));
  const Status status = loop_.Call<Status>(
      [this, id, asked, check] {
        const rollout::Rollout* rollout = driver_->Find(id);
        if (rollout == nullptr) {
          DROVER_ASSIGN_OR_RETURN(const rollout::Rollout ended, store_.LoadRollout(id));
          DROVER_RETURN_IF_ERROR(rollout::CanAsk(ended, asked));
          DROVER_RETURN_IF_ERROR(check(ended));
          return Handle(id, asked);
        }
        DROVER_RETURN_IF_ERROR(rollout::CanAsk(*rollout, asked));
        DROVER_RETURN_IF_ERROR(check(*rollout));
        return Handle(id, asked);
      },
      Unavailable("the controller is stopping"));
  if (!status.ok()) return status;
  return Get(id.str());
}

Status LiveCoordinator::UpdateWrites(const RolloutId& rollback,
                                     const rollout::WritesUpdated& update) {
  return loop_.Call<Status>([&] { return Handle(rollback, update); },
                            Unavailable("the controller is stopping"));
}

StatusOr<rollout::Rollout> LiveCoordinator::Get(const std::string& rollout_id) {
  DROVER_ASSIGN_OR_RETURN(const RolloutId id, Resolve(rollout_id));
  return loop_.Call<StatusOr<rollout::Rollout>>(
      [this, id]() -> StatusOr<rollout::Rollout> {
        if (const rollout::Rollout* rollout = driver_->Find(id)) return *rollout;
        return store_.LoadRollout(id);
      },
      Unavailable("the controller is stopping"));
}

StatusOr<std::vector<rollout::Rollout>> LiveCoordinator::List(const std::string& cluster,
                                                              size_t limit) {
  return store_.ListRollouts(cluster, limit);
}

StatusOr<SubscriptionId> LiveCoordinator::Subscribe(const std::string& rollout_id,
                                                    RolloutObserver observer) {
  DROVER_ASSIGN_OR_RETURN(const RolloutId id, Resolve(rollout_id));
  return loop_.Call<StatusOr<SubscriptionId>>(
      [this, id, observer]() -> StatusOr<SubscriptionId> {
        if (const rollout::Rollout* rollout = driver_->Find(id)) {
          observer(*rollout, {});
        } else {
          DROVER_ASSIGN_OR_RETURN(const rollout::Rollout ended, store_.LoadRollout(id));
          observer(ended, {});
        }
        const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
        subscriptions_[next_subscription_] = {id, observer, nullptr};
        return next_subscription_++;
      },
      Unavailable("the controller is stopping"));
}

void LiveCoordinator::Show(const std::vector<store::StoredRecord>& records) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  for (const auto& [id, subscription] : subscriptions_) {
    if (!subscription.on_record) continue;
    for (const store::StoredRecord& stored : records) subscription.on_record(stored);
  }
}

SubscriptionId LiveCoordinator::SubscribeRecords(RecordObserver observer) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  subscriptions_[next_subscription_] = {RolloutId(), nullptr, std::move(observer)};
  return next_subscription_++;
}

void LiveCoordinator::Unsubscribe(SubscriptionId id) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  subscriptions_.erase(id);
}

void LiveCoordinator::Append(const rollout::Record& record) {
  loop_.Post([this, record] {
    history_.Add(record);
    history_.Flush();
  });
}

void LiveCoordinator::ShowRecord(const store::StoredRecord& record) {
  const std::lock_guard<std::mutex> lock(subscriptions_mutex_);
  for (const auto& [id, subscription] : subscriptions_) {
    if (subscription.on_record) subscription.on_record(record);
  }
}

std::vector<RolloutId> LiveCoordinator::RolloutsOn(const std::string& host) const {
  std::vector<RolloutId> ids = driver_->Active();
  std::erase_if(ids, [&](const RolloutId& id) { return !IsOn(*driver_->Find(id)->plan, host); });
  for (const auto& [id, ended] : driver_->WithPendingUndo()) {
    if (std::ranges::count(ended.hooks.pending, host, &rollout::PendingUndo::host) > 0)
      ids.push_back(id);
  }
  return ids;
}

void LiveCoordinator::OnAgentConnected(const std::string& host) {
  loop_.Post([this, host] {
    history_.Add({"host.connected", "", host, "host " + host + " is connected", {}});
    for (const RolloutId& id : RolloutsOn(host)) {
      intake_.Take([this, id, host] { return Handle(id, rollout::AgentConnected{host}); });
    }
  });
}

void LiveCoordinator::OnAgentLost(const std::string& host, const std::string& reason) {
  loop_.Post([this, host, reason] {
    history_.Add({"host.lost", "", host, "host " + host + " is not connected: " + reason, {}});
    for (const RolloutId& id : RolloutsOn(host)) {
      intake_.Take([this, id, host, reason] {
        return Handle(id, rollout::AgentLost{host, reason});
      });
    }
  });
}

void LiveCoordinator::OnBackupsRemoved(const std::string& host,
                                       const std::vector<std::string>& texts) {
  loop_.Post([this, host, texts] {
    if (dismissals_ == nullptr) return;
    const auto recorded = dismissals_->ListKeys(store::AttentionSet::kClosed);
    for (const std::string& one : texts) {
      const std::string text =
          std::string("the agent of ").append(host).append(" has ").append(one);
      if (recorded.ok() && recorded->contains(text)) continue;
      history_.Add({"host.backup_removed", "", host, text, {}});
      dismissals_->ChangeKeys(store::AttentionSet::kClosed, {text}, {}).IgnoreError();
    }
  });
}

// Not through the intake: a report that has waited there would be outdated, and another one
// follows.
void LiveCoordinator::OnFaultReported(const std::string& host) {
  loop_.Post([this, host] {
    for (const RolloutId& id : RolloutsOn(host)) {
      const rollout::Rollout* open = driver_->Find(id);
      const std::optional<rollout::HostView> view = agents_.Host(host);
      if (open == nullptr || !view || intake_.waiting() > 0) continue;
      rollout::ContainersReported event;
      rollout::AddReports(open->plan->spec, *view, &event.reports);
      Handle(id, std::move(event)).IgnoreError();
    }
  });
}

void LiveCoordinator::OnOperationEvent(const std::string& host,
                                       const fleet::OperationEvent& event) {
  loop_.Post([this, host, event] {
    intake_.Take([this, host, event] { return HandleOperation(host, event); });
  });
}

// Acknowledged once it is durable, or of no use any more: its rollout has ended, or is not known.
Status LiveCoordinator::HandleOperation(const std::string& host,
                                        const fleet::OperationEvent& event) {
  const RolloutId id = RolloutOf(event.operation_id);
  Status status;
  if (event.is_end) {
    status = Handle(id, rollout::OperationEnded{event.operation_id, event.end});
    // From the end of the process on the host; an agent's clock that is ahead counts as at once.
    const Time now = clock_.Now();
    reactions_.Add(id,
                   std::max<double>(0, static_cast<double>((now - event.end.ended_at).count())));
  } else if (event.is_progress) {
    status = Handle(id, rollout::OperationProgressed{event.operation_id, event.progress});
  }
  if (fenced_ || (!status.ok() && status.code() != StatusCode::kNotFound)) return status;
  agents_.Acknowledge(host, event.operation_id, event.sequence);
  return OkStatus();
}

}  // namespace drover::driver
