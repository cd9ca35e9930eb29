#include "agent/compose/containers/next_container.h"

#include <algorithm>
#include <map>
#include <set>

#include "agent/compose/project/outcome.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/image_store.h"
#include "agent/policy/policy.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

constexpr char kOwnLayer[] = "the container's writable layer";

// What a mount is of, for a person; an anonymous volume by its long name.
std::string SourceOf(const ContainerMount& mount) {
  if (mount.type == "volume") {
    return "volume " + mount.name + (mount.subpath.empty() ? "" : ", subpath " + mount.subpath);
  }
  return mount.type == "tmpfs" ? "memory (tmpfs)" : mount.source;
}

// The same folder of the host may be written in several ways.
bool IsSame(const std::string& a, const std::string& b) {
  if (a == b) return true;
  const StatusOr<std::string> one = ResolvePath(a), other = ResolvePath(b);
  return one.ok() && other.ok() && *one == *other;
}

std::string Short(const std::string& image_id) {
  const size_t colon = image_id.find(':');
  return image_id.substr(colon == std::string::npos ? 0 : colon + 1, 12);
}

std::string OptionsOf(const VolumeDetail& volume) {
  std::string text = "driver " + volume.driver;
  for (const auto& [name, value] : volume.options) text += ", " + name + ": " + value;
  return ShowableLine(text);
}

class Comparison {
 public:
  Comparison(const ContainerDetail& now, const ResolvedService& next, const ResolvedConfig& config,
             Engine* engine)
      : now_(now), next_(next), config_(config), engine_(engine) {}

  std::vector<v1::Difference> Run(const std::vector<ContainerMount>* previewed) {
    Mounts(previewed == nullptr ? NextMounts(now_, next_) : *previewed);
    Image();
    Volumes();
    if (previewed == nullptr) Variables();
    return std::move(result_);
  }

 private:
  void Add(v1::DifferenceKind kind, const std::string& name, const std::string& now,
           const std::string& next) {
    v1::Difference difference;
    difference.set_kind(kind);
    difference.set_name(ValidUtf8(name));
    difference.set_now(ValidUtf8(now));
    difference.set_next(ValidUtf8(next));
    result_.push_back(std::move(difference));
  }

  void Mounts(const std::vector<ContainerMount>& next) {
    std::set<std::string> paths;
    for (const auto* mounts : {&now_.mounts, &next}) {
      for (const ContainerMount& mount : *mounts) paths.insert(mount.destination);
    }
    for (const std::string& path : paths) {
      const auto source = [&path](const std::vector<ContainerMount>& mounts) {
        const ContainerMount* mount = MountAt(mounts, path);
        const bool there = mount != nullptr && mount->destination == path;
        return there ? SourceOf(*mount) : std::string();
      };
      const std::string before = source(now_.mounts), after = source(next);
      const ContainerMount* old = before.empty() ? nullptr : MountAt(now_.mounts, path);
      const ContainerMount* fresh = after.empty() ? nullptr : MountAt(next, path);
      if (!IsSame(before, after)) {
        Add(v1::DIFFERENCE_KIND_MOUNT, path, before, after);
        // Replacing a file or a read-only directory is how configuration is changed.
        result_.back().set_loss(old != nullptr && old->type != "tmpfs" &&
                                (fresh == nullptr || (old->writable && !IsFile(fresh->source))));
      } else if (old != nullptr && fresh != nullptr && old->writable != fresh->writable) {
        Add(v1::DIFFERENCE_KIND_SETTING, "access to " + path, old->writable ? "rw" : "ro",
            fresh->writable ? "rw" : "ro");
        result_.back().set_loss(old->writable && !IsFile(fresh->source));
      }
    }
  }

  void Image() {
    // With a variable that is set nowhere the files give no reference.
    if (!ParseImageReference(next_.image).ok()) return;
    const StatusOr<ImageDetail> image = engine_->InspectImage(next_.image);
    if (image.ok() && HasImage(now_, *image)) return;
    if (!image.ok() && image.status().code() != StatusCode::kNotFound) return;
    const std::string now = now_.image + " (" + Short(now_.image_id) + ")";
    Add(v1::DIFFERENCE_KIND_IMAGE, next_.image, now,
        next_.image + (image.ok() ? " (" + Short(image->id) + ")" : ", which is not on this host"));
  }

  void Volumes() {
    for (const ContainerMount& mount : next_.mounts) {
      const auto wanted = config_.volumes.find(mount.name);
      if (mount.type != "volume" || wanted == config_.volumes.end()) continue;
      const StatusOr<VolumeDetail> there = engine_->InspectVolume(mount.name);
      if (!there.ok()) continue;  // it will be made
      if (there->driver == wanted->second.driver && there->options == wanted->second.options) {
        continue;
      }
      Add(v1::DIFFERENCE_KIND_VOLUME_OPTIONS, mount.name, OptionsOf(*there),
          OptionsOf(wanted->second));
    }
  }

  static std::map<std::string, std::string> ByName(const std::vector<std::string>& environment) {
    std::map<std::string, std::string> result;
    for (const std::string& entry : environment) {
      const size_t equals = std::min(entry.find('='), entry.size());
      result[entry.substr(0, equals)] = entry.substr(std::min(equals + 1, entry.size()));
    }
    return result;
  }

  void Variables() {
    const std::map<std::string, std::string> now = ByName(now_.environment);
    for (const auto& [name, value] : next_.environment) {
      const auto it = now.find(name);
      if (it == now.end()) {
        Add(v1::DIFFERENCE_KIND_VARIABLE, name, "", "set");
      } else if (it->second != value) {
        Add(v1::DIFFERENCE_KIND_VARIABLE, name, "set", "another value");
      }
    }
    const StatusOr<ImageDetail> image = engine_->InspectImage(now_.image_id);
    if (!image.ok()) return;
    const std::map<std::string, std::string> own = ByName(image->environment);
    const bool podman = engine_->Info().value_or(EngineInfo()).podman;
    for (const auto& [name, value] : now) {
      if (next_.environment.count(name) > 0 || own.count(name) > 0) continue;
      if (podman && (name == "container" || name == "HOME" || name == "HOSTNAME")) continue;
      Add(v1::DIFFERENCE_KIND_VARIABLE, name, "set", "");
    }
  }

  const ContainerDetail& now_;
  const ResolvedService& next_;
  const ResolvedConfig& config_;
  Engine* const engine_;
  std::vector<v1::Difference> result_;
};

}  // namespace

const ContainerMount* MountAt(const std::vector<ContainerMount>& mounts, const std::string& path) {
  const ContainerMount* deepest = nullptr;
  for (const ContainerMount& mount : mounts) {
    if (!LiesUnder(path, mount.destination)) continue;
    if (deepest == nullptr || mount.destination.size() > deepest->destination.size()) {
      deepest = &mount;
    }
  }
  return deepest;
}

std::vector<ContainerMount> NextMounts(const ContainerDetail& now, const ResolvedService& next) {
  std::vector<ContainerMount> result;
  std::set<std::string> named;
  for (const ContainerMount& mount : next.mounts) {
    if (mount.type == "volume" && mount.name.empty()) continue;
    named.insert(mount.destination);
    result.push_back(mount);
  }
  for (const ContainerMount& mount : now.mounts) {
    const bool handed_on = IsAnonymousVolume(mount) || next.takes_volumes_from_others ||
                           next.configs.count(mount.destination) > 0;
    if (handed_on && named.count(mount.destination) == 0) result.push_back(mount);
  }
  return result;
}

std::string PlaceOf(const std::vector<ContainerMount>& mounts, const std::string& path) {
  const ContainerMount* mount = MountAt(mounts, path);
  if (mount == nullptr) return kOwnLayer;
  const std::string below = path.substr(std::min(mount->destination.size(), path.size()));
  return SourceOf(*mount) + (mount->type == "volume" && !below.empty() ? ", " : "") + below;
}

std::vector<v1::Difference> DifferencesOf(const ContainerDetail& now, const std::string& service,
                                          const ResolvedConfig& config, Engine* engine,
                                          const std::vector<ContainerMount>* previewed) {
  const auto next = config.services.find(service);
  if (next == config.services.end()) return {};
  return Comparison(now, next->second, config, engine).Run(previewed);
}

Status KeepsPlaces(const std::string& service, const std::vector<ContainerMount>& now,
                   const std::vector<ContainerMount>& next,
                   const google::protobuf::RepeatedPtrField<std::string>& paths) {
  for (const std::string& path : paths) {
    const std::string before = PlaceOf(now, path), after = PlaceOf(next, path);
    if (IsSame(before, after)) continue;
    return VerbError(v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
                     "A new container of " + service + " would use different data: " + path +
                         " is on " + before + " now and would be on " + after +
                         "; set the current location in its Compose file before you recreate it");
  }
  return OkStatus();
}

Status KeepsFileImage(const std::string& service, const v1::Kept& kept, const std::string& image) {
  if (!kept.in_file() || SameImage(kept.image(), image)) return OkStatus();
  return VerbError(v1::OPERATION_ERROR_CODE_FILE_CHANGED,
                   "The files of " + service + " name " + image + " instead of " + kept.image() +
                       "; Drover does not edit them, so change them back");
}

Status KeepsImage(const std::string& service, const v1::Kept& kept, const std::string& image_id) {
  if (kept.image_id().empty() || kept.image_id() == image_id) return OkStatus();
  return VerbError(
      v1::OPERATION_ERROR_CODE_INVALID_PROJECT,
      "A new container of " + service + " would not run the planned image " +
          Short(kept.image_id()) + (kept.image().empty() ? "" : " (" + kept.image() + ")") +
          ", but " + Short(image_id) +
          "; the tag has moved, or the files name another image: undo that, or plan again");
}

}  // namespace drover::agent
