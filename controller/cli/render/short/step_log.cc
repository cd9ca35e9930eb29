#include "controller/cli/render/short/step_log.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "controller/cli/render/format.h"
#include "controller/cli/render/member_grid.h"
#include "controller/cli/render/service_names.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr int kTimeColumn = 46;
constexpr Millis kSlowStep{60'000};
constexpr Millis kSlowRequest{5'000};
constexpr size_t kMostRunningSteps = 5;

struct FinishedStep {
  std::string text;
  Tone tone = Tone::kGood;
};

std::string EventField(const v1::Event& event, const std::string& name) {
  const auto found = event.fields().find(name);
  return found == event.fields().end() ? "" : found->second;
}

std::string ShownName(const v1::MemberRef& node, const View& view) {
  return view.in_fleet ? MemberName(node) : Sanitize(node.service());
}

std::string ServiceOfEvent(const v1::Event& event, const v1::Rollout& rollout, const View& view) {
  for (const auto* list : {&rollout.members(), &rollout.companions()}) {
    for (const v1::MemberProgress& one : *list) {
      if (one.member().name() == event.member()) return ShownName(one.member(), view);
    }
  }
  return Sanitize(event.member());
}

std::optional<FinishedStep> StepOfEvent(const v1::Event& event, const v1::Rollout& rollout,
                                        const View& view) {
  const std::string service = ServiceOfEvent(event, rollout, view);
  const std::string& kind = event.kind();
  if (kind == "snapshot.done") return {{"Took the snapshot"}};
  if (kind == "writes.copied") {
    const bool is_whole = EventField(event, "complete") == "true";
    return {{is_whole ? "Copied the writes" : "Not all writes were copied",
             is_whole ? Tone::kGood : Tone::kBad}};
  }
  if (kind == "member.copied") return {{"Backed up the data of " + service}};
  if (kind == "member.volume") return {{"Replaced the data of " + service}};
  if (kind == "member.returned") return {{"Restored the container of " + service}};
  if (kind == "member.restarted") return {{"Started " + service + " again"}};
  if (kind == "member.failed") return {{service + " failed", Tone::kBad}};
  if (kind == "member.trial") {
    const std::string result = EventField(event, "result");
    if (result == "inconclusive")
      return {{"Trial start of " + service + ": inconclusive", Tone::kWarn}};
    return {{"Trial start of " + service, result == "started" ? Tone::kGood : Tone::kBad}};
  }
  if (kind == "operation.ended" && EventField(event, "verb") == "PullImage" &&
      EventField(event, "state") == "SUCCEEDED" && !rollout.repair()) {
    return {
        {(EventField(event, "local").empty() ? "Pulled" : "Found") + (" the image of " + service)}};
  }
  const std::string to = EventField(event, "to");
  if (kind != "member.step" || to == "FAILED" || to == "PENDING") return std::nullopt;
  const bool is_companion = std::ranges::any_of(rollout.companions(), [&event](const auto& one) {
    return one.member().name() == event.member();
  });
  if (EventField(event, "from") == "STOP" && !is_companion && !rollout.repair())
    return {{"Stopped " + service}};
  if (EventField(event, "from") == "JOINED") return {{"Started " + service}};
  return std::nullopt;
}

// Events that explain a delay, or that the outcome does not repeat.
bool IsWorthANote(const v1::Event& event) {
  static const std::set<std::string> kKinds = {
      "agent.lost",      "controller.recovered", "member.unclean", "member.hook_skipped",
      "member.differs",  "rollout.waits",        "writes.copying", "rollback.opening",
      "rollback.opened", "rollback.reverting",   "member.followed"};
  return kKinds.contains(event.kind()) && EventField(event, "routine").empty();
}

std::string WholeSeconds(Millis span) {
  return Brief(Millis(std::max<int64_t>(1, (span.count() + 500) / 1000) * 1000));
}

// ": 1.2 GB of 4 GB, about 20 s left"
std::string BytesAndTimeLeft(uint64_t done, uint64_t total, Millis elapsed) {
  if (total == 0) return "";
  std::string text = ": " + FormatBytes(done) + " of " + FormatBytes(total);
  if (done == 0 || done >= total) return text;
  const double left = static_cast<double>(elapsed.count()) * static_cast<double>(total - done) /
                      static_cast<double>(done);
  return text + ", about " + WholeSeconds(Millis(static_cast<int64_t>(left))) + " left";
}

std::string RunningStepOf(const v1::MemberProgress& member, const View& view) {
  const std::string service = ShownName(member.member(), view);
  for (const v1::Cell& cell : member.cells()) {
    if (cell.state() != v1::CELL_STATE_RUNNING) continue;
    const Millis elapsed = Span(ToTime(cell.started_at()), view.now);
    if (cell.column() == v1::COLUMN_PREFETCH) {
      return "Pulling the image of " + service +
             BytesAndTimeLeft(cell.bytes_done(), cell.bytes_total(), elapsed);
    }
    if (member.state() == v1::MEMBER_STATE_COPY) {
      return "Copying the data of " + service +
             BytesAndTimeLeft(cell.bytes_done(), cell.bytes_total(), elapsed);
    }
    const std::string doing = cell.column() == v1::COLUMN_STOP      ? "Stopping "
                              : cell.column() == v1::COLUMN_RECOVER ? "Opening the shards of "
                                                                    : "Starting ";
    const bool is_slow = elapsed >= kSlowStep && member.has_wait() &&
                         (cell.column() == v1::COLUMN_RECOVER || !member.booting());
    return doing + service + ", " + WholeSeconds(elapsed) +
           (is_slow ? "; it " + WaitReason(member.wait()) : "");
  }
  return member.has_wait() ? service + " " + WaitReason(member.wait()) : "";
}

// Shards may wait for the rollout's own step, such as the restore of a snapshot.
bool HoldsUpShards(const v1::Rollout& rollout, Time now) {
  const auto is_slow = [now](const v1::Cell& cell) {
    return cell.column() == v1::COLUMN_RECOVER && cell.state() == v1::CELL_STATE_RUNNING &&
           Span(ToTime(cell.started_at()), now) >= kSlowRequest;
  };
  return rollout.has_wait() && std::ranges::any_of(rollout.members(), [&](const auto& member) {
           return !member.has_wait() && std::ranges::any_of(member.cells(), is_slow);
         });
}

}  // namespace

Lines StepLog::Describe(const v1::Event& event, const v1::Rollout& rollout, const View& given) {
  const View view = WithServiceNames(given, rollout.members());
  const Time at = ToTime(event.time());
  if (event.kind() == "rollout.state" || phase_since_ == Time{}) phase_since_ = at;
  Lines out;
  if (IsWorthANote(event)) AppendWrapped(out, event.text(), 4, Tone::kDim, view);
  Time& since = step_since_[event.member()];
  if (const auto step = StepOfEvent(event, rollout, view)) {
    const char* sign = step->tone == Tone::kGood ? "✔" : step->tone == Tone::kBad ? "✖" : "!";
    const std::string took = WholeSeconds(Span(std::max(since, phase_since_), at));
    Line line("  ");
    line.Add(sign, step->tone).Add(" " + step->text + " ").To(kTimeColumn - DisplayWidth(took));
    out.push_back(line.Add(took, Tone::kDim));
    if (step->tone == Tone::kWarn) {
      AppendWrapped(out, EventField(event, "evidence"), 4, Tone::kDim, view);
    }
    since = at;
  }
  const std::string to = EventField(event, "to");
  if (event.kind() == "writes.copying") since = at;
  if (event.kind() == "member.step" && (to == "STOP" || to == "COPY" || to == "SET_IMAGE"))
    since = at;
  return out;
}

Lines RenderRunningStep(const v1::Rollout& rollout, const View& given) {
  if (HasEnded(rollout.state()) || rollout.state() == v1::ROLLOUT_STATE_PAUSED) return {};
  const View view = WithServiceNames(given, rollout.members());
  std::vector<std::string> steps;
  if (const v1::SnapshotStatus& snapshot = rollout.snapshot(); snapshot.state() == "IN_PROGRESS") {
    steps.push_back("Taking the snapshot" +
                    BytesAndTimeLeft(snapshot.bytes_done(), snapshot.bytes_total(),
                                     Span(ToTime(snapshot.started_at()), view.now)));
  }
  for (const auto* list : {&rollout.members(), &rollout.companions()}) {
    for (const v1::MemberProgress& member : *list) steps.push_back(RunningStepOf(member, view));
  }
  std::erase(steps, "");
  if (const v1::Wait& wait = rollout.wait(); wait.fixed_length()) {
    steps = {"Drover " + WaitReason(wait) + "; " +
             WholeSeconds(Span(view.now, ToTime(wait.until()))) + " left"};
  } else if (steps.empty() || HoldsUpShards(rollout, view.now)) {
    steps = {rollout.has_wait() ? "Drover " + WaitReason(wait) : "Working"};
  }
  if (const size_t count = steps.size(); count > kMostRunningSteps) {
    steps.resize(kMostRunningSteps);
    steps.back() = "and " + std::to_string(count - kMostRunningSteps + 1) + " more";
  }
  Lines out;
  for (const std::string& step : steps) {
    Line start = Line("  ").Add("◷", Tone::kBusy).Add(" ");
    for (const std::string& part : Wrap(view.rewrite(step), view.width - start.width()))
      out.push_back(std::exchange(start, Line("    ")).Add(part));
  }
  if (view.height > 0) out.resize(std::min(out.size(), static_cast<size_t>(view.height)));
  if (!view.notice.empty()) AppendWrapped(out, view.notice, 4, Tone::kWarn, view);
  return out;
}

}  // namespace drover::cli
