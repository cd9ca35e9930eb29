#include "agent/compose/editing/traced_image.h"

#include <fnmatch.h>

#include <cctype>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include "agent/compose/project/yaml_lookup.h"
#include "agent/docker/engine.h"
#include "agent/docker/image_reference.h"
#include "common/base/files.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr char kByteOrderMark[] = "\xEF\xBB\xBF";

// The offset of a scalar's first byte behind its anchor and tag, which yaml-cpp counts to the node.
std::optional<size_t> ScalarOffset(const std::string& text, const YAML::Node& node) {
  const YAML::Mark mark = node.Mark();
  if (mark.is_null() || mark.pos < 0) return std::nullopt;
  size_t at = static_cast<size_t>(mark.pos);
  if (text.rfind(kByteOrderMark, 0) == 0) at += 3;
  while (at < text.size() && (text[at] == '&' || text[at] == '!')) {
    while (at < text.size() && !std::isspace(static_cast<unsigned char>(text[at]))) ++at;
    while (at < text.size() && std::isspace(static_cast<unsigned char>(text[at]))) ++at;
  }
  if (at >= text.size()) return std::nullopt;
  return at;
}

// The scalar's bytes as they stand in its file.
StatusOr<TracedText> TraceScalar(const ProjectFiles& files, const ImageSite& site) {
  const std::string where = Where(files, site.file, site.node.Mark());
  if (!site.node.IsScalar()) {
    return InvalidArgument(where + ": the image is not a string");
  }
  const std::string& value = site.node.Scalar();
  const std::string& text = files.files[static_cast<size_t>(site.file)].text;
  const std::optional<size_t> offset = ScalarOffset(text, site.node);
  const auto refused = [&where] {
    return FailedPrecondition(where +
                              ": the image is written as a block or with escapes; write it on one "
                              "line, plain or in quotes, so that Drover can edit it");
  };
  if (!offset) return refused();
  size_t begin = *offset;
  const char quote = text[begin];
  const bool quoted = quote == '"' || quote == '\'';
  if (quoted) ++begin;
  if (text.compare(begin, value.size(), value) != 0) return refused();
  if (quoted && (begin + value.size() >= text.size() || text[begin + value.size()] != quote)) {
    return refused();
  }
  return TracedText::Of(value, site.file, begin);
}

// One key of a service, where it is set last.
struct FoundSetting {
  int file = 0;
  YAML::Node node;
  const Variables* variables = nullptr;
};

std::optional<FoundSetting> FindSetting(const ProjectFiles& files, const std::string& service,
                                        const std::string& key) {
  for (const FileGroup& group : files.groups) {
    for (auto it = group.documents.rbegin(); it != group.documents.rend(); ++it) {
      for (const ServiceDefinition& definition : DefinitionsOf(files, *it, service)) {
        const YAML::Node node = Merged(definition.node, key);
        if (!node.IsDefined() || node.IsNull()) continue;
        return FoundSetting{definition.file, node, &group.variables};
      }
    }
  }
  return std::nullopt;
}

std::optional<std::string> Resolved(const YAML::Node& node, const Variables& variables) {
  if (!node.IsDefined() || !node.IsScalar()) return std::nullopt;
  const auto text = variables.Interpolate(TracedText::Of(node.Scalar(), ByteOrigin::kFixed, 0));
  return text.ok() ? std::optional<std::string>(text->text) : std::nullopt;
}

// Where `build` says that the Dockerfile is; `own` is the file in which it says so.
std::string BuildFile(const ProjectFiles& files, const YAML::Node& build, const std::string& own,
                      const Variables& variables) {
  if (Direct(build, "dockerfile_inline").IsDefined()) return own;
  const std::string context =
      Resolved(build.IsMap() ? Direct(build, "context") : build, variables).value_or(".");
  const std::string name = Resolved(Direct(build, "dockerfile"), variables).value_or("Dockerfile");
  namespace fs = std::filesystem;
  for (const fs::path& folder : {fs::path(files.working_dir), fs::path(own).parent_path()}) {
    std::string path = CleanPath((folder / context / name).string());
    if (IsFile(path)) return path;
  }
  return own;
}

StatusOr<ImageSite> SiteOf(const ProjectFiles& files, const std::string& service) {
  StatusOr<ImageSite> site = FindImageSite(files, service);
  if (site.status().code() != StatusCode::kFailedPrecondition) return site;
  const std::string build = BuildFileOf(files, service);
  return build.empty() ? site.status() : FailedPrecondition(BuiltHere(service, build));
}

}  // namespace

StatusOr<TracedImage> TraceImage(const ProjectFiles& files, const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(const ImageSite site, SiteOf(files, service));
  DROVER_ASSIGN_OR_RETURN(const TracedText written, TraceScalar(files, site));
  StatusOr<TracedText> resolved = site.variables->Interpolate(written);
  if (!resolved.ok()) return Annotate(resolved.status(), Where(files, site.file, site.node.Mark()));
  return TracedImage{written, *std::move(resolved)};
}

StatusOr<std::string> ResolveImage(const ProjectFiles& files, const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(const ImageSite site, SiteOf(files, service));
  if (!site.node.IsScalar()) {
    return InvalidArgument(Where(files, site.file, site.node.Mark()) +
                           ": the image is not a string");
  }
  const TracedText scalar = TracedText::Of(site.node.Scalar(), ByteOrigin::kFixed, 0);
  DROVER_ASSIGN_OR_RETURN(const TracedText image, site.variables->Interpolate(scalar));
  return image.text;
}

std::map<std::string, std::string> AllImages(const ProjectFiles& files) {
  std::map<std::string, std::string> result;
  for (const std::string& service : ServiceNames(files)) {
    const StatusOr<std::string> image = ResolveImage(files, service);
    if (image.ok()) result[service] = *image;
  }
  return result;
}

Status CheckVariables(const ProjectFiles& files, const std::string& service,
                      const std::string& started_with) {
  DROVER_ASSIGN_OR_RETURN(const ImageSite site, SiteOf(files, service));
  if (!site.node.IsScalar()) return OkStatus();
  const TracedText written = TracedText::Of(site.node.Scalar(), ByteOrigin::kFixed, 0);
  std::set<std::string> unset;
  const StatusOr<TracedText> image = site.variables->Interpolate(written, &unset);
  if (unset.empty()) return OkStatus();
  if (image.ok() && ParseImageReference(image->text).ok()) {
    if (started_with.empty() || SameImage(image->text, started_with)) return OkStatus();
    // Whatever they were, the file would not say that image.
    Variables any = *site.variables;
    for (const std::string& name : unset) any.AddFixed(name, "*");
    const StatusOr<TracedText> pattern = any.Interpolate(written);
    if (pattern.ok() && fnmatch(pattern->text.c_str(), started_with.c_str(), 0) != 0) {
      return OkStatus();
    }
  }
  const bool one = unset.size() == 1;
  return FailedPrecondition(Joined(unset, ", ") + (one ? " is" : " are") +
                            " not set in the agent's Compose environment; add " +
                            (one ? "it" : "them") + " to " + files.env_file +
                            (ParseImageReference(started_with).ok()
                                 ? ", so that the image of " + service + " is " + started_with
                                 : ""));
}

std::string PlatformOf(const ProjectFiles& files, const std::string& service) {
  const std::optional<FoundSetting> platform = FindSetting(files, service, "platform");
  if (platform) return Resolved(platform->node, *platform->variables).value_or("");
  const auto all = files.groups[0].variables.Find("DOCKER_DEFAULT_PLATFORM");
  return all.ok() && *all ? (*all)->text : "";
}

std::string BuildFileOf(const ProjectFiles& files, const std::string& service) {
  const std::optional<FoundSetting> build = FindSetting(files, service, "build");
  if (!build) return "";
  const std::string& own = files.files[static_cast<size_t>(build->file)].path;
  return BuildFile(files, build->node, own, *build->variables);
}

std::string BuiltHere(const std::string& service, const std::string& build_file) {
  return service + ": the image is built here (" + build_file +
         "); build it for the new version first, then use --from-files";
}

}  // namespace drover::agent
