#include "controller/rollout/checks/config_mounts.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/versions/releases.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

constexpr size_t kMostMovedMounts = 20;

// Relative to the home directory; nothing unless the image is a known release of Wazuh's indexer.
// Source: wazuh-docker, build-docker-images/wazuh-indexer/config/entrypoint.sh.
std::optional<std::string> WazuhConfigDirectory(const std::string& image) {
  const std::optional<VersionTag> tag = ParseVersionTag(image);
  if (!tag || tag->version.major < 4 || !ParseImage(image).repository.ends_with("wazuh-indexer"))
    return std::nullopt;
  return tag->version >= Version{4, 4, 0} && tag->version < Version{4, 14, 0} ? "/" : "/config/";
}

// The home directory also has the program, and may have data, logs and snapshots.
bool IsConfigEntry(const std::string& path) {
  const std::string name = path.substr(0, path.find('/'));
  for (const char* suffix :
       {".yml", ".properties", ".keystore", ".pem", ".key", ".crt", ".jks", ".p12"}) {
    if (name.ends_with(suffix)) return true;
  }
  return name == "certs" || name == "opensearch-security" || name.starts_with("jvm.options");
}

// Where the new image reads what is mounted at `destination`; empty if that does not change.
std::string NewConfigPath(const CheckInput& in, const Match& match,
                          const std::string& destination) {
  const auto next = WazuhConfigDirectory(WantedImage(in.request, match.service->image));
  if (!next || next == WazuhConfigDirectory(match.service->container->image)) return "";
  for (const std::string home : {"/usr/share/wazuh-indexer", "/usr/share/opensearch"}) {
    const std::string old = home + (*next == "/" ? "/config/" : "/");
    if (destination.starts_with(old) && IsConfigEntry(destination.substr(old.size())))
      return home + *next + destination.substr(old.size());
  }
  return "";
}

std::set<std::string> NextMountDestinations(const ServiceView& service) {
  std::set<std::string> destinations;
  for (const MountView& mount : service.container->mounts) destinations.insert(mount.destination);
  for (const Difference& difference : service.differences) {
    if (difference.kind != DifferenceKind::kMount) continue;
    if (difference.next.empty()) {
      destinations.erase(difference.name);
    } else {
      destinations.insert(difference.name);
    }
  }
  return destinations;
}

}  // namespace

bool ConfigMountHasMoved(const CheckInput& in, const Match& match, const std::string& destination) {
  if (match.service == nullptr || !match.service->container) return false;
  const std::string path = NewConfigPath(in, match, destination);
  return !path.empty() &&
         std::ranges::any_of(NextMountDestinations(*match.service),
                             [&path](const std::string& mount) { return Covers(mount, path); });
}

Problem IgnoredConfigMounts(const CheckInput& in, const Match& match) {
  if (match.service == nullptr || !match.service->container) return {};
  std::vector<std::string> old_paths, new_paths;
  for (const std::string& destination : NextMountDestinations(*match.service)) {
    const std::string path = NewConfigPath(in, match, destination);
    if (path.empty() || ConfigMountHasMoved(in, match, destination)) continue;
    old_paths.push_back(destination);
    new_paths.push_back(path);
  }
  if (old_paths.empty()) return {};
  const std::string image = WantedImage(in.request, match.service->image);
  return ProblemAt(
      Place(*match.spec),
      image + " ignores the mounts at " + Join(old_paths, kMostMovedMounts) +
          ", and would use the settings and certificates that are published in the image",
      "in the Compose file, set the image to " + image + " and move these mounts to " +
          Join(new_paths, kMostMovedMounts) +
          "; mount a copy of opensearch.yml that has the new certificate paths; then run: " +
          printed::Upgrade(in.spec.name, in.request.to_version) + " --from-files");
}

}  // namespace drover::rollout
