// drover_simulate: runs seeds of the simulation and reports the first that breaks a promise.
#include <CLI/CLI.hpp>
#include <array>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "common/base/files.h"
#include "common/base/log.h"
#include "tests/simulation/campaigns/run.h"
#include "tests/simulation/hosts/run.h"
#include "tests/simulation/simulation.h"

namespace drover::simulation {
namespace {

struct Options {
  uint64_t seeds = 10'000, from = 1, keep_going = 0;
  bool campaigns = false, hosts = false, undisturbed = false, history = false, hooks = false;
  bool standbys = false, lost_commits = false, without_fence = false, without_guard = false;
  bool damage_only = false, owner = false;
  int controllers = 0;
  std::string scenario_file;
};

// What one seed came to.
struct End {
  std::string phase, violation;
  bool touched = false;
  std::vector<std::string> history;
  std::string report;  // of one that failed
  Exemptions exemptions;
  LeaseCounts lease = {};
};

void Adjust(const Options& options, StandbySetup* setup) {
  if (options.controllers > 0) setup->controllers = options.controllers;
  setup->fence = !options.without_fence;
  setup->guard = !options.without_guard;
  setup->checks_terms = !options.damage_only;
}

End RunRollout(uint64_t seed, const Options& options, bool reports) {
  Scenario scenario = options.owner ? MakeOwnerScenario(seed) : MakeScenario(seed);
  if (options.undisturbed) {
    scenario = {};
    scenario.seed = seed;
  }
  if (options.hooks) ChooseHooks(&scenario);
  if (options.standbys) ChooseStandbys(&scenario);
  if (options.lost_commits) ChooseLostCommits(&scenario);
  Adjust(options, &scenario.standbys);
  const Outcome outcome = Simulate(scenario, options.history);
  End end{Name(outcome.phase), outcome.violation, outcome.touched, outcome.history, "",
          outcome.exemptions,  outcome.lease};
  if (reports && !end.violation.empty()) end.report = Report(scenario);
  return end;
}

End RunCampaign(uint64_t seed, const Options& options, bool reports) {
  CampaignScenario scenario = MakeCampaignScenario(seed);
  if (options.undisturbed) {
    scenario.faults.clear();
    scenario.moves.clear();
    scenario.incidents.clear();
    scenario.no_for = Millis(0);
  }
  if (options.standbys) ChooseStandbys(&scenario);
  Adjust(options, &scenario.standbys);
  const CampaignOutcome outcome = SimulateCampaign(scenario, options.history);
  End end{Name(outcome.campaign.phase), outcome.violation, outcome.touched > 0, outcome.history, "",
          outcome.exemptions,           outcome.lease};
  if (reports && !end.violation.empty()) end.report = Report(scenario);
  return end;
}

End RunHosts(uint64_t seed, const Options& options, bool reports) {
  HostScenario scenario = MakeHostScenario(seed);
  if (options.undisturbed) scenario.faults.clear();
  const HostOutcome outcome = SimulateHosts(scenario, options.history);
  End end{scenario.action.empty() ? "drains" : scenario.action,
          outcome.violation,
          outcome.drained + outcome.actions > 0,
          outcome.history,
          "",
          outcome.exemptions};
  if (reports && !end.violation.empty()) end.report = Report(scenario);
  return end;
}

int Replay(const std::string& path) {
  const StatusOr<std::string> text = ReadFile(path);
  const StatusOr<Scenario> scenario = text.ok() ? ParseScenario(*text) : text.status();
  if (!scenario.ok()) {
    std::cerr << path << ": " << Message(scenario.status()) << "\n";
    return 2;
  }
  const Outcome outcome = Simulate(*scenario, true);
  for (const std::string& line : outcome.history) std::cout << "  " << line << "\n";
  if (outcome.violation.empty()) return 0;
  std::cout << "broken: " << outcome.violation << "\n";
  return 1;
}

int Run(const Options& options) {
  if (!options.scenario_file.empty()) return Replay(options.scenario_file);
  std::map<std::string, uint64_t> ends;
  LeaseCounts lease;
  std::array<uint64_t, kExemptionNames.size()> exempted{};
  uint64_t runs = 0, failed = 0, touched = 0;
  const auto begin = std::chrono::steady_clock::now();
  for (uint64_t seed = options.from; seed < options.from + options.seeds; ++seed) {
    const bool reports = failed == 0;
    const End end = options.hosts       ? RunHosts(seed, options, reports)
                    : options.campaigns ? RunCampaign(seed, options, reports)
                                        : RunRollout(seed, options, reports);
    for (const std::string& line : end.history) std::cout << "  " << line << "\n";
    ++runs;
    ++ends[end.phase];
    for (const auto& [name, count] : end.lease) lease[name] += count;
    for (const Exemption used : end.exemptions) ++exempted.at(static_cast<size_t>(used));
    touched += end.touched ? 1 : 0;
    if (end.violation.empty()) continue;
    ++failed;
    std::cout << seed << " " << end.violation << "\n" << end.report << std::flush;
    if (failed > options.keep_going) {
      std::cout << "stopped after seed " << seed << "\n";
      break;
    }
  }
  const double seconds =
      std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  for (const auto& [name, count] : lease) std::cout << name << " " << count << "; ";
  if (!lease.empty()) std::cout << "\n";
  std::cout << "runs with exemptions:";
  for (size_t i = 0; i < exempted.size(); ++i) {
    if (exempted.at(i) > 0) std::cout << " " << kExemptionNames.at(i) << " " << exempted.at(i);
  }
  std::cout << "\n"
            << runs << " runs, " << failed << " failed, " << touched << " stopped a member, "
            << seconds << " s, " << static_cast<double>(runs) / seconds << " runs/s;";
  for (const auto& [name, count] : ends) std::cout << " " << name << " " << count;
  std::cout << "\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace drover::simulation

int main(int argc, char** argv) {
  drover::simulation::Options options;
  CLI::App app("Runs the simulation seed by seed.", "drover_simulate");
  app.add_option("--seeds", options.seeds, "How many seeds to run");
  app.add_option("--from", options.from, "The first seed");
  app.add_option("--failures", options.keep_going, "Go on until so many seeds have failed");
  auto* campaigns =
      app.add_flag("--campaigns", options.campaigns, "Campaigns over several clusters");
  app.add_flag("--hooks", options.hooks, "Every rollout has hooks");
  auto* hosts =
      app.add_flag("--hosts", options.hosts, "Drains and reboots of hosts that clusters share")
          ->excludes(campaigns);
  auto* standbys =
      app.add_flag("--standbys", options.standbys, "Two or three controllers share a database")
          ->excludes(hosts);
  app.add_flag("--owner", options.owner, "The owner starts and stops containers during pauses")
      ->excludes(campaigns)
      ->excludes(hosts)
      ->excludes(standbys);
  app.add_option("--controllers", options.controllers, "Exactly this many, even one")
      ->needs(standbys)
      ->check(CLI::Range(1, 3));
  app.add_flag("--lost-commits", options.lost_commits, "The database forgets its last commits")
      ->needs(standbys)
      ->excludes(campaigns);
  app.add_flag("--without-fence", options.without_fence, "Old terms can commit: runs must fail")
      ->needs(standbys);
  app.add_flag("--without-guard", options.without_guard,
               "Old terms can change clusters: runs must fail")
      ->needs(standbys);
  app.add_flag("--damage-only", options.damage_only, "Without the invariants of the lease itself")
      ->needs(standbys);
  app.add_flag("--undisturbed", options.undisturbed, "Without faults: how fast whole runs are");
  app.add_flag("--history", options.history, "The history of each run, however it ends");
  app.add_option("--scenario", options.scenario_file,
                 "Instead of seeds, run the scenario that a failed run printed")
      ->type_name("FILE");
  CLI11_PARSE(app, argc, argv);
  drover::SetLogLevel(drover::LogLevel::kError);  // a run has a history of its own
  return drover::simulation::Run(options);
}
