#include "controller/clusterfile/endpoints.h"

#include <algorithm>
#include <cstdint>

#include "common/base/words.h"
#include "controller/clusterfile/values.h"

namespace drover::clusterfile {

void EndpointsReader::ReadEndpoints(const YAML::Node& node) {
  endpoints_mark_ = node.Mark();
  node.IsMap() ? ReadViaAgents(node) : ReadUrls(node);
}

void EndpointsReader::ReadUrls(const YAML::Node& node) {
  const std::string expected =
      "a list such as [https://10.0.0.11:9200], or {via: agents, scheme: https}";
  for (const YAML::Node& item : ReadList(node, "endpoints", expected, problems_)) {
    const std::string url =
        ReadText(item, "an endpoint", "an address such as https://10.0.0.11:9200", problems_);
    if (url.empty()) continue;
    const std::string problem = EndpointProblem(url);
    if (!problem.empty()) {
      const bool has_user = url.find('@') != std::string::npos;
      problems_.Add(item.Mark(),
                    (has_user ? "endpoint" : "endpoint \"" + url + "\"") + ": " + problem);
      continue;
    }
    const std::string plain = NormalizedEndpoint(url);
    if (std::ranges::count(spec_.endpoints, plain) > 0) {
      problems_.Add(item.Mark(), "endpoint \"" + url + "\" appears twice; remove one");
      continue;
    }
    spec_.endpoints.push_back(plain);
  }
}

void EndpointsReader::ReadViaAgents(const YAML::Node& node) {
  via_agents_ = true;
  ReadFields(node, "endpoints",
             {{"via", true,
               [this](const YAML::Node& value) { ReadChoice(value, "endpoints.via", {"agents"}); }},
              {"scheme", true,
               [this](const YAML::Node& value) {
                 scheme_ = ReadChoice(value, "endpoints.scheme", {"http", "https"});
               }},
              {"port", false,
               [this](const YAML::Node& value) { port_ = ReadPort(value, "endpoints.port"); }}},
             problems_);
}

std::string EndpointsReader::ReadChoice(const YAML::Node& node, const std::string& what,
                                        const std::vector<std::string>& choices) {
  const std::string expected = Joined(choices, " or ");
  std::string text = ReadText(node, what, expected, problems_);
  if (text.empty() || std::ranges::count(choices, text) > 0) return text;
  problems_.Add(node.Mark(), what + " is \"" + text + "\"; expected " + expected);
  return "";
}

int EndpointsReader::ReadPort(const YAML::Node& node, const std::string& what) {
  const int port = ReadInt(node, what, 1, problems_);
  if (port > UINT16_MAX) {
    problems_.Add(node.Mark(),
                  what + " is " + std::to_string(port) + "; expected a port from 1 to 65535");
  }
  return port;
}

std::vector<Field> EndpointsReader::TlsFields() {
  return {{"server_name", false,
           [this](const YAML::Node& value) {
             server_name_mark_ = value.Mark();
             spec_.tls.server_name = ReadText(
                 value, "tls.server_name",
                 value.IsMap() ? "a host name; put a placeholder in quotes" : "a host name",
                 problems_);
           }},
          {"trust", false, [this](const YAML::Node& value) {
             trust_mark_ = value.Mark();
             spec_.tls.trust_agent = !ReadChoice(value, "tls.trust", {"agent"}).empty();
           }}};
}

Field EndpointsReader::MemberPortField(const std::string& what) {
  return {"port", false, [this, what](const YAML::Node& value) {
            member_ports_[spec_.members.size()] = {ReadPort(value, what + ".port"), value.Mark()};
          }};
}

void EndpointsReader::AddAgentEndpoints() {
  for (size_t i = 0; i < spec_.members.size(); ++i) {
    const rollout::MemberSpec& member = spec_.members[i];
    const auto own = member_ports_.find(i);
    const rollout::AgentEndpoint endpoint{scheme_, member.host, member.project, member.service,
                                          own == member_ports_.end() ? port_ : own->second.port};
    if (!HasOnlyHostNameCharacters(member.host + member.project + member.service)) {
      problems_.Add(endpoints_mark_,
                    "members[" + std::to_string(i + 1) +
                        "] cannot be reached through an agent; expected only letters, digits, "
                        "\"-\", \"_\" and \".\" in its host, project and service");
    }
    spec_.endpoints.push_back(endpoint.Url());
  }
}

void EndpointsReader::CheckServerName() {
  const std::string& written = spec_.tls.server_name;
  const auto problem = [this](const std::string& text) {
    problems_.Add(server_name_mark_, "tls.server_name: " + text);
  };
  if (!HasOnlyHostNameCharacters(rollout::ServerNameOf(spec_, {}))) {
    return problem(
        "expected a host name from the nodes' certificate, without scheme, port or wildcard" +
        std::string(via_agents_ ? "; it may contain {host}, {service} or {node}" : ""));
  }
  if (!via_agents_ && !HasOnlyHostNameCharacters(written)) {
    return problem("placeholders require endpoints: {via: agents}; use a fixed name");
  }
  if (written.find("{node}") == std::string::npos) return;
  for (const rollout::MemberSpec& member : spec_.members) {
    if (!member.node.empty() && HasOnlyHostNameCharacters(member.node)) continue;
    return problem("{node} requires a node: that is a valid host name in every entry of members; " +
                   member.host + "/" + member.project + "/" + member.service + " has none");
  }
}

void EndpointsReader::CheckTrust() {
  if (!spec_.tls.trust_agent) return;
  if (!via_agents_) {
    problems_.Add(trust_mark_,
                  "tls.trust: agent requires endpoints: {via: agents}; for direct endpoints, set "
                  "tls.ca");
  } else if (!spec_.tls.ca.empty()) {
    problems_.Add(trust_mark_,
                  "tls.trust: agent turns off the verification that tls.ca asks for; remove one");
  }
}

void EndpointsReader::Finish() {
  if (via_agents_) {
    AddAgentEndpoints();
  } else if (!member_ports_.empty()) {
    problems_.Add(member_ports_.begin()->second.mark,
                  "a member's port requires endpoints: {via: agents}; remove it");
  }
  CheckServerName();
  CheckTrust();
}

}  // namespace drover::clusterfile
