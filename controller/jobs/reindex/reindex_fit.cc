#include "controller/jobs/reindex/reindex_fit.h"

#include <algorithm>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/jobs/reindex/reindex_body.h"
#include "controller/opensearch/parse/json_access.h"
#include "controller/rollout/planning/paths.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using Flat = std::map<std::string, std::string>;

// Names, or beginnings that end in "*".
constexpr const char* kStaysBehind[] = {
    "index.uuid", "index.creation_date", "index.version.*", "index.provided_name",
    "index.history.uuid", "index.resize.*", "index.shrink.*",
    "index.routing.allocation.initial_recovery.*", "index.verified_before_close",
    // The write block is recorded; with any other one there is no reindex.
    "index.blocks.*", "index.frozen", "index.search.throttled", "archived.*",
    // New indexes always have soft deletes, and refuse what went with their absence.
    "index.soft_deletes.enabled", "index.translog.retention.*",
    // A policy is attached by its own call.
    "index.plugins.index_state_management.policy_id",
    "index.opendistro.index_state_management.policy_id"};

// The temporary index has these otherwise: no wildcard finds its documents, and no pipeline changes
// them. A clone takes the number of replicas from its request, never from its source.
constexpr const char* kPutBack[] = {"index.hidden", "index.default_pipeline",
                                    "index.final_pipeline", "index.number_of_replicas",
                                    "index.auto_expand_replicas"};

// A setting with which an index cannot be copied, or not replaced.
struct Obstacle {
  const char* setting;
  const char* value;  // nullptr: any
  const char *why, *advice;
};

constexpr Obstacle kObstacles[] = {
    {"index.blocks.read_only", "true", "it is read-only, including its metadata",
     "Temporarily block only writes: PUT /INDEX/_block/write, then set index.blocks.read_only to "
     "null; set it again afterwards"},
    {"index.blocks.read_only_allow_delete", "true",
     "its disks are too full, and the copy needs as much space again", "Free disk space first"},
    {"index.blocks.read", "true", "it has a read block",
     "Set index.blocks.read to null, and restore it afterwards"},
    {"index.blocks.metadata", "true", "it has a metadata block",
     "Set index.blocks.metadata to null, and restore it afterwards"},
    {"index.blocks.search_only", "true", "it is search-only",
     "Disable search-only mode with _scale first"},
    {"index.store.type", "remote_snapshot", "it is a searchable snapshot",
     "Restore that snapshot as an ordinary index of another name, and reindex that one"},
    {"index.plugins.replication.follower.leader_index", nullptr,
     "it is a follower index, which only replication can write to",
     "Reindex the leader index, then restart replication"},
    {"index.append_only.enabled", "true",
     "it is append-only and rejects documents with existing IDs",
     "Load a new index from the original data source"},
    {"index.derived_source.enabled", "true",
     "it uses derived source, so the original documents are not stored",
     "Load a new index from the original data source"},
    {"index.plugins.rollup_index", "true",
     "it is a rollup index, whose documents cannot be read individually",
     "Run a rollup job into a new index"},
    {"index.opendistro.rollup_index", "true",
     "it is a rollup index, whose documents cannot be read individually",
     "Run a rollup job into a new index"}};

constexpr char kFillAnew[] =
    "Load a new index from the original data source, and keep this one until that is complete";

Flat SettingsOf(const json& metadata) {
  Flat flat;
  Flatten(At(metadata, {"settings"}), "", flat);
  return flat;
}

std::string Below(const std::string& field, const std::string& name) {
  return field.empty() ? name : field + "." + name;
}

// `mapping` is of the index, or of a field of it whose name is `field`.
void LookAtMapping(const json& mapping, const std::string& field, std::vector<CopyObstacle>* why) {
  const json& source = At(mapping, {"_source"});
  const std::string of = field.empty() ? "its mapping" : "the mapping of its field " + field;
  const json& enabled = At(source, {"enabled"});
  if (!enabled.is_null() && !Truth(enabled)) {
    why->push_back({of + " disables _source (enabled: false)", kFillAnew});
  }
  for (const char* key : {"excludes", "includes"}) {
    const std::string names = Joined(Texts(At(source, {key})), ", ");
    if (names.empty()) continue;
    why->push_back({Joined({of, " excludes fields from _source (", key, ": ", names,
                            "): they can be searched, but not copied"},
                           ""),
                    kFillAnew});
  }
  if (Text(At(mapping, {"type"})) == "semantic") {
    why->push_back({of + " is semantic: a model would regenerate its contents", kFillAnew});
  }
  for (const auto& [name, child] : At(mapping, {"properties"}).items()) {
    LookAtMapping(child, Below(field, name), why);
  }
}

json WithoutRecord(const json& metadata) {
  json mapping = MappingOf(metadata);
  if (!mapping.is_object()) return json::object();
  mapping["_meta"] = MetaWithoutRecord(mapping);
  if (mapping["_meta"].empty()) mapping.erase("_meta");
  return mapping;
}

std::string Quoted(const std::string& value) {
  return value.empty() ? "not set" : "'" + value + "'";
}

std::string ValueIn(const Flat& settings, const std::string& name) {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second;
}

}  // namespace

std::vector<CopyObstacle> FindCopyObstacles(const std::string& index, const json& metadata) {
  std::vector<CopyObstacle> found;
  const Flat settings = SettingsOf(metadata);
  for (const Obstacle& obstacle : kObstacles) {
    const auto set = settings.find(obstacle.setting);
    if (set == settings.end() || (obstacle.value != nullptr && set->second != obstacle.value))
      continue;
    const std::string advice = Replaced(obstacle.advice, "INDEX", UrlWord(index));
    found.push_back({obstacle.why, advice + " (" + obstacle.setting + ")"});
  }
  if (const std::string source = ValueIn(settings, "index.ingestion_source.type");
      !source.empty() && source != "none") {
    found.push_back(
        {"it pulls its documents from " + source + " and accepts no other writes", kFillAnew});
  }
  LookAtMapping(MappingOf(metadata), "", &found);
  return found;
}

std::vector<std::string> WhyNotCopied(const std::string& index, const json& metadata,
                                      const json& about) {
  std::vector<std::string> why;
  if (const std::string stream = Text(At(about, {"data_stream"})); !stream.empty()) {
    why.push_back("it belongs to the data stream " + stream +
                  ", whose indexes cannot be replaced one by one: reindex the stream into a new "
                  "one");
  }
  for (const CopyObstacle& one : FindCopyObstacles(index, metadata))
    why.push_back(one.cause + ". " + one.advice);
  return why;
}

bool SettingStaysBehind(const std::string& name, const rollout::Version& version) {
  rollout::Version next;
  next.major = version.major + 1;
  return rollout::IndexSettingIsRemoved(name, next) || IsSettingOfOneIndex(name);
}

bool IsSettingOfOneIndex(const std::string& name) {
  return std::any_of(std::begin(kStaysBehind), std::end(kStaysBehind), [&](const char* rule) {
    const std::string pattern = rule;
    if (!pattern.ends_with('*')) return name == pattern;
    return name.starts_with(pattern.substr(0, pattern.size() - 1));
  });
}

rollout::IndexSettings SettingsToPutBack(const json& metadata) {
  const Flat settings = SettingsOf(metadata);
  rollout::IndexSettings put_back;
  for (const char* name : kPutBack) {
    const auto found = settings.find(name);
    put_back[name] = found == settings.end() ? std::nullopt : std::optional(found->second);
  }
  return put_back;
}

std::vector<std::string> SettingsMissing(const json& metadata,
                                         const rollout::IndexSettings& put_back) {
  const Flat settings = SettingsOf(metadata);
  const bool expands = !ValueIn(settings, "index.auto_expand_replicas").empty() &&
                       ValueIn(settings, "index.auto_expand_replicas") != "false";
  std::vector<std::string> missing;
  for (const auto& [name, value] : put_back) {
    // The cluster sets it itself then, by its number of nodes.
    if (expands && name == "index.number_of_replicas") continue;
    const auto found = settings.find(name);
    if (found == settings.end() ? !value : value == found->second) continue;
    missing.push_back(name + " is " + Quoted(ValueIn(settings, name)) + " and was " +
                      Quoted(value.value_or("")));
  }
  return missing;
}

std::vector<std::string> DifferencesOf(const json& original, const json& copy,
                                       const rollout::IndexSettings& put_back, const json& defaults,
                                       const rollout::Version& version) {
  std::vector<std::string> differences;
  const Flat before = SettingsOf(original);
  const Flat after = SettingsOf(copy);
  const auto say = [&](const std::string& name, const std::string& was, const std::string& is) {
    if (put_back.contains(name) || SettingStaysBehind(name, version) || was == is) return;
    differences.push_back("the setting " + name + " would be " + Quoted(is) + " and is " +
                          Quoted(was));
  };
  for (const auto& [name, value] : before) say(name, value, ValueIn(after, name));
  for (const auto& [name, value] : after) {
    if (before.contains(name)) continue;
    say(name, Text(At(defaults, {name.c_str()})), value);
  }
  const json mapping = WithoutRecord(original);
  const json changes = json::diff(mapping, WithoutRecord(copy));
  if (!changes.empty()) {
    differences.push_back("this version of OpenSearch changes the mapping at " +
                          Text(At(changes[0], {"path"})));
  }
  return differences;
}

}  // namespace drover::opensearch
