// The files of one Compose project as they are on disk: Compose files, env files, and what they
// pull in by `include`, `extends` and `env_file`.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_PROJECT_FILES_H_
#define DROVER_AGENT_COMPOSE_PROJECT_PROJECT_FILES_H_

#include <yaml-cpp/yaml.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/compose/project/variables.h"
#include "common/base/status.h"

namespace drover::agent {

// A project, or one service of it, as it was found, not yet read: how Compose is run there.
struct ProjectPlace {
  std::string name;
  std::string working_dir;             // absolute
  std::vector<std::string> files;      // Compose files in the order of -f, absolute
  std::vector<std::string> env_files;  // as its containers were made with; empty: `.env`
  std::string made_by;                 // Compose version that made its containers; may be empty
  std::string error;                   // why it cannot be used, for the report
  std::string started_in = {};         // PWD of whoever started it; empty: working_dir
  std::string home = {};               // HOME of whoever started it; empty: the agent's own
  // What else that shell had, by name (shell_variables.h); may hold secrets.
  std::map<std::string, std::string> shell = {};
  std::string container = {};  // id of the one whose labels tell all this; empty: a folder
  // Services whose profiles are on: those that have a container, and the one that is asked for.
  std::set<std::string> services = {};
  // False where its folder is not on this host or not below the policy's roots.
  bool ours = true;
  // Service → the variable of `shell` that is the tag of its image.
  std::map<std::string, std::string> tag_variables = {};
  std::set<std::string> exported = {};  // names in `shell` whose values no default explains
};

struct ProjectFile {
  std::string path;       // as Compose is told
  std::string real_path;  // without symlinks
  std::string text;
  std::string sha256;
};

// A Compose file in the order of merging.
struct ComposeDocument {
  int file = 0;  // index into ProjectFiles::files
  YAML::Node root;
};

// Compose files that are merged with each other and share their variables: the project's own, and
// one group for each `include`.
struct FileGroup {
  std::vector<ComposeDocument> documents;
  Variables variables;
};

struct ProjectFiles {
  std::string working_dir;
  std::string env_file;            // where a variable of the project belongs, there or not
  std::vector<ProjectFile> files;  // everything that was read
  std::vector<FileGroup> groups;   // the first is the project's own
  // For `extends`: the file it stands in and its text → the file meant, and that file's document.
  std::map<std::pair<int, std::string>, int> extended;
  std::map<int, YAML::Node> extended_roots;

  // Changes whenever a file, its path or a variable of the environment that Compose reads changes.
  std::string Fingerprint() const;
  // By real path: for reading the project again without its files.
  std::map<std::string, std::string> Texts() const;
};

// Reads `place`. `replaced` gives other texts for real paths: what an edit would make of them.
// INVALID_ARGUMENT "path:line:column: …" where a file does not parse, NOT_FOUND where one is
// missing.
StatusOr<ProjectFiles> LoadProjectFiles(const ProjectPlace& place,
                                        const Variables::Environment& environment,
                                        const std::map<std::string, std::string>& replaced = {});

// The scalar that sets a service's image, and the variables that apply there.
struct ImageSite {
  int file = 0;
  YAML::Node node;
  const Variables* variables = nullptr;
};

// The site of the last file that sets the image, through merge keys and `extends`. NOT_FOUND where
// the project has no such service; FAILED_PRECONDITION where the service has no image.
StatusOr<ImageSite> FindImageSite(const ProjectFiles& files, const std::string& service);

// Names of all services, sorted.
std::vector<std::string> ServiceNames(const ProjectFiles& files);

// The profiles of each service that is in one.
std::map<std::string, std::set<std::string>> ServiceProfiles(const ProjectFiles& files);

// The profiles to be named so that `services` are on, and no others where that can be had; and
// those that are on by COMPOSE_PROFILES.
std::set<std::string> ProfilesInUse(const ProjectFiles& files,
                                    const std::set<std::string>& services);

// One `services:` entry, and the file it stands in.
struct ServiceDefinition {
  int file = 0;
  YAML::Node node;
};

// A service in one document, followed by what it extends, what that extends, and so on. Empty where
// the document does not have it.
std::vector<ServiceDefinition> DefinitionsOf(const ProjectFiles& files,
                                             const ComposeDocument& document,
                                             const std::string& service);

// "path:line:column" of a node.
std::string Where(const ProjectFiles& files, int file, const YAML::Mark& mark);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_PROJECT_FILES_H_
