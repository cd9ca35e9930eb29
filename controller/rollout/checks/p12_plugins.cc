#include "controller/rollout/checks/p12_plugins.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// The image that the member would get; null where its host was not asked about it.
const ImageView* NewImage(const CheckInput& in, const Match& match, std::string* reference) {
  if (match.project == nullptr || match.service == nullptr) return nullptr;
  *reference = WantedImage(in.request, match.service->image);
  for (const ImageView& image : match.project->images) {
    if (image.reference == *reference) return &image;
  }
  return nullptr;
}

struct Findings {
  std::vector<std::string> missing, unknown, unreadable, installed_at_startup, added_by_hand,
      dropped;
  std::set<std::string> hosts_to_pull;
};

std::string PluginPath(const NodeView& node, const std::string& plugin) {
  const std::string home = HomeOf(node);
  return (home.empty() ? PluginFolder() : home + "/plugins") + "/" + plugin;
}

bool IsInstalledAtStartup(const ServiceView& service, const std::string& path) {
  return service.comparison &&
         std::ranges::any_of(service.comparison->added_at_startup,
                             [&path](const std::string& added) { return Covers(added, path); });
}

void LookAtPlugins(const CheckInput& in, const Match& match, Findings* out) {
  if (match.node == nullptr) return;
  if (!match.node->plugins) {
    out->unknown.push_back("the plugins of " + match.Name() +
                           " are not known (GET _nodes/plugins)");
    return;
  }
  if (match.node->plugins->empty()) return;
  if (match.service != nullptr) {
    for (const std::string& plugin : PluginsAddedByHand(*match.service, *match.node))
      out->added_by_hand.push_back(plugin + " was installed inside the container of " +
                                   match.Name());
  }
  std::string reference;
  const ImageView* image = NewImage(in, match, &reference);
  const std::string host = match.spec->host;
  if (image == nullptr) {
    out->unknown.push_back("the contents of the image on " + host + " are not known");
  } else if (!image->error.empty()) {
    (image->present ? out->unreadable : out->unknown)
        .push_back(host + ": " + reference + ": " + image->error);
  } else if (!image->present) {
    out->hosts_to_pull.insert(host);
  }
  const bool listed = image != nullptr && image->present && image->error.empty() && image->entries;
  for (const auto& [plugin, version] : *match.node->plugins) {
    if (listed && std::ranges::count(*image->entries, plugin) > 0) continue;
    if (match.service == nullptr) continue;
    if (IsInstalledAtStartup(*match.service, PluginPath(*match.node, plugin))) {
      out->installed_at_startup.push_back(match.Name() + " installs " + plugin + " during startup");
    } else if (listed && MakerMayDropPlugin(*match.service, *match.node, plugin, reference)) {
      const std::string text = reference + " no longer comes with " + plugin;
      if (std::ranges::count(out->dropped, text) == 0) out->dropped.push_back(text);
    } else if (listed) {
      out->missing.push_back(match.Name() + " runs " + plugin + ", and " + reference +
                             " does not have it");
    }
  }
}

Finding RunP12(const CheckInput& in) {
  Findings seen;
  for (const Match& match : in.matches) LookAtPlugins(in, match, &seen);
  if (const auto& hosts = seen.hosts_to_pull; !hosts.empty())
    seen.unknown.push_back("the image is not on " + Join({hosts.begin(), hosts.end()}) + " yet");
  if (!seen.missing.empty()) {
    const bool built = std::ranges::any_of(in.matches, [](const Match& match) {
      return match.service != nullptr && match.service->built;
    });
    return Block(Join(seen.missing),
                 "build an image of the target version with the same plugins (plugin versions must "
                 "match exactly) and " +
                     std::string(built || in.request.from_files ? "use --from-files"
                                                                : "pass it with --image") +
                     "; if the container gets them in another way: --waive P12 --reason TEXT");
  }
  if (!seen.dropped.empty()) {
    return Warn(Join(seen.dropped),
                "if you use that plugin, read the release notes before you upgrade");
  }
  if (!seen.added_by_hand.empty()) {
    return Warn(
        Join(seen.added_by_hand) +
            ": the previous image lacks it, and so would a node that returns to that image",
        "to be able to go back, first move to an image of the running version that has the plugin");
  }
  if (!seen.unreadable.empty()) {
    return NotChecked(Join(seen.unreadable) + "; its plugins will not be checked",
                      "make sure that it has the plugins in GET _cat/plugins");
  }
  if (!seen.installed_at_startup.empty()) {
    return Warn(
        Join(seen.installed_at_startup) +
            (seen.unknown.empty() ? ""
                                  : "; other plugins are not checked yet: " + Join(seen.unknown)),
        "make sure that the container's command or entrypoint installs the release for " +
            in.request.to_version);
  }
  if (!seen.unknown.empty()) {
    return CheckedLater(
        Join(seen.unknown) + "; this is checked after the pull, before any node stops", "");
  }
  return Pass("every plugin that a node runs is in the new image");
}

}  // namespace

bool MakerMayDropPlugin(const ServiceView& service, const NodeView& node, const std::string& plugin,
                        const std::string& next_image) {
  if (!service.container || !service.comparison || service.built || plugin == "opensearch-security")
    return false;
  const std::string repository = ParseImage(next_image).repository;
  const std::string path = PluginPath(node, plugin);
  const auto holds_it = [&path](const MountView& mount) { return Covers(mount.destination, path); };
  return (repository.ends_with("opensearchproject/opensearch") ||
          repository.ends_with("wazuh/wazuh-indexer")) &&
         ParseImage(service.container->image).repository == repository &&
         service.container->image != next_image && !IsInstalledAtStartup(service, path) &&
         std::ranges::count(PluginsAddedByHand(service, node), plugin) == 0 &&
         std::ranges::none_of(service.container->mounts, holds_it);
}

Check P12() {
  return {.id = "P12",
          .title = "Plugins in the new image",
          .asks =
              "GET _nodes/plugins; the plugin directory of the new image on each host, once it is "
              "pulled",
          .needs_target = true,
          .of_image = true,
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kNeverChanges,
          .run = &RunP12};
}

}  // namespace drover::rollout
