#include "tests/simulation/sim_reach.h"

#include <algorithm>
#include <utility>
#include "controller/rollout/writes/closed_start.h"

namespace drover::simulation {
namespace {

using rollout::EventBody;

constexpr Millis kSnapshotPoll{500}, kCopyTime{4'000};
// After the start of a term, as in Gateway::AwaitFirstConnection.
constexpr Millis kTunnelWaits{15'500};
constexpr Millis kTunnelRetry{200};

}  // namespace

void SimReach::SendRest(SimRest::Call call, SimRest::Reply reply) {
  if (machine_ == nullptr || (!call.changes && !Frozen())) {
    return Transmit(std::move(call), std::move(reply));
  }
  if (!call.changes) return machine_->Run([this, call, reply] { Transmit(call, reply); });
  machine_->SendChange([this, call, reply] {
    Transmit(call, [this, failed = call.failed, reply](const EventBody& body) {
      reply(machine_->MayChange() ? body : failed("the controller could not renew its lease"));
    });
  });
}

void SimReach::SendOrder(std::function<void()> send) {
  if (machine_ == nullptr) return send();
  machine_->SendOrder(std::move(send));
}

void SimReach::Transmit(SimRest::Call call, SimRest::Reply reply) {
  if (!around_.rest.via_agents) return around_.rest.Send(std::move(call), std::move(reply));
  const auto found = std::ranges::find_if(around_.hosts, [this](const auto& host) {
    return around_.network.IsConnected(this, host->index()) && host->Container().state == "running";
  });
  const auto failed = call.failed;
  if (found == around_.hosts.end() && machine_ != nullptr &&
      around_.schedule.now() < machine_->term_began() + kTunnelWaits) {
    return around_.schedule.After(kTunnelRetry, [this, call, reply, life = current_life()] {
      if (life == current_life()) SendRest(call, reply);
    });
  }
  if (found == around_.hosts.end()) {
    return around_.schedule.After(Millis(5), [failed, reply] { reply(failed("no tunnel")); });
  }
  around_.rest.Send(
      std::move(call), [this, host = (*found)->index(), failed, reply](const EventBody& body) {
        reply(around_.network.IsConnected(this, host) ? body : failed("tunnel broke"));
      });
}

void SimReach::Answer(uint64_t life, const EventBody& body) {
  if (life != current_life()) return;
  if (const auto* seen = std::get_if<rollout::Observed>(&body); seen != nullptr && !Replaced()) {
    const rollout::ClusterObservation& cluster = seen->world.cluster;
    const rollout::NodeView* elected = cluster.NodeWithId(cluster.manager_node_id);
    around_.promises.OnElectedSeen(elected == nullptr ? "" : elected->name);
  }
  Give(body);
}

int SimReach::HostOf(const std::string& name, const std::string& id) const {
  int found = -1;
  for (const auto& host : around_.hosts) {
    if (host->name() != name) continue;
    if (id.find("/" + host->node() + "/") != std::string::npos) return host->index();
    if (found < 0) found = host->index();
  }
  return std::max(found, 0);
}

bool SimReach::AllConnected(const std::string& host) const {
  return std::all_of(around_.hosts.begin(), around_.hosts.end(), [&](const auto& each) {
    return each->name() != host || around_.network.IsConnected(this, each->index());
  });
}

void SimReach::OnConnected(int host) {
  around_.tell(around_.hosts[static_cast<size_t>(host)]->name() + " connects to " + name_);
  const std::string& name = around_.hosts[static_cast<size_t>(host)]->name();
  if (AllConnected(name)) Give(rollout::AgentConnected{name});
}

void SimReach::OnLost(int host) {
  Give(rollout::AgentLost{around_.hosts[static_cast<size_t>(host)]->name(), "connection lost"});
}

void SimReach::OnReport(int host) {
  if (answers() && around_.network.IsConnected(this, host))
    Give(rollout::ContainersReported{Reports()});
}

void SimReach::OnEnd(int host, const OperationId& id, const rollout::OperationEnd& end) {
  if (end.error == rollout::OperationErrorCode::kStaleEpoch) {
    // It may be the answer to an order of the other one that was late.
    return around_.network.AgentEpoch(host) > epoch() ? OnFenced() : void();
  }
  around_.tell(id.str() + " ended" + (end.message.empty() ? "" : ": " + end.message));
  Give(rollout::OperationEnded{id, end},
       [this, host, id] { around_.network.Acknowledge(this, host, id); });
}

void SimReach::FollowSnapshot(uint64_t life, const rollout::ActionId& id, const std::string& name) {
  SimRest::Call call;
  call.execute = [this, id, name](const SimRest::Reply& reply) {
    reply(rollout::SnapshotSeen{id, around_.cluster.Snapshot(name), ""});
  };
  call.failed = [id](const std::string& error) -> EventBody {
    rollout::SnapshotView begun;
    begun.state = "IN_PROGRESS";
    return rollout::SnapshotSeen{id, begun, error};
  };
  SendRest(std::move(call), [this, life, id, name](const EventBody& body) {
    if (life != current_life()) return;
    const auto& seen = std::get<rollout::SnapshotSeen>(body);
    const bool runs = seen.error.empty() && seen.snapshot.state == "IN_PROGRESS";
    Give(body);
    if (runs && life == current_life()) {
      around_.schedule.After(kSnapshotPoll, [this, life, id, name] {
        if (life == current_life()) FollowSnapshot(life, id, name);
      });
    }
  });
}

rollout::CopyEnded SimReach::Copy(const rollout::ActionId& id, rollout::CopyStage stage) {
  rollout::CopyEnded ended{.id = id, .error = "it was interrupted", .may_pass = true};
  if (std::ranges::count(rollout().outstanding, id, &rollout::Outstanding::id) == 0) return ended;
  ended.is_open = rollout::StartsClosed(rollout()) && around_.cluster.IsOpen();
  if (ended.is_open) return ended;
  std::map<int, SimCluster::Volume> retained;
  for (const auto& host : around_.hosts) {
    if (!around_.network.IsConnected(this, host->index()) || !host->engine_up()) return ended;
    for (const auto& [name, data] : host->retained()) retained[host->index()] = data.volume;
  }
  const auto copy = around_.cluster.CopyWrites(retained, rollout().plan->ClusterUuid(),
                                               stage == rollout::CopyStage::kClosed);
  // The real one waits for the primaries.
  return copy ? rollout::CopyEnded{id, *copy} : ended;
}

// One function for each kind of action, like the live effects'.
struct SimReach::Performer {
  SimReach& self;
  const rollout::ActionId id;
  const uint64_t life;

  using Execute = std::function<EventBody()>;
  void Send(Execute execute, std::function<EventBody(const std::string&)> failed,
            bool changes = false, bool puts_settings = false) {
    SimRest::Call call;
    call.changes = changes;
    call.puts_settings = puts_settings;
    call.execute = [execute = std::move(execute)](const SimRest::Reply& reply) {
      reply(execute());
    };
    call.failed = std::move(failed);
    self.SendRest(std::move(call),
                  [&self = self, life = life](const EventBody& body) { self.Answer(life, body); });
  }
  void Change(std::function<void(SimCluster&)> change, bool puts_settings = false) {
    Send(
        [&self = self, id = id, change = std::move(change)]() -> EventBody {
          change(self.around_.cluster);
          return rollout::CallEnded{id, ""};
        },
        [id = id](const std::string& error) -> EventBody {
          return rollout::CallEnded{id, error};
        },
        true, puts_settings);
  }

  void operator()(const rollout::ObserveWorld& observe) {
    const rollout::ObserveOptions options = OptionsFor(observe, self.rollout());
    Send(
        [&self = self, id = id, options]() -> EventBody {
          // Nobody reads the answer to a request that has timed out.
          const bool is_awaited =
              std::ranges::count(self.rollout().outstanding, id, &rollout::Outstanding::id) > 0;
          if (is_awaited && !self.Replaced()) self.around_.promises.OnObserved();
          return rollout::Observed{id, self.Fetch(options)};
        },
        [&self = self, id = id, options](const std::string& error) -> EventBody {
          return rollout::Observed{id, self.Fetch(options, error)};
        });
  }
  void operator()(const rollout::StartOperation& start) {
    // The ID of a release names no node.
    const auto* release = std::get_if<rollout::ReleaseBackup>(&start.order.verb);
    const std::string names = release == nullptr ? id.str() : "/" + release->service + "/";
    self.SendOrder([&self = self, host = self.HostOf(start.order.host, names),
                    order = start.order] { self.around_.network.Order(&self, host, order); });
  }
  void operator()(const rollout::CancelOperation& cancel) {
    self.SendOrder([&self = self, cancel] {
      self.around_.network.Cancel(&self, self.HostOf(cancel.host, cancel.operation.str()),
                                  cancel.operation);
    });
  }
  void operator()(const rollout::TakeSnapshot& take) {
    SimRest::Call call;
    call.changes = true;
    call.execute = [&self = self, id = id, take](const SimRest::Reply& reply) {
      self.around_.cluster.BeginSnapshot(take.repository, take.name, !take.parent.empty());
      reply(rollout::SnapshotSeen{id, self.around_.cluster.Snapshot(take.name), ""});
    };
    call.failed = [id = id](const std::string& error) -> EventBody {
      return rollout::SnapshotSeen{id, {}, error};
    };
    self.SendRest(std::move(call),
                  [&self = self, life = life, id = id, name = take.name](const EventBody& body) {
                    if (life != self.current_life()) return;
                    if (!std::get<rollout::SnapshotSeen>(body).error.empty())
                      return self.Give(body);
                    self.FollowSnapshot(life, id, name);
                  });
  }
  void operator()(const rollout::DeleteSnapshot& order) {
    Change([order](SimCluster& cluster) {
      cluster.DeleteSnapshot(order.repository, order.name, order.with_repository);
    });
  }
  void operator()(const rollout::PutSettings& put) {
    Change([put](SimCluster& cluster) { cluster.Put(put.persistent); }, true);
  }
  void operator()(const rollout::ClearArchived&) {
    Send(
        [&self = self, id = id]() -> EventBody {
          std::set<std::string>& archived = self.around_.cluster.archived;
          const std::vector<std::string> names(archived.begin(), archived.end());
          archived.clear();
          return rollout::CallEnded{id, "", names};
        },
        [id = id](const std::string& error) -> EventBody {
          return rollout::CallEnded{id, error};
        },
        true);
  }
  void operator()(const rollout::Flush&) {
    Change([](SimCluster&) {});
  }
  void operator()(const rollout::RegisterRepository& order) {
    Change([order](SimCluster& cluster) {
      cluster.repositories[order.name] = {order.name, order.type, order.settings};
    });
  }
  void operator()(const rollout::RestoreMetadata& order) {
    Change([order](SimCluster& cluster) {
      for (const auto& one : order.repositories) cluster.repositories[one.repository] = one;
    });
  }
  void operator()(const rollout::RestoreSnapshot& order) {
    Change([order](SimCluster& cluster) {
      cluster.RestoreIndices(order.snapshot, order.indices, order.global_state, order.rest);
    });
  }
  void operator()(const rollout::CopyWrites& order) {
    if (order.stage == rollout::CopyStage::kPrepare) return;
    self.around_.schedule.After(kCopyTime, [*this, order]() mutable {
      if (life != self.current_life()) return;
      Send([*this, order]() -> EventBody { return self.Copy(id, order.stage); },
           [id = id](const std::string& error) -> EventBody {
             return rollout::CopyEnded{.id = id, .error = error, .may_pass = true};
           },
           /*changes=*/true);
    });
  }
  void operator()(const rollout::RetryFailedShards& retry) {
    Change([retry](SimCluster& cluster) {
      retry.only_unassigned ? cluster.RetryUnassigned() : cluster.RetryFailed();
    });
  }
  void operator()(const rollout::AddVotingExclusion& add) {
    Change([add](SimCluster& cluster) { cluster.Exclude(add.nodes); });
  }
  void operator()(const rollout::ClearVotingExclusions&) {
    Change([](SimCluster& cluster) { cluster.ClearExclusions(); });
  }
  void operator()(const rollout::StopPolicies& stop) {
    Change([stop](SimCluster& cluster) {
      for (const std::string& name : stop.names) {
        cluster.running_policies.erase(name);
        cluster.stopped_policies.insert(name);
      }
    });
  }
  void operator()(const rollout::StartPolicies& start) {
    Change([start](SimCluster& cluster) {
      for (const std::string& name : start.names) {
        cluster.stopped_policies.erase(name);
        cluster.running_policies.insert(name);
      }
    });
  }
  void operator()(const rollout::AwaitHealth& await) {
    SimRest::Call call;
    call.needs_manager = false;
    call.execute = [&self = self, id = id, await](const SimRest::Reply& reply) {
      self.around_.cluster.Await(await.condition, await.timeout,
                                 [id, reply](const rollout::HealthView& health) {
                                   reply(rollout::HealthSeen{id, health, ""});
                                 });
    };
    call.failed = [id = id](const std::string& error) -> EventBody {
      return rollout::HealthSeen{id, {}, error};
    };
    self.SendRest(std::move(call),
                  [&self = self, life = life](const EventBody& body) { self.Answer(life, body); });
  }
  void operator()(const rollout::ReadNodes& read) {
    Send(
        [&self = self, id = id, read]() -> EventBody {
          if (!read.with_health)
            return rollout::NodesSeen{id, self.around_.cluster.Nodes(), "", {}, self.Reports()};
          const rollout::World world = self.Observe(false);
          return rollout::NodesSeen{id, world.cluster.nodes, "", world.cluster.endpoints,
                                    world.reports};
        },
        [&self = self, id = id](const std::string& error) -> EventBody {
          return rollout::NodesSeen{id, {}, error, {}, self.Reports()};
        });
  }
  void operator()(const rollout::ReadContainer& read) {
    const int host = self.HostOf(read.host, id.str());
    rollout::ContainerSeen seen;
    seen.id = id;
    const SimHost& at = *self.around_.hosts[static_cast<size_t>(host)];
    // A configuration that does not resolve hides no container.
    const bool answers = self.around_.network.IsConnected(&self, host);
    seen.engine_down = answers && read.fresh && !at.engine_up();
    if (seen.engine_down) seen.error = "cannot connect to the Engine";
    seen.connected = answers && !seen.engine_down;
    const bool of_companion = read.service == kCompanionService && at.companion() != nullptr;
    if (seen.connected)
      seen.container = of_companion ? at.companion()->Container() : at.Container();
    if (seen.connected && read.fresh && !of_companion) {
      seen.file_image = at.file_image();
      seen.return_backup = at.return_backup();
    }
    self.around_.schedule.After(Millis(5),
                                [&self = self, life = life, seen] { self.Answer(life, seen); });
  }
  void operator()(const rollout::ReadLog&) {
    self.around_.schedule.After(Millis(20), [&self = self, life = life, id = id] {
      self.Answer(life, rollout::LogSeen{id, {"the last line"}});
    });
  }
  void operator()(const rollout::SetTimer& timer) {
    self.around_.schedule.At(timer.at, [&self = self, life = life, id = id] {
      self.Answer(life, rollout::TimerFired{id});
    });
  }
};

void SimReach::Act(const rollout::Outstanding& action) {
  std::visit(Performer{*this, action.id, current_life()}, action.action);
}

}  // namespace drover::simulation
