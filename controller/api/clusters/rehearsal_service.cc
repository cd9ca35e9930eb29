#include "controller/api/clusters/rehearsal_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/time_name.h"
#include "common/crypto/crypto.h"
#include "controller/api/convert/convert.h"
#include "controller/api/snapshots/snapshots.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/targets.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/rehearsal/live_cluster.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::api {
namespace {

using SnapshotChoice = rollout::RehearsalRequest::Snapshot;

constexpr size_t kSample = 2;
constexpr size_t kLargestSample = 1000;

StatusOr<std::vector<jobs::Search>> GivenSearches(const pb::RehearseRequest& request) {
  constexpr int kMostSearches = 1000;
  if (request.searches_size() > kMostSearches)
    return InvalidArgument("a rehearsal takes at most " + std::to_string(kMostSearches) +
                           " searches");
  std::vector<jobs::Search> searches;
  for (const pb::GivenSearch& given : request.searches()) {
    DROVER_ASSIGN_OR_RETURN(jobs::Search search,
                            jobs::SearchAt(given.name(), given.path(), given.body()));
    searches.push_back(std::move(search));
  }
  return searches;
}

StatusOr<rollout::RehearsalRequest> WantedBy(const Caller& caller,
                                             const pb::RehearseRequest& request,
                                             const std::vector<jobs::Search>& searches) {
  if (request.sample() > kLargestSample) {
    return InvalidArgument("--sample " + std::to_string(request.sample()) + ": expected at most " +
                           std::to_string(kLargestSample));
  }
  // The node has no Security plugin, so a search can read any document.
  const bool compare = request.compare() && caller.role == Role::kAdmin;
  if (!compare && (!searches.empty() || !request.waive_reason().empty()))
    return PermissionDenied("comparing searches requires the admin role");
  return rollout::RehearsalRequest{.to_version = request.to_version(),
                                   .image = request.image(),
                                   .host = request.host(),
                                   .indices = {request.indices().begin(), request.indices().end()},
                                   .sample = request.sample() == 0 ? kSample : request.sample(),
                                   .all_indices = request.all_indices(),
                                   .compare = compare};
}

// Of the cluster, before anything of a rehearsal is decided.
struct AtHand {
  rollout::ClusterSpec spec;
  rollout::World world;
  std::shared_ptr<opensearch::ClusterApi> api;
  bool on_copy = false;
  rollout::RepositoryView repository;
  rollout::SnapshotView snapshot;
};

// Reads the target as an upgrade does: it may be a vendor's tag, or need the running tag's suffix.
Status ResolveTarget(fleet::Agents& agents, const AtHand& at, rollout::RehearsalRequest& wanted) {
  if (!wanted.image.empty() || at.spec.service || !rollout::ParseVersion(wanted.to_version))
    return OkStatus();
  rollout::PlanRequest upgrade;
  upgrade.to_version = wanted.to_version;
  DROVER_ASSIGN_OR_RETURN(const auto exact,
                          driver::MakeTargetExact(agents, upgrade, at.spec, at.world));
  if (!exact.request.to_version.empty()) wanted.to_version = exact.request.to_version;
  wanted.image = exact.request.image;
  return OkStatus();
}

void ReadNeeds(const AtHand& at, const std::vector<jobs::Search>& searches,
               rollout::RehearsalRequest& wanted) {
  wanted.config_directories = jobs::ReadConfigDirectories(*at.api);
  wanted.kinds = jobs::ReadIndexKinds(*at.api, at.world.cluster.indices);
  std::set<std::string> asked;
  for (const jobs::Search& search : searches) {
    const opensearch::WireRequest request = jobs::IndexesRequest(search);
    if (at.on_copy || !asked.insert(request.path).second) continue;
    // The comparison asks again, and reports a failure.
    if (auto names = jobs::IndexesIn(search, at.api->Read(request)); names.ok())
      wanted.searched.merge(*names);
  }
}

// The newest that has what is needed, or else a new one.
Status ChooseSnapshot(ClusterAtHand& cluster, rollout::RehearsalRequest& wanted, AtHand& at) {
  DROVER_ASSIGN_OR_RETURN(at.repository, cluster.api->GetRepository(cluster.repository()));
  opensearch::AllSnapshots all;
  if (at.repository.exists) {
    DROVER_ASSIGN_OR_RETURN(all, opensearch::ListAllSnapshots(*cluster.api, cluster.repository()));
  }
  std::ranges::sort(all.snapshots, std::greater(), &rollout::SnapshotView::ended_at);
  const auto found = std::ranges::find_if(all.snapshots, [&](const rollout::SnapshotView& one) {
    return rollout::HasWhatIsNeeded(one, wanted, at.world.cluster);
  });
  if (found != all.snapshots.end()) {
    at.snapshot = *found;
    return OkStatus();
  }
  // It is planned with first, so that a refusal takes none.
  wanted.snapshot = SnapshotChoice::kToBeTaken;
  at.snapshot.name = "new";
  at.snapshot.ended_at = Time::max();
  for (const rollout::IndexView& index : at.world.cluster.indices)
    at.snapshot.indices.push_back(index.name);
  return OkStatus();
}

// Also completes `wanted`.
StatusOr<AtHand> Look(const jobs::Parts& parts, const pb::RehearseRequest& request,
                      const std::vector<jobs::Search>& searches,
                      rollout::RehearsalRequest& wanted) {
  AtHand at;
  DROVER_ASSIGN_OR_RETURN(const auto record, parts.clusters->GetCluster(request.cluster()));
  DROVER_ASSIGN_OR_RETURN(at.spec, parts.parse_cluster_file(record.file, request.cluster()));
  DROVER_ASSIGN_OR_RETURN(at.world, parts.coordinator->Observe(request.cluster()));
  if (!at.world.cluster_error.empty()) return Unavailable(at.world.cluster_error);
  DROVER_ASSIGN_OR_RETURN(at.api, parts.cluster_api(at.spec));
  DROVER_RETURN_IF_ERROR(ResolveTarget(*parts.agents, at, wanted));
  const bool may_copy = request.compare() && request.snapshot().empty();
  at.on_copy = may_copy && rollout::CanRehearseOnCopy(at.spec, at.world);
  ReadNeeds(at, searches, wanted);
  if (at.on_copy) return at;
  StatusOr<ClusterAtHand> cluster = OpenCluster(parts, request.cluster());
  DROVER_RETURN_IF_ERROR(cluster.status());
  if (request.snapshot().empty()) {
    DROVER_RETURN_IF_ERROR(ChooseSnapshot(*cluster, wanted, at));
    if (wanted.snapshot == SnapshotChoice::kToBeTaken) return at;
  } else {
    DROVER_ASSIGN_OR_RETURN(at.snapshot, FindSnapshot(*cluster, request.snapshot()));
  }
  // It may be the one that an upgrade has for itself.
  DROVER_ASSIGN_OR_RETURN(at.repository, cluster->api->GetRepository(at.snapshot.repository));
  return at;
}

// Follows a snapshot to its end, and then is the rehearsal.
class SnapshotThenRehearsal final : public jobs::Source<pb::RehearseResponse> {
 public:
  using Lock = std::unique_ptr<driver::ClusterLock>;
  using Rehearsal = std::unique_ptr<jobs::Source<pb::RehearseResponse>>;

  SnapshotThenRehearsal(std::string name,
                        std::unique_ptr<jobs::Source<pb::CreateSnapshotResponse>> snapshot,
                        Lock lock, std::function<StatusOr<Rehearsal>(Lock&)> then)
      : name_(std::move(name)),
        snapshot_(std::move(snapshot)),
        lock_(std::move(lock)),
        then_(std::move(then)) {}

  jobs::Found Find(pb::RehearseResponse* message) override {
    if (rehearsal_ != nullptr) return rehearsal_->Find(message);
    pb::CreateSnapshotResponse progress;
    jobs::Found found = snapshot_->Find(&progress);
    if (found.what == jobs::Found::What::kMessage) {
      message->set_text("taking snapshot " + name_ + ", which stays in the repository");
      message->set_taken_snapshot(name_);
      if (std::exchange(has_told_, true)) message->set_detail(true);
    }
    if (found.what != jobs::Found::What::kEnd || !found.status.ok()) return found;
    StatusOr<Rehearsal> next = then_(lock_);
    if (!next.ok()) return jobs::Found::End(jobs::RehearsalRefusal(next.status(), ""));
    rehearsal_ = *std::move(next);
    return rehearsal_->Find(message);
  }

  void Close() override {
    if (rehearsal_ != nullptr) rehearsal_->Close();
    lock_.reset();
  }

 private:
  const std::string name_;
  const std::unique_ptr<jobs::Source<pb::CreateSnapshotResponse>> snapshot_;
  Lock lock_;
  const std::function<StatusOr<Rehearsal>(Lock&)> then_;
  Rehearsal rehearsal_;
  bool has_told_ = false;
};

// What the host's policy says.
Status AskHost(fleet::Agents& agents, const rollout::RehearsalPlan& plan) {
  fleet::ProjectQuestion question;
  question.images = {plan.image};
  question.verbs = {"Rehearse"};
  // Compose's dry run defines the container.
  if (plan.IsOnCopy()) question.verbs.emplace_back("UpService");
  return jobs::AskHost(agents, plan.host, plan.project, question);
}

rollout::Record EventOf(const std::string& kind, const std::string& text, const std::string& by,
                        const rollout::RehearsalPlan& plan) {
  rollout::Record event;
  event.kind = kind;
  event.text = text;
  event.fields = {{"by", by},
                  {"cluster", plan.cluster},
                  {"host", plan.host},
                  {"snapshot", plan.snapshot.name},
                  {"to", plan.version}};
  return event;
}

}  // namespace

RehearsalService::Made RehearsalService::SnapshotFirst(const Caller& caller,
                                                       pb::RehearseRequest request, Lock& lock,
                                                       const std::shared_ptr<Stream>& stream) {
  DROVER_ASSIGN_OR_RETURN(ClusterAtHand cluster, OpenCluster(parts_, request.cluster()));
  request.set_snapshot("drover-" + NameByTime(parts_.clock->Now()));
  DROVER_ASSIGN_OR_RETURN(auto snapshot, BeginSnapshot(desk_, parts_, std::move(cluster),
                                                       request.snapshot(), limits_.poll, stream));
  // The stream holds this source.
  return std::make_unique<SnapshotThenRehearsal>(
      request.snapshot(), std::move(snapshot), std::move(lock),
      [this, caller, request, weak = std::weak_ptr(stream)](Lock& held) {
        return Plan(caller, request, held, weak.lock(), /*has_taken_snapshot=*/true);
      });
}

RehearsalService::Made RehearsalService::Plan(const Caller& caller,
                                              const pb::RehearseRequest& request, Lock& lock,
                                              const std::shared_ptr<Stream>& stream,
                                              bool has_taken_snapshot) {
  const std::string id = crypto::RandomHex(4);
  DROVER_ASSIGN_OR_RETURN(std::vector<jobs::Search> searches, GivenSearches(request));
  DROVER_ASSIGN_OR_RETURN(auto wanted, WantedBy(caller, request, searches));
  const auto refuse = [&](const Status& status, const std::string& host) {
    lock.reset();  // who is told may ask again at once
    stream->Stop(jobs::RehearsalRefusal(status, host));
    return status;
  };
  if (!request.snapshot().empty())
    wanted.snapshot = has_taken_snapshot ? SnapshotChoice::kJustTaken : SnapshotChoice::kNamed;
  const StatusOr<AtHand> at = Look(parts_, request, searches, wanted);
  if (at.status().code() == StatusCode::kFailedPrecondition) return refuse(at.status(), "");
  if (!at.ok()) return at.status();
  auto planned = at->on_copy ? rollout::PlanRehearsalOnCopy(id, wanted, at->spec, at->world)
                             : rollout::PlanRehearsal(id, wanted, at->spec, at->snapshot,
                                                      at->repository, at->world);
  if (!planned.ok()) return refuse(planned.status(), request.host());
  rollout::RehearsalPlan& plan = *planned;
  if (request.compare() && !wanted.compare)
    plan.left_out.emplace_back("No search or write was compared: that requires the admin role.");
  if (const Status allowed = AskHost(*parts_.agents, plan); !allowed.ok())
    return refuse(allowed, plan.host);
  if (wanted.snapshot == SnapshotChoice::kToBeTaken)
    return SnapshotFirst(caller, request, lock, stream);
  // The copy then has less of the translog to replay.
  if (plan.IsOnCopy()) at->api->Flush().IgnoreError();
  rollout::Record begin = EventOf(
      "rehearsal.begin",
      caller.name + " rehearses " + plan.version + " for cluster " + plan.cluster + " on host " +
          plan.host +
          (plan.IsOnCopy() ? " on a copy of the data" : " with snapshot " + plan.snapshot.name),
      caller.name, plan);
  if (!request.waive_reason().empty())
    begin.text += ", and waives its result: " + request.waive_reason();
  parts_.coordinator->Append(begin);
  const auto ended = [this, by = caller.name, plan](bool passed) {
    parts_.coordinator->Append(EventOf("rehearsal.end",
                                       "the rehearsal of " + plan.version + " for cluster " +
                                           plan.cluster + (passed ? " passed" : " failed"),
                                       by, plan));
  };
  auto host = std::make_shared<jobs::RehearsalHost>(*parts_.rehearsal_hosts, plan.host, id);
  const auto later = [&desk = desk_, weak = std::weak_ptr(stream)](Millis delay) {
    return PokeLater(desk, weak, delay);
  };
  return std::make_unique<jobs::RehearsalRun>(
      std::move(host), parts_.rehearsal_node,
      jobs::RehearsalRun::Order{
          .plan = plan,
          .keep = request.keep(),
          .ended = ended,
          .wants_comparison = request.compare(),
          .full_copy = request.full_copy(),
          .searches = {std::move(searches),
                       plan.IsOnCopy() ? parts_.clock->Now() : plan.snapshot.started_at, at->api}},
      std::move(lock), limits_, later);
}

RehearsalService::Made RehearsalService::Begin(const Caller& caller,
                                               const pb::RehearseRequest& request,
                                               const std::shared_ptr<Stream>& stream) {
  auto lock = parts_.coordinator->LockCluster(request.cluster(), "a rehearsal");
  if (!lock.ok()) {
    stream->Stop(jobs::ClusterBusy(lock.status()));
    return lock.status();
  }
  return Plan(caller, request, *lock, stream);
}

Handler RehearsalService::Rehearse() {
  return Streaming<pb::RehearseRequest, pb::RehearseResponse>(
      [this](const Caller& caller, const auto& question, const auto& stream) -> Made {
        return Begin(caller, question, stream);
      });
}

}  // namespace drover::api
