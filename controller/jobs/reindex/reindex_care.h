// Puts right what reindexes have left that did not come to their end: their caller went away, the
// cluster did not answer, or the controller died.
#ifndef DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CARE_H_
#define DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CARE_H_

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/executor.h"
#include "controller/jobs/parts.h"

namespace drover::jobs {

// Thread safe. Works on `workers`; what it has not done when they stop, the next start of
// the controller does.
class ReindexCare {
 public:
  // `poll` is how often an index that it waits for is looked at.
  ReindexCare(Executor& workers, const Parts& parts, Millis poll = Millis(1'000))
      : workers_(workers), parts_(parts), poll_(poll) {}

  // Looks at every cluster that is known, as soon as it answers.
  void LookAtAll();

  // Looks at one now; `hold` is of this cluster, and held until all is right or a call fails.
  void Take(const std::string& cluster, std::unique_ptr<driver::ClusterLock> hold);

  // Returns once the cluster is not worked on, after `patience` at the latest.
  void Await(const std::string& cluster, Millis patience);

 private:
  struct Case;

  void Go(const std::shared_ptr<Case>& one, Millis delay);
  void Work(const std::shared_ptr<Case>& one);
  // How long until the next step; nothing: there is none.
  StatusOr<std::optional<Millis>> Step(Case& one);
  // What is left in the cluster, and holds it where there is something.
  Status Find(Case& one);
  void Release(Case& one);
  // Each text once in a row, to the log and to the events.
  void Say(Case& one, const std::string& text);

  Executor& workers_;
  const Parts& parts_;
  const Millis poll_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, int> held_;  // cases that hold a cluster; guarded by mutex_
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REINDEX_REINDEX_CARE_H_
