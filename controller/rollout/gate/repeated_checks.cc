#include "controller/rollout/gate/repeated_checks.h"

#include <algorithm>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/gate/recheck.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {
namespace {

PendingStop PendingStopOf(const StopGate& gate, const std::vector<Match>& matches) {
  const Engine& e = gate.e;
  const ClusterObservation& cluster = gate.world.cluster;
  PendingStop stop;
  for (const Match& match : matches) stop.node_ids.insert(match.node->id);
  for (const ShardView& copy : cluster.shards) {
    if (stop.node_ids.contains(copy.node_id) || stop.node_ids.contains(copy.relocating_node_id))
      stop.indexes.insert(copy.index);
  }
  stop.downtime = e.plan().StopsAll() || std::ranges::any_of(gate.batch, [&e](int i) {
                    return TakesClusterDown(e.plan(), i);
                  });
  stop.away = Missing(e, cluster);
  stop.homeless = e.plan().homeless;
  return stop;
}

// A rollback has checks of its own. It repeats only those that keep it from losing something.
bool IsRepeated(const Plan& plan, const Check& check) {
  if (check.repeat != Repeat::kEachStop) return false;
  return plan.undo ? check.of_copies || check.protects_data
                   : FindCheck(plan.checks, check.id) != nullptr;
}

// What blocks now, without what the plan has waived.
std::vector<Problem> NewProblems(const Plan& plan, const Check& check, const Finding& finding) {
  const bool is_waived = plan.request.Waives(check.id);
  if (finding.verdict == Verdict::kNotChecked) {
    // A node that hangs may be the reason for a rollback.
    if (!check.protects_data || is_waived || plan.undo) return {};
    return {{"not checked: " + finding.evidence, finding.remedy}};
  }
  if (finding.verdict != Verdict::kBlock) return {};
  std::vector<Problem> problems = finding.problems;
  if (problems.empty()) problems.push_back({finding.evidence, finding.remedy});
  if (!is_waived) return problems;
  const CheckResult* planned = FindCheck(plan.checks, check.id);
  if (planned == nullptr || (planned->verdict == Verdict::kWaived && planned->subjects.empty()))
    return {};
  std::erase_if(problems, [planned](const Problem& problem) {
    return problem.subject.empty() || std::ranges::count(planned->subjects, problem.subject) > 0;
  });
  return problems;
}

std::string DescribeBlock(const Engine& e, const Check& check,
                          const std::vector<Problem>& problems) {
  const Finding block = BlockOf(problems);
  std::string text = std::string(check.id) + ": " + block.evidence + "; " + block.remedy;
  if (*check.not_waivable != '\0' || e.plan().undo) return text;
  return text + HowToWaive(e.plan(), check.id);
}

std::vector<std::string> FindBlocks(const StopGate& gate, bool only_of_copies) {
  const Engine& e = gate.e;
  const Plan& plan = e.plan();
  std::vector<MemberSpec> places;
  places.reserve(gate.batch.size());  // the matches point into it
  std::vector<Match> matches;
  for (const int i : gate.batch) {
    const PlannedMember& planned = e.planned(i);
    const NodeView* node = NodeOf(e, i, gate.world.cluster.nodes);
    if (node == nullptr) continue;
    places.push_back({planned.host, planned.project, planned.service, planned.name});
    Match& match = matches.emplace_back();
    match.spec = &places.back();
    match.node = node;
  }
  const PendingStop stop = PendingStopOf(gate, matches);
  const CheckInput input{plan.request, plan.spec, gate.world, matches, {}, &stop};
  std::vector<std::string> blocks;
  for (const Check& check : AllChecks()) {
    if (!IsRepeated(plan, check) || (only_of_copies && !check.of_copies)) continue;
    const std::vector<Problem> problems = NewProblems(plan, check, check.run(input));
    if (!problems.empty()) blocks.push_back(DescribeBlock(e, check, problems));
  }
  return blocks;
}

}  // namespace

std::string HowToWaive(const Plan& plan, const std::string& check) {
  if (plan.request.KeepsContainers() || plan.OfService() || plan.undo)
    return " (a waiver needs a new plan)";
  if (plan.request.Waives(check))
    return " (to waive this too, repeat the command once the rollout has paused)";
  return " (to add a waiver, repeat the command with it)";
}

std::string WhyCopiesWouldBeLost(const StopGate& gate) {
  const std::vector<std::string> blocks = FindBlocks(gate, /*only_of_copies=*/true);
  return blocks.empty() ? "" : blocks.front();
}

RuleVerdict ChecksStillPass(const StopGate& gate) {
  const Engine& e = gate.e;
  verdict::Wait wait{.reasons = FindBlocks(gate, /*only_of_copies=*/false), .for_recovery = false};
  if (!e.plan().undo) {
    for (const Problem& problem : ConflictingSettings(e, gate.world.cluster))
      wait.reasons.push_back(problem.what + "; " + problem.remedy);
  }
  if (wait.reasons.empty()) return verdict::Pass{};
  return wait;
}

void RecordInterruptedTasks(Engine& e, const ClusterObservation& cluster) {
  constexpr size_t kMostTasks = 100;
  auto& recorded = e.r().interrupted_tasks;
  for (const TaskView& task : cluster.tasks) {
    if (recorded.size() >= kMostTasks || !recorded.emplace(task.id, task.ToString()).second) {
      continue;
    }
    e.Say("task.interrupted", "a node stops during " + task.ToString(), kOwnSlot,
          {{"task", task.id}});
  }
}

}  // namespace drover::rollout
