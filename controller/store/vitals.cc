#include "controller/store/vitals.h"

#include <utility>

#include "controller/store/sql_store.h"

namespace drover::store {

uint64_t SqlStore::SizeInBytes() { return database_->SizeInBytes(); }

BackupHistory SqlStore::Backups() { return database_->Backups(); }

void SqlStore::ObserveCommits(std::function<void(double seconds)> observer) {
  const std::lock_guard<std::mutex> lock(mutex_);
  database_->ObserveCommits(std::move(observer));
}

}  // namespace drover::store
