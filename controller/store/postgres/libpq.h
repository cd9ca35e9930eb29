// libpq, loaded on first use, so that a controller on SQLite runs without it.
#ifndef DROVER_CONTROLLER_STORE_POSTGRES_LIBPQ_H_
#define DROVER_CONTROLLER_STORE_POSTGRES_LIBPQ_H_

#include <libpq-fe.h>

#include "common/base/status.h"

namespace drover::store {

// clang-format off
#define DROVER_LIBPQ_FUNCTIONS(F) \
  F(PQclear) F(PQcmdTuples) F(PQconnectdbParams) F(PQconnectionNeedsPassword) F(PQconninfoFree) \
  F(PQconninfoParse) F(PQconsumeInput) F(PQenterPipelineMode) F(PQerrorMessage) F(PQfinish) \
  F(PQflush) F(PQgetResult) F(PQgetisnull) F(PQgetlength) F(PQgetvalue) F(PQisBusy) F(PQntuples) \
  F(PQpipelineSync) F(PQresultErrorField) F(PQresultStatus) F(PQsendQueryParams) \
  F(PQsetNoticeProcessor) F(PQsetnonblocking) F(PQsocket) F(PQstatus)
// clang-format on

struct Libpq {
// NOLINTNEXTLINE(bugprone-macro-parentheses): declares a member
#define DROVER_LIBPQ_MEMBER(name) decltype(&::name) name = nullptr;
  DROVER_LIBPQ_FUNCTIONS(DROVER_LIBPQ_MEMBER)
#undef DROVER_LIBPQ_MEMBER
};

// Thread safe. FAILED_PRECONDITION, naming the package, if libpq is missing or older than 14.
StatusOr<const Libpq*> LoadLibpq();

}  // namespace drover::store

#endif  // DROVER_CONTROLLER_STORE_POSTGRES_LIBPQ_H_
