#include "controller/cli/watch/drain_watch.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "common/base/words.h"
#include "controller/cli/render/format.h"
#include "controller/cli/render/text.h"

namespace drover::cli {
namespace {

constexpr Millis kDrainPoll{300};
// In units of Environment::retry_first: two minutes.
constexpr int kControllerPatience = 120;

bool WasStopped(const v1::Rollout& rollout) {
  return std::ranges::any_of(rollout.members(), [](const v1::MemberProgress& member) {
    return std::ranges::any_of(member.cells(), [](const v1::Cell& cell) {
      return cell.column() == v1::COLUMN_STOP && cell.has_started_at();
    });
  });
}

std::string DrainProgress(const v1::Rollout& rollout, Time now) {
  // The command's last line says how it has ended.
  if (rollout.has_ended_at() || rollout.state() == v1::ROLLOUT_STATE_PAUSED) return "";
  if (rollout.state() != v1::ROLLOUT_STATE_ROLLING)
    return rollout.has_wait() ? "waiting for " + rollout.wait().reason() : "";
  std::vector<std::string> parts;
  for (const v1::MemberProgress& member : rollout.members()) {
    parts.push_back(MemberName(member.member()) + " " + StepWord(member.state()));
  }
  // A wait that is over within seconds is no news.
  const bool lasts =
      rollout.has_wait() && now - ToTime(rollout.wait().since()) > std::chrono::seconds(5);
  return Joined(parts, ", ") + (lasts ? "; waiting for " + rollout.wait().reason() : "");
}

Exit ReportCause(Session& session, const v1::Rollout& rollout) {
  session.Say(
      Sanitize(rollout.cluster() + ": rollout " + rollout.id() +
               (rollout.has_ended_at() ? " has ended: " : " is paused: ") + rollout.reason()),
      Tone::kBad);
  session.Say("details: drover rollout show " + Sanitize(rollout.id()));
  // Somebody has undrained the host meanwhile.
  return rollout.state() == v1::ROLLOUT_STATE_SUCCEEDED ? Exit::kAborted : ExitOf(rollout);
}

// Nothing while the drain goes on by itself.
std::optional<Exit> JudgeDrain(Session& session, const std::vector<v1::Rollout>& rollouts,
                               DrainGoal goal) {
  const auto holds = [](const v1::Rollout& one) {
    return one.drain().state() == v1::DRAIN_STATE_DRAINED;
  };
  if (goal == DrainGoal::kDrained && std::ranges::all_of(rollouts, holds)) return Exit::kOk;
  const auto paused = std::ranges::find(rollouts, v1::ROLLOUT_STATE_PAUSED, &v1::Rollout::state);
  if (paused != rollouts.end()) return ReportCause(session, *paused);
  if (!std::ranges::all_of(rollouts, &v1::Rollout::has_ended_at)) return std::nullopt;
  for (const v1::RolloutState state : {v1::ROLLOUT_STATE_FAILED, v1::ROLLOUT_STATE_ABORTED}) {
    for (const v1::Rollout& rollout : rollouts) {
      const bool matters = goal == DrainGoal::kDrained || WasStopped(rollout);
      if (rollout.state() == state && matters) return ReportCause(session, rollout);
    }
  }
  return goal == DrainGoal::kUndrained ? Exit::kOk : ReportCause(session, rollouts.front());
}

grpc::Status FetchRollouts(Session& session, const std::vector<std::string>& ids,
                           std::vector<v1::Rollout>* rollouts) {
  for (const std::string& id : ids) {
    v1::GetRolloutRequest request;
    request.set_id(id);
    v1::GetRolloutResponse response;
    grpc::Status status = session.Call(session.connection().rollouts(),
                                       &v1::RolloutService::Stub::GetRollout, request, response);
    if (!status.ok()) return status;
    rollouts->push_back(response.rollout());
  }
  return grpc::Status::OK;
}

}  // namespace

Exit WatchDrain(Session& session, const std::vector<std::string>& ids, DrainGoal goal) {
  using Steady = std::chrono::steady_clock;
  std::atomic<bool> interrupted = false;
  const Interrupts::Scope scope(*session.env().interrupts, [&interrupted] { interrupted = true; });
  const Steady::time_point began = Steady::now();
  Steady::time_point answered = began;
  const std::optional<Millis> timeout = session.options().timeout;
  std::map<std::string, std::string> shown;
  for (; !interrupted && (!timeout || Steady::now() - began < *timeout);
       std::this_thread::sleep_for(kDrainPoll)) {
    std::vector<v1::Rollout> rollouts;
    if (const grpc::Status status = FetchRollouts(session, ids, &rollouts); !status.ok()) {
      const bool may_return =
          status.error_code() == grpc::StatusCode::UNAVAILABLE &&
          Steady::now() - answered < session.env().retry_first * kControllerPatience;
      if (may_return) continue;
      return session.Fail(status);
    }
    answered = Steady::now();
    for (const v1::Rollout& rollout : rollouts) {
      const std::string line = DrainProgress(rollout, session.env().clock->Now());
      if (!line.empty() && std::exchange(shown[rollout.id()], line) != line)
        session.Say(Sanitize(rollout.cluster() + ": " + line), Tone::kDim);
    }
    if (const std::optional<Exit> exit = JudgeDrain(session, rollouts, goal)) return *exit;
  }
  session.Say("stopped watching; the controller continues. Repeat the command to wait for it");
  return Exit::kWatchEnded;
}

}  // namespace drover::cli
