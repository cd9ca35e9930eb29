#include "controller/opensearch/snapshots/write_aliases.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "controller/opensearch/contents.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr Millis kAliasTimeout{60'000};
// The cluster manager reads both times from a cached clock.
constexpr Millis kClockTolerance{1'000};

// Alias → the last index that it has rolled over from since `since`.
std::map<std::string, std::string> RolloversSince(const json& state, Time since) {
  std::map<std::string, Time> latest;
  std::map<std::string, std::string> indexes;
  for (const auto& [index, metadata] : At(state, {"metadata", "indices"}).items()) {
    for (const auto& [alias, info] : At(metadata, {"rollover_info"}).items()) {
      const Time at{Millis(Integer(At(info, {"time"})))};
      const bool is_data_stream = index.starts_with(".ds-" + alias + "-");
      if (is_data_stream || at < std::max(since, latest[alias])) continue;
      latest[alias] = at;
      indexes[alias] = index;
    }
  }
  return indexes;
}

// The index may be read-only, or due for deletion, so it does not stay the write index.
Status RepeatRollover(RestClient& client, const std::string& alias, const std::string& index,
                      json entry) {
  if (entry.is_object()) entry["is_write_index"] = true;
  entry["index"] = index;
  entry["alias"] = alias;
  const json action = {{"add", std::move(entry)}};
  DROVER_RETURN_IF_ERROR(AskJson(client, {.method = "POST",
                                          .path = "/_aliases",
                                          .body = Dump({{"actions", json::array({action})}}),
                                          .timeout = kAliasTimeout})
                             .status());
  return AskJson(client, {.method = "POST",
                          .path = "/" + Escape(alias) + "/_rollover",
                          .timeout = kAliasTimeout,
                          .repeatable = false})
      .status();
}

std::string DescribeFailedRollover(const std::string& alias, const std::string& index,
                                   const Status& refusal) {
  return "alias " + alias + " rolled over from " + index +
         " during the snapshot, and needs a new write index: " + Message(refusal);
}

}  // namespace

StatusOr<std::vector<std::string>> RestoreWriteAliases(RestClient& client, Time snapshot_start) {
  DROVER_ASSIGN_OR_RETURN(const json state,
                          AskJson(client, {.path = "/_cluster/state/metadata?filter_path="
                                                   "metadata.indices.*.rollover_info.**.time",
                                           .timeout = kAliasTimeout}));
  std::vector<std::string> sentences;
  for (const auto& [alias, index] : RolloversSince(state, snapshot_start - kClockTolerance)) {
    constexpr long kNotFound = 404;
    const RestRequest request{.path = "/_alias/" + Escape(alias) + "?expand_wildcards=all"};
    DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client.Call(request));
    DROVER_ASSIGN_OR_RETURN(const json holders, SuccessJson(request, answer, kNotFound));
    if (!WriteIndexesOfAliases(holders)[alias].empty()) continue;
    Status status = RepeatRollover(client, alias, index,
                                   At(holders, {index.c_str(), "aliases", alias.c_str()}));
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok()) sentences.push_back(DescribeFailedRollover(alias, index, status));
  }
  return sentences;
}

}  // namespace drover::opensearch
