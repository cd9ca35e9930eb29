#include "common/base/words.h"
#include "controller/store/sql_store.h"

namespace drover::store {

SqlStore::ClusterStatements::ClusterStatements(Database& db)
    : put(db,
          "INSERT INTO clusters (name, file, applied_at_ms) VALUES (?1, ?2, ?3) "
          "ON CONFLICT (name) DO UPDATE SET file = ?2, applied_at_ms = ?3"),
      get(db, "SELECT name, file, applied_at_ms FROM clusters WHERE name = ?1"),
      remove(db, "DELETE FROM clusters WHERE name = ?1"),
      list(db, "SELECT name, file, applied_at_ms FROM clusters ORDER BY name") {}

Status SqlStore::PutCluster(const ClusterRecord& cluster) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    Use(clusters_.put, cluster.name, cluster.file, ToUnixMillis(cluster.applied_at)).Later();
    return OkStatus();
  });
}

Status SqlStore::NoSuchCluster(const std::string& name) {
  std::vector<std::string> names;
  Use rows(clusters_.list);
  while (rows.Next()) names.push_back(rows.Text(0));
  return NotFound(
      "there is no cluster " + name + "; " +
      (names.empty()
           ? "none is registered yet: drover host add USER@HOST, or drover cluster apply FILE"
           : WhatExists(names, name)));
}

StatusOr<ClusterRecord> SqlStore::GetCluster(const std::string& name) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<ClusterRecord> {
    Use row(clusters_.get, name);
    if (row.Next()) return ClusterRecord{row.Text(0), row.Text(1), FromUnixMillis(row.Int(2))};
    return NoSuchCluster(name);
  });
}

Status SqlStore::RemoveCluster(const std::string& name) {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->InTransaction([&]() -> Status {
    bool known = false;
    {
      Use row(clusters_.get, name);
      known = row.Next();
    }
    if (!known) return NoSuchCluster(name);
    Use(clusters_.remove, name).Later();
    return OkStatus();
  });
}

StatusOr<std::vector<ClusterRecord>> SqlStore::ListClusters() {
  const std::lock_guard<std::mutex> lock(mutex_);
  return database_->Run([&]() -> StatusOr<std::vector<ClusterRecord>> {
    Use rows(clusters_.list);
    std::vector<ClusterRecord> clusters;
    while (rows.Next()) {
      clusters.push_back({rows.Text(0), rows.Text(1), FromUnixMillis(rows.Int(2))});
    }
    return clusters;
  });
}

}  // namespace drover::store
