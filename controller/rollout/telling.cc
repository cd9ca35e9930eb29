// What is said of waits: a reason once, however often it comes again, and a wait only where it
// lasts.
#include <algorithm>
#include <cctype>
#include <vector>

#include "controller/rollout/engine.h"
#include "controller/rollout/planning/inventory.h"

namespace drover::rollout {
namespace {

constexpr Millis kLasts{30'000};
// Of one wait: whatever comes after these is shown and makes no event.
constexpr size_t kMostTold = 10;

// Numbers that stand alone are counts: they change while the reason stays the same.
std::string WithoutCounts(const std::string& text) {
  const auto is_digit = [](char c) { return std::isdigit(static_cast<unsigned char>(c)) != 0; };
  const std::string before = " (,/", behind = " ),;:/%";
  std::string kept;
  for (size_t at = 0; at < text.size();) {
    size_t end = at;
    while (end < text.size() && is_digit(text[end])) ++end;
    const bool begins = at == 0 || before.find(text[at - 1]) != std::string::npos;
    const bool ends = end == text.size() || behind.find(text[end]) != std::string::npos;
    if (end == at) {
      kept += text[at++];
      continue;
    }
    kept += begins && ends ? "#" : text.substr(at, end - at);
    at = end;
  }
  return kept;
}

// Whether who has read `told` knows `text`: a wait for the cluster has its error in its reason.
bool SaysTheSame(const std::string& told, const std::string& text) {
  const std::string a = WithoutCounts(told), b = WithoutCounts(text);
  return a.find(b) != std::string::npos || b.find(a) != std::string::npos;
}

bool WasTold(const Wait& wait, const std::string& text) {
  return std::any_of(wait.told.begin(), wait.told.end(),
                     [&text](const std::string& told) { return SaysTheSame(told, text); });
}

// Of two that take turns the second one counts: what refuses the call, and not the call.
bool Lasts(const Engine& e, const std::optional<Wait>& wait) {
  return wait && wait->before_since <= wait->since && e.now() - wait->since >= kLasts;
}

// The first refusal was reported as an error, which may be brief. That it blocks a rollback is
// news.
std::string NewsOf(const Engine& e, const Wait& wait) {
  const bool blocks = e.plan().undo && wait.ends_when.kind == WaitKind::kRefusedRequest;
  return blocks ? "refusal-" + Checksum(WithoutCounts(wait.reason)) : wait.reason;
}

void SayWait(Engine& e, int slot, const Wait& wait) {
  std::map<std::string, std::string> fields = {{"since", FormatTime(wait.since)},
                                               {"ends_when", EndsWhen(wait)}};
  if (wait.until) fields["until"] = FormatTime(*wait.until);
  if (wait.ends_when.kind == WaitKind::kOperation || wait.ends_when.kind == WaitKind::kCopy ||
      (wait.ends_when.kind == WaitKind::kNodeJoins && e.member(slot).join_fault.empty()))
    fields["routine"] = "true";
  const std::string who = slot == kOwnSlot ? "" : e.planned(slot).name + " ";
  std::string text = who + "waits for " + wait.reason + "; this ends when " + EndsWhen(wait);
  if (wait.until > e.now() && wait.ends_when.kind != WaitKind::kStaysHealthy &&
      wait.ends_when.kind != WaitKind::kWindow)
    text += ", or times out in " +
            FormatDuration(std::chrono::ceil<std::chrono::seconds>(*wait.until - e.now()));
  e.Say("rollout.waits", text, slot, std::move(fields));
}

}  // namespace

bool IsNews(Engine& e, int slot, const std::string& text) {
  std::optional<Wait>& wait = slot < 0 ? e.r().wait : e.member(slot).wait;
  if (!wait) return true;
  if (WasTold(*wait, text) || wait->told.size() >= kMostTold) return false;
  wait->told.push_back(text);
  return true;
}

void SayLastingWaits(Engine& e) {
  // What an operator is waited for was said when the rollout paused.
  if (HasEnded(e.r().phase) || e.r().phase == Phase::kPaused) return;
  if (Lasts(e, e.r().wait) && IsNews(e, kOwnSlot, NewsOf(e, *e.r().wait))) {
    SayWait(e, kOwnSlot, *e.r().wait);
  }
  // Of members that wait for the same kind of thing one speaks for all.
  std::vector<WaitCondition> said;
  for (int i = 0; i < e.slots(); ++i) {
    const std::optional<Wait>& wait = e.member(i).wait;
    if (wait && WasTold(*wait, wait->reason)) said.push_back(wait->ends_when);
  }
  for (int i = 0; i < e.slots(); ++i) {
    const std::optional<Wait>& wait = e.member(i).wait;
    if (!Lasts(e, wait) || std::ranges::count(said, wait->ends_when) > 0) continue;
    if (!IsNews(e, i, wait->reason)) continue;
    said.push_back(wait->ends_when);
    SayWait(e, i, *wait);
  }
}

}  // namespace drover::rollout
