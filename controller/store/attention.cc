#include "controller/store/sql_store.h"

namespace drover::store {

StatusOr<std::set<std::string>> SqlStore::ListKeys(AttentionSet set) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::set<std::string>> {
    Statement list(*database_, "SELECT name FROM attention_keys WHERE kind = ?1");
    Use row(list, static_cast<int64_t>(set));
    std::set<std::string> keys;
    while (row.Next()) keys.insert(row.Text(0));
    return keys;
  });
}

Status SqlStore::ChangeKeys(AttentionSet set, const std::set<std::string>& add,
                            const std::set<std::string>& remove) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    Database& db = *database_;
    Statement insert(db, "INSERT INTO attention_keys VALUES (?1, ?2) ON CONFLICT DO NOTHING");
    Statement erase(db, "DELETE FROM attention_keys WHERE kind = ?1 AND name = ?2");
    for (const std::string& key : add) Use(insert, static_cast<int64_t>(set), key).Later();
    for (const std::string& key : remove) Use(erase, static_cast<int64_t>(set), key).Later();
    return OkStatus();
  });
}

}  // namespace drover::store
