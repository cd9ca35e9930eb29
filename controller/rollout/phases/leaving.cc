// What a rollout leaves behind, said from what is seen at its end and not from memory.
#include <map>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/model/restart_command.h"
#include "controller/rollout/engine.h"
#include "controller/rollout/gate/membership.h"
#include "controller/rollout/node/evidence.h"
#include "controller/rollout/phases/closing.h"
#include "controller/rollout/phases/comparing.h"
#include "controller/rollout/phases/stack.h"
#include "controller/rollout/rollback/rollback.h"
#include "controller/rollout/rolling/skipping.h"
#include "controller/rollout/writes/closed_start.h"

namespace drover::rollout {
namespace {

std::string ContainerLine(const PlannedMember& member, const World& world) {
  const HostView* host = world.Host(member.host);
  if (host == nullptr || !host->connected) {
    return "the agent of " + member.host + " does not answer";
  }
  const ServiceView* service = world.Service(member.host, member.project, member.service);
  if (service == nullptr) return "its service was not found on " + member.host;
  if (!service->container) return "it has no container; its file names " + service->image;
  return "its container of " + service->container->image + " is " +
         (service->container->state == "exited" ? "stopped" : service->container->state);
}

bool Runs(const PlannedMember& companion, const World& world) {
  const ServiceView* service = world.Service(companion.host, companion.project, companion.service);
  return service != nullptr && service->container && service->container->state == "running";
}

std::string Versions(const Engine& e, const World& world) {
  std::map<std::string, std::string> names;  // version → members
  for (int i = 0; i < e.members(); ++i) {
    const NodeView* node = NodeOf(e, i, world.cluster.nodes);
    if (node == nullptr) continue;
    std::string& list = names[node->version];
    list += (list.empty() ? "" : ", ") + e.planned(i).name;
  }
  for (const NodeView* node : UnplannedNodes(e.plan(), e.r().members, world)) {
    std::string& list = names[node->version];
    list += (list.empty() ? "" : ", ") + node->name;
  }
  std::string line;
  for (const auto& [version, members] : names) {
    line += (line.empty() ? "versions: " : "; ") + members + " at " + version;
  }
  return line;
}

// Where the cluster does not answer at all.
std::string VersionsFromMemory(const Engine& e) {
  std::string line;
  for (int i = 0; i < e.members(); ++i) {
    const MemberState& m = e.r().members[static_cast<size_t>(i)];
    const std::string version = m.NewImageRan() ? e.plan().Target() : e.plan().from_version;
    line += (line.empty() ? "" : ", ") + e.planned(i).name + " " + version;
  }
  return line;
}

void AddStoppedCompanions(const Engine& e, const World& world, std::vector<std::string>* lines) {
  const bool asked = !world.projects.empty() || e.r().phase == Phase::kRestoring;
  for (const PlannedMember& companion : e.plan().companions) {
    if (!asked || Runs(companion, world)) continue;
    lines->push_back(companion.name + " on " + companion.host +
                     " does not run: " + ContainerLine(companion, world));
  }
}

std::string SnapshotLine(const std::string& name, const World& world) {
  const std::string start = "snapshot: " + name;
  if (!world.way_back) {
    const std::string& why =
        world.way_back_error.empty() ? world.cluster_error : world.way_back_error;
    return start + " was not deleted; its state was not checked" + (why.empty() ? "" : ": " + why);
  }
  if (world.way_back->state.empty()) return start + " is missing";
  if (IsWhole(*world.way_back)) return start + " is kept";
  return start + " is not a usable backup: its state is " + DescribeState(*world.way_back);
}

// A restart that ends early leaves the nodes with two configurations, which no version shows.
void AddNodesNotRestarted(const Engine& e, std::vector<std::string>* lines) {
  const PlanRequest& request = e.plan().request;
  if (request.kind != Kind::kRestart || request.KeepsContainers() || request.repair ||
      e.r().after_restore == Phase::kPaused)
    return;
  std::vector<std::string> names;
  for (int i = 0; i < e.members(); ++i) {
    if (!e.member(i).node.renewed()) names.push_back(e.planned(i).name);
  }
  if (names.empty() || std::ssize(names) == e.members()) return;
  std::string line = "the restart has not finished on " + NearestInWords(names, "");
  // After a failure, the same image or configuration may break the other nodes too.
  const bool has_failed = std::ranges::any_of(
      e.r().members, [](const MemberState& m) { return m.failure.has_value(); });
  if (!request.from_files && !has_failed) {
    line += "; to finish it: " + RestartCommand(e.plan().spec) + " " +
            ShellOption("--members", Joined(names, ",")) +
            (request.image.empty() ? "" : " " + ShellOption("--image", request.image));
  }
  lines->push_back(line);
}

void Conclude(Engine& e, const World& world, std::vector<std::string> lines) {
  if (LacksSnapshotData(e.r())) {
    lines.insert(lines.begin(),
                 "the cluster lacks data, because the snapshot is not restored yet; the data from "
                 "before the rollback is retained");
  }
  if (IsClosed(e.r())) lines.insert(lines.begin(), DescribeClosing(e.r()));
  AddRestartResults(e, &lines);
  AddNodesNotRestarted(e, &lines);
  for (int i = 0; i < e.members() && e.r().after_restore != Phase::kPaused; ++i) {
    if (!e.member(i).node.stopped() || !e.Lost(e.planned(i).host)) continue;
    lines.push_back(ContainerLeft(e.planned(i), e.member(i)));
  }
  if (const std::string left = CompanionsLeft(e); !left.empty() && e.r().batch > 0) {
    lines.push_back("companions that were not upgraded to " + e.plan().Target() + ": " + left);
  }
  const bool compares = e.r().after_restore != Phase::kPaused && !e.plan().OfService();
  const Inventory now = TakeInventory(e.plan().spec, world);
  lines.push_back(compares && world.cluster_error.empty() ? CompareSettings(e, world, now)
                                                          : Routine(e, "settings: restored"));
  if (compares) {
    lines.append_range(CompareContents(e, world, now));
  }
  if (compares && world.cluster.health.status == "red") {
    lines.emplace_back(
        "not compared: documents: the cluster is red; see GET _cluster/allocation/explain");
  } else if (compares && world.cluster_error.empty()) {
    for (std::string& line : CompareDocuments(e, world)) lines.push_back(std::move(line));
  }
  if (e.r().snapshot_done && !e.plan().snapshot.empty()) {
    lines.push_back(SnapshotLine(e.r().SnapshotName(), world));
  } else if (!e.r().snapshot.name.empty()) {  // its refresh did not finish
    lines.push_back(SnapshotLine(e.plan().snapshot, {}));
  }
  lines.insert(lines.end(), e.r().outcome.begin(), e.r().outcome.end());
  e.r().outcome = std::move(lines);
  e.r().restoring.looked = true;
}

// Every node was stopped and runs again.
bool WasDown(const Engine& e) {
  return std::ranges::all_of(e.r().members, [](const MemberState& m) {
    return !m.node.stopped() && !m.restoring.fate.empty();
  });
}

}  // namespace

bool OwesWhatIsUnsure(Engine& e) {
  if (!e.r().settle_until) return false;
  bool owes = false;
  for (const RecordedSetting& setting : e.r().cleanup.settings()) {
    if (!setting.ours || setting.changed) continue;
    e.r().cleanup.MayHaveChanged(setting.name);
    owes = true;
  }
  if (owes) e.r().attempts = 0;
  return owes;
}

void AddRestartResults(Engine& e, std::vector<std::string>* lines) {
  if (HasReturned(e.r())) {
    for (const std::string& place : e.r().returning.kept)
      lines->push_back(
          Routine(e, (e.plan().ChangesVersion() ? "the data and log of the failed start are in "
                                                : "the log of the failed start is in ") +
                         place));
  }
  for (int i = 0; i < e.slots(); ++i) {
    if (const std::string& fate = e.member(i).restoring.fate; !fate.empty()) lines->push_back(fate);
  }
}

std::vector<std::string> WhoRunsWhat(const Engine& e, const World& world) {
  std::vector<std::string> lines;
  if (std::string versions = Versions(e, world); !versions.empty()) {
    lines.push_back(std::move(versions));
  }
  for (int i = 0; i < e.members(); ++i) {
    const PlannedMember& member = e.planned(i);
    const bool skipped = e.r().members[static_cast<size_t>(i)].skipped;
    if (e.r().WasRemoved(member)) continue;
    if (NodeOf(e, i, world.cluster.nodes) == nullptr) {
      lines.push_back(member.name + " on " + member.host + " is not in the cluster: " +
                      ContainerLine(member, world) + (skipped ? " (skipped by an operator)" : ""));
    } else if (skipped) {
      lines.push_back(member.name + " on " + member.host + " was skipped by an operator");
    }
  }
  AddStoppedCompanions(e, world, &lines);
  if (std::string saved = DescribeSavedWritesLeft(e.r(), &world.cluster); !saved.empty())
    lines.push_back(std::move(saved));
  return lines;
}

void OnRestoringObserved(Engine& e, const World& world) {
  // RESTORING first does what that calls for, and observes again.
  if (ApplyEvidence(e, world) || PausesForClosedNodes(e, world)) return;
  NoteMembership(e, world);
  NoteWayBack(e, world);
  if (e.r().writes.HasClosedStart()) NoteOpenedNodes(e, world);
  if (!world.cluster_error.empty()) {
    if (++e.r().attempts < kMaxAttempts) {
      e.WaitFor(kOwnSlot, "the cluster: " + world.cluster_error, std::nullopt,
                {WaitKind::kCluster});
      return e.RetryLater(kOwnSlot, kRetryDelay);
    }
    if (OwesWhatIsUnsure(e)) return;
    std::vector<std::string> lines = {"the cluster does not answer (" + world.cluster_error +
                                      "); as far as is known: " + VersionsFromMemory(e)};
    AddStoppedCompanions(e, world, &lines);
    return Conclude(e, world, std::move(lines));
  }
  if (MarkLate(e, world.cluster) || MarkLateExclusions(e, world.cluster)) return;
  if (HasReturned(e.r()) || WasDown(e)) {
    if (ReviveServices(e, world) == Flow::kWait) return;
    ReportStack(e, world);
  }
  std::vector<std::string> lines = WhoRunsWhat(e, world);
  if (HasReturned(e.r()) && !NewImageRan(e.r())) Routine(e, Versions(e, world));
  NoteSkipObstacles(e, world, &lines);
  AddFilesAhead(e, world, &lines);
  const std::string foreign = ForeignSettings(e, world.cluster);
  // Otherwise a later abort would wait for a cluster that is down, with nothing to restore.
  if (foreign.empty() && e.r().settle_until <= e.now()) e.r().settle_until.reset();
  if (!foreign.empty() && e.r().after_restore == Phase::kPaused) {
    lines.push_back("settings changed by somebody else meanwhile: " + foreign);
  }
  Conclude(e, world, std::move(lines));
}

}  // namespace drover::rollout
