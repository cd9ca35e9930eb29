#include "controller/jobs/kept_writes/objects/object_documents.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>
#include <tuple>
#include <utility>

#include "controller/jobs/kept_writes/shard_choice.h"
#include "controller/opensearch/documents/page_reader.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::jobs {
namespace {

using nlohmann::json;
using opensearch::At;

bool IsAdvancedSettings(const ObjectDocuments::value_type& one) {
  return At(one.second.source, {"type"}) == "config" && one.first.starts_with("config:");
}

// Null if there is none.
const ObjectDocument* NewestAdvancedSettings(const ObjectDocuments& documents) {
  const auto version = [](const std::string& id) {
    return rollout::ParseVersion(id.substr(id.find(':') + 1));
  };
  const ObjectDocument* newest = nullptr;
  for (const auto& one : documents) {
    if (IsAdvancedSettings(one) && version(one.first) &&
        (newest == nullptr || version(newest->stored.id) < version(one.first)))
      newest = &one.second;
  }
  return newest;
}

}  // namespace

StatusOr<size_t> ReadObjectDocuments(opensearch::RestClient& client, const std::string& index,
                                     size_t shard, ObjectDocuments* documents) {
  opensearch::PageReader reader(client, index, "preference=_shards:" + std::to_string(shard),
                                {{"size", 200}, {"query", {{"match_all", json::object()}}}});
  for (size_t seen = 0;;) {
    DROVER_ASSIGN_OR_RETURN(opensearch::Documents page, reader.NextDocuments());
    if (page.empty()) return seen;
    seen += page.size();
    for (opensearch::StoredDocument& one : page) {
      json source = opensearch::ParseJson(std::exchange(one.source, ""));
      const rollout::ObjectKind& kind = opensearch::KindOf(index, source);
      if (kind.keeping != rollout::Keeping::kLeft)
        (*documents)[one.id] = {&kind, shard, one, std::move(source)};
    }
  }
}

std::map<std::string, std::string> FindObjectIndexes(
    const std::map<std::string, IndexDefinition>& indexes, const rollout::WriteMarks& marks) {
  std::map<std::string, std::tuple<bool, uint64_t, std::string>> best;
  for (const auto& [name, index] : indexes) {
    const std::vector<const rollout::ObjectKind*> kinds = rollout::KindsIn(name);
    if (!marks.indexes.contains(name) || IsCopiedWhole(name, marks.indexes.at(name)) ||
        (kinds.size() == 1 && kinds[0]->keeping == rollout::Keeping::kLeft))
      continue;
    std::string lasting = name;
    uint64_t number = 0;
    if (rollout::HasSavedObjects(name)) RE2::FullMatch(name, R"((.+)_(\d+))", &lasting, &number);
    // One that an interrupted migration has left lacks the alias.
    const bool is_used = lasting == name || index.aliases.contains(lasting);
    best[lasting] = std::max(best[lasting], {is_used, number, name});
  }
  std::map<std::string, std::string> found;
  for (const auto& [lasting, index] : best) found[lasting] = std::get<2>(index);
  return found;
}

bool IsIndexJob(const ObjectDocument& document) {
  return std::string_view(document.kind->documents).starts_with("/managed_index");
}

void MoveIndexJobs(const std::map<std::string, std::string>& uuids, ObjectDocuments* wanted) {
  for (auto& [id, one] : std::exchange(*wanted, {})) {
    if (IsIndexJob(one)) {
      json& uuid = one.source.front()["index_uuid"];
      const auto now = uuids.find(opensearch::Text(uuid));
      if (now == uuids.end()) continue;
      one.stored.id.replace(0, now->first.size(), now->second);
      uuid = *(one.stored.routing = now->second);
    }
    (*wanted)[one.stored.id] = one;
  }
}

void EnableIndexJobs(ObjectDocuments* wanted) {
  for (auto& [id, one] : *wanted) {
    if (At(one.source, {"managed_index", "enabled"}) != false) continue;
    const auto progress = wanted->find(id + "#metadata");
    const json state = progress == wanted->end() ? json() : progress->second.source.front();
    if (At(state, {"policy_completed"}) == true || At(state, {"retry_info", "failed"}) == true ||
        At(state, {"action", "failed"}) == true)
      continue;
    json& job = one.source.front();
    job["enabled"] = true;
    job["enabled_time"] = job["last_updated_time"];
  }
}

void MoveAdvancedSettings(const ObjectDocuments& present, ObjectDocuments* wanted) {
  const ObjectDocument* newer = NewestAdvancedSettings(*wanted);
  const ObjectDocument* older = NewestAdvancedSettings(present);
  json settings = newer == nullptr ? json() : At(newer->source, {"config"});
  std::erase_if(*wanted, IsAdvancedSettings);
  wanted->insert_range(present | std::views::filter(IsAdvancedSettings));
  if (older == nullptr || !settings.is_object()) return;
  settings.erase("buildNum");
  if (const json& build = At(older->source, {"config", "buildNum"}); !build.is_null())
    settings["buildNum"] = build;
  wanted->at(older->stored.id).source["config"] = settings;
}

bool KnowsMigrations(const rollout::Version& version, const json& saved_object) {
  struct Migration {
    const char *type, *last;
    rollout::Version since = {};
  };
  // From the sources of Dashboards and its plugins, 1.3 to 3.8.
  static const auto known = std::to_array<Migration>({{"config", "7.9.0"},
                                                      {"dashboard", "7.9.3"},
                                                      {"index-pattern", "7.6.0"},
                                                      {"search", "7.9.3"},
                                                      {"visualization", "7.10.0"},
                                                      {"data-source", "2.4.0", {2, 19, 0}},
                                                      {"integration-template", "3.0.0", {2, 19, 0}},
                                                      {"observability-panel", "3.0.2", {2, 7, 0}}});
  for (const auto& [type, last] : At(saved_object, {"migrationVersion"}).items()) {
    const auto one = std::ranges::find(known, type, &Migration::type);
    if (one == known.end() || version < one->since ||
        rollout::ParseVersion(one->last) < rollout::ParseVersion(opensearch::Text(last)))
      return false;
  }
  return true;
}

}  // namespace drover::jobs
