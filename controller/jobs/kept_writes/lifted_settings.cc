#include "controller/jobs/kept_writes/lifted_settings.h"

#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/jobs/kept_writes/closed_index.h"
#include "controller/jobs/kept_writes/cluster_objects.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;

constexpr char kMetadataBlock[] = "index.blocks.metadata";

std::string PathOfRecord() { return std::string("/_component_template/") + kOwnTemplate; }

Status ReturnTo(opensearch::RestClient& live, IndexDefinition index, const json& lifted) {
  const json before = index.settings;
  index.settings.update(lifted);
  if (index.settings == before) return OkStatus();
  std::vector<std::string> omissions;
  DROVER_RETURN_IF_ERROR(MatchSettings(live, index, &omissions));
  return omissions.empty() ? OkStatus() : FailedPrecondition(Joined(omissions, "; "));
}

}  // namespace

Status RecordLiftedSettings(opensearch::RestClient& live, const RetainedState& retained) {
  json lifted;
  for (const auto& [name, index] : retained.indexes) {
    if (!retained.IsCopied(name)) continue;
    const json others = WithoutObstacles(index).settings;
    for (const auto& [setting, value] : index.settings.items()) {
      if (!others.contains(setting) && setting != kMetadataBlock) lifted[name][setting] = value;
    }
  }
  for (const std::string& name : retained.metadata_blocks) lifted[name][kMetadataBlock] = "true";
  if (lifted.is_null()) return OkStatus();
  return ChangeDefinition(live, "PUT", PathOfRecord(),
                          {{"template", json::object()}, {"_meta", lifted}});
}

Status ReturnLiftedSettings(opensearch::RestClient& live, KeptIndexes* results,
                            const std::function<Status()>& compare) {
  DROVER_ASSIGN_OR_RETURN(const json objects, ReadClusterObjects(live));
  Status status;
  if (!At(objects, {"index_template", "index_template", kOwnTemplate}).is_null())
    status = DeleteOwnTemplate(live);
  const json& lifted =
      At(objects, {"component_template", "component_template", kOwnTemplate, "_meta"});
  if (lifted.is_null()) return status.ok() ? compare() : status;
  status.Update(LiftMetadataBlocks(live).status());
  bool has_all = true;
  const auto note = [&](const std::string& name, const Status& returned) {
    if (returned.ok() || returned.code() == StatusCode::kNotFound) return;
    has_all = false;
    NoteNotKept(Annotate(returned, "its blocks and final pipeline are not back"), 0,
                &(*results)[name]);
  };
  std::vector<std::string> blocked;
  for (const auto& [name, settings] : lifted.items()) {
    const StatusOr<IndexDefinition> index = ReadDefinition(live, name);
    note(name, index.ok() ? ReturnTo(live, *index, settings) : index.status());
    if (index.ok() && settings.contains(kMetadataBlock)) blocked.push_back(name);
  }
  if (status.ok()) status = compare();
  for (const std::string& name : blocked)
    note(name, ChangeDefinition(live, "PUT", "/" + opensearch::Escape(name) + "/_block/metadata"));
  if (has_all) status.Update(ChangeDefinition(live, "DELETE", PathOfRecord()));
  return status;
}

}  // namespace drover::jobs
