#include "web/notify/notifier.h"

#include <algorithm>
#include <utility>

#include "common/base/files.h"
#include "common/base/log.h"
#include "web/notify/pack.h"

namespace drover::web::notify {
namespace {

constexpr char kRoom[] = "notify";
constexpr mode_t kOwnerOnly = 0600;
constexpr size_t kMaxReportedProblem = 1'000;
// Between two looks at the clock where nothing is due, as clocks are set.
constexpr Millis kLongestSleep{60'000};

}  // namespace

Notifier::Notifier(const Settings& settings, Sender& sender, Clock& clock, const Chance& chance,
                   std::string path)
    : sender_(sender),
      clock_(clock),
      path_(std::move(path)),
      sent_(metrics_.Counter("drover_notifications_total", "Delivery attempts, by outcome.",
                             {"target", "outcome"})),
      waiting_(
          metrics_.Gauge("drover_notifications_waiting", "Undelivered notifications.", {"target"})),
      asking_(settings.questions) {
  for (const Target& target : settings.targets) {
    queues_.emplace_back(target, chance);
    for (const Verdict verdict :
         {Verdict::kDelivered, Verdict::kFailed, Verdict::kGivenUp, Verdict::kGone}) {
      sent_.Add({target.name, Name(verdict)}, 0);
    }
  }
  Load();
}

void Notifier::Load() {
  RemoveUnfinished(path_);
  const StatusOr<std::string> text = ReadFile(path_);
  StatusOr<Memory> memory = text.ok() ? FromText(*text) : StatusOr<Memory>(text.status());
  if (memory.ok()) {
    fleet_ = memory->fleet;
    observer_.Restore(std::move(memory->observer));
    asking_.Restore(std::move(memory->asks));
    for (Queue& queue : queues_) {
      const auto found = memory->queues.find(queue.target().name);
      if (found != memory->queues.end()) queue.Restore(std::move(found->second));
    }
  } else if (memory.status().code() != StatusCode::kNotFound) {
    LogWarning(kRoom,
               path_ + ": " + drover::Message(memory.status()) + "; starting with an empty state");
  }
  for (const Queue& queue : queues_) {
    waiting_.Set({queue.target().name}, static_cast<double>(queue.waiting()));
  }
}

void Notifier::Save() {
  Memory memory{fleet_, observer_.state(), {}, asking_.state()};
  for (const Queue& queue : queues_) memory.queues[queue.target().name] = queue.state();
  const Status status = WriteFileAtomically(path_, ToText(memory), kOwnerOnly);
  if (!status.ok())
    LogError(kRoom, "cannot save the state, so a restart may repeat notifications: " +
                        drover::Message(status));
}

void Notifier::SetFleet(const Fleet& fleet) {
  const std::lock_guard lock(mutex_);
  if (!fleet.name.empty()) fleet_ = fleet;
}

bool Notifier::Tell(const std::vector<Notice>& news) {
  const Time now = clock_.Now();
  bool changed = !news.empty();
  for (Queue& queue : queues_) {
    for (const Notice& notice : news) queue.Put(notice, now);
    for (const auto& [subject, problem] : observer_.state().problems) {
      if (queue.CatchUp(problem, now)) changed = true;
    }
    waiting_.Set({queue.target().name}, static_cast<double>(queue.waiting()));
  }
  ++changes_;
  changed_.notify_all();
  return changed;
}

void Notifier::Look(const Observation& seen) {
  const std::lock_guard lock(mutex_);
  const Time now = clock_.Now();
  const bool first =
      !observer_.state().began_at || (!seen.leader.empty() && observer_.state().leader.empty());
  std::vector<Notice> news = observer_.Look(seen, now);
  for (const auto& rollout : seen.rollouts) {
    for (Notice& notice : asking_.Look(rollout, now)) news.push_back(std::move(notice));
  }
  for (Notice& notice : asking_.Expire(now)) news.push_back(std::move(notice));
  if (Tell(news) || first) Save();
}

void Notifier::Unreachable(const Outage& outage) {
  const std::lock_guard lock(mutex_);
  if (Tell(observer_.Unreachable(outage, clock_.Now()))) Save();
}

void Notifier::Forget(const std::string& id) {
  const std::lock_guard lock(mutex_);
  observer_.Forget(id);
  if (Tell(asking_.Forget(id, clock_.Now()))) Save();
}

bool Notifier::IsNews(const drover::control::v1::AttentionItem& item) const {
  const std::lock_guard lock(mutex_);
  return observer_.IsNews(item);
}

std::vector<std::string> Notifier::Open(const std::string& prefix) const {
  const std::lock_guard lock(mutex_);
  return observer_.Open(prefix);
}

std::vector<Denial> Notifier::UnrecordedDenials() const {
  const std::lock_guard lock(mutex_);
  return asking_.UnrecordedDenials();
}

void Notifier::ReopenApproved() {
  const std::lock_guard lock(mutex_);
  asking_.ReopenApproved();
}

drover::control::v1::ReportNotifierRequest Notifier::Report() const {
  const std::lock_guard lock(mutex_);
  drover::control::v1::ReportNotifierRequest report;
  for (const Queue& queue : queues_) {
    auto& target = *report.add_targets();
    target.set_name(queue.target().name);
    if (queue.problem().empty()) continue;
    // It quotes a server, and protobuf refuses invalid UTF-8.
    std::string problem = queue.problem().substr(0, kMaxReportedProblem);
    std::ranges::replace_if(
        problem, [](unsigned char c) { return c >= 0x80; }, '?');
    target.set_problem(problem);
    target.mutable_failing_since()->set_seconds(ToUnixMillis(queue.problem_since()) / 1000);
  }
  return report;
}

void Notifier::SayWhatCameOf(const Queue& queue, Verdict verdict, const Outcome& outcome) {
  const std::string& name = queue.target().name;
  switch (verdict) {
    case Verdict::kDelivered:
      if (!outcome.rejected.empty()) return LogWarning(kRoom, name + ": " + outcome.rejected);
      return LogDebug(kRoom, "notified " + name);
    case Verdict::kFailed:
      // Each further attempt fails alike.
      if (queue.state().attempts > 1) return;
      return LogWarning(kRoom, name + ": " + outcome.problem + "; will retry");
    case Verdict::kGivenUp:
      return LogError(kRoom, name + ": gave up on a message after a day: " + outcome.problem);
    case Verdict::kGone:
      break;
  }
  const std::string summary =
      "notifications to " + name + " are disabled: the server answered 410 Gone";
  LogError(kRoom, summary);
  Notice notice;
  notice.subject = "target " + name;
  notice.kind = "target.gone";
  notice.needs_you = true;
  notice.summary = summary;
  notice.reason = "fix the target in web.yaml and restart drover-web";
  notice.at = clock_.Now();
  observer_.AddProblem(notice);
  Tell({notice});
}

std::optional<Time> Notifier::Deliver(size_t target) {
  std::unique_lock lock(mutex_);
  Queue& queue = queues_[target];
  const std::optional<notify::Message> message = queue.Take(fleet_.name, clock_.Now());
  if (!message) return queue.Due();
  const Outgoing outgoing = Pack(fleet_, queue.target(), *message, clock_.Now());
  // After a crash, the incident that this may open must still be resolved.
  if (queue.target().type == TargetType::kPagerDuty) Save();
  lock.unlock();
  const Outcome outcome = sender_.Send(outgoing);
  lock.lock();
  // What this program's own end cut off says nothing about the target.
  if (stopping_ && !outcome.ok()) return std::nullopt;
  const Verdict verdict = queue.Ended(outcome, clock_.Now());
  sent_.Add({queue.target().name, Name(verdict)});
  waiting_.Set({queue.target().name}, static_cast<double>(queue.waiting()));
  SayWhatCameOf(queue, verdict, outcome);
  Save();
  return queue.Due();
}

std::optional<Time> Notifier::Ask(size_t question, const Approve& approve) {
  std::unique_lock lock(mutex_);
  const std::optional<Asking::Due> due = asking_.Take(question, fleet_.name, clock_.Now());
  if (!due) return asking_.NextOf(question);
  const std::string reason = asking_.ReasonOf(due->rollout).value_or("");
  const Outgoing outgoing =
      PackQuestion(fleet_, asking_.questions()[question], due->message, due->until, clock_.Now());
  lock.unlock();
  const Answer answer = ReadAnswer(sender_.Send(outgoing));
  const bool go = answer.word == Answer::Word::kGo;
  const std::string problem = go ? approve(due->rollout, reason, answer.by) : "";
  lock.lock();
  if (stopping_) return std::nullopt;
  if (answer.word != Answer::Word::kNone) {
    LogInfo(kRoom, answer.by + (go ? " approved rollout " : " denied rollout ") + due->rollout +
                       (problem.empty() ? "" : ": " + problem));
  }
  const Time now = clock_.Now();
  const std::vector<Notice> news = go ? asking_.Done(due->rollout, answer, problem, now)
                                      : asking_.Answered(due->rollout, answer, now);
  if (!news.empty()) Tell(news);
  if (go || !news.empty()) Save();
  return asking_.NextOf(question);
}

void Notifier::Repeat(const Step& step) {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const uint64_t seen = changes_;
    lock.unlock();
    const std::optional<Time> due = step();
    lock.lock();
    const Millis sleep = due ? std::clamp(std::chrono::duration_cast<Millis>(*due - clock_.Now()),
                                          Millis(0), kLongestSleep)
                             : kLongestSleep;
    changed_.wait_for(lock, sleep, [&] { return stopping_ || changes_ != seen; });
  }
}

void Notifier::Start(const Approve& approve) {
  for (size_t i = 0; i < queues_.size(); ++i) {
    threads_.emplace_back([this, i] { Repeat([this, i] { return Deliver(i); }); });
  }
  for (size_t i = 0; i < asking_.questions().size(); ++i) {
    threads_.emplace_back(
        [this, i, approve] { Repeat([this, i, approve] { return Ask(i, approve); }); });
  }
}

void Notifier::Stop(const std::function<void()>& interrupt) {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    changed_.notify_all();
  }
  interrupt();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

}  // namespace drover::web::notify
