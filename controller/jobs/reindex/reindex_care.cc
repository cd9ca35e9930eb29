#include "controller/jobs/reindex/reindex_care.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "controller/jobs/reindex/index_reindex.h"
#include "controller/rollout/planning/match.h"

namespace drover::jobs {
namespace {

using Ticks = std::chrono::steady_clock;

constexpr char kRoom[] = "reindex";
constexpr Millis kFirstRetry{5'000};  // after a failure; each time twice as long
constexpr Millis kLongestRetry{600'000};
constexpr Millis kPatience{60'000};    // for shards; then it looks again later
constexpr Millis kLastMoment{10'000};  // of work that the workers' end has caught

// Another cluster may have taken over the endpoints, and be in a reindex of its own.
Status CheckOwnCluster(const rollout::ClusterSpec& spec, const rollout::World& world) {
  const auto answers = [](const rollout::Match& match) {
    return match.node != nullptr && match.service != nullptr && match.service->container &&
           match.service->container->state == "running";
  };
  if (std::ranges::any_of(rollout::MatchMembers(spec, world), answers)) return OkStatus();
  return FailedPrecondition(
      "no host confirms that the nodes at its endpoints are those of its cluster file");
}

}  // namespace

// One cluster and what is left in it.
struct ReindexCare::Case {
  std::string cluster;
  std::unique_ptr<driver::ClusterLock> hold;
  std::shared_ptr<opensearch::ReindexApi> api;
  std::vector<std::string> indexes;
  std::unique_ptr<IndexReindex> present;
  Millis retry = kFirstRetry;
  std::string said;
};

void ReindexCare::LookAtAll() {
  const auto clusters = parts_.clusters->ListClusters();
  if (!clusters.ok()) {
    LogError(kRoom, "cannot check for interrupted reindexes: " + Message(clusters.status()));
    return;
  }
  for (const store::ClusterRecord& cluster : *clusters) {
    const auto one = std::make_shared<Case>();
    one->cluster = cluster.name;
    Go(one, Millis(0));
  }
}

void ReindexCare::Take(const std::string& cluster, std::unique_ptr<driver::ClusterLock> hold) {
  const auto one = std::make_shared<Case>();
  one->cluster = cluster;
  one->hold = std::move(hold);
  {
    const std::lock_guard lock(mutex_);
    ++held_[cluster];
  }
  Go(one, Millis(0));
}

void ReindexCare::Await(const std::string& cluster, Millis patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [&] { return !held_.contains(cluster); });
}

void ReindexCare::Go(const std::shared_ptr<Case>& one, Millis delay) {
  if (workers_.Post([this, one] { Work(one); }, delay) || !one->hold) return;
  // The workers end. What is not done in a moment waits for the next start of the controller.
  const auto until = Ticks::now() + kLastMoment;
  while (Ticks::now() < until) {
    const auto next = Step(*one);
    if (!next.ok() || !*next) break;
  }
  Release(*one);
}

void ReindexCare::Work(const std::shared_ptr<Case>& one) {
  const auto next = Step(*one);
  if (next.ok() && *next) return Go(one, **next);
  Release(*one);
  if (next.ok()) return;
  one->present.reset();
  one->indexes.clear();
  Say(*one, "the check for interrupted reindexes in cluster " + one->cluster +
                " did not finish, and will be retried: " + Message(next.status()));
  const Millis delay = one->retry;
  one->retry = std::min(2 * delay, kLongestRetry);
  Go(one, delay);
}

void ReindexCare::Release(Case& one) {
  if (!one.hold) return;
  one.hold.reset();
  const std::lock_guard lock(mutex_);
  if (--held_[one.cluster] == 0) held_.erase(one.cluster);
  changed_.notify_all();
}

Status ReindexCare::Find(Case& one) {
  const auto record = parts_.clusters->GetCluster(one.cluster);
  if (record.status().code() == StatusCode::kNotFound) return OkStatus();
  if (!record.ok()) return record.status();
  DROVER_ASSIGN_OR_RETURN(const auto spec, parts_.parse_cluster_file(record->file, one.cluster));
  DROVER_ASSIGN_OR_RETURN(one.api, parts_.reindex_api(spec));
  DROVER_ASSIGN_OR_RETURN(one.indexes, one.api->Unfinished());
  if (one.indexes.empty() || one.hold) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const rollout::World world, parts_.coordinator->Observe(one.cluster));
  DROVER_RETURN_IF_ERROR(CheckOwnCluster(spec, world));
  DROVER_ASSIGN_OR_RETURN(one.hold, parts_.coordinator->LockCluster(one.cluster, "a reindex"));
  const std::lock_guard lock(mutex_);
  ++held_[one.cluster];
  return OkStatus();
}

StatusOr<std::optional<Millis>> ReindexCare::Step(Case& one) {
  if (!one.present) {
    if (one.indexes.empty()) DROVER_RETURN_IF_ERROR(Find(one));
    if (one.indexes.empty()) return std::optional<Millis>();
    const std::string index = one.indexes.back();
    Say(one,
        "the reindex of " + index + " in cluster " + one.cluster + " was interrupted: cleaning up");
    one.present = std::make_unique<IndexReindex>(
        *one.api, index, IndexReindex::Options{.only_put_right = true, .patience = kPatience});
  }
  DROVER_ASSIGN_OR_RETURN(const ReindexProgress progress, one.present->Advance());
  if (progress.what == ReindexProgress::What::kWaiting) return std::optional(poll_);
  if (progress.what == ReindexProgress::What::kStep) return std::optional(Millis(0));
  Say(one, progress.text);
  one.present.reset();
  one.indexes.pop_back();
  return one.indexes.empty() ? std::optional<Millis>() : std::optional(Millis(0));
}

void ReindexCare::Say(Case& one, const std::string& text) {
  if (text == one.said) return;
  one.said = text;
  LogInfo(kRoom, text);
  rollout::Record event;
  event.kind = "index.reindex";
  event.text = text;
  event.fields = {{"cluster", one.cluster}};
  parts_.coordinator->Append(event);
}

}  // namespace drover::jobs
