#include "web/notify/asking.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/base/person_name.h"
#include "web/notify/queue.h"
#include "web/notify/words.h"

namespace drover::web::notify {
namespace {

namespace pb = drover::control::v1;

constexpr int kTellProblem = 3;

std::string TextAt(const nlohmann::json& json, const char* key) {
  const auto found = json.find(key);
  return found != json.end() && found->is_string() ? found->get<std::string>() : "";
}

Notice News(const Asking::Ask& ask, const std::string& summary, const std::string& reason,
            Time now) {
  Notice notice = ask.notice;
  notice.subject += " answer";
  notice.kind = "rollout.answer";
  notice.needs_you = true;
  notice.summary = notice.cluster + ": " + summary;
  notice.reason = reason;
  notice.at = now;
  return notice;
}

// People are told of one that lasts, and once.
std::vector<Notice> Problem(Asking::Ask* ask, const std::string& problem, Time now) {
  if (problem.empty()) return {};
  ask->problem = problem;
  if (++ask->problems != kTellProblem) return {};
  return {News(*ask, "the approval request is failing",
               problem + "; Drover keeps retrying, and the rollout stays paused", now)};
}

}  // namespace

const pb::Hold* PendingApproval(const pb::Rollout& rollout) {
  if (rollout.state() != pb::ROLLOUT_STATE_PAUSED) return nullptr;
  for (const pb::Hold& hold : rollout.holds()) {
    if (hold.cause() == pb::PAUSE_CAUSE_RULE || hold.cause() == pb::PAUSE_CAUSE_NO_RETURN)
      return &hold;
  }
  return nullptr;
}

Answer ReadAnswer(const Outcome& outcome) {
  Answer answer;
  if (!outcome.ok()) {
    answer.problem = outcome.problem;
    return answer;
  }
  const auto json = nlohmann::json::parse(outcome.answer, nullptr, false);
  // "Not yet" may be said in any way.
  if (!json.is_object() || !json.contains("answer")) return answer;
  const std::string word = TextAt(json, "answer"), by = TextAt(json, "by");
  if (word != "go" && word != "stop") return answer;
  if (!IsPersonName(by)) {
    answer.problem = "the approver answered " + word +
                     " without a name: expected \"by\" with letters, digits "
                     "and -_.@, at most 64";
    return answer;
  }
  answer.word = word == "go" ? Answer::Word::kGo : Answer::Word::kStop;
  answer.by = by;
  return answer;
}

std::vector<Notice> Asking::Look(const pb::Rollout& rollout, Time now) {
  const auto known = asks_.find(rollout.id());
  // The same pause, while it puts back what it owes.
  if (known != asks_.end() && rollout.state() == pb::ROLLOUT_STATE_RESTORING) return {};
  const pb::Hold* const hold = PendingApproval(rollout);
  if (hold == nullptr) return Forget(rollout.id(), now);
  const Time since = rollout.has_wait() ? ToTime(rollout.wait().since()) : now;
  const bool denied = !hold->denied_by().empty();
  if (known != asks_.end() && known->second.reason == hold->reason() &&
      (!known->second.went || since <= known->second.since)) {
    known->second.denial_recorded = denied;
    known->second.over = known->second.over || denied;
    return {};
  }
  std::vector<Notice> ended = Forget(rollout.id(), now);
  const auto question =
      std::find_if(questions_.begin(), questions_.end(),
                   [&](const Question& one) { return Fits(one.clusters, rollout.cluster()); });
  if (question == questions_.end() || denied) return ended;
  Ask ask;
  ask.question = static_cast<size_t>(question - questions_.begin());
  ask.reason = hold->reason();
  ask.since = since;
  ask.notice = NoticeOf(rollout, now);
  ask.next = now;
  asks_[rollout.id()] = std::move(ask);
  return ended;
}

std::vector<Notice> Asking::Forget(const std::string& rollout, Time now) {
  const auto known = asks_.extract(rollout);
  if (!known) return {};
  return {ResolutionOf(
      News(known.mapped(), "the rollout no longer waits for this approval", "", now), now)};
}

void Asking::ReopenApproved() {
  for (auto& [rollout, ask] : asks_) {
    if (ask.went) ask.since = Time();
  }
}

std::vector<Denial> Asking::UnrecordedDenials() const {
  std::vector<Denial> denials;
  for (const auto& [rollout, ask] : asks_) {
    if (!ask.denied_by.empty() && !ask.denial_recorded)
      denials.push_back({rollout, ask.reason, ask.denied_by});
  }
  return denials;
}

std::optional<Time> Asking::NextOf(size_t question) const {
  std::optional<Time> next;
  for (const auto& [rollout, ask] : asks_) {
    if (ask.question != question || ask.over) continue;
    next = next ? std::min(*next, ask.next) : ask.next;
  }
  return next;
}

std::optional<Asking::Due> Asking::Take(size_t question, const std::string& fleet, Time now) {
  for (auto& [rollout, ask] : asks_) {
    if (ask.question != question || ask.over || ask.next > now) continue;
    const Question& asked = questions_[question];
    ask.next = now + asked.every;
    if (now >= ask.since + asked.until) continue;
    Message message{Plain(fleet) + "_" + std::to_string(ToUnixMillis(ask.since)) + "_" + rollout,
                    {ask.notice}};
    return Due{rollout, std::move(message), ask.since + asked.until};
  }
  return std::nullopt;
}

std::vector<Notice> Asking::Expire(Time now) {
  std::vector<Notice> news;
  for (auto& [rollout, ask] : asks_) {
    if (ask.over) continue;
    const Millis patience = questions_[ask.question].until;
    if (now < ask.since + patience) continue;
    ask.over = true;
    news.push_back(News(
        ask, "the rollout was not approved within " + FormatDuration(patience),
        "the rollout stays paused" + (ask.problem.empty() ? "" : "; last error: " + ask.problem),
        now));
  }
  return news;
}

std::vector<Notice> Asking::Answered(const std::string& rollout, const Answer& answer, Time now) {
  const auto found = asks_.find(rollout);
  if (found == asks_.end() || found->second.over) return {};
  if (answer.word == Answer::Word::kNone) return Problem(&found->second, answer.problem, now);
  if (answer.word == Answer::Word::kGo) return {};
  found->second.over = true;
  found->second.denied_by = answer.by;
  return {News(found->second, answer.by + " denied the approval", "the rollout stays paused", now)};
}

std::vector<Notice> Asking::Done(const std::string& rollout, const Answer& answer,
                                 const std::string& problem, Time now) {
  const auto found = asks_.find(rollout);
  if (found == asks_.end()) return {};
  if (!problem.empty()) {
    return Problem(&found->second, answer.by + " approved, but the controller refused: " + problem,
                   now);
  }
  found->second.over = found->second.went = true;
  return {};
}

std::optional<std::string> Asking::ReasonOf(const std::string& rollout) const {
  const auto found = asks_.find(rollout);
  if (found == asks_.end() || found->second.over) return std::nullopt;
  return found->second.reason;
}

void Asking::Restore(std::map<std::string, Ask> asks) {
  // The settings may have changed meanwhile.
  for (auto& [rollout, ask] : asks) {
    if (ask.question >= questions_.size()) ask.over = true;
  }
  asks_ = std::move(asks);
}

}  // namespace drover::web::notify
