#include "controller/driver/find_rollout.h"

#include <map>
#include <optional>
#include <utility>

namespace drover::driver {
namespace {

constexpr size_t kNamedMatches = 3;

// Returns the ID, or an empty string if `reference` refers to nothing of this kind.
StatusOr<std::string> ResolveReference(store::RolloutStore& store, store::EntryKind wanted,
                                       const std::string& reference,
                                       const ClusterLookup& find_cluster) {
  using store::EntryKind;
  const auto if_wanted = [wanted](EntryKind kind, const std::string& id) {
    return kind == wanted ? id : std::string();
  };
  if (reference.empty()) return std::string();
  std::map<std::string, EntryKind> matches;
  std::string names;
  for (const EntryKind kind : {EntryKind::kRollout, EntryKind::kCampaign}) {
    DROVER_ASSIGN_OR_RETURN(
        const auto entries,
        store.FindEntries({.kind = kind, .id_prefix = reference, .limit = kNamedMatches}));
    for (const store::Entry& entry : entries) {
      if (entry.id == reference) return if_wanted(kind, entry.id);
      matches.emplace(entry.id, kind);
      names += (names.empty() ? "" : ", ") + entry.id + " (" +
               (kind == EntryKind::kCampaign ? "a campaign" : entry.cluster) + ")";
    }
  }
  for (const std::optional<bool> open : {std::optional(true), std::optional<bool>()}) {
    DROVER_ASSIGN_OR_RETURN(const auto entries,
                            store.FindEntries({.open = open, .cluster = reference, .limit = 1}));
    if (!entries.empty()) return if_wanted(EntryKind::kRollout, entries.front().id);
  }
  if (find_cluster(reference).code() != StatusCode::kNotFound) {
    return NotFound("cluster " + reference +
                    " has no rollouts; drover rollout ls lists rollouts and campaigns");
  }
  if (matches.empty()) return std::string();
  if (matches.size() == 1) return if_wanted(matches.begin()->second, matches.begin()->first);
  return InvalidArgument("'" + reference + "' is ambiguous: its matches include " + names +
                         "; give more of the ID");
}

}  // namespace

StatusOr<RolloutId> FindRollout(store::RolloutStore& store, const std::string& reference,
                                const ClusterLookup& find_cluster) {
  DROVER_ASSIGN_OR_RETURN(const std::string id, ResolveReference(store, store::EntryKind::kRollout,
                                                                 reference, find_cluster));
  if (!id.empty()) return RolloutId(id);
  return NotFound("there is no rollout '" + reference +
                  "' and no cluster with that name; see drover rollout ls");
}

StatusOr<std::string> FindCampaign(store::RolloutStore& store, const std::string& reference,
                                   const ClusterLookup& find_cluster) {
  auto id = ResolveReference(store, store::EntryKind::kCampaign, reference, find_cluster);
  if (!id.ok() || !id->empty()) return id;
  return NotFound("there is no campaign '" + reference + "'; see drover rollout ls");
}

StatusOr<std::vector<rollout::Rollout>> LoadRollouts(store::RolloutStore& store,
                                                     const store::EntryQuery& query) {
  DROVER_ASSIGN_OR_RETURN(const auto entries, store.FindEntries(query));
  std::vector<rollout::Rollout> rollouts;
  for (const store::Entry& entry : entries) {
    DROVER_ASSIGN_OR_RETURN(rollout::Rollout one, store.LoadRollout(RolloutId(entry.id)));
    rollouts.push_back(std::move(one));
  }
  return rollouts;
}

StatusOr<std::vector<rollout::Rollout>> OpenRollouts(store::RolloutStore& store,
                                                     const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(auto rollouts, LoadRollouts(store, {.open = true, .cluster = cluster}));
  // One may have finished between the query and its load.
  std::erase_if(rollouts, [](const auto& one) { return rollout::HasEnded(one.phase); });
  return rollouts;
}

StatusOr<rollout::UpgradeHistory> LoadHistory(store::RolloutStore& store,
                                              const std::string& cluster, const std::string& since,
                                              size_t earlier) {
  DROVER_ASSIGN_OR_RETURN(auto entries, store.FindEntries({.cluster = cluster}));
  const auto later = std::ranges::find(entries, since, &store::Entry::id) - entries.begin();
  entries.resize(std::min(entries.size(), static_cast<size_t>(later) + 1 + earlier));
  std::vector<rollout::Rollout> rollouts;
  for (const store::Entry& entry : entries) {
    StatusOr<rollout::Rollout> one = store.LoadRollout(RolloutId(entry.id));
    if (one.status().code() == StatusCode::kNotFound) continue;  // it has just expired
    DROVER_RETURN_IF_ERROR(one.status());
    rollouts.push_back(*std::move(one));
  }
  return rollout::UpgradeHistory(std::move(rollouts));
}

StatusOr<std::optional<rollout::UnfinishedRestore>> FindUnfinishedRestore(
    store::RolloutStore& store, const std::string& cluster) {
  DROVER_ASSIGN_OR_RETURN(const auto open, store.FindEntries({.open = true, .cluster = cluster}));
  DROVER_ASSIGN_OR_RETURN(
      const auto ended,
      store.FindEntries(
          {.cluster = cluster, .ended_as = {rollout::Phase::kAborted, rollout::Phase::kFailed}}));
  if (open.empty() && ended.empty()) return std::optional<rollout::UnfinishedRestore>();
  const bool open_is_older =
      ended.empty() || (!open.empty() && open.back().number < ended.back().number);
  DROVER_ASSIGN_OR_RETURN(const auto history,
                          LoadHistory(store, cluster, (open_is_older ? open : ended).back().id));
  return history.FindUnfinishedRestore();
}

}  // namespace drover::driver
