// Makes the commands in Drover's output work when they are pasted.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_HINTS_H_
#define DROVER_CONTROLLER_CLI_LOCAL_HINTS_H_

#include <google/protobuf/message.h>

#include <map>
#include <set>
#include <string>

#include "common/base/local_state.h"
#include "controller/cli/environment.h"

namespace drover::cli::local {

// How to run this program on that state from any directory, without sudo.
std::string ProgramOn(const Environment& env, const LocalState& state);

class Hints {
 public:
  // For a fleet: adds only sudo and the program's path, as the user has typed them.
  explicit Hints(const Environment& env);
  Hints(const Environment& env, const LocalState& state);

  // Adds a phrase for Rewrite to replace.
  void Replace(const std::string& phrase, const std::string& by) { replacements_[phrase] = by; }

  // `words` follow "drover" and hold a path or --local, so Rewrite does not add --local to them.
  // It also writes them for the words `instead_of`.
  void KeepPathCommand(const std::string& words, const std::string& instead_of = "");

  // "drover status" becomes "sudo drover --local status", and the path of a fleet agent's backups
  // becomes that of the local agent's. Rewriting a text again does not change it.
  std::string Rewrite(const std::string& text) const;

  // Rewrites the fields that hold advice, and no text that a user wrote.
  void Rewrite(google::protobuf::Message& message) const;

 private:
  std::string prefix_;
  std::string mode_option_;
  std::map<std::string, std::string> replacements_;
  std::set<std::string> commands_;
};

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_HINTS_H_
