// Input: a line with the wanted image of the service `os`, a Compose file, "\n====\n", an env file.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "agent/compose/editing/image_editor.h"
#include "agent/docker/image_reference.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

// The loader needs the files to exist; it gets their contents from memory.
struct EmptyProject {
  EmptyProject() {
    std::string pattern = std::filesystem::temp_directory_path() / "drover-fuzz-XXXXXX";
    Require(::mkdtemp(pattern.data()) != nullptr, "a temporary directory can be created");
    place.name = "project";
    place.working_dir = std::filesystem::canonical(pattern);
    place.files = {place.working_dir + "/compose.yaml"};
    place.env_files = {place.working_dir + "/.env"};
    std::ofstream(place.files[0]).close();
    std::ofstream(place.env_files[0]).close();
  }
  ~EmptyProject() { std::filesystem::remove_all(place.working_dir); }
  agent::ProjectPlace place;
};

// Whether two documents are equal except for the scalar `image` of the first, and its aliases.
bool EqualExcept(const YAML::Node& image, const YAML::Node& before, const YAML::Node& after) {
  if (before.is(image)) return after.IsScalar();
  if (before.Type() != after.Type() || before.size() != after.size()) return false;
  if (before.IsScalar()) return before.Scalar() == after.Scalar();
  for (auto a = before.begin(), b = after.begin(); a != before.end(); ++a, ++b) {
    const bool equal = before.IsMap() ? EqualExcept(image, a->first, b->first) &&
                                            EqualExcept(image, a->second, b->second)
                                      : EqualExcept(image, *a, *b);
    if (!equal) return false;
  }
  return true;
}

void CheckEdit(const agent::ProjectPlace& place, const agent::ProjectFiles& before,
               const agent::WantedEdit& wanted, const agent::ImageEdit& edit) {
  std::map<std::string, std::string> texts = before.Texts();
  Require(texts.at(edit.path) == edit.old_text, "the edit records the original file");
  Require(edit.already_set == (edit.new_text == edit.old_text), "a file changes only if it must");
  texts[edit.path] = edit.new_text;
  const auto after = agent::LoadProjectFiles(place, {}, texts);
  Require(after.ok(), "the edited project loads");
  std::map<std::string, std::string> images = agent::AllImages(*after);
  Require(agent::SameImage(images[wanted.service], wanted.image), "the service has the new image");
  for (const auto& [service, image] : agent::AllImages(before)) {
    Require(service == wanted.service || images[service] == image || edit.others.contains(service),
            "every other service that changes is reported");
  }
  Require(EqualExcept(agent::FindImageSite(before, wanted.service).value().node,
                      before.groups[0].documents[0].root, after->groups[0].documents[0].root),
          "nothing else in the Compose file changes");
  const auto again = agent::PlanImageEdit(place, *after, {}, wanted);
  Require(again.ok() && again->already_set, "repeating the edit changes nothing");
}

}  // namespace

void CheckInput(const std::string& input) {
  static const EmptyProject project;
  const agent::ProjectPlace& place = project.place;
  const auto [image, rest] = Cut(input, "\n");
  const auto [compose, env] = Cut(rest, "\n====\n");
  // These keys would make the loader read arbitrary paths.
  for (const char* key : {"file", "include", "build"}) {
    if (compose.find(key) != std::string::npos) return;
  }
  const auto files =
      agent::LoadProjectFiles(place, {}, {{place.files[0], compose}, {place.env_files[0], env}});
  if (!files.ok()) return;
  const agent::WantedEdit wanted{"os", image, agent::ResolveImage(*files, "os").value_or("")};
  const auto edit = agent::PlanImageEdit(place, *files, {}, wanted);
  if (edit.ok()) CheckEdit(place, *files, wanted, *edit);
}

}  // namespace drover::fuzz
