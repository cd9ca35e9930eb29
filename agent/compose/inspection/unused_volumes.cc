#include "agent/compose/inspection/unused_volumes.h"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>

#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/project/outcome.h"
#include "agent/volumes/node_metadata.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr int kMostUnusedVolumes = 20;
constexpr int kMostIndexNames = 500;

// In seconds since the epoch.
int64_t LastWriteIn(const std::string& directory) {
  namespace fs = std::filesystem;
  int64_t last = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator it(directory + "/nodes", error), end; !error && it != end;
       it.increment(error)) {
    if (struct stat info{}; ::lstat(it->path().c_str(), &info) == 0 && S_ISREG(info.st_mode))
      last = std::max<int64_t>(last, info.st_mtime);
  }
  return last;
}

}  // namespace

StatusOr<std::string> DirectoryOfVolume(Engine* engine, const std::string& name) {
  return FolderOfMount(engine, {}, {"volume", name, "", ""});
}

void AddUnusedVolumes(Engine* engine, v1::NodeFacts* facts) {
  const auto names = engine->ListUnusedVolumes();
  if (!names.ok()) return facts->set_unused_volumes_error(ValidUtf8(Message(names.status())));
  std::vector<std::string> unread;
  std::multimap<int64_t, std::pair<std::string, std::string>, std::greater<>> newest;
  for (const std::string& name : *names) {
    const StatusOr<std::string> directory = DirectoryOfVolume(engine, name);
    if (!directory.ok() || ::access(directory->c_str(), R_OK | X_OK) != 0) {
      unread.push_back(name);
    } else if (HasNodeData(*directory)) {
      newest.emplace(LastWriteIn(*directory), std::pair(name, *directory));
    }
  }
  for (const auto& [written_at, place] : newest) {
    if (facts->unused_volumes_size() == kMostUnusedVolumes) {
      unread.push_back(place.first);
      continue;
    }
    const NodeMetadata metadata = ReadNodeMetadata(place.second);
    v1::UnusedVolume& volume = *facts->add_unused_volumes();
    volume.set_name(ValidUtf8(place.first));
    volume.set_version(metadata.node ? metadata.node->version : 0);
    if (metadata.node) volume.set_node_id(ValidUtf8(metadata.node->name));
    volume.mutable_written_at()->set_seconds(written_at);
    for (const auto& [index, created] : metadata.indexes) {
      if (volume.indexes_size() < kMostIndexNames) volume.add_indexes(ValidUtf8(index));
    }
  }
  if (!unread.empty())
    facts->set_unused_volumes_error(ValidUtf8("it did not read " + NearestInWords(unread, "")));
}

}  // namespace drover::agent
