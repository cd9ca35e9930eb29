#include "web/notify/queue.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

namespace drover::web::notify {
namespace {

constexpr std::array<Millis, 4> kPauses = {Millis(10'000), Millis(30'000), Millis(120'000),
                                           Millis(600'000)};
constexpr Millis kLongPause{3'600'000};
constexpr Millis kGiveUp{24LL * 3'600'000};
// So much longer at most than a pause says, so that not all come back at once.
constexpr double kJitter = 0.2;
// What is only good to know comes together: a campaign of many clusters is no flood.
constexpr Millis kCollect{30'000};
// More than anybody reads; beyond it the oldest are forgotten.
constexpr size_t kMostNotices = 500;

bool HasUrgent(const std::map<std::string, Notice>& notices) {
  return std::any_of(notices.begin(), notices.end(), [](const auto& entry) {
    return entry.second.needs_you || entry.second.resolved;
  });
}

// Drops the oldest notice that is only informational. The others are bounded by the open problems.
void ForgetOldest(std::map<std::string, Notice>* notices) {
  const auto rank = [](const auto& entry) {
    return std::pair(entry.second.needs_you || entry.second.resolved, entry.second.at);
  };
  const auto oldest = std::ranges::min_element(*notices, {}, rank);
  if (!rank(*oldest).first) notices->erase(oldest);
}

}  // namespace

std::string Name(Verdict verdict) {
  switch (verdict) {
    case Verdict::kDelivered:
      return "delivered";
    case Verdict::kFailed:
      return "failed";
    case Verdict::kGivenUp:
      return "given_up";
    case Verdict::kGone:
      return "gone";
  }
  return "failed";
}

std::string Plain(const std::string& text) {
  std::string plain;
  for (const char c : text) {
    plain += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '-';
  }
  return plain;
}

void Queue::Changed(Time now) { state_.stamp = std::max(state_.stamp + 1, ToUnixMillis(now)); }

void Queue::Put(const Notice& notice, Time now) {
  const bool alerted = state_.alerted.contains(notice.subject) ||
                       std::ranges::any_of(sending_, [&](const Notice& sent) {
                         return sent.needs_you && sent.subject == notice.subject;
                       });
  const bool resolves = alerted && !notice.needs_you;
  const bool wanted =
      Fits(target_.clusters, notice) && !notice.over && (notice.needs_you || target_.all);
  if (!resolves && !wanted) {
    if (state_.notices.erase(notice.subject) > 0) Changed(now);
    return;
  }
  Changed(now);
  Notice& kept = state_.notices[notice.subject];
  kept = notice;
  kept.stamp = state_.stamp;
  kept.resolved = resolves;
  if (resolves) kept.summary = "Resolved: " + kept.summary;
  if (!target_.log_lines) kept.log_lines.clear();
  if (state_.notices.size() > kMostNotices) ForgetOldest(&state_.notices);
  // A target that was away for hours is tried at once when somebody is needed.
  if (notice.needs_you) state_.next = std::min(state_.next, now);
}

bool Queue::CatchUp(const Notice& problem, Time now) {
  if (state_.alerted.contains(problem.subject) || state_.notices.contains(problem.subject) ||
      !Fits(target_.clusters, problem))
    return false;
  Put(problem, now);
  return true;
}

void Queue::Restore(State state) {
  state_ = std::move(state);
  if (!state_.failing_since || state_.notices.empty()) return;
  problem_ = "deliveries were failing before drover-web restarted";
  problem_since_ = *state_.failing_since;
  state_.next = Time();  // the settings may have been fixed
}

std::optional<Time> Queue::Due() const {
  if (!sending_.empty() || off_ || state_.notices.empty()) return std::nullopt;
  Time due = std::max(state_.next, state_.asked_to_wait);
  if (!HasUrgent(state_.notices) && state_.tried_at)
    due = std::max(due, *state_.tried_at + kCollect);
  return due;
}

std::optional<Message> Queue::Take(const std::string& fleet, Time now) {
  const std::optional<Time> due = Due();
  if (!due || *due > now) return std::nullopt;
  Message message;
  message.id = Plain(fleet) + "_" + std::to_string(state_.stamp) + "_" + Plain(target_.name);
  for (const auto& [subject, notice] : state_.notices) message.notices.push_back(notice);
  std::stable_sort(message.notices.begin(), message.notices.end(),
                   [](const auto& a, const auto& b) {
                     return a.needs_you != b.needs_you ? a.needs_you : a.at < b.at;
                   });
  if (message.notices.size() > kMostNotices) message.notices.resize(kMostNotices);
  if (state_.alerted.empty()) state_.source = fleet;
  message.source = state_.source;
  if (IsPager()) {
    message.notices.resize(1);
    // A trigger whose reply is lost has still opened an incident.
    if (message.NeedsYou()) state_.alerted.insert(message.notices.front().subject);
  }
  sending_ = message.notices;
  return message;
}

void Queue::Remove(const Notice& sent, bool delivered) {
  if (sent.needs_you && delivered) {
    state_.alerted.insert(sent.subject);
  } else {
    state_.alerted.erase(sent.subject);
  }
  // What came meanwhile is a message of its own.
  const auto kept = state_.notices.find(sent.subject);
  if (kept != state_.notices.end() && kept->second.stamp == sent.stamp) state_.notices.erase(kept);
}

Verdict Queue::Ended(const Outcome& outcome, Time now) {
  const std::vector<Notice> sent = std::exchange(sending_, {});
  if (problem_.empty()) problem_since_ = now;
  problem_ = outcome.ok() ? outcome.rejected : outcome.problem;
  state_.tried_at = now;
  if (!outcome.ok()) {
    if (outcome.gone()) {
      off_ = true;
      return Verdict::kGone;
    }
    const auto attempt = static_cast<size_t>(state_.attempts++);
    if (!state_.failing_since) state_.failing_since = now;
    const Millis pause = attempt < kPauses.size() ? kPauses[attempt] : kLongPause;
    const auto more =
        static_cast<int64_t>(static_cast<double>(pause.count()) * kJitter * chance_());
    state_.next = now + pause + Millis(more);
    if (outcome.retry_after) state_.asked_to_wait = now + std::min(*outcome.retry_after, kGiveUp);
    if (now - *state_.failing_since < kGiveUp) return Verdict::kFailed;
  }
  for (const Notice& notice : sent) Remove(notice, outcome.ok());
  Changed(now);
  state_.attempts = 0;
  state_.failing_since.reset();
  state_.next = Time();
  return outcome.ok() ? Verdict::kDelivered : Verdict::kGivenUp;
}

}  // namespace drover::web::notify
