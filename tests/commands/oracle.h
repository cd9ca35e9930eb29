// Judges commands by the world, their output and their exit code. README.md has the rules.
#ifndef DROVER_TESTS_COMMANDS_ORACLE_H_
#define DROVER_TESTS_COMMANDS_ORACLE_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/commands/installation.h"
#include "tests/commands/output.h"
#include "tests/commands/rules.h"

namespace drover::commands {

inline constexpr int kProblems = 10;  // an exit code

bool IsRefusal(int exit);
bool OnlyShows(const std::string& command);

class Oracle {
 public:
  Oracle(const Site& site, Installation& drover);

  // The first one, as "RULE: text"; empty if there is none.
  [[nodiscard]] const std::string& violation() const { return violation_; }
  void Require(bool holds, const std::string& violation);
  // The same for a rule. Call it only if the rule applies, because that is counted.
  void Judge(Rule rule, bool holds, const std::string& otherwise);
  [[nodiscard]] const RuleCounts& applied() const { return applied_; }

  void OnWritten(Document document);
  // During a rollback. That client also reads.
  void OnRaced(Document document);
  void OnDeleted(const std::vector<Document>& documents);
  // The missing documents, which Drover has said are in the retained data.
  void GiveUpRetained();
  void BeforeCommand();
  // Returns whether the command has reported a success.
  bool AfterCommand(const std::string& command, const Result& result);
  // Whether Drover has changed a container, file, volume or setting since BeforeCommand.
  [[nodiscard]] bool HasChanged() const { return Changes() != changes_before_; }

  // Acknowledged documents that the cluster lacks, although no plan has said so.
  [[nodiscard]] size_t MissingDocuments() const;
  // What keeps the cluster from serving all its data with the owner's settings; empty if nothing.
  [[nodiscard]] std::string Trouble() const;
  // That has ever opened a node's data.
  [[nodiscard]] std::string NewestVersion() const;

 private:
  struct Goal {
    std::string version = {}, image = {};  // empty: any
  };
  struct NodeBefore {
    std::string file_image, data_version;
    int starts = 0;
  };

  [[nodiscard]] std::string HostChanges() const;
  [[nodiscard]] std::string Changes() const;
  [[nodiscard]] std::set<Document> PresentDocuments() const;
  void OnStarted(const std::string& rollout, const std::string& command, const Result& result);
  void AcceptLoss(const std::string& rollout, const std::string& output);
  bool CheckSuccess(const std::string& command, const Result& result);
  void CheckImages(Rule rule, const Goal& goal, const std::string& output);
  void CheckRepair(const std::string& version, const std::string& output);
  void CheckAbort();
  void CheckWhole(const std::string& command, const Result& result);
  void CheckExitCode(const std::string& command, const Result& result);

  const Site& site_;
  Installation& drover_;
  const std::map<std::string, std::string> settings_;
  std::string violation_, newest_version_;
  RuleCounts applied_ = {};

  std::map<Document, Time> acknowledged_;
  std::set<Document> given_up_;         // by a plan that the owner has confirmed
  std::string lossy_rollout_;           // while it is open, later writes are given up too
  std::optional<Time> rolled_back_at_;  // the first attempt since the last upgrade or revert
  std::map<std::string, Goal> goals_;   // by rollout

  // Before the present command.
  std::string changes_before_, open_before_;
  size_t rollouts_before_ = 0, missing_before_ = 0;
  std::vector<NodeBefore> nodes_before_;  // like the hosts
  Time started_at_;
  bool was_working_ = false;
  std::set<Document> unseen_;  // of before the command, which a client has missed during it
  bool has_raced_ = false, has_answered_ = false;
  std::map<std::string, std::vector<Document>> present_before_;  // by index
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_ORACLE_H_
