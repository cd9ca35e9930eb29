// Turns the controller's state into notices. Problems come only from its attention list; rollouts
// and campaigns add progress. Pure: it compares what it is shown with what it has reported.
#ifndef DROVER_WEB_NOTIFY_OBSERVER_H_
#define DROVER_WEB_NOTIFY_OBSERVER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "drover/control/v1/attention.pb.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/notify/notice.h"

namespace drover::web::notify {

struct Observation {
  drover::control::v1::GetAttentionResponse attention;  // all pages
  // Those that may have changed.
  std::vector<drover::control::v1::Rollout> rollouts;
  std::vector<drover::control::v1::Campaign> campaigns;
  std::string leader = {};  // of the controllers on PostgreSQL; empty on SQLite, or if unknown
};

// The controller does not answer, or refuses drover-web.
struct Outage {
  Time since;
  std::string refusal = {};   // the controller's message, if it answers
  std::string database = {};  // its problem, if it answers but its database does not
};

class Observer {
 public:
  // The last known progress of one rollout or campaign.
  struct Told {
    std::string kind;  // "rollout.runs"
    Time at;
  };
  // As it is kept over restarts. It has no event sequence, which a restore would invalidate.
  struct State {
    std::map<std::string, Told> told;        // by id
    std::map<std::string, Notice> problems;  // open ones, by subject
    std::optional<Time> began_at;            // by the controller's clock; earlier progress is old
    std::string leader;
  };

  std::vector<Notice> Look(const Observation& seen, Time now);
  std::vector<Notice> Unreachable(const Outage& outage, Time now);

  // For a problem that drover-web reports before the controller lists it.
  void AddProblem(const Notice& problem) { state_.problems[problem.subject] = problem; }

  // Whether the item would be reported.
  bool IsNews(const drover::control::v1::AttentionItem& item) const;
  // IDs of the unfinished rollouts ("rollout.") or campaigns ("campaign.") that it knows.
  std::vector<std::string> Open(const std::string& prefix) const;

  // The controller does not know it any more: it was restored from a backup.
  void Forget(const std::string& id) { state_.told.erase(id); }

  const State& state() const { return state_; }
  void Restore(State state) { state_ = std::move(state); }

 private:
  void CompareProblems(const Observation& seen, Time now, std::vector<Notice>* out);
  void AddProgress(const std::string& id, Notice notice, std::vector<Notice>* out);

  State state_;
};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_OBSERVER_H_
