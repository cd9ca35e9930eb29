#include "controller/rollout/repair/advice.h"

#include <algorithm>
#include <set>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "common/health/node_log.h"
#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/planning/health/path_advice.h"
#include "controller/rollout/planning/sharing.h"
#include "controller/rollout/planning/wanted_image.h"
#include "controller/rollout/repair/serving_advice.h"
#include "controller/rollout/trial/trial_verdict.h"

namespace drover::rollout {

using health::ContainsAny;

namespace {

// A node rewrites its metadata at each start.
constexpr uint64_t kLeastFreeBytes = uint64_t{16} << 20;

Advice DamagedMetadata(const DiagnosedNode& node) {
  return {
      "The metadata of " + node.name + " in " + node.facts().directory +
          "/nodes/0/_state is missing or damaged, so no version can open its data. Drover has no "
          "command that repairs it. Keep that directory under another name, restore a backup into "
          "an empty one at the same path, and run the repair again.",
      "", true};
}

Advice TooLittleMemory(const DiagnosedNode& node, const TrialRun& run) {
  std::string limit = node.LocationOf("mem_limit");
  if (limit.empty()) limit = node.LocationOf("deploy.resources.limits.memory");
  const std::string heap = node.LocationOf("OPENSEARCH_JAVA_OPTS");
  const std::string lower =
      "lower -Xms and -Xmx in " + (heap.empty() ? "OPENSEARCH_JAVA_OPTS" : heap) + ".";
  if (run.memory_limit_bytes == 0)
    return {"The host has too little memory for " + node.name + ". Free some, or " + lower};
  return {node.name + " needs more memory: " + HeapAndLimit(run) + ". Raise the limit" +
          (limit.empty() ? "" : " in " + limit) + ", or " + lower};
}

// The image's demo installer checks it at the first start of each container.
Advice BadAdminPassword(const DiagnosedNode& node, bool is_empty) {
  const NodeFacts& facts = node.facts();
  const std::string line = node.LocationOf(kAdminPassword);
  std::string where = line.empty() ? "under environment of " + node.member.service : "in " + line;
  if (!facts.password_variable.empty())
    where = "for " + facts.password_variable + " in " + facts.env_file;
  return {std::string(kAdminPassword) + (is_empty ? " is empty" : " is too weak") +
          ". Put a strong value " + where +
          ": hard to guess, and at least 8 characters with both cases, a digit and a symbol. Your "
          "existing admin password does not change."};
}

Advice MemoryNotLocked(const DiagnosedNode& node) {
  const auto place = [&node](const std::string& name) {
    return node.LocationOf(name).empty() ? "" : " in " + node.LocationOf(name);
  };
  return {"bootstrap.memory_lock is set" + place("bootstrap.memory_lock") +
          ", but the memlock limit" + place("ulimits.memlock") +
          " is too low. Set ulimits: {memlock: -1} for " + node.member.service +
          ", or remove that setting."};
}

// The first one: OpenSearch suggests other settings after an unknown one.
std::string SettingNamedIn(const std::string& cause, const DiagnosedNode& node) {
  std::string first;
  size_t first_at = std::string::npos;
  for (const auto& [name, location] : node.facts().locations) {
    const size_t at = cause.find(name);
    if (name.find_first_of("._") == std::string::npos || at == std::string::npos || at > first_at)
      continue;
    first = name;
    first_at = at;
  }
  return first;
}

// Each after those that it depends on.
void AdviseOnStopped(std::vector<const ServiceView*> stopped, std::vector<Advice>* advice) {
  std::vector<std::string> names, commands, by_owner;
  while (!stopped.empty()) {
    auto next = std::ranges::find_if(stopped, [&stopped](const ServiceView* one) {
      return std::ranges::none_of(stopped, [one](const ServiceView* other) {
        return one->depends_on.contains(other->name);
      });
    });
    if (next == stopped.end()) next = stopped.begin();
    if (const std::string command = StartCommand(**next); command.empty()) {
      by_owner.push_back(StartAsUsual(**next));
    } else {
      names.push_back((*next)->name);
      commands.push_back(command);
    }
    stopped.erase(next);
  }
  if (!names.empty())
    advice->push_back(
        {"Drover starts only the nodes. To start " + Join(names) + ":", Joined(commands, " && ")});
  if (!by_owner.empty()) advice->push_back({"Afterwards, " + Joined(by_owner, "; ") + "."});
}

}  // namespace

std::optional<Advice> DataObstacle(const DiagnosedNode& node) {
  const NodeFacts& facts = node.facts();
  if (!facts.unreadable.empty() && !node.service.container && !facts.data_path.empty()) {
    return Advice{"The Compose file leads to no data of " + node.name + " (" + facts.unreadable +
                  "). If you run Compose with -p or -f, run it with those options and up "
                  "--no-start, which starts nothing."};
  }
  if (!facts.unreadable.empty())
    return Advice{"Drover cannot back up the data of " + node.name + ": " + facts.unreadable + "."};
  if (facts.free_bytes.value_or(kLeastFreeBytes) < kLeastFreeBytes) {
    return Advice{"The disk of " + facts.directory +
                      " is full. Enlarge it, or free space outside of that directory. "
                      "Drover has no command for that; this one shows which disk it is:",
                  "df -h --output=target,size,avail,iavail " + ShellWord(facts.directory)};
  }
  if (!facts.has_data) {
    return Advice{facts.directory + " holds no data of " + node.name +
                  ", so the node would start empty. If it had data, "
                  "check that the disk is mounted and that the project has its old name. Start a "
                  "new node with Compose."};
  }
  if (facts.version.empty()) {
    Advice advice = DamagedMetadata(node);
    advice.text += " If Elasticsearch before 7.6 wrote this data, start that version instead.";
    return advice;
  }
  if (node.data_version) return std::nullopt;
  return Advice{"The data of " + node.name + " was written by " + facts.version +
                ", which Drover does not migrate. Start that version again."};
}

std::optional<Advice> PortObstacle(const DiagnosedNode& node) {
  if (node.facts().taken_ports.empty()) return std::nullopt;
  const auto& [number, container] = *node.facts().taken_ports.begin();
  const std::string port = std::to_string(number), line = node.LocationOf("ports");
  const std::string text = " has port " + port + ", which " + node.name +
                           " needs. Stop it, or change the port" +
                           (line.empty() ? "." : " in " + line + ".");
  if (!container.empty()) return Advice{"The container " + container + text};
  return Advice{"Another program" + text + " To find it:",
                "ss -ltnp " + ShellWord("sport = :" + port)};
}

TrialRun LastRun(const DiagnosedNode& node) {
  const NodeFacts& facts = node.facts();
  return {.outcome = TrialOutcome::kExited,
          .exit_code = facts.exit_code.value_or(0),
          .oom_killed = facts.oom_killed,
          .log = facts.log,
          .memory_limit_bytes = facts.memory_limit_bytes,
          .heap_bytes = facts.heap_bytes,
          .path_faults = node.service.path_faults};
}

// Java and OpenSearch have no error codes, so this reads their messages.
std::optional<Advice> AdviceForExit(const DiagnosedNode& node, const TrialRun& run) {
  if (IsOutOfMemory(run)) return TooLittleMemory(node, run);
  const std::string cause = health::RootCause(run.log);
  const bool lacks_password = ContainsAny(cause, {"No custom admin password found"});
  if (lacks_password ||
      (ContainsAny(cause, {"Password "}) && ContainsAny(cause, {" failed validation"})))
    return BadAdminPassword(node, lacks_password);
  if (ContainsAny(cause, {"memory locking requested"})) return MemoryNotLocked(node);
  if (const auto paths =
          AdviseOnPaths(run.path_faults, {node.name, node.member.host, node.service.image}))
    return Advice{Sentences(paths->problem, paths->remedy) + (paths->command.empty() ? "." : ":"),
                  paths->command};
  // Without a version, DataObstacle says it.
  if (ContainsAny(cause, {"CorruptIndexException", "CorruptStateException"}))
    return node.facts().version.empty() ? std::nullopt : std::optional(DamagedMetadata(node));
  if (const auto taken = PortObstacle(node)) return taken;
  // The log also has earlier runs, and waits for other nodes that have ended long ago.
  if (ContainsAny(cause, {"[single-node] when local node", "does not have quorum",
                          "default discovery settings are unsuitable"})) {
    if (const auto quorum = AdviceForLostQuorum(node, run.log)) return quorum;
  }
  if (ContainsAny(cause, {"port is already allocated"})) {
    return Advice{
        "Another container had that port. If it still has, stop it, or change the port. To find "
        "it:",
        "docker ps --format '{{.Names}} {{.Ports}}'"};
  }
  if (ContainsAny(cause, {"address already in use", "Address already in use"}))
    return Advice{"Another program has that port. Stop it, or change the port. To find it:",
                  "ss -ltnp"};
  if (ContainsAny(cause, {"vm.max_map_count"})) {
    return Advice{"Raise this limit of the kernel, and also set it in /etc/sysctl.d:",
                  "sysctl -w vm.max_map_count=262144"};
  }
  if (const std::string name = SettingNamedIn(cause, node); !name.empty())
    return Advice{name + " is set in " + node.LocationOf(name) + "."};
  std::vector<std::string> options = {node.LocationOf("OPENSEARCH_JAVA_OPTS"),
                                      node.LocationOf("jvm.options")};
  std::erase(options, "");
  if (options.empty() || !ContainsAny(cause, {"VM option", "Java Virtual Machine", "of VM",
                                              "OutOfMemoryError", "javaagent"}))
    return std::nullopt;
  return Advice{"Java's options are set in " + ListInWords(options) + "."};
}

std::optional<Advice> AdviceForLastRun(const DiagnosedNode& node) {
  // A chown would let the node start empty on the mount point of its missing disk.
  if (!node.facts().has_data && node.facts().unreadable.empty() &&
      !node.service.path_faults.empty())
    return std::nullopt;
  const std::optional<Version> ran =
      node.ExitedOnAnotherImage() ? ParseVersion(ParseImage(node.service.container->image).tag)
                                  : node.image_version;
  if (!ran || ran >= node.data_version) return AdviceForExit(node, LastRun(node));
  // Its log may call the newer files corrupt.
  return Advice{"OpenSearch " + ran->ToString() + " cannot open data that " + node.facts().version +
                " has written. That is no sign of damage."};
}

std::vector<Advice> AdviceAfterRepair(const std::vector<DiagnosedNode>& nodes, const World& world,
                                      const std::string& version) {
  std::vector<Advice> advice;
  std::set<const ProjectView*> seen;
  for (const DiagnosedNode& node : nodes) {
    const ProjectView* project = world.Project(node.member.host, node.member.project);
    if (!node.down || !seen.insert(project).second) continue;
    std::vector<const ServiceView*> stopped;
    for (const ServiceView& service : project->services) {
      if (service.node != nullptr) continue;
      const bool is_started =
          std::ranges::any_of(StoppedDependencies(node.service, *project),
                              [&service](const ServiceView* one) { return one == &service; });
      if (!is_started && (!service.container || service.container->state != "running"))
        stopped.push_back(&service);
      const std::string& image = service.container ? service.container->image : service.image;
      if (IsDashboards(image) && ParseImage(image).tag != version)
        advice.push_back({"Dashboards needs the version of the nodes: check the image of " +
                          service.name + "."});
    }
    AdviseOnStopped(stopped, &advice);
    if (!node.service.container && !project->inactive_services.empty())
      advice.push_back(
          {"These services are in a profile, and have no container; start those that you use: " +
           Joined(project->inactive_services, ", ") + "."});
  }
  return advice;
}

}  // namespace drover::rollout
