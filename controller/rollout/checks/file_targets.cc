// Whether the images that the Compose files name are one target that the rollout can reach.
#include <algorithm>
#include <string>
#include <vector>

#include "common/base/printed_commands.h"
#include "controller/model/restart_command.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/from_files.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

constexpr char kDeliverFiles[] = "put the same revision of the files on every host";

// The first other node whose image `fits`; null if there is none.
const Match* OtherNaming(const CheckInput& in, const Match& match, const auto& fits) {
  const auto found = std::ranges::find_if(in.matches, [&](const Match& other) {
    return &other != &match && other.service != nullptr && fits(other);
  });
  return found == in.matches.end() ? nullptr : &*found;
}

Problem VersionProblem(const CheckInput& in, const Match& match) {
  const std::string& target = in.request.to_version;
  const std::string image = WantedImage(in.request, match.service->image);
  const std::string version = VersionInTag(in.spec, match, image);
  if (target.empty() || version.empty() || version == target) return {};
  if (!in.request.from_files) {
    return {image + " is version " + version + ", and a restart stays at " + target,
            printed::Upgrade(in.spec.name, version, image)};
  }
  const std::string where = Place(*match.spec), what = "its files name " + version;
  const Match* other = OtherNaming(in, match, [&](const Match& one) {
    return VersionInTag(in.spec, one, one.service->image) == target;
  });
  if (other != nullptr) {
    return ProblemAt(where, what + ", those of " + Place(*other->spec) + " name " + target,
                     kDeliverFiles);
  }
  return ProblemAt(where, what + ", not " + target,
                   "Drover does not edit these files: change the image there, or omit --to");
}

Problem DigestProblem(const CheckInput& in, const Match& match) {
  const std::string& image = match.service->image;
  const ImageReference own = ParseImage(image);
  const Match* other = OtherNaming(in, match, [&](const Match& one) {
    const ImageReference named = ParseImage(one.service->image);
    return &one < &match && named.repository == own.repository && named.tag == own.tag &&
           named.digest != own.digest;
  });
  if (other == nullptr) return {};
  return ProblemAt(Place(*match.spec),
                   "its files name " + image + ", those of " + Place(*other->spec) + " name " +
                       other->service->image,
                   kDeliverFiles);
}

}  // namespace

Problem LocalImageProblem(const HostView& host, const ProjectView& project,
                          const ServiceView& service) {
  const std::string where = ServicePlace{host.name, project.name, service.name}.Text();
  if (service.built && service.image_id.empty()) {
    return ProblemAt(where, "its image " + service.image + " has not been built",
                     ComposeCommand(&host) + " build " + service.name + " in " +
                         project.working_dir + " on " + host.name);
  }
  return {};
}

bool ChangesSecurity(const ServiceView& service) {
  return std::ranges::any_of(service.differences, [](const Difference& one) {
    return one.name == "DISABLE_SECURITY_PLUGIN" || one.name == "plugins.security.disabled" ||
           one.name == "plugins.security.ssl.http.enabled";
  });
}

std::string DetourFromFiles(const CheckInput& in, const Match& match) {
  const ServiceView& service = *match.service;
  if (in.spec.service || match.node == nullptr || !service.container) return "";
  const auto from = ParseVersion(match.node->version);
  const auto to = ParseVersion(VersionInTag(in.spec, match, service.image));
  if (!from || !to || from == to ||
      (CheckPath(*from, *to, IsSecured(in.spec)).allowed && !ChangesSecurity(service)))
    return "";
  std::string steps = "change the image in the file back to " + service.container->image;
  if (to < from) return steps;
  if (ChangesSecurity(service))
    steps += "; apply the change of security: " + RestartCommand(in.spec);
  if (!in.spec.external_files)
    return steps + "; then: " + printed::Upgrade(in.spec.name, to->ToString());
  const auto hops = PlanHops(*from, *to, IsSecured(in.spec));
  return steps + "; put " + (hops.ok() ? hops->front().to : to->ToString()) +
         " into the files; then: " + printed::UpgradeFromFiles(in.spec.name);
}

Problem FileTargetProblem(const CheckInput& in, const Match& match) {
  if (Problem version = VersionProblem(in, match); !version.empty()) return version;
  if (!in.request.from_files) return {};
  const std::string& image = match.service->image;
  if (!in.request.image.empty() && in.request.image != image) {
    return ProblemAt(Place(*match.spec), "its files name " + image + ", not " + in.request.image,
                     "Drover does not edit these files: change the image there, or omit --image");
  }
  if (Problem digest = DigestProblem(in, match); !digest.empty()) return digest;
  return LocalImageProblem(*match.host, *match.project, *match.service);
}

}  // namespace drover::rollout
