// drover_bench_fleet: plays the agents of a fleet against one drover-controller, for scripts/bench
// fleet, which measures it, and for tests/bench/fleet/play, before which an operator sits.
//   enrol HOSTS FOLDER COUNT    enrols COUNT hosts at the stopped controller of FOLDER
//   play HOSTS ADDRESS          plays them until it is ended; says when all are connected
//   work HOSTS ADDRESS MEMBERS FOLDER    plays hosts whose members can be upgraded (fleet_play.h)
//   ask HOSTS SOCKET SECONDS    prints p50, p99 and the longest of questions over agents, in ms
// HOSTS is the file of their identities.
#include <signal.h>

#include <chrono>
#include <cstdio>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "agent/session/callback_threads.h"
#include "common/base/log.h"
#include "common/rpc/set_up.h"
#include "tests/bench/fleet/fleet_play.h"
#include "tests/bench/fleet/identities.h"
#include "tests/bench/fleet/played_agent.h"
#include "tests/bench/fleet/questions.h"

namespace drover::bench {
namespace {

constexpr int kWrongUse = 2;

// Ends with the process alone, as hosts that lose their power do.
[[noreturn]] void Play(Identities identities, const std::string& address) {
  agent::KeepCallbackThreads();
  const size_t count = identities.hosts.size();
  Stage stage{address, std::move(identities), Scores(count), {}};
  std::vector<std::unique_ptr<PlayedAgent>> agents;
  for (size_t i = 0; i < count; ++i) {
    agents.push_back(std::make_unique<PlayedAgent>(stage, i));
    stage.timers.Post([host = agents.back().get()] { host->Connect(); });
  }
  for (;;) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    std::cerr << stage.scores.Summary() << "\n";
  }
}

Status Ask(const Identities& identities, const std::string& socket, int seconds) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<double> took,
                          AskHosts(socket, identities, std::chrono::seconds(seconds)));
  const auto at = [&took](size_t percent) { return took[(took.size() - 1) * percent / 100]; };
  std::printf("%.2f %.2f %.2f\n", at(50), at(99), at(100));
  return OkStatus();
}

Status Run(const std::vector<std::string>& words) {
  const std::string& file = words[1];
  if (words[0] == "enrol") {
    DROVER_ASSIGN_OR_RETURN(const Identities made, Enrol(words[2], std::stoi(words[3])));
    return Save(made, file);
  }
  DROVER_ASSIGN_OR_RETURN(Identities identities, Load(file));
  if (words[0] == "work") return PlayFleet(identities, words[2], words[3], words[4]);
  if (words[0] == "ask") return Ask(identities, words[2], std::stoi(words[3]));
  Play(std::move(identities), words[2]);
}

bool IsRight(const std::vector<std::string>& words) {
  if (words.empty()) return false;
  const bool of_four = words[0] == "enrol" || words[0] == "ask";
  return (of_four && words.size() == 4) || (words[0] == "play" && words.size() == 3) ||
         (words[0] == "work" && words.size() == 5);
}

}  // namespace
}  // namespace drover::bench

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (!drover::bench::IsRight(words)) {
    std::cerr << "usage: drover_bench_fleet enrol HOSTS FOLDER COUNT | play HOSTS ADDRESS | "
                 "work HOSTS ADDRESS MEMBERS FOLDER | ask HOSTS SOCKET SECONDS\n";
    return drover::bench::kWrongUse;
  }
  ::signal(SIGPIPE, SIG_IGN);
  drover::rpc::SetUpGrpcClient();
  drover::SetLogLevel(drover::LogLevel::kError);
  const drover::Status status = drover::bench::Run(words);
  if (status.ok()) return 0;
  std::cerr << "drover_bench_fleet: " << drover::Message(status) << "\n";
  return 1;
}
