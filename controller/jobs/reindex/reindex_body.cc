#include "controller/jobs/reindex/reindex_body.h"

#include <algorithm>

#include "controller/jobs/reindex/reindex_fit.h"
#include "controller/model/version_id.h"
#include "controller/opensearch/documents/documents.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/opensearch/snapshots/ism.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;

constexpr char kRecord[] = "drover";  // key in a mapping's _meta

json Nullable(const std::optional<std::string>& value) { return value ? json(*value) : json(); }

std::optional<std::string> TextIfThere(const json& value) {
  if (value.is_null()) return std::nullopt;
  return Text(value);
}

json SettingsJson(const rollout::IndexSettings& settings, bool with_unset) {
  json object = json::object();
  for (const auto& [name, value] : settings) {
    if (value || with_unset) object[name] = Nullable(value);
  }
  return object;
}

json ToJson(const rollout::ReindexRecord& record) {
  return {{"index", record.index},
          {"uuid", record.uuid},
          {"closed", record.closed},
          {"write_block", Nullable(record.write_block)},
          {"settings", SettingsJson(record.settings, true)},
          {"policy", record.policy},
          {"state", record.state}};
}

uint64_t DoneOf(const json& status) {
  return Unsigned(At(status, {"created"})) + Unsigned(At(status, {"updated"})) +
         Unsigned(At(status, {"version_conflicts"})) + Unsigned(At(status, {"noops"}));
}

std::string FailureOf(const json& answer) {
  const json& error = At(answer, {"error"});
  if (!error.is_null()) {
    return Text(At(error, {"type"})) + ": " + Text(At(error, {"reason"}));
  }
  for (const json& failure : At(answer, {"response", "failures"})) {
    const std::string id = Text(At(failure, {"id"}));
    return (id.empty() ? "" : "document " + id + ": ") + Text(At(failure, {"cause", "type"})) +
           ": " + Text(At(failure, {"cause", "reason"}));
  }
  if (!At(answer, {"response", "canceled"}).is_null()) return "the task was canceled";
  return "";
}

void CountCopies(const json& shards, rollout::ReindexSide* side) {
  side->ready = side->open && !shards.empty();
  bool first = true;
  for (const json& copies : shards) {
    int started = 0;
    bool has_primary = false;
    for (const json& copy : copies) {
      const std::string state = Text(At(copy, {"state"}));
      if (state != "STARTED" && state != "RELOCATING") continue;
      ++started;
      has_primary = has_primary || Truth(At(copy, {"primary"}));
    }
    side->ready = side->ready && has_primary;
    side->copies = first ? started : std::min(side->copies, started);
    first = false;
  }
}

}  // namespace

json TemporaryBody(const json& source, const rollout::ReindexRecord& record,
                   const rollout::Version& version) {
  json settings = json::object();
  for (const auto& [name, value] : At(source, {"settings"}).items()) {
    if (!SettingStaysBehind(name, version)) settings[name] = value;
  }
  settings["index.hidden"] = "true";
  for (const char* name : kAutoManageSettings) {
    if (record.settings.contains(name)) settings[name] = "false";
  }
  if (record.settings.contains(kReadBlock)) settings[kReadBlock] = "true";
  // Documents are copied as they are.
  settings["index.default_pipeline"] = settings["index.final_pipeline"] = "_none";
  json mappings = At(source, {"mappings"}).is_object() ? At(source, {"mappings"}) : json::object();
  if (!mappings["_meta"].is_object()) mappings["_meta"] = json::object();
  mappings["_meta"][kRecord] = ToJson(record);
  return {{"settings", settings}, {"mappings", mappings}};
}

json CloneBody(const rollout::IndexSettings& settings) {
  // The write block is copied with the other settings: it holds until the documents are compared.
  json body = {{"settings", SettingsJson(settings, false)}};
  if (settings.contains(kReadBlock)) body["settings"][kReadBlock] = "false";
  return body;
}

json SettingsBody(const rollout::IndexSettings& settings) { return SettingsJson(settings, true); }

json CopyBody(const std::string& index, const json& settings) {
  json source = {{"index", index}, {"size", LargestPage(settings, kReindexPage)}};
  // What a search pipeline leaves out would be missing in the copy. Older versions know neither the
  // setting nor the word.
  if (!WithoutPipeline(settings).empty()) source["search_pipeline"] = "_none";
  // A document that is there already, of the same version, is written once more.
  return {{"source", source},
          {"dest",
           {{"index", rollout::TemporaryIndex(index)},
            {"version_type", "external_gte"},
            {"pipeline", "_none"}}}};
}

json MetaWithoutRecord(const json& mapping) {
  json meta = At(mapping, {"_meta"});
  if (!meta.is_object()) return json::object();
  meta.erase(kRecord);
  return meta;
}

std::optional<rollout::ReindexRecord> ReadRecord(const json& mapping) {
  const json& stored = At(mapping, {"_meta", kRecord});
  rollout::ReindexRecord record;
  record.index = Text(At(stored, {"index"}));
  record.uuid = Text(At(stored, {"uuid"}));
  if (record.index.empty() || record.uuid.empty()) return std::nullopt;
  record.closed = Truth(At(stored, {"closed"}));
  record.write_block = TextIfThere(At(stored, {"write_block"}));
  for (const auto& [name, value] : At(stored, {"settings"}).items()) {
    record.settings[name] = TextIfThere(value);
  }
  // As earlier versions of Drover kept it.
  if (stored.contains("hidden")) record.settings["index.hidden"] = TextIfThere(stored["hidden"]);
  record.policy = Text(At(stored, {"policy"}));
  record.state = Text(At(stored, {"state"}));
  return record;
}

json AddAliases(const json& aliases, const std::string& to, const std::string& but) {
  json actions = json::array();
  if (!aliases.is_object()) return actions;
  for (const auto& [name, properties] : aliases.items()) {
    if (name == but) continue;
    json add = {{"index", to}, {"alias", name}};
    for (const char* key :
         {"filter", "index_routing", "search_routing", "is_write_index", "is_hidden"}) {
      if (properties.contains(key)) add[key] = properties[key];
    }
    actions.push_back({{"add", add}});
  }
  return actions;
}

rollout::ReindexSide ReadSide(const json& metadata, const json& routing) {
  rollout::ReindexSide side;
  side.exists = metadata.is_object();
  if (!side.exists) return side;
  const json& settings = At(metadata, {"settings", "index"});
  side.open = Text(At(metadata, {"state"})) != "close";
  side.write_block = TextIfThere(At(settings, {"blocks", "write"}));
  side.blocked = side.write_block == "true";
  side.read_only = Truth(At(settings, {"blocks", "read_only"}));
  side.unreadable = Truth(At(settings, {"blocks", "read"}));
  side.uuid = Text(At(settings, {"uuid"}));
  side.created_version = rollout::DecodeVersionId(Integer(At(settings, {"version", "created"})));
  side.cloned_from = Text(At(settings, {"resize", "source", "uuid"}));
  side.has_record = ReadRecord(MappingOf(metadata)).has_value();
  for (const json& alias : At(metadata, {"aliases"})) side.aliases.push_back(Text(alias));
  CountCopies(At(routing, {"shards"}), &side);
  return side;
}

const json& MappingOf(const json& metadata) {
  const json& mappings = At(metadata, {"mappings"});
  // In the cluster's state a mapping stands below its type's name, "_doc" since 7.0.
  if (mappings.is_object() && mappings.size() == 1 && mappings.begin()->is_object() &&
      !mappings.contains("properties") && !mappings.contains("_meta")) {
    return *mappings.begin();
  }
  return mappings;
}

std::optional<rollout::CopyTask> FindCopy(const json& tasks, const std::string& temporary) {
  for (const json& node : At(tasks, {"nodes"})) {
    const json& of_node = At(node, {"tasks"});
    if (!of_node.is_object()) continue;
    for (const auto& [id, task] : of_node.items()) {
      // Slices are children of the one that was asked for.
      if (task.contains("parent_task_id")) continue;
      const std::string description = Text(At(task, {"description"}));
      if (description.find("to [" + temporary + "]") == std::string::npos) continue;
      const json& status = At(task, {"status"});
      return rollout::CopyTask{id, false, "", DoneOf(status), Unsigned(At(status, {"total"}))};
    }
  }
  return std::nullopt;
}

void ReadNumbers(const json& stats, const std::string& index, rollout::ReindexSide* side) {
  const json& of_index = At(stats, {"indices", index.c_str()});
  const json& rows = At(of_index, {"primaries", "docs", "count"});
  if (!rows.is_null()) side->rows = Unsigned(rows);
  uint64_t writes = 0;
  for (const json& copies : At(of_index, {"shards"})) {
    for (const json& copy : copies) {
      // Counted from 0; -1 before the first one.
      if (!Truth(At(copy, {"routing", "primary"}))) continue;
      writes += static_cast<uint64_t>(Integer(At(copy, {"seq_no", "max_seq_no"})) + 1);
    }
  }
  side->writes = writes;
}

rollout::CopyTask ReadCopy(const std::string& id, const json& answer) {
  rollout::CopyTask task;
  task.id = id;
  task.ended = Truth(At(answer, {"completed"}));
  const json& status = At(answer, {"task", "status"});
  task.done = DoneOf(status);
  task.total = Unsigned(At(status, {"total"}));
  if (task.ended) task.failure = FailureOf(answer);
  return task;
}

}  // namespace drover::opensearch
