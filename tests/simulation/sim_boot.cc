// How a simulated node starts, or fails to.
#include "controller/model/version.h"
#include "tests/simulation/sim_host.h"

namespace drover::simulation {

void SimHost::Join() {
  booted_ = true;
  cluster_.Discover();
  if (cluster_.Refuses(index_, content_)) return;
  if (!NewContainer()) ++joins_;
  ++all_joins_;
  if (unreachable_ || data_disk_full_) on_fault();
  cluster_.Join(index_, content_, closed_);
  promises_.OnJoined(node_, content_);
}

void SimHost::Boot(uint64_t life) {
  const Millis boot = random_.Between(3'000, 7'000) * slowness();
  schedule_.After(boot, [this, life] {
    if (life == life_ && running_ && !hung_) Join();
  });
}

void SimHost::BootBroken(FaultKind how, uint64_t life) {
  switch (how) {
    case FaultKind::kNodeNeverJoins:
      hung_ = true;
      // It takes part in an election, and is never listed.
      if (cluster_.MayBeManager(node_)) voted_at_ = schedule_.now();
      return;
    case FaultKind::kNodeBootsSlowly:
      schedule_.After(random_.Between(20'000, 50'000), [this, life] {
        if (life == life_ && running_) Join();
      });
      return;
    case FaultKind::kNodeEndsAtBoot:
      restarts_ = false;
      schedule_.After(random_.Between(500, 3'000), [this, life] {
        if (life == life_ && running_) EndContainer(1, false);
      });
      return;
    case FaultKind::kNodeCrashLoops:
      return CrashAfter(random_.Between(500, 3'000), life);
    case FaultKind::kNodeHangs:
      fatal_error_ = true;
      return on_fault();
    case FaultKind::kNodeCrashesLater:
    case FaultKind::kNodeOutOfMemory:
      Boot(life);
      return CrashAfter(random_.Between(10'000, 40'000), life, how == FaultKind::kNodeOutOfMemory);
    case FaultKind::kNodeUnreachable:
    case FaultKind::kNodeFillsDisk:
      (how == FaultKind::kNodeUnreachable ? unreachable_ : data_disk_full_) = true;
      return Boot(life);
    default:  // joins, and leaves again
      schedule_.After(random_.Between(3'000, 6'000), [this, life] {
        if (life != life_ || !running_) return;
        Join();
        CrashAfter(random_.Between(500, 8'000), life);
      });
  }
}

void SimHost::CrashAfter(Millis delay, uint64_t life, bool out_of_memory) {
  schedule_.After(delay, [this, life, out_of_memory] {
    if (life != life_ || !running_) return;
    ++restart_count_;
    EndContainer(out_of_memory ? 137 : 1, false);
    oom_killed_ = out_of_memory;
    if (booted_before_ && !out_of_memory) root_cause_ = "java.lang.OutOfMemoryError";
  });
}

health::NodeRun SimHost::Run() const {
  health::NodeRun run{
      .started = booted_, .fatal_error = fatal_error_, .disk_full = data_disk_full_};
  if (running_)
    run.listening_ports = booted_ && !unreachable_ ? std::set{9200, 9300} : std::set{9300};
  if (running_ && restart_count_ == 0) return run;
  run.last_exit_code = exit_code_;
  run.last_oom_killed = oom_killed_;
  run.started_before = restart_count_ > 0 && booted_before_;
  run.root_cause = root_cause_;
  if (exit_code_ == 1 && !damaged_ &&
      rollout::ParseVersion(content_) < rollout::ParseVersion(opened_by_))
    run.root_cause =
        "cannot downgrade a node from version [" + opened_by_ + "] to version [" + content_ + "]";
  return run;
}

}  // namespace drover::simulation
