#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/versions/old_indexes.h"

namespace drover::rollout {
namespace {

// The oldest that wrote an index which a major still reads; an index keeps the version that it was
// created with for good, whatever upgrades and merges follow (opensearch.md 1.3; OpenSearch's
// Version.computeMinIndexCompatVersion).
struct OldestReadable {
  int major;
  Version opensearch;
  int elasticsearch_major;  // 0: none
};
constexpr OldestReadable kOldest[] = {{1, {1, 0, 0}, 6}, {2, {1, 0, 0}, 7}, {3, {2, 0, 0}, 0}};
// The command in the remedy names not more.
constexpr size_t kMostNames = 20;
constexpr std::string_view kElasticsearch = "elasticsearch-";

bool Reads(const OldestReadable& oldest, const std::string& created) {
  if (created.starts_with(kElasticsearch)) {
    const auto version = ParseVersion(created.substr(kElasticsearch.size()));
    return version && oldest.elasticsearch_major > 0 &&
           version->major >= oldest.elasticsearch_major;
  }
  const auto version = ParseVersion(created);
  return version && *version >= oldest.opensearch;
}

// Why the target cannot read it; empty where it can. A major without a row is read by the rule of
// all others: what the major before it wrote.
std::string WhyNotReadable(const IndexView& index, const Version& to) {
  OldestReadable oldest{to.major, {to.major - 1, 0, 0}, 0};
  for (const OldestReadable& row : kOldest) {
    if (row.major == to.major) oldest = row;
  }
  if (Reads(oldest, index.created_version)) return "";
  return index.name + " (" + (index.open ? "" : "closed, ") + (index.hidden ? "hidden, " : "") +
         "created by " +
         (index.created_version.empty() ? "an unknown version" : index.created_version) + ")";
}

Finding RunP9(const CheckInput& in) {
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  if (from->major == to->major) {
    return Pass("within one major version every index stays readable");
  }
  std::vector<std::string> found;
  std::vector<std::string> names;
  for (const IndexView& index : in.world.cluster.indices) {
    const std::string problem = WhyNotReadable(index, *to);
    if (problem.empty()) continue;
    if (found.size() < kMostNames) names.push_back(index.name);
    found.push_back(problem);
  }
  if (found.empty()) {
    return Pass(std::to_string(in.world.cluster.indices.size()) +
                " indexes, including hidden and closed ones: all created by a version that " +
                to->ToString() + " can read");
  }
  return Block("index.version.created in the cluster state: " + Join(found) + ": too old for " +
                   to->ToString(),
               HowToReplace(in.spec.name, names) + "; or delete indexes that you no longer need");
}

}  // namespace

Check P9() {
  return {.id = "P9",
          .title = "Index version compatibility",
          .asks =
              "GET _cluster/state/metadata: index.version.created of all indexes, including "
              "hidden, closed and system indexes",
          .not_waivable =
              "a node with an unreadable index fails to start, after it has already modified its "
              "data directory",
          .needs_target = true,
          .repeat = Repeat::kEachStop,
          .run = &RunP9};
}

}  // namespace drover::rollout
