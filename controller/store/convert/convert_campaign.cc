#include "controller/store/convert/convert_campaign.h"

#include <algorithm>
#include <optional>

#include "controller/store/convert/codec.h"

namespace drover::store {

v1::CampaignPhase ToProto(campaign::Phase phase) {
  switch (phase) {
    case campaign::Phase::kPlanned:
      return v1::CAMPAIGN_PHASE_PLANNED;
    case campaign::Phase::kWave:
      return v1::CAMPAIGN_PHASE_WAVE;
    case campaign::Phase::kSoaking:
      return v1::CAMPAIGN_PHASE_SOAKING;
    case campaign::Phase::kAsking:
      return v1::CAMPAIGN_PHASE_ASKING;
    case campaign::Phase::kStopped:
      return v1::CAMPAIGN_PHASE_STOPPED;
    case campaign::Phase::kPaused:
      return v1::CAMPAIGN_PHASE_PAUSED;
    case campaign::Phase::kAborting:
      return v1::CAMPAIGN_PHASE_ABORTING;
    case campaign::Phase::kDone:
      return v1::CAMPAIGN_PHASE_DONE;
    case campaign::Phase::kAborted:
      return v1::CAMPAIGN_PHASE_ABORTED;
  }
  return v1::CAMPAIGN_PHASE_UNSPECIFIED;
}

v1::Standing ToProto(campaign::Standing standing) {
  switch (standing) {
    case campaign::Standing::kWaiting:
      return v1::STANDING_WAITING;
    case campaign::Standing::kPlanning:
      return v1::STANDING_PLANNING;
    case campaign::Standing::kStarting:
      return v1::STANDING_STARTING;
    case campaign::Standing::kRolling:
      return v1::STANDING_ROLLING;
    case campaign::Standing::kAsking:
      return v1::STANDING_ASKING;
    case campaign::Standing::kBusy:
      return v1::STANDING_BUSY;
    case campaign::Standing::kDone:
      return v1::STANDING_DONE;
    case campaign::Standing::kFailed:
      return v1::STANDING_FAILED;
    case campaign::Standing::kUnreachable:
      return v1::STANDING_UNREACHABLE;
    case campaign::Standing::kBlocked:
      return v1::STANDING_BLOCKED;
    case campaign::Standing::kLeft:
      return v1::STANDING_LEFT;
  }
  return v1::STANDING_UNSPECIFIED;
}

v1::ClusterWait ToProto(campaign::Wait value) {
  switch (value) {
    case campaign::Wait::kNone:
      return v1::CLUSTER_WAIT_NONE;
    case campaign::Wait::kOtherWork:
      return v1::CLUSTER_WAIT_OTHER_WORK;
    case campaign::Wait::kPartner:
      return v1::CLUSTER_WAIT_PARTNER;
    case campaign::Wait::kWindow:
      return v1::CLUSTER_WAIT_WINDOW;
    case campaign::Wait::kSettling:
      return v1::CLUSTER_WAIT_SETTLING;
  }
  return v1::CLUSTER_WAIT_UNSPECIFIED;
}

v1::ClusterPause ToProto(campaign::Pause value) {
  switch (value) {
    case campaign::Pause::kNone:
      return v1::CLUSTER_PAUSE_NONE;
    case campaign::Pause::kHeld:
      return v1::CLUSTER_PAUSE_HELD;
    case campaign::Pause::kRule:
      return v1::CLUSTER_PAUSE_RULE;
    case campaign::Pause::kNoReturn:
      return v1::CLUSTER_PAUSE_NO_RETURN;
  }
  return v1::CLUSTER_PAUSE_UNSPECIFIED;
}

template <>
inline constexpr std::optional<campaign::Wait> codec::kIfUnset<campaign::Wait> =
    campaign::Wait::kNone;
template <>
inline constexpr std::optional<campaign::Pause> codec::kIfUnset<campaign::Pause> =
    campaign::Pause::kNone;

namespace {

// Derives the fields that earlier releases did not store.
void Migrate(const v1::CampaignState& stored, campaign::Campaign* c) {
  using campaign::Standing;
  auto old = stored.clusters().begin();
  for (campaign::ClusterState& cluster : c->clusters) {
    cluster.downtime_approved = !(old++)->approved().empty();
    cluster.damaged = cluster.standing == Standing::kFailed && cluster.touched;
    if (cluster.standing == Standing::kBusy) {
      cluster.wait = cluster.opens_at ? campaign::Wait::kWindow : campaign::Wait::kOtherWork;
    }
    const auto i = static_cast<size_t>(cluster.wave);
    if (i >= c->waves.size() || cluster.wave >= c->wave) continue;
    if (cluster.standing != Standing::kDone || cluster.hops == 0) continue;
    c->waves[i].soaked = c->waves[i].soak;
    c->waves[i].soak_passed = true;
  }
  // A soak in progress counts up to its last sample, which was a minute before the next one.
  if (const auto i = static_cast<size_t>(c->wave);
      i < c->waves.size() && stored.has_soak_until_ms()) {
    const Millis left(stored.soak_until_ms() - stored.next_look_ms() + 60'000);
    c->waves[i].soaked = std::max(c->waves[i].soak - left, Millis(0));
  }
  if (c->phase == campaign::Phase::kStopped && c->reason.starts_with("no cluster of wave "))
    c->passed = c->wave;
}

}  // namespace

void ToProto(const campaign::Campaign& campaign, v1::CampaignState* out) {
  codec::Save(campaign, out);
}

campaign::Campaign FromProto(const v1::CampaignState& stored, DecodeErrors* errors) {
  auto campaign = codec::Loaded<campaign::Campaign>(stored, errors);
  if (!stored.waves().empty() && !stored.waves(0).has_soaked_ms()) Migrate(stored, &campaign);
  return campaign;
}

}  // namespace drover::store
