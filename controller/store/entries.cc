// Finds and deletes rollouts, campaigns and plans by their indexed columns.
#include <algorithm>
#include <string>
#include <vector>

#include "controller/store/convert/convert_enums.h"
#include "controller/store/sql_store.h"

namespace drover::store {
namespace {

// A subquery with the same columns for every kind. SQLite flattens it into the outer query.
std::string EntryTable(EntryKind kind) {
  switch (kind) {
    case EntryKind::kRollout:
      return "(SELECT number, id, cluster, ended_as, (SELECT at_ms FROM records "
             "WHERE rollout = number ORDER BY sequence DESC LIMIT 1) AS at_ms FROM rollouts)";
    case EntryKind::kCampaign:
      return "(SELECT number, id, '' AS cluster, ended_as, (SELECT at_ms FROM records "
             "WHERE campaign = number ORDER BY sequence DESC LIMIT 1) AS at_ms FROM campaigns)";
    case EntryKind::kUnstartedPlan:
      break;
  }
  return "(SELECT created_at_ms AS number, id, '' AS cluster, 0 AS ended_as, created_at_ms AS "
         "at_ms "
         "FROM plans WHERE NOT EXISTS (SELECT 1 FROM rollouts WHERE plan = plans.id))";
}

// Parameters: ID prefix, cluster, time, number, limit.
std::string EntrySql(const EntryQuery& query) {
  // With a prefix, the unary plus makes SQLite search by ID instead of scanning in order.
  const std::string number = query.id_prefix.empty() ? "number" : "+number";
  std::string sql = "SELECT number, id, cluster, ended_as FROM " + EntryTable(query.kind) +
                    " AS entries WHERE " + number + " < ?4";
  if (!query.id_prefix.empty()) sql += " AND id >= ?1 AND id < ?1 || '\U0010FFFF'";
  if (!query.cluster.empty()) sql += " AND cluster = ?2";
  if (query.older_than) sql += " AND at_ms < ?3";
  if (query.open) sql += *query.open ? " AND ended_as IS NULL" : " AND ended_as IS NOT NULL";
  if (!query.ended_as.empty()) {
    sql += " AND ended_as IN (";
    for (const rollout::Phase phase : query.ended_as) {
      sql += std::to_string(static_cast<int>(store::ToProto(phase))) + ",";
    }
    sql.back() = ')';
  }
  if (query.newest_per_cluster) {
    sql += " AND number IN (SELECT max(number) FROM rollouts GROUP BY cluster)";
  }
  return sql + " ORDER BY " + number + " DESC LIMIT ?5";
}

// Returns whether the entry was deleted. Throws as Use does.
bool DeleteEntry(Database& db, EntryKind kind, const std::string& id) {
  const auto run = [&db](const std::string& sql, const auto& key) {
    Statement statement(db, sql);
    return Use(statement, key).Run() > 0;
  };
  const auto delete_plan = [&run](const std::string& plan) {
    return run(
        "DELETE FROM plans WHERE id = ?1 AND NOT EXISTS "
        "(SELECT 1 FROM rollouts WHERE plan = ?1)",
        plan);
  };
  if (kind == EntryKind::kUnstartedPlan) return delete_plan(id);
  const bool is_rollout = kind == EntryKind::kRollout;
  const std::string owner = is_rollout ? "rollout" : "campaign";
  Statement find(
      db, "SELECT number FROM " + owner +
              "s WHERE id = ?1 AND ended_as IS NOT NULL AND number <> coalesce((SELECT " + owner +
              " FROM records ORDER BY sequence DESC LIMIT 1), 0)");
  int64_t number = 0;
  if (Use row(find, id); row.Next()) number = row.Int(0);
  if (number == 0) return false;
  run("DELETE FROM records WHERE " + owner + " = ?1", number);
  if (is_rollout) run("DELETE FROM rollout_checks WHERE rollout = ?1", number);
  run("DELETE FROM " + owner + "s WHERE number = ?1", number);
  // A rollout has the ID of its plan.
  if (is_rollout) delete_plan(id);
  return true;
}

}  // namespace

StatusOr<std::vector<Entry>> SqlStore::FindEntries(const EntryQuery& query) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::vector<Entry>> {
    Statement statement(*database_, EntrySql(query));
    Use rows(statement, query.id_prefix, query.cluster,
             ToUnixMillis(query.older_than.value_or(Time())), query.below_number,
             std::min<uint64_t>(query.limit, INT32_MAX));
    std::vector<Entry> entries;
    while (rows.Next()) {
      entries.push_back({rows.Int(0), rows.Text(1), rows.Text(2), rows.IsNull(3)});
    }
    return entries;
  });
}

StatusOr<size_t> SqlStore::RemoveEntries(EntryKind kind, const std::vector<std::string>& ids) {
  const std::lock_guard<std::mutex> lock(mutex_);
  size_t removed = 0;
  DROVER_RETURN_IF_ERROR(database_->InTransaction([&]() -> Status {
    for (const std::string& id : ids) {
      if (!DeleteEntry(*database_, kind, id)) continue;
      plans_.erase(PlanId(id));
      ++removed;
    }
    return OkStatus();
  }));
  return removed;
}

}  // namespace drover::store
