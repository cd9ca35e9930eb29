#include "controller/store/postgres/connection.h"

#include <poll.h>

#include <array>
#include <charconv>
#include <utility>

#include "common/base/words.h"
#include "controller/store/postgres/settings.h"

namespace drover::store {
namespace {

constexpr Oid kByteaOid = 17;
constexpr Oid kBigintOid = 20;
constexpr Oid kTextOid = 25;
constexpr int kBinaryFormat = 1;
// TLS can hold input that poll does not report, so waits are short and libpq is asked after each.
constexpr Millis kPollSlice{50};

std::string OnOneLine(const char* text) {
  return Joined(SplitList(text == nullptr ? "" : text, " \t\r\n"), " ");
}

}  // namespace

PostgresValue PostgresValue::Int(int64_t value) {
  std::string data;
  for (int shift = 56; shift >= 0; shift -= 8) data.push_back(static_cast<char>(value >> shift));
  return {kBigintOid, std::move(data)};
}

PostgresValue PostgresValue::Text(std::string text) { return {kTextOid, std::move(text)}; }

PostgresValue PostgresValue::Bytes(std::string data) { return {kByteaOid, std::move(data)}; }

int PostgresRows::Changed() const {
  const std::string_view text = pq_->PQcmdTuples(result_.get());
  int count = 0;
  std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

bool PostgresRows::IsNull(int row, int column) const {
  return pq_->PQgetisnull(result_.get(), row, column) != 0;
}

// Big-endian, of any width.
int64_t PostgresRows::Int(int row, int column) const {
  const std::string_view bytes = Bytes(row, column);
  uint64_t value = !bytes.empty() && (bytes.front() & 0x80) != 0 ? ~uint64_t{0} : 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return static_cast<int64_t>(value);
}

std::string_view PostgresRows::Bytes(int row, int column) const {
  return {pq_->PQgetvalue(result_.get(), row, column),
          static_cast<size_t>(pq_->PQgetlength(result_.get(), row, column))};
}

StatusOr<std::unique_ptr<PostgresConnection>> PostgresConnection::Open(
    const PostgresOptions& options) {
  DROVER_RETURN_IF_ERROR(CheckPostgresUrl(options.url));
  DROVER_ASSIGN_OR_RETURN(const Libpq* const pq, LoadLibpq());
  std::string password;
  if (!options.password_file.empty()) {
    DROVER_ASSIGN_OR_RETURN(password,
                            ReadSecretFile("database.password_file", options.password_file));
  }
  // The URL overrides the keys before it.
  const std::array<const char*, 7> keys = {
      "connect_timeout", "application_name", "dbname", "target_session_attrs",
      "client_encoding", "password",         nullptr};
  const std::array<const char*, 7> values = {
      "2",    "drover-controller", options.url.c_str(), "read-write", "UTF8", password.c_str(),
      nullptr};
  PGconn* const raw = pq->PQconnectdbParams(keys.data(), values.data(), 1);
  std::unique_ptr<PostgresConnection> connection(new PostgresConnection(*pq, raw));
  if (pq->PQstatus(raw) != CONNECTION_OK || pq->PQsetnonblocking(raw, 1) != 0 ||
      pq->PQenterPipelineMode(raw) != 1) {
    const std::string reason = connection->LibpqError();
    // libpq has no SQLSTATE for a failed connection.
    if (pq->PQconnectionNeedsPassword(raw) != 0 ||
        reason.find("authentication failed") != std::string::npos) {
      return Unauthenticated(reason +
                             "; check the user in database.url, and database.password_file");
    }
    return Unavailable(reason);
  }
  pq->PQsetNoticeProcessor(
      raw, [](void*, const char*) {}, nullptr);
  return connection;
}

std::string PostgresConnection::LibpqError() const {
  const std::string reason = OnOneLine(pq_.PQerrorMessage(connection_));
  return reason.empty() ? "the connection was lost" : reason;
}

Status PostgresConnection::Break(const std::string& reason) {
  broken_ = true;
  return Unavailable(reason);
}

bool PostgresConnection::Send(const PostgresCommand& command) {
  std::vector<Oid> types;
  std::vector<const char*> values;
  std::vector<int> lengths;
  for (const PostgresValue& parameter : command.parameters) {
    types.push_back(parameter.type);
    values.push_back(parameter.bytes ? parameter.bytes->data() : nullptr);
    lengths.push_back(parameter.bytes ? static_cast<int>(parameter.bytes->size()) : 0);
  }
  const std::vector<int> formats(types.size(), kBinaryFormat);
  return pq_.PQsendQueryParams(connection_, command.sql.c_str(), static_cast<int>(types.size()),
                               types.data(), values.data(), lengths.data(), formats.data(),
                               kBinaryFormat) == 1;
}

Status PostgresConnection::AwaitResult(Millis timeout) {
  for (Millis silent{0}; silent < timeout;) {
    const int unsent = pq_.PQflush(connection_);
    if (unsent < 0) return Break(LibpqError());
    if (pq_.PQisBusy(connection_) == 0) return OkStatus();
    pollfd socket{pq_.PQsocket(connection_),
                  static_cast<short>(unsent > 0 ? POLLIN | POLLOUT : POLLIN), 0};
    const bool ready = ::poll(&socket, 1, static_cast<int>(kPollSlice.count())) > 0;
    silent = ready ? Millis(0) : silent + kPollSlice;
    if (pq_.PQconsumeInput(connection_) == 0) return Break(LibpqError());
  }
  return Break("no answer within " + FormatDuration(timeout));
}

Status PostgresConnection::ServerError(const PGresult* result) {
  const auto field = [&](int code) { return OnOneLine(pq_.PQresultErrorField(result, code)); };
  sqlstate_ = field(PG_DIAG_SQLSTATE);
  const std::string message = field(PG_DIAG_MESSAGE_PRIMARY);
  if (sqlstate_.empty()) return Break(LibpqError());
  // 25006: the server has become a replica.
  if (field(PG_DIAG_SEVERITY_NONLOCALIZED) != "ERROR" || sqlstate_ == "25006")
    return Break(message);
  const std::string error_class = sqlstate_.substr(0, 2);
  if (error_class == "53") return MakeStatus(StatusCode::kResourceExhausted, message);
  if (error_class == "22") return InvalidArgument(message);
  if (sqlstate_ == "42501") return PermissionDenied(message + "; the user must own the database");
  const bool passes = error_class == "40" || error_class == "55" || error_class == "57";
  return passes ? Unavailable(message) : Internal(message);
}

StatusOr<PostgresRows> PostgresConnection::Exchange(const std::vector<PostgresCommand>& commands,
                                                    Millis timeout) {
  sqlstate_.clear();
  for (const PostgresCommand& command : commands) {
    if (!Send(command)) return Break(LibpqError());
  }
  if (pq_.PQpipelineSync(connection_) != 1) return Break(LibpqError());
  StatusOr<PostgresRows> answer = Internal("an exchange without commands");
  // A null follows the result of each command.
  for (size_t ended = 0; ended <= commands.size();) {
    DROVER_RETURN_IF_ERROR(AwaitResult(timeout));
    PGresult* const result = pq_.PQgetResult(connection_);
    if (result == nullptr) {
      ++ended;
      continue;
    }
    PostgresRows rows(pq_, result);
    const ExecStatusType status = pq_.PQresultStatus(result);
    if (status == PGRES_PIPELINE_SYNC) return answer;
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) {
      answer = std::move(rows);
    } else if (status != PGRES_PIPELINE_ABORTED) {
      answer = ServerError(result);
      if (broken_) return answer;
    }
  }
  return Break(LibpqError());
}

}  // namespace drover::store
