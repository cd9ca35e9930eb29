// Whether the image in the project's files can be replaced, and by which.
#include "common/base/printed_commands.h"
#include "common/base/quoting.h"
#include "controller/model/version.h"
#include "controller/rollout/checks/calls.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/planning/health/node_health.h"
#include "controller/rollout/planning/versions/dashboards.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

constexpr char kWhatToIs[] = "; --to is the OpenSearch version in it";

std::string DigestOf(const Match& match, const std::string& image) {
  for (const ImageView& view : match.project->images) {
    if (view.reference == image) return view.digest;
  }
  return "";
}

// A new tag beside the old digest would change nothing.
std::string PinnedRemedy(const CheckInput& in, const Match& match, const std::string& present) {
  const std::string repository = ParseImage(present).repository;
  if (in.request.image.empty() && KindOfTag(present, match.node->version) == TagKind::kOther) {
    return "specify the new image with its digest: --image " + repository + ":TAG@sha256:…" +
           kWhatToIs;
  }
  const std::string image = WantedImage(in.request, present);
  const std::string digest = DigestOf(match, image);
  if (!digest.empty()) return "--image " + image + "@" + digest;
  return "--image " + image + "@sha256:… with the digest that docker buildx imagetools inspect " +
         image + " prints";
}

Problem StrangerProblem(const CheckInput& in, const ServicePlace& place, const ImageEdit& edit,
                        const Sharers& sharers) {
  std::vector<std::string> others, lines;
  for (const auto& [name, image] : sharers.strangers) {
    const ServiceView* service = in.world.Service(place.host, place.project, name);
    const std::string now = service == nullptr   ? "the current image"
                            : service->container ? service->container->image
                                                 : service->image;
    others.push_back(ServicePlace{place.host, place.project, name}.Text() + ", which would get " +
                     image);
    lines.push_back("image: " + now + " for " + name);
  }
  return {"the tag of " + place.Text() + " is shared with " + Join(others, 20) + "; it is set in " +
              EditedLine(edit),
          "give each its own tag: in the Compose file, write " + Join(lines, 20)};
}

}  // namespace

std::string BuildRemedy(const CheckInput& in, const Match& match) {
  if (match.service == nullptr || !match.service->built) return "";
  const std::string& version = in.request.to_version;
  const bool has_version_tag =
      match.node != nullptr &&
      KindOfTag(match.service->image, match.node->version) == TagKind::kVersion;
  const ServiceView& service = *match.service;
  // The containerd image store deletes an image when a build moves its last tag.
  const std::string keep =
      !service.container ? ""
                         : "docker tag " + service.container->image_id + " " +
                               ShellWord(match.spec->project + ":previous-" + service.name) + "\n";
  const std::string compose =
      service.compose.empty()
          ? "cd " + ShellWord(match.project->working_dir) + " && " + ComposeCommand(match.host)
          : ShellCommand(service.compose);
  return HowToRebuild(version) + (has_version_tag ? ", and the tag in the Compose file too" : "") +
         ". Then keep the running image for a rollback, and build the new one, on " +
         match.spec->host +
         (service.unset_variables.empty()
              ? ""
              : ", in a shell that sets " + Join(service.unset_variables)) +
         ". Then upgrade:\n\n" + keep + compose + " build " + ShellWord(service.name) + "\n" +
         printed::Upgrade(in.spec.name, version) + " --from-files";
}

Problem TagProblem(const CheckInput& in, const Match& match) {
  // Only --image together with an exact --to may give up a digest.
  const bool is_named = !in.request.image.empty();
  if (is_named && (!in.request.resolved || !ParseImage(in.request.image).digest.empty())) return {};
  if (match.node == nullptr) return {};
  if (FileIsAhead(in.request, *match.service)) return {};
  const std::string& present = match.service->image;
  const std::string where = Place(*match.spec), what = "the image " + present;
  if (!ParseImage(present).digest.empty()) {
    return ProblemAt(where, what + " is pinned by its digest", PinnedRemedy(in, match, present));
  }
  if (is_named || KindOfTag(present, match.node->version) != TagKind::kOther) return {};
  // A node that crashes is in the cluster only at times. The tags of the others decide.
  if (in.request.adopt && health::IsFaultOfContainer(HealthOf(match, in.spec, in.world).cause))
    return {};
  return ProblemAt(where,
                   what + " is not tagged with the running version (" + match.node->version + ")",
                   "specify the full image reference: --image " + ParseImage(present).repository +
                       ":TAG" + kWhatToIs);
}

Problem EditProblem(const CheckInput& in, const ServicePlace& place, const std::string& wanted) {
  const ProjectView* project = in.world.Project(place.host, place.project);
  const ImageEdit* edit = project == nullptr ? nullptr : project->Edit(place.service, wanted);
  if (edit == nullptr) return {};
  if (!edit->error.empty()) return ProblemAt(place.Text(), edit->error, kAsTold);
  const Sharers sharers = SharersOf(in.spec, in.request, in.world, place, wanted);
  return sharers.strangers.empty() ? Problem() : StrangerProblem(in, place, *edit, sharers);
}

Problem DenialProblem(const ProjectView& project, const std::string& where) {
  if (project.denials.empty()) return {};
  const std::string& denial = project.denials.front();
  return ProblemAt(
      where, denial,
      project.denied_by_policy ? "ask the host's administrator to allow it in that file" : kAsTold);
}

}  // namespace drover::rollout
