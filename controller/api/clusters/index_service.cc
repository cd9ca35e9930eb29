#include "controller/api/clusters/index_service.h"

#include <algorithm>
#include <utility>

#include "controller/api/server/stream.h"
#include "controller/api/server/unary.h"
#include "controller/jobs/kept_writes/keep_run.h"
#include "controller/jobs/messages.h"
#include "controller/jobs/reindex/reindex_run.h"
#include "controller/rollout/planning/paths.h"

namespace drover::api {
namespace {

constexpr Millis kCarePatience{20'000};

StatusOr<rollout::ClusterSpec> SpecNamed(const jobs::Parts& parts, const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record, parts.clusters->GetCluster(name));
  return parts.parse_cluster_file(record.file, name);
}

void IndexToProto(const rollout::IndexView& index, pb::Index* out) {
  out->set_name(index.name);
  out->set_created_version(index.created_version);
  out->set_open(index.open);
  out->set_hidden(index.hidden);
  out->set_shards(static_cast<uint32_t>(std::max(0, index.shards)));
  out->set_replicas(static_cast<uint32_t>(std::max(0, index.replicas)));
  out->set_documents(index.docs.value_or(0));
  out->set_store_bytes(index.store_bytes);
  out->set_statistics_unknown(index.open && !index.docs);
}

Status List(const jobs::Parts& parts, const pb::ListIndexesRequest& request,
            pb::ListIndexesResponse* response) {
  const auto version = rollout::ParseVersion(request.too_old_for());
  if (!version && !request.too_old_for().empty()) {
    return InvalidArgument("--too-old-for '" + request.too_old_for() +
                           "' is not a version: expected three numbers such as 3.8.0");
  }
  if (version && rollout::OldestIndex(*version).empty()) {
    return InvalidArgument("this version of Drover does not know which indexes " +
                           version->ToString() + " opens");
  }
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec, SpecNamed(parts, request.cluster()));
  DROVER_ASSIGN_OR_RETURN(const auto api, parts.cluster_api(spec));
  DROVER_ASSIGN_OR_RETURN(const rollout::ClusterObservation cluster, api->Observe());
  for (const rollout::IndexView& index : cluster.indices) {
    if (version && !rollout::IndexIsTooOld(index.created_version, *version)) continue;
    IndexToProto(index, response->add_indexes());
  }
  return OkStatus();
}

}  // namespace

Handler IndexService::ListIndexes() {
  return Unary<pb::ListIndexesRequest, pb::ListIndexesResponse>(
      [this](const Caller&, const auto& question, auto* answer) {
        return rpc::ToGrpc(List(parts_, question, answer));
      });
}

Handler IndexService::ReindexIndexes() {
  using Made = StatusOr<std::unique_ptr<jobs::Source<pb::ReindexIndexesResponse>>>;
  return Streaming<pb::ReindexIndexesRequest, pb::ReindexIndexesResponse>(
      [this](const Caller& caller, const auto& question, const auto& stream) -> Made {
        const std::vector<std::string> indexes(question.indexes().begin(),
                                               question.indexes().end());
        if (indexes.empty()) return InvalidArgument("name at least one index");
        DROVER_ASSIGN_OR_RETURN(const rollout::ClusterSpec spec,
                                SpecNamed(parts_, question.cluster()));
        DROVER_ASSIGN_OR_RETURN(auto api, parts_.reindex_api(spec));
        // The same command may come again as soon as it was left.
        care_.Await(spec.name, kCarePatience);
        auto hold = parts_.coordinator->LockCluster(spec.name, "a reindex");
        if (!hold.ok()) {
          stream->Stop(jobs::ClusterBusy(hold.status()));
          return hold.status();
        }
        rollout::Record event;
        event.kind = "index.reindex";
        event.text = caller.name + " reindexes in cluster " + spec.name + ":";
        for (const std::string& index : indexes) event.text += " " + index;
        event.fields = {{"by", caller.name}, {"cluster", spec.name}};
        parts_.coordinator->Append(event);
        const auto later = [&desk = desk_, weak = std::weak_ptr(stream)](Millis delay) {
          return PokeLater(desk, weak, delay);
        };
        const auto leave = [&care = care_, name = spec.name](auto kept) {
          care.Take(name, std::move(kept));
        };
        return std::make_unique<jobs::ReindexRun>(std::move(api), indexes, question.keep_old(),
                                                  std::move(*hold), poll_, later, leave);
      });
}

Handler IndexService::KeepWrites() {
  return Streaming<pb::KeepWritesRequest, pb::KeepWritesResponse>(
      [this](
          const Caller& caller, const auto& question,
          const auto& stream) -> StatusOr<std::unique_ptr<jobs::Source<pb::KeepWritesResponse>>> {
        StatusOr<std::unique_ptr<driver::ClusterLock>> lock = nullptr;
        if (!question.dry_run())
          lock = parts_.coordinator->LockCluster(question.cluster(), "a copy of retained writes");
        if (!lock.ok()) {
          stream->Stop(jobs::ClusterBusy(lock.status()));
          return lock.status();
        }
        DROVER_ASSIGN_OR_RETURN(jobs::KeepPlan plan,
                                jobs::PlanKeepWrites(parts_, question.cluster()));
        return jobs::StartKeepingWrites(parts_, std::move(plan), caller.name, *std::move(lock),
                                        [this, weak = std::weak_ptr(stream)](Millis delay) {
                                          return PokeLater(desk_, weak, delay);
                                        });
      });
}

}  // namespace drover::api
