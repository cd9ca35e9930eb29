#include "tests/simulation/campaigns/scenario.h"

#include <algorithm>

#include "tests/simulation/random.h"
#include "tests/simulation/sim_cluster.h"

namespace drover::simulation {
namespace {

using campaign::Request;

constexpr int kClusterMs = 70'000;  // about what a cluster takes
constexpr int kMinute = 60'000;
constexpr int kFirstMinute = 22 * 60 + 13;  // of the day, when a run starts

void ChooseSites(Random& random, CampaignScenario* scenario) {
  const int count = scenario->single ? 1 : 2 + random.Below(random.Chance(15) ? 5 : 3);
  const int waves = 1 + random.Below(std::min(count, 3));
  const bool pairs = random.Chance(25);
  for (int i = 0; i < count; ++i) {
    SiteSetup site;
    site.members = random.Chance(35) ? 3 : 1;
    site.wave = i < waves ? i : random.Below(waves);
    if (pairs) site.pair = "p" + std::to_string(random.Below(2));
    if (random.Chance(20)) site.pause_after = random.Chance(60) ? "start" : "first";
    if (random.Chance(10)) {
      site.closed_from = kFirstMinute + random.Below(12);
      site.closed_for = 1 + random.Below(15);
    }
    scenario->sites.push_back(site);
  }
  for (int i = 0; i < waves; ++i) {
    const Millis soak = random.Chance(50) ? random.Between(20'000, 4 * kMinute) : Millis(0);
    scenario->waves.push_back({std::to_string(i + 1), soak, random.Chance(20)});
  }
}

void ChooseLimits(Random& random, campaign::Limits* limits) {
  limits->clusters = 1 + random.Below(3);
  limits->hosts = random.Chance(30) ? 1 + random.Below(3) : 0;
  limits->failed = {random.Below(3), false};
  if (random.Chance(20)) limits->failed = {10 * random.Below(6), true};
  if (random.Chance(30)) limits->unreachable = {random.Below(3), false};
}

bool AtCommit(FaultKind kind) {
  return kind == FaultKind::kControllerDiesBeforeCommit ||
         kind == FaultKind::kControllerDiesAfterCommit;
}

// Two controllers would have two campaigns. Of a second hop, what a moved tag holds is older than
// the volume, which only a look into the image could tell.
bool CanStrike(FaultKind kind, const CampaignScenario& scenario) {
  return kind != FaultKind::kSecondController &&
         (kind != FaultKind::kWrongVersion || scenario.hops == 1);
}

// Rollouts of all clusters are under way at one time or another.
CampaignFault DrawFault(const CampaignScenario& scenario, Random& random) {
  const int sites = static_cast<int>(scenario.sites.size());
  CampaignFault drawn;
  drawn.site = random.Below(sites);
  auto kind = FaultKind::kSecondController;
  while (!CanStrike(kind, scenario)) kind = static_cast<FaultKind>(random.Below(kFaultKinds));
  drawn.fault = MakeFault(kind, scenario.sites[static_cast<size_t>(drawn.site)].members, random);
  drawn.fault.at += Millis(random.Below(sites * kClusterMs));
  if (kind < FaultKind::kControllerDies) {
    drawn.at_campaign = AtCommit(kind) && random.Chance(50);
    drawn.fault.count = 1 + random.Below((drawn.at_campaign ? 15 : 60) * sites);
  }
  return drawn;
}

Move DrawMove(const CampaignScenario& scenario, Random& random) {
  const int sites = static_cast<int>(scenario.sites.size());
  Move move;
  move.at = Millis(random.Below(sites * kClusterMs));
  constexpr Request kRequests[] = {Request::kPause,   Request::kPause,   Request::kResume,
                                   Request::kResume,  Request::kApprove, Request::kAbort,
                                   Request::kApprove, Request::kSkip};
  move.asked = {kRequests[random.Below(8)], "bob"};
  move.asked.now = move.asked.request != Request::kResume && random.Chance(30);
  if (move.asked.request == Request::kSkip) move.asked.skip = SiteName(random.Below(sites));
  if (move.asked.request == Request::kApprove && random.Chance(60)) {
    if (random.Chance(30)) {
      move.asked.wave = random.Below(3);
    } else {
      move.asked.cluster = SiteName(random.Below(sites));
    }
  }
  if (move.asked.request != Request::kResume) return move;
  if (random.Chance(30)) move.asked.skip = SiteName(random.Below(sites));
  move.asked.retry = random.Chance(40);
  return move;
}

Incident DrawIncident(const CampaignScenario& scenario, Random& random) {
  const int sites = static_cast<int>(scenario.sites.size());
  Incident incident;
  incident.kind = static_cast<Incident::Kind>(random.Below(8));
  incident.site = random.Below(sites);
  const bool occupies = incident.kind <= Incident::Kind::kOtherRollout;
  incident.at = Millis(occupies && random.Chance(40) ? 450 : random.Below(sites * kClusterMs));
  incident.lasts = random.Between(10'000, 5 * kMinute);
  return incident;
}

std::string DescribeAsked(const campaign::Asked& asked) {
  constexpr const char* kWords[] = {"start", "pause", "resume", "approve", "abort", "skip"};
  std::string text = kWords[static_cast<int>(asked.request)];
  if (asked.now) text += " --now";
  if (asked.retry) text += " --retry";
  if (!asked.cluster.empty()) text += " --cluster " + asked.cluster;
  if (asked.wave) text += " --wave " + std::to_string(*asked.wave + 1);
  if (!asked.skip.empty()) text += " --skip " + asked.skip;
  return text;
}

std::string Seconds(Millis span) { return std::to_string(span.count() / 1'000) + " s"; }

}  // namespace

std::string SiteName(int site) { return "c" + std::to_string(site + 1); }

std::string TargetOf(const CampaignScenario& scenario) {
  if (scenario.restart) return kOldVersion;
  return scenario.hops > 1 ? kNewMajorVersion : kNewVersion;
}

CampaignScenario MakeCampaignScenario(uint64_t seed) {
  Random random(seed * 0x5851f42d4c957f2dULL + 19);
  CampaignScenario scenario;
  scenario.seed = seed;
  scenario.single = random.Chance(5);
  ChooseSites(random, &scenario);
  ChooseLimits(random, &scenario.limits);
  scenario.restart = !scenario.single && random.Chance(15);
  if (scenario.single || (!scenario.restart && random.Chance(12))) scenario.hops = 2;
  scenario.shared_hosts = random.Chance(25);
  scenario.accept_downtime = random.Chance(75);
  if (random.Chance(10)) {
    scenario.no_from = Millis(random.Below(3 * kClusterMs));
    scenario.no_for = Millis(random.Below(6 * kMinute));
  }
  int faults = random.Chance(5) ? 0 : 1 + random.Below(4);
  if (random.Chance(20)) faults += random.Below(6);
  for (int i = 0; i < faults; ++i) scenario.faults.push_back(DrawFault(scenario, random));
  const int moves = random.Chance(50) ? 1 + random.Below(5) : 0;
  for (int i = 0; i < moves && faults > 0; ++i) {
    Move move = DrawMove(scenario, random);
    // Commands in quick succession overtake each other's requests to rollouts.
    if (i > 0 && random.Chance(40)) move.at = scenario.moves.back().at + random.Between(1, 2'000);
    scenario.moves.push_back(move);
  }
  for (int i = faults > 0 ? random.Below(4) : 0; i > 0; --i) {
    scenario.incidents.push_back(DrawIncident(scenario, random));
  }
  return scenario;
}

void ChooseStandbys(CampaignScenario* scenario) {
  Random random(scenario->seed * 0x5851f42d4c957f2dULL + 23);
  scenario->standbys = DrawStandbys(random, static_cast<int>(scenario->sites.size()));
  if (random.Chance(25)) {
    scenario->faults.clear();
    scenario->moves.clear();
    scenario->incidents.clear();
    return;
  }
  for (const LeaseFault& near : scenario->standbys.faults) {
    if (near.trigger != LeaseFault::Trigger::kTime || !random.Chance(40)) continue;
    scenario->moves.push_back(DrawMove(*scenario, random));
    scenario->moves.back().at =
        near.at + (random.Chance(50) ? Millis(1) : random.Between(-500, 15'000));
  }
}

std::string Describe(const CampaignScenario& scenario) {
  std::string text = "seed " + std::to_string(scenario.seed) + ":";
  for (size_t i = 0; i < scenario.sites.size(); ++i) {
    const SiteSetup& site = scenario.sites[i];
    text += " " + SiteName(static_cast<int>(i)) + " (" + std::to_string(site.members) +
            " members, wave " + std::to_string(site.wave + 1) +
            (site.pair.empty() ? ")" : ", pair " + site.pair + ")");
    if (!site.pause_after.empty()) text += " pause_after " + site.pause_after;
    if (site.closed_for > 0) {
      text += " closed from minute " + std::to_string(site.closed_from - kFirstMinute) + " for " +
              std::to_string(site.closed_for);
    }
  }
  const campaign::Limits& limits = scenario.limits;
  text += "; at once " + std::to_string(limits.clusters);
  if (limits.hosts > 0) text += " and " + std::to_string(limits.hosts) + " hosts";
  text += ", may fail " + std::to_string(limits.failed.Of(static_cast<int>(scenario.sites.size())));
  if (scenario.restart) text += ", restart";
  if (scenario.hops > 1) text += ", two hops";
  if (scenario.shared_hosts) text += ", on the same hosts";
  if (scenario.accept_downtime) text += ", downtime accepted";
  for (size_t i = 0; i < scenario.waves.size(); ++i) {
    const campaign::Wave& wave = scenario.waves[i];
    if (wave.soak > Millis(0)) text += ", wave " + wave.name + " soaks " + Seconds(wave.soak);
    if (wave.ask) text += ", wave " + wave.name + " asks";
  }
  if (scenario.no_for > Millis(0)) {
    text += "\n  the check says no at " + Seconds(scenario.no_from) + " for " +
            Seconds(scenario.no_for);
  }
  for (const CampaignFault& fault : scenario.faults) {
    text += "\n  " + (fault.at_campaign ? "campaign" : SiteName(fault.site)) + " " +
            Describe(fault.fault);
  }
  for (const Incident& incident : scenario.incidents) {
    constexpr const char* kKinds[] = {"job",   "other rollout", "red",     "controller down",
                                      "pause", "resume",        "approve", "deny"};
    text += "\n  " + SiteName(incident.site) + " " + kKinds[static_cast<int>(incident.kind)] +
            " at " + Seconds(incident.at) + " for " + Seconds(incident.lasts);
  }
  for (const Move& move : scenario.moves) {
    text += "\n  an operator asks to " + DescribeAsked(move.asked) + " at " + Seconds(move.at);
  }
  return text + Describe(scenario.standbys);
}

}  // namespace drover::simulation
