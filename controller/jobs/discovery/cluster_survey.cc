#include "controller/jobs/discovery/cluster_survey.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <utility>

#include "controller/jobs/discovery/node_endpoints.h"
#include "controller/jobs/gathering.h"

namespace drover::jobs {
namespace {

using rollout::EndpointView;

// Connections that are open at a time, two for each node.
constexpr size_t kNodesAtOnce = 64;
// No further node is asked who it is after this; the last ones take some seconds more.
constexpr Millis kIdentitiesLimit{20'000};
constexpr Millis kClusterLimit{20'000};
constexpr size_t kEndpointsAsked = 3;

struct Tried {
  const NodeContainer* node;
  std::vector<std::array<std::string, 2>> places;  // each with HTTP and with HTTPS
  EndpointView best;
  Access access = Access::kSilent;
};

// The error with the wrong scheme would hide that of the right one.
int RelevanceOf(const NodeContainer& node, const EndpointView& answer) {
  using rollout::AccessFault;
  if (answer.error.empty() || !answer.cluster_uuid.empty() ||
      answer.fault >= AccessFault::kNoManager)
    return 2;
  const bool is_expected = rollout::IsTlsEndpoint(answer.url) == (GuessScheme(node) == "https");
  return is_expected && answer.fault == AccessFault::kOther ? 1 : 0;
}

void Keep(const EndpointView& answer, Tried* tried) {
  const Access access = AccessOf(*tried->node, answer);
  if (!tried->best.url.empty() &&
      std::pair(access, RelevanceOf(*tried->node, answer)) <=
          std::pair(tried->access, RelevanceOf(*tried->node, tried->best)))
    return;
  tried->best = answer;
  tried->access = access;
  if (access == Access::kSilent && answer.error.empty()) {
    tried->best.error =
        answer.url + ": the endpoint belongs to node " + answer.node_name +
        (answer.cluster_uuid == rollout::kNoClusterUuid ? ", which has no cluster manager"
                                                        : " of another cluster");
  }
}

void AskWhoTheyAre(const Parts& parts, size_t round, const std::vector<Tried*>& some) {
  rollout::ClusterSpec spec;
  spec.name = "that is looked for";
  spec.tls.trust_agent = true;
  for (const Tried* tried : some) {
    for (const std::string& url : tried->places[round]) spec.endpoints.push_back(url);
  }
  const auto api = parts.cluster_api(spec);
  if (!api.ok()) return;
  const std::vector<EndpointView> answers = (*api)->Identify();
  for (size_t i = 0; i < answers.size() && i / 2 < some.size(); ++i) Keep(answers[i], some[i / 2]);
}

// Every node's first address, then the next one of those that were silent.
void TryAll(const Parts& parts, std::vector<Tried>& all) {
  const auto until = std::chrono::steady_clock::now() + kIdentitiesLimit;
  for (size_t round = 0;; ++round) {
    std::vector<Tried*> left;
    for (Tried& tried : all) {
      if (tried.access == Access::kSilent && tried.places.size() > round) left.push_back(&tried);
    }
    if (left.empty()) return;
    for (size_t at = 0; at < left.size(); at += kNodesAtOnce) {
      if (std::chrono::steady_clock::now() > until) return;
      const size_t end = std::min(at + kNodesAtOnce, left.size());
      AskWhoTheyAre(parts, round,
                    {left.begin() + static_cast<long>(at), left.begin() + static_cast<long>(end)});
    }
  }
}

SeenCluster LookAtFound(const Parts& parts, const rollout::ClusterSpec& spec,
                        const std::string& uuid) {
  SeenCluster seen;
  seen.name = spec.name;
  seen.uuid = uuid;
  const auto api = parts.cluster_api(spec);
  const auto nodes =
      api.ok() ? (*api)->Nodes() : StatusOr<std::vector<rollout::NodeView>>(api.status());
  if (!nodes.ok()) {
    seen.problem = Message(nodes.status());
    seen.fault = rollout::FaultOf(nodes.status());
    return seen;
  }
  seen.nodes = *nodes;
  seen.repositories = (*api)->ListRepositories();
  return seen;
}

std::vector<Tried> TryThroughAgents(const Parts& parts, const std::vector<NodeContainer>& nodes,
                                    const FleetSearch& search) {
  std::set<std::string> capable;
  for (const rollout::HostView& host : search.hosts) {
    // A report can predate an edit of the policy, so a small fleet is asked in any case.
    const auto allows = [](const std::string& line) { return line.starts_with("reach: "); };
    if (nodes.size() <= kNodesAtOnce || std::ranges::any_of(host.policy_summary, allows)) {
      capable.insert(host.name);
    }
  }
  std::vector<Tried> all;
  for (const NodeContainer& node : nodes) {
    if (!capable.contains(node.host)) continue;
    all.push_back({&node, {}, {}});
    for (rollout::AgentEndpoint plain : ThroughAgent(node)) {
      if (search.asks_closed_nodes && node.service.container && node.service.container->closed)
        plain.port = rollout::kClosedPort;
      rollout::AgentEndpoint secure = plain;
      plain.scheme = "http";
      secure.scheme = "https";
      all.back().places.push_back({plain.Url(), secure.Url()});
    }
  }
  TryAll(parts, all);
  return all;
}

std::vector<Tried> TryDirectly(const Parts& parts, const std::vector<NodeContainer>& nodes,
                               const std::map<std::string, std::string>& host_addresses) {
  std::vector<Tried> all;
  for (const NodeContainer& node : nodes) {
    const auto address = host_addresses.find(node.host);
    all.push_back({&node, {}, {}});
    for (const std::string& place :
         PublishedAt(node, address == host_addresses.end() ? "" : address->second)) {
      all.back().places.push_back({"http://" + place, "https://" + place});
    }
  }
  TryAll(parts, all);
  return all;
}

std::map<std::string, EndpointView> BestAnswers(const std::vector<Tried>& all) {
  std::map<std::string, EndpointView> answers;
  for (const Tried& tried : all) {
    if (!tried.best.url.empty()) answers[tried.node->Place()] = tried.best;
  }
  return answers;
}

// Replaces the answers that ask for a user. Adds the URLs that got the password to `logged_in`.
void AskWithLogin(const Parts& parts, const std::vector<NodeContainer>& nodes,
                  const SurveyLogin& login, std::map<std::string, EndpointView>& answers,
                  std::set<std::string>& logged_in) {
  rollout::ClusterSpec spec;
  spec.name = "that is looked for";
  spec.tls.trust_agent = true;
  spec.auth = login.auth;
  std::vector<EndpointView*> refusals;
  for (const NodeContainer& node : nodes) {
    const auto answer = answers.find(node.Place());
    if (!login.places.contains(node.Place()) || answer == answers.end()) continue;
    if (AccessOf(node, answer->second) != Access::kUser) continue;
    refusals.push_back(&answer->second);
    spec.endpoints.push_back(answer->second.url);
  }
  if (refusals.empty()) return;
  const auto api = parts.cluster_api(spec);
  const std::vector<EndpointView> again =
      api.ok() ? (*api)->Identify() : std::vector<EndpointView>();
  for (size_t i = 0; i < again.size() && i < refusals.size(); ++i) *refusals[i] = again[i];
  logged_in.insert(spec.endpoints.begin(), spec.endpoints.end());
}

}  // namespace

const EndpointView* Survey::AnswerOf(const NodeContainer& node) const {
  const EndpointView* best = nullptr;
  for (const auto* answers : {&endpoints, &through_agents}) {
    const auto found = answers->find(node.Place());
    if (found == answers->end()) continue;
    if (best == nullptr || AccessOf(node, found->second) > AccessOf(node, *best)) {
      best = &found->second;
    }
  }
  return best;
}

bool Survey::HasTunnel(const NodeContainer& node) const {
  const auto found = through_agents.find(node.Place());
  if (found == through_agents.end()) return false;
  const rollout::AccessFault fault = found->second.fault;
  return fault != rollout::AccessFault::kNoTunnel &&
         fault != rollout::AccessFault::kAgentUnreachable;
}

Survey SurveyClusters(const Parts& parts, Executor& jobs, const std::vector<NodeContainer>& nodes,
                      const FleetSearch& search, const SurveyLogin& login) {
  Survey survey;
  survey.through_agents = BestAnswers(TryThroughAgents(parts, nodes, search));
  if (!std::ranges::all_of(nodes, [&](const auto& node) { return survey.HasTunnel(node); })) {
    survey.endpoints = BestAnswers(TryDirectly(parts, nodes, search.addresses));
  }
  std::set<std::string> logged_in;
  AskWithLogin(parts, nodes, login, survey.through_agents, logged_in);
  AskWithLogin(parts, nodes, login, survey.endpoints, logged_in);

  std::map<std::string, rollout::ClusterSpec> found;  // by uuid
  std::set<std::string> uuids;
  for (const NodeContainer& node : nodes) {
    const EndpointView* const answer = survey.AnswerOf(node);
    if (answer == nullptr || AccessOf(node, *answer) != Access::kOpen) continue;
    uuids.insert(answer->cluster_uuid);
    rollout::ClusterSpec& spec = found[answer->cluster_uuid];
    spec.name = answer->cluster_name;
    spec.tls.trust_agent = true;
    const bool has_login = logged_in.contains(answer->url);
    if (spec.endpoints.empty() && has_login) spec.auth = login.auth;
    // A client's endpoints are all of one kind.
    const bool fits =
        spec.endpoints.empty() ||
        (rollout::UsesAgents(spec) == rollout::AgentEndpoint::Parse(answer->url).has_value() &&
         spec.auth.username.empty() != has_login);
    if (fits && spec.endpoints.size() < kEndpointsAsked) spec.endpoints.push_back(answer->url);
  }
  Gathering<std::string, SeenCluster> looks(uuids, [&](const std::string& uuid, auto done) {
    const bool taken = jobs.Post(
        [&parts, spec = found[uuid], uuid, done] { done(LookAtFound(parts, spec, uuid)); });
    if (!taken) done(Unavailable("the controller is busy or stopping"));
  });
  for (auto& [uuid, seen] : looks.Await(kClusterLimit)) {
    if (seen.ok()) {
      survey.clusters.push_back(*std::move(seen));
    } else {
      survey.clusters.push_back(
          {found[uuid].name, uuid, {}, seen.status(), Message(seen.status())});
    }
  }
  return survey;
}

}  // namespace drover::jobs
