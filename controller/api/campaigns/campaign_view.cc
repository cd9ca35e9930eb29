#include "controller/api/campaigns/campaign_view.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/api/advice/actions.h"
#include "controller/api/advice/confirmation.h"
#include "controller/api/convert/convert.h"
#include "controller/api/convert/release_lookup.h"
#include "controller/campaign/expected.h"
#include "controller/campaign/step.h"

namespace drover::api {
namespace {

pb::CampaignState StateOf(campaign::Phase phase) {
  switch (phase) {
    case campaign::Phase::kPlanned:
      return pb::CAMPAIGN_STATE_PLANNED;
    case campaign::Phase::kWave:
      return pb::CAMPAIGN_STATE_WAVE;
    case campaign::Phase::kSoaking:
      return pb::CAMPAIGN_STATE_SOAKING;
    case campaign::Phase::kAsking:
      return pb::CAMPAIGN_STATE_ASKING;
    case campaign::Phase::kStopped:
      return pb::CAMPAIGN_STATE_STOPPED;
    case campaign::Phase::kPaused:
      return pb::CAMPAIGN_STATE_PAUSED;
    case campaign::Phase::kAborting:
      return pb::CAMPAIGN_STATE_ABORTING;
    case campaign::Phase::kDone:
      return pb::CAMPAIGN_STATE_DONE;
    case campaign::Phase::kAborted:
      return pb::CAMPAIGN_STATE_ABORTED;
  }
  return pb::CAMPAIGN_STATE_UNSPECIFIED;
}

pb::ClusterStanding StandingOf(campaign::Standing standing) {
  switch (standing) {
    case campaign::Standing::kWaiting:
      return pb::CLUSTER_STANDING_WAITING;
    case campaign::Standing::kPlanning:
      return pb::CLUSTER_STANDING_PLANNING;
    case campaign::Standing::kStarting:
      return pb::CLUSTER_STANDING_STARTING;
    case campaign::Standing::kRolling:
      return pb::CLUSTER_STANDING_ROLLING;
    case campaign::Standing::kAsking:
      return pb::CLUSTER_STANDING_ASKING;
    case campaign::Standing::kBusy:
      return pb::CLUSTER_STANDING_BUSY;
    case campaign::Standing::kDone:
      return pb::CLUSTER_STANDING_DONE;
    case campaign::Standing::kFailed:
      return pb::CLUSTER_STANDING_FAILED;
    case campaign::Standing::kUnreachable:
      return pb::CLUSTER_STANDING_UNREACHABLE;
    case campaign::Standing::kBlocked:
      return pb::CLUSTER_STANDING_BLOCKED;
    case campaign::Standing::kLeft:
      return pb::CLUSTER_STANDING_LEFT;
  }
  return pb::CLUSTER_STANDING_UNSPECIFIED;
}

pb::ClusterWait ClusterWaitOf(campaign::Wait wait) {
  switch (wait) {
    case campaign::Wait::kNone:
      break;
    case campaign::Wait::kOtherWork:
      return pb::CLUSTER_WAIT_OTHER_WORK;
    case campaign::Wait::kPartner:
      return pb::CLUSTER_WAIT_PARTNER;
    case campaign::Wait::kWindow:
      return pb::CLUSTER_WAIT_WINDOW;
    case campaign::Wait::kSettling:
      return pb::CLUSTER_WAIT_SETTLING;
  }
  return pb::CLUSTER_WAIT_UNSPECIFIED;
}

pb::SoakState SoakStateOf(const campaign::Campaign& c, int number) {
  const campaign::Wave& wave = c.waves[static_cast<size_t>(number)];
  if (wave.soak <= Millis(0)) return pb::SOAK_STATE_UNSPECIFIED;
  if (wave.soak_passed) return pb::SOAK_STATE_PASSED;
  if (number == c.wave && c.phase == campaign::Phase::kSoaking) return pb::SOAK_STATE_RUNNING;
  const bool over = number < c.wave || number == c.passed || campaign::HasEnded(c.phase);
  if (!over) return pb::SOAK_STATE_PENDING;
  const bool changed = std::ranges::any_of(
      c.clusters, [number](const auto& one) { return one.wave == number && one.hops > 0; });
  return changed || wave.soaked > Millis(0) ? pb::SOAK_STATE_INCOMPLETE : pb::SOAK_STATE_SKIPPED;
}

void AddWaves(const campaign::Campaign& campaign, pb::Campaign* out) {
  for (const campaign::Wave& wave : campaign.waves) {
    pb::CampaignWave* const shown = out->add_waves();
    shown->set_name(wave.name);
    ToProto(wave.soak, shown->mutable_soak());
    shown->set_ask(wave.ask);
    shown->set_soak_state(SoakStateOf(campaign, out->waves_size() - 1));
    ToProto(wave.soaked, shown->mutable_soaked());
  }
  for (const campaign::ClusterState& cluster : campaign.clusters) {
    if (cluster.wave < 0 || cluster.wave >= out->waves_size()) continue;
    pb::CampaignWave* const wave = out->mutable_waves(cluster.wave);
    wave->set_clusters(wave->clusters() + 1);
    if (campaign::HasEnded(cluster.standing)) wave->set_ended(wave->ended() + 1);
    if (cluster.standing == campaign::Standing::kDone && !StaysBehind(cluster))
      wave->set_at_target(wave->at_target() + 1);
  }
}

// The pauses that a request approves, or the failures that it accepts.
std::string ClustersAffectedBy(const campaign::Campaign& campaign, const campaign::Asked& asked) {
  using enum campaign::Standing;
  const bool approves = asked.request == campaign::Request::kApprove && !asked.wave;
  if (!approves && asked.request != campaign::Request::kResume) return "";
  std::string names;
  for (const campaign::ClusterState& one : campaign.clusters) {
    const campaign::Standing is = ShownStanding(one);
    if ((approves ? is == kAsking : is == kFailed || is == kUnreachable) &&
        (asked.cluster.empty() || asked.cluster == one.name))
      names += one.name + " " + one.plan + " " + std::to_string(one.seen) + " ";
  }
  return names;
}

// One that is there only while the engine takes it; the command says with which option.
template <typename Message>
void AddAction(const campaign::Campaign& campaign, pb::ActionKind kind,
               const campaign::Asked& asked, const std::string& text, Message* out) {
  if (!campaign::CanAsk(campaign, asked).ok()) return;
  const std::string word = Lower(Replaced(pb::ActionKind_Name(kind), "ACTION_KIND_", ""));
  pb::Action* const action = out->add_actions();
  action->set_kind(kind);
  action->set_purpose(PurposeOfRequest(kind, asked.retry));
  action->set_text(text);
  action->set_command(printed::Request(word, campaign.id) + (asked.retry ? " --retry" : "") +
                      (asked.now ? " --now" : "") + (asked.skip.empty() ? "" : " " + asked.skip) +
                      (asked.cluster.empty() ? "" : " --cluster " + asked.cluster) +
                      (asked.wave ? " --wave " + std::to_string(*asked.wave + 1) : ""));
  action->set_member(asked.skip.empty() ? asked.cluster : asked.skip);
  action->set_call("CampaignService/AskCampaign");
  SetConfirmation(text + ClustersAffectedBy(campaign, asked), action);
}

void AddActions(const campaign::Campaign& campaign, pb::Campaign* out) {
  using campaign::Request;
  using campaign::Standing;
  const auto add = [&](pb::ActionKind kind, const campaign::Asked& asked, const std::string& text) {
    AddAction(campaign, kind, asked, text, out);
  };
  const auto count = [&](Standing standing) { return campaign::Count(campaign, standing); };
  const std::string wave = "wave " + std::to_string(out->wave());
  campaign::Asked approve{Request::kApprove, ""};
  if (campaign::WaveAwaitsApproval(campaign)) approve.wave = campaign.wave;
  add(pb::ACTION_KIND_APPROVE, approve,
      campaign::WaveAwaitsApproval(campaign) ? "Starts " + wave + "."
      : campaign.OfOne()
          ? "Approves " + campaign.wanted.cluster + ": " + campaign.clusters.at(0).reason
          : "Approves every cluster that is asking, except those whose approval was denied.");
  add(pb::ACTION_KIND_RESUME, {Request::kResume, ""},
      campaign.passed == campaign.wave
          ? "Starts the next wave, although " + wave + " did not test the change."
          : "Continues with " + wave +
                ". Earlier failures no longer count. Rollouts that need an approval keep waiting.");
  if (count(Standing::kFailed) + count(Standing::kUnreachable) + count(Standing::kBlocked) > 0) {
    add(pb::ACTION_KIND_RESUME, {Request::kResume, "", "", "", true},
        "Continues, and retries failed, unreachable and blocked clusters.");
  }
  add(pb::ACTION_KIND_PAUSE, {Request::kPause, ""},
      "Starts no more clusters. Rollouts that have not stopped a node pause, and the others "
      "finish.");
  if (campaign::IsClosed(campaign.phase) && !campaign.hold_all && count(Standing::kRolling) > 0) {
    add(pb::ACTION_KIND_PAUSE, {Request::kPause, "", "", "", false, true},
        "Also pauses the running rollouts, before their next batch.");
  }
  add(pb::ACTION_KIND_ABORT, {Request::kAbort, ""},
      "Ends the campaign. Rollouts that have not stopped a node are aborted, running ones finish, "
      "and paused ones stay paused.");
}

// What the first member that waits waits for, else the rollout itself.
std::string WaitOf(const rollout::Rollout& rollout) {
  for (size_t i = 0; i < rollout.members.size(); ++i) {
    const auto& wait = rollout.members[i].wait;
    if (!wait) continue;
    const std::string& name = rollout.plan->members[i].name;
    return wait->reason.starts_with(name) ? wait->reason : name + ": " + wait->reason;
  }
  return rollout.wait ? rollout.wait->reason : "";
}

}  // namespace

void ToProto(const campaign::Campaign& campaign, Time now, pb::Campaign* out) {
  out->set_id(campaign.id);
  const bool restarts = campaign.wanted.kind == rollout::Kind::kRestart;
  out->set_kind(restarts ? pb::ROLLOUT_KIND_RESTART : pb::ROLLOUT_KIND_UPGRADE);
  out->set_selector(campaign.selector);
  out->set_cluster(campaign.wanted.cluster);
  out->set_to_version(campaign.wanted.to_version);
  if (campaign.wanted.from_files) out->set_from_files(true);
  if (campaign.wanted.unattended) out->set_unattended(true);
  if (campaign.wanted.drain) out->set_host_action(campaign.wanted.drain->action);
  out->set_state(StateOf(campaign.phase));
  out->set_reason(campaign.reason);
  AddWaves(campaign, out);
  const auto wave = std::min<size_t>(static_cast<size_t>(campaign.wave) + 1, campaign.waves.size());
  out->set_wave(static_cast<uint32_t>(wave));
  if (campaign.phase == campaign::Phase::kSoaking)
    ToProto(campaign::SoakEnd(campaign, now), out->mutable_soak_until());
  for (const campaign::ClusterState& cluster : campaign.clusters) {
    ++(*out->mutable_counts())[campaign::Name(ShownStanding(cluster))];
  }
  const int total = static_cast<int>(campaign.clusters.size());
  out->set_total(static_cast<uint32_t>(total));
  const auto held_back = std::ranges::count_if(campaign.clusters, campaign::StaysBehind);
  if (held_back > 0) out->set_held_back(static_cast<uint32_t>(held_back));
  out->set_at_target(
      static_cast<uint32_t>(campaign::Count(campaign, campaign::Standing::kDone) - held_back));
  for (const std::string& name : campaign::Canaries(campaign)) out->add_canaries(name);
  out->set_wave_awaits_approval(campaign::WaveAwaitsApproval(campaign));
  out->set_most_failed(static_cast<uint32_t>(campaign.limits.failed.Of(total)));
  out->set_most_unreachable(static_cast<uint32_t>(campaign.limits.unreachable.Of(total)));
  ToProto(campaign.created_at, out->mutable_created_at());
  if (campaign.started_at) ToProto(*campaign.started_at, out->mutable_started_at());
  if (campaign.ended_at) ToProto(*campaign.ended_at, out->mutable_ended_at());
  if (const auto left = campaign::ExpectedLeft(campaign, now)) {
    ToProto(*left, out->mutable_expected_left());
  }
  out->set_started_by(campaign.started_by);
  out->set_sequence(campaign.sequence);
  AddActions(campaign, out);
}

void ToProto(const jobs::Parts& parts, const campaign::ClusterState& cluster,
             pb::CampaignCluster* out) {
  out->set_name(cluster.name);
  out->set_wave(static_cast<uint32_t>(cluster.wave + 1));
  out->set_standing(StandingOf(ShownStanding(cluster)));
  out->set_reason(cluster.reason);
  if (cluster.since != Time()) ToProto(cluster.since, out->mutable_since());
  out->set_from_version(cluster.from);
  out->set_hops(static_cast<uint32_t>(cluster.hops));
  out->set_rollout_id(cluster.plan);
  SetLookup(cluster.lookup, out);
  if (StaysBehind(cluster)) out->set_held_back(true);
  out->set_denied_by(cluster.denied_by);
  out->set_wait(ClusterWaitOf(cluster.wait));
  if (cluster.wait == campaign::Wait::kWindow && cluster.opens_at)
    ToProto(*cluster.opens_at, out->mutable_opens_at());
  out->set_paused(cluster.open || cluster.pause != campaign::Pause::kNone);
  const bool goes_on = cluster.standing == campaign::Standing::kRolling || cluster.open;
  if (!goes_on) return;
  const auto rollout = parts.coordinator->Get(cluster.plan);
  if (!rollout.ok()) return;
  // After its last batch it finishes.
  out->set_batch(static_cast<uint32_t>(std::min(rollout->batch + 1, rollout->plan->batches)));
  out->set_batches(static_cast<uint32_t>(rollout->plan->batches));
  out->set_now(WaitOf(*rollout));
  if (cluster.hops > 0 || !rollout->plan->request.final_version.empty())
    out->set_hop_version(rollout->plan->Target());
}

void ToProto(const jobs::Parts& parts, const campaign::Campaign& campaign,
             const campaign::ClusterState& cluster, pb::CampaignCluster* out) {
  ToProto(parts, cluster, out);
  if (out->standing() == pb::CLUSTER_STANDING_ASKING) {
    campaign::Asked approve{campaign::Request::kApprove, ""};
    approve.cluster = cluster.name;
    AddAction(campaign, pb::ACTION_KIND_APPROVE, approve,
              "Approves " + cluster.name + ": " + cluster.reason, out);
  }
  if (cluster.skipped || cluster.standing == campaign::Standing::kLeft) return;
  const char* const rollout = !out->paused() ? ""
                              : cluster.touched || cluster.open
                                  ? " Its rollout stays paused."
                                  : " Its rollout has stopped no node, and is aborted.";
  AddAction(campaign, pb::ACTION_KIND_SKIP, {campaign::Request::kSkip, "", "", cluster.name},
            "Leaves " + cluster.name + " out of this campaign." + rollout, out);
}

}  // namespace drover::api
