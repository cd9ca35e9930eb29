#include "controller/cli/render/repair.h"

#include <algorithm>
#include "common/base/words.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/short/short_plan.h"

namespace drover::cli {
namespace {

std::string DataInWords(const v1::NodeDiagnosis& node) {
  if (node.data_directory().empty())
    return node.state().empty() ? "no volume is mounted" : "not on a volume that Drover can read";
  return (node.data_version().empty() ? "version unknown"
                                      : "last written by " + node.data_version()) +
         ", in " + node.data_directory();
}

std::string DiskInWords(const v1::NodeDiagnosis& node) {
  if (!node.has_free_bytes()) return "";
  return FormatBytes(node.free_bytes()) + " free; the data belongs to user " +
         std::to_string(node.owner_uid()) +
         (node.user().empty() ? "" : ", the node runs as " + node.user());
}

std::string ImageInWords(const v1::NodeDiagnosis& node) {
  return node.image() +
         (node.image().ends_with(node.image_version()) ? "" : " (" + node.image_version() + ")") +
         (node.image_location().empty() ? "" : ", in " + node.image_location());
}

std::string IndexesInWords(const v1::NodeDiagnosis& node) {
  std::vector<std::string> parts;
  if (const auto& old = node.old_indexes(); !old.empty())
    parts.push_back("too old for " + node.image_version() + ": " +
                    NearestInWords({old.begin(), old.end()}, ""));
  if (node.unknown_indexes() > 0)
    parts.push_back(std::to_string(node.unknown_indexes()) + " of unknown version");
  return Joined(parts, "; ");
}

}  // namespace

Lines RenderDiagnosis(const v1::PlanRepairResponse& response, const View& view) {
  Lines out;
  for (const v1::NodeDiagnosis& node : response.nodes()) {
    AppendWrapped(out, node.summary() + ".", 0, Tone::kBold, view);
    AppendPlanRow(out, "Cause", node.cause(), Tone::kBad, view);
    AppendPlanRow(out, "Data", DataInWords(node), Tone::kPlain, view);
    AppendPlanRow(out, "Image", ImageInWords(node), Tone::kPlain, view);
    AppendPlanRow(out, "Indexes", IndexesInWords(node), Tone::kWarn, view);
    AppendPlanRow(out, "Disk", DiskInWords(node), Tone::kPlain, view);
    out.emplace_back();
  }
  for (const v1::NodeDiagnosis& node : response.unhealthy_nodes()) {
    AppendWrapped(out, node.summary() + ".", 0, Tone::kBold, view);
    AppendPlanRow(out, "Cause", node.cause(), Tone::kBad, view);
  }
  if (!response.nodes().empty()) return out;
  const bool is_well =
      response.checks().empty() && response.advice().empty() && response.afterwards().empty();
  if (out.empty())
    out.emplace_back(is_well ? "Every node runs, and there is nothing to repair."
                             : "The repair has found no node to start.");
  Append(out, RenderFindings(response.checks(), view));
  return out;
}

Lines RenderRepair(const v1::PlanRepairResponse& response, const View& view) {
  Lines out;
  std::string last_cause;
  for (const v1::RepairTrial& trial : response.trials()) {
    const bool started = trial.verdict() == v1::VERDICT_PASS;
    const bool failed = trial.verdict() == v1::VERDICT_BLOCK;
    const std::string result = started ? "succeeded." : failed ? "failed: " : "was inconclusive: ";
    const bool repeats = !started && trial.evidence() == last_cause;
    last_cause = trial.evidence();
    AppendWrapped(out,
                  "A trial start of " + trial.node() + " on " + trial.version() + " " + result +
                      (repeats ? "the cause is the same." : trial.evidence()),
                  0, started ? Tone::kGood : Tone::kWarn, view);
  }
  if (!response.has_plan() && response.advice().empty())
    out.emplace_back("Drover has no command that fixes this.");
  const bool has_other_data =
      std::any_of(response.volume_needs().begin(), response.volume_needs().end(),
                  [](const v1::VolumeNeed& need) { return need.lacks_data(); });
  if (!response.has_plan() || response.plan().kind() == v1::ROLLOUT_KIND_UPGRADE || has_other_data)
    Append(out, RenderAdvice(response.advice(), view));
  for (const v1::PlannedMember& one : response.plan().members())
    AppendWrapped(out, "Plan for " + one.member().name() + ": " + one.note() + "; start it.", 0,
                  Tone::kPlain, view);
  Append(out, RenderFindings(response.plan().checks(), view));
  return out;
}

Lines RenderAdvice(const AdviceList& advice, const View& view) {
  Lines out;
  for (const v1::Advice& one : advice) {
    AppendWrapped(out, one.text(), 0, Tone::kPlain, view);
    if (one.command().empty()) continue;
    const std::string command = view.rewrite ? view.rewrite(one.command()) : one.command();
    out.push_back(Line("  ").Add(Sanitize(command), Tone::kBold).KeepWhole());
  }
  return out;
}

}  // namespace drover::cli
