#include <algorithm>
#include <optional>
#include <string>

#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/checks.h"

namespace drover::rollout {
namespace {

constexpr char kEncryption[] = "server_side_encryption_type";
constexpr char kShardPath[] = "shard_path_type";
// What versions before and after them do by themselves: the bucket decides.
constexpr char kOfBucket[] = "bucket_default";
// These ask the store to encrypt with AES256, which many that speak S3 refuse (OpenSearch#22729,
// #23041).
constexpr Version kAsks{3, 8, 0};
constexpr Version kAsksNoMore{3, 9, 0};

using RepositorySettings = std::map<std::string, std::string>;

std::string Value(const RepositorySettings& settings, const std::string& name) {
  const auto it = settings.find(name);
  return it == settings.end() ? "" : it->second;
}

// Where the repository's data is: of its own settings, else of its client on the nodes. Empty:
// Amazon's own address.
std::string EndpointOf(const CheckInput& in, const RepositorySettings& repository) {
  if (std::string own = Value(repository, "endpoint"); !own.empty()) return own;
  const std::string client = Value(repository, "client");
  const std::string name = "s3.client." + (client.empty() ? "default" : client) + ".endpoint";
  for (const NodeView& node : in.world.cluster.nodes) {
    if (std::string endpoint = StartedWith(in, node, name); !endpoint.empty()) return endpoint;
  }
  return "";
}

bool IsAmazon(const std::string& endpoint) {
  return endpoint.empty() || endpoint.find("amazonaws.com") != std::string::npos;
}

Finding RunP38(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  const RepositoryView& there = in.world.repository;
  const bool registered = there.exists && !there.settings.empty();
  const std::string& type = registered ? there.type : in.spec.snapshot.type;
  const RepositorySettings& settings = registered ? there.settings : in.spec.snapshot.settings;
  const std::string& name = in.spec.snapshot.repository;
  if (type != "s3") return Pass("no S3 repository is used");
  const std::string endpoint = EndpointOf(in, settings);
  std::vector<std::string> risks;
  RepositorySettings missing;
  const bool begins = *from < kAsks && *to >= kAsks && *to < kAsksNoMore;
  if (begins && !settings.contains(kEncryption) && !IsAmazon(endpoint)) {
    risks.push_back("repository " + name + " is at " + endpoint + ": " + to->ToString() +
                    " requests AES256 encryption, which many S3-compatible stores reject, "
                    "so every snapshot could fail");
    missing[kEncryption] = kOfBucket;
  }
  // OpenSearch#18163
  if (from->major < 3 && to->major >= 3 && !Value(settings, "base_path").empty() &&
      !settings.contains(kShardPath)) {
    risks.push_back("repository " + name + " has no " + kShardPath +
                    ": 3.x can write new indexes outside its base_path, where its keys may not");
    missing[kShardPath] = "FIXED";
  }
  if (risks.empty()) {
    return Pass("repository " + name + " accepts snapshots from " + to->ToString() + " as before");
  }
  SettingValues wanted(settings.begin(), settings.end());
  std::vector<std::string> lines;
  for (const auto& [key, value] : missing) {
    wanted[key] = value;
    lines.push_back(key + ": " + value);
  }
  if (!registered) {
    return Warn(Join(risks),
                "add " + Join(lines) + " to snapshot in the cluster file, and apply it");
  }
  return Warn(Join(risks), "keep the present behavior: " + PutRepository(name, type, wanted));
}

}  // namespace

Check P38() {
  return {.id = "P38",
          .title = "S3 repository defaults",
          .asks = "GET _snapshot/NAME: its settings; s3.client.* in GET _nodes/settings",
          .needs_target = true,
          .relies_on = {.settings = true},
          .repeat = Repeat::kNeverChanges,
          .run = &RunP38};
}

}  // namespace drover::rollout
