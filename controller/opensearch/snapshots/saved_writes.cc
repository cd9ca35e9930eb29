#include "controller/opensearch/snapshots/saved_writes.h"

#include <fnmatch.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/documents/page_reader.h"
#include "controller/opensearch/http/rest_client.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/settings_calls.h"
#include "controller/rollout/planning/snapshots/write_hold.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

// A write waits a minute for its shard or its index.
constexpr Millis kWriteTimeout{75'000};
// A throttled request notices its timeout only at its next attempt, up to half a minute later.
constexpr Millis kLongestHeldRequest{120'000};
constexpr int kSavedPageSize = 200;
constexpr int kMostSavingPasses = 5;
constexpr long kIndexNotFound = 404;

StatusOr<json> SendJson(RestClient& client, const std::string& method, const std::string& path,
                        const json& body = {}) {
  return AskJson(client, {.method = method,
                          .path = path,
                          .body = body.is_null() ? "" : Dump(body),
                          .timeout = kWriteTimeout});
}

// Returns how many documents it has passed to `take`.
StatusOr<uint64_t> ForEachPage(RestClient& client, const std::string& index,
                               const std::function<Status(const json& hits)>& take) {
  DROVER_RETURN_IF_ERROR(SendJson(client, "POST", "/" + Escape(index) + "/_refresh").status());
  const auto send = [&client](const auto& method, const auto& path, const auto& body) {
    return AskJson(client, {method, path, body, kWriteTimeout});
  };
  PageReader reader(send, index, "", {{"size", kSavedPageSize}});
  for (uint64_t count = 0;;) {
    DROVER_ASSIGN_OR_RETURN(const json hits, reader.Next());
    if (hits.empty()) return count;
    DROVER_RETURN_IF_ERROR(take(hits));
    count += hits.size();
  }
}

// The rollout repeats the whole step, so this does not wait.
StatusOr<std::vector<WriteResult>> SendBulk(RestClient& client,
                                            const std::vector<std::string>& actions) {
  return WriteInBulk(client, actions, [](Millis delay) {
    return delay == Millis(0) ? OkStatus() : Unavailable("the cluster takes no writes now");
  });
}

Status CreateSavedWritesIndex(RestClient& client, const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(
      const json there,
      SendJson(client, "GET", "/" + Escape(index) + "/_settings?ignore_unavailable=true"));
  if (!there.empty()) return OkStatus();
  const json body = {{"settings",
                      {{"index.hidden", true},
                       {"index.number_of_shards", 1},
                       {"index.auto_expand_replicas", "0-1"}}},
                     {"mappings", {{"enabled", false}}}};
  return WithIndexCreation(
      client, [&] { return SendJson(client, "PUT", "/" + Escape(index), body).status(); });
}

// Blocks the index with the one block that shippers retry, and returns its operations so far.
// OpenSearch lifts that block at its next check of the disks.
StatusOr<std::vector<json>> BlockAndCount(RestClient& client, const std::string& index) {
  const std::string path = "/" + Escape(index);
  DROVER_RETURN_IF_ERROR(
      SendJson(client, "PUT", path + "/_settings", {{"index.blocks.read_only_allow_delete", true}})
          .status());
  DROVER_ASSIGN_OR_RETURN(const json stats,
                          SendJson(client, "GET", path + "/_stats/docs?level=shards"));
  std::vector<json> sequence_numbers;
  for (const json& copies : At(stats, {"indices", index.c_str(), "shards"})) {
    for (const json& copy : copies) {
      if (Truth(At(copy, {"routing", "primary"})))
        sequence_numbers.push_back(At(copy, {"seq_no", "max_seq_no"}));
    }
  }
  return sequence_numbers;
}

// `described` is the index as GET /INDEX has it.
Status SavePage(RestClient& client, const std::string& saved, const json& described,
                const json& hits) {
  const std::string stream = Text(At(described, {"data_stream"}));
  std::vector<std::string> lines;
  std::string write_alias;
  for (const auto& [name, alias] : At(described, {"aliases"}).items()) {
    if (Truth(At(alias, {"is_write_index"}))) write_alias = name;
  }
  for (const json& hit : hits) {
    if (!hit.contains("_source")) return FailedPrecondition("it stores no _source");
    json target = {{"_index", stream.empty() ? At(hit, {"_index"}) : json(stream)},
                   {"_id", At(hit, {"_id"})}};
    if (hit.contains("_routing")) target["routing"] = hit["_routing"];
    // The document's own ID can have the longest length that is allowed.
    const std::string id = std::to_string(std::hash<std::string>()(Dump(target))) + "-" +
                           Text(At(hit, {"_id"})).substr(0, 100);
    lines.push_back(BulkAction(
        "index", {{"_index", saved}, {"_id", id}},
        Dump({{"target", target}, {"write_alias", write_alias}, {"document", hit["_source"]}})));
  }
  DROVER_ASSIGN_OR_RETURN(const auto results, SendBulk(client, lines));
  for (const WriteResult& result : results) {
    if (!result.IsDone()) return FailedPrecondition(result.error);
  }
  return OkStatus();
}

// On success the index is blocked, and nothing was written to it since it was read.
Status SaveIndex(RestClient& client, const std::string& saved, const std::string& index,
                 const json& described) {
  DROVER_ASSIGN_OR_RETURN(std::vector<json> before, BlockAndCount(client, index));
  for (int pass = 0; pass < kMostSavingPasses; ++pass) {
    DROVER_RETURN_IF_ERROR(ForEachPage(client, index, [&](const json& hits) {
                             return SavePage(client, saved, described, hits);
                           }).status());
    DROVER_ASSIGN_OR_RETURN(std::vector<json> after, BlockAndCount(client, index));
    if (after == before) return OkStatus();
    before = std::move(after);
  }
  return Unavailable("clients keep writing to index " + index + " although it is blocked");
}

Status DescribeUnsaved(RestClient& client, const std::string& index, const Status& status) {
  if (status.code() != StatusCode::kFailedPrecondition) return status;
  DROVER_ASSIGN_OR_RETURN(const json count,
                          SendJson(client, "GET", "/" + Escape(index) + "/_count"));
  return FailedPrecondition("index " + index +
                            " was created in the new cluster and is in the way of the restore, but "
                            "Drover cannot save its documents (" +
                            Message(status) +
                            "). The rollback continues if you delete it, which loses " +
                            Text(At(count, {"count"})) + " acknowledged documents");
}

// Counts what the cluster rejects while the saved documents are written back.
class SavedWriter {
 public:
  SavedWriter(RestClient& client, const rollout::WriteMarks& marks)
      : client_(client), marks_(marks) {}

  Status WritePage(const json& hits) {
    std::vector<std::string> lines, updates;
    for (const json& hit : hits) {
      DROVER_ASSIGN_OR_RETURN(const json target, TargetOf(At(hit, {"_source"})));
      lines.push_back(BulkAction("create", target, Dump(At(hit, {"_source", "document"}))));
    }
    DROVER_ASSIGN_OR_RETURN(const auto results, SendBulk(client_, lines));
    for (size_t i = 0; i < results.size(); ++i) {
      NoteResult(results[i]);
      if (!results[i].IsConflict()) continue;
      DROVER_ASSIGN_OR_RETURN(const std::string update, UpdateOf(hits[i]["_source"], results[i]));
      if (!update.empty()) updates.push_back(update);
    }
    DROVER_ASSIGN_OR_RETURN(const auto updated, SendBulk(client_, updates));
    for (const WriteResult& result : updated) {
      NoteResult(result);
      if (result.result == "updated") ++merged_;
    }
    return OkStatus();
  }

  [[nodiscard]] uint64_t merged() const { return merged_; }
  [[nodiscard]] uint64_t rejected() const { return rejected_; }
  [[nodiscard]] const std::string& first_reason() const { return first_reason_; }

 private:
  // What a client has written through an alias must be found through the restored one.
  StatusOr<json> TargetOf(const json& saved) {
    json target = At(saved, {"target"});
    const std::string alias = Text(At(saved, {"write_alias"}));
    if (alias.empty()) return target;
    if (!has_alias_.contains(alias)) {
      DROVER_ASSIGN_OR_RETURN(
          const json found,
          SendJson(client_, "GET", "/_cat/aliases/" + Escape(alias) + "?h=alias&format=json"));
      has_alias_[alias] = !found.empty();
    }
    if (has_alias_[alias]) target["_index"] = alias;
    return target;
  }

  void NoteResult(const WriteResult& result) {
    if (result.IsDone() || result.IsConflict()) return;
    if (rejected_++ == 0) first_reason_ = result.error + " of " + result.index;
  }

  // The index has a document of that ID. The snapshot's is merged, because the client may have sent
  // only a part. One at or above the mark may have been written since the restore, and stays.
  StatusOr<std::string> UpdateOf(const json& saved, const WriteResult& conflict) {
    const std::string& index = conflict.index;
    if (index.starts_with(".ds-")) return "";  // a data stream would have refused it too
    json target = At(saved, {"target"});
    target["_index"] = index;
    target.erase("pipeline");
    DROVER_ASSIGN_OR_RETURN(const json found,
                            SendJson(client_, "POST", "/_mget", {{"docs", json::array({target})}}));
    const json& present = At(found, {"docs"}).empty() ? found : found["docs"].front();
    if (present.contains("error")) return Unavailable("index " + index + " cannot be read now");
    if (!Truth(At(present, {"found"})) || At(present, {"_source"}) == At(saved, {"document"}))
      return "";
    const rollout::ShardMark mark = marks_.Of(index, conflict.shard);
    if (Unsigned(At(present, {"_seq_no"})) >= mark.operations) {
      if (rejected_++ == 0) first_reason_ = "a possibly newer document of its ID in " + index;
      return "";
    }
    target["if_seq_no"] = At(present, {"_seq_no"});
    target["if_primary_term"] = At(present, {"_primary_term"});
    return BulkAction("update", target, Dump({{"doc", At(saved, {"document"})}}));
  }

  RestClient& client_;
  const rollout::WriteMarks& marks_;
  std::map<std::string, bool> has_alias_;
  uint64_t merged_ = 0;
  uint64_t rejected_ = 0;
  std::string first_reason_;
};

}  // namespace

Status WithIndexCreation(RestClient& client, const std::function<Status()>& create) {
  const char* const throttle = rollout::kCreateIndexThrottle;
  DROVER_ASSIGN_OR_RETURN(const json settings,
                          SendJson(client, "GET", "/_cluster/settings?flat_settings=true"));
  const std::string held = rollout::WriteHoldValue(throttle);
  if (At(settings, {"transient", throttle}) != held) return create();
  DROVER_RETURN_IF_ERROR(PutSettings(client, {}, {{throttle, std::nullopt}}));
  Status status = create();
  status.Update(PutSettings(client, {}, {{throttle, held}}));
  return status;
}

Status SaveWrites(RestClient& client, const std::string& snapshot,
                  const std::vector<std::string>& indexes) {
  const std::string saved = rollout::SavedWritesIndex(snapshot);
  DROVER_RETURN_IF_ERROR(CreateSavedWritesIndex(client, saved));
  std::set<std::string> unsaved(indexes.begin(), indexes.end());
  while (!unsaved.empty()) {
    const std::string index = *unsaved.begin();
    DROVER_ASSIGN_OR_RETURN(json all, SendJson(client, "GET", "/" + Escape(index)));
    const std::string stream = Text(At(all, {index.c_str(), "data_stream"}));
    if (!stream.empty()) {
      DROVER_ASSIGN_OR_RETURN(all, SendJson(client, "GET", "/" + Escape(stream)));
    } else if (!all.contains(index)) {
      return Unavailable("index " + index + " has been replaced meanwhile");
    }
    for (const auto& [name, described] : all.items()) {
      DROVER_RETURN_IF_ERROR(
          DescribeUnsaved(client, name, SaveIndex(client, saved, name, described)));
      unsaved.erase(name);
    }
    unsaved.erase(index);
    // A second one could delete what a client has created since.
    DROVER_RETURN_IF_ERROR(
        AskJson(client,
                {.method = "DELETE",
                 .path = stream.empty() ? "/" + Escape(index) : "/_data_stream/" + Escape(stream),
                 .timeout = kWriteTimeout,
                 .repeatable = false})
            .status());
  }
  return OkStatus();
}

StatusOr<std::vector<std::string>> IndexesForTemplates(RestClient& client,
                                                       const std::vector<std::string>& indexes) {
  DROVER_ASSIGN_OR_RETURN(
      const json state,
      SendJson(client, "GET",
               "/_cluster/state/metadata?filter_path=metadata.templates.*.index_patterns,metadata."
               "index_template.index_template.*.index_patterns,metadata.indices.*.aliases"));
  const json& metadata = At(state, {"metadata"});
  std::vector<std::string> patterns, matching;
  for (const json* templates :
       {&At(metadata, {"templates"}), &At(metadata, {"index_template", "index_template"})}) {
    for (const json& one : *templates)
      std::ranges::copy(Texts(At(one, {"index_patterns"})), std::back_inserter(patterns));
  }
  for (const std::string& index : indexes) {
    const auto matches = [&index](const std::string& pattern) {
      return fnmatch(pattern.c_str(), index.c_str(), FNM_NOESCAPE) == 0;
    };
    if (!index.starts_with('.') && At(metadata, {"indices", index.c_str(), "aliases"}).empty() &&
        std::ranges::any_of(patterns, matches))
      matching.push_back(index);
  }
  return matching;
}

Status AwaitHeldWrites(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(const json aliases,
                          SendJson(client, "GET", "/_cat/aliases?h=alias&format=json"));
  const auto is_of_clients = [](const json& one) {
    return !Text(At(one, {"alias"})).starts_with('.');
  };
  if (std::none_of(aliases.begin(), aliases.end(), is_of_clients)) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(
      const json held,
      SendJson(client, "GET", "/_tasks?actions=indices:admin/auto_create&group_by=none"));
  const auto until = std::chrono::steady_clock::now() + kLongestHeldRequest;
  for (const json& task : At(held, {"tasks"})) {
    const auto left = std::chrono::ceil<Millis>(until - std::chrono::steady_clock::now());
    if (left <= Millis(0)) break;
    // It answers with an error for a task that has ended without a stored result.
    client
        .Call({.path = "/_tasks/" +
                       Escape(Text(At(task, {"node"})) + ":" + Text(At(task, {"id"}))) +
                       "?wait_for_completion=true&timeout=" + std::to_string(left.count()) + "ms",
               .timeout = left + Millis(5'000),
               .repeatable = false})
        .IgnoreError();
  }
  return OkStatus();
}

StatusOr<std::vector<std::string>> WriteSavedWrites(RestClient& client, const std::string& snapshot,
                                                    const rollout::WriteMarks& marks) {
  const std::string saved = rollout::SavedWritesIndex(snapshot);
  DROVER_ASSIGN_OR_RETURN(const RestAnswer there,
                          client.Call({.path = "/" + Escape(saved) + "/_settings"}));
  if (there.status == kIndexNotFound) return std::vector<std::string>();
  SavedWriter writer(client, marks);
  DROVER_ASSIGN_OR_RETURN(
      const uint64_t count,
      ForEachPage(client, saved, [&writer](const json& hits) { return writer.WritePage(hits); }));
  const std::string what = "documents that clients wrote before the restore: ";
  const std::string merged = writer.merged() == 0
                                 ? ""
                                 : "; merged into a restored document with the same ID: " +
                                       std::to_string(writer.merged());
  if (writer.rejected() > 0) {
    return std::vector{what + std::to_string(writer.rejected()) + " of " + std::to_string(count) +
                       " were rejected, the first with " + writer.first_reason() + "; the index " +
                       saved + " has them all" + merged};
  }
  DROVER_RETURN_IF_ERROR(
      SendJson(client, "DELETE", "/" + Escape(saved) + "?ignore_unavailable=true").status());
  if (count == 0) return std::vector<std::string>();
  return std::vector{what + std::to_string(count) + ", all kept" + merged};
}

}  // namespace drover::opensearch
