#include <algorithm>
#include <limits>
#include <utility>

#include "controller/store/convert/convert_rollout.h"
#include "controller/store/sql_store.h"

namespace drover::store {
namespace {

#define DROVER_RECORD_COLUMNS                                                   \
  "SELECT sequence, at_ms, coalesce(o.id, c.id), cluster, data FROM records r " \
  "LEFT JOIN rollouts o ON o.number = r.rollout LEFT JOIN campaigns c ON c.number = r.campaign "

// SQLite's integers are signed; a cursor beyond them has nothing after it.
int64_t Cursor(uint64_t since) {
  return static_cast<int64_t>(
      std::min<uint64_t>(since, static_cast<uint64_t>(std::numeric_limits<int64_t>::max())));
}

StatusOr<StoredRecord> ReadRecord(const Use& row) {
  v1::Record message;
  DROVER_RETURN_IF_ERROR(row.Parse(4, &message));
  StoredRecord stored;
  stored.sequence = static_cast<uint64_t>(row.Int(0));
  stored.at = FromUnixMillis(row.Int(1));
  if (!row.IsNull(2)) stored.rollout = RolloutId(row.Text(2));
  if (!row.IsNull(3)) stored.cluster = row.Text(3);
  stored.record = store::FromProto(message);
  if (stored.cluster.empty() && !stored.rollout.empty()) stored.cluster = ClusterOf(stored.record);
  return stored;
}

StatusOr<std::vector<StoredRecord>> ReadRecords(Use* rows) {
  std::vector<StoredRecord> records;
  while (rows->Next()) {
    DROVER_ASSIGN_OR_RETURN(StoredRecord record, ReadRecord(*rows));
    records.push_back(std::move(record));
  }
  return records;
}

}  // namespace

std::string ClusterOf(const rollout::Record& record) {
  const auto found = record.fields.find("cluster");
  return found == record.fields.end() ? "" : found->second;
}

SqlStore::RecordStatements::RecordStatements(Database& db)
    : last(db, "SELECT sequence FROM records ORDER BY sequence DESC LIMIT 1"),
      add(db, "INSERT INTO records (sequence, at_ms, rollout, data) VALUES (?1, ?2, ?3, ?4)"),
      list(db, DROVER_RECORD_COLUMNS "WHERE sequence > ?1 ORDER BY sequence LIMIT ?2"),
      list_of_rollout(db, DROVER_RECORD_COLUMNS
                      "WHERE r.rollout = (SELECT number FROM rollouts WHERE id = ?1) "
                      "AND sequence > ?2 ORDER BY sequence LIMIT ?3"),
      list_of_campaign(db, DROVER_RECORD_COLUMNS
                       "WHERE r.campaign = ?1 AND sequence > ?2 ORDER BY sequence LIMIT ?3"),
      list_backwards(db, DROVER_RECORD_COLUMNS
                     "WHERE sequence > ?1 AND sequence < ?2 AND (r.rollout IS NULL OR cluster = ?3 "
                     "OR ?3 = '') ORDER BY sequence DESC LIMIT ?4"),
      forget(db,
             "DELETE FROM records WHERE at_ms < ?1 AND sequence < ?3 AND sequence IN "
             "(SELECT sequence FROM records WHERE rollout IS NULL AND campaign IS NULL ORDER BY "
             "sequence LIMIT ?2)") {}

void SqlStore::WriteRecord(Statement* add, uint64_t sequence, Time at,
                           const std::optional<int64_t>& owner, const rollout::Record& record) {
  record_message_.Clear();
  ToProto(record, &record_message_);
  record_message_.SerializeToString(&record_bytes_);
  Use(*add, sequence, ToUnixMillis(at), owner, Blob{record_bytes_}).Later();
}

StatusOr<std::vector<StoredRecord>> SqlStore::AppendRecords(
    Time at, const std::vector<rollout::Record>& records) {
  const std::lock_guard<std::mutex> lock(mutex_);
  DROVER_RETURN_IF_ERROR(database_->InTransaction([&]() -> Status {
    uint64_t sequence = last_sequence_;
    for (const auto& record : records)
      WriteRecord(&records_.add, ++sequence, at, std::nullopt, record);
    return OkStatus();
  }));
  std::vector<StoredRecord> stored;
  stored.reserve(records.size());
  for (const auto& record : records) {
    stored.push_back({++last_sequence_, at, RolloutId(), "", record});
  }
  return stored;
}

StatusOr<size_t> SqlStore::ForgetRecords(Time before, size_t limit) {
  const std::lock_guard<std::mutex> lock(mutex_);
  int forgotten = 0;
  DROVER_RETURN_IF_ERROR(database_->InTransaction([&]() -> Status {
    forgotten = Use(records_.forget, ToUnixMillis(before), Cursor(limit), last_sequence_).Run();
    return OkStatus();
  }));
  return static_cast<size_t>(forgotten);
}

StatusOr<std::vector<StoredRecord>> SqlStore::ListRecords(const RolloutId& rollout, uint64_t since,
                                                          size_t limit) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&] {
    if (rollout.empty()) {
      Use rows(records_.list, Cursor(since), Cursor(limit));
      return ReadRecords(&rows);
    }
    if (const int64_t campaign = CampaignNumber(rollout.str()); campaign != 0) {
      Use rows(records_.list_of_campaign, campaign, Cursor(since), Cursor(limit));
      return ReadRecords(&rows);
    }
    Use rows(records_.list_of_rollout, rollout.str(), Cursor(since), Cursor(limit));
    return ReadRecords(&rows);
  });
}

StatusOr<std::vector<StoredRecord>> SqlStore::ListRecordsBackwards(const std::string& cluster,
                                                                   uint64_t since, uint64_t before,
                                                                   size_t limit) {
  const std::lock_guard lock(mutex_);
  return database_->Run([&] {
    Use rows(records_.list_backwards, Cursor(since), Cursor(before), cluster, Cursor(limit));
    return ReadRecords(&rows);
  });
}

}  // namespace drover::store
