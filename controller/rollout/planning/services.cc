#include "controller/rollout/planning/services.h"

#include <algorithm>
#include <map>

#include "common/base/printed_commands.h"
#include "common/base/version_range.h"
#include "common/base/words.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/grouping.h"
#include "controller/rollout/planning/planned_members.h"

namespace drover::rollout {
namespace {

constexpr char kHostMark[] = "{host}";

const ContainerView* ContainerOf(const std::vector<HostView>& hosts, const MemberSpec& member) {
  const auto host = std::find_if(hosts.begin(), hosts.end(),
                                 [&](const HostView& one) { return one.name == member.host; });
  const ProjectView* project = host == hosts.end() ? nullptr : host->Project(member.project);
  const ServiceView* service = project == nullptr ? nullptr : project->Service(member.service);
  return service == nullptr || !service->container ? nullptr : &*service->container;
}

}  // namespace

std::vector<std::string> WritablePaths(const ContainerView& container) {
  std::vector<std::string> paths;
  for (const MountView& mount : container.mounts) {
    if (mount.type != "tmpfs" && !mount.read_only) paths.push_back(mount.destination);
  }
  return paths;
}

void NameMembers(ClusterSpec* spec) {
  std::map<std::string, int> times;
  for (const MemberSpec& member : spec->members) ++times[member.service + "@" + member.host];
  for (MemberSpec& member : spec->members) {
    const std::string name = member.service + "@" + member.host;
    member.node = times[name] > 1 ? member.project + "/" + name : name;
  }
}

std::string AddressOn(const ServiceSpec& service, const std::string& host) {
  return Replaced(service.url, kHostMark, host);
}

std::string VersionIn(const ServiceSpec& service, const std::string& image) {
  const size_t mark = service.image.find(kVersionMark);
  const std::string before = service.image.substr(0, mark);
  const std::string after =
      mark == std::string::npos ? "" : service.image.substr(mark + sizeof(kVersionMark) - 1);
  const bool fits = mark != std::string::npos && image.size() > before.size() + after.size() &&
                    image.starts_with(before) && image.ends_with(after);
  if (!fits) return ParseImage(image).tag;
  return image.substr(before.size(), image.size() - before.size() - after.size());
}

std::string WhyNotServing(const ContainerView& container) {
  const std::string& health = container.health;
  if (container.state == "running" && (health.empty() || health == "healthy")) return "";
  return "its container is " + container.state + (health.empty() ? "" : ", " + health);
}

ClusterObservation ObserveService(const ClusterSpec& spec, const std::vector<HostView>& hosts,
                                  const std::vector<std::string>& no_answer) {
  ClusterObservation seen;
  seen.cluster_name = spec.name;
  seen.health.status = "green";
  for (size_t i = 0; i < spec.members.size(); ++i) {
    const MemberSpec& member = spec.members[i];
    const ContainerView* container = ContainerOf(hosts, member);
    const bool runs = container != nullptr && container->state == "running";
    const bool answers = i >= no_answer.size() || no_answer[i].empty();
    if (!runs || !WhyNotServing(*container).empty() || !answers) seen.health.status = "red";
    if (!runs) continue;
    NodeView node;
    node.id = node.name = member.node;
    node.host = member.host;
    node.version = VersionIn(*spec.service, container->image);
    seen.nodes.push_back(std::move(node));
  }
  seen.health.nodes = static_cast<int>(seen.nodes.size());
  return seen;
}

PlanRequest CompletedByFile(const PlanRequest& request, const ClusterSpec& spec) {
  PlanRequest completed = request;
  const bool sets_image = request.kind != Kind::kRestart || !request.image.empty();
  if (spec.external_files && sets_image) completed.from_files = true;
  // The files name one version, so there is one hop.
  if (completed.from_files) completed.follow_path = false;
  if (!spec.service || completed.from_files) return completed;
  completed.follow_path = false;  // each version is one step away
  const bool names_image = request.kind == Kind::kUpgrade && !request.to_version.empty();
  if (names_image && request.image.empty()) {
    completed.image = FillVersion(spec.service->image, request.to_version);
  }
  return completed;
}

Status CheckServiceRequest(const PlanRequest& request, const ClusterSpec& spec) {
  if (!spec.service) return OkStatus();
  const auto refuse = [&spec](const std::string& what) {
    return InvalidArgument(spec.name + " is a service, not an OpenSearch cluster: " + what);
  };
  if (request.adopt) {
    return refuse("there is nothing to adopt. Start a new upgrade: " + printed::Upgrade(spec.name) +
                  " --to VERSION");
  }
  if (request.strategy == Strategy::kFull) {
    return refuse(
        "its containers restart in batches; with rules.max_unavailable: 100%, all but the first "
        "restart at once");
  }
  if (request.own_backup) return refuse("it needs no backup. Omit --own-backup");
  return OkStatus();
}

void CompleteServicePlan(const World& world, Plan* plan) {
  // Of a tag such as "latest" there is no number.
  const std::vector<NodeView>& nodes = world.cluster.nodes;
  if (plan->from_version.empty() && !nodes.empty()) plan->from_version = nodes.front().version;
  for (PlannedMember& member : plan->members) {
    member.data_path.clear();  // where an OpenSearch node would have it
    member.more_data_paths.clear();
    const ServiceView* service = world.Service(member.host, member.project, member.service);
    if (service == nullptr || !service->container || plan->spec.service->no_data) continue;
    member.more_data_paths = WritablePaths(*service->container);
    if (member.more_data_paths.empty()) continue;
    member.data_path = member.more_data_paths.front();
    member.more_data_paths.erase(member.more_data_paths.begin());
  }
}

int AssignServiceBatches(const Rules& rules, std::vector<PlannedMember>* members) {
  const int most = MostMembers(rules, members->size());
  int batch = 0, in_batch = 0;
  for (PlannedMember& member : *members) {
    if (in_batch == (batch == 0 ? 1 : most)) {
      ++batch;
      in_batch = 0;
    }
    member.batch = batch;
    ++in_batch;
  }
  if (most > 1 && batch > 0) {
    AddNote("canary: restarts first, on its own", &members->front());
  }
  return members->empty() ? 0 : batch + 1;
}

std::string WayBackOfService(const Plan& plan) {
  if (plan.request.from_files) {
    return "until a container starts " + plan.Target() +
           ": abort. After that, revert the files and roll them out";
  }
  for (const PlannedMember& member : plan.members) {
    if (!KeepsData(plan, member)) continue;
    return "until a container starts " + plan.Target() +
           ": abort. After that there is no automatic rollback, because " + member.name +
           " can write to " + member.data_path +
           "; set data: none in the cluster file if the old image can read that data";
  }
  return "a failed batch is rolled back to its old image automatically";
}

bool KeepsData(const Plan& plan, const PlannedMember& member) {
  return !plan.OfService() || !plan.ChangesVersion() || plan.request.from_files ||
         !member.data_path.empty();
}

}  // namespace drover::rollout
