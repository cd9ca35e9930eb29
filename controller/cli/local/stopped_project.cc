#include "controller/cli/local/stopped_project.h"

#include <algorithm>
#include <map>
#include <thread>

#include "common/base/quoting.h"
#include "common/base/words.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/login.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/registry.h"
#include "controller/cli/render/format.h"

namespace drover::cli::local {
namespace {

using InspectedNodes = std::vector<InspectedNode>;

constexpr Millis kDiscoveryPoll{1'000};

std::string ClusterKey(const InspectedNode& node) {
  return node.service.project + "/" + node.cluster;
}

// According to their Compose files.
bool AreOneCluster(const InspectedNodes& nodes) {
  return nodes.size() > 1 &&
         std::ranges::count(nodes, ClusterKey(nodes.front()), ClusterKey) == std::ssize(nodes);
}

// The nodes of the one cluster that has a node down; empty if there is none.
StatusOr<InspectedNodes> ChooseDownCluster(const Inspection& inspection,
                                           const std::vector<ClusterFile>& registered,
                                           const std::string& choice) {
  std::map<std::string, InspectedNodes> clusters;
  std::map<std::string, std::string> down;  // cluster → one of its services
  const auto named = std::ranges::find(registered, choice, &ClusterFile::name);
  for (const InspectedNode& node : inspection.nodes) {
    const std::string key = ClusterKey(node);
    clusters[key].push_back(node);
    const bool is_chosen =
        choice.empty() || node.service.service == choice ||
        (named != registered.end() && std::ranges::count(named->members, node.service) > 0);
    if (is_chosen && !node.down.empty()) down.emplace(key, node.service.service);
  }
  if (down.size() <= 1) return down.empty() ? InspectedNodes() : clusters[down.begin()->first];
  std::string list;
  for (const auto& [key, service] : down) list += "\n  " + ShellOption("--cluster", service);
  return InvalidArgument("nodes of several clusters are down here; choose one:" + list);
}

StatusOr<ClusterFile> DefaultFile(const std::vector<ServiceRef>& members,
                                  const std::vector<ClusterFile>& registered) {
  DROVER_ASSIGN_OR_RETURN(
      ClusterFile file,
      ClusterFile::Parse("endpoints: {via: agents, scheme: http}", "the default cluster file"));
  DROVER_ASSIGN_OR_RETURN(file, file.WithMembers(members));
  file.name = members.front().project;
  return file.AsGenerated(LocalName(registered, file));
}

}  // namespace

StatusOr<ClusterFile> RegisterForRepair(Session& session, const Inspection& inspection) {
  DROVER_ASSIGN_OR_RETURN(const auto registered, RegisteredClusters(session));
  DROVER_ASSIGN_OR_RETURN(InspectedNodes nodes,
                          ChooseDownCluster(inspection, registered, session.options().cluster));
  bool is_silent = false;
  if (nodes.empty()) {
    StatusOr<ClusterFile> found = RegisterProject(session, inspection, false);
    // A node that runs but cannot join the others is discovered as a cluster of its own.
    const bool is_split =
        found.status().code() == StatusCode::kInvalidArgument && AreOneCluster(inspection.nodes);
    // The disk and the log of a node that does not answer can still be read.
    is_silent = found.status().code() == StatusCode::kUnavailable &&
                (inspection.nodes.size() == 1 || AreOneCluster(inspection.nodes));
    if ((!is_split && !is_silent) || !session.options().cluster_file.empty()) return found;
    if (is_silent) session.Say(Message(found.status()), Tone::kWarn);
    nodes = inspection.nodes;
  }
  if (!session.options().cluster_file.empty()) {
    Inspection usable = inspection;
    usable.problem.clear();
    return RegisterProject(session, usable, false);
  }
  std::vector<ServiceRef> members;
  for (const InspectedNode& node : nodes) members.push_back(node.service);
  DROVER_ASSIGN_OR_RETURN(ClusterFile file, DefaultFile(members, registered));
  const auto known = std::ranges::find(registered, file.name, &ClusterFile::name);
  DROVER_ASSIGN_OR_RETURN(const std::vector<OpenWork> open, ListOpenWork(session.connection()));
  if (known != registered.end() && std::ranges::count(open, file.name, &OpenWork::cluster) > 0)
    return *known;
  if (!is_silent && 2 * std::ranges::count(nodes, "", &InspectedNode::down) > std::ssize(nodes)) {
    for (const InspectedNode& node : nodes) {
      if (!node.down.empty()) continue;
      auto found =
          RegisterDiscovered(session, inspection.Projects(), node.service.service, members);
      if (found.ok() || IsRefusedLogin(found.status())) return found;
    }
  }
  if (known != registered.end() &&
      (is_silent || !known->is_generated || std::ranges::is_permutation(known->members, members)))
    return *known;
  DROVER_RETURN_IF_ERROR(Register(session, file, "the default cluster file"));
  return file;
}

std::optional<OpenWork> OpenRepair(Session& session) {
  if (session.local() == nullptr) return std::nullopt;
  for (const OpenWork& open :
       ListOpenWork(session.connection()).value_or(std::vector<OpenWork>())) {
    if (open.is_repair && open.cluster == session.local()->cluster) return open;
  }
  return std::nullopt;
}

Status DiscoverOnceStarted(Session& session, const std::string& rollout) {
  if (session.local() == nullptr) return OkStatus();
  DROVER_ASSIGN_OR_RETURN(const auto registered, RegisteredClusters(session));
  const auto file = std::ranges::find(registered, session.local()->cluster, &ClusterFile::name);
  if (file == registered.end()) return OkStatus();
  if (!file->is_generated) return EnsureLogin(session, *file, false);
  session.Say("Waiting for OpenSearch to start…", Tone::kDim);
  v1::GetRolloutRequest request;
  request.set_id(rollout);
  // The rollout's join timeout ends this.
  for (;; std::this_thread::sleep_for(kDiscoveryPoll)) {
    const auto response =
        Ask(session.connection().rollouts(), &v1::RolloutService::Stub::GetRollout, request);
    if (!response.ok()) return OkStatus();  // the watch reconnects, or says why not
    const v1::RolloutState state = response->rollout().state();
    const ServiceRef& node = file->members.front();
    const bool is_started = std::ranges::all_of(response->rollout().members(), [](const auto& one) {
      return one.state() >= v1::MEMBER_STATE_JOINED && one.state() <= v1::MEMBER_STATE_FAILED;
    });
    if (is_started) {
      Status found =
          RegisterDiscovered(session, {node.project}, node.service, file->members).status();
      if (found.ok() || IsRefusedLogin(found)) return found;
    }
    if (HasEnded(state) || state == v1::ROLLOUT_STATE_PAUSED) return OkStatus();
  }
}

}  // namespace drover::cli::local
