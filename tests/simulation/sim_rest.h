// Calls of a controller to the cluster over a network that fails, delays and forgets.
#ifndef DROVER_TESTS_SIMULATION_SIM_REST_H_
#define DROVER_TESTS_SIMULATION_SIM_REST_H_

#include <algorithm>
#include <functional>
#include <string>

#include "controller/rollout/event.h"
#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {

class SimRest {
 public:
  using Reply = std::function<void(rollout::EventBody)>;

  SimRest(Schedule& schedule, Random& random, SimCluster& cluster)
      : schedule_(schedule), random_(random), cluster_(cluster) {}

  struct Call {
    bool needs_manager = true;
    bool changes = false;  // neither GET nor HEAD
    bool puts_settings = false;
    // At the cluster, when the call arrives; it may answer later.
    std::function<void(Reply)> execute;
    // The event that says why it failed.
    std::function<rollout::EventBody(const std::string&)> failed;
  };
  // `reply` is called once, however often the call is executed (not at all, once, or late).
  void Send(Call call, Reply reply);

  // A fault affects new calls, or one that it has affected is still under way.
  bool Faulty() const {
    return calls_fail || replies_lost || calls_late || calls_slow || settings_refused ||
           schedule_.now() < delayed_until_;
  }

  bool calls_fail = false, replies_lost = false, calls_late = false, calls_slow = false;
  bool settings_refused = false;
  bool via_agents = false;

 private:
  Millis Latency() {
    const Millis usual = random_.Between(2, 20);
    return calls_slow ? Delayed(usual + random_.Between(0, 5'000)) : usual;
  }
  // Records a delay that a fault causes, and returns it.
  Millis Delayed(Millis delay) {
    delayed_until_ = std::max(delayed_until_, schedule_.now() + delay);
    return delay;
  }
  void HoldInFrozenAgent(const Call& call);
  void Arrive(const Call& call, const Reply& reply);

  Schedule& schedule_;
  Random& random_;
  SimCluster& cluster_;
  Time delayed_until_{};
};

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_SIM_REST_H_
