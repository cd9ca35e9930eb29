#include "controller/jobs/cluster_status.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/words.h"
#include "controller/driver/world_observer.h"
#include "controller/jobs/gathering.h"
#include "controller/jobs/messages.h"
#include "controller/model/agent_endpoint.h"
#include "controller/rollout/planning/health/cluster_health.h"
#include "controller/rollout/repair/serving_advice.h"

namespace drover::jobs {
namespace {

using ProjectKey = std::pair<std::string, std::string>;  // host, project

constexpr Millis kInspectTimeout{2'500};
constexpr Millis kInspectTimeoutOfLists{1'000};
constexpr Millis kCertificateInterval = std::chrono::hours(1);

std::string Versions(const std::vector<rollout::NodeView>& nodes) {
  std::set<std::string> versions;
  for (const auto& node : nodes) versions.insert(node.version);
  return Joined({versions.begin(), versions.end()}, ", ");
}

void SetProblem(const Status& status, Look* look) {
  look->set_problem(Message(status));
  look->set_problem_cause(rollout::CauseOf(status));
  look->set_access_fault(FaultToProto(rollout::FaultOf(status)));
  if (IsCutOff(rollout::FaultOf(status))) look->set_needs_credentials(true);
}

rollout::World ReportedWorld(const Parts& parts, const rollout::ClusterSpec& spec,
                             const ClusterAnswers& answers) {
  rollout::World world;
  world.at = parts.clock->Now();
  world.cluster = answers.cluster;
  if (!answers.has_nodes) world.cluster_error = "its nodes are unknown";
  for (const rollout::MemberSpec& member : spec.members) {
    if (world.Host(member.host) != nullptr) continue;
    std::optional<rollout::HostView> host = parts.agents->Host(member.host);
    if (!host) continue;
    rollout::AddReports(spec, *host, &world.reports);
    for (const rollout::ProjectView& project : host->projects) {
      rollout::ProjectView& copy = world.projects[{host->name, project.name}] = project;
      if (!host->engine_error.empty()) copy.error = host->engine_error;
    }
    world.hosts.push_back(*std::move(host));
  }
  return world;
}

// The hosts' reports lack node.name, and can be outdated.
bool NeedsInspection(const rollout::ClusterSpec& spec, const rollout::World& world, Depth depth) {
  const std::vector<rollout::Match> matches = rollout::MatchMembers(spec, world);
  if (!spec.service && !rollout::UnlistedNodes(matches, world.cluster).empty()) return true;
  if (!world.cluster.rejections.empty()) return true;
  if (depth == Depth::kMembers)
    return std::ranges::count(matches, nullptr, &rollout::Match::node) > 0;
  return !spec.service && world.cluster.nodes.size() < matches.size() &&
         !rollout::UnmatchedNodes(matches, world.cluster).empty();
}

// True if every agent has answered. Logs can take longer, so without them a host's report stays.
bool InspectMembers(const Parts& parts, const rollout::ClusterSpec& spec, Millis timeout,
                    bool reads_logs, rollout::World* world) {
  std::set<ProjectKey> wanted;
  fleet::ProjectQuestion question{rollout::WantedEnvironment(), {}};
  for (const auto& member : spec.members) {
    wanted.emplace(member.host, member.project);
    if (reads_logs) question.diagnosed_services.push_back(member.service);
  }
  Gathering<ProjectKey, rollout::ProjectView> inspections(
      wanted, [&parts, &question](const ProjectKey& key, const auto& done) {
        parts.agents->InspectProject(key.first, key.second, question, kInspectTimeout, done);
      });
  size_t answered = 0;
  for (const auto& [key, answer] : inspections.Await(timeout)) {
    if (answer.ok()) {
      world->projects[key] = *answer;
      ++answered;
    } else if (!reads_logs) {
      world->projects[key].error = Message(answer.status());
    }
  }
  return answered == wanted.size();
}

std::string NodeNameOf(const rollout::Match& match) {
  if (match.node != nullptr) return match.node->name;
  const bool is_named =
      match.service != nullptr && match.service->environment.contains("node.name");
  return is_named ? match.expected_name : match.spec->node;
}

void AddMember(const rollout::Match& match, const rollout::World& world, Depth depth, Look* out) {
  pb::ClusterMember* const member = out->add_members();
  member->mutable_member()->set_name(NodeNameOf(match));
  member->mutable_member()->set_host(match.spec->host);
  member->mutable_member()->set_project(match.spec->project);
  member->mutable_member()->set_service(match.spec->service);
  if (depth == Depth::kHealth) return;
  if (match.service != nullptr) member->set_image(match.service->image);
  // Without the cluster no member has a node, and that is not the member's own problem.
  if (world.cluster_error.empty() || match.service == nullptr) member->set_problem(match.problem);
  if (match.node == nullptr) return;
  member->set_node_id(match.node->id);
  for (const auto& role : match.node->roles) member->add_roles(role);
  member->set_version(match.node->version);
  member->set_elected_manager(match.node->id == world.cluster.manager_node_id);
}

void ClusterVerdictToProto(const rollout::ClusterHealth& health, pb::ClusterVerdict* out) {
  out->set_state(rollout::Name(health.state));
  out->set_text(health.text);
  out->set_nodes_up(static_cast<uint32_t>(health.nodes_up));
  if (health.single_copy_shards)
    out->set_single_copy_shards(static_cast<uint32_t>(*health.single_copy_shards));
  if (health.spare_voters) out->set_spare_voters(static_cast<uint32_t>(*health.spare_voters));
}

Look DescribeStatus(const rollout::ClusterSpec& spec, const rollout::World& world, Depth depth,
                    const std::optional<std::string>& write_blocks) {
  Look look;
  look.set_version(Versions(world.cluster.nodes));
  look.set_health(world.cluster.health.status);
  if (write_blocks) look.set_write_blocks(*write_blocks);
  for (const rollout::NodeView& node : world.cluster.nodes) look.add_nodes(node.name);
  for (const auto& [name, reason] : world.cluster.rejections) {
    if (world.cluster.NodeNamed(name) == nullptr) look.add_nodes(name);
  }
  const std::vector<rollout::Match> matches = rollout::MatchMembers(spec, world);
  for (const rollout::Match& match : matches) AddMember(match, world, depth, &look);
  if (spec.service) return look;
  for (auto& member : *look.mutable_members()) AddDisplayName(spec, member.mutable_member());
  for (const auto& name : rollout::UnlistedNodes(matches, world.cluster))
    look.add_unlisted_nodes(name);
  const rollout::ClusterHealth health =
      rollout::JudgeCluster(spec, world, !look.write_blocks().empty());
  ClusterVerdictToProto(health, look.mutable_verdict());
  if (world.cluster.explanation.primary)
    look.mutable_verdict()->set_red_reason(world.cluster.explanation.text);
  for (size_t i = 0; i < matches.size(); ++i) {
    HealthToProto(health.nodes[i], rollout::JudgedContainer(matches[i], world),
                  look.mutable_members(static_cast<int>(i))->mutable_health());
  }
  return look;
}

void AddExpiringCertificate(const std::vector<rollout::EndpointView>& endpoints, Time now,
                            Look* look) {
  Time first = now + rollout::kCertificateWarning;
  for (const rollout::EndpointView& endpoint : endpoints) {
    if (endpoint.certificate_ends.value_or(first) >= first) continue;
    first = *endpoint.certificate_ends;
    std::string node = endpoint.node_name.empty() ? endpoint.url : endpoint.node_name;
    for (const pb::ClusterMember& one : look->members()) {
      if (one.member().name() == node && !one.member().display_name().empty())
        node = one.member().display_name();
    }
    look->mutable_expiring_certificate()->set_node(node);
    ToProto(first, look->mutable_expiring_certificate()->mutable_expires_at());
  }
}

// With the admin certificate, the cluster ignores the password.
void AddOwnAccess(const Parts& parts, rollout::ClusterSpec spec, bool answers, Look* look) {
  const std::optional<Time> ends = driver::EndOfCertificate(spec.tls.client_certificate);
  if (!ends) return;
  if (*ends < parts.clock->Now() + rollout::kCertificateWarning)
    ToProto(*ends, look->mutable_client_certificate_expires_at());
  if (!answers || spec.auth.username.empty()) return;
  if (const auto api = parts.cluster_api(spec); api.ok() && (*api)->IsAdmin() == false) {
    look->set_certificate_is_not_admin(true);
    return;
  }
  spec.tls.client_certificate = spec.tls.client_key = "";
  const auto api = parts.cluster_api(spec);
  if (api.ok() && rollout::FaultOf((*api)->Health().status()) == rollout::AccessFault::kLogin)
    look->set_refuses_password(true);
}

Status ReadAnswers(opensearch::ClusterApi& api, const rollout::ClusterSpec& spec, Depth depth,
                   const std::function<void(const ClusterAnswers&)>& progress,
                   ClusterAnswers* answers) {
  rollout::ClusterObservation& cluster = answers->cluster;
  // This comes first, because it selects an endpoint that has a cluster manager.
  DROVER_ASSIGN_OR_RETURN(cluster.health, api.Health());
  progress(*answers);
  DROVER_ASSIGN_OR_RETURN(cluster.nodes, api.Nodes());
  answers->has_nodes = true;
  progress(*answers);
  if (const auto blocks = api.WriteBlocks(); blocks.ok()) answers->write_blocks = *blocks;
  cluster.rejections = api.Rejections().value_or(std::map<std::string, std::string>());
  const bool is_red = cluster.health.status == "red" && !spec.service;
  if (is_red)
    cluster.explanation = api.ExplainAllocation().value_or(rollout::AllocationExplanation());
  const bool lacks_copies = is_red || (cluster.health.status != "green" && spec.members.size() > 1);
  const bool lacks_nodes = cluster.nodes.size() < spec.members.size();
  if (!spec.service && (lacks_copies || lacks_nodes || depth == Depth::kMembers)) {
    if (auto state = api.ObserveState(lacks_copies); state.ok()) {
      cluster.manager_node_id = state->manager_node_id;
      cluster.last_committed_config = state->last_committed_config;
      cluster.shards = std::move(state->shards);
    }
  }
  progress(*answers);
  return OkStatus();
}

}  // namespace

void HealthToProto(const health::NodeHealth& health,
                   const std::optional<rollout::ContainerView>& container, pb::NodeHealth* out) {
  out->set_verdict(health::Name(health.state));
  out->set_cause(health::Name(health.cause));
  out->set_text(health.Text());
  out->set_root_cause(health.root_cause);
  if (!container && health.state == health::State::kStopped) out->set_lacks_container(true);
  if (!health.HasFault() || !container) return;
  out->set_restarts(static_cast<uint32_t>(container->restart_count));
  ToProto(container->started_at, out->mutable_started_at());
}

Look ReadClusterStatus(const Parts& parts, const rollout::ClusterSpec& spec, Depth depth,
                       Time* certificates_read_at,
                       const std::function<void(const ClusterAnswers&)>& progress) {
  ClusterAnswers answers;
  const auto api = parts.cluster_api(spec);
  Status status = api.ok() ? ReadAnswers(**api, spec, depth, progress, &answers) : api.status();
  if (!status.ok()) answers = {};
  rollout::World world = ReportedWorld(parts, spec, answers);
  world.cluster_fault = rollout::FaultOf(status);
  if (!status.ok()) world.cluster_error = rollout::CauseOf(status);
  const bool is_inspected =
      !spec.service && rollout::MayAwaitElection(spec, world) &&
      InspectMembers(parts, spec, kInspectTimeout, /*reads_logs=*/true, &world);
  rollout::FindLostQuorumInLogs(spec, &world);
  if (world.cluster_fault != rollout::FaultOf(status))
    status = rollout::WithFault(Unavailable(world.cluster_error), world.cluster_fault);
  if (!is_inspected && NeedsInspection(spec, world, depth))
    InspectMembers(parts, spec, depth == Depth::kMembers ? kInspectTimeout : kInspectTimeoutOfLists,
                   /*reads_logs=*/false, &world);
  Look look = DescribeStatus(spec, world, depth, answers.write_blocks);
  if (!status.ok()) SetProblem(status, &look);
  AddOwnAccess(parts, spec, status.ok(), &look);
  // An endpoint that is down would delay the answer.
  if (status.ok() && world.cluster.nodes.size() >= spec.members.size() &&
      std::ranges::any_of(spec.endpoints, rollout::IsTlsEndpoint) &&
      std::chrono::abs(world.at - *certificates_read_at) >= kCertificateInterval) {
    AddExpiringCertificate((*api)->Identify(), world.at, &look);
    if (!look.has_expiring_certificate()) *certificates_read_at = world.at;
  }
  return look;
}

Look PartialClusterStatus(const Parts& parts, const rollout::ClusterSpec& spec, Depth depth,
                          const ClusterAnswers& answers, Millis timeout) {
  Look look =
      DescribeStatus(spec, ReportedWorld(parts, spec, answers), depth, answers.write_blocks);
  look.clear_unlisted_nodes();  // no agent has confirmed them
  if (!answers.has_nodes) look.set_problem("no answer within " + FormatDuration(timeout));
  return look;
}

}  // namespace drover::jobs
