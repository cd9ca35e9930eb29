#include "controller/campaign/step.h"

#include <type_traits>

#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

// Orders again what may not have been heard, as it is right by now. Where the line is closed
// nothing starts: then it is only read whether a rollout that was to start did.
void OrderAgain(Engine& e, ClusterState& cluster) {
  const Campaign& c = e.c();
  if (cluster.standing != Standing::kStarting || IsClosed(c.phase) || cluster.pending) {
    e.Do(ReadRollout{cluster.plan});
  } else if (cluster.open) {
    RetryRollout(e, cluster);
  } else {
    e.Do(StartRollout{cluster.plan, cluster.name, PartnersOf(c, cluster)});
  }
}

void OnUnanswered(Engine& e, const Unanswered& unanswered) {
  ClusterState* const cluster = WhoAwaits(e, unanswered.id);
  if (cluster == nullptr) return;
  if (unanswered.answers) cluster->pending = false;
  OrderAgain(e, *cluster);
}

void Dispatch(Engine& e, const EventBody& body) {
  std::visit(
      [&e](const auto& event) {
        using T = std::decay_t<decltype(event)>;
        if constexpr (std::is_same_v<T, Asked>) {
          OnAsked(e, event);
        } else if constexpr (std::is_same_v<T, Planned>) {
          OnPlanned(e, event);
        } else if constexpr (std::is_same_v<T, RolloutSeen>) {
          OnRolloutSeen(e, event);
        } else if constexpr (std::is_same_v<T, RolloutNoticed>) {
          if (WhoAwaits(e, event.id) != nullptr) e.Do(ReadRollout{event.id});
        } else if constexpr (std::is_same_v<T, Unanswered>) {
          OnUnanswered(e, event);
        } else if constexpr (std::is_same_v<T, ClusterSeen>) {
          OnClusterSeen(e, event);
        } else if constexpr (std::is_same_v<T, Checked>) {
          OnChecked(e, event);
        } else if constexpr (std::is_same_v<T, Recovered>) {
          OnRecovered(e);
        }
      },
      body);
}

}  // namespace

// Each thing that was under way is ordered again.
void OnRecovered(Engine& e) {
  Campaign& c = e.c();
  c.wake.reset();
  InterruptSoak(c);
  for (size_t i = 0; i < c.clusters.size(); ++i) {
    ClusterState& cluster = c.clusters[i];
    cluster.pending = false;
    if (cluster.standing == Standing::kPlanning) {
      Plan(e, i);
    } else if (IsAwaited(cluster)) {
      OrderAgain(e, cluster);
    }
  }
}

Transition Step(const Campaign& campaign, const Event& event) {
  Engine e(campaign, event.at);
  if (!HasEnded(campaign.phase)) {
    Dispatch(e, event.body);
    Advance(e);
  }
  return e.Take();
}

}  // namespace drover::campaign
