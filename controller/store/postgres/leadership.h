// The statements that read and change the row that says which controller leads.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_LEADERSHIP_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_LEADERSHIP_H_

#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "controller/store/postgres/lease_rules.h"
#include "controller/store/postgres/postgres_database.h"

namespace drover::store {

StatusOr<Leadership> ReadLeadership(PostgresDatabase& database);

// Replaces the row if it is still `seen`, and returns whether it was. Like ClaimTurn, it fails with
// UNAVAILABLE if the row stays locked for `patience`, after it has ended a session that holds the
// lock while it waits for its client.
StatusOr<bool> TakeLeadership(PostgresDatabase& database, const Leadership& seen,
                              const Leadership& next, Millis patience);

// Sets the turn if the term is still that of `next`, and returns the row. Afterwards no transaction
// of an earlier connection can commit. Reading alone would not ensure that, because such a
// transaction may not have reached the server yet.
StatusOr<Leadership> ClaimTurn(PostgresDatabase& database, const Leadership& next, Millis patience);

// The first statement of every transaction of the leader. If the row is not `confirmed`, it fails
// with kFenceSqlstate. Matching no row would not do: the rest of the pipeline has been sent by
// then.
PostgresCommand FenceCommand(const Leadership& confirmed, const Leadership& next);
inline constexpr char kFenceSqlstate[] = "22012";  // division by zero

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_LEADERSHIP_H_
