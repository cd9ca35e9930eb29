// Calls the controller without knowing their messages: bytes go there and come back.
#ifndef DROVER_WEB_BRIDGE_CONTROLLER_H_
#define DROVER_WEB_BRIDGE_CONTROLLER_H_

#include <google/protobuf/message.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "common/base/time.h"
#include "web/bridge/calls.h"

namespace drover::web {

// A stream of the controller's that is read one message at a time. Thread safe.
class Reading {
 public:
  virtual ~Reading() = default;
  // Asks for the next message.
  virtual void Next() = 0;
  // Ends it soon; `ended` comes all the same.
  virtual void Cancel() = 0;
};

// Called on gRPC's threads, one after the other.
struct Reader {
  std::function<void(std::string message)> message;  // once for each Next
  std::function<void(const grpc::Status&)> ended;    // once, last
};

// Thread safe. Every call says for whom it is: "operator/alice" as the metadata `drover-as`, which
// the controller checks; empty: for the page itself, as its certificate says.
class Controller {
 public:
  explicit Controller(std::shared_ptr<grpc::Channel> channel);
  ~Controller();
  // Cancels what runs and waits until everybody was told; what comes later is cancelled at once.
  void Stop();

  using Done = std::function<void(const grpc::Status&, std::string answer)>;
  // A call with one answer. `done` comes once, on a thread of gRPC's.
  void Ask(const Call& call, const std::string& request, const std::string& as, Millis patience,
           Done done);
  // Like Ask, but blocks.
  grpc::Status Wait(const Call& call, const google::protobuf::Message& request,
                    const std::string& as, Millis patience, google::protobuf::Message* answer);
  // A call with many. The first message has to be asked for, too.
  std::shared_ptr<Reading> Read(const Call& call, const std::string& request, const std::string& as,
                                Reader reader);

  // New calls use `channel`; running ones finish on the old one.
  void Reconnect(std::shared_ptr<grpc::Channel> channel);

  // Whether a connection stands.
  bool IsUp() const;

 private:
  struct Running;
  struct Asked;
  class Stream;

  void Enter(const std::shared_ptr<Running>& call);
  void Leave(const std::shared_ptr<Running>& call);

  std::shared_ptr<grpc::Channel> channel() const;

  mutable std::mutex mutex_;
  std::shared_ptr<grpc::Channel> channel_;  // guarded by mutex_
  // Kept so that its last call does not destroy it on one of gRPC's threads; guarded by mutex_.
  std::shared_ptr<grpc::Channel> previous_channel_;
  std::condition_variable left_;
  std::set<std::shared_ptr<Running>> running_;  // guarded by mutex_
  bool stopping_ = false;                       // guarded by mutex_
};

}  // namespace drover::web

#endif  // DROVER_WEB_BRIDGE_CONTROLLER_H_
