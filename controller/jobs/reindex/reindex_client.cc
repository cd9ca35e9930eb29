#include "controller/jobs/reindex/reindex_client.h"

#include <optional>

#include "controller/opensearch/documents/bulk_writer.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using rollout::TemporaryIndex;

constexpr Millis kChangeTimeout{90'000};  // the cluster waits 30 s for a change, 30 s for shards
constexpr Millis kAskTimeout{60'000};
// An answer holds up to a thousand documents.
constexpr size_t kAnswerLimit = size_t{256} * 1024 * 1024;
constexpr long kNoSuchIndex = 404;
// Above every template of the cluster; the largest that every JSON reader keeps.
constexpr int64_t kFirstOfAll = 9007199254740991;

// Ids of index blocks in the cluster's state.
constexpr char kReadOnlyBlock[] = "5";
constexpr char kWriteBlock[] = "8";

std::string KeptNameTemplate(const std::string& index) { return TemporaryIndex(index); }
std::string PlainTemplate(const std::string& index) { return "drover-plain-" + index; }

json Template(const std::string& pattern, const json& content) {
  return {
      {"index_patterns", json::array({pattern})}, {"priority", kFirstOfAll}, {"template", content}};
}

RestOptions Options(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels) {
  RestOptions options = OptionsFor(spec, tunnels);
  options.answer_limit = kAnswerLimit;
  options.bind_to_first_cluster = true;
  return options;
}

}  // namespace

ReindexClient::ReindexClient(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels)
    : client_(spec, Options(spec, tunnels)) {}

StatusOr<json> ReindexClient::Ask(const std::string& path) {
  const RestRequest request{.path = path, .timeout = kAskTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  return SuccessJson(request, answer);
}

StatusOr<json> ReindexClient::Send(const std::string& method, const std::string& path,
                                   const std::string& body) {
  const RestRequest request{
      .method = method, .path = path, .body = body, .timeout = kChangeTimeout, .repeatable = false};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  return SuccessJson(request, answer);
}

Status ReindexClient::Change(const std::string& method, const std::string& path, const json& body) {
  return Send(method, path, body.is_null() ? "" : Dump(body)).status();
}

Status ReindexClient::Remove(const std::string& path) {
  const RestRequest request{.method = "DELETE", .path = path, .timeout = kChangeTimeout};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  return SuccessJson(request, answer, kNoSuchIndex).status();
}

StatusOr<rollout::Version> ReindexClient::Version() {
  DROVER_ASSIGN_OR_RETURN(const std::vector<rollout::NodeView> nodes, ObserveNodes(client_));
  std::optional<rollout::Version> lowest;
  for (const rollout::NodeView& node : nodes) {
    const auto version = rollout::ParseVersion(node.version);
    if (version && (!lowest || *version < *lowest)) lowest = version;
  }
  if (lowest) return *lowest;
  return FailedPrecondition("cluster " + cluster() + " did not report its nodes' version");
}

StatusOr<json> ReindexClient::State(const std::string& index) {
  return Ask("/_cluster/state/metadata,routing_table/" + Escape(index) + "," +
             Escape(TemporaryIndex(index)) + "," + Escape(rollout::KeptIndex(index)) +
             "?ignore_unavailable=true&expand_wildcards=all");
}

StatusOr<json> ReindexClient::Settings(const std::string& index, const char* part) {
  DROVER_ASSIGN_OR_RETURN(
      const json answer,
      Ask("/" + Escape(index) +
          "/_settings?flat_settings=true&expand_wildcards=all&include_defaults=true"));
  return At(answer, {index.c_str(), part});
}

StatusOr<json> ReindexClient::Aliases(const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(const json answer,
                          Ask("/" + Escape(index) + "/_alias?expand_wildcards=all"));
  const json& aliases = At(answer, {index.c_str(), "aliases"});
  return aliases.is_object() ? aliases : json::object();
}

// The Security plugin refuses a clone to a user with document-level or field-level security, or
// with field masking (DlsFlsValveImpl). This one fails in any case, because its target exists.
Status ReindexClient::CheckReadsAll(const std::string& index) {
  const RestRequest request{.method = "PUT",
                            .path = "/" + Escape(index) + "/_clone/" + Escape(index)};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  if (At(ParseJson(answer.body), {"error", "type"}) != "security_exception") return OkStatus();
  return FailedPrecondition(
      "Drover's user does not see all of " + index +
      ": use one without document-level or field-level security and field masking");
}

StatusOr<uint64_t> ReindexClient::CopyUnderNewIds(
    const std::string& from, const std::string& to,
    const std::function<std::string(const std::string&)>& new_id) {
  DROVER_RETURN_IF_ERROR(Change("POST", "/" + Escape(from) + "/_refresh"));
  DROVER_ASSIGN_OR_RETURN(const json found,
                          AskForDocuments(client_, "POST", "/" + Escape(from) + "/_search",
                                          R"({"size":1000,"version":true})"));
  std::vector<std::string> writes, deletions;
  for (const StoredDocument& one : DocumentsOf(At(found, {"hits", "hits"}))) {
    const std::string id = new_id(one.id);
    if (id.empty()) continue;
    writes.push_back(VersionedAction(to, {.id = id, .version = one.version, .source = one.source}));
    if (from == to)
      deletions.push_back(BulkAction("delete", {{"_index", from}, {"_id", one.id}}, ""));
  }
  for (const auto* actions : {&writes, &deletions}) {
    DROVER_ASSIGN_OR_RETURN(const auto results, WriteInBulk(client_, *actions, [](Millis delay) {
                              return delay == Millis(0)
                                         ? OkStatus()
                                         : Unavailable("the cluster has not taken a bulk request");
                            }));
    for (const WriteResult& result : results) {
      if (!result.IsDone())
        return FailedPrecondition(to + " has rejected a document: " + result.error);
    }
  }
  DROVER_RETURN_IF_ERROR(Change("POST", "/" + Escape(to) + "/_refresh"));
  return writes.size();
}

StatusOr<bool> ReindexClient::PutBlock(const std::string& index, const std::string& kind) {
  DROVER_ASSIGN_OR_RETURN(const json answer,
                          Send("PUT", "/" + Escape(index) + "/_block/" + kind, ""));
  const json& indices = At(answer, {"indices"});
  if (indices.empty() && Truth(At(answer, {"acknowledged"}))) return false;
  for (const json& one : indices) {
    if (Text(At(one, {"name"})) == index && Truth(At(one, {"blocked"}))) return true;
  }
  return Unavailable("not every shard of " + index + " has confirmed that its writes are blocked");
}

Status ReindexClient::BlockWrites(const std::string& index) {
  DROVER_ASSIGN_OR_RETURN(const bool has_waited, PutBlock(index, "write"));
  if (has_waited) return OkStatus();
  // It was blocked before: by somebody, perhaps through _settings, which waits for no write that is
  // under way; or by a call of ours whose answer was lost. A second block waits for them.
  DROVER_RETURN_IF_ERROR(PutBlock(index, "read_only").status());
  return Change("PUT", "/" + Escape(index) + "/_settings", {{"index.blocks.read_only", nullptr}});
}

StatusOr<bool> ReindexClient::HasBlock(const std::string& index, const char* id) {
  DROVER_ASSIGN_OR_RETURN(const json state, Ask("/_cluster/state/blocks/" + Escape(index) +
                                                "?expand_wildcards=all&ignore_unavailable=true"));
  return !At(state, {"blocks", "indices", index.c_str(), id}).is_null();
}

Status ReindexClient::RestoreBlock(const std::string& index,
                                   const std::optional<std::string>& value) {
  const std::string settings = "/" + Escape(index) + "/_settings";
  const json write = {{"index.blocks.write", value ? json(*value) : json()}};
  DROVER_ASSIGN_OR_RETURN(const bool is_read_only, HasBlock(index, kReadOnlyBlock));
  if (is_read_only) {
    DROVER_RETURN_IF_ERROR(Change("PUT", settings, {{"index.blocks.read_only", nullptr}}));
  }
  DROVER_RETURN_IF_ERROR(Change("PUT", settings, write));
  if (value == "true") return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const bool is_left, HasBlock(index, kWriteBlock));
  if (!is_left) return OkStatus();
  // That of a call that never came to its end: no setting takes it away until it has.
  DROVER_RETURN_IF_ERROR(PutBlock(index, "write").status());
  return Change("PUT", settings, write);
}

Status ReindexClient::KeepName(const std::string& index) {
  // Making an index by this template fails: its alias has the name of an index. Clones have no
  // template.
  const json alias = {{"aliases", {{TemporaryIndex(index), json::object()}}}};
  DROVER_RETURN_IF_ERROR(
      Change("PUT", "/_index_template/" + Escape(KeptNameTemplate(index)), Template(index, alias)));
  // The temporary index gets nothing from the templates that its name matches.
  return Change("PUT", "/_index_template/" + Escape(PlainTemplate(index)),
                Template(TemporaryIndex(index), json::object()));
}

Status ReindexClient::GiveName(const std::string& index) {
  DROVER_RETURN_IF_ERROR(Remove("/_index_template/" + Escape(PlainTemplate(index))));
  return Remove("/_index_template/" + Escape(KeptNameTemplate(index)));
}

StatusOr<bool> ReindexClient::NameIsKept(const std::string& index) {
  const RestRequest request{.path = "/_index_template/" + Escape(KeptNameTemplate(index))};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  DROVER_RETURN_IF_ERROR(SuccessJson(request, answer, kNoSuchIndex).status());
  return answer.status != kNoSuchIndex;
}

StatusOr<std::vector<std::string>> ReindexClient::KeptNames() {
  const std::string prefix = TemporaryIndex("");
  const RestRequest request{.path = "/_index_template/" + Escape(prefix) + "*"};
  DROVER_ASSIGN_OR_RETURN(const RestAnswer answer, client_.Call(request));
  DROVER_ASSIGN_OR_RETURN(const json found, SuccessJson(request, answer, kNoSuchIndex));
  std::vector<std::string> names;
  for (const json& one : At(found, {"index_templates"})) {
    const std::string name = Text(At(one, {"name"}));
    if (name.starts_with(prefix)) names.push_back(name.substr(prefix.size()));
  }
  return names;
}

}  // namespace drover::opensearch
