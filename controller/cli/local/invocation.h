// What the parsed command asks of single-host mode.
#ifndef DROVER_CONTROLLER_CLI_LOCAL_INVOCATION_H_
#define DROVER_CONTROLLER_CLI_LOCAL_INVOCATION_H_

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/files.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/cli/local/local.h"
#include "controller/cli/local/project.h"

namespace drover::cli::local {

inline Needs NeedsOf(const ArgParser* command, const NeedsByCommand& needs) {
  return needs.contains(command) ? needs.at(command) : Needs();
}

// The argument that names the command's cluster or rollout; null if there is none.
inline ArgOption* TargetOf(const ArgParser& command) {
  for (ArgOption* option : command.Options()) {
    if (option->TypeName() == "CLUSTER" || option->TypeName() == "ROLLOUT") return option;
  }
  return nullptr;
}

// The parsed command, such as `cluster check`.
class Invocation {
 public:
  Invocation(const ArgParser& app, const NeedsByCommand& needs, bool can_ask)
      : app_(app),
        command_(&app.Innermost()),
        needs_(NeedsOf(command_, needs)),
        can_ask_(can_ask),
        is_in_fleet_group_(NeedsOf(app.ParsedSubcommand(), needs).for_fleet),
        target_(TargetOf(*command_) == nullptr ? "" : TargetOf(*command_)->LastValue()) {
    for (const ArgParser* at = app.ParsedSubcommand(); at != nullptr; at = at->ParsedSubcommand())
      words_.push_back(at->get_name());
  }

  const Needs& needs() const { return needs_; }
  std::string Words() const { return Joined(words_, " "); }
  bool Has(const std::string& option) const { return Find(option) != nullptr; }
  std::string Value(const std::string& option) const {
    return Has(option) ? Find(option)->LastValue() : "";
  }

  // The positional argument with this type name, such as CLUSTER.
  std::string Positional(const std::string& type) const {
    for (const ArgOption* option : command_->Options()) {
      if (option->IsPositional() && option->count() > 0 && option->TypeName() == type) {
        return option->LastValue();
      }
    }
    return "";
  }

  bool UsesHistory() const { return needs_.path != PathUse::kProject || Has("--upload-only"); }
  // A timer must not start a project that its owner has stopped.
  bool StartsNodes(const Inspection& inspection) const {
    const bool is_scheduled =
        Has("--unattended") || (Has("--yes") && IsVersionRange(Value("--to")));
    return needs_.down == WhenDown::kStart && !is_scheduled && !Has("--from-files") &&
           !Has("--dry-run") && inspection.AllAreDown() &&
           std::ranges::none_of(inspection.nodes, &InspectedNode::failed);
  }
  bool Repairs(const Inspection& inspection) const {
    // Then the route of an upgrade or restart begins with a repair.
    const bool may_continue = UpgradesOrRestarts() &&
                              (Has("--continue") || (can_ask_ && !Has("--yes"))) &&
                              !Has("--unattended") && !Has("--dry-run") && inspection.AllAreDown();
    return ((needs_.down == WhenDown::kRepair || may_continue) && !inspection.nodes.empty()) ||
           StartsNodes(inspection);
  }
  // A timer or an admin whose controller is missing must not reach the single host instead.
  bool IsForFleet() const {
    return is_in_fleet_group_ || (UpgradesOrRestarts() && (Has("--all") || Has("--selector")));
  }
  const ArgParser& app() const { return app_; }
  void ReplacePathBy(const std::string& cluster) const {
    if (needs_.path == PathUse::kName) TargetOf(*command_)->ReplaceValue(cluster);
  }

  // Empty unless a path stands in place of the cluster's name, which cannot look like one.
  std::string Path() const {
    const std::string& word = target_;
    const bool is_compose_file = word.find("compose") != std::string::npos &&
                                 (word.ends_with(".yaml") || word.ends_with(".yml")) &&
                                 IsFile(word);
    return word.starts_with('.') || word.find('/') != std::string::npos || is_compose_file ? word
                                                                                           : "";
  }

 private:
  bool UpgradesOrRestarts() const {
    return needs_.path == PathUse::kProject && command_->get_option("--continue") != nullptr;
  }
  const ArgOption* Find(const std::string& name) const {
    const ArgOption* option = command_->get_option(name);
    return option != nullptr && option->count() > 0 ? option : nullptr;
  }

  const ArgParser& app_;
  const ArgParser* command_;
  Needs needs_;
  bool can_ask_, is_in_fleet_group_;
  std::string target_;
  std::vector<std::string> words_;
};

}  // namespace drover::cli::local

#endif  // DROVER_CONTROLLER_CLI_LOCAL_INVOCATION_H_
