// Describes the host in reports and in Hello (report.cc).
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_HOST_REPORTER_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_HOST_REPORTER_H_

#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "agent/compose/inspection/node_runs.h"
#include "agent/compose/project/project_catalog.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

// Thread safe.
class HostReporter {
 public:
  struct Parts {
    Engine* engine = nullptr;
    Compose* compose = nullptr;
    ProjectCatalog* catalog = nullptr;
    PolicyFile* policy = nullptr;
    Clock* clock = nullptr;
    std::string state_dir;
    NodeRuns* runs = nullptr;
  };

  explicit HostReporter(Parts parts) : parts_(std::move(parts)) {}

  // As in HostVerbs.
  v1::HostReport Report();
  void FillHello(v1::Hello* hello);

 private:
  v1::Project ReportProject(const HostScan& scan, const ProjectPlace& place);
  void AddDisks(const HostScan& scan, v1::HostReport* report);
  static void AddKernelSettings(v1::HostReport* report);
  // To a Hello or a HostReport.
  void AddVersions(auto* message);

  const Parts parts_;
  std::mutex hello_mutex_;
  std::optional<SteadyTime> asked_spellings_at_;
  std::string engine_version_;  // at that time
};

// In bytes; 0 if it is not known.
uint64_t AvailableMemory();

// The files, services and containers of a project. `fresh` is as in NodeRuns::Read.
v1::Project DescribeProject(Engine* engine, const HostScan& scan, const ProjectPlace& place,
                            const ProjectView& view, NodeRuns* runs, bool fresh);

// Compose with the options for this project; empty if the host has no Compose.
std::vector<std::string> ComposeCommandOf(Compose* compose, const ProjectPlace& place);
// Sets Service.compose.
void AddComposeCommands(Compose* compose, const ProjectView& view, v1::Project* project);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_HOST_REPORTER_H_
