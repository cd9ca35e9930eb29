#include "controller/cli/watch/watch_output.h"

#include <algorithm>
#include <utility>

#include "controller/cli/render/event.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr Millis kRedraw{200};
// Running clocks on the screen.
constexpr Millis kTick{1000};
constexpr Millis kLongestSilence{30'000};

std::unique_ptr<Screen> ScreenOf(Session& session) {
  const Environment& env = session.env();
  const bool can_draw = env.out_is_terminal && env.variable("TERM") != "dumb";
  return session.is_table() && can_draw ? std::make_unique<Screen>(*env.out) : nullptr;
}

}  // namespace

void PrintEvent(Session& session, const v1::Event& event, bool with_rollout) {
  std::ostream& out = *session.env().out;
  if (session.options().format == Format::kNdjson) {
    out << EventJson(event) << "\n" << std::flush;
  } else if (session.is_table()) {
    View view = session.OutView();
    view.width = 0;
    out << Print({RenderEvent(event, with_rollout)}, view) << std::flush;
  }
}

WatchOutput::WatchOutput(Session& session, uint64_t since, Render render)
    : session_(session), since_(since), render_(std::move(render)), screen_(ScreenOf(session)) {}

void WatchOutput::Take(const Events& events) {
  for (const v1::Event& event : events) {
    // After a new connection the last ones may come again.
    if (event.sequence() <= since_) continue;
    since_ = event.sequence();
    if (!describe_ || !session_.is_table()) {
      if (!screen_) PrintEvent(session_, event, false);
    } else if (const Lines lines = describe_(event); !lines.empty()) {
      if (screen_) screen_->Draw("");
      session_.Explain(lines);
      printed_at_ = Steady::now();
    }
  }
  as_of_ = session_.env().clock->Now();
  is_new_ = true;
}

WatchOutput::Steady::time_point WatchOutput::Draw(const std::string& notice) {
  if (Steady::now() - drawn_at_ >= (is_new_ ? kRedraw : kTick)) Redraw(notice, false);
  return drawn_at_ + (is_new_ ? kRedraw : kTick);
}

WatchOutput::Steady::time_point WatchOutput::BreakSilence(const std::string& notice) {
  if (!describe_ || !session_.is_table()) return Steady::time_point::max();
  if (Steady::now() - printed_at_ >= kLongestSilence) {
    View view = session_.OutView();
    view.notice = notice;
    session_.Explain(render_(view));
    printed_at_ = Steady::now();
  }
  return printed_at_ + kLongestSilence;
}

Exit WatchOutput::Leave(FollowEnd end, const grpc::Status& status, const std::string& what,
                        const std::string& id) {
  Exit exit = Exit::kWatchEnded;
  if (end == FollowEnd::kFailed) {
    exit = session_.Fail(status);
    if (as_of_ == Time{}) return exit;  // there may be none
  } else {
    const bool by_time = end == FollowEnd::kTimeout;
    session_.Say(std::string(by_time ? "the watch timed out" : "detached") +
                 ": it was not canceled");
  }
  session_.Say("the " + what + " continues; follow it with: drover rollout watch " + id +
               (screen_ ? "" : " --since " + std::to_string(since_)));
  return exit;
}

void WatchOutput::Redraw(const std::string& notice, bool whole) {
  View view = session_.OutView();
  view.as_of = as_of_;
  view.notice = notice;
  // Erasing behind a line that fills the last column would erase its last character.
  view.width = std::max(20, view.width - 1);
  // The last row is the cursor's.
  if (!whole) view.height = std::max(4, session_.env().size().rows - 1);
  drawn_at_ = Steady::now();
  is_new_ = false;
  const int columns = session_.env().size().columns, rows = view.height;
  Lines lines = render_(view);
  // The terminal wraps commands, and rows that scroll away could not be redrawn.
  while (view.height > 4 && RowsOf(Print(lines, view), columns) > rows) {
    --view.height;
    lines = render_(view);
  }
  if (!lines.empty() || describe_) screen_->Draw(Print(lines, view), columns);
}

}  // namespace drover::cli
