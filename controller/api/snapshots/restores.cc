#include "controller/api/snapshots/restores.h"

#include <utility>

#include "controller/api/snapshots/snapshots.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/restore_run.h"
#include "controller/opensearch/snapshots/ism.h"
#include "controller/opensearch/snapshots/refill.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::api {
namespace {

constexpr size_t kSampleToProve = 3;
constexpr size_t kLargestSampleToProve = 100;

// A cluster, one of its snapshots and what the cluster holds now.
struct RestoreAtHand {
  ClusterAtHand cluster;
  rollout::SnapshotView snapshot;
  rollout::ClusterObservation seen;
  bool is_admin = false;
};

StatusOr<RestoreAtHand> LookAtSnapshot(const jobs::Parts& parts, const std::string& cluster,
                                       const std::string& name) {
  RestoreAtHand at;
  DROVER_ASSIGN_OR_RETURN(at.cluster, OpenCluster(parts, cluster));
  DROVER_ASSIGN_OR_RETURN(at.snapshot, FindSnapshot(at.cluster, name));
  DROVER_ASSIGN_OR_RETURN(at.seen, at.cluster.api->Observe());
  at.is_admin = at.cluster.api->IsAdmin().value_or(false);
  return at;
}

// Of a PlanRestoreRequest or a RestoreSnapshotRequest.
template <typename Request>
rollout::RestoreRequest WantedBy(const Request& request, const RestoreAtHand& at) {
  rollout::RestoreRequest wanted = {.indices = {request.indices().begin(), request.indices().end()},
                                    .prefix = request.prefix(),
                                    .global_state = request.global_state(),
                                    .is_admin = at.is_admin};
  const bool secured = !at.cluster.spec.auth.username.empty();
  // Under another name it is nobody's system index.
  if (at.is_admin || !secured || !wanted.prefix.empty()) return wanted;
  const std::vector<std::string> kept = at.cluster.api->KeptForAdmin(
      at.snapshot.repository, at.snapshot.name, rollout::MayBeKeptForAdmin(at.snapshot, at.seen));
  wanted.kept_for_admin = {kept.begin(), kept.end()};
  return wanted;
}

std::map<std::string, uint64_t> LiveDocuments(const rollout::ClusterObservation& seen) {
  std::map<std::string, uint64_t> documents;
  for (const rollout::IndexView& index : seen.indices) {
    if (index.docs) documents[index.name] = *index.docs;
  }
  return documents;
}

StatusOr<jobs::RestoreRun::Order> MakeOrder(const pb::RestoreSnapshotRequest& request,
                                            const RestoreAtHand& at) {
  jobs::RestoreRun::Order order;
  rollout::RestoreRequest wanted = WantedBy(request, at);
  DROVER_ASSIGN_OR_RETURN(order.plan, rollout::PlanRestore(wanted, at.snapshot, at.seen));
  if (!order.plan.streams.empty()) {
    DROVER_ASSIGN_OR_RETURN(wanted.rolled_over, at.cluster.api->RolledOverStreams(at.snapshot));
    DROVER_ASSIGN_OR_RETURN(order.plan, rollout::PlanRestore(wanted, at.snapshot, at.seen));
  }
  if (!order.plan.rolled_over.empty())
    order.caveat = rollout::DescribeRollovers(order.plan.rolled_over);
  order.live_documents = LiveDocuments(at.seen);
  if (!order.plan.indices.empty() && opensearch::UsesIsm(at.snapshot, at.seen)) {
    order.ism = at.snapshot;
  }
  return order;
}

StatusOr<jobs::RestoreRun::Order> MakeOrder(const pb::ProveSnapshotRequest& request,
                                            const RestoreAtHand& at) {
  if (request.sample() > kLargestSampleToProve) {
    return InvalidArgument("--sample " + std::to_string(request.sample()) + ": expected at most " +
                           std::to_string(kLargestSampleToProve));
  }
  jobs::RestoreRun::Order order;
  order.proof = true;
  order.live_documents = LiveDocuments(at.seen);
  rollout::ClusterObservation clean = at.seen;
  clean.indices.clear();
  for (const rollout::IndexView& index : at.seen.indices) {
    if (index.name.starts_with(rollout::ProofPrefix())) {
      order.leftovers.push_back(index.name);
    } else {
      clean.indices.push_back(index);
    }
  }
  rollout::RestoreRequest wanted;
  wanted.prefix = rollout::ProofPrefix();
  wanted.indices = rollout::ChooseSample(at.snapshot, clean,
                                         request.sample() == 0 ? kSampleToProve : request.sample());
  if (wanted.indices.empty()) {
    return FailedPrecondition("snapshot " + at.snapshot.name +
                              " holds no index that could be restored as a sample");
  }
  DROVER_ASSIGN_OR_RETURN(order.plan, rollout::PlanRestore(wanted, at.snapshot, clean));
  const auto trial = opensearch::TryRestore(*at.cluster.api, at.snapshot);
  if (!trial.ok())
    return Annotate(trial.status(), "snapshot " + at.snapshot.name + " failed its trial restore");
  order.caveat = rollout::DescribeTrial(*trial);
  if (order.caveat.empty() && !trial->denied.empty())
    order.caveat = "the global state and the system indexes were not tried: " + trial->denied;
  return order;
}

template <typename Request, typename Response>
StatusOr<std::unique_ptr<jobs::Source<Response>>> BeginAny(Desk& desk, const jobs::Parts& parts,
                                                           const Caller& caller,
                                                           const Request& request, Millis poll,
                                                           const std::string& work,
                                                           const std::shared_ptr<Stream>& stream) {
  const std::string label = work == "proof" ? "a test restore" : "a restore";
  auto hold = parts.coordinator->LockCluster(request.cluster(), label);
  if (!hold.ok()) {
    stream->Stop(jobs::ClusterBusy(hold.status()));
    return hold.status();
  }
  DROVER_ASSIGN_OR_RETURN(const RestoreAtHand at,
                          LookAtSnapshot(parts, request.cluster(), request.name()));
  StatusOr<jobs::RestoreRun::Order> order = MakeOrder(request, at);
  if (!order.ok()) {
    hold->reset();  // who is told may ask again at once
    stream->Stop(Refused(order.status()));
    return order.status();
  }
  order->stall = at.cluster.spec.rules.recover_stall;
  rollout::Record event;
  event.kind = "snapshot." + work;
  event.text = caller.name + " started " + label + " of snapshot " + request.name() +
               " in cluster " + request.cluster() + ": " +
               std::to_string(order->plan.indices.size()) + " indexes";
  event.fields = {
      {"by", caller.name}, {"cluster", request.cluster()}, {"snapshot", request.name()}};
  parts.coordinator->Append(event);
  const auto later = [&desk, weak = std::weak_ptr(stream)](Millis delay) {
    return PokeLater(desk, weak, delay);
  };
  auto run = std::make_unique<jobs::RestoreRun>(at.cluster.api, *std::move(order), std::move(*hold),
                                                poll, later);
  return std::make_unique<jobs::RestoreSource<Response>>(std::move(run));
}

}  // namespace

grpc::Status Preview(const jobs::Parts& parts, const pb::PlanRestoreRequest& request,
                     pb::PlanRestoreResponse* response) {
  const auto at = LookAtSnapshot(parts, request.cluster(), request.name());
  if (!at.ok()) return rpc::ToGrpc(at.status());
  const auto plan = rollout::PlanRestore(WantedBy(request, *at), at->snapshot, at->seen);
  if (!plan.ok()) return Refused(plan.status());
  ToProto(at->snapshot, response->mutable_snapshot());
  for (const rollout::RestoredIndex& index : plan->indices) {
    pb::RestoredIndex* out = response->add_indices();
    out->set_name(index.name);
    out->set_target(index.target);
  }
  for (const rollout::LeftIndex& left : plan->left_alone) {
    pb::LeftIndex* out = response->add_left_alone();
    out->set_name(left.name);
    out->set_reason(left.reason);
  }
  response->set_global_state(plan->global_state);
  return grpc::Status::OK;
}

StatusOr<std::unique_ptr<jobs::Source<pb::RestoreSnapshotResponse>>> BeginRun(
    Desk& desk, const jobs::Parts& parts, const Caller& caller,
    const pb::RestoreSnapshotRequest& request, Millis poll, const std::shared_ptr<Stream>& stream) {
  return BeginAny<pb::RestoreSnapshotRequest, pb::RestoreSnapshotResponse>(
      desk, parts, caller, request, poll, "restore", stream);
}

StatusOr<std::unique_ptr<jobs::Source<pb::ProveSnapshotResponse>>> BeginRun(
    Desk& desk, const jobs::Parts& parts, const Caller& caller,
    const pb::ProveSnapshotRequest& request, Millis poll, const std::shared_ptr<Stream>& stream) {
  return BeginAny<pb::ProveSnapshotRequest, pb::ProveSnapshotResponse>(desk, parts, caller, request,
                                                                       poll, "proof", stream);
}

}  // namespace drover::api
