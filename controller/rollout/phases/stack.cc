#include "controller/rollout/phases/stack.h"

#include <algorithm>
#include <set>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/checks/write_blocks.h"
#include "controller/rollout/node/failing.h"
#include "controller/rollout/planning/health/dependencies.h"

namespace drover::rollout {
namespace {

// How long a service that was started has to keep running.
constexpr Millis kServiceSettles{3'000};
// Docker's restart policy waits for up to a minute.
constexpr Millis kRestartBackoff{65'000};

struct StoppedService {
  std::string host, project, name;
  const ContainerView* container = nullptr;
  std::string Path() const { return host + "/" + project + "/" + name; }
};

// A job that has finished exits with 0, and a container that was stopped by hand with a signal.
bool HasFailed(const ContainerView& container) {
  const int code = container.exit_code;
  return container.state == "restarting" ||
         (IsDown(container) && (container.oom_killed || (code != 0 && code != 137 && code != 143)));
}

// When the rollout began, or the upgrade that it rolls back, which may have made it exit.
bool RanBefore(const Engine& e, const StoppedService& service) {
  const auto lists = [&service](const Inventory& inventory) {
    return ListsRunningService(inventory, service.host, service.project, service.name);
  };
  return lists(*e.r().inventory) || (e.plan().undo && lists(e.plan().undo->expected));
}

// Those of the nodes' projects that ran before.
std::vector<StoppedService> FailedServices(const Engine& e, const World& world) {
  std::vector<StoppedService> failed;
  if (!e.r().inventory || e.plan().request.drain) return failed;
  std::set<std::pair<std::string, std::string>> projects;
  for (const MemberSpec& node : e.plan().spec.members) projects.emplace(node.host, node.project);
  for (const auto& [name, project_name] : projects) {
    const HostView* host = world.Host(name);
    const ProjectView* project =
        host != nullptr && host->connected ? host->Project(project_name) : nullptr;
    if (project == nullptr) continue;
    for (const ServiceView& service : project->services) {
      if (!service.container || !HasFailed(*service.container)) continue;
      const StoppedService one{name, project_name, service.name, &*service.container};
      const bool is_companion = std::ranges::any_of(e.plan().companions, [&](const auto& other) {
        return other.host == one.host && other.project == one.project && other.service == one.name;
      });
      if (!is_companion && RanBefore(e, one)) failed.push_back(one);
    }
  }
  return failed;
}

void StartService(Engine& e, const StoppedService& service) {
  constexpr Millis kStartServiceLimit{60'000};
  e.r().stack.started.push_back(service.Path());
  e.r().stack.waiting_since.reset();
  StartOperation start;
  start.order.host = service.host;
  start.order.project = service.project;
  start.order.verb = UpService{.service = service.name, .former = service.container->id};
  start.order.deadline = e.now() + kStartServiceLimit;
  e.r().wait.reset();
  e.Do(kOwnSlot, "start-service", std::move(start));
}

// `what` names the service, and its text goes on with a participle, such as " exited".
StackProblem ProblemOf(const StoppedService& service, const std::string& what) {
  StackProblem problem{what, "", service.host, service.project, service.name};
  const ContainerView* container = service.container;
  if (container == nullptr) {
    problem.text += " been removed; start it with Compose";
  } else if (container->state == "paused") {
    problem.text += " been paused; run there: docker unpause " + ShellWord(container->name);
  } else {
    problem.text +=
        " exited with code " + std::to_string(container->exit_code) +
        (container->state == "restarting"
             ? "; Docker keeps restarting it"
             : "; once it is fixed, run there: docker start " + ShellWord(container->name));
    problem.command = printed::Log(service.host, service.project, service.name, /*lines=*/20);
  }
  return problem;
}

// A companion has answered after its start, and may have exited or been stopped since.
void ReportCompanion(Engine& e, const World& world, const PlannedMember& companion) {
  const std::string name = companion.name + " on " + companion.host;
  const ProjectView* project = world.Project(companion.host, companion.project);
  if (project == nullptr) {
    e.r().outcome.push_back("not checked: whether " + name +
                            " still runs: its agent is not connected");
    return;
  }
  const ServiceView* service = project->Service(companion.service);
  const ContainerView* container =
      service != nullptr && service->container ? &*service->container : nullptr;
  if (container != nullptr && container->state == "running") return;
  e.r().stack.problems.push_back(
      ProblemOf({companion.host, companion.project, companion.service, container},
                name + " was started, and has since"));
}

}  // namespace

Flow ReviveServices(Engine& e, const World& world) {
  StackState& stack = e.r().stack;
  bool restarts = false;
  for (const StoppedService& service : FailedServices(e, world)) {
    if (!IsDown(*service.container)) {
      restarts = true;
    } else if (std::ranges::count(stack.started, service.Path()) == 0) {
      StartService(e, service);
      return Flow::kWait;
    }
  }
  if (!restarts && stack.started.empty()) return Flow::kProceed;
  const Time since = stack.waiting_since.value_or(e.now());
  const Time until = since + (restarts ? kRestartBackoff : kServiceSettles);
  stack.waiting_since = since;
  if (e.now() >= until) return Flow::kProceed;
  e.WaitFor(kOwnSlot, "the other services of the project to run again", until,
            {WaitKind::kContainerHealthy});
  e.RetryLater(kOwnSlot, kServiceSettles);
  return Flow::kWait;
}

Flow StartDependencies(Engine& e, const World& world) {
  if (!e.plan().StopsAll() || (!e.plan().request.repair && !e.plan().undo)) return Flow::kProceed;
  for (const PlannedMember& node : e.plan().members) {
    const ServiceView* service = world.Service(node.host, node.project, node.service);
    if (service == nullptr || !service->container || service->container->state == "running")
      continue;
    for (const ServiceView* needed :
         StoppedDependencies(*service, *world.Project(node.host, node.project))) {
      const StoppedService one{node.host, node.project, needed->name, &*needed->container};
      // An old container must never start on the data of a node.
      const bool is_node = std::ranges::any_of(
          e.plan().spec.members,
          [&one](const MemberSpec& member) { return Place(member) == one.Path(); });
      if (is_node || std::ranges::count(e.r().stack.started, one.Path()) > 0) continue;
      StartService(e, one);
      return Flow::kWait;
    }
  }
  return Flow::kProceed;
}

void OnServiceStarted(Engine& e, Outstanding action, const OperationEnd& end) {
  const auto* start = std::get_if<StartOperation>(&action.action);
  if (start == nullptr) return;
  e.Take(action.id);
  const auto* up = std::get_if<UpService>(&start->order.verb);
  if (up == nullptr) return;
  const bool ok = end.state == OperationState::kSucceeded;
  e.Say("service.started",
        "the service " + up->service + " on " + start->order.host + " had exited, and " +
            (ok ? "was started again" : "could not be started: " + end.message),
        kOwnSlot, {{"host", start->order.host}, {"service", up->service}});
}

void ForgetServiceStarts(Engine& e, const std::string& host) {
  std::erase_if(e.r().outstanding, [&host](const Outstanding& o) {
    const auto* start = std::get_if<StartOperation>(&o.action);
    return o.member == kOwnSlot && start != nullptr && start->order.host == host;
  });
}

void ReportStack(Engine& e, const World& world) {
  StackState& stack = e.r().stack;
  stack.problems.clear();
  if (e.plan().OfService() || e.plan().request.drain) return;
  if (const Problem blocks = WriteBlocks(world.cluster); !blocks.empty()) {
    stack.problems.push_back({blocks.what + "; " + blocks.remedy});
  }
  std::vector<std::string> started = stack.started;
  for (const StoppedService& service : FailedServices(e, world)) {
    std::erase(started, service.Path());
    stack.problems.push_back(ProblemOf(
        service, "the service " + service.name + " on " + service.host + " ran before, and has"));
  }
  if (!started.empty()) {
    const bool found_down = e.plan().request.repair || e.plan().undo;
    e.r().outcome.push_back(
        (found_down ? "also started: " : "exited during the rollout, and started again: ") +
        Join(started));
  }
  for (int i = e.members(); i < e.slots(); ++i) {
    if (e.member(i).step == MemberStep::kDone) ReportCompanion(e, world, e.planned(i));
    const std::optional<StartCheck>& check = e.member(i).start_check;
    if (!check || check->verdict == Verdict::kPass) continue;
    e.r().outcome.push_back("not checked: whether " + e.planned(i).name +
                            " answers: " + check->evidence);
  }
}

}  // namespace drover::rollout
