#include "agent/compose/containers/closing.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include "agent/compose/containers/container_variable.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/project/project_catalog.h"
#include "agent/docker/create_request.h"
#include "common/base/closed_subject.h"
#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "common/crypto/key_store.h"

namespace drover::agent {
namespace {

using NodeSettings = std::map<std::string, std::string>;

constexpr char kSettingsName[] = "/opensearch.yml";
// Java's security manager lets a node read that directory, and nobody mounts it.
constexpr char kKeyStoreName[] = "/lib/drover-closed.p12";
constexpr char kClosedKeyName[] = "/key.pem";
constexpr char kSecurityPrefix[] = "plugins.security.";

// The same for each start of a service, and below the ports that the kernel chooses from.
uint16_t ClosedPortOf(const std::string& project, const std::string& service) {
  constexpr uint16_t kFirst = 20'000, kCount = 10'000;
  const std::string digits = crypto::Sha256Hex(project + "/" + service).substr(0, 7);
  return static_cast<uint16_t>(kFirst + (std::stoul(digits, nullptr, 16) % kCount));
}

std::set<std::string> SettingsFilesOf(const ContainerDetail& container) {
  std::set<std::string> paths;
  for (const char* directory : {"/usr/share/opensearch/config", "/usr/share/wazuh-indexer/config",
                                "/usr/share/wazuh-indexer"})
    paths.insert(std::string(directory) + kSettingsName);
  if (const std::string set = ContainerVariable(container, "OPENSEARCH_PATH_CONF"); !set.empty())
    paths.insert(CleanPath(set + kSettingsName));
  for (const ContainerMount& mount : container.mounts) {
    if (mount.destination.ends_with(kSettingsName)) paths.insert(mount.destination);
  }
  return paths;
}

// No value if there is no valid file. The controller sees whether the node is closed without it.
std::optional<InlineFile> ClosedSettings(Engine* engine, const std::string& container,
                                         const std::string& path, NodeSettings settings) {
  StatusOr<InlineFile> file = engine->ReadContainerFile(container, path);
  if (!file.ok()) return std::nullopt;
  // The demo installer leaves a file with any such setting alone.
  const auto is_of_security = [](const auto& one) {
    return one.first.starts_with(kSecurityPrefix);
  };
  if (std::ranges::none_of(ReadSettings(file->content), is_of_security))
    std::erase_if(settings, is_of_security);
  v1::StartRehearsal order;
  order.add_inherited_environment("*");
  order.mutable_settings()->mutable_values()->insert(settings.begin(), settings.end());
  std::optional<std::string> content = WithSettings(file->content, order);
  if (!content) return std::nullopt;
  file->content = *std::move(content);
  return *std::move(file);
}

// The variables, and what the previous container has in its files.
NodeSettings SettingsOfOwner(Engine* engine, const ClosingOrder& order) {
  NodeSettings settings = order.environment;
  std::erase_if(settings, [](const auto& one) { return one.second.empty(); });
  if (!order.before) return settings;
  for (const std::string& path : SettingsFilesOf(*order.before)) {
    if (const auto file = engine->ReadContainerFile(order.before->id, path); file.ok())
      settings.merge(ReadSettings(file->content));
  }
  return settings;
}

// By the name of each of them that the image has: its home. A node refuses the settings of others.
StatusOr<NodeSettings> FindPlugins(Engine* engine, const std::string& image) {
  std::vector<std::string> paths;
  for (const std::string home : {"/usr/share/opensearch", "/usr/share/wazuh-indexer"}) {
    for (const char* plugin : {"opensearch-job-scheduler", "opensearch-security"})
      paths.push_back(home + "/plugins/" + plugin);
  }
  DROVER_ASSIGN_OR_RETURN(
      paths, engine->FindInImage(image, paths,
                                 {std::chrono::steady_clock::now() + std::chrono::minutes(1)}));
  NodeSettings homes;
  for (const std::filesystem::path path : paths)
    homes[path.filename()] = path.parent_path().parent_path();
  return homes;
}

// The node trusts only the certificate in `store`, and takes it for its admin's.
NodeSettings SettingsOfCertificate(const std::string& store, NodeSettings own) {
  const std::string http = std::string(kSecurityPrefix) + "ssl.http.";
  NodeSettings settings = {
      {"plugins.security.authcz.admin_dn", std::string("CN=") + kClosedSubject},
      // The audit log has the clients' requests already.
      {"plugins.security.audit.type", "noop"},
      {http + "enabled", "true"},
      {http + "clientauth_mode", "REQUIRE"},
      {http + "crl.validate", "false"},
      {http + "truststore_filepath", store},
      {http + "truststore_type", "PKCS12"},
      {http + "truststore_alias", crypto::kAuthorityAlias}};
  // The plugin demands all three if it has one, and reads none beside a key store.
  for (const char* name : {"pemcert_filepath", "pemkey_filepath", "pemtrustedcas_filepath"})
    settings[http + name] = store;
  // The owner's stays, because its password may be a secure setting, which nothing overrides.
  if (const std::string& path = own[http + "keystore_filepath"]; !path.empty() && path != store)
    return settings;
  settings.insert({{http + "keystore_filepath", store},
                   {http + "keystore_type", "PKCS12"},
                   {http + "keystore_alias", crypto::kKeyAlias},
                   {http + "enabled_protocols", "TLSv1.2"},
                   {http + "enabled_ciphers", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}});
  return settings;
}

Status AddCertificate(const std::string& store, const ClosingOrder& order, Closing* closing) {
  constexpr char kDefaultPassword[] = "changeit";  // the plugin's; the directory protects the key
  DROVER_ASSIGN_OR_RETURN(
      const crypto::KeyStore made,
      crypto::MakeKeyStore(kClosedSubject, kDefaultPassword, SystemClock().Now()));
  DROVER_RETURN_IF_ERROR(closing->files.AddMount({.content = made.pkcs12}, store, order.directory));
  closing->has_certificate = true;
  return WriteFileAtomically(order.directory + kClosedKeyName, made.pem, 0600);
}

}  // namespace

StatusOr<Closing> PrepareClosing(Engine* engine, const ClosingOrder& order) {
  DROVER_ASSIGN_OR_RETURN(const NodeSettings plugins, FindPlugins(engine, order.image));
  NodeSettings own = SettingsOfOwner(engine, order);
  Closing closing{.port = ClosedPortOf(order.project, order.service)};
  // Such a node refuses them, and forms its cluster anyway.
  if (own["discovery.type"] != "single-node") closing.settings = order.bootstrap;
  closing.settings[kHttpPortSetting] = std::to_string(closing.port);
  if (order.without_jobs && plugins.contains("opensearch-job-scheduler"))
    closing.settings[kJobPageSetting] = "0";
  const auto is_set = [&own](const char* name) { return own[name] == "true"; };
  if (const auto home = plugins.find("opensearch-security");
      home != plugins.end() && !is_set("DISABLE_SECURITY_PLUGIN") &&
      !is_set("plugins.security.disabled") && !is_set("plugins.security.ssl_only")) {
    closing.settings.merge(SettingsOfCertificate(home->second + kKeyStoreName, own));
    DROVER_RETURN_IF_ERROR(AddCertificate(home->second + kKeyStoreName, order, &closing));
  }
  if (!order.before) return closing;
  for (const std::string& path : SettingsFilesOf(*order.before)) {
    if (MountAt(order.before->mounts, path) == nullptr) continue;
    if (const auto file = ClosedSettings(engine, order.before->id, path, closing.settings))
      DROVER_RETURN_IF_ERROR(closing.files.AddMount(*file, path, order.directory));
  }
  return closing;
}

void CloseOwnSettings(Engine* engine, const std::string& id, const Closing& closing) {
  const StatusOr<ContainerDetail> container = engine->InspectContainer(id);
  if (!container.ok()) return;
  for (const std::string& path : SettingsFilesOf(*container)) {
    if (MountAt(container->mounts, path) != nullptr) continue;
    if (const auto file = ClosedSettings(engine, id, path, closing.settings))
      engine->WriteContainerFile(id, *file).IgnoreError();
  }
}

std::string ClosedDirectory(const std::string& state_dir, const std::string& project,
                            const std::string& service) {
  return state_dir + "/closed/" + project + "." + service;
}

std::string ReadClosedKey(const std::string& directory) {
  return ReadFile(directory + kClosedKeyName).value_or("");
}

void RemoveUnusedClosings(Engine* engine, const std::string& state_dir) {
  std::error_code ignored;
  std::set<std::string> unused;
  for (const auto& one : std::filesystem::directory_iterator(state_dir + "/closed", ignored))
    unused.insert(one.path());
  if (unused.empty()) return;
  const StatusOr<std::vector<ContainerSummary>> closed = engine->ListContainers({kClosedLabel});
  if (!closed.ok()) return;
  for (const ContainerSummary& one : *closed) {
    unused.erase(ClosedDirectory(state_dir, Label(one.labels, kProjectLabel),
                                 Label(one.labels, kServiceLabel)));
  }
  for (const std::string& directory : unused) std::filesystem::remove_all(directory, ignored);
}

void DropDifferencesOfClosing(const ContainerDetail& container, v1::Service* service) {
  if (container.closed_port == 0) return;
  auto& all = *service->mutable_differences();
  const auto is_explained = [](const v1::Difference& one) {
    return one.kind() == v1::DIFFERENCE_KIND_MOUNT
               ? one.name().ends_with(kSettingsName) || one.name().ends_with(kKeyStoreName)
               : one.kind() != v1::DIFFERENCE_KIND_IMAGE;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_explained), all.end());
}

}  // namespace drover::agent
