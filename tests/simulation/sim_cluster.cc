#include "tests/simulation/sim_cluster.h"

#include <algorithm>
#include <utility>

#include "controller/model/version.h"

namespace drover::simulation {
namespace {

using rollout::ShardState;

constexpr char kAllocation[] = "cluster.routing.allocation.enable";
constexpr Millis kElection{800};
constexpr int kFirstDocuments = 10;  // in each shard
constexpr int kArchives = 3;         // the major version that does not know a setting any more

bool IsOlder(const std::string& a, const std::string& b) {
  return rollout::ParseVersion(a) < rollout::ParseVersion(b);
}

}  // namespace

SimCluster::SimCluster(Schedule& schedule, Random& random, Size size, const std::string& version,
                       bool unreplicated_index, std::map<std::string, std::string> set_before)
    : settings(std::move(set_before)), schedule_(schedule), random_(random) {
  for (int i = 0; i < size.nodes; ++i) {
    const std::string number = std::to_string(i + 1);
    nodes_.push_back(
        {"id-" + number, "os-" + number, version, i < size.managers, true, "id-" + number, false});
    volumes_.push_back({nodes_.back().id});
    // The voting configuration is rounded down to an odd number (Reconfigurator).
    if (i < size.managers && (size.managers > 2 || i == 0)) voters_.push_back(i);
  }
  if (size.nodes == 1) {
    AddShard("logs", 0, {0, -1});
    first_shards_ = shards_;
    return;
  }
  for (int i = 0; i < size.nodes; ++i) AddShard("logs", i, {i, (i < 3 ? i + 1 : i) % 3});
  AddShard("users", 0, {1, 2, 0});
  if (unreplicated_index) AddShard("tmp", 0, {1});
  if (size.homeless_replica) {
    AddShard("zoned", 0, {1, 0, -1});
    shards_.back().only = {0, 1};
  }
  if (size.search_replica) {
    AddShard("reads", 0, {3, 4, 0});
    shards_.back().replicas = 1;
    shards_.back().copies.back().search = true;
    shards_.back().in_sync.erase(0);
  }
  first_shards_ = shards_;
}

void SimCluster::AddShard(const std::string& index, int number, const std::vector<int>& nodes) {
  Shard shard;
  shard.index = index;
  shard.number = number;
  shard.uuid = "first-" + index;
  shard.created_at = schedule_.now() - std::chrono::days(1);
  for (int i = 0; i < kFirstDocuments; ++i) shard.documents.push_back(++last_document_);
  shard.replicas = static_cast<int>(nodes.size()) - 1;
  for (int node : nodes) {
    if (node < 0) {  // there is no node for it
      shard.copies.emplace_back();
      continue;
    }
    shard.copies.push_back({node, shard.copies.empty(), ShardState::kStarted, node, {}, 0, false});
    shard.in_sync.insert(node);
  }
  shards_.push_back(std::move(shard));
}

std::string SimCluster::Allocation() const {
  const auto it = settings.find(kAllocation);
  return it == settings.end() ? "all" : it->second;
}

bool SimCluster::HasManager() const {
  size_t live = 0;
  for (int voter : voters_) {
    const Node& node = nodes_[static_cast<size_t>(voter)];
    live += node.joined && node.votes_as == node.id ? 1 : 0;
  }
  return !no_manager_ && live >= voters_.size() / 2 + 1 && schedule_.now() >= elected_at_;
}

// Of two that may vote one does: one that is there and not excluded, where the cluster can decide.
void SimCluster::MoveVote() {
  if (voters_.size() > 1 || !HasManager()) return;
  const auto may_vote = [this](int i) {
    const Node& node = nodes_[static_cast<size_t>(i)];
    return node.eligible && node.joined && !exclusions.contains(node.name);
  };
  if (may_vote(voters_.front())) return;
  for (int i = 0; i < static_cast<int>(nodes_.size()); ++i) {
    if (!may_vote(i)) continue;
    voters_ = {i};
    manager_ = i;
    return;
  }
}

void SimCluster::Exclude(const std::vector<std::string>& names) {
  exclusions.insert(names.begin(), names.end());
  MoveVote();
  Reroute();
}

void SimCluster::ClearExclusions() {
  exclusions.clear();
  MoveVote();
}

void SimCluster::Join(int i, const std::string& version, bool closed) {
  Node& node = nodes_[static_cast<size_t>(i)];
  node.joined = true;
  node.closed = closed;
  node.joined_at = schedule_.now();
  node.version = version;
  if (node.replaced) CompareVolume(i);
  MoveVote();
  // Plugins of old nodes put it again and again (opensearch.md 1.4, "Archived settings").
  if (rollout::ParseVersion(version)->major >= kArchives) {
    archived.insert("archived.plugins.index_state_management.metadata_service.enabled");
  }
  Reroute();
}

std::string SimCluster::OldestVersionWithout(int i) const {
  const auto is_there = [&](int k) { return k != i && nodes_[static_cast<size_t>(k)].joined; };
  if (std::ranges::count_if(voters_, is_there) <= std::ssize(voters_) / 2) return "";
  std::string oldest;
  for (int k = 0; k < std::ssize(nodes_); ++k) {
    const std::string& version = nodes_[static_cast<size_t>(k)].version;
    if (is_there(k) && (oldest.empty() || IsOlder(version, oldest))) oldest = version;
  }
  return oldest;
}

std::string SimCluster::NewestIndexVersion() const {
  std::string newest = newest_index_;
  for (const Shard& shard : shards_) {
    if (shard.of_client) newest = std::max(newest, shard.created_version, IsOlder);
  }
  return newest;
}

bool SimCluster::Refuses(int i, const std::string& version) const {
  const auto others = rollout::ParseVersion(OldestVersionWithout(i));
  const auto& saved = VolumeOf(i).state;
  return (saved != nullptr && saved->uuid != uuid_) || IsOlder(version, NewestIndexVersion()) ||
         (others && others->major > rollout::ParseVersion(version)->major);
}

void SimCluster::Leave(int i) {
  Node& node = nodes_[static_cast<size_t>(i)];
  if (!node.joined) return;
  // Without a quorum, empty volumes bootstrap no cluster, so they keep no UUID.
  const bool has_formed = HasManager() || std::ranges::any_of(volumes_, [this](const Volume& one) {
                            return one.state != nullptr && one.state->uuid == uuid_;
                          });
  node.joined = false;
  if (creates_indexes) newest_index_ = std::max(newest_index_, OldestVersionWithout(i), IsOlder);
  for (Shard& shard : shards_) {
    for (Copy& copy : shard.copies) {
      if (copy.node != i) continue;
      const bool was_primary = copy.primary;
      if (was_primary) shard.new_writes = 0;
      copy = {-1, copy.primary, ShardState::kUnassigned, i, schedule_.now() + allocation_delay,
              0,  copy.search};
      const bool others = std::any_of(shard.copies.begin(), shard.copies.end(), [](const Copy& c) {
        return c.state == ShardState::kStarted && !c.search;
      });
      // Clients write all the time: a copy that is away while another takes writes is out of sync.
      if (others) shard.in_sync.erase(i);
      if (was_primary && others) copy.primary = false;
    }
  }
  if (has_formed) volumes_[static_cast<size_t>(i)] = {node.id, SaveState()};
  for (auto& [name, snapshot] : snapshots_) {
    if (snapshot.view.state == "IN_PROGRESS") snapshot.disturbed = true;
  }
  if (manager_ == i) {
    elected_at_ = schedule_.now() + kElection;
    for (int voter : voters_) {
      if (nodes_[static_cast<size_t>(voter)].joined) manager_ = voter;
    }
    schedule_.At(elected_at_, [this] { Reroute(); });
  }
  schedule_.After(allocation_delay + Millis(1), [this] { Reroute(); });
  Reroute();
}

void SimCluster::Reroute() {
  // A node with a new ID gets its vote from a cluster manager.
  if (HasManager()) {
    for (Node& node : nodes_) {
      if (node.joined) node.votes_as = node.id;
    }
  }
  for (Shard& shard : shards_) {
    if (shard.phantom || shard.failed) continue;
    StartPrimary(shard);
    PlaceReplicas(shard);
  }
  Changed();
}

void SimCluster::RetryFailed() {
  for (Shard& shard : shards_) CancelRecoveries(shard);
  Reroute();
}

void SimCluster::RetryUnassigned() {
  for (Shard& shard : shards_) {
    for (Copy& copy : shard.copies) copy.delayed_until = {};
  }
  Reroute();
}

// Of copies that recover from another one.
void SimCluster::CancelRecoveries(Shard& shard) {
  for (Copy& copy : shard.copies) {
    if (copy.state != ShardState::kInitializing || copy.primary) continue;
    copy = {-1, false, ShardState::kUnassigned, copy.node, schedule_.now(), 0, copy.search};
  }
}

void SimCluster::StartPrimary(Shard& shard) {
  Copy* primary = nullptr;
  Copy* started = nullptr;
  for (Copy& copy : shard.copies) {
    if (copy.primary) primary = &copy;
    if (copy.state == ShardState::kStarted && !copy.search) started = &copy;
  }
  if (primary != nullptr && primary->state != ShardState::kUnassigned) return;
  if (started != nullptr) {
    if (primary != nullptr) primary->primary = false;
    started->primary = true;
    return;
  }
  if (!HasManager() || Allocation() == "none") return;
  // Nothing is started: what initializes has lost its source.
  CancelRecoveries(shard);
  for (int node : shard.in_sync) {
    if (!nodes_[static_cast<size_t>(node)].joined) continue;
    if (primary == nullptr) primary = &shard.copies.front();
    primary->primary = true;
    return Recover(*primary, node);
  }
  if (shard.from_snapshot && shard.in_sync.empty()) RecoverFromSnapshot(shard);
  if (shard.is_new) PlaceNewPrimary(shard);
}

bool SimCluster::MayHold(const Shard& shard, int node, const std::string& primary_version) const {
  const Node& candidate = nodes_[static_cast<size_t>(node)];
  if (!candidate.joined || IsOlder(candidate.version, primary_version)) return false;
  if (IsExcluded(node) || (!shard.only.empty() && !shard.only.contains(node))) return false;
  return std::none_of(shard.copies.begin(), shard.copies.end(),
                      [node](const Copy& copy) { return copy.node == node; });
}

void SimCluster::PlaceReplicas(Shard& shard) {
  if (!HasManager() || Allocation() != "all") return;
  const Copy* primary = nullptr;
  for (const Copy& copy : shard.copies) {
    if (copy.primary && copy.state == ShardState::kStarted) primary = &copy;
  }
  if (primary == nullptr) return;
  const std::string version = nodes_[static_cast<size_t>(primary->node)].version;
  for (Copy& copy : shard.copies) {
    if (copy.primary || copy.state != ShardState::kUnassigned) continue;
    if (copy.last_node >= 0 && MayHold(shard, copy.last_node, version)) {
      Recover(copy, copy.last_node);
      continue;
    }
    if (copy.delayed_until > schedule_.now()) continue;
    for (int node = 0; node < static_cast<int>(nodes_.size()); ++node) {
      if (!MayHold(shard, node, version)) continue;
      Recover(copy, node);
      break;
    }
  }
}

void SimCluster::Recover(Copy& copy, int node) {
  copy.node = node;
  copy.state = ShardState::kInitializing;
  copy.recovery = next_id_++;
  schedule_.After(random_.Between(500, 4'000), [this, id = copy.recovery] { FinishRecovery(id); });
}

// By its number: shards come and go meanwhile.
void SimCluster::FinishRecovery(uint64_t recovery) {
  for (Shard& shard : shards_) {
    for (Copy& copy : shard.copies) {
      if (copy.recovery == recovery) return FinishRecovery(shard, copy);
    }
  }
}

void SimCluster::FinishRecovery(Shard& shard, Copy& copy) {
  if (stuck_) {
    schedule_.After(Millis(1'000), [this, id = copy.recovery] { FinishRecovery(id); });
    return;
  }
  copy.state = ShardState::kStarted;
  copy.recovery = 0;
  shard.is_new = shard.from_snapshot = false;
  if (!copy.search) shard.in_sync.insert(copy.node);
  Reroute();
}

void SimCluster::SetBroken(bool broken) {
  is_broken_ = broken;
  std::erase_if(shards_, [](const Shard& shard) { return shard.phantom; });
  if (broken) {
    AddShard("broken", 0, {0});
    shards_.back().phantom = true;
    shards_.back().copies.front() = {};
    shards_.back().copies.front().primary = true;
  }
  Changed();
}

void SimCluster::FailPrimaries(const std::string& index) {
  for (Shard& shard : shards_) {
    if (shard.index != index) continue;
    shard.failed = true;
    shard.is_new = false;
    for (Copy& copy : shard.copies) copy = {.primary = copy.primary};
  }
  Changed();
}

void SimCluster::SetNoManager(bool lost) {
  no_manager_ = lost;
  Reroute();
}

void SimCluster::MoveElection() {
  if (!HasManager()) return;
  for (int voter : voters_) {
    if (voter == manager_ || !nodes_[static_cast<size_t>(voter)].joined) continue;
    manager_ = voter;
    elected_at_ = schedule_.now() + kElection;
    return schedule_.At(elected_at_, [this] { Reroute(); });
  }
}

bool SimCluster::Holds(const rollout::HealthCondition& condition) const {
  if (!HasManager()) return false;
  const rollout::HealthView health = Health();
  return (!condition.nodes || *condition.nodes == health.nodes) &&
         (condition.status.empty() || condition.status == health.status ||
          (condition.status == "yellow" && health.status == "green")) &&
         (!condition.no_initializing_shards || health.initializing == 0) &&
         (!condition.no_relocating_shards || health.relocating == 0);
}

void SimCluster::Await(const rollout::HealthCondition& condition, Millis timeout,
                       std::function<void(rollout::HealthView)> done) {
  if (Holds(condition)) return done(Health());
  const uint64_t id = next_id_++;
  waiters_.push_back({condition, std::move(done), id});
  schedule_.After(timeout, [this, id] {
    const auto it = std::find_if(waiters_.begin(), waiters_.end(),
                                 [id](const Waiter& waiter) { return waiter.id == id; });
    if (it == waiters_.end()) return;
    const auto give = std::move(it->done);
    waiters_.erase(it);
    rollout::HealthView health = Health();
    health.timed_out = true;
    give(health);
  });
}

void SimCluster::Changed() {
  for (size_t i = 0; i < waiters_.size();) {
    if (!Holds(waiters_[i].condition)) {
      ++i;
      continue;
    }
    const auto give = std::move(waiters_[i].done);
    waiters_.erase(waiters_.begin() + static_cast<std::ptrdiff_t>(i));
    give(Health());
  }
}

void SimCluster::Put(const rollout::Settings& changes) {
  for (const auto& [name, value] : changes) {
    if (value) {
      settings[name] = *value;
    } else {
      settings.erase(name);
    }
  }
  Reroute();
}

}  // namespace drover::simulation
