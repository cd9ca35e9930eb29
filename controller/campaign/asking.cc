// What operators ask of a campaign.
#include <algorithm>

#include "common/base/printed_commands.h"
#include "controller/campaign/engine.h"

namespace drover::campaign {
namespace {

std::string Word(Request request) {
  switch (request) {
    case Request::kStart:
      return "start";
    case Request::kPause:
      return "pause";
    case Request::kResume:
      return "resume";
    case Request::kApprove:
      return "approve";
    case Request::kAbort:
      return "abort";
    case Request::kSkip:
      return "skip";
  }
  return "unknown";
}

template <typename MaybeConstCampaign>
auto* Find(MaybeConstCampaign& c, const std::string& name) {
  const auto found = std::find_if(c.clusters.begin(), c.clusters.end(),
                                  [&name](const auto& one) { return one.name == name; });
  return found == c.clusters.end() ? nullptr : &*found;
}

bool IsHeldBack(const ClusterState& cluster) {
  return cluster.standing == Standing::kFailed || cluster.standing == Standing::kUnreachable ||
         cluster.standing == Standing::kBlocked;
}

void RetryAll(Engine& e, const std::string& by) {
  for (ClusterState& cluster : e.c().clusters) {
    // Somebody may have given its file other windows.
    if (cluster.standing == Standing::kBusy) e.Put(cluster, Standing::kWaiting);
    if (!IsHeldBack(cluster)) continue;
    cluster.accepted = cluster.skipped = false;
    cluster.misses = cluster.settling = 0;
    cluster.asked_by = by;
    e.Put(cluster, Standing::kWaiting, "will be retried");
    e.c().passed = std::min(e.c().passed, e.c().wave - 1);
  }
  e.c().retried = -1;
}

void Skip(Engine& e, ClusterState& cluster, const std::string& by) {
  cluster.skipped = true;
  cluster.asked_by = by;
  if (cluster.standing == Standing::kRolling) return e.Do(ReadRollout{cluster.plan});
  cluster.open = false;
  const std::string failure =
      cluster.standing == Standing::kFailed ? "; it had failed: " + cluster.reason : "";
  e.Put(cluster, Standing::kLeft, "skipped by " + by + failure);
}

void Resume(Engine& e, const Asked& asked) {
  Campaign& c = e.c();
  if (ClusterState* const skipped = Find(c, asked.skip)) Skip(e, *skipped, asked.by);
  // A retry does not accept an untested wave, even if there is nothing to retry.
  if (asked.retry && c.phase == Phase::kStopped) c.passed = std::min(c.passed, c.wave - 1);
  if (IsClosed(c.phase)) {
    for (ClusterState& cluster : c.clusters) {
      if (IsHeldBack(cluster)) cluster.accepted = true;
    }
    c.hold_all = false;
    c.asked_by = asked.by;
    e.Enter(Phase::kWave);
    ReadRollouts(e);
  }
  if (asked.retry) RetryAll(e, asked.by);
}

bool ApprovesWave(const Campaign& c, const Asked& asked) {
  return WaveAwaitsApproval(c) && asked.cluster.empty() && asked.wave.value_or(c.wave) == c.wave;
}

// A denied approval, or one of several clusters' point of no return, must be approved by name.
bool ApprovesCluster(const Campaign& c, const Asked& asked, const ClusterState& cluster) {
  if (asked.wave || ShownStanding(cluster) != Standing::kAsking) return false;
  if (!asked.cluster.empty()) return asked.cluster == cluster.name;
  return cluster.denied_by.empty() && (cluster.pause != Pause::kNoReturn || c.OfOne());
}

void Approve(Engine& e, const Asked& asked) {
  if (ApprovesWave(e.c(), asked)) e.c().approved = e.c().wave;
  for (ClusterState& cluster : e.c().clusters) {
    if (cluster.standing != Standing::kAsking || !ApprovesCluster(e.c(), asked, cluster)) continue;
    cluster.downtime_approved = true;
    e.Put(cluster, Standing::kWaiting);
  }
}

void Abort(Engine& e, const std::string& reason) {
  CloseLine(e, Phase::kAborting, reason);
  for (ClusterState& cluster : e.c().clusters) {
    if (IsActive(cluster.standing) || HasEnded(cluster.standing)) continue;
    if (cluster.open || cluster.damaged) {
      e.Put(cluster, Standing::kFailed, "the campaign was aborted before the retry");
    } else {
      e.Put(cluster, Standing::kLeft);
    }
  }
}

Status Refuse(const Campaign& c, const std::string& why) {
  return FailedPrecondition("campaign " + c.id + " " + why);
}

Status NoSuchCluster(const Campaign& c, const std::string& name) {
  return InvalidArgument("campaign " + c.id + " has no cluster '" + name +
                         "'; see drover rollout show " + c.id);
}

Status CanSkip(const Campaign& c, const Asked& asked) {
  const ClusterState* const cluster = Find(c, asked.skip);
  if (cluster == nullptr) return NoSuchCluster(c, asked.skip);
  const Standing standing = cluster->standing;
  const bool runs = standing == Standing::kStarting ||
                    (standing == Standing::kRolling && cluster->pause == Pause::kNone);
  if (!runs && standing != Standing::kDone) return OkStatus();
  return FailedPrecondition("cluster " + asked.skip + " is " + Name(standing) +
                            " and cannot be skipped" +
                            (runs ? "; first run " + printed::Pause(asked.skip) : ""));
}

Status CanResume(const Campaign& c, const Asked& asked) {
  if (!asked.skip.empty()) return CanSkip(c, asked);
  if (asked.retry || IsClosed(c.phase)) return OkStatus();
  return Refuse(c, c.phase == Phase::kAsking
                       ? "is not paused, but needs an approval; run " + printed::Approve(c.id)
                       : "is not paused; to retry failed clusters, add --retry");
}

Status CanApprove(const Campaign& c, const Asked& asked) {
  if (!asked.cluster.empty()) {
    const ClusterState* const cluster = Find(c, asked.cluster);
    if (cluster == nullptr) return NoSuchCluster(c, asked.cluster);
    if (ApprovesCluster(c, asked, *cluster)) return OkStatus();
    return Refuse(c, "is not waiting for an approval of " + asked.cluster);
  }
  if (IsClosed(c.phase))
    return Refuse(c, "is " + Name(c.phase) + "; first run " + printed::Resume(c.id));
  if (ApprovesWave(c, asked)) return OkStatus();
  if (asked.wave)
    return Refuse(c, "is not waiting for an approval of wave " + std::to_string(*asked.wave + 1));
  const ClusterState* asking = nullptr;
  for (const ClusterState& cluster : c.clusters) {
    if (ApprovesCluster(c, asked, cluster)) return OkStatus();
    if (ShownStanding(cluster) == Standing::kAsking) asking = &cluster;
  }
  if (asking == nullptr) return Refuse(c, "is not waiting for an approval");
  return FailedPrecondition(asking->name + " must be approved by name (" + asking->reason +
                            "); run " + printed::Approve(c.id) + " --cluster " + asking->name);
}

void RecordRequest(Engine& e, const Asked& asked) {
  const std::string& cluster = asked.skip.empty() ? asked.cluster : asked.skip;
  std::string text = asked.by + " asked to " + Word(asked.request);
  if (!cluster.empty()) text += (asked.request == Request::kResume ? " without " : " ") + cluster;
  if (asked.retry) text += " and retry";
  if (asked.wave) text += " wave " + std::to_string(*asked.wave + 1);
  if (!asked.reason.empty()) {
    text += ": " + asked.reason;
  } else if (!asked.approved_by.empty()) {
    text += ": approved by " + asked.approved_by;
  }
  rollout::Record& record = e.Say("campaign.asked", text);
  record.fields["by"] = asked.by;
  if (!asked.approved_by.empty()) record.fields["approved_by"] = asked.approved_by;
}

}  // namespace

bool ApprovesRollout(const Campaign& c, const Asked& asked, const ClusterState& cluster) {
  return asked.request == Request::kApprove && cluster.standing == Standing::kRolling &&
         ApprovesCluster(c, asked, cluster);
}

Status CanAsk(const Campaign& c, const Asked& asked) {
  if (HasEnded(c.phase)) {
    return Refuse(c, "has finished as " + Name(c.phase) +
                         "; for the remaining clusters, start a new campaign");
  }
  if (c.phase == Phase::kPlanned)
    return asked.request == Request::kStart ? OkStatus() : Refuse(c, "has not started");
  if (c.phase == Phase::kAborting && (asked.request != Request::kAbort || !asked.now)) {
    return Refuse(
        c,
        "is being aborted; to pause its running rollouts before their next batch, use abort --now");
  }
  switch (asked.request) {
    case Request::kStart:
      return Refuse(c, "has already started");
    case Request::kPause:
      if (!IsClosed(c.phase) || asked.now) break;
      return Refuse(c,
                    "is already " + Name(c.phase) +
                        "; to pause its running rollouts before their next batch, use pause --now");
    case Request::kResume:
      return CanResume(c, asked);
    case Request::kApprove:
      return CanApprove(c, asked);
    case Request::kSkip:
      return CanSkip(c, asked);
    case Request::kAbort:
      break;
  }
  return OkStatus();
}

void OnAsked(Engine& e, const Asked& asked) {
  Campaign& c = e.c();
  if (!CanAsk(c, asked).ok()) return;
  RecordRequest(e, asked);
  switch (asked.request) {
    case Request::kStart:
      c.started_at = e.now();
      c.started_by = asked.by;
      return e.Enter(Phase::kWave);
    case Request::kPause:
      c.hold_all = asked.now;
      c.asked_by = asked.by;
      if (IsClosed(c.phase)) return ReadRollouts(e);
      return CloseLine(e, Phase::kPaused, "requested by " + asked.by);
    case Request::kResume:
      return Resume(e, asked);
    case Request::kApprove:
      return Approve(e, asked);
    case Request::kSkip:
      return Skip(e, *Find(c, asked.skip), asked.by);
    case Request::kAbort:
      // An abort never restarts a rollout that `pause --now` has paused.
      c.hold_all = c.hold_all || asked.now;
      c.asked_by = asked.by;
      return Abort(e, asked.reason.empty() ? "requested by " + asked.by : asked.reason);
  }
}

void CloseLine(Engine& e, Phase phase, const std::string& reason) {
  e.Enter(phase, reason);
  for (ClusterState& cluster : e.c().clusters) {
    // Its plan, when it comes, is of no use any more.
    if (cluster.standing == Standing::kPlanning) e.Put(cluster, Standing::kWaiting);
  }
  ReadRollouts(e);
}

void Stop(Engine& e, const std::string& reason) {
  e.c().asked_by.clear();
  CloseLine(e, Phase::kStopped, reason);
}

}  // namespace drover::campaign
