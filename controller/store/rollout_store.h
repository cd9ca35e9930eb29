// Plans, rollouts and their events, durable (architecture.md, "The engine").
#ifndef DROVER_CONTROLLER_STORE_ROLLOUT_STORE_H_
#define DROVER_CONTROLLER_STORE_ROLLOUT_STORE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "controller/rollout/event.h"
#include "controller/rollout/rollout.h"

namespace drover::store {

// A committed line of history; sequence grows over all rollouts and the fleet.
struct StoredRecord {
  uint64_t sequence = 0;
  Time at{};
  RolloutId rollout;  // empty for the fleet's
  std::string cluster;
  rollout::Record record;
  bool operator==(const StoredRecord&) const = default;
};

enum class EntryKind { kRollout, kCampaign, kUnstartedPlan };

// What is known of a stored rollout, campaign or plan without decoding it.
struct Entry {
  int64_t number = 0;  // grows with each new entry of its kind
  std::string id;
  std::string cluster;  // rollouts only
  bool open = false;    // started and not finished
};

// All conditions must hold. Empty values match everything.
struct EntryQuery {
  EntryKind kind = EntryKind::kRollout;
  std::string id_prefix = {};
  std::optional<bool> open = std::nullopt;
  // These three are for rollouts only.
  std::string cluster = {};
  std::vector<rollout::Phase> ended_as = {};
  bool newest_per_cluster = false;
  // The time of the last event; for a plan, of its creation.
  std::optional<Time> older_than = std::nullopt;
  int64_t below_number = INT64_MAX;
  size_t limit = INT32_MAX;
};

// Thread safe; one writer at a time. Every change is durable when the call returns.
class RolloutStore {
 public:
  virtual ~RolloutStore() = default;

  // Saving the same plan again is no error; ALREADY_EXISTS where another plan has its id.
  virtual Status SavePlan(const rollout::Plan& plan) = 0;
  // NOT_FOUND where there is none of that id.
  virtual StatusOr<std::shared_ptr<const rollout::Plan>> LoadPlan(const PlanId& id) = 0;

  // One transaction: the rollout's whole state (its outbox is part of it) and the records of the
  // event that led there. `next->sequence` is set to the sequence of the last record, or kept where
  // there is none. `new_records`, where given, is replaced by the records as stored.
  // FAILED_PRECONDITION where the plan was not saved. After an error nothing is changed, `next`
  // included.
  virtual Status Commit(rollout::Rollout* next, Time at,
                        const std::vector<rollout::Record>& records,
                        std::vector<StoredRecord>* new_records) = 0;

  // NOT_FOUND where there is none of that id.
  virtual StatusOr<rollout::Rollout> LoadRollout(const RolloutId& id) = 0;
  // Oldest first.
  virtual StatusOr<std::vector<rollout::Rollout>> LoadUnfinished() = 0;
  // Newest first, at most `limit`; of one cluster, or of all where `cluster` is empty.
  virtual StatusOr<std::vector<rollout::Rollout>> ListRollouts(const std::string& cluster,
                                                               size_t limit) = 0;

  // Newest first. Decodes nothing, so it stays cheap however long the history is.
  virtual StatusOr<std::vector<Entry>> FindEntries(const EntryQuery& /*query*/) {
    return Unimplemented("this store has no index");
  }
  // Deletes entries with their plans and events in one transaction, and returns how many. Skips
  // open ones, started plans, and the owner of the newest event, from which sequences continue.
  virtual StatusOr<size_t> RemoveEntries(EntryKind /*kind*/,
                                         const std::vector<std::string>& /*ids*/) {
    return Unimplemented("this store deletes nothing");
  }

  // How long the parts of this cluster's newest succeeded rollouts took (at most five of them),
  // each the mean over those that have it: the snapshot, the prefetch of all members from the first
  // start to the last end, and one member from its stop to its recovery. All zero where there is
  // none.
  virtual StatusOr<rollout::History> TimingsOf(const std::string& cluster) = 0;

  // Records of the fleet, outside any rollout, in one transaction.
  virtual StatusOr<std::vector<StoredRecord>> AppendRecords(
      Time at, const std::vector<rollout::Record>& records) = 0;
  // One of them.
  StatusOr<StoredRecord> AppendRecord(Time at, const rollout::Record& record) {
    DROVER_ASSIGN_OR_RETURN(std::vector<StoredRecord> stored, AppendRecords(at, {record}));
    return std::move(stored.front());
  }
  // Looks at the fleet's oldest records, at most `limit`, deletes those from before `before`, and
  // returns how many. Records of rollouts stay, and the newest of all: sequences go on from it.
  virtual StatusOr<size_t> ForgetRecords(Time before, size_t limit) = 0;
  // After `since`, oldest first, at most `limit`; of one rollout, or all where `rollout` is empty.
  virtual StatusOr<std::vector<StoredRecord>> ListRecords(const RolloutId& rollout, uint64_t since,
                                                          size_t limit) = 0;
  // Between the two, newest first. With a cluster, the rollouts of others are left out.
  virtual StatusOr<std::vector<StoredRecord>> ListRecordsBackwards(const std::string& /*cluster*/,
                                                                   uint64_t /*since*/,
                                                                   uint64_t /*before*/,
                                                                   size_t /*limit*/) {
    return Unimplemented("this store lists its records only forwards");
  }
};

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_ROLLOUT_STORE_H_
