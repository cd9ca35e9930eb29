#include "controller/store/sql_store.h"

namespace drover::store {

SqlStore::OperatorStatements::OperatorStatements(Database& db)
    : put(db,
          "INSERT INTO operators (name, role, certificate_serial, certificate_ends_ms, "
          "created_at_ms, created_by, revoked_at_ms) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) "
          "ON CONFLICT (name) DO UPDATE SET role = ?2, certificate_serial = ?3, "
          "certificate_ends_ms = ?4, created_at_ms = ?5, created_by = ?6, revoked_at_ms = ?7"),
      list(db,
           "SELECT name, role, certificate_serial, certificate_ends_ms, created_at_ms, created_by, "
           "revoked_at_ms FROM operators ORDER BY name") {}

Status SqlStore::PutOperator(const OperatorRecord& record) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    const int64_t revoked_at = record.revoked_at ? ToUnixMillis(*record.revoked_at) : 0;
    Use(operators_.put, record.name, record.role, record.certificate_serial,
        ToUnixMillis(record.certificate_ends), ToUnixMillis(record.created_at), record.created_by,
        revoked_at)
        .Later();
    return OkStatus();
  });
}

StatusOr<std::vector<OperatorRecord>> SqlStore::ListOperators() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::vector<OperatorRecord>> {
    Use row(operators_.list);
    std::vector<OperatorRecord> operators;
    while (row.Next()) {
      OperatorRecord record;
      record.name = row.Text(0);
      record.role = row.Text(1);
      record.certificate_serial = row.Text(2);
      record.certificate_ends = FromUnixMillis(row.Int(3));
      record.created_at = FromUnixMillis(row.Int(4));
      record.created_by = row.Text(5);
      if (row.Int(6) != 0) record.revoked_at = FromUnixMillis(row.Int(6));
      operators.push_back(record);
    }
    return operators;
  });
}

}  // namespace drover::store
