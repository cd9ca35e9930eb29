// A rehearsal as a stream: each step of it, and what it found.
#ifndef DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_RUN_H_
#define DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_RUN_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "controller/jobs/parts.h"
#include "controller/jobs/rehearsal/comparison.h"
#include "controller/jobs/rehearsal/rehearsal.h"
#include "controller/jobs/rehearsal/rehearsal_data.h"
#include "controller/jobs/rehearsal/rehearsal_node.h"
#include "controller/jobs/source.h"
#include "controller/jobs/temporary_node/rehearsal_host.h"
#include "drover/control/v1/rehearsal.pb.h"

namespace drover::jobs {

namespace pb = drover::control::v1;

// A step of it for each message that is wanted. Not thread safe.
class RehearsalRun final : public Source<pb::RehearseResponse> {
 public:
  // `later` has the stream look again after a while; false where that is not possible any more.
  using Later = std::function<bool(Millis)>;

  struct Order {
    rollout::RehearsalPlan plan;
    bool keep = false;
    // Told once, of a rehearsal that came to its end.
    std::function<void(bool passed)> ended;
    // The request says `compare`; whether that is possible is in the plan.
    bool wants_comparison = false;
    bool full_copy = false;
    Comparison::Input searches = {};
  };

  RehearsalRun(std::shared_ptr<RehearsalHost> host, opensearch::RehearsalNodeFactory make_node,
               Order order, std::unique_ptr<driver::ClusterLock> hold,
               const RehearsalLimits& limits, Later later);

  Found Find(pb::RehearseResponse* message) override;
  // Where it is left early, the container is removed.
  void Close() override;

 private:
  using Ticks = std::chrono::steady_clock;
  enum class Step { kBegin, kPrepare, kBoot, kLoad, kOpen, kSettle, kSearch, kRemove, kEnd };
  // A comparison starts the current version first, and again for Comparison::Repeat.
  enum class Round : uint8_t { kCurrent, kTarget, kControl };

  Found Do(pb::RehearseResponse* message);
  Found Begin(pb::RehearseResponse* message);
  Found Prepare(pb::RehearseResponse* message);
  Found Boot(pb::RehearseResponse* message);
  Found Load(pb::RehearseResponse* message);
  Found Open(pb::RehearseResponse* message);
  Found Settle(pb::RehearseResponse* message);
  Found SendSearches(pb::RehearseResponse* message);
  Found EndRound(pb::RehearseResponse* message);
  Found Remove(pb::RehearseResponse* message);
  Found Wait();
  // A step that a comparison shows only in verbose output.
  Found Tell(const std::string& text, pb::RehearseResponse* message) const;
  Found TellDone(const std::string& text, pb::RehearseResponse* message);
  // The node or its host does not answer as it should: waits, gives up, or says that it ended.
  Found Trouble(const Status& status, pb::RehearseResponse* message);
  // Nothing more can be rehearsed: goes on with the removal.
  Found Fail(const std::string& subject, const std::string& text, pb::RehearseResponse* message);
  Found GiveUp(const Status& status, pb::RehearseResponse* message);
  // The node is not what the rehearsal needs.
  Found Refuse(const std::string& why, pb::RehearseResponse* message);
  Found NodeEnded(const fleet::RehearsalView& view, pb::RehearseResponse* message);
  [[nodiscard]] const std::string& version() const {
    return round_ == Round::kTarget ? order_.plan.version : order_.plan.current_version;
  }

  const std::shared_ptr<RehearsalHost> host_;
  const opensearch::RehearsalNodeFactory make_node_;
  std::shared_ptr<opensearch::RehearsalNode> node_;  // of the last start that was confirmed
  const Order order_;
  std::unique_ptr<driver::ClusterLock> hold_;
  const RehearsalLimits limits_;
  const Later later_;
  std::unique_ptr<RehearsalData> data_;  // of `node_`
  IndexResults indexes_;
  Comparison comparison_;
  Round round_;
  Step step_ = Step::kBegin;
  uint32_t starts_ = 0;
  bool has_network_ = false;  // only after this version has started without one
  bool begun_ = false;
  bool has_failed_ = false;  // by a finding
  bool current_rejects_state_ = false;
  size_t next_ = 0;  // of the indexes
  Status failure_;   // what the call ends with, once the container is removed
  std::string last_text_;
  Ticks::time_point next_look_{}, since_{}, step_began_ = Ticks::now();
  std::optional<Ticks::time_point> away_since_;
};

}  // namespace drover::jobs

#endif  // DROVER_CONTROLLER_JOBS_REHEARSAL_REHEARSAL_RUN_H_
