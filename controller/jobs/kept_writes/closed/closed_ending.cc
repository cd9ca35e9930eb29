#include "controller/jobs/kept_writes/closed/closed_ending.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/model/ism_index.h"
#include "controller/opensearch/snapshots/ism.h"
#include "controller/opensearch/snapshots/restorable.h"

namespace drover::jobs {
namespace {

// The statistics lack a shard that is just moving to another node.
StatusOr<LiveState> ReadSettledCounts(opensearch::RestClient& live, const RetainedState& retained,
                                      const std::set<std::string>& failed, CopyRun& run) {
  for (int left = 4;; --left) {
    DROVER_ASSIGN_OR_RETURN(LiveState present, ReadLiveState(live));
    const auto differs = [&](const std::string& name) {
      return retained.IsCopied(name) && !IsAuditLog(name) && !failed.contains(name) &&
             OtherCount(name, retained, present);
    };
    if (left == 0 || std::ranges::none_of(retained.indexes | std::views::keys, differs))
      return present;
    DROVER_RETURN_IF_ERROR(run.GoOn(Millis(1'000)));
  }
}

}  // namespace

StatusOr<LiveState> ReadLiveState(opensearch::RestClient& live) {
  LiveState present;
  DROVER_ASSIGN_OR_RETURN(present.marks,
                          ReadWriteMarks(live, opensearch::Checkpoint::kLocal, &present.started));
  DROVER_ASSIGN_OR_RETURN(present.sizes, ReadShardSizes(live));
  DROVER_ASSIGN_OR_RETURN(present.indexes, ReadDefinitions(live));
  return present;
}

Status PassSettingsVersions(opensearch::RestClient& live, const RetainedState& retained,
                            const LiveState& present, KeptIndexes* results,
                            std::vector<std::string>* notes) {
  std::map<std::string, uint64_t> used;
  for (const auto& [name, index] : present.marks.indexes) {
    const auto newer = retained.marks.indexes.find(name);
    if (newer != retained.marks.indexes.end() && newer->second.uuid == index.uuid)
      used[name] = newer->second.settings_version;
  }
  std::vector<std::string> read_only;
  DROVER_ASSIGN_OR_RETURN(const auto refused, KeepSnapshotsRestorable(live, used, &read_only));
  if (!read_only.empty())
    notes->push_back("read-only index " + NearestInWords(read_only, "") + ": " +
                     opensearch::kMayNotBeRestorable);
  for (const std::string& name : refused)
    NoteNotKept(opensearch::kMayNotBeRestorable, 0, false, &(*results)[name]);
  return OkStatus();
}

Status CompareWithRetained(opensearch::RestClient& live, const RetainedState& retained,
                           const std::set<std::string>& failed, CopyRun& run) {
  DROVER_ASSIGN_OR_RETURN(const LiveState present, ReadSettledCounts(live, retained, failed, run));
  KeptIndexes& results = run.results;
  for (const auto& [name, index] : retained.indexes) {
    if (!retained.IsCopied(name)) continue;
    const bool is_named = results.contains(name) && !results[name].reason().empty();
    const std::optional<uint64_t> had = OtherCount(name, retained, present);
    if (!present.indexes.contains(name)) {
      NoteNotKept("it is missing", is_named ? 0 : had.value_or(0), !is_named, &results[name]);
      continue;
    }
    if (is_named || IsAuditLog(name)) continue;
    if (had) {
      NoteNotKept("it has " + std::to_string(DocumentsOf(name, present)) + " documents, and had " +
                      std::to_string(*had),
                  0, true, &results[name]);
    }
    if (const auto names = Differences(index, present.indexes.at(name)); !names.empty())
      NoteNotKept("it differs in " + NearestInWords(names, ""), 0, false, &results[name]);
  }
  return run.GoOn(Millis(0));
}

Status MatchAutoManage(opensearch::RestClient& live, const RetainedState& retained,
                       const std::set<std::string>& managed, CopyRun& run) {
  using opensearch::At;
  if (!retained.indexes.contains(rollout::kIsmIndex)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto present, ReadDefinitions(live));
  for (const auto& [name, index] : present) {
    if (!retained.IsCopied(name)) continue;
    const nlohmann::json &wanted = retained.indexes.at(name).settings, &own = index.settings;
    const auto is_off = [&wanted](const char* setting) { return At(wanted, {setting}) == "false"; };
    // A template takes only indexes that are younger than it, as one is that was created again.
    // Before 3.4, it skips an index only if both settings are false.
    const bool stays_free =
        !managed.contains(name) &&
        (std::ranges::any_of(opensearch::kAutoManageSettings, is_off) ||
         At(wanted, {"index.creation_date"}) != At(own, {"index.creation_date"}));
    nlohmann::json changes;
    for (const char* setting : opensearch::kAutoManageSettings) {
      const nlohmann::json value = stays_free ? nlohmann::json("false") : At(wanted, {setting});
      if (value != At(own, {setting})) changes[setting] = value;
    }
    if (changes.is_null()) continue;
    // With that setting in it, a read-only index takes the request.
    changes["index.blocks.read_only"] = At(own, {"index.blocks.read_only"});
    DROVER_RETURN_IF_ERROR(run.GoOn(Millis(0)));
    Status put =
        ChangeDefinition(live, "PUT", "/" + opensearch::Escape(name) + "/_settings", changes);
    if (run.IsEndedBy(put)) return put;
    if (!put.ok() && stays_free)
      NoteNotKept("an ism_template may give it a policy that it did not have", 0, false,
                  &run.results[name]);
  }
  return OkStatus();
}

}  // namespace drover::jobs
