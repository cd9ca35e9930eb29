// The preflight checks (opensearch.md section 4a). Each is one file: what it asks, what it finds,
// what to do about it. Adding one is its file, its test and its section in docs/checks.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_CHECKS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_CHECKS_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/model/version.h"
#include "controller/rollout/planning/match.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

// The stop before which a check is repeated.
struct PendingStop {
  std::set<std::string> node_ids;
  std::set<std::string> indexes;  // that have a shard copy on one of those nodes
  bool downtime = false;          // the cluster does not serve during it, which was accepted
  // As in Places (planning/shard_copies.h).
  std::vector<NodeView> away;
  std::vector<HomelessReplicas> homeless;
};

struct CheckInput {
  const PlanRequest& request;
  const ClusterSpec& spec;
  const World& world;
  const std::vector<Match>& matches;
  Millis expected{};  // that the rollout takes, once that is known
  // Set if the check is repeated for Repeat::kEachStop. `matches` then has only the nodes that
  // stop, and neither it nor `world` describes the hosts.
  const PendingStop* stop = nullptr;

  // Before the rollout, every index and node is.
  bool IsAffected(const IndexView& index) const {
    return stop == nullptr || stop->indexes.contains(index.name);
  }
  bool IsAffected(const NodeView& node) const {
    return stop == nullptr || stop->node_ids.contains(node.id);
  }
};

// One thing that is wrong, and what to do about that one.
struct Problem {
  std::string what, remedy;
  // Identifies what has the problem, such as an index or a task, for as long as it lasts. A waiver
  // covers the subjects that its plan found, and every problem without one.
  std::string subject = {};
  std::string place = {}, detail = {};  // the parts of `what`, if ProblemAt made it
  bool empty() const { return what.empty(); }
};

// `place` is HOST/PROJECT/SERVICE.
inline Problem ProblemAt(const std::string& place, const std::string& detail, std::string remedy) {
  return {place + ": " + detail, std::move(remedy), "", place, detail};
}

// Made by Pass, Warn, Block or NotChecked.
struct Finding {
  Verdict verdict = Verdict::kNotChecked;
  std::string evidence, remedy;
  // Of a kBlock that no waiver lifts although the check can be waived: why not.
  std::string final_because;
  std::vector<Problem> problems = {};  // of a kBlock, if it consists of several
  bool runs_later = false, needs_admin_certificate = false;  // as in CheckResult
};

// Whether a check's pass still holds when a node stops.
enum class Repeat {
  kNeverChanges,  // nothing that it reads can change during a rollout
  kOnce,          // deliberately; docs/internals/checks.md says why
  kEachStop,      // it runs again before each stop (gate/repeated_checks.h)
  kAfterDelay,    // the same, but only when R1 is due: it is slow (gate/recheck.h)
  // The rollout itself changes what it reads, so a rule of the stop gate or of the agent takes its
  // place before each stop.
  kByStopGate,
};

// What a check's pass relies on, for every node. If it is missing, the result is "not checked".
struct Sources {
  bool containers = false;  // the agent described the node's service
  bool nodes = false;       // the service was matched to a node of the cluster
  bool settings = false;    // the node reported the settings it was started with
};

// One file of this folder defines one check: pNUMBER_NAME.cc with a function PNUMBER() that returns
// it. The build makes the table of all of them from the names of the files.
struct Check {
  const char* id = "";
  const char* title = "";
  const char* asks = "";  // the calls and facts it looks at
  // Why no operator can waive it; empty where one can.
  const char* not_waivable = "";
  // Needs an answer of the cluster; without one it is listed as not checked.
  bool needs_cluster = true;
  // Needs a target version; skipped by `cluster check` without --to.
  bool needs_target = false;
  // Looks into the new image: run again once every host has it.
  bool of_image = false;
  // About the pull. With those of the image, the only target checks of a restart.
  bool of_pull = false;
  // Runs only if the target comes from the Compose files.
  bool of_files = false;
  // Holds for a service too; the others are about OpenSearch.
  bool of_services = false;
  // Holds at some times only: a plan warns of what would block its start (planning/windows.h).
  bool of_time = false;
  // "Not checked" blocks. An admin can waive that, even if the check is otherwise not waivable.
  bool protects_data = false;
  Sources relies_on = {};
  // What others conclude from its result; see Declares.
  bool transient = false;         // a block can end by itself within minutes
  bool needs_downtime = false;    // a block may end if the operator accepts downtime
  bool needs_data_move = false;   // a block may end if the data moves to a named volume
  bool last_in_wave = false;      // unless it passes, a campaign upgrades other clusters first
  bool of_other_rollout = false;  // blocks while another rollout has the cluster
  bool of_copies = false;         // unless it passes, a shard may be without a started copy
  bool without_work = false;      // also applies to a plan that changes nothing
  Repeat repeat;                  // no default: every check has to decide
  Finding (*run)(const CheckInput&) = nullptr;
};

// In the order of their numbers.
const std::vector<Check>& AllChecks();

// Whether the check of this result has the property: Declares(result, &Check::transient).
bool Declares(const CheckResult& result, bool Check::*property);

inline Finding NotChecked(std::string reason, std::string remedy) {
  return {Verdict::kNotChecked, std::move(reason), std::move(remedy), ""};
}
// `evidence` is what was observed. There is no pass without it.
// It runs again once the images are on the hosts, before any node stops.
inline Finding CheckedLater(std::string reason, std::string remedy) {
  Finding finding = NotChecked(std::move(reason), std::move(remedy));
  finding.runs_later = true;
  return finding;
}
inline Finding Pass(std::string evidence) {
  if (evidence.empty()) return NotChecked("nothing was observed", "");
  return {Verdict::kPass, std::move(evidence), "", ""};
}
inline Finding Warn(std::string evidence, std::string remedy) {
  return {Verdict::kWarn, std::move(evidence), std::move(remedy), ""};
}
inline Finding Block(std::string evidence, std::string remedy, std::string final_because = "") {
  return {Verdict::kBlock, std::move(evidence), std::move(remedy), std::move(final_because)};
}

// The subject for a problem of this index. Indexes that rollovers make from it have the same one.
std::string SubjectOf(const IndexView& index);

// Says once what several hosts have in common: "PROJECT/SERVICE on a and b: TEXT".
std::vector<std::string> MergeEqualFindings(const std::vector<Problem>& problems);
// Blocks with all of them, each with its remedy.
Finding BlockOf(const std::vector<Problem>& problems);
Finding WarnOf(const std::vector<Problem>& problems);
Finding NotCheckedOf(const std::vector<Problem>& problems);

// "a, b and 3 more": at most `limit` names.
std::string Join(const std::vector<std::string>& names, size_t limit = 5);

// Whether that setting or variable is "true".
bool IsTrue(const std::map<std::string, std::string>& settings, const std::string& name);

// What the node was started with; empty where it has no such setting, or did not say.
std::string StartedWith(const CheckInput& in, const NodeView& node, const std::string& name);

// The same of the container that is made next: the service's own variable comes before the file.
std::string NextSetting(const CheckInput& in, const Match& match, const std::string& name);

// The nodes whose containers do not run, and the command that says why. Empty if there are none.
Problem StoppedNodes(const CheckInput& in);

// The lowest version among the nodes; nothing where none can be read.
std::optional<Version> LowestVersion(const ClusterObservation& cluster);

// One for each member; null where the host is not enrolled.
std::vector<const HostView*> HostsOfNodes(const ClusterSpec& spec, const World& world);

// Blocks if an agent of the nodes or of the companions has another protocol number than the
// controller. No check that reports it can be waived.
std::optional<Finding> BlockOfProtocol(const ClusterSpec& spec, const World& world,
                                       bool with_companions);

// P31 for the containers that a rollback recreates.
CheckResult CheckRecreated(const Plan& plan, const World& world);

// N1, if the plan recreates other services with its own.
void AddSharedNetworks(const Plan& plan, const World& world, std::vector<CheckResult>* checks);

// waivers.cc: what the operator's waivers make of a finding.
CheckResult Judge(const Check& check, const Finding& finding, const PlanRequest& request);

// adopt_checks.cc: where an upgrade is adopted.
// The settings as they were before the rollout that is adopted changed them.
World WithSettingsBefore(const World& world,
                         const std::map<std::string, std::optional<std::string>>& settings);
// What the interrupted upgrade itself explains becomes a warning.
Finding Soften(const CheckInput& in, const std::string& id, Finding finding);
// What is adopted, as a check that warns, so that it is seen.
CheckResult DescribeAdopted(const SnapshotView& snapshot);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_CHECKS_H_
