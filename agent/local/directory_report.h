// Decides which Compose projects a path on the command line means.
#ifndef DROVER_AGENT_LOCAL_DIRECTORY_REPORT_H_
#define DROVER_AGENT_LOCAL_DIRECTORY_REPORT_H_

#include <set>
#include <string>
#include <vector>

#include "agent/docker/engine.h"

namespace drover::agent {

struct DirectoryReport {
  // The containers of those projects, stopped ones too.
  std::vector<ContainerSummary> containers;
  // Why OpenSearch runs in none of them, and what to do. Empty if it does.
  std::string problem;
  // Where the project was started, if that directory does not exist on this host.
  std::string missing_directory;
};

// A guess by name, for a container in which OpenSearch does not run.
bool HasOpenSearchImage(const ContainerSummary& container);
bool HasElasticsearchImage(const ContainerSummary& container);

// `path` is a directory or a Compose file, without symlinks. It means the projects that were
// started in it or with a file in it. If none of those has OpenSearch, it means the projects in its
// subdirectories, unless it is a system or home directory. `nodes` names the containers in which
// OpenSearch runs.
DirectoryReport ReportDirectory(const std::string& path,
                                const std::vector<ContainerSummary>& containers,
                                const std::set<std::string>& nodes);

// All containers of the Compose projects that have a running or stopped OpenSearch node.
std::vector<ContainerSummary> ProjectsWithNodes(const std::vector<ContainerSummary>& containers,
                                                const std::set<std::string>& nodes);

}  // namespace drover::agent

#endif  // DROVER_AGENT_LOCAL_DIRECTORY_REPORT_H_
