#include <optional>

#include "agent/docker/create_container.h"
#include "agent/docker/engine.h"
#include "agent/docker/engine_api.h"
#include "agent/docker/engine_guard.h"
#include "agent/docker/engine_json.h"
#include "agent/docker/exec.h"
#include "agent/docker/image_reference.h"
#include "agent/docker/log_frames.h"
#include "agent/docker/polled_signals.h"
#include "agent/docker/process_tree.h"
#include "agent/docker/registry_config.h"
#include "agent/docker/tar_names.h"
#include "agent/docker/volumes/volume_calls.h"

namespace drover::agent {
namespace {

constexpr Millis kAnswerTimeout{15'000};
// Making and starting a container writes to the disk.
constexpr Millis kContainerTimeout{60'000};
constexpr size_t kMaxEventLine = 256 * 1024;
// containerd tells the size of an image's packed layers; unpacked they are about twice as large.
constexpr uint64_t kUnpacked = 2;

// What registries answer for a tag or a repository that they do not have. A "not found" alone may
// be of a proxy, or of an Engine that does not know the question.
bool SaysNoSuchImage(const std::string& words, const ImageReference& image) {
  if (words.find("manifest unknown") != std::string::npos) return true;
  if (words.find("name unknown") != std::string::npos) return true;
  return words.find(image.path) != std::string::npos && words.ends_with("not found");
}

// Seconds with nine decimals, as the Engine reads points in time.
std::string EngineTimestamp(Time t) {
  const int64_t millis = ToUnixMillis(t);
  std::string fraction = std::to_string(millis % 1000);
  fraction.insert(0, 3 - fraction.size(), '0');
  return std::to_string(millis / 1000) + "." + fraction + "000000";
}

// Cuts a byte stream into lines.
class Lines {
 public:
  void Feed(const std::string& bytes) { pending_ += bytes; }
  // The next whole line that is not empty.
  std::optional<std::string> Next() {
    for (;;) {
      const size_t end = pending_.find('\n');
      if (end == std::string::npos) return std::nullopt;
      std::string line = pending_.substr(0, end);
      pending_.erase(0, end + 1);
      while (!line.empty() && line.back() == '\r') line.pop_back();
      if (!line.empty()) return line;
    }
  }
  size_t pending_size() const { return pending_.size(); }

 private:
  std::string pending_;
};

class HttpEventStream final : public EventStream {
 public:
  // `api` outlives this.
  HttpEventStream(EngineApi* api, std::unique_ptr<HttpExchange> exchange)
      : api_(api), exchange_(std::move(exchange)) {}

  StatusOr<EngineEvent> Next(Millis timeout) override {
    const CallLimits limits = Within(timeout);
    for (;;) {
      if (const std::optional<std::string> line = lines_.Next()) return ParseEvent(*line);
      const StatusOr<std::string> piece = exchange_->Read(limits);
      const bool ended =
          piece.ok() ? piece->empty() : piece.status().code() == StatusCode::kUnavailable;
      if (ended) api_->BrokeOff();
      DROVER_RETURN_IF_ERROR(piece.status());
      if (piece->empty()) return Unavailable("The Docker Engine closed its event stream");
      lines_.Feed(*piece);
      if (lines_.pending_size() > kMaxEventLine)
        return Internal("An event of the Engine is too long");
    }
  }

 private:
  EngineApi* const api_;
  std::unique_ptr<HttpExchange> exchange_;
  Lines lines_;
};

class EngineClient final : public Engine {
 public:
  explicit EngineClient(const std::string& socket_path)
      : socket_path_(socket_path), api_(socket_path) {}

  StatusOr<EngineInfo> Info() override { return api_.Info(); }

  StatusOr<std::vector<ContainerSummary>> ListContainers(
      const std::vector<std::string>& labels) override {
    const std::string filters =
        labels.empty() ? "" : "&filters=" + UrlWord(FiltersJson({{"label", labels}}));
    DROVER_ASSIGN_OR_RETURN(const std::string text, api_.Get("/containers/json?all=1" + filters));
    return ParseContainerList(text);
  }

  StatusOr<ContainerDetail> InspectContainer(const std::string& id) override {
    DROVER_ASSIGN_OR_RETURN(const std::string text,
                            api_.Get("/containers/" + UrlWord(id) + "/json", ApiVersion::kOwn));
    return ParseContainer(text);
  }

  StatusOr<std::map<std::string, FileChange>> ListChanges(const std::string& id) override {
    const CallLimits limits = Within(kContainerTimeout);
    DROVER_ASSIGN_OR_RETURN(auto exchange,
                            api_.Open("GET", "/containers/" + UrlWord(id) + "/changes", limits));
    DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(*exchange, limits));
    return ParseChanges(text);
  }

  StatusOr<FileStat> StatFile(const std::string& id, const std::string& path) override {
    const std::string target = "/containers/" + UrlWord(id) + "/archive?path=" + UrlWord(path);
    DROVER_ASSIGN_OR_RETURN(auto exchange, api_.Open("HEAD", target, Within(kAnswerTimeout)));
    return ParseFileStat(exchange->header("X-Docker-Container-Path-Stat"));
  }

  StatusOr<VolumeDetail> InspectVolume(const std::string& name) override {
    DROVER_ASSIGN_OR_RETURN(const std::string text, api_.Get("/volumes/" + UrlWord(name)));
    return ParseVolume(text);
  }
  StatusOr<std::vector<std::string>> ListUnusedVolumes() override {
    return ListDanglingVolumes(&api_);
  }

  StatusOr<ImageDetail> InspectImage(const std::string& reference) override {
    // The path keeps its slashes and colons; the reference's grammar has nothing else to escape.
    DROVER_RETURN_IF_ERROR(ParseReferenceOrId(reference).status());
    DROVER_ASSIGN_OR_RETURN(
        const std::string text,
        api_.Get("/images/" + reference + "/json?manifests=1", ApiVersion::kOwn));
    StatusOr<ImageDetail> image = ParseImage(text);
    const StatusOr<EngineInfo> info = Info();
    // Before Engine 28, the containerd store reports no manifests, and only the packed size.
    if (image.ok() && image->manifests.empty() && info.ok() && info->image_dir != info->root_dir)
      image->bytes *= kUnpacked;
    return image;
  }

  StatusOr<std::vector<ImageDetail>> ListImages() override {
    DROVER_ASSIGN_OR_RETURN(const std::string text,
                            api_.Get("/images/json?manifests=1", ApiVersion::kOwn));
    return ParseImages(text);
  }

  StatusOr<std::vector<std::string>> ListImageTags(const std::string& repository) override {
    const std::string filters = UrlWord(FiltersJson({{"reference", {repository}}}));
    DROVER_ASSIGN_OR_RETURN(const std::string text, api_.Get("/images/json?filters=" + filters));
    return ParseImageTags(text);
  }

  Status TagImage(const std::string& id, const std::string& reference) override {
    DROVER_RETURN_IF_ERROR(ParseReferenceOrId(id).status());
    DROVER_ASSIGN_OR_RETURN(const ImageReference to, ParseImageReference(reference));
    if (!to.digest.empty()) return InvalidArgument(reference + " has a digest and is not a tag");
    const std::string query =
        "repo=" + UrlWord(to.name) + "&tag=" + UrlWord(to.tag.empty() ? "latest" : to.tag);
    return api_.Open("POST", "/images/" + id + "/tag?" + query, Within(kAnswerTimeout)).status();
  }

  Status RemoveImageTag(const std::string& reference) override {
    DROVER_RETURN_IF_ERROR(ParseImageReference(reference).status());
    return api_.Open("DELETE", "/images/" + reference, Within(kContainerTimeout)).status();
  }

  StatusOr<std::vector<std::string>> ListImageFolder(const std::string& reference,
                                                     const std::string& folder,
                                                     const CallLimits& limits) override {
    DROVER_ASSIGN_OR_RETURN(const std::string id, CreateUnstarted(reference, limits));
    const auto names = ReadFolder(id, folder, limits);
    // Whatever came of the look, and however much of its time it took.
    RemoveContainer(id).IgnoreError();
    return names;
  }

  StatusOr<std::vector<std::string>> FindInImage(const std::string& reference,
                                                 const std::vector<std::string>& paths,
                                                 const CallLimits& limits) override {
    DROVER_ASSIGN_OR_RETURN(const std::string id, CreateUnstarted(reference, limits));
    std::vector<std::string> found;
    Status status;
    for (const std::string& path : paths) {
      status =
          api_.Open("HEAD", "/containers/" + UrlWord(id) + "/archive?path=" + UrlWord(path), limits)
              .status();
      if (status.ok()) found.push_back(path);
      if (!status.ok() && status.code() != StatusCode::kNotFound) break;
      status = OkStatus();
    }
    RemoveContainer(id).IgnoreError();
    if (!status.ok()) return status;
    return found;
  }

  StatusOr<std::string> AskRegistry(const std::string& reference,
                                    const CallLimits& limits) override {
    DROVER_ASSIGN_OR_RETURN(const ImageReference image, ParseImageReference(reference));
    auto exchange = api_.Open("GET", "/distribution/" + reference + "/json", limits);
    if (exchange.status().code() == StatusCode::kNotFound ||
        exchange.status().code() == StatusCode::kInternal) {
      const std::string words = Message(exchange.status());
      return SaysNoSuchImage(words, image) ? NotFound(words) : Internal(words);
    }
    DROVER_RETURN_IF_ERROR(exchange.status());
    DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(**exchange, limits));
    return ParseDistribution(text);
  }

  StatusOr<std::vector<RegistryEndpoint>> FindRegistry(const std::string& registry) override {
    DROVER_ASSIGN_OR_RETURN(const std::string text, api_.Get("/info"));
    return ParseRegistryEndpoints(text, registry);
  }

  StatusOr<std::string> CreateContainer(const NewContainer& container) override {
    DROVER_ASSIGN_OR_RETURN(const ImageReference checked, ParseReferenceOrId(container.image));
    (void)checked;
    return CreateConnected(&api_, container.name, NewContainerJson(container), container.files);
  }

  StatusOr<std::string> ReadDefinition(const std::string& id) override {
    return DownloadDefinition(&api_, id);
  }

  StatusOr<std::string> CreateFromRequest(const std::string& name, const std::string& request,
                                          const std::vector<InlineFile>& files) override {
    return CreateConnected(&api_, name, request, files);
  }

  Status WriteContainerFile(const std::string& id, const InlineFile& file) override {
    return UploadFile(&api_, id, file);
  }

  StatusOr<InlineFile> ReadContainerFile(const std::string& id, const std::string& path) override {
    return DownloadFile(&api_, id, path);
  }

  Status StopContainer(const std::string& id, int64_t seconds, const CallLimits& limits) override {
    const std::string query = seconds < 0 ? "" : "?t=" + std::to_string(seconds);
    return api_.Open("POST", "/containers/" + UrlWord(id) + "/stop" + query, limits).status();
  }

  Status StartContainer(const std::string& id) override {
    return api_.Open("POST", "/containers/" + UrlWord(id) + "/start", Within(kContainerTimeout))
        .status();
  }

  StatusOr<int> RunInContainer(const std::string& id, const std::vector<std::string>& command,
                               const CallLimits& limits) override {
    return Exec(&api_, id, command, limits);
  }

  StatusOr<std::unique_ptr<CommandStream>> OpenCommand(const std::string& id,
                                                       const std::vector<std::string>& command,
                                                       const CallLimits& limits) override {
    return ExecAttached(&api_, id, command, limits);
  }

  Status RestartContainer(const std::string& id, Millis grace) override {
    const int64_t seconds = (grace.count() + 999) / 1000;
    return api_
        .Open("POST", "/containers/" + UrlWord(id) + "/restart?t=" + std::to_string(seconds),
              Within(grace + kContainerTimeout))
        .status();
  }

  Status RenameContainer(const std::string& id, const std::string& name) override {
    return api_
        .Open("POST", "/containers/" + UrlWord(id) + "/rename?name=" + UrlWord(name),
              Within(kAnswerTimeout))
        .status();
  }

  Status RemoveStopped(const std::string& id) override {
    const Status removed =
        api_.Open("DELETE", "/containers/" + UrlWord(id), Within(kContainerTimeout)).status();
    return removed.code() == StatusCode::kNotFound ? OkStatus() : removed;
  }

  StatusOr<std::unique_ptr<EngineGuard>> Guard(const GuardRules& rules) override {
    return OpenEngineGuard(socket_path_, this, rules);
  }

  Status RemoveContainer(const std::string& id) override {
    const Status removed = api_.Open("DELETE", "/containers/" + UrlWord(id) + "?v=1&force=1",
                                     Within(kContainerTimeout))
                               .status();
    return removed.code() == StatusCode::kNotFound ? OkStatus() : removed;
  }

  StatusOr<std::vector<EngineEvent>> PastEvents(const std::string& container_id, Time since,
                                                Time until) override {
    const std::string filters =
        FiltersJson({{"type", {"container"}}, {"container", {container_id}}});
    DROVER_ASSIGN_OR_RETURN(const std::string text,
                            api_.Get("/events?since=" + EngineTimestamp(since) + "&until=" +
                                     EngineTimestamp(until) + "&filters=" + UrlWord(filters)));
    Lines lines;
    lines.Feed(text + "\n");
    std::vector<EngineEvent> result;
    while (const std::optional<std::string> line = lines.Next()) {
      DROVER_ASSIGN_OR_RETURN(EngineEvent event, ParseEvent(*line));
      result.push_back(std::move(event));
    }
    return result;
  }

  StatusOr<std::vector<ContainerProcess>> ListProcesses(const std::string& id) override {
    DROVER_ASSIGN_OR_RETURN(const EngineInfo info, Info());
    // Podman's top has the process IDs of the container's namespace, which on the host belong to
    // other processes. That of rootless Docker fails without cgroup v2.
    if (info.podman || info.rootless) {
      DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, InspectContainer(id));
      return ReadProcessTree("/proc", container);
    }
    // The Engine runs the host's ps and keeps the lines of the container's processes.
    DROVER_ASSIGN_OR_RETURN(
        const std::string text,
        api_.Get("/containers/" + UrlWord(id) + "/top?ps_args=" + UrlWord("-eo pid,ppid,comm")));
    return ParseProcesses(text);
  }

  StatusOr<std::unique_ptr<EventStream>> WatchSignals(const std::string& id) override {
    DROVER_ASSIGN_OR_RETURN(const EngineInfo info, Info());
    if (info.podman) return PollStopSignals(this, id);
    return Watch(
        {{"type", {"container"}}, {"container", {id}}, {"event", {"kill", "die", "destroy"}}});
  }

  StatusOr<std::unique_ptr<EventStream>> WatchContainers(const std::string& label) override {
    return Watch({{"type", {"container"}},
                  {"label", {label}},
                  {"event",
                   {"create", "start", "restart", "die", "stop", "oom", "pause", "unpause",
                    "rename", "destroy", "health_status"}}});
  }

  Status ReadLog(const ContainerDetail& container, uint32_t lines, bool follow, Time since,
                 const CallLimits& limits,
                 const std::function<bool(const std::string&)>& sink) override {
    std::string target = "/containers/" + UrlWord(container.id) +
                         "/logs?stdout=1&stderr=1&tail=" + std::to_string(lines) +
                         (follow ? "&follow=1" : "");
    if (since != Time{}) target += "&since=" + EngineTimestamp(since);
    DROVER_ASSIGN_OR_RETURN(auto exchange, api_.Open("GET", target, limits));
    LogFrames frames(container.tty);
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string piece, exchange->Read(limits));
      if (piece.empty()) return OkStatus();
      const std::string payload = frames.Feed(piece);
      if (!payload.empty() && !sink(payload)) return OkStatus();
    }
  }

  Status PullImage(const std::string& reference, const std::string& platform,
                   const CallLimits& limits,
                   const std::function<void(const PullStatus&)>& progress) override {
    DROVER_ASSIGN_OR_RETURN(const ImageReference image, ParseImageReference(reference));
    std::string tag = image.digest.empty() ? image.tag : image.digest;
    if (tag.empty()) tag = "latest";
    DROVER_ASSIGN_OR_RETURN(
        auto exchange,
        api_.Open("POST",
                  "/images/create?fromImage=" + UrlWord(image.name) + "&tag=" + UrlWord(tag) +
                      (platform.empty() ? "" : "&platform=" + UrlWord(platform)),
                  limits));
    Lines lines;
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string piece, exchange->Read(limits));
      lines.Feed(piece.empty() ? "\n" : piece);
      while (const std::optional<std::string> line = lines.Next()) {
        DROVER_ASSIGN_OR_RETURN(const PullStatus entry, ParsePullEntry(*line));
        progress(entry);
      }
      if (piece.empty()) return OkStatus();
    }
  }

 private:
  // The id of a container that only shows what is in its image.
  StatusOr<std::string> CreateUnstarted(const std::string& image, const CallLimits& limits) {
    DROVER_ASSIGN_OR_RETURN(const ImageReference checked, ParseReferenceOrId(image));
    (void)checked;
    DROVER_ASSIGN_OR_RETURN(auto created, api_.Open("POST", "/containers/create", limits,
                                                    UnstartedContainerJson(image)));
    DROVER_ASSIGN_OR_RETURN(const std::string text, ReadAll(*created, limits));
    return ParseCreated(text);
  }

  StatusOr<std::unique_ptr<EventStream>> Watch(
      const std::map<std::string, std::vector<std::string>>& filters) {
    DROVER_ASSIGN_OR_RETURN(auto exchange,
                            api_.Open("GET", "/events?filters=" + UrlWord(FiltersJson(filters)),
                                      Within(kAnswerTimeout)));
    return std::unique_ptr<EventStream>(
        std::make_unique<HttpEventStream>(&api_, std::move(exchange)));
  }

  static StatusOr<ImageReference> ParseReferenceOrId(const std::string& reference) {
    if (reference.rfind("sha256:", 0) == 0 &&
        reference.find_first_not_of("0123456789abcdef", 7) == std::string::npos) {
      return ImageReference{};
    }
    return ParseImageReference(reference);
  }

  StatusOr<std::vector<std::string>> ReadFolder(const std::string& container,
                                                const std::string& folder,
                                                const CallLimits& limits) {
    DROVER_ASSIGN_OR_RETURN(
        auto exchange,
        api_.Open("GET", "/containers/" + UrlWord(container) + "/archive?path=" + UrlWord(folder),
                  limits));
    TarNames names;
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string piece, exchange->Read(limits));
      if (piece.empty()) break;
      names.Feed(piece);
      if (!names.ok())
        return Internal("The Docker Engine's archive of " + folder + " is not a tar file");
    }
    return std::vector<std::string>(names.names().begin(), names.names().end());
  }

  const std::string socket_path_;
  EngineApi api_;
};

}  // namespace

std::unique_ptr<Engine> MakeEngineClient(const std::string& socket_path) {
  return std::make_unique<EngineClient>(socket_path);
}

}  // namespace drover::agent
