#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/checks/mounts.h"

namespace drover::rollout {
namespace {

using FileState = AnalysisFileView::State;

// A relative path begins at the configuration directory, whose place depends on the image.
bool MountHoldsFile(const std::string& mount, const std::string& file) {
  if (file.starts_with('/')) return Covers(mount, file);
  for (size_t end = file.find('/'); end != std::string::npos; end = file.find('/', end + 1)) {
    if (mount.ends_with("/" + file.substr(0, end))) return true;
  }
  return mount.ends_with("/" + file) || mount.ends_with("/config");
}

// A file that is mounted by itself stays the old one for the container once an editor or Git has
// replaced it. So what the running node reads says nothing about the next one.
bool NextContainerGetsAnother(const Match& match, const std::string& file) {
  return match.service != nullptr &&
         std::ranges::any_of(match.service->differences, [&file](const Difference& one) {
           return one.kind == DifferenceKind::kMount && MountHoldsFile(one.name, file);
         });
}

struct FileUsers {
  std::set<std::string> indexes, nodes;
};
// By state, file and reason.
using FileResults = std::map<std::tuple<FileState, std::string, std::string>, FileUsers>;

FileResults GroupFiles(const CheckInput& in, const std::vector<AnalysisFileView>& views) {
  const std::vector<std::string>& restarted = in.request.members;
  FileResults results;
  for (AnalysisFileView view : views) {
    if (!restarted.empty() && std::ranges::count(restarted, view.node) == 0) continue;
    const auto match = std::ranges::find(in.matches, view.node, &Match::Name);
    if (match != in.matches.end() && NextContainerGetsAnother(*match, view.file)) {
      view.state = FileState::kUntestable;
      view.reason = "it was replaced on the host, and the running container still has the old one";
    }
    FileUsers& users = results[{view.state, view.file, view.reason}];
    users.indexes.insert(view.indexes.begin(), view.indexes.end());
    users.nodes.insert(view.node);
  }
  return results;
}

Finding RunP51(const CheckInput& in) {
  constexpr char kTestYourself[] = "make sure that the file exists and is valid";
  const auto& views = in.world.inspection.analysis_files;
  if (!views.ok()) {
    return Warn("the indexes' analysis settings could not be read: " + Message(views.status()),
                "check again, or make sure that the files they name exist and are valid");
  }
  std::vector<Problem> faulty, unanswered, untestable;
  std::vector<std::string> loaded;
  for (const auto& [key, users] : GroupFiles(in, *views)) {
    const auto& [state, file, reason] = key;
    const std::string what = file + " of " + (users.indexes.size() == 1 ? "index " : "indexes ") +
                             Join({users.indexes.begin(), users.indexes.end()}, 3);
    const std::string where =
        " on " + Join({users.nodes.begin(), users.nodes.end()}, 3) + ": " + reason;
    if (state == FileState::kLoads) {
      if (std::ranges::count(loaded, file) == 0) loaded.push_back(file);
    } else if (state == FileState::kFaulty) {
      faulty.push_back({what + " does not load" + where,
                        "correct or restore " + file +
                            ", and restart no node until then: it could not open those shards",
                        file});
    } else if (state == FileState::kUnanswered) {
      unanswered.push_back(
          {what + " was not tested" + where,
           "check again; on a secured cluster, Drover's role needs indices:admin/analyze"});
    } else {
      untestable.push_back({what + " cannot be tested" + where, kTestYourself});
    }
  }
  if (!faulty.empty()) return BlockOf(faulty);
  if (!unanswered.empty()) return WarnOf(unanswered);
  if (!untestable.empty()) return NotCheckedOf(untestable);
  return Pass(loaded.empty() ? "no open index reads an analysis file"
                             : "the nodes can load " + Join(loaded));
}

}  // namespace

Check P51() {
  return {.id = "P51",
          .title = "Analysis files",
          .asks =
              "GET _cluster/state/metadata: index.analysis; POST _analyze on each node, with the "
              "components that read a file",
          .repeat = Repeat::kOnce,
          .run = &RunP51};
}

}  // namespace drover::rollout
