#include "tests/simulation/standbys/database.h"

#include <algorithm>

namespace drover::simulation {

void SimDatabase::GoDown(Millis lasts) {
  down_until_ = std::max(down_until_, world_.schedule.now() + lasts);
  ++run_;
}

void SimDatabase::BeFlaky(Millis lasts) {
  flaky_until_ = std::max(flaky_until_, world_.schedule.now() + lasts);
}

void SimDatabase::Rewind(const store::Leadership& row) {
  row_ = row;
  ++version_;
}

Status SimDatabase::Commit(const Transaction& transaction) {
  const store::Leadership& expected = transaction.expected;
  const bool unchanged =
      row_.term == expected.term && row_.holder == expected.holder && row_.turn == expected.turn;
  if (!unchanged && world_.setup.fence) {
    if (transaction.write) ++world_.counts[row_.term > expected.term ? "fenced" : "shut out"];
    return Aborted("the lease is not as this controller left it");
  }
  if (transaction.write) {
    if (row_.term != expected.term) {
      world_.TermViolated("term " + std::to_string(expected.term) + " commits in term " +
                          std::to_string(row_.term));
    } else if (transaction.based_on != version_) {
      world_.TermViolated(expected.name + " overwrites a commit that it does not know");
    }
    DROVER_RETURN_IF_ERROR(transaction.write());
    ++version_;
  }
  if (row_.term == expected.term) row_ = transaction.next;
  committed_at_ = world_.schedule.now();
  return OkStatus();
}

bool SimDatabase::Take(const store::Leadership& seen, const store::Leadership& next) {
  if (row_.term != seen.term || row_.turn != seen.turn) return false;
  row_ = next;
  committed_at_ = world_.schedule.now();
  return true;
}

store::Leadership SimDatabase::Claim(const store::Leadership& next) {
  if (row_.term == next.term && row_.holder == next.holder && row_.turn < next.turn) {
    row_.turn = next.turn;
    committed_at_ = world_.schedule.now();
  }
  return row_;
}

}  // namespace drover::simulation
