#include "controller/cli/render/checks.h"

#include <algorithm>
#include <string>

#include <set>
#include "common/base/words.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

// Columns before a check's own text: "  block  P16  ".
constexpr int kTextColumn = 14;

size_t CountOf(const Checks& checks, v1::Verdict verdict) {
  return static_cast<size_t>(
      std::count_if(checks.begin(), checks.end(),
                    [verdict](const v1::CheckResult& c) { return c.verdict() == verdict; }));
}

Line VerdictWord(v1::Verdict verdict) {
  switch (verdict) {
    case v1::VERDICT_PASS:
      return Line("pass", Tone::kGood);
    case v1::VERDICT_WARN:
      return Line("warn", Tone::kWarn);
    case v1::VERDICT_BLOCK:
      return Line("block", Tone::kBad);
    case v1::VERDICT_WAIVED:
      return Line("waived", Tone::kWarn);
    default:
      return Line("?");
  }
}

std::string WaivedBy(const v1::CheckResult& check) {
  return "waived by " + check.waived_by() + ": " + check.waived_reason();
}

// What follows an empty line is a script. It is neither wrapped nor cut, so that it can be pasted.
void AppendCheckRemedy(Lines& out, const std::string& remedy, const View& view) {
  const size_t script = remedy.find("\n\n");
  AppendWrapped(out, "remedy: " + remedy.substr(0, script), kTextColumn + 2, Tone::kPlain, view);
  if (script == std::string::npos) return;
  for (const std::string& line : SplitLines(Sanitize(remedy.substr(script + 1)) + "\n\n"))
    out.push_back(Line(line).KeepWhole());
}

void AppendCheck(Lines& out, const v1::CheckResult& check, const View& view) {
  Line head("  ");
  head.Add(VerdictWord(check.verdict())).To(9).Add(Sanitize(check.id())).To(kTextColumn);
  const int room = view.width == 0 ? 0 : std::max(20, view.width - kTextColumn);
  const std::string title = check.title().empty() ? check.evidence() : check.title();
  const std::vector<std::string> parts = Wrap(Sanitize(title), room);
  out.push_back(head.Add(parts.front()));
  for (size_t i = 1; i < parts.size(); ++i) {
    out.push_back(Line(std::string(kTextColumn, ' ')).Add(parts[i]));
  }
  if (!check.title().empty() && !check.evidence().empty()) {
    AppendWrapped(out, check.evidence(), kTextColumn, Tone::kDim, view);
  }
  if (check.verdict() == v1::VERDICT_WAIVED) {
    AppendWrapped(out, WaivedBy(check), kTextColumn + 2, Tone::kWarn, view);
  } else if (!check.remedy().empty() && check.verdict() != v1::VERDICT_PASS) {
    AppendCheckRemedy(out, check.remedy(), view);
  }
}

// Checks with the same reason share an entry: an unreachable cluster leaves most of them open.
void AppendNotChecked(Lines& out, const Checks& checks, const View& view) {
  std::set<std::string> reasons;
  for (const v1::CheckResult& check : checks) {
    if (check.verdict() != v1::VERDICT_NOT_CHECKED) continue;
    if (!view.verbose && !reasons.insert(check.evidence()).second) continue;
    std::vector<std::string> ids;
    for (const v1::CheckResult& other : checks) {
      if (other.verdict() == check.verdict() && other.evidence() == check.evidence())
        ids.push_back(other.id());
    }
    const bool alone = view.verbose || ids.size() == 1;
    AppendWrapped(out,
                  "not checked " + (alone ? check.id() + " " + check.title() : Joined(ids, ", ")),
                  2, Tone::kWarn, view);
    AppendWrapped(out, check.evidence(), kTextColumn, Tone::kDim, view);
    if (check.remedy().empty()) continue;
    AppendWrapped(out, "remedy: " + check.remedy(), kTextColumn + 2, Tone::kPlain, view);
  }
}

}  // namespace

Lines RenderWaived(const Checks& checks, const View& view) {
  Lines out;
  for (const v1::CheckResult& check : checks) {
    if (check.verdict() != v1::VERDICT_WAIVED) continue;
    AppendWrapped(out, check.id() + " " + check.title() + ": " + WaivedBy(check), 0, Tone::kWarn,
                  view);
  }
  return out;
}

Lines RenderDefinitions(const google::protobuf::RepeatedPtrField<v1::CheckDefinition>& checks,
                        const View& view) {
  Lines out;
  for (const v1::CheckDefinition& check : checks) {
    Line head(Sanitize(check.id()), Tone::kBold);
    head.To(5).Add(Sanitize(check.title()));
    out.push_back(head);
    if (view.verbose) AppendWrapped(out, "reads: " + check.asks(), 5, Tone::kDim, view);
    AppendWrapped(out,
                  check.waivable() ? "can be waived" : "cannot be waived: " + check.not_waivable(),
                  5, Tone::kDim, view);
  }
  return out;
}

bool AnyBlocks(const Checks& checks) { return CountOf(checks, v1::VERDICT_BLOCK) > 0; }

Line CountChecks(const Checks& checks, bool with_zeros) {
  Line counts(std::to_string(CountOf(checks, v1::VERDICT_PASS)) + " passed");
  const auto add = [&counts](size_t count, const std::string& text, Tone tone, bool always) {
    if (count > 0 || always) counts.Add(" · ").Add(text, count > 0 ? tone : Tone::kPlain);
  };
  const size_t warnings = CountOf(checks, v1::VERDICT_WARN);
  const size_t open = CountOf(checks, v1::VERDICT_NOT_CHECKED);
  const size_t waived = CountOf(checks, v1::VERDICT_WAIVED);
  const size_t blocking = CountOf(checks, v1::VERDICT_BLOCK);
  add(warnings, Count(warnings, "warning"), Tone::kWarn, with_zeros);
  add(open, std::to_string(open) + " not checked", Tone::kWarn, false);
  add(waived, std::to_string(waived) + " waived", Tone::kWarn, false);
  add(blocking, std::to_string(blocking) + " blocking", Tone::kBad, with_zeros);
  return counts;
}

Lines RenderChecks(const Checks& checks, const View& view) {
  Lines out{Line("checks   ").Add(CountChecks(checks, true))};
  Append(out, RenderFindings(checks, view));
  return out;
}

Lines RenderFindings(const Checks& checks, const View& view) {
  Lines out;
  for (const v1::Verdict verdict :
       {v1::VERDICT_BLOCK, v1::VERDICT_WAIVED, v1::VERDICT_WARN, v1::VERDICT_PASS}) {
    if (verdict == v1::VERDICT_PASS) AppendNotChecked(out, checks, view);
    if (verdict == v1::VERDICT_PASS && !view.verbose) continue;
    for (const v1::CheckResult& check : checks) {
      if (check.verdict() == verdict) AppendCheck(out, check, view);
    }
  }
  return out;
}

}  // namespace drover::cli
