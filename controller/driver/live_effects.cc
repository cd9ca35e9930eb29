#include "controller/driver/live_effects.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/log.h"
#include "controller/opensearch/snapshots/refill.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/identity.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/polling.h"

namespace drover::driver {
namespace {

// A hundred clusters at once need fewer, also where some do not answer: each follows its snapshot,
// or is asked one or two things.
constexpr size_t kMaxCalls = 512;
constexpr size_t kMaxWaits = 256;
// Each report is a commit.
constexpr Millis kSnapshotReportGap{1'000};
// More than the rollout itself waits for a snapshot that does not get further.
constexpr Millis kLongAfter{600'000};
constexpr Millis kLogTimeout{5'000};
constexpr Millis kInspectTimeout{15'000};

// What another controller needs to go on, should nothing of this one be left.
rollout::SnapshotOrigin OriginOf(const rollout::Rollout& rollout) {
  rollout::SnapshotOrigin origin;
  origin.rollout = rollout.id.str();
  origin.cluster_uuid = rollout.plan->ClusterUuid();
  origin.from_version = rollout.plan->from_version;
  origin.to_version = rollout.plan->Target();
  for (const auto& setting : rollout.cleanup.settings())
    origin.settings[setting.name] = setting.before;
  origin.policies = rollout.cleanup.policies();
  origin.mixed_versions = rollout.plan->mixed_versions;
  for (const auto* planned : {&rollout.plan->members, &rollout.plan->companions}) {
    for (const rollout::PlannedMember& one : *planned) {
      if (one.from_image == one.to_image) continue;
      const auto first = origin.images.emplace(one.to_image, one.from_image).first;
      if (first->second != one.from_image)
        origin.images[rollout::Place({one.host, one.project, one.service, ""})] = one.from_image;
    }
  }
  return origin;
}

Status BeginSnapshot(opensearch::ClusterApi& api, const rollout::TakeSnapshot& order,
                     const rollout::SnapshotOrigin& origin) {
  DROVER_RETURN_IF_ERROR(opensearch::PrepareRepository(api, order));
  const Status begun = api.BeginRolloutSnapshot(order.repository, order.name, origin);
  // A name that is taken is the snapshot that this action began before a restart.
  return begun.code() == StatusCode::kAlreadyExists ? OkStatus() : begun;
}

rollout::SnapshotSeen SnapshotError(const rollout::ActionId& id, const rollout::SnapshotView& view,
                                    const Status& error) {
  const auto failed = opensearch::AsFailedSnapshot(error);
  return {id, failed.value_or(view), failed ? "" : Message(error)};
}

std::string ErrorOf(const Status& status) { return status.ok() ? "" : Message(status); }

}  // namespace

rollout::ContainerSeen SeenAfresh(const StatusOr<rollout::ProjectView>& project,
                                  const std::string& service) {
  rollout::ContainerSeen seen;
  const rollout::ServiceView* found = project.ok() ? project->Service(service) : nullptr;
  if (found != nullptr) {
    seen.connected = project->error.empty() || found->container;
    seen.container = found->container;
    seen.file_image = found->image;
    seen.return_backup = found->return_backup;
    seen.outdated = rollout::IsContainerOutdated(*found);
  }
  if (seen.connected) return seen;
  seen.engine_down = fleet::IsEngineDown(project.status());
  seen.error = project.ok() ? project->error : Message(project.status());
  if (seen.error.empty()) seen.error = "its Compose project has no service " + service;
  return seen;
}

// What an action needs of its rollout, copied: the rollout may have ended when it is done.
struct LiveEffects::Job {
  RolloutId rollout;
  rollout::ActionId id;
  std::shared_ptr<const rollout::Plan> plan;
  rollout::SnapshotOrigin origin;  // of a snapshot that is to be taken
  rollout::ClusterIdentity identity;
};

struct LiveEffects::SnapshotPoll {
  Job job;
  rollout::TakeSnapshot order;
  std::shared_ptr<opensearch::ClusterApi> api;
  Time began, reported_at = {};
  std::pair<int, uint64_t> progress = {};  // shards and bytes
  Millis stalled = {};
};

LiveEffects::LiveEffects(Clusters& clusters, fleet::Agents& agents, WorldObserver& observer,
                         Executor& loop, Clock& clock, Report report)
    : clusters_(clusters),
      agents_(agents),
      observer_(observer),
      loop_(loop),
      clock_(clock),
      report_(std::move(report)),
      calls_(kMaxCalls),
      waits_(kMaxWaits) {}

LiveEffects::~LiveEffects() { Stop(); }

void LiveEffects::Stop() {
  stopped_ = true;
  calls_.Stop();
  waits_.Stop();
}

void LiveEffects::OnCluster(Executor& workers, const Job& job,
                            std::function<rollout::EventBody(opensearch::ClusterApi&)> call,
                            std::function<rollout::EventBody(const std::string& error)> failed) {
  workers.Post([this, job, call = std::move(call), failed = std::move(failed)] {
    if (stopped_) return;
    StatusOr<std::shared_ptr<opensearch::ClusterApi>> api =
        clusters_.Get(job.plan->spec, job.identity);
    rollout::EventBody body = api.ok() ? call(**api) : failed(Message(api.status()));
    if (!stopped_) report_(job.rollout, std::move(body));
  });
}

void LiveEffects::FollowSnapshot(const Job& job, const rollout::TakeSnapshot& order) {
  calls_.Post([this, job, order] {
    if (stopped_) return;
    const auto api = clusters_.Get(job.plan->spec, job.identity);
    const Status begun = api.ok() ? BeginSnapshot(**api, order, job.origin) : api.status();
    if (begun.ok()) return PollSnapshot({job, order, *api, clock_.Now()});
    if (!stopped_) report_(job.rollout, SnapshotError(job.id, {}, begun));
  });
}

void LiveEffects::PollSnapshot(SnapshotPoll poll) {
  if (stopped_) return;
  const Job& job = poll.job;
  const auto report = [&](rollout::SnapshotSeen seen) {
    if (!stopped_) report_(job.rollout, std::move(seen));
  };
  rollout::SnapshotView under_way;  // an error from here on is not one of the snapshot
  under_way.state = "IN_PROGRESS";
  auto view = poll.api->GetSnapshot(poll.order.repository, poll.order.name);
  if (!view.ok()) return report(SnapshotError(job.id, under_way, view.status()));
  rollout::SnapshotSeen seen{job.id, *std::move(view), ""};
  if (seen.snapshot.state != "IN_PROGRESS" && seen.snapshot.state != "STARTED") {
    const Status judged = opensearch::JudgeFinishedSnapshot(*poll.api, job.plan->documents, &seen);
    return report(judged.ok() ? seen : rollout::SnapshotSeen{job.id, under_way, Message(judged)});
  }
  const std::pair progress(seen.snapshot.shards_done, seen.snapshot.bytes_done);
  if (std::exchange(poll.progress, progress) != progress) poll.stalled = Millis(0);
  // Its rollout has given it up by then.
  if (poll.stalled > job.plan->spec.rules.snapshot_stall + kLongAfter) return;
  const Time now = clock_.Now();
  if (std::chrono::abs(now - poll.reported_at) >= kSnapshotReportGap) {
    report(std::move(seen));
    poll.reported_at = now;
  }
  const Millis interval = rollout::SnapshotInterval(now - poll.began);
  poll.stalled += interval;
  calls_.Post([this, poll] { PollSnapshot(poll); }, interval);
}

void LiveEffects::StartOperation(const Job& job, const rollout::OperationOrder& order) {
  const Status sent = agents_.Start(order);
  // An agent that is away gets the order when it connects again (AgentConnected performs it again).
  if (sent.ok() || sent.code() == StatusCode::kUnavailable) return;
  rollout::OperationEnd end;
  end.state = rollout::OperationState::kRefused;
  end.error = rollout::OperationErrorCode::kPolicyDenied;
  end.message = Message(sent);
  report_(job.rollout, rollout::OperationEnded{job.id, std::move(end)});
}

void LiveEffects::ReadContainerAfresh(const Job& job, const rollout::ReadContainer& read) {
  agents_.InspectProject(read.host, read.project, {}, kInspectTimeout,
                         [this, job, read](const StatusOr<rollout::ProjectView>& project) {
                           rollout::ContainerSeen seen = SeenAfresh(project, read.service);
                           seen.id = job.id;
                           if (!stopped_) report_(job.rollout, std::move(seen));
                         });
}

void LiveEffects::ReadContainer(const Job& job, const rollout::ReadContainer& read) {
  if (read.fresh) return ReadContainerAfresh(job, read);
  rollout::ContainerSeen seen;
  seen.id = job.id;
  if (const auto host = agents_.Host(read.host)) {
    seen.connected = host->connected;
    const rollout::ProjectView* project = host->Project(read.project);
    const rollout::ServiceView* service =
        project == nullptr ? nullptr : project->Service(read.service);
    if (service != nullptr) seen.container = service->container;
  }
  const bool asks = !read.url.empty() && seen.connected && seen.container;
  if (asks) return AskMember(job, read, std::move(seen));
  report_(job.rollout, std::move(seen));
}

void LiveEffects::AskMember(const Job& job, const rollout::ReadContainer& read,
                            rollout::ContainerSeen seen) {
  OnCluster(
      waits_, job,
      [seen, read](opensearch::ClusterApi& api) -> rollout::EventBody {
        rollout::ContainerSeen answered = seen;
        answered.no_answer = ErrorOf(api.AskMember(read.host, read.url));
        return answered;
      },
      [seen](const std::string& error) -> rollout::EventBody {
        rollout::ContainerSeen answered = seen;
        answered.no_answer = error;
        return answered;
      });
}

void LiveEffects::ReadLog(const Job& job, const rollout::ReadLog& read) {
  agents_.TailLog(read.host, read.project, read.service, read.lines, /*last_start=*/true,
                  kLogTimeout, [this, job](StatusOr<fleet::LogChunk> chunk) {
                    rollout::LogSeen seen;
                    seen.id = job.id;
                    if (chunk.ok()) {
                      seen.lines = std::move(chunk->lines);
                    } else {
                      seen.lines = {"(no log: " + Message(chunk.status()) + ")"};
                    }
                    if (!stopped_) report_(job.rollout, std::move(seen));
                  });
}

// One function for each kind of action.
struct LiveEffects::Performer {
  LiveEffects& self;
  Job job;
  const rollout::Rollout& state;  // valid only until the action has been posted

  void Call(std::function<Status(opensearch::ClusterApi&)> call) {
    const rollout::ActionId id = job.id;
    self.OnCluster(
        self.calls_, job,
        [id, call = std::move(call)](opensearch::ClusterApi& api) -> rollout::EventBody {
          return rollout::CallEnded{id, ErrorOf(call(api))};
        },
        [id](const std::string& error) -> rollout::EventBody {
          return rollout::CallEnded{id, error};
        });
  }

  void operator()(const rollout::ObserveWorld& observe) {
    self.calls_.Post([&self = self, job = job, options = rollout::OptionsFor(observe, state)] {
      if (self.stopped_) return;
      rollout::World world = self.observer_.Observe(job.plan->spec, options);
      if (const auto& drain = job.plan->request.drain; drain && world.hosts.empty()) {
        if (auto host = self.agents_.Host(drain->host)) world.hosts.push_back(*std::move(host));
      }
      if (!self.stopped_) {
        self.report_(job.rollout, rollout::Observed{job.id, std::move(world)});
      }
    });
  }
  void operator()(const rollout::StartOperation& start) { self.StartOperation(job, start.order); }
  void operator()(const rollout::CancelOperation& cancel) {
    self.agents_.Cancel(cancel.host, cancel.operation).IgnoreError();
  }
  void operator()(const rollout::TakeSnapshot& order) { self.FollowSnapshot(job, order); }
  void operator()(const rollout::DeleteSnapshot& order) {
    const rollout::ActionId id = job.id;
    self.OnCluster(
        self.calls_, job,
        [id, order](opensearch::ClusterApi& api) -> rollout::EventBody {
          rollout::CallEnded ended{id, ""};
          ended.error = ErrorOf(opensearch::RemoveSnapshot(api, order, &ended.names));
          return ended;
        },
        [id](const std::string& error) -> rollout::EventBody {
          return rollout::CallEnded{id, error};
        });
  }
  void operator()(const rollout::PutSettings& put) {
    if (!put.transient.empty())
      return CallForNames([put](opensearch::ClusterApi& api) {
        return api.RestoreTransientSettings(put.transient);
      });
    Call([kinds = rollout::ByKind(put.persistent)](opensearch::ClusterApi& api) {
      return api.PutSettings(kinds.persistent, kinds.transient);
    });
  }
  void operator()(const rollout::ClearArchived&) {
    CallForNames([](opensearch::ClusterApi& api) { return api.ClearArchivedSettings(); });
  }
  void operator()(const rollout::RestoreMetadata& order) {
    CallForNames([order, plan = job.plan](
                     opensearch::ClusterApi& api) -> StatusOr<std::vector<std::string>> {
      if (const auto& backup = plan->request.restored)
        return opensearch::AdaptRestoredRepositories(api, backup->is_copy);
      if (plan->undo->IsLinked())
        DROVER_RETURN_IF_ERROR(api.StartUnmarkedIndexes(plan->undo->expected.marks));
      const std::vector<std::string>& present = plan->undo->present_indexes;
      if (plan->undo->tier != 3) return opensearch::RestoreMetadata(api, order, "", "", present);
      return opensearch::RestoreMetadata(api, order, plan->repository.name, plan->snapshot,
                                         present);
    });
  }
  void CallForNames(
      std::function<StatusOr<std::vector<std::string>>(opensearch::ClusterApi&)> call) {
    const rollout::ActionId id = job.id;
    self.OnCluster(
        self.calls_, job,
        [id, call = std::move(call)](opensearch::ClusterApi& api) -> rollout::EventBody {
          StatusOr<std::vector<std::string>> names = call(api);
          if (!names.ok()) return rollout::CallEnded{id, Message(names.status())};
          return rollout::CallEnded{id, "", std::move(*names)};
        },
        [id](const std::string& error) -> rollout::EventBody {
          return rollout::CallEnded{id, error};
        });
  }
  void operator()(const rollout::Flush& flush) {
    Call([flush](opensearch::ClusterApi& api) {
      Status status;
      for (int i = 0; i < flush.times && status.ok(); ++i) status = api.Flush();
      return status;
    });
  }
  void operator()(const rollout::RegisterRepository& order) {
    const std::string snapshot = order.name == job.plan->repository.name ? job.plan->snapshot : "";
    Call([order, snapshot](opensearch::ClusterApi& api) {
      return opensearch::EnsureReadableRepository(api, {order.name, order.type, order.settings},
                                                  snapshot);
    });
  }
  void operator()(const rollout::RestoreSnapshot& order) {
    Call([order](opensearch::ClusterApi& api) {
      return opensearch::RefillFromSnapshot(api, order);
    });
  }
  void operator()(const rollout::CopyWrites& order) {
    const auto report = [&self = self, id = job.rollout](rollout::EventBody body) {
      if (!self.stopped_) self.report_(id, std::move(body));
    };
    if (self.copier_ != nullptr) return self.copier_->Copy(state, job.id, order.stage, report);
    report(rollout::CopyEnded{.id = job.id, .error = "this controller cannot copy writes"});
  }

  void operator()(const rollout::RetryFailedShards& retry) {
    Call([retry](opensearch::ClusterApi& api) {
      return retry.only_unassigned ? api.RetryUnassignedShards() : api.RetryFailedShards();
    });
  }
  void operator()(const rollout::AddVotingExclusion& add) {
    Call([add](opensearch::ClusterApi& api) { return api.AddVotingExclusions(add.nodes); });
  }
  void operator()(const rollout::ClearVotingExclusions&) {
    Call([](opensearch::ClusterApi& api) { return api.ClearVotingExclusions(); });
  }
  void operator()(const rollout::StopPolicies& stop) {
    Call([stop](opensearch::ClusterApi& api) {
      for (const std::string& name : stop.names) {
        DROVER_RETURN_IF_ERROR(api.StopSnapshotPolicy(name));
      }
      return OkStatus();
    });
  }
  void operator()(const rollout::StartPolicies& start) {
    Call([start](opensearch::ClusterApi& api) {
      for (const std::string& name : start.names) {
        DROVER_RETURN_IF_ERROR(api.StartSnapshotPolicy(name));
      }
      return OkStatus();
    });
  }
  void operator()(const rollout::AwaitHealth& await) {
    const rollout::ActionId id = job.id;
    self.OnCluster(
        self.waits_, job,
        [id, await](opensearch::ClusterApi& api) -> rollout::EventBody {
          StatusOr<rollout::HealthView> health =
              api.AwaitHealth(await.condition, await.timeout, await.avoid_nodes);
          if (!health.ok()) return rollout::HealthSeen{id, {}, Message(health.status())};
          return rollout::HealthSeen{id, std::move(*health), ""};
        },
        [id](const std::string& error) -> rollout::EventBody {
          return rollout::HealthSeen{id, {}, error};
        });
  }
  void operator()(const rollout::ReadNodes& read) {
    const rollout::ActionId id = job.id;
    self.OnCluster(
        self.waits_, job,
        [&self = self, id, read, plan = job.plan,
         is_new = !job.identity.nodes.empty()](opensearch::ClusterApi& api) -> rollout::EventBody {
          StatusOr<std::vector<rollout::NodeView>> nodes =
              read.with_health ? api.NodesWithPlugins() : api.Nodes();
          rollout::NodesSeen seen{id, {}, ErrorOf(nodes.status())};
          if (!nodes.ok() || is_new || read.with_health) seen.endpoints = api.Identify();
          seen.reports = self.observer_.LastReports(plan->spec);
          if (nodes.ok()) seen.nodes = std::move(*nodes);
          return seen;
        },
        [id](const std::string& error) -> rollout::EventBody {
          return rollout::NodesSeen{id, {}, error};
        });
  }
  void operator()(const rollout::ReadContainer& read) { self.ReadContainer(job, read); }
  void operator()(const rollout::ReadLog& read) { self.ReadLog(job, read); }
  void operator()(const rollout::SetTimer& timer) {
    self.loop_.Post(
        [&self = self, job = job] {
          if (!self.stopped_) self.report_(job.rollout, rollout::TimerFired{job.id});
        },
        timer.at - self.clock_.Now());
  }
};

void LiveEffects::Perform(const rollout::Rollout& rollout, const rollout::Outstanding& action) {
  if (stopped_) return;
  Job job{rollout.id, action.id, rollout.plan, {}, rollout::IdentityOf(rollout)};
  if (std::holds_alternative<rollout::TakeSnapshot>(action.action)) job.origin = OriginOf(rollout);
  std::visit(Performer{*this, std::move(job), rollout}, action.action);
}

}  // namespace drover::driver
