// An Engine in memory.
#ifndef DROVER_TESTS_UNIT_AGENT_COMPOSE_FAKE_ENGINE_H_
#define DROVER_TESTS_UNIT_AGENT_COMPOSE_FAKE_ENGINE_H_

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "agent/compose/project/discovery.h"
#include "agent/docker/engine.h"
#include "agent/docker/image_reference.h"

namespace drover::agent {

class FakeEngine : public Engine {
 public:
  // Set by tests, read by the code under test; one thread at a time.
  std::vector<ContainerDetail> containers;
  std::map<std::string, ImageDetail> images;    // by canonical reference
  std::map<std::string, ImageDetail> registry;  // what a pull brings
  std::vector<EngineEvent> past_events;
  std::vector<EngineEvent> coming_events;
  std::map<std::string, std::vector<ContainerProcess>> processes;  // by container id
  std::string log;
  std::string earlier_log;  // from a second or more before the container's last start
  Status log_result;
  int logs_read = 0;
  std::string version = "20.10.24";
  bool rootless = false;
  Status down;  // not OK: the Engine does not answer
  bool ignores_filters = false;
  Status pull_result;  // not OK: how pulls end
  int streams_opened = 0;
  std::map<std::string, std::vector<std::string>> folders;  // "image folder" → names
  int folders_read = 0;
  std::vector<NewContainer> made;
  std::map<std::string, VolumeDetail> volumes;  // any other is local and without options
  std::function<void()> inspected;              // after each look at a container
  Status start_result;                          // not OK: how starts end
  std::optional<GuardRules> guarded;            // while a guard is open
  Status refusal;
  bool guard_used = true;
  std::vector<std::string> restarted;
  std::map<std::string, std::vector<std::string>> contents;       // reference → paths in it
  std::map<std::string, StatusOr<std::string>> registry_digests;  // any other is not known
  std::vector<std::string> registry_asked;
  std::vector<std::string> platforms;  // of pulls
  StatusOr<ContainerPreview> previewed = NotFound("Compose created no container");
  std::map<std::string, FileChange> changes;
  std::map<std::pair<std::string, std::string>, FileStat> files;  // by container and path

  std::map<std::string, std::vector<InlineFile>> copied;  // by container
  std::map<std::string, ContainerDetail> defined;         // by ID: those whose definition was read
  Status create_result, remove_result, stat_result;
  int created = 0;

  StatusOr<std::map<std::string, FileChange>> ListChanges(const std::string&) override {
    return changes;
  }

  StatusOr<FileStat> StatFile(const std::string& id, const std::string& path) override {
    DROVER_RETURN_IF_ERROR(stat_result);
    if (!files.contains({id, path})) return NotFound(path);
    return files.at({id, path});
  }

  StatusOr<EngineInfo> Info() override {
    if (!down.ok()) return down;
    return EngineInfo{version, "1.41", "/", "", false, rootless};
  }

  StatusOr<std::vector<ContainerSummary>> ListContainers(
      const std::vector<std::string>& labels) override {
    if (!down.ok()) return down;
    std::vector<ContainerSummary> result;
    for (const ContainerDetail& c : containers) {
      bool all = true;
      for (const std::string& label : labels) all = all && HasLabel(c, label);
      if (all || ignores_filters)
        result.push_back({c.id, c.name, c.image, c.image_id, c.state, c.labels});
    }
    return result;
  }

  StatusOr<ContainerDetail> InspectContainer(const std::string& id) override {
    if (!down.ok()) return down;
    StatusOr<ContainerDetail> found = NotFound("No such container: " + id);
    for (const ContainerDetail& c : containers) {
      if (c.id == id) found = c;
    }
    if (inspected) inspected();
    return found;
  }

  StatusOr<VolumeDetail> InspectVolume(const std::string& name) override {
    if (!down.ok()) return down;
    const auto it = volumes.find(name);
    return it == volumes.end() ? VolumeDetail{name, "local", {}} : it->second;
  }

  StatusOr<ImageDetail> InspectImage(const std::string& reference) override {
    if (!down.ok()) return down;
    for (const auto& [name, image] : images) {
      if (image.id == reference) return image;
    }
    const auto it = images.find(ParseImageReference(reference)->Canonical());
    if (it == images.end()) return NotFound("No such image: " + reference);
    return it->second;
  }

  StatusOr<std::vector<ImageDetail>> ListImages() override {
    std::vector<ImageDetail> all;
    for (const auto& [name, image] : images) all.push_back(image);
    return all;
  }

  StatusOr<std::vector<std::string>> ListImageTags(const std::string& repository) override {
    if (!down.ok()) return down;
    std::vector<std::string> tags;
    for (const auto& [name, image] : images) {
      if (name.starts_with(NormalizeRepository(repository) + ":")) tags.push_back(name);
    }
    return tags;
  }

  Status TagImage(const std::string& id, const std::string& reference) override {
    for (const auto& [name, image] : images) {
      if (image.id != id) continue;
      images[ParseImageReference(reference)->Canonical()] = image;
      return OkStatus();
    }
    return NotFound("No such image: " + id);
  }

  Status RemoveImageTag(const std::string& reference) override {
    if (images.erase(ParseImageReference(reference)->Canonical()) > 0) return OkStatus();
    return NotFound("No such image: " + reference);
  }

  StatusOr<std::vector<std::string>> ListImageFolder(const std::string& reference,
                                                     const std::string& folder,
                                                     const CallLimits&) override {
    ++folders_read;
    const auto it = folders.find(reference + " " + folder);
    if (it == folders.end()) return NotFound("Could not find the file " + folder);
    return it->second;
  }

  StatusOr<std::vector<std::string>> FindInImage(const std::string& reference,
                                                 const std::vector<std::string>& paths,
                                                 const CallLimits&) override {
    ++folders_read;
    std::vector<std::string> found;
    for (const std::string& path : contents[reference]) {
      if (std::find(paths.begin(), paths.end(), path) != paths.end()) found.push_back(path);
    }
    return found;
  }

  StatusOr<std::string> AskRegistry(const std::string& reference, const CallLimits&) override {
    registry_asked.push_back(reference);
    const auto it = registry_digests.find(reference);
    return it == registry_digests.end() ? Internal("no registry") : it->second;
  }

  StatusOr<std::string> CreateContainer(const NewContainer& container) override {
    if (!down.ok()) return down;
    made.push_back(container);
    ContainerDetail detail;
    detail.id = "made-" + std::to_string(made.size());
    detail.name = container.name;
    detail.image = container.image;
    detail.state = "created";
    detail.labels = container.labels;
    containers.push_back(detail);
    return detail.id;
  }

  StatusOr<std::string> ReadDefinition(const std::string& id) override {
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail container, InspectContainer(id));
    defined[id] = container;
    return nlohmann::json{{"Image", container.image}, {"Of", id}}.dump();
  }

  StatusOr<std::string> CreateFromRequest(const std::string& name, const std::string& request,
                                          const std::vector<InlineFile>& inline_files) override {
    DROVER_RETURN_IF_ERROR(create_result);
    const nlohmann::json body = nlohmann::json::parse(request);
    ContainerDetail container = defined[body.value("Of", "")];
    container.image = body.value("Image", "");
    DROVER_ASSIGN_OR_RETURN(const ImageDetail image, InspectImage(container.image));
    container.image_id = image.id;
    container.id = "created-" + std::to_string(++created);
    container.name = name;
    container.labels = body.value("Labels", container.labels);
    container.state = "created";
    container.started_at = Time{};
    containers.push_back(container);
    copied[container.id] = inline_files;
    return container.id;
  }

  StatusOr<InlineFile> ReadContainerFile(const std::string& id, const std::string& path) override {
    const auto file = std::ranges::find(copied[id], path, &InlineFile::path);
    if (file == copied[id].end()) return NotFound(path);
    return *file;
  }

  Status StopContainer(const std::string& id, int64_t, const CallLimits&) override {
    for (ContainerDetail& c : containers) {
      if (c.id == id) c.state = "exited";
    }
    return down;
  }

  Status StartContainer(const std::string& id) override {
    if (!start_result.ok()) return start_result;
    for (ContainerDetail& c : containers) {
      if (c.id != id) continue;
      c.state = "running";
      c.networks = {{"lab_default", "10.0.0.7"}};
    }
    return OkStatus();
  }

  Status RestartContainer(const std::string& id, Millis) override {
    restarted.push_back(id);
    return OkStatus();
  }

  Status RenameContainer(const std::string& id, const std::string& name) override {
    if (!down.ok()) return down;
    for (ContainerDetail& c : containers) {
      if (c.id == id) c.name = name;
    }
    return OkStatus();
  }

  Status RemoveStopped(const std::string& id) override {
    return remove_result.ok() ? RemoveContainer(id) : remove_result;
  }

  StatusOr<std::unique_ptr<EngineGuard>> Guard(const GuardRules& rules) override {
    if (!down.ok()) return down;
    guarded = rules;
    return std::unique_ptr<EngineGuard>(std::make_unique<FakeGuard>(this));
  }

  // What a command does that makes a container anew: the new one is made, the old one removed, the
  // new one started. An error is the Engine's answer to it.
  Status Replace(const std::string& old, ContainerDetail next, const std::string& state) {
    if (guarded && !guarded->dry_run_image.empty()) return Internal("dry run");
    next.state = "created";
    const Time started = next.started_at;
    next.started_at = Time{};
    for (ContainerDetail& c : containers) {
      if (c.id == old) c.state = "exited";
    }
    containers.push_back(next);
    if (guarded && guarded->keep == old) {
      DROVER_RETURN_IF_ERROR(RenameContainer(old, guarded->aside));
    } else {
      DROVER_RETURN_IF_ERROR(RemoveContainer(old));
    }
    if (guarded && guarded->may_start) {
      refusal = guarded->may_start(next.id);
      DROVER_RETURN_IF_ERROR(refusal);
    }
    if (!start_result.ok()) return start_result;
    containers.back().state = state;
    containers.back().started_at = started;
    return OkStatus();
  }

  Status RemoveContainer(const std::string& id) override {
    if (!down.ok()) return down;
    std::erase_if(containers, [&id](const ContainerDetail& c) { return c.id == id; });
    return OkStatus();
  }

  StatusOr<std::vector<EngineEvent>> PastEvents(const std::string& id, Time since,
                                                Time until) override {
    std::vector<EngineEvent> result;
    for (const EngineEvent& event : past_events) {
      if (event.id == id && event.time >= since && event.time <= until) result.push_back(event);
    }
    return result;
  }

  StatusOr<std::vector<ContainerProcess>> ListProcesses(const std::string& id) override {
    if (!down.ok()) return down;
    const auto it = processes.find(id);
    if (it == processes.end()) return Internal("Container " + id + " is not running");
    return it->second;
  }

  StatusOr<std::unique_ptr<EventStream>> WatchSignals(const std::string&) override {
    if (!down.ok()) return down;
    return std::unique_ptr<EventStream>(std::make_unique<Signals>(this));
  }
  // What a stop does to the Engine's streams of signals. Thread safe.
  void Signal(const EngineEvent& event) {
    const std::lock_guard<std::mutex> lock(signals_mutex_);
    signals_.push_back(event);
    signalled_.notify_all();
  }

  StatusOr<std::unique_ptr<EventStream>> WatchContainers(const std::string&) override {
    if (!down.ok()) return down;
    ++streams_opened;
    return std::unique_ptr<EventStream>(std::make_unique<Stream>(this));
  }

  Status ReadLog(const ContainerDetail& container, uint32_t lines, bool, Time since,
                 const CallLimits&, const std::function<bool(const std::string&)>& sink) override {
    ++logs_read;
    if (!log_result.ok()) return log_result;
    const std::string text = since < container.started_at - Millis(1'000) ? earlier_log + log : log;
    size_t begin = text.size();
    for (uint32_t i = 0; i < lines && begin > 0; ++i) {
      const size_t at = text.rfind('\n', begin - 2);
      begin = at == std::string::npos || begin < 2 ? 0 : at + 1;
    }
    sink(text.substr(begin));
    return OkStatus();
  }

  Status PullImage(const std::string& reference, const std::string& platform, const CallLimits&,
                   const std::function<void(const PullStatus&)>& progress) override {
    platforms.push_back(platform);
    if (!pull_result.ok()) return pull_result;
    progress({"l1", "Downloading", 1, 2});
    progress({"l1", "Pull complete", 0, 0});
    const std::string name = ParseImageReference(reference)->Canonical();
    if (registry.count(name) == 0) return Internal("manifest unknown: manifest unknown");
    images[name] = registry[name];
    if (registry_digests.contains(reference))
      progress({"", "Digest: " + registry_digests.at(reference).value_or("")});
    return OkStatus();
  }

 private:
  class FakeGuard final : public EngineGuard {
   public:
    explicit FakeGuard(FakeEngine* engine) : engine_(engine) { engine_->refusal = OkStatus(); }
    FakeGuard(const FakeGuard&) = delete;
    FakeGuard& operator=(const FakeGuard&) = delete;
    ~FakeGuard() override { engine_->guarded.reset(); }
    Status refusal() const override { return engine_->refusal; }
    bool used() const override { return engine_->guard_used; }
    StatusOr<ContainerPreview> preview() const override { return engine_->previewed; }

   private:
    FakeEngine* const engine_;
  };

  class Stream final : public EventStream {
   public:
    explicit Stream(FakeEngine* engine) : engine_(engine) {}
    StatusOr<EngineEvent> Next(Millis) override {
      if (!engine_->down.ok()) return engine_->down;
      if (engine_->coming_events.empty()) return DeadlineExceeded("nothing happened");
      const EngineEvent event = engine_->coming_events.front();
      engine_->coming_events.erase(engine_->coming_events.begin());
      return event;
    }

   private:
    FakeEngine* const engine_;
  };

  class Signals final : public EventStream {
   public:
    explicit Signals(FakeEngine* engine) : engine_(engine) {}
    StatusOr<EngineEvent> Next(Millis timeout) override {
      std::unique_lock<std::mutex> lock(engine_->signals_mutex_);
      if (!engine_->signalled_.wait_for(lock, timeout,
                                        [this] { return !engine_->signals_.empty(); })) {
        return DeadlineExceeded("nothing happened");
      }
      const EngineEvent event = engine_->signals_.front();
      engine_->signals_.pop_front();
      return event;
    }

   private:
    FakeEngine* const engine_;
  };

  std::mutex signals_mutex_;
  std::condition_variable signalled_;
  std::deque<EngineEvent> signals_;

  static bool HasLabel(const ContainerDetail& c, const std::string& label) {
    const size_t equals = label.find('=');
    const auto it = c.labels.find(label.substr(0, equals));
    if (it == c.labels.end()) return false;
    return equals == std::string::npos || it->second == label.substr(equals + 1);
  }
};

}  // namespace drover::agent

#endif  // DROVER_TESTS_UNIT_AGENT_COMPOSE_FAKE_ENGINE_H_
