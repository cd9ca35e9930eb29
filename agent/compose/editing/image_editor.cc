#include "agent/compose/editing/image_editor.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "agent/docker/image_reference.h"

namespace drover::agent {
namespace {

// A stretch of bytes that stand side by side in one file.
struct Run {
  size_t begin = 0;  // in the resolved text
  size_t end = 0;
  ByteOrigin origin;
};

std::vector<Run> RunsOf(const TracedText& text, size_t begin, size_t end) {
  std::vector<Run> runs;
  for (size_t i = begin; i < end; ++i) {
    const ByteOrigin& origin = text.origins[i];
    if (!runs.empty()) {
      Run& last = runs.back();
      const bool fixed = origin.file == ByteOrigin::kFixed;
      const size_t next = last.origin.offset + (last.end - last.begin);
      if (origin.file == last.origin.file && (fixed || origin.offset == next)) {
        last.end = i + 1;
        continue;
      }
    }
    runs.push_back({i, i + 1, origin});
  }
  return runs;
}

struct Replacement {
  int file = 0;
  size_t offset = 0;
  size_t size = 0;
  std::string bytes;
};

// A piece of the present reference, and what has to stand there.
struct Part {
  size_t begin = 0;
  size_t end = 0;
  std::string wanted;
};

// What stands behind the name.
std::string Suffix(const ImageReference& image) {
  return (image.tag.empty() ? "" : ":" + image.tag) +
         (image.digest.empty() ? "" : "@" + image.digest);
}

// The pieces that can stand in places of their own: name, tag and digest, where both have them.
std::vector<Part> PartsOf(const ImageReference& present, const ImageReference& wanted) {
  const size_t name = present.name.size();
  const size_t all = name + Suffix(present).size();
  std::vector<Part> parts = {{0, name, wanted.name}};
  const bool tags = !present.tag.empty() && !wanted.tag.empty();
  const bool digests = !present.digest.empty() && !wanted.digest.empty();
  const bool same_form =
      present.tag.empty() == wanted.tag.empty() && present.digest.empty() == wanted.digest.empty();
  if (!same_form) {
    // Behind the colon, which may stand in another file than the tag.
    const size_t colon = tags ? 1 : 0;
    parts.push_back({name + colon, all, Suffix(wanted).substr(colon)});
    return parts;
  }
  if (tags) parts.push_back({name + 1, name + 1 + present.tag.size(), wanted.tag});
  if (digests) parts.push_back({all - present.digest.size(), all, wanted.digest});
  return parts;
}

// The replacements that turn the part into what is wanted: at most one, in one run, while the
// others stay as the beginning and the end of what is wanted. Nothing where that cannot be.
std::optional<std::vector<Replacement>> Replace(const TracedText& image, const Part& part) {
  using Result = std::vector<Replacement>;
  const std::string present = image.text.substr(part.begin, part.end - part.begin);
  if (present == part.wanted) return Result();
  if (part.begin == part.end) {
    const ByteOrigin& before = image.origins[part.begin - 1];
    if (before.file == ByteOrigin::kFixed) return std::nullopt;
    return Result{{before.file, before.offset + 1, 0, part.wanted}};
  }
  Result candidates;
  for (const Run& run : RunsOf(image, part.begin, part.end)) {
    const std::string before = image.text.substr(part.begin, run.begin - part.begin);
    const std::string after = image.text.substr(run.end, part.end - run.end);
    const bool fits = part.wanted.size() >= before.size() + after.size() &&
                      part.wanted.starts_with(before) && part.wanted.ends_with(after);
    if (!fits || run.origin.file == ByteOrigin::kFixed) continue;
    candidates.push_back(
        {run.origin.file, run.origin.offset, run.end - run.begin,
         part.wanted.substr(before.size(), part.wanted.size() - before.size() - after.size())});
  }
  if (candidates.size() != 1) return std::nullopt;
  return candidates;
}

// Each part where it stands; nothing where they stand in several files, or in none.
std::vector<Replacement> InPlace(const TracedText& image, const ImageReference& present,
                                 const ImageReference& wanted) {
  std::vector<Replacement> all;
  for (const Part& part : PartsOf(present, wanted)) {
    const auto changes = Replace(image, part);
    if (!changes) return {};
    all.insert(all.end(), changes->begin(), changes->end());
  }
  const bool one_file = std::all_of(
      all.begin(), all.end(), [&all](const auto& change) { return change.file == all[0].file; });
  return one_file ? all : std::vector<Replacement>();
}

// The whole text in the Compose file, with the variables that are in it.
std::vector<Replacement> AsOneText(const TracedText& written, const ImageReference& wanted) {
  if (written.text.empty()) return {};
  const ByteOrigin& origin = written.origins[0];
  return {{origin.file, origin.offset, written.text.size(), wanted.name + Suffix(wanted)}};
}

std::string Repository(const std::string& image) {
  const StatusOr<ImageReference> reference = ParseImageReference(image);
  return reference.ok() ? reference->Repository() : image;
}

// Plans the edit of one service of one project.
class Planner {
 public:
  Planner(const ProjectPlace& place, const ProjectFiles& files,
          const Variables::Environment& environment, const WantedEdit& wanted)
      : place_(place), files_(files), environment_(environment), wanted_(wanted) {}

  // `changes` made, and what comes of them. Nothing where that is not the wanted image, or takes
  // another service to another repository: a registry or a name that several share.
  StatusOr<std::optional<ImageEdit>> Try(std::vector<Replacement> changes) const {
    if (changes.empty()) return std::optional<ImageEdit>();
    std::sort(changes.begin(), changes.end(),
              [](const Replacement& a, const Replacement& b) { return a.offset > b.offset; });
    const ProjectFile& file = files_.files[static_cast<size_t>(changes[0].file)];
    DROVER_ASSIGN_OR_RETURN(const std::string old_image, ResolveImage(files_, wanted_.service));
    ImageEdit edit{file.real_path, file.text, file.text, old_image};
    for (const Replacement& change : changes) {
      edit.new_text.replace(change.offset, change.size, change.bytes);
    }
    std::map<std::string, std::string> texts = files_.Texts();
    // `files_` may have been read before the shell variables of `place_` were known.
    DROVER_ASSIGN_OR_RETURN(const ProjectFiles before,
                            LoadProjectFiles(place_, environment_, texts));
    texts[edit.path] = edit.new_text;
    DROVER_ASSIGN_OR_RETURN(const ProjectFiles after,
                            LoadProjectFiles(place_, environment_, texts));
    std::map<std::string, std::string> next = AllImages(after);
    if (!SameImage(next[wanted_.service], wanted_.image)) return std::optional<ImageEdit>();
    for (const auto& [service, image] : AllImages(before)) {
      if (service == wanted_.service || next[service] == image) continue;
      edit.others[service] = next[service];
      const bool moved = Repository(next[service]) != Repository(image);
      if (moved && Repository(image) != Repository(edit.old_image)) {
        return std::optional<ImageEdit>();
      }
    }
    for (size_t i = 0; i < std::min(after.groups.size(), before.groups.size()); ++i) {
      edit.variables.merge(after.groups[i].variables.ChangedSince(before.groups[i].variables));
    }
    return std::optional<ImageEdit>(std::move(edit));
  }

 private:
  const ProjectPlace& place_;
  const ProjectFiles& files_;
  const Variables::Environment& environment_;
  const WantedEdit& wanted_;
};

// The wanted reference as it is written: a name that means the same repository stays.
StatusOr<ImageReference> Target(const WantedEdit& wanted, const ImageReference& present) {
  DROVER_ASSIGN_OR_RETURN(ImageReference image, ParseImageReference(wanted.image));
  if (image.Repository() == present.Repository()) image.name = present.name;
  if (wanted.back) return image;
  if (image.tag.empty() && image.digest.empty()) {
    return InvalidArgument("The target image " + wanted.image + " has no tag; add one");
  }
  if (!present.digest.empty() && image.digest.empty()) {
    return FailedPrecondition("The image of " + wanted.service + " is pinned by its digest (" +
                              present.name + Suffix(present).substr(0, 60) +
                              "…); specify the new image with a digest too: " + wanted.image +
                              "@sha256:…");
  }
  return image;
}

}  // namespace

StatusOr<ImageEdit> PlanImageEdit(const ProjectPlace& place, const ProjectFiles& files,
                                  const Variables::Environment& environment,
                                  const WantedEdit& wanted) {
  const std::string& service = wanted.service;
  const StatusOr<std::string> resolved = ResolveImage(files, service);
  if (resolved.ok() && SameImage(*resolved, wanted.image)) {
    DROVER_ASSIGN_OR_RETURN(const ImageSite site, FindImageSite(files, service));
    const ProjectFile& file = files.files[static_cast<size_t>(site.file)];
    return ImageEdit{file.real_path, file.text, file.text, *resolved, true};
  }
  DROVER_RETURN_IF_ERROR(CheckVariables(files, service, wanted.expect));
  DROVER_RETURN_IF_ERROR(resolved.status());
  DROVER_ASSIGN_OR_RETURN(const ImageReference present, ParseImageReference(*resolved));
  if (!SameImage(*resolved, wanted.expect)) {
    return Aborted("The service " + service + " in " + files.files[0].path + " has the image " +
                   *resolved + " instead of " + wanted.expect +
                   "; find out what changed it, and plan again");
  }
  DROVER_ASSIGN_OR_RETURN(const ImageReference target, Target(wanted, present));
  DROVER_ASSIGN_OR_RETURN(const TracedImage image, TraceImage(files, service));
  const Planner planner(place, files, environment, wanted);
  DROVER_ASSIGN_OR_RETURN(std::optional<ImageEdit> edit,
                          planner.Try(InPlace(image.resolved, present, target)));
  if (!edit) {
    DROVER_ASSIGN_OR_RETURN(edit, planner.Try(AsOneText(image.written, target)));
  }
  if (edit) return *std::move(edit);
  return FailedPrecondition("The image of " + service + " in " + files.files[0].path + ", " +
                            *resolved +
                            ", is not defined in a single place that can be changed to " +
                            wanted.image + "; write it as one string in the Compose file");
}

}  // namespace drover::agent
