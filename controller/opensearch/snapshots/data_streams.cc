#include "controller/opensearch/snapshots/data_streams.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>

#include "common/base/words.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/restore_calls.h"
#include "controller/rollout/planning/snapshots/restore.h"

namespace drover::opensearch {
namespace {

// Each has a shard, and a node takes 1,000 by default.
constexpr uint64_t kMostPlaceholders = 500;
constexpr size_t kGenerationDigits = 6;
constexpr Millis kPlaceholderTimeout{60'000};

bool MessageHas(const Status& status, const std::string& part) {
  return Message(status).find(part) != std::string::npos;
}

// The name in "no such index [NAME]"; empty if the refusal is another one.
std::string IndexNotFound(const Status& refusal) {
  const std::string text = Message(refusal);
  const std::string start = "no such index [";
  const size_t at = text.find(start);
  if (at == std::string::npos) return "";
  const size_t begin = at + start.size();
  return text.substr(begin, text.find(']', begin) - begin);
}

// The Security plugin looks a stream's name up among the indexes and fails. It accepts a pattern,
// if the request also names an index. A later pattern overrides an earlier one, and a prefix is
// sorted first.
std::string PatternsOf(const rollout::SnapshotView& snapshot, const std::set<std::string>& wanted) {
  std::vector<std::string> patterns;
  for (const std::string& stream :
       std::set(snapshot.data_streams.begin(), snapshot.data_streams.end())) {
    if (wanted.contains(stream)) {
      patterns.push_back(stream + "*");
    } else if (!patterns.empty()) {
      patterns.push_back("-" + stream + "*");
    }
  }
  const auto backing = rollout::BackingIndices(*wanted.begin(), snapshot.indices);
  if (!backing.empty()) patterns.push_back(backing.front());
  return Joined(patterns, ",");
}

std::string BackingIndexName(const std::string& stream, uint64_t generation) {
  std::string digits = std::to_string(generation);
  digits.insert(0, kGenerationDigits - std::min(kGenerationDigits, digits.size()), '0');
  return ".ds-" + stream + "-" + digits;
}

// It refuses writes, so its deletion loses none.
Status CreatePlaceholder(RestClient& client, const std::string& stream, uint64_t generation) {
  const nlohmann::json settings = {{"index.number_of_shards", 1},
                                   {"index.number_of_replicas", 0},
                                   {"index.hidden", true},
                                   {"index.blocks.write", true},
                                   {rollout::kPlaceholderSetting, stream}};
  const Status status = AskJson(client, {.method = "PUT",
                                         .path = "/" + Escape(BackingIndexName(stream, generation)),
                                         .body = Dump({{"settings", settings}}),
                                         .timeout = kPlaceholderTimeout})
                            .status();
  return MessageHas(status, "resource_already_exists_exception") ? OkStatus() : status;
}

// A write index cannot be deleted. Its successor gets the mappings of the stream's template.
Status RemovePlaceholder(RestClient& client, const std::string& index, const std::string& stream,
                         bool is_write_index) {
  if (is_write_index) {
    DROVER_RETURN_IF_ERROR(AskJson(client, {.method = "POST",
                                            .path = "/" + Escape(stream) + "/_rollover",
                                            .timeout = kPlaceholderTimeout,
                                            .repeatable = false})
                               .status());
  }
  const Status deleted =
      AskJson(client,
              {.method = "DELETE", .path = "/" + Escape(index), .timeout = kPlaceholderTimeout})
          .status();
  return IndexNotFound(deleted).empty() ? deleted : OkStatus();
}

std::string DescribeLeftPlaceholder(const std::string& index, const std::string& stream,
                                    bool is_write_index, const Status& refusal) {
  const std::string deletion = "DELETE " + index + " (" + Message(refusal) + ")";
  if (!is_write_index) return "an empty placeholder index is left; to remove it: " + deletion;
  return "data stream " + stream + " may refuse writes until it has an index template and you " +
         "send POST " + stream + "/_rollover and " + deletion;
}

}  // namespace

// The cluster adds the saved backing indexes of each stream to the request, and names the first one
// that the snapshot lacks.
StatusOr<std::vector<std::string>> RolledOverStreams(RestClient& client,
                                                     const rollout::SnapshotView& snapshot) {
  std::set<std::string> untried(snapshot.data_streams.begin(), snapshot.data_streams.end());
  std::vector<std::string> rolled_over;
  while (!untried.empty()) {
    Status refusal = SendTrialRestore(client, snapshot.repository, snapshot.name,
                                      {{"indices", PatternsOf(snapshot, untried)},
                                       {"ignore_unavailable", false},
                                       {"include_global_state", false}});
    if (refusal.ok()) break;
    const std::vector<std::string> missing = {IndexNotFound(refusal)};
    const auto stream = std::ranges::find_if(untried, [&missing](const std::string& name) {
      return !rollout::BackingIndices(name, missing).empty();
    });
    if (stream == untried.end()) return refusal;
    rolled_over.push_back(*stream);
    untried.erase(stream);
  }
  std::ranges::sort(rolled_over);
  return rolled_over;
}

// No request shows the saved definition. Its missing generations follow those of the snapshot.
Status RestoreWithPlaceholders(RestClient& client, const std::string& stream,
                               const std::vector<std::string>& backing,
                               const std::function<Status()>& restore) {
  uint64_t last = 0;
  for (const std::string& index : backing) {
    const nlohmann::json digits = index.substr(index.rfind('-') + 1);
    last = std::max(last, static_cast<uint64_t>(Integer(digits)));
  }
  for (uint64_t added = 1; added <= kMostPlaceholders; ++added) {
    DROVER_RETURN_IF_ERROR(CreatePlaceholder(client, stream, last + added));
    const Status status = restore();
    // RestoreService.updateDataStream has not found one of them, and has changed nothing.
    if (!MessageHas(status, "null_pointer_exception")) return status;
  }
  return FailedPrecondition("it rolled over more than " + std::to_string(kMostPlaceholders) +
                            " times during the snapshot");
}

StatusOr<std::vector<std::string>> RemovePlaceholders(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json state,
      AskJson(client, {.path = std::string("/_cluster/state/metadata?filter_path="
                                           "metadata.data_stream,metadata.indices.*.settings.") +
                               rollout::kPlaceholderSetting,
                       .timeout = kPlaceholderTimeout}));
  std::vector<std::string> sentences;
  for (const auto& [index, metadata] : At(state, {"metadata", "indices"}).items()) {
    const std::string stream = Text(At(
        metadata, {"settings", "index", "routing", "allocation", "exclude", "drover_placeholder"}));
    if (stream.empty()) continue;
    const nlohmann::json& backing =
        At(state, {"metadata", "data_stream", "data_stream", stream.c_str(), "indices"});
    const bool is_write_index =
        backing.is_array() && !backing.empty() && Text(At(backing.back(), {"index_name"})) == index;
    Status status = RemovePlaceholder(client, index, stream, is_write_index);
    if (status.code() == StatusCode::kUnavailable) return status;
    if (!status.ok())
      sentences.push_back(DescribeLeftPlaceholder(index, stream, is_write_index, status));
  }
  return sentences;
}

}  // namespace drover::opensearch
