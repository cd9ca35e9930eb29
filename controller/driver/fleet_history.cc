#include "controller/driver/fleet_history.h"

#include <string>
#include <utility>

#include "common/base/log.h"

namespace drover::driver {
namespace {

// Some milliseconds each, between which the rollouts commit.
constexpr size_t kForgottenAtOnce = 500;
constexpr Millis kBetweenPieces{50};
constexpr Millis kLookAgain{3'600'000};

}  // namespace

void FleetHistory::Add(const rollout::Record& record) {
  waiting_.push_back(record);
  if (waiting_.size() == 1) loop_.Post([this] { Flush(); }, kGather);
}

void FleetHistory::Flush() {
  if (waiting_.empty()) return;
  const std::vector<rollout::Record> records = std::exchange(waiting_, {});
  const auto stored = store_.AppendRecords(clock_.Now(), records);
  if (!stored.ok()) {
    LogError("driver", "event " + records.front().kind +
                           (records.size() == 1
                                ? " is"
                                : " and " + std::to_string(records.size() - 1) + " more are") +
                           " lost: " + Message(stored.status()));
    return;
  }
  for (const store::StoredRecord& record : *stored) stored_(record);
}

void FleetHistory::KeepFor(Millis age) {
  age_ = age;
  Forget();
}

void FleetHistory::Forget() {
  const Time now = clock_.Now();
  const auto forgotten = store_.ForgetRecords(now - age_, kForgottenAtOnce);
  if (!forgotten.ok()) {
    LogWarning("driver", "old events could not be deleted: " + Message(forgotten.status()));
  }
  const bool more = forgotten.ok() && *forgotten > 0;
  loop_.Post([this] { Forget(); }, more ? kBetweenPieces : kLookAgain);
}

}  // namespace drover::driver
