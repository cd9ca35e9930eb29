#include "controller/opensearch/documents/bulk_writer.h"

#include <absl/strings/str_cat.h>
#include <algorithm>
#include <deque>
#include <numeric>
#include <span>

#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

// A write waits a minute for its shard or its index.
constexpr Millis kBulkTimeout{75'000};
constexpr Millis kFirstBackoff{500}, kLongestBackoff{64'000};
constexpr char kBulkPath[] = "/_bulk?pipeline=_none&wait_for_active_shards=1&filter_path=";
constexpr size_t kBulkBytes = size_t{8} << 20;
constexpr int64_t kTooLarge = 413, kTooMany = 429, kNoAnswer = 503;

// If the request fails as a whole and may succeed otherwise, each action has its status.
StatusOr<std::vector<WriteResult>> SendOneBulk(RestClient& client, std::string lines,
                                               size_t count) {
  const RestRequest request{
      .method = "POST",
      .path = std::string(kBulkPath) +
              "error,items.*.status,"
              "items.*._index,items.*.result,items.*.error.type,items.*.error.shard",
      .body = std::move(lines),
      .timeout = kBulkTimeout};
  const StatusOr<RestAnswer> sent = client.CallOnce(request, {});
  if (sent.ok() && sent->status == kTooLarge)
    return std::vector(count, WriteResult{.status = kTooLarge, .error = "413 (request too large)"});
  const StatusOr<nlohmann::json> answer = sent.ok() ? SuccessJson(request, *sent) : sent.status();
  if (answer.status().code() == StatusCode::kUnavailable)
    return std::vector(count, WriteResult{.status = kNoAnswer, .error = "429, or no answer"});
  DROVER_RETURN_IF_ERROR(answer.status());
  std::vector<WriteResult> results;
  for (const nlohmann::json& item : At(*answer, {"items"})) {
    const nlohmann::json& one = item.front();
    results.push_back({Integer(At(one, {"status"})), Text(At(one, {"_index"})),
                       Text(At(one, {"result"})), Text(At(one, {"error", "type"})),
                       Unsigned(At(one, {"error", "shard"}))});
  }
  if (results.size() == count) return results;
  return Unavailable("the cluster has not answered each item of a bulk request");
}

}  // namespace

std::string BulkAction(const char* type, const nlohmann::json& target, const std::string& source) {
  std::string lines = Dump({{type, target}}) + "\n";
  if (!source.empty()) lines.append(source).push_back('\n');
  return lines;
}

// Without a JSON object, because a copy calls this for every document.
std::string VersionedAction(const std::string& index, const StoredDocument& document) {
  return absl::StrCat(R"({"index":{"_id":)", Dump(document.id), R"(,"_index":)", Dump(index),
                      document.routing ? R"(,"routing":)" + Dump(*document.routing) : "",
                      R"(,"version":)", document.version, R"(,"version_type":"external_gte"}})",
                      "\n", document.source, "\n");
}

bool TryVersionedWrites(RestClient& client, const std::string& index, const Documents& documents) {
  RestRequest request{
      .method = "POST", .path = std::string(kBulkPath) + "errors", .timeout = kBulkTimeout};
  for (const StoredDocument& one : documents) {
    if (request.body.size() + one.source.size() > kBulkBytes) return false;
    request.body += VersionedAction(index, one);
  }
  const StatusOr<RestAnswer> sent = client.CallOnce(request, {});
  return sent.ok() && sent->status == 200 && At(ParseJson(sent->body), {"errors"}) == false;
}

StatusOr<std::vector<WriteResult>> WriteInBulk(RestClient& client,
                                               const std::vector<std::string>& actions,
                                               const BeforeBulk& before) {
  std::vector<WriteResult> results(actions.size());
  std::deque<size_t> open(actions.size());
  std::iota(open.begin(), open.end(), 0);
  size_t most_bytes = kBulkBytes;
  for (Millis delay{}; !open.empty();) {
    if (delay > kLongestBackoff && actions[open[0]].size() > kBulkBytes) {
      // It was sent alone, and may be too large for the heap.
      open.pop_front();
      delay = Millis(0);
      continue;
    }
    delay = std::min(delay, kLongestBackoff);
    if (const Status waited = before(delay); !waited.ok()) {
      const std::string& error = results[open[0]].error;
      return MakeStatus(waited.code(),
                        Message(waited) + (error.empty() ? "" : ": writes get " + error));
    }
    std::vector<size_t> batch;
    std::string lines;
    for (; !open.empty() && (batch.empty() || lines.size() + actions[open[0]].size() <= most_bytes);
         open.pop_front()) {
      lines += actions[batch.emplace_back(open[0])];
    }
    const size_t bytes = lines.size();
    DROVER_ASSIGN_OR_RETURN(auto answered, SendOneBulk(client, std::move(lines), batch.size()));
    const bool must_split = answered[0].status == kTooLarge && batch.size() > 1;
    if (must_split) most_bytes = bytes / 2;
    bool must_wait = false;
    for (size_t i = batch.size(); i-- > 0;) {
      const bool is_busy = answered[i].status == kTooMany || answered[i].status > 500;
      if (is_busy || must_split) open.push_front(batch[i]);
      must_wait = must_wait || is_busy;
      results[batch[i]] = std::move(answered[i]);
    }
    delay = must_wait ? std::max(2 * delay, kFirstBackoff) : Millis(0);
  }
  return results;
}

}  // namespace drover::opensearch
