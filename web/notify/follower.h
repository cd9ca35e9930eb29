// Follows the controller as any client does: its events say what to look at again.
#ifndef DROVER_WEB_NOTIFY_FOLLOWER_H_
#define DROVER_WEB_NOTIFY_FOLLOWER_H_

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "common/base/time.h"
#include "drover/control/v1/campaign.pb.h"
#include "drover/control/v1/event.pb.h"
#include "drover/control/v1/rollout.pb.h"
#include "web/bridge/controller.h"
#include "web/notify/notifier.h"

namespace drover::web::notify {

// Whose fleet it is, and where the page; no name while the controller has not said it.
using WhoseFleet = std::function<Fleet()>;

struct Rhythm {
  Millis gather{1'000};     // after an event, so that several make one look
  Millis again{3'000};      // between two reads of the attention list, without an event
  Millis retry{5'000};      // while the controller is away
  Millis patience{10'000};  // for an answer
};

// The parts outlive it. Stop the controller first: what waits for an answer then ends at once.
class Follower {
 public:
  Follower(Controller& controller, Notifier& notifier, Clock& clock, WhoseFleet fleet,
           Rhythm rhythm = {});
  ~Follower() { Stop(); }

  void Start();
  void Stop();

  // As Notifier's Approve; blocks for two answers.
  std::string ApproveRollout(const std::string& rollout, const std::string& reason,
                             const std::string& by);

 private:
  struct Changed {
    std::set<std::string> rollouts, campaigns;
  };

  void Run();
  // Reads the attention list and what events were about. Without an event stream, it also lists
  // recent work and opens one.
  grpc::Status Refresh(bool following);
  grpc::Status ReadAttention(drover::control::v1::GetAttentionResponse* list);
  grpc::Status ListRecent(Changed* changed, uint64_t* sequence);
  grpc::Status ReadChanged(const Changed& changed, Observation* seen);
  void RecordDenials(Changed* changed);
  grpc::Status CheckPending(const std::string& rollout, const std::string& reason);
  // As drover-web itself if `as` is empty. Blocks.
  grpc::Status Fetch(const std::string& call, const google::protobuf::Message& request,
                     google::protobuf::Message* answer, const std::string& as = "");
  void Note(const drover::control::v1::Event& event);
  void OpenStream(uint64_t sequence);
  void Sleep(Millis span);

  Controller& controller_;
  Notifier& notifier_;
  Clock& clock_;
  const WhoseFleet fleet_;
  const Rhythm rhythm_;
  std::thread thread_;
  std::mutex mutex_;
  std::condition_variable changed_;
  // All guarded by mutex_.
  Changed pending_;                            // what events were about
  std::map<std::string, std::string> logged_;  // the last error of each call
  bool following_ = false;                     // the stream of events is open
  bool stopping_ = false;
  std::shared_ptr<Reading> reading_;
};

}  // namespace drover::web::notify

#endif  // DROVER_WEB_NOTIFY_FOLLOWER_H_
