#include "agent/compose/inspection/node_facts.h"

#include <sys/stat.h>
#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/path_faults.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/inspection/taken_ports.h"
#include "agent/compose/inspection/unused_volumes.h"
#include "agent/compose/project/outcome.h"
#include "agent/compose/project/service_settings.h"
#include "agent/compose/trial/trial_memory.h"
#include "agent/docker/create_request.h"
#include "agent/docker/listening_ports.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/files.h"
#include "common/base/words.h"
#include "common/crypto/crypto.h"
#include "common/health/node_log.h"
#include "common/rpc/proto_time.h"

namespace drover::agent {
namespace {

constexpr char kNodeHome[] = "/usr/share/opensearch";
// A restart loop has logged another boot since its last error.
constexpr size_t kNodeLogLines = 200;

// The environment has its resolved values, and overrides a mounted opensearch.yml.
WrittenSettings NodeSettings(const NodeService& node) {
  WrittenSettings settings = SettingsOfService(node.files, node.name);
  for (const ContainerMount& mount : node.config.mounts) {
    if (mount.type != "bind") continue;
    const auto source_of = [&mount](const std::string& name) {
      return mount.destination.ends_with(name)        ? mount.source
             : mount.destination.ends_with("/config") ? mount.source + name
                                                      : "";
    };
    settings.merge(SettingsOfYamlFile(source_of("/opensearch.yml")));
    if (const std::string path = source_of("/jvm.options"); IsFile(path))
      settings["jvm.options"].location = path;
  }
  for (const auto& [name, value] : node.config.environment) settings[name].value = value;
  return settings;
}

// A vendor's image may set another default. A trial start verifies the choice.
std::string FindDataPath(Engine* engine, const ContainerDetail& container, const std::string& set) {
  std::string expected = CleanPath(std::filesystem::path(kNodeHome) / (set.empty() ? "data" : set));
  if (!set.empty() || MountAt(container.mounts, expected) != nullptr) return expected;
  for (const ContainerMount& mount : container.mounts) {
    const auto folder = FolderAt(engine, container, mount.destination, /*to_change=*/true);
    if (folder.ok() && HasNodeData(*folder)) return mount.destination;
  }
  return expected;
}

void AddStoredData(const std::string& directory, v1::NodeFacts* facts) {
  facts->set_directory(ValidUtf8(directory));
  const NodeMetadata metadata = ReadNodeMetadata(directory);
  facts->set_has_data(metadata.has_data);
  if (metadata.node) {
    facts->set_node_id(ValidUtf8(metadata.node->name));
    facts->set_version(metadata.node->version);
  }
  for (const auto& [name, created] : metadata.indexes)
    (*facts->mutable_indexes())[ValidUtf8(name)] = created;
  facts->set_unknown_indexes(metadata.unknown_indexes);
  struct stat info {};
  if (::stat(directory.c_str(), &info) == 0) facts->set_owner(info.st_uid);
  if (const auto bytes = UsableBytes(directory)) facts->set_free_bytes(*bytes);
}

Status AddDataDirectory(Engine* engine, const NodeService& node, const std::string& setting,
                        v1::NodeFacts* facts) {
  if (setting.find(',') != std::string::npos)
    return FailedPrecondition("path.data names several directories, and Drover backs up only one");
  const ContainerDetail container =
      node.container.value_or(ConfiguredContainer(node.name, node.config));
  google::protobuf::RepeatedPtrField<std::string> paths;
  const std::string& path = *paths.Add() = FindDataPath(engine, container, setting);
  facts->set_data_path(ValidUtf8(path));
  DROVER_ASSIGN_OR_RETURN(const auto directory,
                          FolderAt(engine, container, path, /*to_change=*/true));
  const ContainerMount& mount = *MountAt(container.mounts, path);
  facts->set_mount(
      ValidUtf8((mount.type == "volume" ? mount.name : mount.source) + ":" + mount.destination));
  AddStoredData(directory, facts);
  return KeepsPlaces(node.name, container.mounts, NextMounts(container, node.config), paths);
}

std::string UserOfNode(Engine* engine, const NodeService& node) {
  if (!node.config.user.empty()) return node.config.user;
  return engine->InspectImage(node.config.image).value_or(ImageDetail()).user;
}

void AddLastExit(Engine* engine, const ContainerDetail& container, v1::NodeFacts* facts) {
  const LastExit last = ReadLastExit(engine, container);
  if (last.code) facts->set_exit_code(*last.code);
  facts->set_oom_killed(last.oom_killed);
}

// A copy may keep the time of modification, but not this one.
bool HasChangedSince(const std::string& path, Time since) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0 &&
         FromUnixMillis(info.st_ctim.tv_sec * 1000 + info.st_ctim.tv_nsec / 1'000'000) > since;
}

void AddLog(Engine* engine, const ContainerDetail& container, v1::NodeFacts* facts) {
  if (!container.error.empty()) return facts->add_log(ShowableLine(container.error));
  for (const std::string& line : ReadMessages(engine, container, kNodeLogLines))
    facts->add_log(line);
}

}  // namespace

std::string DataPathOf(Engine* engine, const NodeService& node) {
  return FindDataPath(engine, *node.container, NodeSettings(node)["path.data"].value);
}

v1::NodeFacts ReadNodeFacts(Engine* engine, const std::string& proc, const NodeService& node) {
  v1::NodeFacts facts;
  WrittenSettings settings = NodeSettings(node);
  for (const auto& [name, setting] : settings) {
    if (!setting.location.empty())
      (*facts.mutable_locations())[ValidUtf8(name)] = ValidUtf8(setting.location);
  }
  facts.set_unreadable(
      ValidUtf8(Message(AddDataDirectory(engine, node, settings["path.data"].value, &facts))));
  AddUnusedVolumes(engine, &facts);
  facts.set_env_file(ValidUtf8(node.files.env_file));
  facts.set_password_variable(AdminPasswordVariable(node.files, node.name));
  facts.set_heap_bytes(HeapIn(settings["OPENSEARCH_JAVA_OPTS"].value));
  facts.set_user(ValidUtf8(UserOfNode(engine, node)));
  // Any other container may have the ports itself.
  if (!node.container || node.container->state == "exited" || node.container->state == "created") {
    const std::map<uint32_t, std::string> taken = FindTakenPorts(engine, node.config.ports);
    facts.mutable_taken_ports()->insert(taken.begin(), taken.end());
  }
  if (!node.container) return facts;
  facts.set_memory_limit_bytes(static_cast<uint64_t>(node.container->memory_bytes));
  ContainerDetail container = *node.container;
  facts.set_moved(container.labels.contains(kMovedLabel) && container.state == "created" &&
                  container.error.empty());
  if (const auto ports = ListeningPorts(proc, container); ports.ok()) {
    const auto set = std::strtoul(settings["http.port"].value.c_str(), nullptr, 10);
    facts.set_listens(std::ranges::any_of(*ports, [set](uint32_t port) {
      return set == 0 ? port >= 9200 && port < 9300 : port == set;
    }));
  } else {
    // In a restart loop, the process may have ended since the container was read.
    container = engine->InspectContainer(container.id).value_or(container);
    if (container.state != "running" || container.pid != node.container->pid)
      facts.set_listens(false);
  }
  if (!facts.listens()) AddLastExit(engine, container, &facts);
  AddLog(engine, container, &facts);
  return facts;
}

void AddFaultsOfErrors(Engine* engine, const v1::InspectProject& query, const NodeService& node,
                       v1::Service* service) {
  const auto add = [&](const std::string& errors, const std::string& own_directory) {
    if (errors.empty()) return;
    const auto mounts = NextMounts(node.container.value_or(ContainerDetail()), node.config);
    AddPathFaults(engine, {mounts, UserOfNode(engine, node), {own_directory}}, errors,
                  service->mutable_path_faults());
  };
  const v1::NodeFacts& facts = service->node();
  add(Joined(health::ErrorLines({facts.log().begin(), facts.log().end()}), "\n"),
      facts.data_path());
  for (const v1::PathError& error : query.path_errors()) {
    if (error.service() == node.name) add(error.text(), error.own_directory());
  }
}

void AddNextCertificates(Engine* engine, const NodeService& node, v1::Comparison* comparison) {
  constexpr size_t kLargestCertificate = size_t{1} << 20;
  const ContainerDetail next = ConfiguredContainer(node.name, node.config);
  std::filesystem::path directory = std::filesystem::path(kNodeHome) / "config";
  for (const ContainerMount& mount : next.mounts) {
    const std::filesystem::path path = mount.destination;
    if (path.filename() == "opensearch.yml") directory = path.parent_path();
  }
  WrittenSettings settings = NodeSettings(node);
  for (const std::string layer : {"http", "transport"}) {
    const auto file_of = [&](const char* setting) -> StatusOr<std::string> {
      const std::string& name = settings["plugins.security.ssl." + layer + setting].value;
      const auto file = FolderAt(engine, next, CleanPath(directory / name), /*to_change=*/false);
      return name.empty() || !file.ok() || !IsFile(*file) ? NotFound(name) : file;
    };
    const StatusOr<std::string> path = file_of(".pemcert_filepath");
    if (!path.ok()) continue;
    const std::string pem = ReadFile(*path, kLargestCertificate).value_or("");
    const auto read = crypto::ReadCertificate(pem);
    if (!read.ok()) continue;
    v1::CertificateFile& certificate = *comparison->add_certificates();
    certificate.set_layer(layer);
    certificate.set_host_path(ValidUtf8(*path));
    *certificate.mutable_expires_at() = ToTimestamp(read->not_after);
    const Time started = node.container->started_at;
    const StatusOr<std::string> trusted = file_of(".pemtrustedcas_filepath");
    if (!HasChangedSince(*path, started) || !trusted.ok()) continue;
    certificate.set_is_replaced(true);
    const auto authority =
        crypto::FindAuthority(pem, ReadFile(*trusted, kLargestCertificate).value_or(""));
    const bool has_new_trust = HasChangedSince(*trusted, started);
    certificate.set_is_untrusted(!authority.ok() ||
                                 (has_new_trust && authority->not_before > started));
    if (has_new_trust) certificate.set_issuer(ValidUtf8(read->issuer_common_name));
  }
}

}  // namespace drover::agent
