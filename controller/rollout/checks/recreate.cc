#include "controller/rollout/checks/recreate.h"
#include <algorithm>
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/rollout/checks/config_mounts.h"
#include "controller/rollout/checks/hosts.h"
#include "controller/rollout/checks/mounts.h"
#include "controller/rollout/planning/health/path_advice.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

std::string BothSides(const Difference& difference) {
  const auto side = [](const std::string& text) { return text.empty() ? "none" : text; };
  return " (running: " + side(difference.now) + "; after the restart: " + side(difference.next) +
         ")";
}

bool OverlapsAny(const std::string& path, const std::vector<std::string>& directories) {
  return std::ranges::any_of(directories, [&](const std::string& directory) {
    return Covers(path, directory) || Covers(directory, path);
  });
}

constexpr char kSecurityDirectory[] = "/opensearch-security/";

// `file` is on the host.
bool IsSecurityConfiguration(const Match& match, const std::string& file) {
  const auto holds_it = [&file](const MountView& mount) {
    return Covers(mount.source, file) &&
           (mount.destination + file.substr(mount.source.size())).find(kSecurityDirectory) !=
               std::string::npos;
  };
  return match.service->container &&
         std::ranges::any_of(match.service->container->mounts, holds_it);
}

class DifferenceJudge {
 public:
  DifferenceJudge(const CheckInput& in, const Match& match, const std::vector<std::string>& data,
                  RecreateFindings* found)
      : in_(in),
        match_(match),
        container_(match.service->container.value_or(ContainerView())),
        data_(data),
        found_(*found) {}

  void Take(const Difference& difference) {
    const std::string& name = difference.name;
    switch (difference.kind) {
      case DifferenceKind::kMount:
        return Mount(difference);
      case DifferenceKind::kFile:
        return File(difference);
      case DifferenceKind::kImage:
        return Image(difference);
      case DifferenceKind::kVolumeOptions:
        return Add(
            &found_.harms,
            "the volume " + name + " was created with different options" + BothSides(difference),
            "revert the options of " + name + " in the Compose file to the original ones (" +
                difference.now + "); do not remove the volume, which holds the data");
      case DifferenceKind::kNetworkOptions:
        return Add(&found_.harms,
                   "the definition of network " + name +
                       " has changed, so Compose would disconnect its containers and recreate it",
                   "revert that change under networks in the Compose file; apply it separately, "
                   "when the whole project can be down");
      case DifferenceKind::kVariable:
      case DifferenceKind::kSetting:
        return Setting(difference, difference.loss || name == "path.data" ||
                                       name == "cluster.name" || LosesRepository(difference));
    }
  }

 private:
  void Add(std::vector<Problem>* list, const std::string& what, const std::string& remedy) {
    list->push_back(ProblemAt(Place(*match_.spec), what, remedy));
  }

  // In other rollouts P17 judges path.repo.
  bool LosesRepository(const Difference& difference) const {
    return in_.request.kind == Kind::kRollback && difference.name == "path.repo" &&
           difference.next.empty();
  }

  void Setting(const Difference& difference, bool loss) {
    if (difference.name == kAdminPassword && !loss)
      return Add(&found_.changes, difference.name + " would change, but admin keeps its password",
                 "only the first start of a cluster reads it, so log in with the present one");
    Add(loss ? &found_.losses : &found_.changes, difference.name + BothSides(difference),
        difference.fix.empty()
            ? "if a change is not intended, make the Compose file match the running container"
            : "to keep it, write under service " + match_.service->name + ": " + difference.fix);
  }

  void Image(const Difference& difference) {
    // The rollout names another image anyway.
    if (in_.request.kind != Kind::kRestart || in_.request.HasTarget()) return;
    const std::string keep =
        container_.image != match_.service->image
            ? "name " + container_.image + " in the Compose file again"
            : "tag the running image again: docker tag " +
                  (container_.image_id.empty() ? "IMAGE-ID" : container_.image_id) + " " +
                  match_.service->image;
    const std::string detour = DetourFromFiles(in_, match_);
    Add(&found_.harms,
        "a restart would be an upgrade, because " + difference.name +
            " now refers to a different image on its host" + BothSides(difference),
        !detour.empty() ? detour
                        : keep + " on " + match_.spec->host + "; or roll out the new one: " +
                              printed::UpgradeFromFiles(in_.spec.name));
  }

  [[nodiscard]] bool ChangesMajor() const {
    const auto from = match_.node == nullptr ? std::nullopt : ParseVersion(match_.node->version);
    const auto to = ParseVersion(in_.request.to_version);
    return from && to && from->major != to->major;
  }

  void Mount(const Difference& difference) {
    const std::string& at = difference.name;
    // P15 reports it, and examines the same nodes.
    const bool has_p15 = !in_.matches.empty() && !in_.request.adopt && !in_.request.drain;
    if (has_p15 && std::ranges::count(data_, at) > 0 && GetsDataVolume(*match_.service, at)) return;
    std::string remedy =
        difference.now.empty()
            ? "remove the mount at " + at + " from the Compose file"
            : "make the Compose file mount " + difference.now + " at " + at + ", written in full";
    if (!difference.fix.empty()) remedy = difference.fix + ", or " + remedy;
    if (OverlapsAny(at, data_)) {
      return Add(&found_.harms, "its data at " + at + " would be elsewhere" + BothSides(difference),
                 remedy);
    }
    const std::vector<PathFault>& faults = match_.service->path_faults;
    if (const auto lost = std::ranges::find(faults, at, &PathFault::path); lost != faults.end()) {
      const PathAdvice advice = *AdviseOnPaths(
          {*lost}, {match_.service->name, match_.spec->host, container_.image, container_.name});
      return Add(difference.loss || lost->is_in_container ? &found_.losses : &found_.changes,
                 advice.problem, advice.InOneLine());
    }
    const bool drops_old_options =
        at.ends_with("/jvm.options") && difference.next.empty() && ChangesMajor();
    // P31, P50, P17 and the trial start ask for these changes themselves.
    const bool advised =
        drops_old_options || HidesProgram(at) || at == PluginFolder() ||
        ConfigMountHasMoved(in_, match_, at) ||
        (HoldsSnapshots(at) && !in_.world.repository.verified && !difference.next.empty());
    if (difference.loss && !advised) return Add(&found_.losses, at + BothSides(difference), remedy);
    if (at.find(kSecurityDirectory) != std::string::npos && !difference.now.empty() &&
        !difference.next.empty() && match_.service->comparison &&
        std::ranges::any_of(match_.service->comparison->edited_files, [this](const auto& file) {
          return IsSecurityConfiguration(match_, file);
        }))
      return;
    Setting({difference.kind, at, difference.now, difference.next}, false);
  }

  void File(const Difference& difference) {
    const std::string& path = difference.name;
    const auto holds = [&](const std::string& data) { return Covers(data, path); };
    if (std::ranges::any_of(data_, holds)) return;  // P15 reports it
    if (difference.now == "added" && IsPluginOfNewImage(path)) return;
    Add(difference.loss || HoldsSnapshots(path) ? &found_.losses : &found_.changes,
        path + " was " + difference.now + " inside the container, and recreating it discards that",
        KeepFile(difference));
  }

  std::string KeepFile(const Difference& difference) const {
    std::string path = difference.name;
    if (difference.now == "deleted") return "use an image without " + path;
    if (Covers(PluginFolder(), path) && in_.request.kind != Kind::kRestart) {
      return "use an image of the target version that contains " + path;
    }
    // The keystore is replaced by a rename, which fails on a mounted file. With a configured
    // opensearch.yml the demo installer writes no certificates.
    if (path.ends_with("/config/opensearch.keystore") || path.ends_with("/config/opensearch.yml")) {
      path.erase(path.rfind('/'));
    }
    const std::string copy = match_.project->working_dir + "/" + match_.service->name + "-" +
                             path.substr(path.rfind('/') + 1);
    return "on " + match_.spec->host + ": docker cp -a " + ShellWord(container_.name + ":" + path) +
           " " + ShellWord(copy) + ", chown the copy to the container's user, and add \"" + copy +
           ":" + path + "\" under volumes of " + match_.service->name +
           (path.ends_with("/config")
                ? "; for another major version, replace its jvm.options by the new image's"
                : "");
  }

  bool HoldsSnapshots(const std::string& path) const {
    return match_.node != nullptr && OverlapsAny(path, match_.node->repo_paths);
  }

  bool IsPluginOfNewImage(const std::string& path) const {
    const std::string wanted = WantedImage(in_.request, match_.service->image);
    return std::ranges::any_of(match_.project->images, [&](const ImageView& image) {
      return image.reference == wanted && image.entries &&
             std::ranges::any_of(*image.entries, [&](const std::string& plugin) {
               return path == PluginFolder() + "/" + plugin;
             });
    });
  }

  const CheckInput& in_;
  const Match& match_;
  const ContainerView container_;
  const std::vector<std::string>& data_;
  RecreateFindings& found_;
};

}  // namespace

bool HidesProgram(const std::string& destination) {
  const std::string home = PluginFolder().substr(0, PluginFolder().rfind('/'));
  return Covers(destination, home) || destination == home + "/bin" ||
         destination == home + "/lib" || destination == home + "/modules" ||
         destination == home + "/jdk";
}

Problem NotCompared(const Match& match) {
  return {"the agent did not inspect the container of " + Place(*match.spec),
          "check the service with drover host show " + match.spec->host};
}

void JudgeDifferences(const CheckInput& in, const Match& match,
                      const std::vector<std::string>& data, RecreateFindings* found) {
  DifferenceJudge judge(in, match, data, found);
  for (const Difference& difference : match.service->differences) judge.Take(difference);
  const auto& comparison = match.service->comparison;
  if (!comparison) return found->unknown.push_back(NotCompared(match));
  const std::string place = Place(*match.spec);
  for (const std::string& file : comparison->edited_files) {
    if (!IsSecurityConfiguration(match, file)) continue;
    found->changes.push_back(ProblemAt(
        place, file + " was edited, but a restart does not apply it",
        "the Security plugin reads its index instead: load the file with securityadmin.sh"));
  }
  for (const std::string& gap : comparison->gaps) {
    found->unknown.push_back(
        ProblemAt(place, gap, "fix that on " + match.spec->host + " and check again"));
  }
  for (const std::string& at : comparison->unverified_mounts) {
    (OverlapsAny(at, data) ? found->unknown : found->changes)
        .push_back(ProblemAt(place, "the agent cannot see which directory is mounted at " + at,
                             kShowHostToAgent));
  }
}

}  // namespace drover::rollout
