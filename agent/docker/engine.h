// What Drover asks of the Docker Engine: who it is, containers, volumes, images, events, logs,
// pulls.
#ifndef DROVER_AGENT_DOCKER_ENGINE_H_
#define DROVER_AGENT_DOCKER_ENGINE_H_

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent {

struct EngineInfo {
  std::string version;         // "20.10.24"
  std::string api_version;     // what requests are made with
  std::string root_dir;        // where volumes are; empty where the Engine does not say
  std::string image_dir = {};  // where images are; the same unless containerd keeps them
  bool podman = false;
  bool rootless = false;
  std::string own_api_version = {};  // the newest that it supports
};

struct ContainerPort {
  std::string host_ip;
  uint32_t host_port = 0;
  uint32_t container_port = 0;
  bool ephemeral = false;  // the Engine chooses the host port at each start
};

struct ContainerSummary {
  std::string id;
  std::string name;  // without the leading slash
  std::string image;
  std::string image_id;
  std::string state;
  std::map<std::string, std::string> labels;
  std::vector<ContainerPort> ports = {};  // the TCP ports that it publishes now
};

struct ContainerMount {
  std::string type;
  std::string name;
  std::string source;
  std::string destination;
  bool writable = true;
  std::string subpath = {};  // of a volume: the folder in it that is mounted; empty: all of it
};

// A path as the Engine lists it: "/data" for "/data/" and "/x/../data".
std::string CleanPath(const std::string& path);

// Docker gives a volume without a name 64 hexadecimal digits for one.
bool IsAnonymousVolume(const ContainerMount& mount);

struct VolumeDetail {
  std::string name;
  std::string driver;                          // "local", or a plugin's name
  std::map<std::string, std::string> options;  // what its driver was given: "type", "device", "o"
  std::string mountpoint = {};
};

struct ContainerNetwork {
  std::string name;
  std::string address;  // IPv4; empty while it does not run
  std::vector<std::string> aliases = {};
};

struct ContainerLimit {
  std::string name;  // "nofile"
  int64_t soft = 0, hard = 0;
};

// Every field of a container's configuration that is set, by its path in `docker inspect`:
// {"HostConfig", "RestartPolicy", "Name"}, {"Networks", "shop"}. May hold secrets.
using ContainerFields = std::map<std::vector<std::string>, std::string>;

struct ContainerDetail {
  std::string id;
  std::string name;
  std::string image;  // the reference it was made with
  std::string image_id;
  std::string state;
  std::string health;
  std::string error;  // why the Engine could not start it
  int exit_code = 0;
  int restart_count = 0;
  bool oom_killed = false;
  bool tty = false;
  std::string restart_policy;
  std::string hostname;
  Time created_at{};
  Time started_at{};   // the epoch where it never started
  Time finished_at{};  // the epoch where it never ended
  std::map<std::string, std::string> labels;
  std::vector<std::string> environment;  // "NAME=value"; may hold secrets
  std::vector<ContainerMount> mounts;
  std::vector<ContainerPort> ports;
  std::string user;          // empty: the image's
  std::string network_mode;  // "host", "none", "bridge" or a network's name
  std::vector<ContainerNetwork> networks;
  std::vector<ContainerLimit> ulimits;
  std::vector<std::string> extra_hosts, dns;
  int64_t memory_bytes = 0;  // its limit; 0: none
  int64_t pid = 0;           // of its main process on the host; 0 if it is not running
  ContainerFields fields = {};
  bool stopping = false;      // it still runs after its stop signal; only Podman reports this
  std::string manifest = {};  // the digest of its image's manifest; only with the containerd store
  std::string health_output = {};  // of its last health check; may hold secrets
  uint16_t closed_port = 0;        // see ClosedRequest; 0 if it is open
};

enum class FileChange { kChanged, kAdded, kDeleted };  // numbered as in the Engine's API

struct FileStat {
  uint64_t bytes = 0;
  Time modified{};
  bool whole_second = false;  // `modified` has no fraction, as after `docker cp`
  bool directory = false;
};

// A config or secret that Compose copies into a container, because it has no file to mount.
struct InlineFile {
  std::string path = {};
  std::string content = {};  // may be a secret
  uint32_t mode = 0444, uid = 0, gid = 0;
  bool for_user = false;  // it belongs to the container's user instead, if that is set
  bool operator==(const InlineFile&) const = default;
};

// The container that a command would have created.
struct ContainerPreview {
  // A container with that configuration and no mounts. It never starts, and is removed with the
  // guard.
  std::string stand_in = {};
  ContainerFields fields = {};
  std::vector<ContainerMount> mounts = {};
  // The command would first have removed this network. If set, nothing else is.
  std::string removed_network = {};
  std::string request = {};            // the body of POST /containers/create; may hold secrets
  std::vector<InlineFile> files = {};  // a dry run ends before Compose copies them
};

// A container to be made: without privileges, published ports, a restart policy or a volume of its
// own.
struct NewContainer {
  std::string name;
  std::string image;
  std::string user;
  std::string network;
  std::vector<std::string> environment;
  std::map<std::string, std::string> labels;
  std::vector<ContainerMount> mounts;  // read-only; type "bind" or "volume"
  std::vector<ContainerLimit> ulimits;
  std::vector<std::string> extra_hosts, dns;
  uint64_t memory_bytes = 0;  // 0: no limit
  std::string hostname;       // empty: the Engine chooses one
  std::vector<InlineFile> files;
};

// A process of a running container.
struct ContainerProcess {
  int64_t pid = 0, parent = 0;  // as the host's process table numbers them
  std::string name;             // of its program, at most 15 characters: "java"
};

struct ImageDetail {
  std::string id;
  std::vector<std::string> repo_tags;
  std::vector<std::string> repo_digests;      // "repository@sha256:…"
  Time last_tagged{};                         // the epoch where the Engine does not know
  uint64_t bytes = 0;                         // its size on the host, unpacked
  std::vector<std::string> environment = {};  // "NAME=value" that its containers begin with
  std::string user = {};
  std::vector<std::string> manifests = {};  // those on the host; only with the containerd store
  std::string platform = {};                // "linux/amd64"
};

struct EngineEvent {
  std::string type;    // "container", …
  std::string action;  // "die", "health_status: healthy", …
  std::string id;
  std::map<std::string, std::string> attributes;
  Time time{};
};

// One entry of a pull's progress.
struct PullStatus {
  std::string layer;   // empty for the image as a whole
  std::string status;  // "Downloading", "Pull complete", …
  int64_t current = 0;
  int64_t total = 0;
};

inline constexpr char kDockerHubHost[] = "registry-1.docker.io";

// How the Engine reaches registries. The proxies may hold secrets.
struct RegistryRoute {
  std::string certificates = "/etc/docker/certs.d";
  std::string http_proxy = {}, https_proxy = {}, no_proxy = {};
  bool operator==(const RegistryRoute&) const = default;
};

// Where the Engine's configuration says that a registry is.
struct RegistryEndpoint {
  std::string host;         // with the port, if it has one
  bool insecure = false;    // its certificate is not verified, and plain HTTP is the second try
  bool plain_http = false;  // a mirror with an http:// URL
  std::string api_path = "/v2";
  std::string mirror_of = {};  // the registry, if this is a mirror
  RegistryRoute route = {};
  bool operator==(const RegistryEndpoint&) const = default;
};

using SteadyTime = std::chrono::steady_clock::time_point;

struct CallLimits {
  std::chrono::steady_clock::time_point deadline;
  // Ends the call with ABORTED once true; looked at five times a second. Not owned; may be null.
  const std::atomic<bool>* cancel = nullptr;
};

// An open stream of events; not thread safe.
class EventStream {
 public:
  virtual ~EventStream() = default;
  // The next event, as soon as there is one. DEADLINE_EXCEEDED after `timeout`, and the stream is
  // good for more; any other error ends the stream.
  virtual StatusOr<EngineEvent> Next(Millis timeout) = 0;
};

// The standard input and output of a command in a container; not thread safe.
class CommandStream {
 public:
  virtual ~CommandStream() = default;
  virtual Status Write(const std::string& bytes, const CallLimits& limits) = 0;
  // More of the output; empty once the command has ended.
  virtual StatusOr<std::string> Read(const CallLimits& limits) = 0;
};

// What commands may do to the Engine at a socket of their own.
struct GuardRules {
  std::string socket_path;
  // Id of a container that stays: whoever removes it there no longer sees it, but it only gets the
  // name `aside`. Empty: none.
  std::string keep, aside;
  bool pulls = false;  // whether images may be pulled
  // Asked before a container is started; what it says against it is what the command is told.
  std::function<Status(const std::string& id)> may_start;
  // If set, no request changes anything, and every image is taken to be the one with this ID.
  std::string dry_run_image = {};
  // Only containers with all of these labels may be created or changed.
  std::map<std::string, std::string> labels = {};
  std::vector<std::string> real_images = {};  // exceptions to `dry_run_image`
  // If set, `keep` only starts: no file is copied into it, and a hook that would run in this image
  // runs in the container's.
  std::string configured_image = {};
  // If set, a new container gets the image of `keep` instead of this one, and kMovedLabel.
  std::string replaced_image = {};
  // If set, it gives the body with which a container is created.
  std::function<StatusOr<std::string>(const std::string& request)> edit_request = {};
};

// The socket is there for as long as this lives.
class EngineGuard {
 public:
  virtual ~EngineGuard() = default;
  // Why a request was refused, or in a dry run would be; OK if none was. Thread safe.
  virtual Status refusal() const = 0;
  // Whether any request has arrived. Thread safe.
  virtual bool used() const = 0;
  // The result of a dry run. NOT_FOUND if the command created no container. Thread safe.
  virtual StatusOr<ContainerPreview> preview() const = 0;
};

// Thread safe. UNAVAILABLE where the Engine does not answer, NOT_FOUND for what it does not have,
// DEADLINE_EXCEEDED, INTERNAL with the Engine's own words for any other refusal.
class Engine {
 public:
  virtual ~Engine() = default;

  virtual StatusOr<EngineInfo> Info() = 0;
  // Containers, stopped ones too, that carry all `labels`: "name" or "name=value".
  virtual StatusOr<std::vector<ContainerSummary>> ListContainers(
      const std::vector<std::string>& labels) = 0;
  virtual StatusOr<ContainerDetail> InspectContainer(const std::string& id) = 0;
  // The paths in a container's writable layer, as `docker diff` lists them.
  virtual StatusOr<std::map<std::string, FileChange>> ListChanges(const std::string& id) = 0;
  virtual StatusOr<FileStat> StatFile(const std::string& id, const std::string& path) = 0;
  virtual StatusOr<VolumeDetail> InspectVolume(const std::string& name) = 0;
  // The names of those that no container mounts, not even a stopped one.
  virtual StatusOr<std::vector<std::string>> ListUnusedVolumes() {
    return Unavailable("the Engine does not list its volumes");
  }
  virtual StatusOr<ImageDetail> InspectImage(const std::string& reference) = 0;
  virtual StatusOr<std::vector<ImageDetail>> ListImages() = 0;
  // The references "repository:tag" of the images of `repository`, and their other tags.
  virtual StatusOr<std::vector<std::string>> ListImageTags(const std::string& repository) = 0;
  // Makes `reference`, which has no digest, name the image `id`.
  virtual Status TagImage(const std::string& id, const std::string& reference) = 0;
  // Removes the tag, and the image with its last one. Fails if a container uses that image.
  virtual Status RemoveImageTag(const std::string& reference) = 0;
  // The names in `folder` of an image that is on the host, sorted. Reads the whole folder, by a
  // container that is made for it, never started, and removed. NOT_FOUND where either is not there.
  virtual StatusOr<std::vector<std::string>> ListImageFolder(const std::string& reference,
                                                             const std::string& folder,
                                                             const CallLimits& limits) = 0;
  // Those of the absolute `paths` that are in an image on the host, by such a container.
  virtual StatusOr<std::vector<std::string>> FindInImage(const std::string& reference,
                                                         const std::vector<std::string>& paths,
                                                         const CallLimits& limits) = 0;
  // The digest that the registry gives for `reference`, asked without credentials. NOT_FOUND with
  // its words only where it says that there is no such image; any other error: it is not known.
  virtual StatusOr<std::string> AskRegistry(const std::string& reference,
                                            const CallLimits& limits) = 0;
  // The registry's mirrors, then the registry itself.
  virtual StatusOr<std::vector<RegistryEndpoint>> FindRegistry(const std::string& /*registry*/) {
    return Unavailable("the Engine does not report its registry configuration");
  }
  // The id. NOT_FOUND where the image is not on the host.
  virtual StatusOr<std::string> CreateContainer(const NewContainer& container) = 0;
  // The body of a request that would create this container again, with the same anonymous volumes.
  // May hold secrets.
  virtual StatusOr<std::string> ReadDefinition(const std::string& id) = 0;
  // The ID of a new container, which is connected to all networks in `request` and has `files`. A
  // failure leaves no container.
  virtual StatusOr<std::string> CreateFromRequest(const std::string& name,
                                                  const std::string& request,
                                                  const std::vector<InlineFile>& files) = 0;
  // NOT_FOUND unless it is a regular file.
  virtual StatusOr<InlineFile> ReadContainerFile(const std::string& id,
                                                 const std::string& path) = 0;
  virtual Status WriteContainerFile(const std::string& /*id*/, const InlineFile& /*file*/) {
    return Unimplemented("This Engine client cannot write files");
  }
  virtual Status StartContainer(const std::string& id) = 0;
  // The exit code of `command` in a running container. Its output is discarded.
  virtual StatusOr<int> RunInContainer(const std::string& /*id*/,
                                       const std::vector<std::string>& /*command*/,
                                       const CallLimits& /*limits*/) {
    return Unavailable("the Engine does not run commands");
  }
  // Starts `command` in a running container. Its input ends when the stream is destroyed.
  virtual StatusOr<std::unique_ptr<CommandStream>> OpenCommand(
      const std::string& /*id*/, const std::vector<std::string>& /*command*/,
      const CallLimits& /*limits*/) {
    return Unavailable("the Engine does not run commands");
  }
  // Kills it after `seconds`, or after its own timeout if that is negative. OK if it was stopped.
  virtual Status StopContainer(const std::string& id, int64_t seconds,
                               const CallLimits& limits) = 0;
  // Gives its main process `grace` to end, then starts it again.
  virtual Status RestartContainer(const std::string& id, Millis grace) = 0;
  virtual Status RenameContainer(const std::string& id, const std::string& name) = 0;
  // Kills it where it runs, and removes it with its anonymous volumes. OK where there is none.
  virtual Status RemoveContainer(const std::string& id) = 0;
  // Removes one that does not run; every volume stays. OK where there is none.
  virtual Status RemoveStopped(const std::string& id) = 0;
  // Opens a socket for commands that must not do everything. No volume is removed there.
  virtual StatusOr<std::unique_ptr<EngineGuard>> Guard(const GuardRules& rules) = 0;
  // Events of `container_id` between two points in time that have passed.
  virtual StatusOr<std::vector<EngineEvent>> PastEvents(const std::string& container_id, Time since,
                                                        Time until) = 0;
  // What runs in a container; an error where it does not run. FAILED_PRECONDITION if only the
  // host's process table could tell, and the agent does not see it.
  virtual StatusOr<std::vector<ContainerProcess>> ListProcesses(const std::string& id) = 0;
  // From now on: the signals that are sent to a container ("kill", attribute "signal"), and its
  // end ("die").
  virtual StatusOr<std::unique_ptr<EventStream>> WatchSignals(const std::string& id) = 0;
  // From now on: changes of state of the containers with `label`; no exec and attach events.
  virtual StatusOr<std::unique_ptr<EventStream>> WatchContainers(const std::string& label) = 0;
  // The last `lines` lines of a container's output, and what follows where `follow`, in pieces
  // without frames, until the end, `limits` or until `sink` returns false. `since` is the epoch for
  // all of it.
  virtual Status ReadLog(const ContainerDetail& container, uint32_t lines, bool follow, Time since,
                         const CallLimits& limits,
                         const std::function<bool(const std::string& bytes)>& sink) = 0;
  // Pulls without credentials, for `platform` ("linux/amd64") or, where it is empty, the host's
  // own. Errors carry the registry's or the Engine's words.
  virtual Status PullImage(const std::string& reference, const std::string& platform,
                           const CallLimits& limits,
                           const std::function<void(const PullStatus&)>& progress) = 0;
};

// The Engine behind the unix socket at `socket_path`. Connects at each call.
std::unique_ptr<Engine> MakeEngineClient(const std::string& socket_path);

// The socket that DOCKER_HOST ("unix://…") or Docker's default names. INVALID_ARGUMENT for a
// DOCKER_HOST of another kind: the agent drives the Engine of its own host only.
StatusOr<std::string> EngineSocketPath();

}  // namespace drover::agent

#endif  // DROVER_AGENT_DOCKER_ENGINE_H_
