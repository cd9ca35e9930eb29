// The tables, as numbered steps that are applied once each.
#ifndef DROVER_CONTROLLER_STORE_SCHEMA_H_
#define DROVER_CONTROLLER_STORE_SCHEMA_H_

#include "common/base/status.h"
#include "controller/store/database.h"

namespace drover::store {

// The version that this program writes: the number of steps it knows.
int SchemaVersion();

// The number of steps that the database has. FAILED_PRECONDITION where it has more than this
// program knows, or is not one of Drover's.
StatusOr<int> KnownSchemaOf(Database* database);

// Applies one step in the caller's transaction. Throws as Use does.
void ApplySchemaStep(Database* database, int version);

// Applies the steps that are missing, each in a transaction of its own. Fails as KnownSchemaOf
// does.
Status BringUpToDate(Database* database);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_SCHEMA_H_
