#include "controller/jobs/kept_writes/retained_cluster.h"

#include <future>

#include "controller/jobs/kept_writes/cluster_objects.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::jobs {

using opensearch::At;

namespace {

Status ReadCopies(opensearch::RestClient& client, RetainedContents* contents) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client,
              {.path = "/_cluster/state/metadata,routing_table?filter_path=metadata.indices."
                       "*.in_sync_allocations,routing_table.indices.*.shards.*.allocation_id"}));
  for (const opensearch::ShardOfIndex& shard : contents->started) {
    const std::string number = std::to_string(shard.second);
    for (const auto& copy :
         At(state, {"routing_table", "indices", shard.first.c_str(), "shards", number.c_str()}))
      contents->allocations[shard] = opensearch::Text(At(copy, {"allocation_id", "id"}));
  }
  for (const auto& index : At(state, {"metadata", "indices"})) {
    for (const auto& ids : At(index, {"in_sync_allocations"})) {
      for (std::string& id : opensearch::Texts(ids)) contents->in_sync.insert(std::move(id));
    }
  }
  return OkStatus();
}

}  // namespace

StatusOr<ShardSizes> ReadShardSizes(opensearch::RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(
          client,
          {.path =
               "/_stats/docs?level=shards&expand_wildcards=all&forbid_closed_indices=false&"
               "filter_path=indices.*.shards.*.routing.primary,indices.*.shards.*.docs.count"}));
  ShardSizes sizes;
  for (const auto& [name, index] : At(stats, {"indices"}).items()) {
    for (const auto& [shard, copies] : At(index, {"shards"}).items()) {
      for (const nlohmann::json& copy : copies) {
        if (!opensearch::Truth(At(copy, {"routing", "primary"}))) continue;
        sizes[{name, opensearch::Unsigned(shard)}] =
            opensearch::Unsigned(At(copy, {"docs", "count"}));
      }
    }
  }
  return sizes;
}

bool RetainedState::IsCopied(const std::string& index) const {
  return indexes.contains(index) && marks.indexes.contains(index) &&
         IsCopiedWhole(index, marks.indexes.at(index)) &&
         !opensearch::IsRollup(indexes.at(index).settings);
}

std::map<std::string, nlohmann::json> RetainedState::HoldersOf(const std::string& alias) const {
  std::map<std::string, nlohmann::json> holders;
  for (const auto& [name, index] : indexes) {
    if (index.aliases.contains(alias)) holders[name] = index.aliases[alias];
  }
  return holders;
}

RetainedCluster::RetainedCluster(const Parts& parts, std::vector<RetainedSource> sources,
                                 std::function<Status(Millis)> wait)
    : parts_(parts), sources_(std::move(sources)), wait_(std::move(wait)) {
  for (const RetainedSource& source : sources_) hosts_[source.host];
  state_.nodes.resize(sources_.size());
  failures_.resize(sources_.size());
}

bool RetainedCluster::IsOpen(size_t node) const {
  const Host& host = hosts_.at(sources_[node].host);
  return host.node != nullptr && host.source == node;
}

StatusOr<RetainedNode*> RetainedCluster::Start(size_t node) {
  Host& host = hosts_.at(sources_[node].host);
  if (IsOpen(node)) return host.node.get();
  host.node.reset();
  auto started = std::make_unique<RetainedNode>(parts_, sources_[node], wait_);
  DROVER_RETURN_IF_ERROR(Annotate(
      started->Start(), "the retained data of " + sources_[node].name + " cannot be read"));
  host = {std::move(started), node};
  return host.node.get();
}

StatusOr<NodeAccess> RetainedCluster::Open(size_t node, const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(RetainedNode* const started, Start(node));
  DROVER_RETURN_IF_ERROR(OpenForReading(started->client(), index).status());
  return NodeAccess(std::bind_front(&RetainedNode::Access, started));
}

Status RetainedCluster::ReadNode(size_t node) {
  DROVER_ASSIGN_OR_RETURN(RetainedNode* const started, Start(node));
  opensearch::RestClient& client = started->client();
  RetainedContents& contents = state_.nodes[node];
  DROVER_ASSIGN_OR_RETURN(
      contents.marks, ReadWriteMarks(client, opensearch::Checkpoint::kLocal, &contents.started));
  DROVER_ASSIGN_OR_RETURN(contents.sizes, ReadShardSizes(client));
  DROVER_ASSIGN_OR_RETURN(nlohmann::json metadata, ReadClusterObjects(client));
  for (const nlohmann::json& one : At(metadata, {"index-graveyard", "tombstones"}))
    contents.deleted.insert(opensearch::Text(At(one, {"index", "index_uuid"})));
  DROVER_ASSIGN_OR_RETURN(auto indexes, ReadDefinitions(client));
  if (sources_.size() > 1) DROVER_RETURN_IF_ERROR(ReadCopies(client, &contents));
  DROVER_ASSIGN_OR_RETURN(Rollovers rollovers, ReadRollovers(client));
  const std::lock_guard lock(mutex_);
  if (started->state_version() < newest_) return OkStatus();
  newest_ = started->state_version();
  newest_node_ = node;
  state_.marks = contents.marks;
  state_.metadata_blocks = started->metadata_blocks();
  state_.metadata = std::move(metadata);
  state_.indexes = std::move(indexes);
  state_.settings = started->settings();
  state_.rollovers = std::move(rollovers);
  return OkStatus();
}

Status RetainedCluster::ReadHost(const std::string& host) {
  for (size_t node = 0; node < sources_.size(); ++node) {
    if (sources_[node].host != host) continue;
    Status& status = failures_[node] = ReadNode(node);
    if (status.code() != StatusCode::kFailedPrecondition) DROVER_RETURN_IF_ERROR(status);
    if (!status.ok()) state_.nodes[node] = {};
  }
  return OkStatus();
}

// A node that cannot be read may have had the only current copy of a shard. If it ran until the
// stop, it may also have had the newest cluster state, unless most others were read.
Status RetainedCluster::LeaveOutUnreadNodes() {
  const auto unread = std::ranges::find_if_not(failures_, &Status::ok);
  if (unread == failures_.end()) return OkStatus();
  const auto read = static_cast<size_t>(std::ranges::count_if(failures_, &Status::ok));
  if (read == 0) return *unread;
  DropOutdatedCopies(newest_node_, &state_.nodes);
  for (size_t node = 0; node < sources_.size() && 2 * read <= sources_.size(); ++node) {
    if (failures_[node].ok() || sources_[node].was_down) continue;
    state_.doubts.push_back({"", Message(failures_[node]) + "; it may have later writes", 0, true});
  }
  return OkStatus();
}

StatusOr<const RetainedState*> RetainedCluster::Read() {
  if (is_read_) return &state_;
  std::vector<std::future<Status>> reads;
  reads.reserve(hosts_.size());
  for (const auto& one : hosts_)
    reads.push_back(std::async(std::launch::async, &RetainedCluster::ReadHost, this, one.first));
  Status status;
  for (std::future<Status>& read : reads) {
    while (read.wait_for(std::chrono::seconds(10)) != std::future_status::ready) KeepAlive();
    status.Update(read.get());
  }
  DROVER_RETURN_IF_ERROR(status);
  DROVER_RETURN_IF_ERROR(LeaveOutUnreadNodes());
  is_read_ = true;
  return &state_;
}

void RetainedCluster::KeepAlive() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_look_.load()) return;
  next_look_ = now + kRehearsalLease / 6;
  for (const RetainedSource& source : sources_)
    RehearsalHost(*parts_.rehearsal_hosts, source.host, source.id).Look().IgnoreError();
}

}  // namespace drover::jobs
