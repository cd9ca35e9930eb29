#include "controller/jobs/leftovers.h"

#include <algorithm>
#include <future>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "common/base/quoting.h"
#include "common/rpc/channel.h"
#include "controller/driver/await_agent.h"
#include "controller/driver/find_rollout.h"
#include "controller/jobs/temporary_node/rehearsal_host.h"
#include "controller/model/agent_protocol.h"
#include "controller/model/rehearsal_container.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "controller/rollout/rollback/backup_retention.h"
#include "controller/rollout/writes/unkept_history.h"

namespace drover::jobs {
namespace {

constexpr Millis kListTimeout{20'000};
// A removal of many gigabytes is many unlinks.
constexpr Millis kRemoveTimeout{600'000};
constexpr char kPrefix[] = "drover-";

// (host, project, service) → cluster, of all clusters whose file still parses.
using Places = std::map<std::tuple<std::string, std::string, std::string>, std::string>;

struct Applied {
  std::vector<rollout::ClusterSpec> specs;
  Places places;
};

void AddPlaces(const rollout::ClusterSpec& spec, Places* places) {
  for (const auto& member : spec.members) {
    (*places)[{member.host, member.project, member.service}] = spec.name;
  }
  for (const auto& companion : spec.companions) {
    places->try_emplace({companion.host, companion.project, companion.service}, spec.name);
  }
}

StatusOr<Applied> ReadClusters(const Parts& parts, const std::string& only,
                               pb::ListLeftoversResponse* response) {
  DROVER_ASSIGN_OR_RETURN(auto records, parts.clusters->ListClusters());
  if (!only.empty()) {
    DROVER_ASSIGN_OR_RETURN(const store::ClusterRecord record, parts.clusters->GetCluster(only));
    records = {record};
  }
  Applied applied;
  for (const store::ClusterRecord& record : records) {
    auto spec = parts.parse_cluster_file(record.file, record.name);
    if (!spec.ok()) {
      if (response == nullptr) continue;
      pb::LeftoversUnseen* unseen = response->add_unseen();
      unseen->set_what("cluster " + record.name);
      unseen->set_reason(Message(spec.status()));
      continue;
    }
    AddPlaces(*spec, &applied.places);
    applied.specs.push_back(*std::move(spec));
  }
  return applied;
}

// The rollout or plan that a name is made of; empty where none is known.
std::string RolloutOf(const Parts& parts, const std::string& name) {
  if (!name.starts_with(kPrefix)) return "";
  // A later set of cold copies has a number behind the id.
  const size_t begin = std::string(kPrefix).size();
  const std::string id = name.substr(begin, name.find('-', begin) - begin);
  if (const auto rollout = parts.coordinator->Get(id); rollout.ok()) return rollout->id.str();
  if (const auto plan = parts.coordinator->GetPlan(id); plan.ok()) return (*plan)->id.str();
  return "";
}

pb::LeftoverKind KindOf(fleet::LeftoverKind kind) {
  if (kind == fleet::LeftoverKind::kImage) return pb::LEFTOVER_KIND_IMAGE;
  return kind == fleet::LeftoverKind::kKeptVolume ? pb::LEFTOVER_KIND_KEPT_VOLUME
                                                  : pb::LEFTOVER_KIND_COLD_COPY;
}

void Fill(const Parts& parts, const Places& places, const std::string& host,
          const fleet::Leftover& leftover, pb::Leftover* out) {
  out->set_kind(KindOf(leftover.kind));
  const auto place = places.find({host, leftover.project, leftover.service});
  if (place != places.end()) out->set_cluster(place->second);
  out->set_host(host);
  out->set_project(leftover.project);
  out->set_service(leftover.service);
  out->set_name(leftover.name);
  out->set_bytes(leftover.bytes);
  ToProto(leftover.created_at, out->mutable_created_at());
  out->set_rollout(RolloutOf(parts, leftover.name));
  out->set_path(leftover.path);
  out->set_restored(leftover.restored);
  if (leftover.missing) out->set_missing(true);
  if (leftover.temporary) out->set_temporary(true);
  if (leftover.pulled) out->set_pulled(true);
}

void AddUnseen(const std::string& what, const std::string& reason,
               pb::ListLeftoversResponse* response) {
  pb::LeftoversUnseen* unseen = response->add_unseen();
  unseen->set_what(what);
  unseen->set_reason(reason);
}

// Those in repositories of single upgrades too.
void AddSnapshots(const Parts& parts, const rollout::ClusterSpec& spec,
                  pb::ListLeftoversResponse* response) {
  if (spec.snapshot.repository.empty()) return;
  const std::string what = "the snapshots of cluster " + spec.name;
  const auto api = parts.cluster_api(spec);
  if (!api.ok()) return AddUnseen(what, Message(api.status()), response);
  const auto all = opensearch::ListAllSnapshots(**api, spec.snapshot.repository);
  if (!all.ok()) return AddUnseen(what, Message(all.status()), response);
  for (const std::string& problem : all->unreadable) AddUnseen(what, problem, response);
  for (const rollout::SnapshotView& snapshot : all->snapshots) {
    const std::string made_by =
        snapshot.origin ? snapshot.origin->rollout : RolloutOf(parts, snapshot.name);
    if (made_by.empty()) continue;
    pb::Leftover* out = response->add_leftovers();
    out->set_kind(pb::LEFTOVER_KIND_SNAPSHOT);
    out->set_cluster(spec.name);
    out->set_name(snapshot.name);
    const auto bytes = (*api)->SnapshotBytes(snapshot.repository, snapshot.name);
    if (bytes) out->set_bytes(*bytes);
    ToProto(snapshot.started_at, out->mutable_created_at());
    out->set_rollout(made_by);
    out->set_path(snapshot.repository);
  }
}

// The hosts to ask: those of the clusters, or where `all` every one that is enrolled.
std::set<std::string> HostsToAsk(const Parts& parts, const Places& places, bool all) {
  std::set<std::string> hosts;
  for (const auto& [place, cluster] : places) hosts.insert(std::get<0>(place));
  if (!all) return hosts;
  for (const auto& host : parts.fleet->ListHosts()) {
    if (!host.revoked) hosts.insert(host.view.name);
  }
  return hosts;
}

std::optional<rollout::KeptRehearsal> KeptRehearsalOn(const Parts& parts, const std::string& host) {
  return parts.agents->Host(host).value_or(rollout::HostView()).kept_rehearsal;
}

pb::Leftover AsLeftover(const Parts& parts, const Places& places, const std::string& host,
                        const rollout::KeptRehearsal& kept) {
  fleet::Leftover node{.project = kept.project,
                       .service = kept.service,
                       .name = rollout::RehearsalContainer(kept.id)};
  node.created_at = kept.created_at;
  pb::Leftover out;
  Fill(parts, places, host, node, &out);
  out.set_kind(pb::LEFTOVER_KIND_REHEARSAL);
  out.clear_bytes();
  return out;
}

// No rollout needs it, so it takes no lock.
Status RemoveKeptRehearsal(const Parts& parts, const Places& places,
                           const pb::RemoveLeftoverRequest& request, pb::Leftover* removed) {
  const auto kept = KeptRehearsalOn(parts, request.host());
  if (!kept || rollout::RehearsalContainer(kept->id) != request.name())
    return NotFound("host " + request.host() + " keeps no rehearsal named " + request.name());
  *removed = AsLeftover(parts, places, request.host(), *kept);
  return RehearsalHost(*parts.rehearsal_hosts, request.host(), kept->id).End(false);
}

// All hosts at once.
void AddFromHosts(const Parts& parts, const Places& places, bool all,
                  pb::ListLeftoversResponse* response, HostLeftovers* by_host) {
  std::map<std::string, std::future<StatusOr<std::vector<fleet::Leftover>>>> asked;
  for (const std::string& host : HostsToAsk(parts, places, all)) {
    asked[host] = driver::AskAgent<std::vector<fleet::Leftover>>(
        [&](const auto& done) { parts.leftovers->ListLeftovers(host, kListTimeout, done); });
  }
  for (auto& [host, awaited] : asked) {
    const auto leftovers = awaited.get();
    if (!leftovers.ok()) {
      AddUnseen("host " + host, Message(leftovers.status()), response);
      response->mutable_unseen()->rbegin()->set_host(host);
      continue;
    }
    if (const auto kept = KeptRehearsalOn(parts, host);
        kept && (all || places.contains({host, kept->project, kept->service})))
      *response->add_leftovers() = AsLeftover(parts, places, host, *kept);
    if (by_host != nullptr) (*by_host)[host] = *leftovers;
    for (const fleet::Leftover& leftover : *leftovers) {
      const bool ours = places.count({host, leftover.project, leftover.service}) > 0;
      if (all || ours) Fill(parts, places, host, leftover, response->add_leftovers());
    }
  }
}

bool MayNeedLeftover(const Parts& parts, const rollout::Rollout& open,
                     const pb::RemoveLeftoverRequest& request) {
  return request.kind() == pb::LEFTOVER_KIND_KEPT_VOLUME ||
         rollout::MayNeedBackupOf(open, RolloutOf(parts, request.name()));
}

// FAILED_PRECONDITION while a rollout that has this service as a member has not ended; also where
// no cluster's file names the service any more.
Status NoRolloutUses(const Parts& parts, const pb::RemoveLeftoverRequest& request) {
  DROVER_ASSIGN_OR_RETURN(const auto open, driver::OpenRollouts(*parts.rollouts, ""));
  for (const rollout::Rollout& rollout : open) {
    if (!MayNeedLeftover(parts, rollout, request)) continue;
    Places places;
    AddPlaces(rollout.plan->spec, &places);
    for (const auto& member : rollout.plan->members) {
      places[{member.host, member.project, member.service}] = rollout.plan->spec.name;
    }
    if (places.count({request.host(), request.project(), request.service()}) == 0) continue;
    return FailedPrecondition("rollout " + rollout.id.str() + " of cluster " +
                              rollout.plan->spec.name + " has not finished (" +
                              rollout::Name(rollout.phase) +
                              ") and may need it; nothing was removed: wait until it finishes");
  }
  return OkStatus();
}

Status CheckRequest(const pb::RemoveLeftoverRequest& request) {
  if (request.kind() == pb::LEFTOVER_KIND_SNAPSHOT) {
    return InvalidArgument("a snapshot is deleted with drover snapshot delete CLUSTER " +
                           ShellArguments({request.name()}));
  }
  if (request.kind() == pb::LEFTOVER_KIND_UNSPECIFIED || request.host().empty() ||
      request.project().empty() || request.service().empty() || request.name().empty()) {
    return InvalidArgument(
        "to remove a retained backup, give its kind, host, project, service and name");
  }
  return OkStatus();
}

StatusOr<fleet::Leftover> Remove(const Parts& parts, const pb::RemoveLeftoverRequest& request) {
  if (const std::optional<rollout::HostView> host = parts.agents->Host(request.host()))
    DROVER_RETURN_IF_ERROR(rollout::CheckProtocol({&*host}));
  fleet::Leftover which{
      .project = request.project(), .service = request.service(), .name = request.name()};
  which.kind = request.kind() == pb::LEFTOVER_KIND_KEPT_VOLUME ? fleet::LeftoverKind::kKeptVolume
                                                               : fleet::LeftoverKind::kColdCopy;
  if (request.kind() == pb::LEFTOVER_KIND_IMAGE) which.kind = fleet::LeftoverKind::kImage;
  return driver::AwaitAgent<fleet::Leftover>([&](const auto& done) {
    parts.leftovers->RemoveLeftover(request.host(), which, kRemoveTimeout, done);
  });
}

// The copy needs the data of every node.
Status GiveUpRemovedWrites(const Parts& parts, const pb::Leftover& removed, const std::string& by) {
  if (removed.cluster().empty()) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          driver::LoadHistory(*parts.rollouts, removed.cluster()));
  for (const rollout::UnkeptWrites& writes : FindUnkeptWrites(history)) {
    const rollout::Rollout& rollback = *history.Find(writes.rollback);
    if (HoldsWritesOf(removed.name(), rollback))
      return parts.coordinator->UpdateWrites(rollback.id, GiveUpWrites(rollback, by));
  }
  return OkStatus();
}

}  // namespace

Status ListLeftovers(const Parts& parts, const std::string& cluster,
                     pb::ListLeftoversResponse* response, HostLeftovers* by_host) {
  DROVER_ASSIGN_OR_RETURN(const Applied applied, ReadClusters(parts, cluster, response));
  AddFromHosts(parts, applied.places, cluster.empty(), response, by_host);
  for (const auto& spec : applied.specs) AddSnapshots(parts, spec, response);
  const auto key = [](const pb::Leftover& leftover) {
    return std::tie(leftover.cluster(), leftover.host(), leftover.project(), leftover.service(),
                    leftover.name());
  };
  std::stable_sort(response->mutable_leftovers()->begin(), response->mutable_leftovers()->end(),
                   [&key](const auto& a, const auto& b) { return key(a) < key(b); });
  return OkStatus();
}

grpc::Status RemoveLeftover(const Parts& parts, const std::string& by, const std::string& role,
                            const pb::RemoveLeftoverRequest& request,
                            pb::RemoveLeftoverResponse* response) {
  if (const Status sound = CheckRequest(request); !sound.ok()) return rpc::ToGrpc(sound);
  const auto applied = ReadClusters(parts, "", nullptr);
  if (!applied.ok()) return rpc::ToGrpc(applied.status());
  if (request.kind() == pb::LEFTOVER_KIND_REHEARSAL)
    return rpc::ToGrpc(
        RemoveKeptRehearsal(parts, applied->places, request, response->mutable_leftover()));
  const auto place = applied->places.find({request.host(), request.project(), request.service()});
  std::unique_ptr<driver::ClusterLock> hold;
  if (place != applied->places.end()) {
    auto held = parts.coordinator->LockCluster(place->second, "the removal of a retained backup");
    // An open rollout has the lock, and keeps others away. It may not need this leftover.
    const auto open = driver::OpenRollouts(*parts.rollouts, place->second);
    const bool is_spare =
        open.ok() && !open->empty() && !MayNeedLeftover(parts, open->front(), request);
    if (!held.ok() && !is_spare) return ClusterBusy(held.status());
    if (held.ok()) hold = *std::move(held);
  }
  if (const Status free = NoRolloutUses(parts, request); !free.ok()) return ClusterBusy(free);
  const auto removed = Remove(parts, request);
  if (!removed.ok()) return rpc::ToGrpc(removed.status());
  Fill(parts, applied->places, request.host(), *removed, response->mutable_leftover());
  rollout::Record record;
  record.kind = "leftover.removed";
  record.host = request.host();
  record.text = by + " removed " + removed->name + " of " + removed->project + "/" +
                removed->service + (removed->missing ? "; its files were not found in " : ": ") +
                removed->path;
  record.fields = {{"by", by}, {"role", role}, {"path", removed->path}};
  parts.coordinator->Append(record);
  if (request.kind() != pb::LEFTOVER_KIND_KEPT_VOLUME) return grpc::Status::OK;
  return rpc::ToGrpc(GiveUpRemovedWrites(parts, response->leftover(), by));
}

}  // namespace drover::jobs
