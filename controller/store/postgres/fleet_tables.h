// Creates and checks a fleet's PostgreSQL database, including the tables that SQLite does not have.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_FLEET_TABLES_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_FLEET_TABLES_H_

#include <functional>
#include <memory>

#include "common/base/status.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/postgres_database.h"

namespace drover::store {

// Like PostgresDatabase::Connect, with errors that name the database, and a check of the server's
// settings.
StatusOr<std::unique_ptr<PostgresDatabase>> ConnectToFleet(const PostgresOptions& options);

// Like CreatePostgresFleet, with the schema `version`. `fill` runs in the transaction and may throw
// as Use does.
Status CreateFleetTables(const PostgresOptions& options, const CertificateAuthority& ca,
                         int version, const std::function<Status(Database&)>& fill);

// Fails unless the database holds a fleet, this program knows its schema, and the fleet key fits.
StatusOr<CertificateAuthority> ReadFleetCa(const PostgresOptions& options, Database& database);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_FLEET_TABLES_H_
