// What the owner of the cluster `shop` types and does, with the oracle beside it.
#ifndef DROVER_TESTS_COMMANDS_OWNER_H_
#define DROVER_TESTS_COMMANDS_OWNER_H_

#include <functional>
#include <string>
#include <vector>

#include "tests/commands/oracle.h"
#include "tests/commands/sequence.h"

namespace drover::commands {

class Owner {
 public:
  explicit Owner(const Sequence& sequence);

  // Runs a `drover` command line. `during` is that of Installation::Drover.
  const Result& Type(const std::string& command, const std::function<bool()>& during = nullptr);
  // Runs or carries out a command that Drover has printed.
  void Follow(const std::string& printed, const std::function<bool()>& during = nullptr);
  // Runs `drover status`, and then the command that it recommends.
  void FollowStatus();
  // Ends the faults that are not in a build.
  void Heal();
  // After the last step. Then waits until no rollout runs.
  void EndFaults();
  // `rollout close` has told the owner to send them.
  void SendRequestsLeftByClose();
  // Until the cluster serves.
  void FollowAdvice();

  Fleet fleet;
  Site& site;
  Installation drover;
  Oracle oracle;
  std::string transcript, last_command;
  Result last_result;
  int commands = 0;

 private:
  Result Run(const std::string& command, const std::function<bool()>& during);
  void CarryOut(const std::string& instruction);
  // After a command: finds what it recommends, and compares that with `drover status`.
  void CompareAdvice();
  // After a recommended command.
  void JudgeAdvice(const std::string& printed, bool follows_refusal);
  // After `status`, or a refused repair.
  void JudgeWatching();

  std::string recommended_;  // by the last command
  Time recommended_at_;
  bool is_refused_advice_ = false;  // the last command

  std::vector<std::string> left_by_close_;  // requests that the owner has been told to send
  std::vector<std::string> printed_by_close_;
  bool has_succeeded_ = false;                    // as the last command says
  std::string target_ = simulation::kNewVersion;  // of the last upgrade
};

// By the name in a tag, or in the step `break`. No value for another name.
std::optional<simulation::FaultyBuild> FaultNamed(const std::string& name);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_OWNER_H_
