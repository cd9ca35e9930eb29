#include "web/notify/observer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "web/notify/words.h"

namespace drover::web::notify {
namespace {

namespace pb = drover::control::v1;

constexpr Millis kSilence{120'000};
// What has ended is known for so long, should it be seen again.
constexpr Millis kRemember{7LL * 24 * 3'600'000};
constexpr size_t kFewClusters = 10;
constexpr char kControllerSubject[] = "controller";

bool HasEnded(const std::string& kind) { return kind.ends_with(".ended"); }

// No problem in itself: the attention list has one if `former` does not return as a standby.
Notice TakeoverNotice(const std::string& former, const std::string& leader, Time now) {
  Notice notice;
  notice.subject = "controller leader";
  notice.kind = "controller.leads";
  notice.summary = "the controller " + leader + " has taken over from " + former;
  notice.at = now;
  return notice;
}

}  // namespace

bool Observer::IsNews(const pb::AttentionItem& item) const {
  if (item.severity() == pb::SEVERITY_UNKNOWN) return false;
  const auto known = state_.problems.find(item.subject());
  if (known == state_.problems.end()) return true;
  const Notice& before = known->second;
  if (before.kind == "target.gone") return false;
  const Notice notice = NoticeOf(item, before.at);
  // A long list of clusters is sent again only when it has doubled or halved.
  const size_t fewer = std::min(notice.clusters.size(), before.clusters.size());
  const size_t more = std::max(notice.clusters.size(), before.clusters.size());
  if (notice.clusters != before.clusters && (fewer <= kFewClusters || more >= 2 * fewer))
    return true;
  // Other reasons contain measurements, which change while the problem stays the same.
  const bool stable = notice.kind == "rollout.paused" || notice.kind == "campaign.stopped" ||
                      notice.kind == "campaign.asks";
  return notice.kind != before.kind || notice.critical != before.critical ||
         (stable && notice.reason != before.reason);
}

void Observer::CompareProblems(const Observation& seen, Time now, std::vector<Notice>* out) {
  std::set<std::string> listed;
  for (const pb::AttentionItem& item : seen.attention.items()) {
    listed.insert(item.subject());
    if (!IsNews(item)) continue;
    out->push_back(state_.problems[item.subject()] = NoticeOf(item, now));
    // Only the queues of targets that want them keep log lines.
    for (const pb::Rollout& rollout : seen.rollouts) {
      if (rollout.id() == item.rollout_id()) out->back().log_lines = LogLinesOf(rollout);
    }
  }
  std::erase_if(state_.problems, [&](const auto& entry) {
    if (listed.contains(entry.first)) return false;
    Notice& notice = out->emplace_back(ResolutionOf(entry.second, now));
    if (entry.first == kControllerSubject) notice.kind = "controller.answers";
    return true;
  });
}

void Observer::AddProgress(const std::string& id, Notice notice, std::vector<Notice>* out) {
  // While the subject has a problem, progress would look like its resolution.
  const auto problem = state_.problems.find(notice.subject);
  const bool reported = problem != state_.problems.end();
  if (reported && problem->second.kind != notice.kind) return;
  Told& told = state_.told[id];
  if (told.kind == notice.kind) return;
  told = {notice.kind, notice.at};
  if (state_.began_at && !reported && !notice.needs_you) out->push_back(std::move(notice));
}

std::vector<Notice> Observer::Look(const Observation& seen, Time now) {
  std::vector<Notice> news;
  CompareProblems(seen, now, &news);
  if (!seen.leader.empty()) {
    const std::string former = std::exchange(state_.leader, seen.leader);
    if (!former.empty() && former != seen.leader)
      news.push_back(TakeoverNotice(former, seen.leader, now));
  }
  const Time controller_now = ToTime(seen.attention.now());
  const Time horizon =
      std::max(state_.began_at.value_or(controller_now), controller_now - kRemember / 2);
  const auto add = [&](const auto& work) {
    const bool old = work.has_ended_at() && ToTime(work.ended_at()) < horizon &&
                     !state_.told.contains(work.id());
    if (!old) AddProgress(work.id(), NoticeOf(work, now), &news);
  };
  for (const pb::Rollout& rollout : seen.rollouts) {
    if (rollout.state() != pb::ROLLOUT_STATE_PLANNED &&
        rollout.state() != pb::ROLLOUT_STATE_RESTORING)
      add(rollout);
  }
  for (const pb::Campaign& campaign : seen.campaigns) {
    if (campaign.state() != pb::CAMPAIGN_STATE_PLANNED) add(campaign);
  }
  state_.began_at = std::min(state_.began_at.value_or(controller_now), controller_now);
  std::erase_if(state_.told, [now](const auto& entry) {
    return HasEnded(entry.second.kind) && now - entry.second.at > kRemember;
  });
  return news;
}

std::vector<Notice> Observer::Unreachable(const Outage& outage, Time now) {
  const bool refused = !outage.refusal.empty();
  Notice notice;
  notice.subject = kControllerSubject;
  const bool of_database = !refused && !outage.database.empty();
  notice.kind = refused       ? "controller.refuses"
                : of_database ? "controller.database"
                              : "controller.silent";
  const auto known = state_.problems.find(notice.subject);
  if (known != state_.problems.end() && known->second.kind == notice.kind) return {};
  if (!refused && !of_database && now - outage.since < kSilence) return {};
  notice.needs_you = notice.critical = true;
  notice.at = now;
  if (of_database) {
    notice.summary =
        "the controller cannot use its database, so rollouts wait and problems are not being "
        "reported";
    notice.reason = outage.database;
    return {state_.problems[notice.subject] = notice};
  }
  notice.summary =
      refused ? "the controller refuses drover-web, so problems are not being reported"
              : "drover-web cannot reach the controller, so problems are not being reported";
  notice.reason = refused ? outage.refusal
                          : "run systemctl status drover-controller, and check the network and the "
                            "certificate of drover-web";
  return {state_.problems[notice.subject] = notice};
}

std::vector<std::string> Observer::Open(const std::string& prefix) const {
  std::vector<std::string> open;
  for (const auto& [id, told] : state_.told) {
    if (!HasEnded(told.kind) && told.kind.starts_with(prefix)) open.push_back(id);
  }
  return open;
}

}  // namespace drover::web::notify
