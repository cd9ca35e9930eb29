#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include "common/base/words.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/clusterfile/labels.h"
#include "controller/clusterfile/windows.h"
#include "controller/model/agent_endpoint.h"
#include "controller/rollout/planning/batches.h"

namespace drover::clusterfile {
namespace {

using rollout::ClusterSpec;

// "90s", "10m", "1h": the largest unit that leaves no rest; ParseDuration's own forms.
std::string Spell(Millis duration) {
  if (duration == Millis(0)) return "0s";
  static constexpr std::array<std::pair<long long, const char*>, 3> kUnits = {
      {{3'600'000, "h"}, {60'000, "m"}, {1'000, "s"}}};
  for (const auto& [millis, unit] : kUnits) {
    if (duration.count() % millis == 0) return std::to_string(duration.count() / millis) + unit;
  }
  return std::to_string(duration.count()) + "ms";
}

// Most texts are names, which need no quotes. Left to itself yaml-cpp finds that out with a dozen
// patterns, which is most of the time that a file takes.
bool IsName(const std::string& text) {
  const auto is_alnum = [](unsigned char c) { return std::isalnum(c) != 0; };
  const auto is_safe = [&](unsigned char c) { return is_alnum(c) || c == '-' || c == '_'; };
  return !text.empty() && is_alnum(text[0]) && std::all_of(text.begin(), text.end(), is_safe) &&
         !YAML::IsNullString(text);
}

YAML::Emitter& Put(YAML::Emitter& out, const std::string& text) {
  return IsName(text) ? out.WriteIntegralType(text.c_str()) : out << text;
}

YAML::Emitter& Key(YAML::Emitter& out, const std::string& key) {
  return Put(out << YAML::Key, key) << YAML::Value;
}

// A map on one line.
class Line {
 public:
  explicit Line(YAML::Emitter& out) : out_(out) { out_ << YAML::Flow << YAML::BeginMap; }
  ~Line() { out_ << YAML::EndMap; }
  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;
  void Add(const std::string& key, const std::string& value) { Put(Key(out_, key), value); }
  void AddUnlessEmpty(const std::string& key, const std::string& value) {
    if (!value.empty()) Add(key, value);
  }

 private:
  YAML::Emitter& out_;
};

void Remark(YAML::Emitter& out, const std::string& text) {
  out << YAML::Newline << YAML::Comment(text) << YAML::Newline;
}

// What selectors and `stay` ask, where there is any.
void WriteLabels(const ClusterSpec& spec, YAML::Emitter& out) {
  if (!spec.labels.empty()) {
    Key(out, "labels") << YAML::Flow << YAML::BeginMap;
    for (const auto& [name, value] : spec.labels) {
      Key(out, name);
      if (!TakenFor(value).empty()) out << YAML::DoubleQuoted;
      out << value;
    }
    out << YAML::EndMap;
  }
  if (spec.external_files) Key(out, "files") << "external";
  if (!spec.hooks.empty()) {
    Key(out, "hooks") << YAML::Flow << YAML::BeginMap;
    if (!spec.hooks.around.empty()) Key(out, "around") << spec.hooks.around;
    if (!spec.hooks.verify.empty()) Key(out, "verify") << spec.hooks.verify;
    out << YAML::EndMap;
  }
  if (spec.stay.empty()) return;
  Key(out, "stay") << YAML::DoubleQuoted << spec.stay;
}

void WriteEndpoints(const ClusterSpec& spec, YAML::Emitter& out) {
  Key(out, "endpoints");
  const auto first =
      spec.endpoints.empty() ? std::nullopt : rollout::AgentEndpoint::Parse(spec.endpoints.front());
  if (!first) {
    out << YAML::Flow << spec.endpoints;
    return;
  }
  Line line(out);
  line.Add("via", "agents");
  line.Add("scheme", first->scheme);
  line.Add("port", std::to_string(first->port));
}

// Empty unless the member is reached through its agent on another port than the first member.
std::string OwnPort(const ClusterSpec& spec, size_t member) {
  if (member >= spec.endpoints.size()) return "";
  const auto first = rollout::AgentEndpoint::Parse(spec.endpoints.front());
  const auto own = rollout::AgentEndpoint::Parse(spec.endpoints[member]);
  return first && own && own->port != first->port ? std::to_string(own->port) : "";
}

void WriteAccess(const ClusterSpec& spec, YAML::Emitter& out) {
  const bool https = !spec.endpoints.empty() && rollout::IsTlsEndpoint(spec.endpoints.front());
  const rollout::TlsSpec& tls = spec.tls;
  if (tls != rollout::TlsSpec{}) {
    Key(out, "tls");
    Line line(out);
    if (tls.trust_agent) line.Add("trust", "agent");
    line.AddUnlessEmpty("ca", tls.ca);
    line.AddUnlessEmpty("server_name", tls.server_name);
    line.AddUnlessEmpty("client_certificate", tls.client_certificate);
    line.AddUnlessEmpty("client_key", tls.client_key);
  } else if (https) {
    Remark(out, "tls: {ca: /etc/drover/ca.pem}   if the system does not trust the nodes' CA");
    Remark(out, "  with the demo certificates, add server_name: node-0.example.com to tls");
  }
  if (!spec.auth.username.empty()) {
    Key(out, "auth");
    Line line(out);
    line.Add("username", spec.auth.username);
    line.Add("password_file", spec.auth.password_file);
  } else if (https) {
    Remark(out, "auth: {username: drover, password_file: /etc/drover/search.password}");
  }
}

void WriteSnapshot(const ClusterSpec& spec, YAML::Emitter& out) {
  const rollout::RepositorySpec& repository = spec.snapshot;
  if (repository == rollout::RepositorySpec{}) {
    Remark(out,
           "snapshot: {repository: backups, upgrade_folder: auto}   for the pre-upgrade snapshot");
    return;
  }
  Key(out, "snapshot");
  Line line(out);
  line.Add("repository", repository.repository);
  line.AddUnlessEmpty("type", repository.type);
  for (const auto& [key, value] : repository.settings) line.Add(key, value);
  if (repository.shared_folder) line.Add("upgrade_folder", "shared");
  if (repository.auto_folder) line.Add("upgrade_folder", "auto");
  if (repository.is_optional) line.Add("use", "optional");
}

void WriteService(const rollout::ServiceSpec& service, YAML::Emitter& out) {
  if (!service.image.empty()) Key(out, "image") << service.image;
  Key(out, "health");
  {
    Line line(out);
    line.AddUnlessEmpty("url", service.url);
    line.Add("steady", Spell(service.steady));
  }
  if (service.no_data) Key(out, "data") << "none";
}

void WriteMembers(const ClusterSpec& spec, YAML::Emitter& out) {
  Key(out, "members") << YAML::BeginSeq;
  for (size_t i = 0; i < spec.members.size(); ++i) {
    const rollout::MemberSpec& member = spec.members[i];
    Line line(out);
    line.Add("host", member.host);
    line.Add("project", member.project);
    line.Add("service", member.service);
    if (!spec.service) line.AddUnlessEmpty("node", member.node);
    line.AddUnlessEmpty("port", OwnPort(spec, i));
  }
  out << YAML::EndSeq;
  if (spec.companions.empty()) return;
  Remark(out, "Other services to upgrade after the cluster's last node.");
  Key(out, "companions") << YAML::BeginSeq;
  for (const rollout::CompanionSpec& companion : spec.companions) {
    Line line(out);
    line.Add("host", companion.host);
    line.Add("project", companion.project);
    line.Add("service", companion.service);
    line.Add("image", companion.image);
  }
  out << YAML::EndSeq;
}

void Rule(YAML::Emitter& out, const std::string& key, const std::string& value,
          const std::string& remark) {
  Put(Key(out, key), value) << YAML::Comment(remark);
}

void WriteRules(const rollout::Rules& rules, bool of_service, YAML::Emitter& out) {
  Key(out, "rules") << YAML::BeginMap;
  Rule(out, "max_unavailable", rollout::DescribeMost(rules),
       std::string("nodes down at a time: a number") + (of_service ? " or 25%" : ", 25%, or zone"));
  if (rules.min_copies > 1) {
    Rule(out, "min_copies", std::to_string(rules.min_copies),
         "started copies to keep of each shard");
  }
  Rule(out, "join_timeout", Spell(rules.join_timeout), "from container start until the node joins");
  if (!of_service) {
    Rule(out, "recover_stall", Spell(rules.recover_stall), "recovery without progress");
    Rule(out, "snapshot_stall", Spell(rules.snapshot_stall), "snapshot without progress");
  }
  Rule(out, "stop_timeout", Spell(rules.stop_timeout), "then the container is killed");
  Rule(out, "pull_timeout", Spell(rules.pull_timeout), "image pull on each host");
  if (rules.request_timeout != rollout::Rules().request_timeout) {
    Rule(out, "request_timeout", Spell(rules.request_timeout), "one REST request");
  }
  if (rules.connect_timeout != rollout::Rules().connect_timeout) {
    Rule(out, "connect_timeout", Spell(rules.connect_timeout), "connecting to an endpoint");
  }
  if (!of_service && rules.min_healthy_time != rollout::Rules().min_healthy_time) {
    Rule(out, "min_healthy_time", Spell(rules.min_healthy_time), "of the first upgraded data node");
  }
  Key(out, "pause_after") << YAML::Flow << rules.pause_after
                          << YAML::Comment("first, each, or node names");
  if (!of_service) {
    Rule(out, "recovery_concurrency", std::to_string(rules.recovery_concurrency),
         "shards a node recovers at once; 0: the cluster's own setting");
  }
  out << YAML::EndMap;
}

}  // namespace

std::string WriteClusterFile(const ClusterSpec& spec, const std::vector<std::string>& notes) {
  std::string text;
  for (const std::string& note : notes) {
    for (const std::string& line : SplitLines(note)) text += "# " + line + "\n";
  }
  YAML::Emitter out;
  out << YAML::BeginMap;
  if (spec.service) Key(out, "kind") << "service";
  Put(Key(out, "name"), spec.name);
  WriteLabels(spec, out);
  WriteWindows(spec.windows, out);
  if (!spec.service) WriteEndpoints(spec, out);
  WriteAccess(spec, out);
  if (spec.service) {
    WriteService(*spec.service, out);
  } else {
    WriteSnapshot(spec, out);
  }
  WriteMembers(spec, out);
  WriteRules(spec.rules, spec.service.has_value(), out);
  out << YAML::EndMap << YAML::Newline;
  return text + out.c_str();
}

}  // namespace drover::clusterfile
