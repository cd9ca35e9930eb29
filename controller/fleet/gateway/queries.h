// Reads that agents were asked for and have not answered yet.
#ifndef DROVER_CONTROLLER_FLEET_GATEWAY_QUERIES_H_
#define DROVER_CONTROLLER_FLEET_GATEWAY_QUERIES_H_

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "common/base/executor.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "common/crypto/crypto.h"
#include "controller/fleet/agents.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::fleet {

// Thread safe. Every callback that callers gave runs once at most as documented, on the worker's
// thread, in the order of what caused them. The worker must be stopped before this is destroyed.
class Queries {
 public:
  // Reads the result, the host's error or DEADLINE_EXCEEDED on whichever thread has it; what it
  // returns runs on the worker's. Thousands may answer at once.
  using Reader = std::function<Executor::Task(StatusOr<agent::v1::QueryResult>)>;
  using Sink = std::function<bool(const LogChunk&)>;
  using FollowDone = std::function<void(Status)>;

  // How often a follower that gets no output is asked, with an empty chunk, if it still listens.
  static constexpr Millis kFollowProbe{5'000};

  explicit Queries(Executor& worker) : worker_(worker) {}

  // The id to send.
  std::string Begin(const HostId& host, const std::string& host_name, Millis timeout,
                    Reader reader);

  // The id to send. `sink` gets the output until it returns false; then, or when the agent ends
  // the output, `done`.
  std::string BeginFollow(const HostId& host, const std::string& host_name, Sink sink,
                          FollowDone done);

  // An answer of the agent `from`. One that nobody waits for any more, or that another host was
  // asked for, is dropped.
  void Complete(const HostId& from, agent::v1::QueryResult result);

  void Fail(const std::string& id, const Status& status);
  // All that wait for this host.
  void FailHost(const HostId& host, const Status& status);
  void FailAll(const Status& status);

  // From the worker's thread alone: gives output to the follower. False where there is none (any
  // more) that asked `from`.
  bool Feed(const HostId& from, const std::string& id, const LogChunk& chunk);
  // From any thread: the agent ended the output.
  void EndFollow(const HostId& from, const std::string& id, const Status& status);

 private:
  using SteadyTime = std::chrono::steady_clock::time_point;
  struct Pending {
    HostId host;
    std::string host_name;
    Reader reader = nullptr;        // of a query
    Millis timeout{0};              // of a query
    SteadyTime deadline{};          // of a query
    Sink sink = nullptr;            // of a follower
    FollowDone follower = nullptr;  // of a follower
  };
  using Entries = std::map<std::string, Pending>;

  std::string Add(Pending pending);
  // Takes the entry out, so that whoever got it is the one that ends it.
  Pending TakeLocked(Entries::iterator at);
  void Deliver(const Pending& pending, const Status& status);
  // Ends the queries whose time is over, and looks again when that of the next one is.
  void Expire();
  void LookAtLocked(SteadyTime deadline);
  void Probe(const HostId& host, const std::string& id);

  Executor& worker_;
  // An answer to the controller before this one is none to a query of this one.
  const std::string life_ = crypto::RandomHex(8);
  std::mutex mutex_;
  // All guarded by mutex_.
  uint64_t last_ = 0;  // number of a query
  Entries pending_;
  std::set<std::pair<HostId, std::string>> of_hosts_;       // host, id
  std::set<std::pair<SteadyTime, std::string>> deadlines_;  // of queries: deadline, id
  SteadyTime next_look_ = SteadyTime::max();
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_GATEWAY_QUERIES_H_
