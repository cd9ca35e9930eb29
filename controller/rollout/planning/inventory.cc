#include "controller/rollout/planning/inventory.h"
#include <algorithm>
#include <set>
#include <tuple>
#include "common/base/secret_names.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {
namespace {

constexpr char kClosedState[] = "closed";

InventorySection ListIndices(const ClusterObservation& cluster) {
  InventorySection section;
  for (const IndexView& index : cluster.indices) {
    section.objects[IndexObject(index.name)] = index.open ? "" : kClosedState;
  }
  return section;
}

InventorySection ListSettings(const ClusterObservation& cluster) {
  InventorySection section;
  for (const auto& [name, value] : cluster.persistent_settings) {
    section.objects[SettingObject(name)] = Checksum(value);
  }
  for (const auto& [name, value] : cluster.transient_settings) {
    section.objects["transient " + SettingObject(name)] = Checksum(value);
  }
  return section;
}

std::string WhyWritesAreRefused(const std::string& name, const ClusterObservation& cluster) {
  if (name.empty()) {
    return "it has no write index. If a job has failed to move it to a new index, run that job "
           "again; otherwise set is_write_index with POST _aliases";
  }
  const auto index = std::ranges::find(cluster.indices, name, &IndexView::name);
  if (index == cluster.indices.end()) return "";  // it has just rolled over
  if (!index->open)
    return "its write index " + name + " is closed. To open it: POST " + name + "/_open";
  for (const std::string block : {"index.blocks.write", "index.blocks.read_only"}) {
    const auto value = index->settings.find(block);
    if (value != index->settings.end() && value->second == "true")
      return "its write index " + name + " has " + block + ". Remove that block, or roll it over";
  }
  return "";
}

InventorySection ListRefusedWrites(const World& world) {
  InventorySection section = world.contents.write_indexes;
  for (auto& [name, state] : section.objects) state = WhyWritesAreRefused(state, world.cluster);
  return section;
}

// The state of a plugin is the number of nodes that lack it: names and IDs of nodes can change.
InventorySection ListPlugins(const ClusterObservation& cluster) {
  std::map<std::string, size_t> nodes_with;
  for (const NodeView& node : cluster.nodes) {
    if (!node.plugins) return {{}, "node " + node.name + " did not list them"};
    for (const auto& [name, version] : *node.plugins) ++nodes_with[name];
  }
  InventorySection section;
  for (const auto& [name, nodes] : nodes_with) {
    section.objects["plugin " + name] = std::to_string(cluster.nodes.size() - nodes);
  }
  return section;
}

void ListRepositories(const ClusterContents& contents, Inventory* inventory) {
  InventorySection& section = inventory->sections[kRepositorySection];
  section.error = contents.repositories_error;
  for (const RepositoryView& one : contents.repositories) {
    inventory->repositories.push_back({one.name, one.type, WithoutSecrets(one.settings)});
    std::string definition = one.type;
    for (const auto& [key, value] : inventory->repositories.back().settings) {
      definition.append("\n").append(key).append("=").append(value);
    }
    section.objects[RepositoryObject(one.name)] = Checksum(definition);
  }
}

std::string ServiceObject(const std::string& host, const std::string& project,
                          const std::string& service) {
  return "running service " + host + "/" + project + "/" + service;
}

// The running services of the nodes' projects, other than those that the rollout recreates.
void ListServices(const ClusterSpec& spec, const World& world, Inventory* inventory) {
  std::set<std::tuple<std::string, std::string, std::string>> recreated;
  for (const MemberSpec& one : spec.members) recreated.emplace(one.host, one.project, one.service);
  for (const MemberSpec& member : spec.members) {
    InventorySection& section = inventory->sections[kServiceSections + member.host];
    const HostView* host = world.Host(member.host);
    if (host == nullptr || !host->connected || !host->engine_error.empty()) {
      section.error = "its agent or Docker Engine does not answer";
      continue;
    }
    const ProjectView* project = host->Project(member.project);
    if (project == nullptr) continue;
    for (const ServiceView& service : project->services) {
      if (!service.container || service.container->state != "running") continue;
      if (recreated.contains({member.host, member.project, service.name})) continue;
      section.objects[ServiceObject(member.host, member.project, service.name)] = "";
    }
  }
}

// A password or a signed query in a URL.
bool IsUrlWithSecret(const std::string& value) {
  const size_t scheme = value.find("://");
  return scheme != std::string::npos && value.find_first_of("@?", scheme) != std::string::npos;
}

}  // namespace

std::string IndexObject(const std::string& name) { return "index " + name; }
std::string RepositoryObject(const std::string& name) { return "repository " + name; }
std::string SettingObject(const std::string& name) { return "setting " + name; }

bool IsSettingOfPlugin(const std::string& name) {
  return name.ends_with(".index_state_management.metadata_migration.status") ||
         name.ends_with(".index_state_management.template_migration.control") ||
         name.ends_with("knn.circuit_breaker.triggered");
}

// FNV-1a. Stored inventories depend on it.
std::string Checksum(const std::string& text) {
  uint32_t hash = 2166136261U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  std::string digits;
  for (; digits.size() < 8; hash /= 16) digits += "0123456789abcdef"[hash % 16];
  return digits;
}

std::map<std::string, std::string> WithoutSecrets(std::map<std::string, std::string> settings) {
  for (auto& [key, value] : settings) {
    if (NamesSecret(key) || IsUrlWithSecret(value)) value = kOmittedSecret;
  }
  return settings;
}

bool LacksSecret(const RepositorySpec& repository) {
  return std::any_of(repository.settings.begin(), repository.settings.end(),
                     [](const auto& setting) { return setting.second == kOmittedSecret; });
}

Inventory TakeInventory(const ClusterSpec& spec, const World& world) {
  Inventory inventory;
  inventory.at = world.at;
  inventory.documents = world.contents.documents;
  inventory.marks = world.contents.marks;
  for (const IndexView& index : world.cluster.indices) {
    if (index.created_at && inventory.documents.contains(index.name))
      inventory.created[index.name] = static_cast<uint64_t>(ToUnixMillis(*index.created_at));
  }
  inventory.sections = {{kIndexSection, ListIndices(world.cluster)},
                        {kMetadataSection, world.contents.metadata},
                        {kPluginSection, ListPlugins(world.cluster)},
                        {kSettingSection, ListSettings(world.cluster)},
                        {kWriteSection, ListRefusedWrites(world)}};
  ListRepositories(world.contents, &inventory);
  for (const auto& [kind, objects] : world.contents.objects) {
    if (!objects) continue;
    auto& listed = inventory.sections[kObjectSection].objects;
    listed[kind + "/"];
    for (const auto& [id, revision] : *objects) listed[kind + "/" + id] = std::to_string(revision);
  }
  if (!world.cluster_error.empty()) {
    for (auto& [name, section] : inventory.sections) section = {{}, "the cluster did not answer"};
  }
  ListServices(spec, world, &inventory);
  return inventory;
}

bool ListsRunningService(const Inventory& inventory, const std::string& host,
                         const std::string& project, const std::string& service) {
  const auto section = inventory.sections.find(kServiceSections + host);
  return section != inventory.sections.end() &&
         section->second.objects.contains(ServiceObject(host, project, service));
}

std::vector<std::string> ClosedIndices(const Inventory& inventory) {
  std::vector<std::string> names;
  const auto section = inventory.sections.find(kIndexSection);
  if (section == inventory.sections.end()) return names;
  for (const auto& [object, state] : section->second.objects) {
    if (state == kClosedState) names.push_back(object.substr(IndexObject("").size()));
  }
  return names;
}

SectionChanges CompareSection(const std::string& section, const Inventory& before,
                              const Inventory& now) {
  SectionChanges changes;
  const auto was = before.sections.find(section);
  const auto is = now.sections.find(section);
  if (was == before.sections.end() || is == now.sections.end()) {
    changes.error = "no inventory was recorded";
  } else {
    changes.error =
        was->second.error.empty() ? is->second.error : "at the start, " + was->second.error;
  }
  if (!changes.error.empty()) return changes;
  for (const auto& [object, state] : was->second.objects) {
    const auto found = is->second.objects.find(object);
    if (found == is->second.objects.end()) {
      changes.missing.push_back(object);
    } else if (found->second != state) {
      changes.changed.push_back(object);
    }
  }
  for (const auto& [object, state] : is->second.objects) {
    if (!was->second.objects.contains(object)) changes.added.push_back(object);
  }
  for (auto* objects : {&changes.missing, &changes.changed, &changes.added})
    std::erase_if(*objects, IsSettingOfPlugin);
  return changes;
}

std::vector<std::string> NewerObjects(const Inventory& before, const Inventory& now) {
  std::vector<std::string> newer;
  for (const char* section : {kIndexSection, kMetadataSection, kSettingSection}) {
    const SectionChanges changes = CompareSection(section, before, now);
    newer.insert(newer.end(), changes.added.begin(), changes.added.end());
    newer.insert(newer.end(), changes.changed.begin(), changes.changed.end());
  }
  return newer;
}

void TakeRepositories(const Inventory& newer, Inventory* older) {
  const auto section = newer.sections.find(kRepositorySection);
  if (section == newer.sections.end() || !section->second.error.empty()) return;
  older->sections[kRepositorySection] = section->second;
  older->repositories = newer.repositories;
}

}  // namespace drover::rollout
