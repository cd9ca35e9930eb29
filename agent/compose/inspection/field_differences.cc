#include "agent/compose/inspection/field_differences.h"
#include <fnmatch.h>
#include <re2/re2.h>
#include <algorithm>
#include <string>
#include "agent/compose/containers/settle.h"
#include "agent/compose/project/outcome.h"
#include "agent/docker/container_fields.h"
#include "common/base/secret_names.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

using FieldName = std::vector<std::string>;

// What may differ, as extended fnmatch patterns. docs/internals/containers.md has the same table.
constexpr const char* kExceptions[] = {
    // Compared separately, by image ID and by mounted directory.
    "Config.@(Image|Volumes.*)", "HostConfig.@(Binds|Mounts)",
    // Bookkeeping of Compose and Drover.
    "Config.Labels.@(com.docker.compose.*|drover.look|drover.image|drover.moved)",
    "Config.Env.affinity:container",
    // They describe the client that created the container.
    "Config.Attach*", "HostConfig.ConsoleSize",
    // The Engine assigns them at each start. Static addresses are in IPAMConfig.
    "Networks.*.@(NetworkID|EndpointID|*Gateway|IPAddress|IPPrefixLen|GlobalIPv6*|DNSNames)",
    "@(Config|Networks.*).MacAddress",
    // The Engine derives them from other fields and from its own version.
    "HostConfig.@(MaskedPaths|ReadonlyPaths|Links)"};

// Podman adds these when it starts a container, and the stand-in never starts.
constexpr char kAddedByPodman[] =
    "@(Config.Env.@(HOME|HOSTNAME)|HostConfig.Annotations.@(io.container.manager|"
    "org.opencontainers.image.stopSignal|org.systemd.property.*))";

// Only for display: the values of these fields hold no secret, and this line sets them. % is the
// value, # the last part of the field's name.
constexpr std::pair<const char*, const char*> kComposeLines[] = {
    {"Name", "container_name: %"},
    {"Config.Hostname", "hostname: %"},
    {"Config.User", "user: \"%\""},
    {"HostConfig.RestartPolicy.Name", "restart: %"},
    {"HostConfig.Memory", "mem_limit: %"},
    {"HostConfig.MemorySwap", "memswap_limit: %"},
    {"HostConfig.MemoryReservation", "mem_reservation: %"},
    {"HostConfig.CpuShares", "cpu_shares: %"},
    {"HostConfig.CpusetCpus", "cpuset: \"%\""},
    {"HostConfig.PidsLimit", "pids_limit: %"},
    {"HostConfig.CapAdd", "cap_add: %"},
    {"HostConfig.ExtraHosts", "extra_hosts: %"},
    {"HostConfig.Ulimits.*", "ulimits: {#: %}"},
    {"HostConfig.PortBindings.*", "ports: [\"#\"]"},
    {"Networks.*.Aliases.*", "aliases: [#] under that network"},
    {"Networks.*.IPv4Address", "ipv4_address: % under that network"}};

bool FieldMatches(const char* pattern, const FieldName& name) {
  return fnmatch(pattern, drover::Joined(name, ".").c_str(), FNM_EXTMATCH) == 0;
}

// Without exceptions, and without defaults that only some versions spell out.
ContainerFields Comparable(ContainerFields fields, const std::string& id) {
  const std::string short_id = id.substr(0, 12), hostname = fields[{"Config", "Hostname"}];
  const std::string own = fields[{"Name"}] = NameBefore(fields[{"Name"}]);
  std::erase_if(fields, [&](const auto& field) {
    const FieldName& name = field.first;
    const std::string& value = field.second;
    if (FieldMatches("Networks.*.Aliases.*", name))
      return name.back() == short_id || name.back() == hostname || NameBefore(name.back()) == own;
    if (FieldMatches("Config.Hostname", name)) return value == short_id;
    if (FieldMatches("HostConfig.RestartPolicy.Name", name)) return value == "no";
    if (FieldMatches("HostConfig.NetworkMode", name)) return !value.starts_with("container:");
    return std::ranges::any_of(kExceptions,
                               [&](const char* pattern) { return FieldMatches(pattern, name); });
  });
  // One key of the Compose file sets all these.
  std::string health_check;
  std::erase_if(fields, [&health_check](const auto& field) {
    if (!FieldMatches("Config.Healthcheck.*", field.first)) return false;
    health_check += drover::Joined(field.first, ".") + "=" + field.second + "\n";
    return true;
  });
  if (!health_check.empty()) fields[{"healthcheck"}] = health_check;
  return fields;
}

// Empty if there is none.
std::string ComposeLine(const FieldName& name, const std::string& value) {
  if (name.size() == 2 && name[0] == "Networks") {
    if (name[1] == "host" || name[1] == "bridge" || name[1] == "none")
      return "network_mode: " + name[1];
    return "networks: [" + name[1] +
           "] in addition to its other networks (default, if it lists none), and at the top level: "
           "networks: {" +
           name[1] + ": {external: true}}";
  }
  std::string line;
  for (const auto& [pattern, form] : kComposeLines) {
    if (!FieldMatches(pattern, name)) continue;
    for (const char c : std::string(form))
      line += c == '%' ? value : c == '#' ? name.back() : std::string(1, c);
  }
  return line;
}

// The part of "NAME=value" that is certain to be no secret; may be empty.
std::string ShowableVariable(const std::string& name, const std::string& entry) {
  static const RE2 heap(R"((?:^|\s)(-Xm[sx]\d+[kKmMgG]?)\b)");
  static const RE2 plain(R"(true|false|\d{1,6}(\.\d+)?(%|[kmgt]?b|ms|[smhd])?)");
  const std::string value = entry.substr(entry.find('=') + 1);
  static const RE2 of_topology(
      R"(discovery\.(seed_hosts|type)|node\.(roles|name)|cluster\.(name|initial_\w+_nodes)|(network|http|transport)\.\w*host|path\.(data|repo))");
  if (NamesSecret(name)) return "";
  if (RE2::FullMatch(name, of_topology)) return ShowableLine(value);
  if (!name.ends_with("JAVA_OPTS"))
    return name.find('.') != std::string::npos && RE2::FullMatch(value, plain) ? value : "";
  std::vector<std::string> sizes;
  re2::StringPiece rest(value);
  for (std::string size; RE2::FindAndConsume(&rest, heap, &size);) sizes.push_back(size);
  const std::string text = drover::Joined(sizes, " ");
  return text.empty() || text == value ? text : text + " and other options";
}

v1::Difference DescribeField(const FieldName& name, const std::string& now,
                             const std::string& next) {
  const bool variable = FieldMatches("Config.Env.*", name);
  const std::string line = ComposeLine(name, now);
  const auto shown = [&](const std::string& value, const char* hidden) {
    if (const std::string known = variable ? ShowableVariable(name.back(), value) : "";
        !known.empty())
      return ValidUtf8(known);
    const bool number =
        name.size() == 2 && value.find_first_not_of("-0123456789") == std::string::npos;
    return ValidUtf8(value.empty() || number || !line.empty() ? value : hidden);
  };
  v1::Difference difference;
  difference.set_kind(variable ? v1::DIFFERENCE_KIND_VARIABLE : v1::DIFFERENCE_KIND_SETTING);
  difference.set_name(ValidUtf8(variable ? name.back() : drover::Joined(name, ".")));
  difference.set_now(shown(now, "set"));
  difference.set_next(shown(next, now.empty() ? "set" : "another value"));
  if (!now.empty()) difference.set_fix(ValidUtf8(line));
  // Clients could no longer reach it, or it would stay down after a reboot.
  difference.set_loss(next.empty() && !line.empty() &&
                      FieldMatches("@(Networks.*|HostConfig.RestartPolicy.Name)", name));
  return difference;
}

}  // namespace

std::vector<v1::Difference> FieldDifferences(const ContainerDetail& running,
                                             const ContainerPreview& next) {
  ContainerFields before = running.fields;
  before[{"Name"}] = running.name;
  before = Comparable(std::move(before), running.id);
  ContainerFields after = Comparable(next.fields, next.stand_in), all = after;
  all.insert(before.begin(), before.end());
  const bool podman = before.contains({"HostConfig", "Annotations", "io.container.manager"});
  std::vector<v1::Difference> result;
  for (const auto& [name, value] : all) {
    if (before[name] == after[name]) continue;
    if (podman && after[name].empty() && FieldMatches(kAddedByPodman, name)) continue;
    if (name.size() > 2 && name[0] == "Networks") {
      const FieldName network = {name[0], name[1]};
      if (before[network] != after[network]) continue;  // reported as a whole
    }
    result.push_back(DescribeField(name, before[name], after[name]));
    if (!FieldMatches("HostConfig.PortBindings.*", name) || !after[name].empty()) continue;
    for (const ContainerPort& port : running.ports) {
      if (HasFixedPort({{name, value}}, port) && !HasFixedPort(next.fields, port))
        result.back().set_loss(true);
    }
  }
  return result;
}

}  // namespace drover::agent
