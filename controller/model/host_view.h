// A host with its projects and containers, as the engine sees it.
#ifndef DROVER_CONTROLLER_MODEL_HOST_VIEW_H_
#define DROVER_CONTROLLER_MODEL_HOST_VIEW_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/health/node_run.h"
#include "controller/model/container_comparison.h"
#include "controller/model/hook_view.h"
#include "controller/model/kept_rehearsal.h"
#include "controller/model/node_facts.h"
#include "controller/model/path_fault.h"

namespace drover::rollout {

// A container's mount. type is "volume", "bind" or "tmpfs".
struct MountView {
  std::string type, name, source, destination;
  bool anonymous = false;
  bool read_only = false;
  uint64_t device = 0;  // the file system of `source`; 0 if it is unknown
};

struct ContainerView {
  std::string id, name, image, image_id, state, health, hostname;
  int exit_code = 0, restart_count = 0;
  bool oom_killed = false;
  Time started_at{}, finished_at{};
  std::vector<MountView> mounts;
  struct Port {
    std::string host_ip;
    int host_port = 0, container_port = 0;
    bool ephemeral = false;  // Docker chooses the host port at each start
  };
  std::vector<Port> ports;
  std::string restart_policy;  // the Engine's word; empty where the agent does not say
  uint64_t image_bytes = 0;    // of its image on the host; 0: not known
  // Empty where it does not run or was not asked for. `parent` is 0 for what started first.
  struct Process {
    int64_t pid = 0, parent = 0;
    std::string program;  // its name alone: arguments can hold secrets
  };
  std::vector<Process> processes;
  std::vector<std::string> addresses = {}, aliases = {};  // in its networks
  bool host_network = false;
  std::optional<health::NodeRun> run = std::nullopt;               // if it looks like a node
  std::string health_output = {};                                  // of a health check that fails
  std::optional<health::DashboardsRun> dashboards = std::nullopt;  // if it looks like Dashboards
  bool closed = false;                 // a rollback has started it so that clients cannot reach it
  std::string network_container = {};  // the ID of the one whose network namespace it shares
};

// "HOST/PROJECT/SERVICE" → its container as last reported, or no value if it has none. A service is
// absent if its agent or its Engine does not answer.
using ContainerReports = std::map<std::string, std::optional<ContainerView>>;

// An image that was asked for, as one host has it.
struct ImageView {
  std::string reference;
  bool present = false;
  uint64_t bytes = 0;
  // The names in the folder that was asked for; nothing where it could not be read, then `error`.
  std::optional<std::vector<std::string>> entries;
  std::string error;
  std::vector<std::string> paths = {};  // those that were asked for and are in it
  // Of one that is not on the host: what its registry says of it.
  std::string digest = {};     // empty: not known
  std::string not_found = {};  // that there is none, in its words
  std::string id = {};         // of one that is present
};

// What would give a service another image.
struct ImageEdit {
  std::string service, image;
  std::string path;  // the file that would be written
  // Other services that take their image from the same place → what they would get.
  std::map<std::string, std::string> others;
  std::string error;                        // why it cannot be done, and what to do
  int line = 0;                             // the first that would change; 0: none, or not known
  std::vector<std::string> variables = {};  // that would get another value
  bool tracked = false;                     // by Git
  bool operator==(const ImageEdit&) const = default;
};

enum class DifferenceKind : uint8_t {
  kMount,
  kImage,
  kVolumeOptions,
  kVariable,
  kSetting,
  kFile,
  kNetworkOptions
};

// In what the container that Compose would make now is not the one that is there.
struct Difference {
  DifferenceKind kind = DifferenceKind::kSetting;
  std::string name;          // "/usr/share/opensearch/data", "path.repo"
  std::string now, next;     // empty: it has none
  bool loss = false;         // the new container would lack something
  std::string fix = {};      // what to write in the project's files to keep it
  bool unused_file = false;  // `name` is a Compose file that neither container uses
  bool operator==(const Difference&) const = default;
};

// What a backup of a node's data would cost.
struct BackupEstimate {
  uint64_t copied_bytes = 0;
  // Where it would be written, and the ID and free space of that file system.
  std::string directory = {};
  uint64_t device = 0, free_bytes = 0;
  bool on_data_disk = false;
  bool links = false;
};

struct ServiceView {
  std::string name;
  std::string image;  // as the configuration resolves now
  std::optional<ContainerView> container;
  std::map<std::string, std::string> environment;  // only the keys that were asked for
  std::string hostname;
  Millis stop_grace_period{};
  std::vector<Difference> differences;       // only where it was asked afresh
  int containers = 0;                        // `container` is one of them
  std::string error = {};                    // why it does not resolve, where others do
  std::set<std::string> set_variables = {};  // of those that were asked for
  // Set if `differences` covers the whole container.
  std::optional<ContainerComparison> comparison = std::nullopt;
  std::string image_variable = {};  // no file sets it: `image` has its value from the container
  std::string image_id = {};        // of `image` on the host; empty if it is not there
  bool built = false;               // it has `build:`
  std::shared_ptr<const NodeFacts> node = {};  // only if a repair asks
  // The values in the container, where they differ from `environment`.
  std::map<std::string, std::string> running_environment = {};
  // These two are only for a plan.
  std::string return_obstacle = {};  // why its container could not be created again
  std::optional<BackupEstimate> backup = std::nullopt;
  // Why its data could not be restored or set aside; empty if it could. No value: not checked.
  std::optional<std::string> restore_obstacle = std::nullopt;
  // These three are described in drover.agent.v1.Service.
  std::map<std::string, std::string> depends_on = {};
  std::vector<std::string> compose = {};
  std::vector<std::string> unset_variables = {};
  std::vector<PathFault> path_faults = {};
  std::string return_backup = {};  // the name of its temporary backup; only if it was asked afresh
};

struct ProjectView {
  std::string name, working_dir;
  std::map<std::string, std::string> file_sha256;  // path → hash, every file of the project
  std::vector<ServiceView> services;
  std::string error;  // set where the project could not be resolved
  // What the host's policy says against the images that were asked about, or against the verbs that
  // an upgrade needs; a sentence each.
  std::vector<std::string> denials;
  std::vector<ImageView> images;      // those that were asked for
  std::vector<ImageEdit> edits = {};  // the same
  bool denied_by_policy = false;      // the first denial can be lifted in the policy file
  std::vector<std::string> inactive_services = {};  // their profiles are off

  const ServiceView* Service(const std::string& service) const;
  // Null where it was not asked for.
  const ImageEdit* Edit(const std::string& service, const std::string& image) const;
};

struct DiskView {
  std::string path;
  uint64_t total_bytes = 0, free_bytes = 0;
  bool holds_copies = false;  // cold copies of data volumes go there
};

// How long an agent gets to reconnect, also after the controller has started.
inline constexpr Millis kReconnectGrace = std::chrono::minutes(1);

struct HostView {
  std::string name;
  HostId id;
  bool known = false;  // enrolled and not revoked
  bool connected = false, cordoned = false;
  std::string agent_version, engine_version, engine_error;
  std::vector<std::string> compose_versions;
  std::vector<std::string> policy_summary;
  std::vector<ProjectView> projects;
  std::vector<DiskView> disks;  // the first one is that of the Engine's images and volumes
  std::map<std::string, std::string> kernel_settings;  // "vm.max_map_count" → "262144"
  uint64_t memory_available_bytes = 0;                 // 0: not known
  Millis clock_offset{};                               // the host's clock less the controller's
  std::optional<Time> last_seen, connected_since;
  uint32_t protocol = 0;                         // see agent_protocol.h
  std::string boot_id = {};                      // empty: not known
  std::optional<Time> booted_at = std::nullopt;  // by the controller's clock
  std::map<std::string, HookView> hooks = {}, actions = {};
  std::optional<KeptRehearsal> kept_rehearsal = std::nullopt;
  std::vector<std::string> removed_backups = {};  // see drover.agent.v1.HostReport
  std::set<std::string> addresses = {};           // IPv4
  Time awaited_until{};  // it has not connected since the controller's start, and has time for that

  const ProjectView* Project(const std::string& project) const;
};

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_MODEL_HOST_VIEW_H_
