#include "controller/rollout/planning/drain_plan.h"

#include <algorithm>
#include <set>
#include <vector>

#include "common/base/words.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/gates.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/shard_copies.h"

namespace drover::rollout {
namespace {

// Why the cluster would not keep serving without the host.
std::vector<std::string> WhyHostIsNeeded(const ClusterSpec& spec, const World& world,
                                         const std::string& host) {
  if (spec.service) {
    const auto is_here = [&host](const MemberSpec& member) { return member.host == host; };
    if (!std::ranges::all_of(spec.members, is_here)) return {};
    return {"no container of the service would be left"};
  }
  const ClusterObservation& cluster = world.cluster;
  std::set<std::string> stopping;
  int managers_stopping = 0;
  for (const Match& match : MatchMembers(spec, world)) {
    if (match.spec->host != host || match.node == nullptr) continue;
    stopping.insert(match.node->id);
    if (match.node->ManagerEligible()) ++managers_stopping;
  }
  Allowances allowed;
  allowed.homeless = FindHomeless(cluster);
  allowed.min_copies = spec.rules.min_copies;
  GateVerdict verdict = MayStop(cluster, stopping, {}, allowed);
  // The gate moves the vote to the other one of two cluster managers.
  const bool vote_moves = verdict.loses_quorum && verdict.reasons.size() == 1 &&
                          managers_stopping == 1 &&
                          std::ranges::count_if(cluster.nodes, &NodeView::ManagerEligible) == 2;
  if (vote_moves) verdict.reasons.clear();
  return verdict.reasons;
}

Finding JudgeDrain(const Plan& plan, const World& world, const DrainRequest& drain) {
  if (!world.cluster_error.empty()) return NotChecked(world.cluster_error, "see P1");
  const std::string& host = drain.host;
  const std::vector<std::string> reasons = WhyHostIsNeeded(plan.spec, world, host);
  if (reasons.empty() && drain.hides_cluster) {
    return Warn("every endpoint leads to a node on " + host +
                    ", so Drover cannot see the cluster or restore its settings meanwhile",
                "add the endpoints of nodes on other hosts to the cluster file");
  }
  if (reasons.empty()) {
    return Pass(plan.OfService() ? "the service has containers on other hosts"
                                 : "the stop gate passes for all nodes on " + host + " together");
  }
  const std::string evidence = "without " + host + ", " + Join(reasons, 3);
  if (plan.request.accept_downtime) return Warn(evidence, "accepted: --accept-downtime");
  return Block(evidence,
               "wait for recoveries, or spread the nodes and shard copies over more hosts; or "
               "accept that " +
                   plan.spec.name + " is unavailable meanwhile: --accept-downtime");
}

}  // namespace

void SelectDrained(const ClusterSpec& spec, const World& world, PlanRequest* request) {
  if (!request->drain) return;
  DrainRequest& drain = *request->drain;
  request->members.clear();
  for (const Match& match : MatchMembers(spec, world)) {
    if (match.spec->host == drain.host) request->members.push_back(match.Name());
  }
  drain.outage = request->accept_downtime && !spec.service && world.cluster_error.empty() &&
                 !WhyHostIsNeeded(spec, world, drain.host).empty();
  const auto leads_elsewhere = [request](const EndpointView& endpoint) {
    return endpoint.error.empty() && std::ranges::count(request->members, endpoint.node_name) == 0;
  };
  drain.hides_cluster =
      !spec.service && std::ranges::none_of(world.cluster.endpoints, leads_elsewhere);
}

void CompleteDrainPlan(const World& world, Plan* plan) {
  if (!plan->request.drain) return;
  const DrainRequest drain = *plan->request.drain;
  plan->batches = 1;
  plan->slowed_by.clear();
  for (PlannedMember& member : plan->members) {
    member.batch = 0;
    member.kept_out = {};
    member.cold_copy.clear();
    member.note.clear();
  }
  plan->checks.push_back(
      Judge({.id = kDrainCheck, .title = "Nodes on the host", .repeat = Repeat::kByStopGate},
            JudgeDrain(*plan, world, drain), {}));
}

std::string ActionProblem(const HostView& host, const std::string& action) {
  const auto found = host.actions.find(action);
  if (found == host.actions.end()) {
    std::vector<std::string> names;
    names.reserve(host.actions.size());
    for (const auto& [name, view] : host.actions) names.push_back(name);
    return "the policy of " + host.name + " has no action '" + action + "' (" +
           WhatExists(names, action) + "); add it under actions in its agent.yaml";
  }
  if (!found->second.problem.empty()) {
    return "action '" + action + "' cannot run on " + host.name + ": " + found->second.problem;
  }
  if (action == "reboot" && !found->second.reboots) {
    return "the action 'reboot' of " + host.name +
           " lacks reboots: true, so its nodes would start while the host shuts down; add that in "
           "its agent.yaml";
  }
  if (found->second.reboots && host.boot_id.empty()) {
    return "the agent of " + host.name + " reports no boot ID, so a reboot could not be confirmed";
  }
  return "";
}

}  // namespace drover::rollout
