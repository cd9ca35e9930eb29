#include "agent/compose/inspection/writable_layer.h"
#include <fnmatch.h>
#include <algorithm>
#include <filesystem>
#include <map>
#include "agent/compose/containers/next_container.h"
#include "agent/compose/project/outcome.h"
#include "agent/policy/policy.h"

namespace drover::agent {
namespace {

// A marker that is younger than this was not written by the first startup.
constexpr Millis kLongestFirstStartup{600'000};
constexpr size_t kMostFilesReported = 50;
constexpr size_t kMostStartupPaths = 500;
// Each costs a request. Essential files are limited only by the deadline.
constexpr int kMostOtherFilesExamined = 100;

bool PathMatches(const std::string& pattern, const std::string& path) {
  return fnmatch(pattern.c_str(), path.c_str(), FNM_LEADING_DIR) == 0;
}

// A pattern that begins with "!" is an exception to the others.
bool PathMatchesAny(const google::protobuf::RepeatedPtrField<std::string>& patterns,
                    const std::string& path) {
  bool matches = false;
  for (const std::string& pattern : patterns) {
    if (pattern.starts_with('!') && PathMatches(pattern.substr(1), path)) return false;
    matches = matches || PathMatches(pattern, path);
  }
  return matches;
}

std::string ParentPath(const std::string& path) {
  return std::filesystem::path(path).parent_path().string();
}

class WritableLayer {
 public:
  WritableLayer(const LayerQuestion& question, Engine* engine,
                std::map<std::string, FileChange> changes)
      : question_(question),
        container_(question.container),
        engine_(engine),
        changes_(std::move(changes)) {}

  StatusOr<LayerChanges> Differences() {
    FindFirstStartup();
    std::map<std::string, bool> discarded;  // path → whether it is essential
    std::set<std::string> added;
    int others = 0;
    for (const auto& [path, change] : changes_) {
      if (IsExempt(path, change)) continue;
      const bool essential = PathMatchesAny(question_.rules.essential_paths(), path);
      const std::string top = AddedDirectory(path);
      if (discarded.contains(top) && (discarded.at(top) || !essential)) continue;
      if (essential || ++others <= kMostOtherFilesExamined) {
        DROVER_ASSIGN_OR_RETURN(const bool kept, ComesBack(path, change, essential));
        if (kept && essential && change == FileChange::kAdded && added.size() < kMostStartupPaths)
          added.insert(top);
        if (kept) continue;
      }
      discarded[top] = essential;
    }
    for (const auto& [path, essential] : discarded) added.erase(path);
    return LayerChanges{Report(discarded), std::move(added), may_have_edits_};
  }

 private:
  // An entrypoint may write a file only if it is missing, long before the last start.
  void FindFirstStartup() {
    for (const auto& [path, change] : changes_) {
      for (const auto& marker : question_.rules.startup_markers()) {
        if (change != FileChange::kAdded || !PathMatches(marker.first, path)) continue;
        const StatusOr<FileStat> stat = engine_->StatFile(container_.id, path);
        if (!stat.ok() || stat->bytes > marker.second) continue;
        markers_.insert(path);
        whole_seconds_ = stat->whole_second;
        if (stat->modified > container_.created_at + kLongestFirstStartup) continue;
        first_startup_ = {container_.created_at, std::max(first_startup_.until, stat->modified)};
      }
    }
  }

  bool IsExempt(const std::string& path, FileChange change) const {
    const auto child = changes_.lower_bound(path + "/");
    if (child != changes_.end() && LiesUnder(child->first, path)) return true;  // its files count
    if (markers_.contains(path) || question_.injected.contains(path) ||
        PathMatchesAny(question_.rules.ignored_paths(), path))
      return true;
    // Mount points; `init: true` adds one.
    if (MountAt(container_.mounts, path) != nullptr || path.ends_with("/sbin/docker-init"))
      return true;
    // It was copied out, and the new container mounts the copy.
    const ContainerMount* mount = MountAt(question_.next.mounts, path);
    if (mount == nullptr || mount->type != "bind") return false;
    std::error_code error;
    const std::string copy = mount->source + path.substr(mount->destination.size());
    if (!std::filesystem::exists(copy, error)) return change == FileChange::kDeleted;
    if (change == FileChange::kDeleted) return false;
    if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(copy, error)))
      return true;
    // A stock or outdated file of the same name is no copy.
    const StatusOr<FileStat> stat = engine_->StatFile(container_.id, path);
    return stat.ok() && stat->bytes == std::filesystem::file_size(copy, error);
  }

  StatusOr<bool> ComesBack(const std::string& path, FileChange change, bool essential) {
    if (std::chrono::steady_clock::now() > question_.deadline) {
      return DeadlineExceeded("there was no time to examine its " +
                              std::to_string(changes_.size()) + " entries");
    }
    // A deletion shows in the time of the directory.
    const bool deleted = change == FileChange::kDeleted;
    const StatusOr<FileStat> stat =
        engine_->StatFile(container_.id, deleted ? ParentPath(path) : path);
    if (stat.status().code() == StatusCode::kNotFound) return true;  // removed meanwhile
    DROVER_RETURN_IF_ERROR(stat.status());
    if (stat->directory && !deleted) return true;  // it holds no changed file
    const bool copied_in = stat->whole_second && !whole_seconds_;
    if (!copied_in && first_startup_.Contains(stat->modified)) return true;
    if (!copied_in && question_.last_startup.Contains(stat->modified)) {
      may_have_edits_ = may_have_edits_ || (essential && question_.last_startup.is_estimate);
      return true;
    }
    if (change != FileChange::kChanged) return false;
    // Only the owner or the mode differs from the image.
    const StatusOr<FileStat> original = engine_->StatFile(question_.next.stand_in, path);
    return original.ok() && original->bytes == stat->bytes && original->modified == stat->modified;
  }

  // The highest directory above `path` that the image lacks; else `path`.
  std::string AddedDirectory(std::string path) const {
    for (;;) {
      const auto parent = changes_.find(ParentPath(path));
      if (parent == changes_.end() || parent->second != FileChange::kAdded || parent->first == path)
        return path;
      path = parent->first;
    }
  }

  std::vector<v1::Difference> Report(const std::map<std::string, bool>& discarded) const {
    std::vector<v1::Difference> result;
    for (const bool losses : {true, false}) {
      for (const auto& [path, essential] : discarded) {
        if (essential != losses || result.size() >= kMostFilesReported) continue;
        const FileChange change = changes_.at(path);
        v1::Difference& difference = result.emplace_back();
        difference.set_kind(v1::DIFFERENCE_KIND_FILE);
        difference.set_name(ValidUtf8(path));
        difference.set_now(change == FileChange::kAdded     ? "added"
                           : change == FileChange::kDeleted ? "deleted"
                                                            : "changed");
        difference.set_loss(essential);
      }
    }
    return result;
  }

  const LayerQuestion& question_;
  const ContainerDetail& container_;
  Engine* const engine_;
  const std::map<std::string, FileChange> changes_;
  std::set<std::string> markers_;
  TimeRange first_startup_{Time::max(), Time{}};
  bool whole_seconds_ = false;  // the file system keeps no finer times
  bool may_have_edits_ = false;
};

}  // namespace

StatusOr<LayerChanges> LayerDifferences(const LayerQuestion& question, Engine* engine) {
  DROVER_ASSIGN_OR_RETURN(auto changes, engine->ListChanges(question.container.id));
  return WritableLayer(question, engine, std::move(changes)).Differences();
}

}  // namespace drover::agent
