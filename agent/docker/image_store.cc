#include "agent/docker/image_store.h"

#include <re2/re2.h>
#include <algorithm>

#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr char kDefaultRoot[] = "/var/lib/containerd";

// `root = "…"` of a TOML file, above its first table.
std::string RootIn(const std::string& config) {
  static const RE2 entry("\\s*root\\s*=\\s*[\"']([^\"']+)[\"'].*", RE2::Latin1);
  for (const std::string& line : SplitLines(config)) {
    if (line.starts_with('[')) break;
    if (std::string root; RE2::FullMatch(line, entry, &root)) return root;
  }
  return kDefaultRoot;
}

}  // namespace

std::string ImageFolder(const AboutAnswer& about, const std::string& containerd_config) {
  if (!about.has_snapshotter) return about.root_dir;
  // An Engine that finds no containerd starts one of its own.
  const bool own = about.containerd_address.find("/docker/containerd/") != std::string::npos;
  return own ? about.root_dir + "/containerd/daemon" : RootIn(containerd_config);
}

bool HasImage(const ContainerDetail& container, const ImageDetail& image) {
  return image.id == container.image_id ||
         std::ranges::count(image.manifests, container.manifest) > 0;
}

std::string LocalImageId(Engine* engine, const ContainerDetail& container) {
  if (container.manifest.empty()) return container.image_id;
  for (const std::string& reference : {container.image, container.image_id}) {
    const StatusOr<ImageDetail> image = engine->InspectImage(reference);
    if (image.ok() && HasImage(container, *image)) return image->id;
  }
  std::string found;
  for (const ImageDetail& image : engine->ListImages().value_or(std::vector<ImageDetail>())) {
    if (HasImage(container, image)) found = std::max(found, image.id);
  }
  return found.empty() ? container.image_id : found;
}

}  // namespace drover::agent
