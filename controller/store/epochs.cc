#include <algorithm>

#include "controller/store/sql_store.h"

namespace drover::store {

SqlStore::EpochStatements::EpochStatements(Database& db)
    : read(db,
           "SELECT coalesce(max(value) FILTER (WHERE name = 'epoch'), -1), "
           "coalesce(max(value) FILTER (WHERE name = 'fenced_by'), 0), "
           "coalesce(max(value) FILTER (WHERE name = 'restored'), 0), "
           "coalesce(max(value) FILTER (WHERE name = 'moved'), 0) FROM counters"),
      raise(db, "UPDATE counters SET value = ?1 WHERE name = 'epoch'"),
      forget(db, "DELETE FROM counters WHERE name IN ('fenced_by', 'restored', 'moved')"),
      set(db, "INSERT INTO counters VALUES (?1, ?2) ON CONFLICT (name) DO UPDATE SET value = ?2") {}

StatusOr<EpochHistory> SqlStore::ReadEpochs() {
  Use row(epochs_.read);
  if (!row.Next() || row.Int(0) < 0) {
    return DataLoss(
        "the database has no epoch: restore it from a backup (drover-controller restore); do not "
        "delete it");
  }
  return EpochHistory{static_cast<uint64_t>(row.Int(0)), static_cast<uint64_t>(row.Int(1)),
                      row.Int(2) != 0, row.Int(3) != 0};
}

StatusOr<EpochHistory> SqlStore::Epochs() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&] { return ReadEpochs(); });
}

StatusOr<uint64_t> SqlStore::NextEpoch(uint64_t at_least) {
  const std::lock_guard<std::mutex> lock(mutex_);
  uint64_t epoch = 0;
  DROVER_RETURN_IF_ERROR(database_->InTransaction([&]() -> Status {
    DROVER_ASSIGN_OR_RETURN(const EpochHistory history, ReadEpochs());
    epoch = std::max(history.last + 1, at_least);
    Use(epochs_.raise, epoch).Later();
    Use(epochs_.forget).Later();
    return OkStatus();
  }));
  return epoch;
}

Status SqlStore::RecordFenced(uint64_t by) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    Use(epochs_.set, std::string("fenced_by"), by).Later();
    return OkStatus();
  });
}

Status SqlStore::RecordMoved() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    Use(epochs_.set, std::string("moved"), true).Later();
    return OkStatus();
  });
}

}  // namespace drover::store
