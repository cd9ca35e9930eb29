// One simulated campaign: its clusters, waves and limits, what goes wrong and what operators ask.
#ifndef DROVER_TESTS_SIMULATION_CAMPAIGNS_SCENARIO_H_
#define DROVER_TESTS_SIMULATION_CAMPAIGNS_SCENARIO_H_

#include <cstdint>
#include <string>
#include <vector>

#include "controller/campaign/event.h"
#include "tests/simulation/scenario.h"

namespace drover::simulation {

struct SiteSetup {
  int members = 1;  // 1 or 3
  int wave = 0;
  std::string pair;  // never worked on together with another of the same; empty: with any
  std::string pause_after = {};  // "start", "first" or empty
  // Its maintenance window is closed for this many minutes, from this minute of the day (UTC).
  int closed_for = 0, closed_from = 0;
  std::vector<std::string> hosts = {};  // of its members, instead of h1, h2, …
};

struct CampaignFault {
  int site = 0;  // index
  // Of those that strike at the n-th commit: of the campaign's and not of its rollouts'.
  bool at_campaign = false;
  Fault fault;
};

// What an operator asks of the campaign at one time.
struct Move {
  Millis at{};
  campaign::Asked asked;
};

// Something that happens to a cluster or the controller outside the campaign.
struct Incident {
  enum class Kind { kJob, kOtherRollout, kRed, kControllerDown, kPause, kResume, kApprove, kDeny };
  Kind kind = Kind::kJob;
  int site = 0;
  Millis at{}, lasts{};
};

// Starts the campaign, and gives no other command.
inline constexpr char kStarter[] = "starter";

struct CampaignScenario {
  uint64_t seed = 0;
  std::vector<SiteSetup> sites;
  std::vector<campaign::Wave> waves;
  campaign::Limits limits;
  bool restart = false;
  int hops = 1;               // 2: over 2.19.4 to the next major version
  bool shared_hosts = false;  // every cluster has its members on the same hosts
  bool accept_downtime = false;
  // Somebody says no to the next wave for a while.
  Millis no_from{}, no_for{};
  std::vector<CampaignFault> faults;
  std::vector<Move> moves;
  std::vector<Incident> incidents;
  // A multi-hop upgrade of one named cluster, which waits at the point of no return.
  bool single = false;
  StandbySetup standbys = {};
};

// The same seed, the same scenario.
CampaignScenario MakeCampaignScenario(uint64_t seed);

// Two or three controllers share the database, and have faults of their own.
void ChooseStandbys(CampaignScenario* scenario);

std::string SiteName(int site);  // "c1"
// The version that every cluster runs at the end.
std::string TargetOf(const CampaignScenario& scenario);
std::string Describe(const CampaignScenario& scenario);

}  // namespace drover::simulation

#endif  // DROVER_TESTS_SIMULATION_CAMPAIGNS_SCENARIO_H_
