#include "controller/store/sqlite_store.h"

namespace drover::store {

StatusOr<std::set<std::string>> SqliteStore::ListKeys(AttentionSet set) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::set<std::string>> {
    SQLite::Statement list(database_->connection(),
                           "SELECT name FROM attention_keys WHERE kind = ?1");
    Use row(list, static_cast<int64_t>(set));
    std::set<std::string> keys;
    while (row.Next()) keys.insert(row.Text(0));
    return keys;
  });
}

Status SqliteStore::ChangeKeys(AttentionSet set, const std::set<std::string>& add,
                               const std::set<std::string>& remove) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    SQLite::Database& db = database_->connection();
    SQLite::Statement insert(db, "INSERT OR IGNORE INTO attention_keys VALUES (?1, ?2)");
    SQLite::Statement erase(db, "DELETE FROM attention_keys WHERE kind = ?1 AND name = ?2");
    for (const std::string& key : add) Use(insert, static_cast<int64_t>(set), key).Run();
    for (const std::string& key : remove) Use(erase, static_cast<int64_t>(set), key).Run();
    return OkStatus();
  });
}

}  // namespace drover::store
