#include "controller/jobs/cluster_looks.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <optional>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/jobs/gathering.h"
#include "controller/opensearch/http/cancel_scope.h"
#include "controller/rollout/planning/match.h"

namespace drover::jobs {
namespace {

using ProjectKey = std::pair<std::string, std::string>;  // host, project

// A cluster that does not answer holds a thread for seconds, and a whole site can be away.
constexpr int kThreads = 64;
constexpr size_t kMaxJobs = 10'000;
constexpr Millis kInspectTimeout{2'500};
constexpr Millis kHealthTimeout{1'000};

// Projects as their agents answer; one that does not has the reason for its error.
std::map<ProjectKey, rollout::ProjectView> Views(
    const std::map<ProjectKey, StatusOr<rollout::ProjectView>>& answers) {
  std::map<ProjectKey, rollout::ProjectView> views;
  for (const auto& [key, answer] : answers) {
    rollout::ProjectView& view = views[key];
    if (answer.ok()) {
      view = *answer;
    } else {
      view.name = key.second;
      view.error = Message(answer.status());
    }
  }
  return views;
}

std::string Versions(const std::vector<rollout::NodeView>& nodes) {
  std::set<std::string> versions;
  for (const auto& node : nodes) versions.insert(node.version);
  return Joined({versions.begin(), versions.end()}, ", ");
}

void SetProblem(const Status& status, Look* look) {
  look->set_problem(Message(status));
  look->set_problem_cause(rollout::CauseOf(status));
  look->set_access_fault(FaultToProto(rollout::FaultOf(status)));
}

void AddMember(const rollout::Match& match, const std::string& manager_id, pb::Cluster* out) {
  pb::ClusterMember* const member = out->add_members();
  member->mutable_member()->set_name(match.node != nullptr ? match.node->name : match.spec->node);
  member->mutable_member()->set_host(match.spec->host);
  member->mutable_member()->set_project(match.spec->project);
  member->mutable_member()->set_service(match.spec->service);
  if (match.service != nullptr) member->set_image(match.service->image);
  member->set_problem(match.problem);
  if (match.node == nullptr) return;
  member->set_node_id(match.node->id);
  for (const auto& role : match.node->roles) member->add_roles(role);
  member->set_version(match.node->version);
  member->set_elected_manager(match.node->id == manager_id);
}

Gathering<ProjectKey, rollout::ProjectView> InspectMembers(const Parts& parts,
                                                           const rollout::ClusterSpec& spec) {
  std::set<ProjectKey> wanted;
  for (const auto& member : spec.members) wanted.emplace(member.host, member.project);
  return {wanted, [&parts](const ProjectKey& key, auto done) {
            parts.agents->InspectProject(key.first, key.second, {rollout::WantedEnvironment(), {}},
                                         kInspectTimeout, done);
          }};
}

void AddNodes(const rollout::ClusterSpec& spec, const rollout::World& world, Look* look) {
  for (const rollout::NodeView& node : world.cluster.nodes) look->add_nodes(node.name);
  if (spec.service) return;
  for (const auto& name :
       rollout::UnlistedNodes(rollout::MatchMembers(spec, world), world.cluster)) {
    look->add_unlisted_nodes(name);
  }
}

// Enough to match nodes with members. The hosts' last reports lack node.name and can be outdated,
// so the agents are asked before a node is called unlisted.
rollout::World WorldOfNodes(const Parts& parts, const rollout::ClusterSpec& spec,
                            const std::vector<rollout::NodeView>& nodes) {
  rollout::World world;
  world.cluster.nodes = nodes;
  for (const rollout::MemberSpec& member : spec.members) {
    if (world.Host(member.host) != nullptr) continue;
    std::optional<rollout::HostView> host = parts.agents->Host(member.host);
    if (!host) continue;
    for (auto& project : host->projects) world.projects[{host->name, project.name}] = project;
    world.hosts.push_back(*std::move(host));
  }
  if (!spec.service &&
      !rollout::UnlistedNodes(rollout::MatchMembers(spec, world), world.cluster).empty()) {
    world.projects = Views(InspectMembers(parts, spec).Await(kHealthTimeout));
  }
  return world;
}

Look LookAtMembers(const Parts& parts, const rollout::ClusterSpec& spec) {
  Look look;
  auto inspections = InspectMembers(parts, spec);
  rollout::World world;
  const auto api = parts.cluster_api(spec);
  auto observed =
      api.ok() ? (*api)->Observe() : StatusOr<rollout::ClusterObservation>(api.status());
  if (observed.ok()) {
    world.cluster = std::move(*observed);
    look.set_version(Versions(world.cluster.nodes));
    look.set_health(world.cluster.health.status);
  } else {
    world.cluster_error = Message(observed.status());
    SetProblem(observed.status(), &look);
  }
  world.at = parts.clock->Now();
  world.projects = Views(inspections.Await(kInspectTimeout));
  world.hosts = parts.agents->Hosts();
  AddNodes(spec, world, &look);
  for (rollout::Match& match : rollout::MatchMembers(spec, world)) {
    // Without the cluster no member has a node, and that is not the member's own problem.
    if (!observed.ok() && match.service != nullptr) match.problem.clear();
    AddMember(match, world.cluster.manager_node_id, &look);
  }
  return look;
}

Look LookAtHealth(const Parts& parts, const rollout::ClusterSpec& spec) {
  Look look;
  const auto api = parts.cluster_api(spec);
  if (!api.ok()) {
    SetProblem(api.status(), &look);
    return look;
  }
  const auto nodes = (*api)->Nodes();
  if (!nodes.ok()) {
    SetProblem(nodes.status(), &look);
    return look;
  }
  look.set_version(Versions(*nodes));
  AddNodes(spec, WorldOfNodes(parts, spec, *nodes), &look);
  const auto health = (*api)->AwaitHealth({}, kHealthTimeout, {});
  if (health.ok()) {
    look.set_health(health->status);
    if (const auto blocks = (*api)->WriteBlocks(); blocks.ok()) look.set_write_blocks(*blocks);
  } else {
    SetProblem(health.status(), &look);
  }
  return look;
}

Look NotLookedAt() {
  Look refused;
  refused.set_problem("not checked: the controller is busy or stopping");
  return refused;
}

}  // namespace

pb::AccessFault FaultToProto(rollout::AccessFault fault) {
  if (fault == rollout::AccessFault::kLogin) return pb::ACCESS_FAULT_LOGIN;
  return fault == rollout::AccessFault::kPermission ? pb::ACCESS_FAULT_PERMISSION
                                                    : pb::ACCESS_FAULT_OTHER;
}

struct ClusterLooks::Pending {
  std::mutex mutex;
  std::condition_variable changed;
  std::optional<Look> look;  // stays as it is once it is there
  std::vector<std::function<void(const Look&)>> waiting;

  void Done(Look seen) {
    std::vector<std::function<void(const Look&)>> told;
    {
      const std::lock_guard lock(mutex);
      look = std::move(seen);
      told.swap(waiting);
      changed.notify_all();
    }
    for (const auto& tell : told) tell(*look);
  }
};

ClusterLooks::ClusterLooks(const Parts& parts) : parts_(parts), executor_(kThreads, kMaxJobs) {}

std::shared_ptr<ClusterLooks::Pending> ClusterLooks::Begin(const ClusterToLookAt& cluster,
                                                           Depth depth) {
  const std::string key = (depth == Depth::kHealth ? "health:" : "members:") + cluster.file;
  std::shared_ptr<Pending> pending;
  {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<Pending>& known = pending_[key];
    if (known) return known;
    pending = known = std::make_shared<Pending>();
  }
  const bool taken =
      executor_.Post([this, key, pending, file = cluster.file, spec = cluster.spec, depth] {
        const opensearch::CancelScope scope(stopping_);
        Look look = stopping_                 ? NotLookedAt()
                    : depth == Depth::kHealth ? LookAtHealth(parts_, spec)
                                              : LookAtMembers(parts_, spec);
        if (observer_ && depth == Depth::kHealth && !stopping_) observer_({file, spec}, look);
        {
          const std::lock_guard lock(mutex_);
          pending_.erase(key);
        }
        pending->Done(std::move(look));
      });
  if (!taken) {
    {
      const std::lock_guard lock(mutex_);
      pending_.erase(key);
    }
    pending->Done(NotLookedAt());
  }
  return pending;
}

void ClusterLooks::Then(const ClusterToLookAt& cluster, Depth depth,
                        std::function<void(const Look&)> done) {
  const std::shared_ptr<Pending> pending = Begin(cluster, depth);
  {
    const std::lock_guard lock(pending->mutex);
    if (!pending->look) {
      pending->waiting.push_back(std::move(done));
      return;
    }
  }
  done(*pending->look);
}

std::vector<Look> ClusterLooks::At(const std::vector<ClusterToLookAt>& clusters, Depth depth,
                                   Millis timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<std::shared_ptr<Pending>> begun;
  begun.reserve(clusters.size());
  for (const auto& cluster : clusters) begun.push_back(Begin(cluster, depth));
  std::vector<Look> looks;
  for (const auto& pending : begun) {
    std::unique_lock lock(pending->mutex);
    pending->changed.wait_until(lock, deadline, [&] { return pending->look.has_value(); });
    Look late;
    late.set_problem("no answer within " + FormatDuration(timeout));
    looks.push_back(pending->look.value_or(late));
  }
  return looks;
}

void ClusterLooks::Shutdown() {
  stopping_ = true;
  executor_.Shutdown();
}

}  // namespace drover::jobs
