// Copies all rows between a SQLite and a PostgreSQL database of the same schema version. The tables
// and their columns are read from the SQLite one, so a schema step needs no change here.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_COPY_TABLES_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_COPY_TABLES_H_

#include "controller/store/database.h"

namespace drover::store {

// Both replace the rows of the target, and skip a backup's table side_files. Both databases must be
// in a transaction, except for a SQLite source. They throw as Use does.
void CopyToPostgres(Database& sqlite, Database& postgres);
void CopyFromPostgres(Database& postgres, Database& sqlite);

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_COPY_TABLES_H_
