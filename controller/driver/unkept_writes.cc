#include "controller/driver/unkept_writes.h"

#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/rollback/revert_plan.h"

namespace drover::driver {
namespace {

StatusOr<rollout::WritesUpdated> ReplayEvents(store::RolloutStore& store,
                                              const rollout::Rollout& rollback) {
  constexpr size_t kEventsAtOnce = 1'000;
  rollout::WritesUpdated update;
  for (uint64_t since = rollback.sequence; update.state == rollout::WritesState::kMissing;) {
    DROVER_ASSIGN_OR_RETURN(auto events, store.ListRecords({}, since, kEventsAtOnce));
    if (events.empty()) break;
    since = events.back().sequence;
    for (store::StoredRecord& event : events) {
      auto& fields = event.record.fields;
      if (event.record.kind == "leftover.removed" &&
          update.state == rollout::WritesState::kMissing &&
          rollout::HoldsWritesOf(fields["path"].substr(fields["path"].rfind('/') + 1), rollback))
        update.state = rollout::WritesState::kGivenUp;
      if (event.record.kind != rollout::kWritesKeptEvent || fields["rollback"] != rollback.id.str())
        continue;
      for (const std::string& index : opensearch::Texts(fields["indexes"]))
        update.copy.finished.push_back(index);
      if (fields["complete"] == "true") update.state = rollout::WritesState::kKept;
    }
  }
  return update;
}

}  // namespace

StatusOr<WritesUpdates> ReadWritesFromEvents(store::RolloutStore& store) {
  WritesUpdates updates;
  const auto entries = store.FindEntries({.ended_as = {rollout::Phase::kRolledBack}});
  if (entries.status().code() == StatusCode::kUnimplemented) return updates;
  DROVER_RETURN_IF_ERROR(entries.status());
  for (const store::Entry& entry : *entries) {
    const StatusOr<rollout::Rollout> rollback = store.LoadRollout(RolloutId(entry.id));
    // A damaged record of the past does not keep the controller from starting.
    if (rollback.status().code() == StatusCode::kDataLoss) continue;
    DROVER_RETURN_IF_ERROR(rollback.status());
    // A later release has stored it, and had finished this migration by then.
    if (rollback->writes.state() != rollout::WritesState::kNone ||
        (rollback->plan->undo && rollback->plan->undo->KeepsWrites()))
      break;
    if (!CanKeepWrites(*rollback->plan)) continue;
    DROVER_ASSIGN_OR_RETURN(auto update, ReplayEvents(store, *rollback));
    updates.emplace_front(rollback->id, std::move(update));
  }
  return updates;
}

}  // namespace drover::driver
