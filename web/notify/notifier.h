// Brings the parts together: what is seen goes to the targets' queues and to those who are asked,
// what is due is sent, and all of it survives a restart.
#ifndef DROVER_WEB_NOTIFY_NOTIFIER_H_
#define DROVER_WEB_NOTIFY_NOTIFIER_H_

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"
#include "common/metrics/registry.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/notify/asking.h"
#include "web/notify/memory.h"
#include "web/notify/notice.h"
#include "web/notify/observer.h"
#include "web/notify/queue.h"
#include "web/notify/sender.h"
#include "web/notify/settings.h"

namespace drover::web::notify {

// Approves a rollout that is still paused for `reason`, in the name of `by`. Returns why it was not
// done; empty: it goes on.
using Approve = std::function<std::string(const std::string& rollout, const std::string& reason,
                                          const std::string& by)>;

// Thread safe. Sender and clock outlive it.
class Notifier {
 public:
  // `path` is the state's file. What it holds is gone where it can't be read; a line in the log
  // says so.
  Notifier(const Settings& settings, Sender& sender, Clock& clock, const Chance& chance,
           std::string path);
  ~Notifier() {
    Stop([] {});
  }

  void SetFleet(const Fleet& fleet);
  // As in Observer and Asking.
  void Look(const Observation& seen);
  void Unreachable(const Outage& outage);
  void Forget(const std::string& id);
  bool IsNews(const drover::control::v1::AttentionItem& item) const;
  std::vector<std::string> Open(const std::string& prefix) const;
  std::vector<Denial> UnrecordedDenials() const;
  void ReopenApproved();

  // Tells the controller which targets work.
  drover::control::v1::ReportNotifierRequest Report() const;

  // Sends what the target is to be told now, if anything; blocks meanwhile. Returns when there is
  // something again, as far as is known.
  std::optional<Time> Deliver(size_t target);
  // The same for one of those who are asked.
  std::optional<Time> Ask(size_t question, const Approve& approve);

  // A thread for each target and each question, so that none waits for another's answer.
  void Start(const Approve& approve);
  // `interrupt` ends what the sender has under way; that is no failure of a target's.
  void Stop(const std::function<void()>& interrupt);

  // In Prometheus' text format; nothing without a target.
  std::string Metrics() const { return queues_.empty() ? "" : metrics_.Text(); }

 private:
  using Step = std::function<std::optional<Time>()>;

  void Load();
  void Save();
  // Returns whether there is something to save.
  bool Tell(const std::vector<Notice>& news);
  void SayWhatCameOf(const Queue& queue, Verdict verdict, const Outcome& outcome);
  void Repeat(const Step& step);

  Sender& sender_;
  Clock& clock_;
  const std::string path_;
  metrics::Registry metrics_;
  metrics::Metric& sent_;
  metrics::Metric& waiting_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // All guarded by mutex_.
  Fleet fleet_;
  Observer observer_;
  Asking asking_;
  std::vector<Queue> queues_;
  uint64_t changes_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_NOTIFIER_H_
