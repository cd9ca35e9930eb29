// Which of the existing operations fulfills a request in a situation. See
// docs/adr/2026-12-31-commands-name-a-goal.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_ROUTE_ROUTE_H_
#define DROVER_CONTROLLER_ROLLOUT_ROUTE_ROUTE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

struct Situation;

// In the order of drover.control.v1.RouteStep.
enum class RouteStep : uint8_t {
  kPlan,
  kRepair,
  kAttach,
  kResume,
  kPause,
  kAbort,
  kNone,
  kDecision
};

// drover.control.v1.FindRouteResponse describes the fields.
struct Route {
  RouteStep step = RouteStep::kPlan;
  std::string text = {};
  bool is_preliminary = false, needs_continue = false, needs_person = false;
  std::string rollout = {};  // the ID of the open one
  std::string to_version = {}, image = {};
  bool adopt = false;
  std::vector<std::string> members = {};
  // Of a decision: the other requests that the situation allows, and the rollout that it is about.
  std::vector<PlanRequest> choices = {};
  std::string choices_of = {};
};

// `request` is an upgrade, a restart, a repair, or a rollback of the last upgrade. `by` asks for
// it.
Route FindRoute(const Situation& situation, const PlanRequest& request, const std::string& by);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_ROUTE_ROUTE_H_
