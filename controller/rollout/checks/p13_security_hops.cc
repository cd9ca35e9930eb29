#include <algorithm>
#include <optional>
#include <string>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/demo_certificates.h"

namespace drover::rollout {
namespace {

bool HasSecurity(const ClusterObservation& cluster, bool* known) {
  *known = true;
  for (const NodeView& node : cluster.nodes) {
    if (!node.plugins) {
      *known = false;
    } else if (node.plugins->contains("opensearch-security")) {
      return true;
    }
  }
  return false;
}

// 2.11 to 2.13 serialize their users in a way that versions before and after do not read.
bool IsOdd(const Version& version) {
  return version >= Version{2, 11, 0} && version < Version{2, 14, 0};
}

Finding Judged(const Version& from, const Version& to) {
  const std::string both = from.ToString() + " → " + to.ToString();
  if (from < Version{1, 3, 7} && to.major >= 2) {
    return Block(both +
                     ": these versions serialize users differently, so authentication and searches "
                     "fail in a mixed cluster (security#2168, #2228)",
                 "upgrade to 1.3.7 or a later 1.3 first, such as 1.3.20");
  }
  if (IsOdd(from) == IsOdd(to)) return Pass(both + ": both versions serialize users compatibly");
  const std::string mixed = both +
                            ": mixed with 2.11 to 2.13, replica writes fail with \"is not a "
                            "valid id\" (security#4494, #4521)";
  if (IsOdd(from) && to >= Version{2, 18, 0}) {
    return Warn(mixed + "; 2.18 and later are believed to contain the fix (security#4741)",
                "keep the upgrade short, and try it on a copy of the cluster first");
  }
  return Block(mixed,
               IsOdd(from) ? "upgrade directly to 2.19" : "upgrade directly to 2.14 or later");
}

Finding RunP13(const CheckInput& in) {
  bool known = false;
  const bool secured = HasSecurity(in.world.cluster, &known);
  if (!secured && known) return Pass("no node runs the security plugin");
  const std::optional<Version> from = LowestVersion(in.world.cluster);
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!from || !to) {
    return Block("the nodes' version cannot be read (GET _nodes)",
                 "check that the nodes are reachable");
  }
  if (ReplacesDemoCa(*from, *to, in.spec, in.world)) {
    const std::string fact = "the nodes use the demo certificates, and " + to->ToString() +
                             " has another demo CA (security#3268), so ";
    if (in.request.strategy != Strategy::kFull && in.spec.members.size() > 1) {
      return Block(fact + "its first node could not join",
                   "use --strategy full, or first mount certificates that both versions use");
    }
    // The CA certificate of 2.10 to 2.12 has expired; later ones have its key (security#4061).
    if (!in.spec.tls.ca.empty()) {
      return Block(fact + "Drover would not trust the upgraded nodes",
                   "append the root-ca.pem of an image from 2.13 on to " + in.spec.tls.ca +
                       ", and add --waive P13");
    }
  }
  if (in.request.strategy == Strategy::kFull) {
    return Pass("in a full-cluster restart, the two versions never run together");
  }
  const Finding finding = Judged(*from, *to);
  if (secured || finding.verdict == Verdict::kPass) return finding;
  return NotChecked(
      "it is not known whether the nodes run the security plugin; if they do: " + finding.evidence,
      finding.remedy);
}

}  // namespace

Check P13() {
  return {.id = "P13",
          .title = "Security plugin compatibility",
          .asks = "GET _nodes/plugins: the security plugin; the two versions",
          .needs_target = true,
          .repeat = Repeat::kNeverChanges,
          .run = &RunP13};
}

}  // namespace drover::rollout
