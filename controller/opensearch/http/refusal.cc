#include "controller/opensearch/http/refusal.h"

#include "common/base/quoting.h"

namespace drover::opensearch {
namespace {

// The blocks that are answered with 403, by their numbers (OpenSearch, ClusterBlock:
// "status/number/ description"), and the setting that lifts each.
struct Block {
  const char* mark;
  const char* setting;
};
constexpr Block kClusterBlocks[] = {
    {"/6/cluster read-only", "cluster.blocks.read_only"},
    {"/10/cluster create-index", "cluster.blocks.create_index"},
    {"/13/cluster read-only", "cluster.blocks.read_only_allow_delete"},
};
constexpr Block kIndexBlocks[] = {
    {"/5/index read-only", "index.blocks.read_only"},
    {"/7/index read", "index.blocks.read"},
    {"/8/index write", "index.blocks.write"},
    {"/9/index metadata", "index.blocks.metadata"},
};

// What stands between `before` and `after`; empty where there is no such thing.
std::string Between(const std::string& text, const std::string& before, const std::string& after) {
  const size_t found = text.find(before);
  if (found == std::string::npos) return "";
  const size_t start = found + before.size();
  const size_t end = text.find(after, start);
  return end == std::string::npos ? "" : text.substr(start, end - start);
}

std::string RemedyOfBlock(const std::string& reason) {
  constexpr char kWho[] =
      "this is a block, not a missing permission: find out who set it, then remove it: PUT ";
  for (const Block& block : kClusterBlocks) {
    if (reason.find(block.mark) == std::string::npos) continue;
    return kWho + std::string("_cluster/settings {\"persistent\": {\"") + block.setting +
           "\": null}} (use \"transient\" if it is set there)";
  }
  const std::string index = Between(reason, "index [", "]");
  for (const Block& block : kIndexBlocks) {
    if (index.empty() || reason.find(block.mark) == std::string::npos) continue;
    return kWho + UrlWord(index) + "/_settings {\"" + block.setting + "\": null}";
  }
  if (reason.find("flood-stage watermark") != std::string::npos) {
    return "free disk space on its nodes: the cluster then removes the block automatically";
  }
  if (!index.empty() && reason.find("/4/index closed") != std::string::npos) {
    return "the index is closed: POST " + UrlWord(index) + "/_open";
  }
  return "this is a block, not a missing permission: remove the cluster or index block first";
}

}  // namespace

std::string RemedyOfRefusal(const std::string& reason, const std::string& user) {
  if (reason.starts_with("cluster_block_exception") ||
      reason.starts_with("index_closed_exception") ||
      reason.find("blocked by: [") != std::string::npos) {
    return RemedyOfBlock(reason);
  }
  if (reason.starts_with("security_exception")) {
    if (reason.find("no permissions for []") != std::string::npos) {
      return "no role allows this on a protected index: set the admin certificate in the cluster "
             "file (tls: client_certificate, client_key)";
    }
    const std::string permission = Between(reason, "no permissions for [", "]");
    if (permission.empty()) return "give the user a role with this permission";
    return "give the user a role with the permission " + permission;
  }
  return std::string(
             "the response mentions no permission or block: check whether a proxy sent it") +
         (user.empty() ? "" : ", and what it allows user " + user + " to do");
}

rollout::AccessFault FaultOfRefusal(const std::string& reason) {
  const auto says = [&reason](const char* type) { return reason.find(type) != std::string::npos; };
  if (says("circuit_breaking_exception")) return rollout::AccessFault::kOverloaded;
  // The second is from the Security plugin, since 3.1.
  return says("not_discovered_exception") || says("Cluster manager not present")
             ? rollout::AccessFault::kNoManager
             : rollout::AccessFault::kOther;
}

std::string ExplainRefusal(const std::string& reason) {
  if (reason.find("Security not initialized") == std::string::npos) return reason;
  return reason + " (as it also does while the cluster has no cluster manager)";
}

}  // namespace drover::opensearch
