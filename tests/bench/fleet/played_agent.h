// One played host: connects as an agent does, reports, answers, and comes back when it is cut off.
#ifndef DROVER_TESTS_BENCH_FLEET_PLAYED_AGENT_H_
#define DROVER_TESTS_BENCH_FLEET_PLAYED_AGENT_H_

#include <cstdint>
#include <memory>
#include <mutex>
#include <random>
#include <string>

#include "agent/session/backoff.h"
#include "agent/session/stream.h"
#include "common/base/executor.h"
#include "common/base/time.h"
#include "tests/bench/fleet/host_words.h"
#include "tests/bench/fleet/identities.h"
#include "tests/bench/fleet/scores.h"

namespace drover::bench {

// What all played hosts share; outlives them.
struct Stage {
  std::string address;  // of the controller
  Identities identities;
  Scores scores;
  Executor timers;
};

// With the agent's own stream and backoff, and without journal and Docker. Lives as long as the
// process: its timers do not ask whether it is still there.
class PlayedAgent final : private agent::StreamListener {
 public:
  PlayedAgent(Stage& stage, size_t number);

  // On the timers' thread, like all that is private and no listener's call.
  void Connect();

 private:
  void OnMessage(agent::v1::ControllerMessage message) override;
  void OnClosed(const grpc::Status& status) override;

  void OnWelcome(const agent::v1::Welcome& welcome);
  void GiveUpUnlessWelcome(int attempt);
  void Report(int attempt);

  Stage& stage_;
  const Identity& identity_;
  const HostWords words_;
  SystemClock clock_;
  std::minstd_rand random_;
  agent::Backoff backoff_;

  std::mutex mutex_;
  // All guarded by mutex_.
  std::shared_ptr<agent::ControlStream> stream_;
  int attempt_ = 0;
  bool welcome_ = false;
  uint64_t epoch_ = 0;
  Millis window_{0};
};

}  // namespace drover::bench

#endif  // DROVER_TESTS_BENCH_FLEET_PLAYED_AGENT_H_
