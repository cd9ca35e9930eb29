#include "agent/compose/operations/await_answer.h"

#include <algorithm>
#include <optional>
#include <thread>

#include "agent/compose/containers/dashboards_log.h"
#include "agent/compose/containers/dashboards_probe.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/docker/listening_ports.h"
#include "common/health/node_verdict.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr Millis kAnswerPoll{500};
// A port that is open and gives no answer so often may require a client certificate.
constexpr int kMostFailedRequests = 4;
// The Engine reports a container as running for a while after its process has ended. Only after so
// many tries is the process taken to be hidden from the agent.
constexpr int kMostUnseenProcesses = 10;

// A server that refuses the client does so at once. One that is silent is not ready.
bool HasTimedOut(SteadyTime asked_at) {
  return std::chrono::steady_clock::now() - asked_at >= kProbeTimeout;
}

}  // namespace

StatusOr<v1::OperationEnd> AwaitAnswer(const Job& job, Engine* engine, ProjectCatalog* catalog,
                                       const std::string& proc) {
  const v1::AwaitAnswer& verb = job.order.verb().await_answer();
  const auto is_odd = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  if (!verb.path().starts_with('/') || std::ranges::any_of(verb.path(), is_odd)) {
    return InvalidArgument("The path of the request is invalid");
  }
  DROVER_ASSIGN_OR_RETURN(const ContainerDetail first,
                          catalog->FindContainer(job.order.project(), verb.service()));
  const std::string address = AddressOf(first);
  if (first.state == "running" &&
      (address.empty() || engine->Info().value_or(EngineInfo()).rootless)) {
    return FailedPrecondition("its container has no address of its own that the agent can reach");
  }
  const SteadyTime until =
      std::min(job.deadline, std::chrono::steady_clock::now() + ToMillis(verb.timeout()));
  v1::OperationEnd end = Succeeded();
  v1::AwaitAnswerResult& result = *end.mutable_await_answer();
  bool was_seen = false;
  std::optional<SteadyTime> stuck_since;
  for (int failures = 0, unseen = 0; std::chrono::steady_clock::now() < until;
       std::this_thread::sleep_for(kAnswerPoll)) {
    if (job.stop.canceled) return Aborted("The wait was canceled");
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, engine->InspectContainer(first.id));
    if (container.state != "running" || container.started_at != first.started_at) break;
    const StatusOr<std::set<uint32_t>> ports = ListeningPorts(proc, container);
    was_seen = was_seen || ports.ok();
    if (!was_seen && ++unseen >= kMostUnseenProcesses)
      return FailedPrecondition(Message(ports.status()));
    if (!ports.ok() || ports->empty()) continue;
    const uint32_t port = ports->contains(verb.port()) ? verb.port() : *ports->begin();
    const SteadyTime asked_at = std::chrono::steady_clock::now();
    const StatusOr<ProbeResult> answer = ProbeDashboards(
        address, static_cast<uint16_t>(port), verb.path(), FindBasePaths(proc, container));
    if (answer.ok()) {
      result.set_path(answer->path);
      result.set_status_code(static_cast<uint32_t>(answer->status_code));
      const health::DashboardsRun run = DescribeDashboards(engine, container, *answer);
      FillDashboardsRun(run, result.mutable_dashboards());
      // Waiting longer would not help with these.
      const bool is_stuck = run.red || !run.awaited_index.empty();
      stuck_since = is_stuck ? std::optional(stuck_since.value_or(asked_at)) : std::nullopt;
      if (run.IsReady() || asked_at - stuck_since.value_or(asked_at) > health::kDashboardsGrace)
        break;
    } else if (result.status_code() == 0 && !HasTimedOut(asked_at) &&
               ++failures >= kMostFailedRequests) {
      return FailedPrecondition("it listens on port " + std::to_string(port) +
                                ", but answers neither HTTP nor HTTPS there");
    }
  }
  return end;
}

}  // namespace drover::agent
