#include <algorithm>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// From this version on the image's start ends without the password (opensearch.md 1.4).
constexpr Version kAsked{2, 12, 0};

// With a configuration of its own the image makes no sample certificates.
bool BringsConfiguration(const ServiceView& service) {
  static const std::string home = PluginFolder().substr(0, PluginFolder().rfind('/'));
  const auto& mounts = service.container->mounts;
  return std::any_of(mounts.begin(), mounts.end(), [](const MountView& mount) {
    const std::string& at = mount.destination;
    return at == home + "/config" || at == home + "/config/opensearch.yml" ||
           at.starts_with("/usr/share/wazuh-indexer");
  });
}

bool AsksForPassword(const Match& match, const Version& to) {
  if (match.node == nullptr || match.service == nullptr || !match.service->container) return false;
  const auto from = ParseVersion(match.node->version);
  if (!from || *from >= kAsked || to < kAsked) return false;
  return !IsTrue(match.service->environment, "DISABLE_SECURITY_PLUGIN") &&
         !IsTrue(match.service->environment, "DISABLE_INSTALL_DEMO_CONFIG") &&
         !BringsConfiguration(*match.service) &&
         !match.service->set_variables.contains(kAdminPassword);
}

// The Compose file that names its image; else any.
std::string FileOf(const CheckInput& in, const Match& match) {
  const std::string wanted = WantedImage(in.request, match.service->image);
  const ImageEdit* edit = match.project->Edit(match.service->name, wanted);
  if (edit != nullptr && (edit->path.ends_with(".yml") || edit->path.ends_with(".yaml"))) {
    return edit->path;
  }
  for (const auto& [path, hash] : match.project->file_sha256) {
    if (path.ends_with(".yml") || path.ends_with(".yaml")) return path;
  }
  return "the Compose file";
}

// Drover takes the value from the old container. The owner's next shell does not.
std::vector<Problem> PasswordsFromShell(const CheckInput& in) {
  std::vector<Problem> problems;
  for (const Match& match : in.matches) {
    if (match.service == nullptr || !match.service->comparison) continue;
    const ContainerComparison& seen = *match.service->comparison;
    if (seen.shell_password.empty() ||
        IsTrue(match.service->environment, "DISABLE_SECURITY_PLUGIN") ||
        IsTrue(match.service->environment, "DISABLE_INSTALL_DEMO_CONFIG"))
      continue;
    problems.push_back(
        {match.Name() + ": only a shell has set " + seen.shell_password +
             ", so the node would not start after docker compose up in another shell",
         "add it to " + seen.env_file});
  }
  return problems;
}

Finding RunP33(const CheckInput& in) {
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  std::vector<std::string> missing;
  std::vector<std::string> places;
  for (const Match& match : in.matches) {
    if (!to || !AsksForPassword(match, *to)) continue;
    missing.push_back(match.Name());
    places.push_back(FileOf(in, match) + ", under environment of " + match.service->name + " on " +
                     match.spec->host + " (its value can be in " + match.project->working_dir +
                     "/.env)");
  }
  const std::string remedy = std::string("write ") + kAdminPassword + " into " + Join(places, 20) +
                             ". It must be hard to guess, and have at least 8 characters with both "
                             "cases, a digit and a symbol. If the cluster has its own "
                             "certificates, set DISABLE_INSTALL_DEMO_CONFIG=true instead";
  const std::string why = std::string(kAdminPassword) +
                          " is not set, and images since 2.12 exit at startup without it: ";
  if (!missing.empty()) return Block(why + Join(missing), remedy);
  if (const auto problems = PasswordsFromShell(in); !problems.empty()) return WarnOf(problems);
  return Pass("no new container would lack " + std::string(kAdminPassword));
}

}  // namespace

Check P33() {
  return {.id = "P33",
          .title = "Initial admin password",
          .asks =
              "the resolved configuration of each node: whether OPENSEARCH_INITIAL_ADMIN_PASSWORD "
              "is set (never its value), and its mounts",
          .needs_target = true,
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP33};
}

}  // namespace drover::rollout
