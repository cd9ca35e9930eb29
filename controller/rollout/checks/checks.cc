#include "controller/rollout/checks/checks.h"

#include <algorithm>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/model/agent_protocol.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/windows.h"

namespace drover::rollout {

namespace {

constexpr size_t kMostRemedies = 3;
constexpr char kUnreachable[] = "the cluster is unreachable";

// Empty if everything was observed.
std::string MissingSource(const Sources& sources, const CheckInput& in, const Match& match) {
  if (sources.containers && (match.service == nullptr || !match.service->error.empty())) {
    return "the agent did not describe " + Place(*match.spec) + " (see P23)";
  }
  if (sources.nodes && match.node == nullptr)
    return "no running node matches " + Place(*match.spec);
  if (sources.settings && match.node != nullptr &&
      !in.world.inspection.starts.contains(match.node->id)) {
    return match.Name() + " did not report its settings (GET _nodes/settings)";
  }
  return "";
}

Finding WithEvidence(const Check& check, const CheckInput& in) {
  Finding finding = check.run(in);
  // Any other remedy would miss the cause.
  const auto absent = std::ranges::find(in.matches, nullptr, &Match::service);
  if (finding.verdict == Verdict::kNotChecked && check.relies_on.containers &&
      absent != in.matches.end())
    return NotChecked(MissingSource(check.relies_on, in, *absent), "");
  if (finding.verdict != Verdict::kPass) return finding;
  if (check.relies_on.nodes && !in.world.cluster_error.empty()) return NotChecked(kUnreachable, "");
  std::vector<std::string> missing;
  for (const Match& match : in.matches) {
    std::string reason = MissingSource(check.relies_on, in, match);
    if (!reason.empty()) missing.push_back(std::move(reason));
  }
  return missing.empty() ? finding : NotChecked(Join(missing), "");
}

std::vector<CheckResult> RunThose(const PlanRequest& request, const ClusterSpec& named,
                                  const World& seen, bool only_of_image) {
  const bool adopts = request.adopt && seen.adoptable && seen.adoptable->origin;
  auto restored = request.takeover.value_or(Takeover()).settings;
  if (adopts) restored = seen.adoptable->origin->settings;
  const World before = restored.empty() ? World() : WithSettingsBefore(seen, restored);
  const World& world = restored.empty() ? seen : before;
  const ClusterSpec spec = WithSharingDashboards(named, request, world);
  const std::vector<Match> matches = MatchMembers(spec, world);
  const CheckInput input{request, spec, world, matches};
  const bool unknown_major = !spec.service && request.kind == Kind::kUpgrade &&
                             !IsKnownMajor(ParseVersion(request.to_version).value_or(Version()));
  std::vector<CheckResult> results;
  if (adopts && !only_of_image) results.push_back(DescribeAdopted(*seen.adoptable));
  for (const Check& check : AllChecks()) {
    if (only_of_image && !check.of_image) continue;
    if (spec.service && !check.of_services) continue;
    // No node stops, so only the checks of containers and of the cluster's identity apply.
    if (request.companions_only && !check.of_services && !check.without_work) continue;
    if (check.needs_target && request.to_version.empty()) continue;
    if (check.of_files && !request.from_files) continue;
    const bool of_version = check.needs_target && !check.of_image && !check.of_pull;
    if (of_version && request.kind == Kind::kRestart) continue;
    // The other checks would give remedies for a version that may not exist.
    if (unknown_major && check.needs_target && !check.of_image && !check.of_services) continue;
    const bool unreachable = check.needs_cluster && !world.cluster_error.empty();
    Finding finding = unreachable ? NotChecked(kUnreachable, "") : WithEvidence(check, input);
    if (adopts) finding = Soften(input, check.id, std::move(finding));
    // It would report what that rollout is doing, and advise working against it.
    const bool is_busy = world.other_works && !check.of_other_rollout;
    if (is_busy && finding.verdict != Verdict::kPass)
      finding = NotChecked("rollout " + world.other_rollout + " is changing the cluster", "");
    const bool has_script = finding.remedy.find("\n\n") != std::string::npos;
    if (const std::string how = has_script ? "" : HowToSend(spec, world, finding.remedy);
        !how.empty())
      finding.remedy += "; " + how;
    // One cause blocks once: P1 for the cluster and P23 for a host, and neither can be waived.
    Check judged = check;
    if (unreachable || is_busy ||
        std::ranges::any_of(matches, [](const Match& m) { return m.service == nullptr; })) {
      judged.protects_data = false;
    }
    const CheckResult result =
        Judge(finding.verdict == Verdict::kNotChecked ? judged : check, finding, request);
    results.push_back(check.of_time ? AsPlanned(result) : result);
  }
  return results;
}

}  // namespace

std::vector<CheckResult> RunChecks(const PlanRequest& request, const ClusterSpec& spec,
                                   const World& world) {
  return RunThose(request, spec, world, false);
}

std::vector<CheckResult> RunImageChecks(const PlanRequest& request, const ClusterSpec& spec,
                                        const World& world) {
  return RunThose(request, spec, world, true);
}

std::vector<CheckDefinition> CheckDefinitions() {
  std::vector<CheckDefinition> definitions;
  for (const Check& check : AllChecks()) {
    definitions.push_back({check.id, check.title, check.asks, check.not_waivable});
  }
  return definitions;
}

std::vector<std::string> MergeEqualFindings(const std::vector<Problem>& problems) {
  const auto service = [](const Problem& one) { return one.place.substr(one.place.find('/') + 1); };
  std::vector<std::string> texts;
  for (const Problem& one : problems) {
    std::vector<std::string> hosts;
    for (const Problem& other : problems) {
      if (!one.place.empty() && other.detail == one.detail && service(other) == service(one))
        hosts.push_back(other.place.substr(0, other.place.find('/')));
    }
    const std::string text =
        hosts.size() < 2 ? one.what : service(one) + " on " + Join(hosts) + ": " + one.detail;
    if (std::ranges::count(texts, text) == 0) texts.push_back(text);
  }
  return texts;
}

Finding BlockOf(const std::vector<Problem>& problems) {
  std::vector<std::string> remedies;
  for (const Problem& problem : problems) {
    const bool said = std::find(remedies.begin(), remedies.end(), problem.remedy) != remedies.end();
    if (!said && remedies.size() < kMostRemedies) remedies.push_back(problem.remedy);
  }
  std::string remedy;
  // What follows an empty line is a script.
  for (const std::string& one : remedies)
    remedy += (remedy.empty()                             ? ""
               : remedy.find("\n\n") == std::string::npos ? "; "
                                                          : "\n\n") +
              one;
  Finding finding = Block(Join(MergeEqualFindings(problems)), remedy);
  finding.problems = problems;
  return finding;
}

std::string SubjectOf(const IndexView& index) {
  constexpr size_t kRolloverDigits = 6;
  const std::string& name = index.name;
  const size_t last = name.find_last_not_of("0123456789");
  const bool is_numbered =
      last != std::string::npos && name[last] == '-' && name.size() - last - 1 == kRolloverDigits;
  return "index " + (is_numbered ? name.substr(0, last + 1) + "*" : name);
}

Finding WarnOf(const std::vector<Problem>& problems) {
  Finding finding = BlockOf(problems);
  finding.verdict = Verdict::kWarn;
  return finding;
}

Finding NotCheckedOf(const std::vector<Problem>& problems) {
  Finding finding = BlockOf(problems);
  finding.verdict = Verdict::kNotChecked;
  return finding;
}

std::string Join(const std::vector<std::string>& names, size_t limit) {
  if (names.size() <= limit) return ListInWords(names);
  std::vector<std::string> shown(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(limit));
  shown.push_back(std::to_string(names.size() - limit) + " more");
  return ListInWords(shown);
}

bool IsTrue(const std::map<std::string, std::string>& settings, const std::string& name) {
  return settings.contains(name) && settings.at(name) == "true";
}

std::string StartedWith(const CheckInput& in, const NodeView& node, const std::string& name) {
  if (const auto it = node.settings.find(name); it != node.settings.end()) return it->second;
  const auto start = in.world.inspection.starts.find(node.id);
  if (start == in.world.inspection.starts.end()) return "";
  const auto it = start->second.settings.find(name);
  return it == start->second.settings.end() ? "" : it->second;
}

std::string NextSetting(const CheckInput& in, const Match& match, const std::string& name) {
  if (match.service != nullptr) {
    const auto it = match.service->environment.find(name);
    if (it != match.service->environment.end()) return it->second;
    for (const Difference& difference : match.service->differences) {
      const bool goes = difference.kind == DifferenceKind::kVariable && difference.name == name &&
                        difference.next.empty();
      if (goes) return "";
    }
  }
  return match.node == nullptr ? "" : StartedWith(in, *match.node, name);
}

Problem StoppedNodes(const CheckInput& in) {
  std::vector<std::string> stopped;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || match.node != nullptr) continue;
    const health::NodeHealth health = HealthOf(match, in.spec, in.world);
    if (health.needs_start || health.state == health::State::kStopped)
      stopped.push_back(match.Name() + " " + health.Text());
  }
  return {Join(stopped), "to see why, and to start it: " + printed::Repair(in.spec.name)};
}

std::vector<const HostView*> HostsOfNodes(const ClusterSpec& spec, const World& world) {
  std::vector<const HostView*> hosts;
  hosts.reserve(spec.members.size());
  for (const MemberSpec& member : spec.members) hosts.push_back(world.Host(member.host));
  return hosts;
}

std::optional<Finding> BlockOfProtocol(const ClusterSpec& spec, const World& world,
                                       bool with_companions) {
  std::vector<const HostView*> hosts = HostsOfNodes(spec, world);
  for (const CompanionSpec& companion : spec.companions) {
    if (with_companions) hosts.push_back(world.Host(companion.host));
  }
  const std::optional<ProtocolMismatch> mismatch = FindProtocolMismatch(hosts);
  if (!mismatch) return std::nullopt;
  return Block(mismatch->what, mismatch->remedy);
}

std::optional<Version> LowestVersion(const ClusterObservation& cluster) {
  std::optional<Version> lowest;
  for (const NodeView& node : cluster.nodes) {
    const std::optional<Version> version = ParseVersion(node.version);
    if (!version) return std::nullopt;
    if (!lowest || *version < *lowest) lowest = version;
  }
  return lowest;
}

}  // namespace drover::rollout
