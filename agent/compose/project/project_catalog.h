// The projects of this host that the policy allows, and what Compose makes of their files.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_PROJECT_CATALOG_H_
#define DROVER_AGENT_COMPOSE_PROJECT_PROJECT_CATALOG_H_

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/compose/project/compose.h"
#include "agent/compose/project/compose_config.h"
#include "agent/compose/project/discovery.h"
#include "agent/docker/engine.h"
#include "agent/policy/policy_file.h"

namespace drover::agent {

struct ImageEdit;

// What one look at the host showed.
struct HostScan {
  std::vector<ProjectPlace> places;
  // By project and name: the services that have a container, each as that was started.
  std::map<std::pair<std::string, std::string>, ProjectPlace> services;
  std::vector<ContainerSummary> containers;  // of Compose, without one-off ones
  Status engine;                             // why containers are missing

  // The container of a service: a running one before others, then the one with the lowest number.
  const ContainerSummary* ContainerOf(const std::string& project, const std::string& service) const;
  // How many containers it has, as it is scaled.
  uint32_t CountOf(const std::string& project, const std::string& service) const;
};

// One way of running Compose for services of a project, and its files as they were read.
struct ReadWay {
  ProjectPlace place;
  std::set<std::string> services;  // those that have a container and are run so
  StatusOr<ProjectFiles> files;
};

// What is found in several files at once, each service being run in its own way.
struct ProjectView {
  std::vector<ReadWay> ways;  // the project's own comes first
  // By service: the configuration that it is run with. Without services whose profiles are off.
  std::map<std::string, std::shared_ptr<const ResolvedConfig>> services;
  std::map<std::string, Status> errors;  // of services whose way does not resolve
  Status error;                          // set where no service's does

  // Of all ways, each once.
  std::vector<ProjectFile> Files() const;
};

// The way in which a service is run; one without a container like the first that could be read.
// Null: no file has it.
const ReadWay* WayOf(const std::vector<ReadWay>& ways, const std::string& service);

// Thread safe.
class ProjectCatalog {
 public:
  // All outlive this.
  ProjectCatalog(Engine* engine, Compose* compose, PolicyFile* policy,
                 Variables::Environment environment);

  HostScan Scan();

  // UNKNOWN_PROJECT or INVALID_PROJECT as VerbError.
  static StatusOr<ProjectPlace> Find(const HostScan& scan, const std::string& name);

  // The same for one of its services: as its own container was started, or else the project. Its
  // profiles are on. An empty `service` is the project itself.
  static StatusOr<ProjectPlace> Find(const HostScan& scan, const std::string& name,
                                     const std::string& service);

  // The service's container as it is now. UNKNOWN_SERVICE if it has none; otherwise as Find.
  StatusOr<ContainerDetail> FindContainer(const std::string& project, const std::string& service);

  // Adds to `place` what the containers of `services` show of the shell that they were started in,
  // and then what other containers that were started the same way add to that.
  // `files` are read again if a tag is among that. It is taken from `image` if that is not empty.
  void AddShell(const HostScan& scan, const std::set<std::string>& services, ProjectFiles* files,
                ProjectPlace* place, const std::string& image = "");

  // Reads the project's files, wherever they lie. INVALID_PROJECT where they do not parse;
  // POLICY_DENIED where the project's folder lies outside of the policy's roots.
  StatusOr<ProjectFiles> Open(const ProjectPlace& place);

  // Reads the files of each way in which services of `project` are run.
  std::vector<ReadWay> Read(const HostScan& scan, const ProjectPlace& project);

  // Reads `project` and resolves it by `resolve`, once for each way.
  using Resolver = std::function<StatusOr<std::shared_ptr<const ResolvedConfig>>(
      const ProjectPlace& place, const ProjectFiles& files)>;
  ProjectView View(const HostScan& scan, const ProjectPlace& project, const Resolver& resolve);

  // What `config` says of the project; asked once for the same files. INVALID_PROJECT with
  // Compose's words where it refuses them.
  StatusOr<std::shared_ptr<const ResolvedConfig>> Resolve(const ProjectPlace& place,
                                                          const ProjectFiles& files,
                                                          const RunOptions& options);

  // The same asked now, with the values of environment variables; remembered without them.
  StatusOr<ResolvedConfig> ResolveAfresh(const ProjectPlace& place, const ProjectFiles& files,
                                         const RunOptions& options);

  // Asks what `config` will say once `edit` is written, so that it is known then. Asks nothing
  // where that depends on where the edited file lies.
  void Foresee(const ProjectPlace& place, const ProjectFiles& files, const ImageEdit& edit,
               const RunOptions& options);

  // What Compose said of these very files; null where it was not asked, or refused them.
  std::shared_ptr<const ResolvedConfig> Known(const ProjectPlace& place, const ProjectFiles& files);

  const Variables::Environment& environment() const { return environment_; }

 private:
  using Remembered = StatusOr<std::shared_ptr<const ResolvedConfig>>;

  // Sets in whose environment the service's container was started.
  void AddOperator(const std::string& service, ProjectPlace* place);
  std::shared_ptr<std::mutex> AskingOf(const ProjectPlace& place, const ProjectFiles& files);
  std::optional<Remembered> Recall(const ProjectPlace& place, const ProjectFiles& files);
  void Remember(const ProjectPlace& place, const ProjectFiles& files,
                StatusOr<ResolvedConfig> config);
  // What Compose says now; remembered.
  StatusOr<ResolvedConfig> Ask(const ProjectPlace& place, const ProjectFiles& files,
                               const RunOptions& options);
  StatusOr<ResolvedConfig> Config(const ProjectPlace& place, const ProjectFiles& files,
                                  const RunOptions& options);

  Engine* const engine_;
  Compose* const compose_;
  PolicyFile* const policy_;
  const Variables::Environment environment_;
  std::mutex mutex_;
  // By the way in which Compose is run, and the fingerprint of the files.
  std::map<std::pair<std::string, std::string>, Remembered> remembered_;
  // Held while Compose is asked, so that a report does not ask beside a verb.
  std::map<std::string, std::shared_ptr<std::mutex>> asking_;
  // By container id: they do not change.
  std::map<std::string, std::vector<ContainerMount>> mounts_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_PROJECT_CATALOG_H_
