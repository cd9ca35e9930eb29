#include "controller/cli/render/verdict.h"

#include "common/base/printed_commands.h"

namespace drover::cli {

bool HasBadVerdict(const v1::Cluster& cluster) {
  return cluster.has_verdict() && cluster.verdict().state() != "serving";
}

Tone ToneOfVerdict(const std::string& verdict) {
  if (verdict == "serving") return Tone::kGood;
  return verdict == "down" || verdict == "failed" ? Tone::kBad : Tone::kWarn;
}

Lines RenderLostAccess(const v1::Cluster& cluster, int indent, const View& view) {
  Lines out;
  if (view.in_fleet && cluster.needs_credentials())
    AppendWrapped(out, "To renew Drover's access: " + printed::UpdateCluster(cluster.name()),
                  indent, Tone::kWarn, view);
  return out;
}

Lines RenderWhetherUp(const std::string& subject, const v1::Cluster* cluster, const View& view) {
  Lines out;
  const auto say = [&](const std::string& text, Tone tone) {
    AppendWrapped(out, subject + text, 0, tone, view);
  };
  if (cluster == nullptr) {
    say(" could not be checked.", Tone::kWarn);
  } else if (cluster->has_verdict()) {
    const bool is_plain = !HasBadVerdict(*cluster) && cluster->members_size() == 1;
    // A node that is down may be the only one with another version.
    const bool has_all =
        cluster->verdict().nodes_up() >= static_cast<uint32_t>(cluster->members_size());
    const char* runs = has_all ? ". It runs " : ". The nodes in the cluster run ";
    const std::string version =
        cluster->version().empty() ? "" : (is_plain ? ", on " : runs) + cluster->version();
    say(" " + cluster->verdict().text() + version + ".", ToneOfVerdict(cluster->verdict().state()));
    Append(out, RenderLostAccess(*cluster, 0, view));
  } else if (cluster->health().empty()) {  // a service
    say(" is DOWN, or does not answer Drover.", Tone::kBad);
  } else if (cluster->health() == "red") {
    say(" runs " + cluster->version() + ", but some indexes are unavailable.", Tone::kBad);
  } else {
    say(" is up, on " + cluster->version() + ".", Tone::kGood);
  }
  return out;
}

std::string UnsaidFailure(const v1::MemberFailure& failure, std::string& said) {
  std::string text;
  for (const std::string& part : {failure.reason(), failure.root_cause()}) {
    if (said.find(part) == std::string::npos) text += (text.empty() ? "" : ": ") + part;
  }
  said += "\n" + text;
  return text;
}

}  // namespace drover::cli
