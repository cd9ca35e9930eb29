#include "controller/opensearch/parse/parse_snapshots.h"

#include <algorithm>

#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using rollout::SnapshotView;

constexpr size_t kMaxFailures = 20;
constexpr char kTakenBy[] = "drover";
// Of OpenSearch's 1024, some for its own way of writing them.
constexpr size_t kMaxMetadataBytes = 1000;

int Count(const nlohmann::json& value, std::initializer_list<const char*> path) {
  return static_cast<int>(Integer(At(value, path)));
}

std::string Failure(const nlohmann::json& failure) {
  if (!failure.is_object()) return Text(failure);
  return Text(At(failure, {"index"})) + "[" + Text(At(failure, {"shard_id"})) + "] on node " +
         Text(At(failure, {"node_id"})) + ": " + Text(At(failure, {"reason"}));
}

SnapshotView ParseSnapshot(const nlohmann::json& answer, const std::string& repository) {
  SnapshotView view;
  view.repository = repository;
  view.name = Text(At(answer, {"snapshot"}));
  view.state = Text(At(answer, {"state"}));
  view.version = Text(At(answer, {"version"}));
  view.indices = Texts(At(answer, {"indices"}));
  std::sort(view.indices.begin(), view.indices.end());
  view.data_streams = Texts(At(answer, {"data_streams"}));
  view.shards_total = Count(answer, {"shards", "total"});
  view.shards_done = Count(answer, {"shards", "successful"});
  view.shards_failed = Count(answer, {"shards", "failed"});
  view.started_at = FromUnixMillis(Integer(At(answer, {"start_time_in_millis"})));
  view.ended_at = FromUnixMillis(Integer(At(answer, {"end_time_in_millis"})));
  view.origin = ParseOrigin(At(answer, {"metadata"}));
  const std::string reason = Text(At(answer, {"reason"}));
  if (!reason.empty()) view.failures.push_back(reason);
  for (const nlohmann::json& failure : At(answer, {"failures"})) {
    if (view.failures.size() == kMaxFailures) {
      view.failures.push_back("…");
      break;
    }
    view.failures.push_back(Failure(failure));
  }
  return view;
}

}  // namespace

rollout::RepositoryView ParseRepository(const nlohmann::json& answer, const std::string& name) {
  rollout::RepositoryView view;
  view.name = name;
  const nlohmann::json& repository = At(answer, {name.c_str()});
  view.exists = repository.is_object();
  view.type = Text(At(repository, {"type"}));
  Flatten(At(repository, {"settings"}), "", view.settings);
  return view;
}

std::vector<std::string> ParseVerifiedNodes(const nlohmann::json& answer) {
  std::vector<std::string> ids;
  for (const auto& [id, node] : At(answer, {"nodes"}).items()) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  return ids;
}

std::optional<SnapshotView> ParseRunningSnapshot(const nlohmann::json& answer,
                                                 const std::string& repository,
                                                 const std::string& name) {
  for (const nlohmann::json& entry : At(answer, {"snapshots"})) {
    if (Text(At(entry, {"snapshot"})) != name) continue;
    SnapshotView view;
    view.repository = repository;
    view.name = name;
    // Whatever its own stage (INIT, STARTED, SUCCESS, ABORTED), it runs as long as it is listed
    // here.
    view.state = "IN_PROGRESS";
    view.shards_total = Count(entry, {"shards_stats", "total"});
    view.shards_done = Count(entry, {"shards_stats", "done"});
    view.shards_failed = Count(entry, {"shards_stats", "failed"});
    view.bytes_total = Unsigned(At(entry, {"stats", "incremental", "size_in_bytes"}));
    view.bytes_done = Unsigned(At(entry, {"stats", "processed", "size_in_bytes"}));
    view.started_at = FromUnixMillis(Integer(At(entry, {"stats", "start_time_in_millis"})));
    return view;
  }
  return std::nullopt;
}

std::optional<uint64_t> ParseSnapshotBytes(const nlohmann::json& answer) {
  for (const nlohmann::json& entry : At(answer, {"snapshots"})) {
    const nlohmann::json& bytes = At(entry, {"stats", "total", "size_in_bytes"});
    if (bytes.is_number()) return Unsigned(bytes);
  }
  return std::nullopt;
}

std::vector<SnapshotView> ParseSnapshots(const nlohmann::json& answer,
                                         const std::string& repository) {
  std::vector<SnapshotView> views;
  for (const nlohmann::json& entry : At(answer, {"snapshots"})) {
    views.push_back(ParseSnapshot(entry, repository));
  }
  return views;
}

nlohmann::json ToMetadata(const rollout::SnapshotOrigin& origin) {
  nlohmann::json metadata = {{"taken_by", kTakenBy},
                             {"rollout", origin.rollout},
                             {"cluster", origin.cluster_uuid},
                             {"from", origin.from_version},
                             {"to", origin.to_version}};
  // Two lists, as a null does not survive every version's way to the repository and back.
  metadata["settings"] = nlohmann::json::object();
  metadata["unset"] = nlohmann::json::array();
  for (const auto& [name, value] : origin.settings) {
    if (value) {
      metadata["settings"][name] = *value;
    } else {
      metadata["unset"].push_back(name);
    }
  }
  if (origin.mixed_versions) metadata["mixed"] = true;
  metadata["policies"] = nlohmann::json::array();
  const auto add_if_it_fits = [&metadata](const char* list, const std::string& text) {
    nlohmann::json longer = metadata;
    longer[list].push_back(text);
    if (Dump(longer).size() <= kMaxMetadataBytes) metadata = std::move(longer);
  };
  for (const std::string& policy : origin.policies) add_if_it_fits("policies", policy);
  for (const auto& [to, from] : origin.images) add_if_it_fits("images", from + " " + to);
  return metadata;
}

std::optional<rollout::SnapshotOrigin> ParseOrigin(const nlohmann::json& metadata) {
  if (Text(At(metadata, {"taken_by"})) != kTakenBy) return std::nullopt;
  rollout::SnapshotOrigin origin;
  origin.rollout = Text(At(metadata, {"rollout"}));
  origin.cluster_uuid = Text(At(metadata, {"cluster"}));
  origin.from_version = Text(At(metadata, {"from"}));
  origin.to_version = Text(At(metadata, {"to"}));
  const nlohmann::json& settings = At(metadata, {"settings"});
  if (settings.is_object()) {
    // The names have dots in them, and come back nested from some versions.
    std::map<std::string, std::string> flat;
    Flatten(settings, "", flat);
    for (const auto& [name, value] : flat) origin.settings[name] = value;
  }
  for (const std::string& name : Texts(At(metadata, {"unset"}))) origin.settings[name];
  origin.policies = Texts(At(metadata, {"policies"}));
  origin.mixed_versions = Truth(At(metadata, {"mixed"}));
  for (const std::string& pair : Texts(At(metadata, {"images"}))) {
    const size_t space = pair.find(' ');
    if (space != std::string::npos) origin.images[pair.substr(space + 1)] = pair.substr(0, space);
  }
  return origin;
}

}  // namespace drover::opensearch
