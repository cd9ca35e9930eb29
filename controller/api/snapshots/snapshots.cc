#include "controller/api/snapshots/snapshots.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/driver/await_agent.h"
#include "controller/opensearch/snapshots/repositories.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/checks/repository_state.h"

namespace drover::api {
namespace {

// Looks that may fail in a row before the stream gives up; the snapshot itself goes on.
constexpr int kMaxFailures = 10;

class SnapshotFollower final : public jobs::Source<pb::CreateSnapshotResponse> {
 public:
  using Ticks = std::chrono::steady_clock;

  SnapshotFollower(Desk& desk, const jobs::Parts& parts, ClusterAtHand cluster, std::string name,
                   Millis poll, std::weak_ptr<Stream> stream)
      : desk_(desk),
        parts_(parts),
        cluster_(std::move(cluster)),
        name_(std::move(name)),
        poll_(poll),
        stream_(std::move(stream)) {}

  jobs::Found Find(pb::CreateSnapshotResponse* message) override {
    if (over_) return jobs::Found::End(End());
    if (Ticks::now() < next_) return Later();
    next_ = Ticks::now() + poll_;
    auto seen = cluster_.api->GetSnapshot(cluster_.repository(), name_);
    if (!seen.ok() || seen->state.empty()) {
      if (++failures_ < kMaxFailures) return Later();
      return jobs::Found::End(Lost(seen.status()));
    }
    failures_ = 0;
    over_ = seen->state != "IN_PROGRESS";
    const bool moved = seen->shards_done != last_.shards_done ||
                       seen->bytes_done != last_.bytes_done || last_.name.empty();
    if (moved) moved_at_ = Ticks::now();
    last_ = std::move(*seen);
    const Millis limit = cluster_.spec.rules.snapshot_stall;
    if (!over_ && Ticks::now() - moved_at_ > limit) return jobs::Found::End(Stalled(limit));
    ToProto(last_, message->mutable_snapshot());
    return jobs::Found::Message();
  }

 private:
  // Asks to be looked for again when it is time.
  jobs::Found Later() {
    const auto left = std::chrono::ceil<Millis>(next_ - Ticks::now());
    const bool taken = PokeLater(desk_, stream_, std::max(left, Millis(1)));
    return taken ? jobs::Found::Nothing() : jobs::Found::End(desk_.Refusal());
  }

  grpc::Status End() const {
    if (last_.state == "SUCCESS") return grpc::Status::OK;
    std::string text = "snapshot " + name_ + " ended as " + last_.state;
    if (!last_.failures.empty()) text += ": " + last_.failures.front();
    return rpc::ToGrpc(WithPathAdvice(parts_, cluster_, FailedPrecondition(text)));
  }

  grpc::Status Stalled(Millis limit) const {
    const std::string arguments = ShellArguments({cluster_.spec.name, name_});
    return {grpc::StatusCode::FAILED_PRECONDITION,
            "snapshot " + name_ + " made no progress for " + FormatDuration(limit) +
                " (rules.snapshot_stall): " + std::to_string(last_.shards_done) + " of " +
                std::to_string(last_.shards_total) +
                " shards are done. It may still be running: drover snapshot show " + arguments +
                " shows its state, drover snapshot delete " + arguments + " cancels it"};
  }

  grpc::Status Lost(const Status& status) const {
    if (status.ok()) {
      // OpenSearch also drops one that it cannot write.
      if (const auto verified = cluster_.api->VerifyRepository(cluster_.repository());
          verified.ok() && !verified->verify_error.empty()) {
        return rpc::ToGrpc(WithPathAdvice(
            parts_, cluster_,
            FailedPrecondition("snapshot " + name_ + " could not be written to repository " +
                               cluster_.repository() + ": " + verified->verify_error)));
      }
      return {grpc::StatusCode::ABORTED, "snapshot " + name_ + " is not in repository " +
                                             cluster_.repository() + " any more: it was deleted"};
    }
    return rpc::ToGrpc(Annotate(
        status,
        "snapshot " + name_ +
            " was started, but the cluster does not answer; check it with drover snapshot show"));
  }

  Desk& desk_;
  const jobs::Parts& parts_;
  const ClusterAtHand cluster_;
  const std::string name_;
  const Millis poll_;
  const std::weak_ptr<Stream> stream_;
  Ticks::time_point next_{};
  Ticks::time_point moved_at_{};
  int failures_ = 0;
  bool over_ = false;
  rollout::SnapshotView last_;
};

// No snapshot's own name begins with '_' or holds one of the others.
Status CheckName(const std::string& name) {
  const bool is_one = !name.empty() && name[0] != '_' && name.find_first_of("*,") == name.npos;
  if (is_one) return OkStatus();
  return InvalidArgument("'" + name +
                         "' is not a snapshot name: '*', ',' and _all would match several; name "
                         "each one as drover snapshot ls shows it");
}

}  // namespace

StatusOr<ClusterAtHand> OpenCluster(const jobs::Parts& parts, const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record, parts.clusters->GetCluster(name));
  ClusterAtHand cluster;
  DROVER_ASSIGN_OR_RETURN(cluster.spec, parts.parse_cluster_file(record.file, name));
  if (cluster.repository().empty()) {
    return FailedPrecondition("the file of cluster " + name +
                              " names no snapshot repository: drover snapshot setup " + name +
                              " says what to add to which file");
  }
  DROVER_ASSIGN_OR_RETURN(cluster.api, parts.cluster_api(cluster.spec));
  return cluster;
}

StatusOr<rollout::SnapshotView> FindSnapshot(ClusterAtHand& cluster, const std::string& name) {
  DROVER_RETURN_IF_ERROR(CheckName(name));
  DROVER_ASSIGN_OR_RETURN(rollout::SnapshotView snapshot,
                          opensearch::FindAnySnapshot(*cluster.api, cluster.repository(), name));
  if (!snapshot.state.empty()) return snapshot;
  std::vector<std::string> names;
  const auto others = opensearch::ListAllSnapshots(*cluster.api, cluster.repository());
  if (others.ok()) {
    for (const auto& other : others->snapshots) names.push_back(other.name);
  }
  return NotFound("repository " + cluster.repository() + " has no snapshot '" + name +
                  "': " + WhatExists(names, name));
}

grpc::Status Refused(const Status& status) {
  if (status.code() != StatusCode::kFailedPrecondition) return rpc::ToGrpc(status);
  driver::Refusal refusal;
  refusal.reason = driver::RefusalReason::kCheck;
  return ToGrpc(status, refusal);
}

StatusOr<rollout::RepositoryView> EnsureRepository(ClusterAtHand& cluster, bool* registered) {
  DROVER_ASSIGN_OR_RETURN(rollout::RepositoryView view,
                          cluster.api->GetRepository(cluster.repository()));
  if (view.exists) return view;
  if (cluster.spec.snapshot.type.empty()) {
    return NotFound("cluster " + cluster.spec.name + " has no snapshot repository '" +
                    cluster.repository() +
                    "', and its file does not say how to register it: drover snapshot setup " +
                    cluster.spec.name + " prints the line");
  }
  DROVER_RETURN_IF_ERROR(opensearch::RegisterNewRepository(*cluster.api, cluster.spec.snapshot));
  if (registered != nullptr) *registered = true;
  return cluster.api->GetRepository(cluster.repository());
}

std::optional<rollout::PathAdvice> AdviseOnRepositoryError(const jobs::Parts& parts,
                                                           const ClusterAtHand& cluster,
                                                           const std::string& error) {
  constexpr Millis kPathTimeout{5'000};
  constexpr size_t kMostNodesAsked = 10;
  if (error.find(": /") == std::string::npos && error.find("[/") == std::string::npos)
    return std::nullopt;
  const std::string location = rollout::FolderInContainers(
      cluster.spec.snapshot,
      cluster.api->GetRepository(cluster.repository()).value_or(rollout::RepositoryView()),
      cluster.api->Nodes().value_or(std::vector<rollout::NodeView>()));
  for (const rollout::MemberSpec& node : cluster.spec.members | std::views::take(kMostNodesAsked)) {
    fleet::ProjectQuestion question;
    question.path_errors = {{node.service, error, location}};
    const auto project = driver::AwaitAgent<rollout::ProjectView>([&](const auto& done) {
      parts.agents->InspectProject(node.host, node.project, question, kPathTimeout, done);
    });
    const rollout::ServiceView* service = project.ok() ? project->Service(node.service) : nullptr;
    if (service != nullptr && !service->path_faults.empty())
      return rollout::AdviseOnPaths(service->path_faults,
                                    {node.service, node.host, service->image});
  }
  return std::nullopt;
}

Status WithPathAdvice(const jobs::Parts& parts, const ClusterAtHand& cluster,
                      const Status& status) {
  const auto advice = AdviseOnRepositoryError(parts, cluster, Message(status));
  if (!advice) return status;
  return MakeStatus(status.code(),
                    Message(status) + "\n" + Sentences(advice->problem, advice->InOneLine()));
}

StatusOr<std::unique_ptr<jobs::Source<pb::CreateSnapshotResponse>>> BeginSnapshot(
    Desk& desk, const jobs::Parts& parts, ClusterAtHand cluster, const std::string& name,
    Millis poll, const std::shared_ptr<Stream>& stream) {
  Status begun = EnsureRepository(cluster).status();
  if (begun.ok()) begun = cluster.api->BeginSnapshot(cluster.repository(), name);
  if (!begun.ok()) return WithPathAdvice(parts, cluster, begun);
  return std::make_unique<SnapshotFollower>(desk, parts, std::move(cluster), name, poll, stream);
}

}  // namespace drover::api
