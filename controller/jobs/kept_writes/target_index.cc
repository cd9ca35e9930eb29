#include "controller/jobs/kept_writes/target_index.h"

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/jobs/kept_writes/not_kept.h"
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;
using opensearch::Escape;
using opensearch::RestClient;
using opensearch::Text;

uint64_t CreationDate(const IndexDefinition& index) {
  return opensearch::Unsigned(At(index.settings, {"index.creation_date"}));
}

// The backup can have it closed or blocked.
Status CheckWritable(const IndexDefinition& index) {
  const std::string path = "/" + UrlWord(index.name);
  if (index.settings.contains(kClosedSetting))
    return FailedPrecondition("it is closed in the restored cluster; to open it, send POST " +
                              path + "/_open");
  for (const char* block : {"index.blocks.read_only", "index.blocks.write", "index.blocks.read"}) {
    if (opensearch::Truth(At(index.settings, {block})))
      return FailedPrecondition("it is blocked in the restored cluster; to lift that, send PUT " +
                                path + "/_settings " + opensearch::Dump({{block, nullptr}}));
  }
  return OkStatus();
}

// An index template of the backup may have added some.
Status RemoveOtherAliases(RestClient& live, const IndexDefinition& wanted) {
  DROVER_ASSIGN_OR_RETURN(const IndexDefinition created, ReadDefinition(live, wanted.name));
  for (const auto& alias : created.aliases.items()) {
    if (wanted.aliases.contains(alias.key())) continue;
    DROVER_RETURN_IF_ERROR(ChangeDefinition(
        live, "DELETE", "/" + Escape(wanted.name) + "/_alias/" + Escape(alias.key())));
  }
  return OkStatus();
}

// An index that exists gets those aliases of `wanted` that it lacks.
Status AddLackingAliases(RestClient& live, const IndexDefinition& wanted,
                         const IndexDefinition& target, std::vector<std::string>* omissions) {
  for (const auto& [alias, options] : wanted.aliases.items()) {
    if (target.aliases.contains(alias)) continue;
    Status added = ChangeDefinition(
        live, "PUT", "/" + Escape(wanted.name) + "/_alias/" + Escape(alias), options);
    if (added.code() == StatusCode::kUnavailable) return added;
    if (!added.ok()) omissions->push_back("the cluster has rejected its alias " + alias);
  }
  return OkStatus();
}

// A reindex often ends by giving the name of the old index to an alias.
void DropAliasesNamedLikeIndexes(RestClient& live, IndexDefinition* index,
                                 std::vector<std::string>* omissions) {
  for (const json all = index->aliases; const auto& alias : all.items()) {
    if (!ReadDefinition(live, alias.key()).ok()) continue;
    index->aliases.erase(alias.key());
    omissions->push_back("it lacks the alias " + alias.key() +
                         ", because the restored cluster has an index of that name");
  }
}

// An alias that was moved to `index` stays where the rollback has put it: clients have used it
// there since, and on both indexes it would return each document twice. Returns the advice.
StatusOr<std::string> DropMovedAliases(RestClient& live, RestClient& source,
                                       IndexDefinition* index) {
  json actions = json::array();
  std::vector<std::string> moved;
  for (const auto& [alias, options] : index->aliases.items()) {
    DROVER_ASSIGN_OR_RETURN(const json now, HoldersOfAlias(live, alias));
    DROVER_ASSIGN_OR_RETURN(const json then, HoldersOfAlias(source, alias));
    bool is_shared = now.empty();
    for (const auto& holder : now.items()) is_shared = is_shared || then.contains(holder.key());
    if (is_shared) continue;
    moved.push_back(alias);
    for (const auto& holder : now.items())
      actions.push_back({{"remove", {{"index", holder.key()}, {"alias", alias}}}});
    json added = options;
    added.update({{"index", index->name}, {"alias", alias}});
    actions.push_back({{"add", added}});
  }
  for (const std::string& alias : moved) index->aliases.erase(alias);
  if (moved.empty()) return "";
  return "the alias " + ListInWords(moved) +
         " leads to another index; to move it, which hides what clients have written there since "
         "the rollback, send POST /_aliases " +
         opensearch::Dump({{"actions", actions}});
}

// Its write index, after creating the stream if it is missing.
StatusOr<IndexDefinition> OpenStream(RestClient& live, const std::string& stream) {
  DROVER_ASSIGN_OR_RETURN(const std::string index, WriteIndexOf(live, stream));
  // Only a search finds a document in any of its indexes.
  DROVER_RETURN_IF_ERROR(ChangeDefinition(live, "POST", "/" + Escape(stream) + "/_refresh"));
  return ReadDefinition(live, index);
}

}  // namespace

StatusOr<TargetIndex> PrepareTarget(RestClient& live, RestClient& source,
                                    const IndexDefinition& retained,
                                    const rollout::IndexMarks* backup,
                                    const rollout::Version& version) {
  StatusOr<IndexDefinition> target = ReadDefinition(live, retained.name);
  // A closed copy that was interrupted may have taken it off.
  if (const json& last = At(retained.settings, {kFinalPipeline});
      target.ok() && !last.is_null() && !target->settings.contains(kFinalPipeline))
    DROVER_RETURN_IF_ERROR(ChangeDefinition(live, "PUT", "/" + Escape(retained.name) + "/_settings",
                                            {{kFinalPipeline, last}}));
  DROVER_ASSIGN_OR_RETURN(const std::string inexact, WhyNotExact(source, retained));
  if (!inexact.empty()) return NeverCopied(inexact);
  if (!target.ok() && target.status().code() != StatusCode::kNotFound) return target.status();
  // A restore from the snapshot changes the UUID, but not this date.
  const bool is_restored = target.ok() && CreationDate(*target) == CreationDate(retained);
  const bool is_rebuilt =
      backup != nullptr && backup->uuid != Text(At(retained.settings, {"index.uuid"}));
  if (is_rebuilt && (!target.ok() || CreationDate(*target) == backup->created))
    return NeverCopied("it was built again under the same name, or restored");
  if (backup != nullptr && !is_rebuilt && !is_restored)
    return NeverCopied("it was deleted after the rollback, or is missing from the backup");
  std::vector<std::string> omissions;
  if (!retained.stream.empty()) {
    target = OpenStream(live, retained.stream);
  } else {
    IndexDefinition wanted = retained;
    DROVER_ASSIGN_OR_RETURN(const std::string moved, DropMovedAliases(live, source, &wanted));
    if (!moved.empty()) omissions.push_back(moved);
    DropAliasesNamedLikeIndexes(live, &wanted, &omissions);
    if (target.ok()) {
      DROVER_RETURN_IF_ERROR(AddLackingAliases(live, wanted, *target, &omissions));
    } else {
      DROVER_RETURN_IF_ERROR(CreateIndex(live, wanted, version, &omissions));
      DROVER_RETURN_IF_ERROR(RemoveOtherAliases(live, wanted));
    }
    target = ReadDefinition(live, retained.name);
  }
  DROVER_RETURN_IF_ERROR(target.status());
  DROVER_RETURN_IF_ERROR(CheckWritable(*target));
  DROVER_ASSIGN_OR_RETURN(const std::string why, WhyNotExact(live, *target));
  if (!why.empty()) return FailedPrecondition("in the restored cluster, " + why);
  DROVER_RETURN_IF_ERROR(AddMissingFields(live, retained, *target, &omissions));
  return TargetIndex{is_restored, target->settings, omissions};
}

}  // namespace drover::jobs
