#include "controller/driver/world_observer.h"
#include "controller/rollout/writes/closed_start.h"

#include <algorithm>
#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "common/base/files.h"
#include "common/base/secret_names.h"
#include "common/crypto/crypto.h"
#include "controller/driver/open_times.h"
#include "controller/driver/project_questions.h"
#include "controller/opensearch/settled.h"
#include "controller/opensearch/snapshots/refill.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/snapshots/own_repository.h"
#include "controller/rollout/repair/diagnosis.h"
#include "controller/rollout/repair/serving_advice.h"

namespace drover::driver {
namespace {

constexpr Millis kObserveTimeout{15'000};
// Looking into an image reads all of one of its folders.
constexpr Millis kImagesTimeout{75'000};
constexpr Millis kSettleTime{10'000};
constexpr Millis kReconnectTime{10'000};
constexpr Millis kReconnectLook{100};

}  // namespace

// Collects the answers of several hosts.
class WorldObserver::ProjectAnswers {
 public:
  explicit ProjectAnswers(size_t expected) : missing_(expected) {}

  void Add(const ProjectKey& key, StatusOr<rollout::ProjectView> answer) {
    const std::lock_guard<std::mutex> lock(mutex_);
    rollout::ProjectView view;
    if (answer.ok()) {
      view = std::move(*answer);
    } else {
      view.name = key.second;
      view.error = Message(answer.status());
    }
    views_[key] = std::move(view);
    if (--missing_ == 0) done_.notify_all();
  }

  std::map<ProjectKey, rollout::ProjectView> Wait() {
    std::unique_lock<std::mutex> lock(mutex_);
    done_.wait(lock, [this] { return missing_ == 0; });
    return std::move(views_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable done_;
  size_t missing_;
  std::map<ProjectKey, rollout::ProjectView> views_;
};

namespace {

// The questions name the images of the hosts' last reports, and files that were delivered a moment
// ago are not in those. Updates the reports; true if they were outdated.
bool UpdateReports(rollout::World* world) {
  bool outdated = false;
  for (rollout::HostView& host : world->hosts) {
    for (rollout::ProjectView& project : host.projects) {
      for (rollout::ServiceView& reported : project.services) {
        const rollout::ServiceView* fresh = world->Service(host.name, project.name, reported.name);
        if (fresh == nullptr || fresh->image == reported.image) continue;
        reported.image = fresh->image;
        outdated = true;
      }
    }
  }
  return outdated;
}

// A plugin that the pulled image lacks may be installed during startup. Only the comparison of the
// containers shows that, and it is too slow to repeat after every pull.
bool NeedsComparison(const rollout::ClusterSpec& spec, const ObserveOptions& options,
                     const rollout::World& world) {
  return options.images && !options.preflight && options.request.HasTarget() &&
         std::ranges::count(rollout::RunImageChecks(options.request, spec, world),
                            rollout::Verdict::kBlock, &rollout::CheckResult::verdict) > 0;
}

// Checks and advice add how to renew the access, so the error must not have that already.
void RecordFailure(const Status& status, rollout::World* world) {
  world->cluster_fault = rollout::FaultOf(status);
  world->cluster_error =
      rollout::IsCutOff(world->cluster_fault) ? rollout::CauseOf(status) : Message(status);
}

// Without a cluster manager, each request would wait for its timeout.
bool MostNodesRun(const rollout::ClusterSpec& spec, const rollout::World& world) {
  const auto running = std::ranges::count_if(spec.members, [&world](const auto& member) {
    const auto* service = world.Service(member.host, member.project, member.service);
    return service != nullptr && service->node != nullptr &&
           !rollout::HealthOf(rollout::ContainerWithFacts(*service), world.at).needs_start;
  });
  return 2 * running > std::ssize(spec.members);
}

}  // namespace

std::optional<Time> EndOfCertificate(const std::string& path) {
  if (path.empty()) return std::nullopt;
  const StatusOr<std::string> pem = ReadFile(path);
  if (!pem.ok()) return std::nullopt;
  const auto certificate = crypto::ReadCertificate(*pem);
  if (!certificate.ok()) return std::nullopt;
  return certificate->not_after;
}

WorldObserver::WorldObserver(Clusters& clusters, fleet::Agents& agents, fleet::Leftovers& leftovers,
                             Clock& clock)
    : clusters_(clusters),
      agents_(agents),
      leftovers_(leftovers),
      clock_(clock),
      agents_are_back_(clock.Now() + kReconnectTime) {}

std::vector<rollout::HostView> WorldObserver::HostsOnceConnected(const rollout::ClusterSpec& spec) {
  for (;;) {
    std::vector<rollout::HostView> hosts = agents_.Hosts();
    const bool away = std::any_of(hosts.begin(), hosts.end(), [&spec](const auto& host) {
      return !host.connected &&
             std::any_of(spec.members.begin(), spec.members.end(),
                         [&host](const auto& member) { return member.host == host.name; });
    });
    const Millis left = agents_are_back_ - clock_.Now();
    // More than the whole wait is left if the clock was set back.
    if (!away || left <= Millis(0) || left > kReconnectTime) return hosts;
    std::this_thread::sleep_for(kReconnectLook);
  }
}

void WorldObserver::ObserveCopies(const rollout::ClusterSpec& spec, rollout::World* world) {
  using Answer = std::pair<std::string, StatusOr<std::vector<fleet::Leftover>>>;
  std::set<std::string> hosts;
  for (const rollout::MemberSpec& member : spec.members) hosts.insert(member.host);
  auto answers = std::make_shared<std::promise<std::vector<Answer>>>();
  struct Collected {
    std::mutex mutex;
    std::vector<Answer> answers;
  };
  auto collected = std::make_shared<Collected>();
  for (const std::string& host : hosts) {
    leftovers_.ListLeftovers(
        host, kObserveTimeout,
        [=, count = hosts.size()](StatusOr<std::vector<fleet::Leftover>> answer) {
          const std::lock_guard<std::mutex> lock(collected->mutex);
          collected->answers.emplace_back(host, std::move(answer));
          if (collected->answers.size() == count) answers->set_value(collected->answers);
        });
  }
  if (hosts.empty()) return;
  for (const auto& [host, answer] : answers->get_future().get()) {
    if (!answer.ok()) continue;
    world->hosts_with_copies_told.insert(host);
    for (const fleet::Leftover& one : *answer) {
      if (one.temporary) continue;
      world->cold_copies.insert(host + "/" + one.project + "/" + one.service + " " + one.name);
    }
  }
}

void WorldObserver::ObserveRepository(const rollout::ClusterSpec& spec, opensearch::ClusterApi& api,
                                      bool may_register, rollout::World* world) {
  const std::string& name = spec.snapshot.repository;
  world->repository.name = name;
  if (name.empty()) return;
  StatusOr<rollout::RepositoryView> found = api.GetRepository(name);
  if (!found.ok()) {
    world->repository.verify_error = Message(found.status());
    world->repository.exists = true;
    return;
  }
  world->repository = std::move(*found);
  const bool registers = !world->repository.exists && may_register && !spec.snapshot.type.empty();
  if (registers) {
    if (const Status status = opensearch::RegisterNewRepository(api, spec.snapshot); !status.ok()) {
      world->repository.exists = true;
      world->repository.type = spec.snapshot.type;
      world->repository.verify_error = Message(status);
      return;
    }
  } else if (!world->repository.exists) {
    return;
  }
  StatusOr<rollout::RepositoryView> verified = api.VerifyRepository(name);
  if (verified.ok()) {
    world->repository = std::move(*verified);
  } else {
    world->repository.verify_error = Message(verified.status());
  }
  world->repository.exists = true;
  if (registers && !world->repository.verify_error.empty()) {
    // Refused: the cluster is left as it was found.
    api.DeleteRepository(name).IgnoreError();
  }
}

void WorldObserver::ObserveWayBack(const SnapshotName& name, opensearch::ClusterApi& api,
                                   rollout::World* world) {
  world->inspection.admin = api.IsAdmin();
  const StatusOr<rollout::RepositoryView> repository = api.GetRepository(name.repository);
  if (repository.ok() && !repository->exists) {
    world->way_back_unregistered = true;
    world->way_back_error = "the cluster does not know that repository";
    return;
  }
  StatusOr<rollout::SnapshotView> found = api.GetSnapshot(name.repository, name.snapshot);
  if (found.ok()) {
    world->way_back = std::move(*found);
  } else {
    world->way_back_error = Message(found.status());
  }
}

// The newest one decides: an older upgrade than the last one has ended. So one that cannot be read
// leaves it open.
void WorldObserver::FindAdoptable(const rollout::ClusterSpec& spec, opensearch::ClusterApi& api,
                                  rollout::World* world) {
  const auto all = opensearch::ListAllSnapshots(api, spec.snapshot.repository);
  if (!all.ok()) {
    world->adoptable_error = Message(all.status());
    return;
  }
  if (!all->unreadable.empty()) {
    world->adoptable_error = all->unreadable.front();
    return;
  }
  std::optional<rollout::SnapshotView>& newest = world->adoptable;
  for (const rollout::SnapshotView& snapshot : all->snapshots) {
    if (snapshot.state != "SUCCESS" || !snapshot.origin) continue;
    if (snapshot.origin->cluster_uuid != world->cluster.cluster_uuid) continue;
    if (!newest || snapshot.ended_at > newest->ended_at) newest = snapshot;
  }
  // The cluster has been rolled back since, and cannot restore it.
  const auto lowest = rollout::LowestVersion(world->cluster);
  if (newest && lowest && lowest < rollout::ParseVersion(newest->origin->from_version))
    newest.reset();
}

std::shared_ptr<opensearch::ClusterApi> WorldObserver::ObserveCluster(
    const rollout::ClusterSpec& spec, const ObserveOptions& options, rollout::World* world) {
  const StatusOr<std::shared_ptr<opensearch::ClusterApi>> client =
      clusters_.Get(spec, options.identity);
  if (!client.ok()) {
    RecordFailure(client.status(), world);
    return nullptr;
  }
  opensearch::ClusterApi& api = **client;
  const auto look = [&] {
    if (options.settled) return opensearch::ObserveSettled(api, kSettleTime);
    return options.gate ? api.ObserveForGate() : api.Observe();
  };
  StatusOr<rollout::ClusterObservation> cluster = look();
  if (cluster.ok()) {
    world->cluster = std::move(*cluster);
  } else {
    RecordFailure(cluster.status(), world);
  }
  // Not in the many observations of a rollout, which often lack a node.
  const bool may_reject = world->cluster_fault == rollout::AccessFault::kOverloaded ||
                          (cluster.ok() && (options.request.repair || options.preflight));
  if (may_reject)
    world->cluster.rejections = api.Rejections().value_or(std::map<std::string, std::string>());
  return cluster.ok() ? *client : nullptr;
}

void WorldObserver::ObserveMore(const rollout::ClusterSpec& spec, const ObserveOptions& options,
                                opensearch::ClusterApi& api, rollout::World* world) {
  if (options.preflight && options.settled)
    world->permissions = api.ProbePermissions(world->cluster);
  if (options.explanation) {
    const auto why = api.ExplainAllocation();
    if (why.ok()) world->cluster.explanation = *why;
    const StatusOr<std::string> security = api.CheckSecurityUpgrade();
    world->cluster.security_upgrade = security.ok() ? *security : Message(security.status());
  }
  if (options.inventory) {
    // A refresh would wait for unassigned primaries.
    world->contents = api.ReadContents(options.count && world->cluster.health.status != "red");
  } else if (options.preflight && spec.snapshot.is_optional) {
    world->contents.repositories = rollout::WritableRepositories(api.ListRepositories());
  }
  if (options.operations) api.AddOperations(&world->cluster);
  if (options.routing) world->contents.routing = api.ReadRouting();
  if (!options.way_back.snapshot.empty()) ObserveWayBack(options.way_back, api, world);
  if (options.images && !options.returning.empty() && world->way_back &&
      rollout::IsWhole(*world->way_back)) {
    world->restore_validation = opensearch::ValidateRefill(
        api, *world->way_back, options.way_back.stored, &world->rolled_over,
        !options.request.Waives(rollout::kClosedStartCheck));
  }
  if (options.request.adopt) FindAdoptable(spec, api, world);
  if (options.repository) ObserveRepository(spec, api, options.register_repository, world);
  if (options.snapshot_base && !spec.snapshot.repository.empty()) {
    world->snapshot_base =
        opensearch::FindSnapshotBase(api, world->repository, world->cluster,
                                     rollout::UsesOwnRepository(options.request, spec, *world));
  }
  if (!options.repository && options.way_back.snapshot.empty()) return;
  auto used = api.RepositoriesInUse(world->cluster);
  if (used.ok()) {
    world->repositories_in_use = std::move(*used);
  } else {
    world->permissions.push_back(
        rollout::PermissionOf("indices:monitor/settings/get or cluster:admin/repository/get",
                              rollout::PermissionUse::kSnapshot, used.status()));
  }
  // Plans store these. A node may find a missing key in its keystore, but a missing URL would
  // select a default server, so a URL is replaced and not removed.
  const auto remove_secrets = [](rollout::RepositoryView& one) {
    std::erase_if(one.settings, [](const auto& setting) { return NamesSecret(setting.first); });
    one.settings = rollout::WithoutSecrets(std::move(one.settings));
  };
  remove_secrets(world->repository);
  std::ranges::for_each(world->repositories_in_use, remove_secrets);
  // An fs repository has no settings that the cluster hides.
  const rollout::RepositoryView& stored = world->repository;
  if (options.request.kind == rollout::Kind::kUpgrade && stored.verified && stored.type != "fs") {
    world->restore_validation =
        api.ProbeRepository({stored.name, stored.type, stored.settings}, "");
  }
}

std::shared_ptr<WorldObserver::ProjectAnswers> WorldObserver::Ask(const rollout::ClusterSpec& spec,
                                                                  const ObserveOptions& options,
                                                                  const rollout::World& world) {
  const Questions questions = QuestionsFor(spec, options, world);
  auto answers = std::make_shared<ProjectAnswers>(questions.size());
  for (const auto& [key, question] : questions) {
    agents_.InspectProject(key.first, key.second, question,
                           options.images || options.preflight ? kImagesTimeout : kObserveTimeout,
                           [answers, key = key](StatusOr<rollout::ProjectView> answer) {
                             answers->Add(key, std::move(answer));
                           });
  }
  return answers;
}

rollout::ContainerReports WorldObserver::LastReports(const rollout::ClusterSpec& spec) {
  rollout::ContainerReports reports;
  std::set<std::string> names;
  for (const rollout::MemberSpec& member : spec.members) names.insert(member.host);
  for (const std::string& name : names) {
    if (const auto host = agents_.Host(name)) rollout::AddReports(spec, *host, &reports);
  }
  return reports;
}

rollout::World WorldObserver::ObserveNodes(const rollout::ClusterSpec& spec) {
  rollout::World world;
  world.hosts = HostsOnceConnected(spec);
  const auto api = clusters_.Get(spec, {});
  auto nodes = api.ok() ? (*api)->Nodes() : StatusOr<std::vector<rollout::NodeView>>(api.status());
  if (nodes.ok()) {
    world.cluster.nodes = std::move(*nodes);
    world.cluster.rejections = (*api)->Rejections().value_or(std::map<std::string, std::string>());
  } else {
    RecordFailure(nodes.status(), &world);
  }
  return world;
}

rollout::World WorldObserver::Observe(const rollout::ClusterSpec& spec,
                                      const ObserveOptions& options) {
  rollout::World world;
  world.at = clock_.Now();
  world.applied_file = clusters_.AppliedFile(spec.name);
  world.open = OpenTimesOf((world.applied_file ? *world.applied_file : spec).windows, world.at);
  world.client_certificate_ends = EndOfCertificate(spec.tls.client_certificate);
  if (options.hosts || options.inventory) {
    world.hosts = options.reconnected ? HostsOnceConnected(spec) : agents_.Hosts();
  }
  if (options.hosts && options.request.repair) {
    world.projects = Ask(spec, options, world)->Wait();
    if (UpdateReports(&world)) world.projects = Ask(spec, options, world)->Wait();
    if (!MostNodesRun(spec, world)) {
      world.cluster_error = "too few of its nodes run";
    } else if (const auto api = ObserveCluster(spec, options, &world);
               api != nullptr && options.request.adopt && !spec.snapshot.repository.empty()) {
      FindAdoptable(spec, *api, &world);
    } else {
      rollout::FindLostQuorumInLogs(spec, &world);
    }
    return world;
  }
  // What is asked of the hosts depends on the version that the nodes run.
  auto answers = options.hosts && options.version ? Ask(spec, options, world) : nullptr;
  const auto api = ObserveCluster(spec, options, &world);
  if (options.hosts && answers == nullptr) answers = Ask(spec, options, world);
  if (options.hosts && options.request.tier == 2) ObserveCopies(spec, &world);
  if (api != nullptr) {
    std::future<rollout::Inspection> inspection;
    if (options.inspection) {
      inspection = std::async([api, cluster = world.cluster] { return api->Inspect(cluster); });
    }
    ObserveMore(spec, options, *api, &world);
    if (inspection.valid()) world.inspection = inspection.get();
  }
  world.reports = LastReports(spec);
  if (answers == nullptr) return world;
  world.projects = answers->Wait();
  if (options.images && UpdateReports(&world)) {
    world.projects = Ask(spec, options, world)->Wait();
  }
  rollout::FindLostQuorumInLogs(spec, &world);
  if (NeedsComparison(spec, options, world)) {
    ObserveOptions comparing = options;
    comparing.preflight = true;
    for (auto& [key, project] : Ask(spec, comparing, world)->Wait()) {
      // A failed query must not turn the block into "not checked".
      if (project.error.empty()) world.projects[key].services = std::move(project.services);
    }
  }
  // Dashboards that go along by a member's edit are asked about as companions are.
  const rollout::ClusterSpec more =
      NotAskedYet(spec, rollout::WithSharingDashboards(spec, options.request, world));
  for (auto& [key, project] : Ask(more, options, world)->Wait()) {
    world.projects[key] = std::move(project);
  }
  return world;
}

}  // namespace drover::driver
