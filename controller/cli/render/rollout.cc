#include "controller/cli/render/rollout.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/base/words.h"
#include "controller/cli/render/checks.h"
#include "controller/cli/render/downtime.h"
#include "controller/cli/render/drain.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/member_grid.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/short/short_ending.h"
#include "controller/cli/render/text.h"
#include "controller/cli/render/verdict.h"

namespace drover::cli {
namespace {

constexpr size_t kWaitsShown = 4;
constexpr int kLogLinesShown = 10;

std::string ElapsedText(const v1::Rollout& rollout, const View& view) {
  if (!rollout.has_started_at()) return "";
  const Time end = rollout.has_ended_at() ? ToTime(rollout.ended_at()) : view.now;
  std::string text = FormatClock(Span(ToTime(rollout.started_at()), end));
  if (rollout.has_ended_at()) return text;
  const std::string left = LeftWords(rollout.expected_left(), view);
  return left.empty() ? text : text + ", " + left;
}

void AppendHeader(Lines& out, const v1::Rollout& rollout, const View& view) {
  std::vector<std::string> what = {Sanitize(rollout.cluster())};
  const std::string versions = Versions(rollout.from_version(), rollout.to_version());
  if (!versions.empty()) what.push_back(versions);
  what.push_back(StrategyWord(rollout.strategy()));
  std::vector<std::string> progress;
  if (rollout.batches() > 0 && rollout.batch() > 0) {
    progress.push_back("batch " + std::to_string(rollout.batch()) + " of " +
                       std::to_string(rollout.batches()));
  }
  const std::string clock = ElapsedText(rollout, view);
  if (!clock.empty()) progress.push_back(clock);
  const std::string tail = progress.empty() ? "" : " · " + Joined(progress, " · ");
  const Line badge = StateBadge(rollout);
  Line start(KindOf(rollout) + " " + Sanitize(rollout.id()), Tone::kBold);
  start.Add(" · " + Joined(what, " · "));
  Line line = start;
  line.Add(tail);
  // Without a width there is no right edge to stand at.
  if (view.width == 0) {
    out.push_back(line.Add("  ").Add(badge));
  } else if (line.Right(badge, view.width)) {
    out.push_back(line);
  } else {
    out.push_back(start);
    out.push_back(Line().Add(badge).Add(tail));
  }
}

Line SnapshotLine(const v1::SnapshotStatus& snapshot, Time now) {
  Line line("snapshot ");
  line.Add(Sanitize(snapshot.name()) + "  ");
  const Tone tone = snapshot.state() == "SUCCESS"       ? Tone::kGood
                    : snapshot.state() == "IN_PROGRESS" ? Tone::kBusy
                    : snapshot.state().empty()          ? Tone::kDim
                                                        : Tone::kBad;
  line.Add(snapshot.state().empty() ? "not yet" : Sanitize(snapshot.state()), tone);
  if (snapshot.has_started_at()) {
    const Time end = snapshot.has_ended_at() ? ToTime(snapshot.ended_at()) : now;
    line.Add(" " + FormatDuration(Span(ToTime(snapshot.started_at()), end)));
  }
  if (snapshot.shards_total() > 0) {
    line.Add(" · ");
    if (snapshot.shards_done() != snapshot.shards_total()) {
      line.Add(std::to_string(snapshot.shards_done()) + " of ");
    }
    line.Add(std::to_string(snapshot.shards_total()) + " shards");
  }
  if (snapshot.state() == "IN_PROGRESS" && snapshot.bytes_total() > 0) {
    line.Add(" · " + FormatBytes(snapshot.bytes_done()) + " of " +
             FormatBytes(snapshot.bytes_total()));
  }
  if (!snapshot.repository().empty()) {
    line.Add(" · repository " + Sanitize(snapshot.repository()));
  }
  return line;
}

void AppendSurroundings(Lines& out, const v1::Rollout& rollout, const View& view) {
  Line left;
  if (rollout.has_snapshot() && !rollout.snapshot().name().empty()) {
    left = SnapshotLine(rollout.snapshot(), view.now);
  }
  Line right;
  if (!rollout.cluster_health().empty()) {
    right.Add("cluster ").Add(HealthWord(rollout.cluster_health()));
  }
  if (!rollout.changed_settings().empty()) {
    if (!right.empty()) right.Add(" · ");
    right.Add(Sanitize(rollout.changed_settings()), Tone::kWarn);
  }
  if (left.empty()) {
    if (!rollout.backup().empty()) {
      AppendWrapped(out, "backup: " + rollout.backup(), 0, Tone::kPlain, view);
    }
    if (!right.empty()) out.push_back(right);
    return;
  }
  const bool placed = !right.empty() && view.width > 0 && left.Right(right, view.width);
  out.push_back(left);
  if (!right.empty() && !placed) out.push_back(right);
}

void AppendWait(Lines& out, const std::string& who, const v1::Wait& wait, const View& view) {
  std::string text = "◷ " + (who.empty() ? "" : who + " ") + WaitReason(wait);
  if (wait.has_since()) {
    text += " · since " + Brief(Millis(Span(ToTime(wait.since()), view.now).count() / 1000 * 1000));
  }
  if (wait.fixed_length()) {
    text += " · " +
            Brief(std::chrono::ceil<std::chrono::seconds>(Span(view.now, ToTime(wait.until())))) +
            " left";
  } else if (wait.has_until()) {
    const Millis left = ToTime(wait.until()) - view.now;
    text += left > Millis(0) ? " · times out in " + Brief(Millis(left.count() / 1000 * 1000))
                             : " · timed out";
  } else {
    text += " · no limit";
  }
  if (!wait.ends_when().empty()) text += " · ends when " + wait.ends_when();
  AppendWrapped(out, text, 0, Tone::kBusy, view);
}

std::vector<const v1::MemberProgress*> MembersAndCompanions(const v1::Rollout& rollout) {
  std::vector<const v1::MemberProgress*> all;
  for (const v1::MemberProgress& member : rollout.members()) all.push_back(&member);
  for (const v1::MemberProgress& companion : rollout.companions()) all.push_back(&companion);
  return all;
}

// Members that wait for the same thing since the same moment share a line.
struct SharedWait {
  std::string who;
  const v1::Wait* wait;
  bool shared = false;
};

std::vector<SharedWait> WaitsOf(const v1::Rollout& rollout) {
  std::vector<SharedWait> waits;
  std::map<std::string, size_t> by_words;
  if (rollout.has_wait() && !rollout.wait().reason().empty()) {
    waits.push_back({"", &rollout.wait()});
  }
  for (const v1::MemberProgress* member : MembersAndCompanions(rollout)) {
    if (!member->has_wait() || member->wait().reason().empty()) continue;
    const auto [it, is_new] =
        by_words.try_emplace(member->wait().SerializeAsString(), waits.size());
    if (is_new) {
      waits.push_back({MemberName(member->member()), &member->wait()});
    } else {
      waits[it->second].who += ", " + MemberName(member->member());
      waits[it->second].shared = true;
    }
  }
  return waits;
}

void AppendWaits(Lines& out, const v1::Rollout& rollout, const View& view) {
  const std::vector<SharedWait> waits = WaitsOf(rollout);
  for (size_t i = 0; i < std::min(waits.size(), kWaitsShown); ++i) {
    AppendWait(out, waits[i].who + (waits[i].shared ? ":" : ""), *waits[i].wait, view);
  }
  if (waits.size() <= kWaitsShown) return;
  out.push_back(Line("… and " + Count(waits.size() - kWaitsShown, "more wait"), Tone::kDim));
}

void AppendPendingPause(Lines& out, const v1::Rollout& rollout, const View& view) {
  const v1::RolloutState state = rollout.state();
  if (state == v1::ROLLOUT_STATE_PAUSED || state == v1::ROLLOUT_STATE_RESTORING) return;
  for (const v1::Hold& hold : rollout.holds()) {
    if (hold.cause() != v1::PAUSE_CAUSE_OPERATOR) continue;
    AppendWrapped(out,
                  "pause requested: it takes effect after the nodes in progress, or when they "
                  "have waited for 30 s",
                  0, Tone::kWarn, view);
  }
}

// Leaves out what `said` has, and adds to it.
void AppendFailure(Lines& out, const v1::MemberProgress& member, std::string& said,
                   const View& view) {
  const v1::MemberFailure& failure = member.failure();
  const v1::MemberRef& ref = member.member();
  const std::string why = UnsaidFailure(failure, said);
  const std::string when = failure.step() == v1::MEMBER_STATE_DONE
                               ? "after it was done"
                               : "while " + StepWord(failure.step());
  AppendWrapped(out, "✖ " + MemberName(ref) + " failed " + when + (why.empty() ? "" : ": " + why),
                0, Tone::kBad, view);
  if (said.find(failure.evidence()) == std::string::npos) {
    AppendWrapped(out, "evidence: " + failure.evidence(), 2, Tone::kPlain, view);
    said += "\n" + failure.evidence();
  }
  if (member.unclean_stop()) {
    AppendWrapped(out, "its previous shutdown was not clean", 2, Tone::kWarn, view);
  }
  if (failure.log_lines().empty() || !failure.root_cause().empty()) return;
  AppendWrapped(
      out,
      "its last log lines (" + ref.host() + "/" + ref.project() + "/" + ref.service() + "):", 2,
      Tone::kPlain, view);
  for (int i = std::max(0, failure.log_lines_size() - kLogLinesShown); i < failure.log_lines_size();
       ++i) {
    std::string text = Sanitize(failure.log_lines(i));
    std::replace(text.begin(), text.end(), '\n', ' ');
    out.push_back(Line("  │ ", Tone::kDim).Add(text));
  }
}

// Blocks behind the grid, each behind an empty line.
void AppendBlock(Lines& out, const Lines& block) {
  if (block.empty()) return;
  if (!out.empty()) out.emplace_back();
  Append(out, block);
}

Lines Reason(const v1::Rollout& rollout, const View& view) {
  Lines out;
  if (rollout.reason().empty()) return out;
  const bool bad =
      rollout.state() == v1::ROLLOUT_STATE_FAILED || rollout.state() == v1::ROLLOUT_STATE_ABORTED;
  std::string word = StateWord(rollout.state());
  for (char& c : word) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  AppendWrapped(out, word + ": " + rollout.reason(), 0, bad ? Tone::kBad : Tone::kWarn, view);
  return out;
}

Lines Outcome(const v1::Rollout& rollout, const View& view) {
  Lines out;
  const Tone tone = rollout.state() == v1::ROLLOUT_STATE_SUCCEEDED ? Tone::kGood : Tone::kPlain;
  for (const std::string& text : rollout.outcome()) AppendWrapped(out, text, 0, tone, view);
  for (const std::string& text : {DowntimeTimes(rollout, view.now), MissedWrites(rollout)}) {
    if (!text.empty()) AppendWrapped(out, text, 0, Tone::kPlain, view);
  }
  for (const v1::StackProblem& problem : rollout.problems()) {
    AppendWrapped(out, "problem: " + problem.text(), 0, Tone::kWarn, view);
    if (!problem.command().empty()) AppendWrapped(out, problem.command(), 2, Tone::kBold, view);
  }
  return out;
}

Lines PendingUndo(const v1::Rollout& rollout, const View& view) {
  Lines out;
  for (const v1::PendingUndo& undo : rollout.pending_undo()) {
    AppendWrapped(out, undo.text(), 0, Tone::kWarn, view);
    for (int i = std::max(0, undo.output_size() - kLogLinesShown); i < undo.output_size(); ++i) {
      out.push_back(Line("  │ ", Tone::kDim).Add(Sanitize(undo.output(i))));
    }
  }
  return out;
}

Lines NextCommands(const v1::Rollout& rollout, const View& view) {
  Lines out;
  if (rollout.next_commands().empty()) return out;
  out.emplace_back("what you can do now");
  const bool recommends =
      rollout.state() == v1::ROLLOUT_STATE_PAUSED || rollout.state() == v1::ROLLOUT_STATE_FAILED;
  // Only the newest rollout of a cluster has next steps. Otherwise the first action is the choice.
  const bool is_chosen = recommends && !rollout.next_steps().empty();
  if (is_chosen) Append(out, RenderNextSteps(rollout.next_steps(), view));
  const size_t first_other = is_chosen ? 0 : 1;
  std::vector<std::string> commands, last;
  for (int i = 0; i < rollout.next_commands_size(); ++i) {
    const v1::ActionPurpose purpose =
        i < rollout.actions_size() ? rollout.actions(i).purpose() : v1::ACTION_PURPOSE_UNSPECIFIED;
    const bool only_shows =
        purpose == v1::ACTION_PURPOSE_SHOW || purpose == v1::ACTION_PURPOSE_LIST_EVENTS;
    (recommends && only_shows ? last : commands).push_back(rollout.next_commands(i));
  }
  commands.insert(commands.end(), last.begin(), last.end());
  for (size_t i = 0; i < commands.size(); ++i) {
    if (recommends && i == first_other) out.emplace_back("other options", Tone::kDim);
    AppendWrapped(out, commands[i], 2, recommends && i >= first_other ? Tone::kDim : Tone::kBold,
                  view);
  }
  return out;
}

Lines Below(const v1::Rollout& rollout, const View& view) {
  Lines out;
  Lines waits;
  // The wait of a rollout that a failure has paused only repeats its reason.
  const bool has_failed = rollout.state() == v1::ROLLOUT_STATE_PAUSED &&
                          rollout.pause_cause() == v1::PAUSE_CAUSE_FAILURE;
  if (!HasEnded(rollout.state()) && !has_failed) AppendWaits(waits, rollout, view);
  AppendPendingPause(waits, rollout, view);
  AppendBlock(out, waits);
  if (rollout.state() == v1::ROLLOUT_STATE_FAILED && AnyBlocks(rollout.checks())) {
    AppendBlock(out, RenderChecks(rollout.checks(), view));
  } else {
    AppendBlock(out, RenderWaived(rollout.checks(), view));
  }
  AppendBlock(out, RenderEnding(rollout, view));
  Lines rollback;
  if (!rollout.rollback().empty()) {
    AppendWrapped(rollback, rollout.rollback(), 0, Tone::kDim, view);
  }
  AppendBlock(out, rollback);
  if (!view.notice.empty()) {
    Lines notice;
    AppendWrapped(notice, view.notice, 0, Tone::kWarn, view);
    AppendBlock(out, notice);
  }
  return out;
}

}  // namespace

Lines RenderEnding(const v1::Rollout& rollout, const View& given) {
  const View view = WithServiceNames(given, rollout.members());
  Lines out;
  AppendBlock(out, Reason(rollout, view));
  std::string said = rollout.reason();
  Lines failures;
  for (const v1::MemberProgress* member : MembersAndCompanions(rollout)) {
    if (member->has_failure()) AppendFailure(failures, *member, said, view);
  }
  AppendBlock(out, failures);
  AppendBlock(out, Outcome(rollout, view));
  AppendBlock(out, PendingUndo(rollout, view));
  const bool running = !HasEnded(rollout.state()) && rollout.state() != v1::ROLLOUT_STATE_PAUSED;
  // Without a limit, only an operator may be able to end the wait.
  const bool may_hang = rollout.state() == v1::ROLLOUT_STATE_RESTORING && rollout.has_wait() &&
                        !rollout.wait().has_until();
  if (!running || may_hang) AppendBlock(out, NextCommands(rollout, view));
  return out;
}

Lines RenderRollout(const v1::Rollout& rollout, const View& given) {
  const View view = WithServiceNames(given, rollout.members());
  Lines out;
  AppendHeader(out, rollout, view);
  AppendSurroundings(out, rollout, view);
  const Lines below = Below(rollout, view);
  const int others = static_cast<int>(out.size() + below.size()) + 3;
  const int rows = view.height == 0 ? 0 : std::max(1, view.height - others);
  AppendBlock(out, RenderMemberGrid(rollout, rows, view));
  AppendBlock(out, below);
  if (view.height > 0 && out.size() > static_cast<size_t>(view.height)) {
    out.resize(static_cast<size_t>(view.height));
  }
  return out;
}

}  // namespace drover::cli
