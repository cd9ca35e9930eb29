// Once the checks have passed, clients roll an index over, load data without replicas, change
// replica counts, and start reindexes and snapshots of their own. Each of these ends in time, so
// none is a reason to pause.
#include <string>

#include "tests/simulation/run.h"

namespace drover::simulation {
namespace {

std::string EventsIndex(int generation) {
  const std::string number = std::to_string(generation);
  return "events-" + std::string(6 - number.size(), '0') + number;
}

}  // namespace

void Simulation::ClientsAct() {
  if (calm_ || Ended()) return;
  schedule_.After(random_.Between(1'000, 8'000), [this] { ClientsAct(); });
  if (!Begun() || !Active().rollout().inventory || !cluster_.HasManager()) return;
  const int move = rollovers_ == 0 ? 0 : random_.Below(100);
  if (move < 60) {
    Tell("a client creates " + EventsIndex(++rollovers_));
    ClientCreates(EventsIndex(rollovers_), 1);
    if (rollovers_ > 2) cluster_.DeleteIndex(EventsIndex(rollovers_ - 2));
  } else if (schedule_.now() >= clients_rest_until_) {
    ClientHoldsUpStops(move % 4);
  }
}

void Simulation::ClientCreates(const std::string& index, int replicas) {
  promises_.OnIndexCreated(/*can_protect=*/!HasFaults() && scenario_.members > 1);
  cluster_.CreateIndex(index, replicas);
}

void Simulation::ClientHoldsUpStops(int way) {
  const Millis lasts = random_.Between(1'000, 25'000);
  clients_rest_until_ = schedule_.now() + lasts + Millis(15'000);
  if (way < 2) {
    Tell(way == 0 ? "a client starts a snapshot" : "a client starts a reindex");
    cluster_.work = {schedule_.now(), way == 0};
    return schedule_.After(lasts, [this] { cluster_.work.reset(); });
  }
  const std::string index = way == 2 ? "import" : EventsIndex(rollovers_);
  Tell("a client loads " + index + " without replicas");
  if (way == 2) {
    cluster_.DeleteIndex(index);
    ClientCreates(index, 0);
  } else {
    promises_.OnDisturbance();  // nothing can prevent this after the last observation
    cluster_.SetReplicas(index, 0);
  }
  schedule_.After(lasts, [this, index] { cluster_.SetReplicas(index, 1); });
}

}  // namespace drover::simulation
