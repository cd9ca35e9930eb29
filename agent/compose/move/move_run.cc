#include "agent/compose/move/move_run.h"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "agent/compose/containers/dry_run_up.h"
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "agent/compose/containers/stopped_folder.h"
#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/move/staged_copy.h"
#include "agent/compose/operations/signal_relay.h"
#include "agent/compose/project/service_hooks.h"
#include "agent/docker/image_store.h"
#include "agent/process/terminate.h"
#include "common/base/files.h"

namespace drover::agent {
namespace {

constexpr char kMoveHelperLabel[] = "drover.move";
constexpr char kMoveHelperMount[] = "/drover-move/";
constexpr int64_t kMoveStopSeconds = 120;
constexpr Millis kMoveStepTimeout = std::chrono::minutes(15);
constexpr Millis kMoveCopyTimeout = std::chrono::hours(24);

class MoveRun {
 public:
  MoveRun(const MoveParts& parts, const MovePlan& plan, const std::atomic<bool>& cancel)
      : parts_(parts), engine_(parts.engine), plan_(plan), cancel_(cancel) {}

  // Everything that Undo can reverse.
  Status Prepare() {
    DROVER_RETURN_IF_ERROR(RemoveLabelled(engine_, kMoveHelperLabel));
    for (const auto step :
         {&MoveRun::CreateVolume, &MoveRun::Stop, &MoveRun::Copy, &MoveRun::CheckStillStopped})
      DROVER_RETURN_IF_ERROR(ForEachNode(step));
    for (const auto& [path, change] : plan_.files) {
      if (ReadFile(path).value_or("") != change.before)
        return Aborted(path + " was edited meanwhile");
      RemoveUnfinished(path);
      DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, change.after));
    }
    DROVER_RETURN_IF_ERROR(ForEachNode(&MoveRun::CreateContainer));
    return ForEachNode(&MoveRun::CheckStillStopped);
  }

  Status RemoveOldContainers() {
    for (const NodeMove& node : plan_.nodes) {
      if (node.container) DROVER_RETURN_IF_ERROR(engine_->RemoveStopped(node.container->id));
      if (copies_.contains(&node)) copies_.at(&node).Release();
    }
    return OkStatus();
  }

  Status Undo() {
    RemoveLabelled(engine_, kMoveHelperLabel).IgnoreError();
    // First, because the disk may be full.
    for (const auto& [node, copy] : copies_) copy.Discard(/*all=*/false);
    // If somebody has replaced a container, the copy may be all that is left.
    for (const auto& [node, old] : stopped_) {
      DROVER_ASSIGN_OR_RETURN(const auto now,
                              SettleContainers(engine_, node->place.name, node->request.service));
      if (!now || now->id != old.id)
        return Aborted("the container " + old.name + " was replaced meanwhile");
    }
    bool files_are_original = true;
    for (const auto& [path, change] : plan_.files) {
      if (ReadFile(path).value_or("") == change.after)
        DROVER_RETURN_IF_ERROR(WriteFileAtomically(path, change.before));
      files_are_original = files_are_original && ReadFile(path).value_or("") == change.before;
    }
    for (const auto& [node, copy] : copies_) copy.Discard(node->edit && files_are_original);
    Status started;
    for (const auto& [node, old] : stopped_) {
      if (node->container->state == "running") started.Update(engine_->StartContainer(old.id));
    }
    return started;
  }

 private:
  Status ForEachNode(Status (MoveRun::*step)(const NodeMove&)) {
    for (const NodeMove& node : plan_.nodes) {
      const Status status = (this->*step)(node);
      if (cancel_) return Aborted("the move was interrupted");
      if (!status.ok()) return Annotate(status, node.request.service);
    }
    return OkStatus();
  }

  static RunOptions Options() {
    RunOptions options;
    options.deadline = Within(kMoveStepTimeout).deadline;
    return options;
  }

  // With Compose's labels, so that Compose takes it for its own.
  Status CreateVolume(const NodeMove& node) {
    if (!node.copy || !node.copy->missing_volume) return OkStatus();
    const std::string& project = node.place.name;
    std::string key = node.copy->to.name;
    if (key.starts_with(project + "_")) key.erase(0, project.size() + 1);
    DROVER_RETURN_IF_ERROR(parts_.volumes->CreateVolume(
        *node.copy->missing_volume,
        {{kProjectLabel, project}, {"com.docker.compose.volume", key}}));
    return FolderOfMount(engine_, *node.container, node.copy->to).status();
  }

  Status Stop(const NodeMove& node) {
    if (!node.container) return OkStatus();
    const std::string& service = node.request.service;
    // An interrupted move may have left a second container.
    DROVER_ASSIGN_OR_RETURN(const auto old, SettleContainers(engine_, node.place.name, service));
    if (!old || old->id != node.container->id)
      return Aborted("its container was replaced meanwhile");
    stopped_[&node] = *old;
    SignalRelay relay(engine_, old->id, "java", Terminate);
    if (old->state == "running" && HasHooks(node.files, service, "pre_stop")) {
      DROVER_ASSIGN_OR_RETURN(const Guarded guarded,
                              parts_.guarded->GuardService(node.place.name, service, {}));
      DROVER_RETURN_IF_ERROR(parts_.guarded->FailureOf(
          "compose stop", guarded,
          parts_.compose->Stop(node.place, service, kMoveStopSeconds, guarded.socket, Options())));
    }
    DROVER_RETURN_IF_ERROR(
        engine_->StopContainer(old->id, kMoveStopSeconds, Within(kMoveStepTimeout)));
    DROVER_ASSIGN_OR_RETURN(stopped_[&node], engine_->InspectContainer(old->id));
    return OkStatus();
  }

  Status CheckStillStopped(const NodeMove& node) {
    if (!node.container) return OkStatus();
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail now,
                            engine_->InspectContainer(node.container->id));
    if (now.state != "running" && now.started_at == stopped_.at(&node).started_at)
      return OkStatus();
    return Aborted(
        "something else has started its container; stop the unit or the timer that does");
  }

  // The Engine copies, through a container that never starts, so that owners are right in every
  // user namespace.
  Status Copy(const NodeMove& node) {
    if (!node.copy) return OkStatus();
    const ContainerDetail& old = stopped_.at(&node);
    const ContainerMount& to = node.copy->to;
    DROVER_ASSIGN_OR_RETURN(const std::string directory, FolderOfMount(engine_, old, to));
    const StagedCopy& copy = copies_.try_emplace(&node, directory, old).first->second;
    if (copy.IsCurrent()) return OkStatus();
    DROVER_RETURN_IF_ERROR(copy.Begin());
    const nlohmann::json mount = {{"Type", to.type},
                                  {"Source", to.type == "volume" ? to.name : to.source},
                                  {"Target", CleanPath(kMoveHelperMount)}};
    // The containerd image store deletes an image that loses its last tag.
    const std::string image = LocalImageId(engine_, old);
    const nlohmann::json request = {
        {"Image", engine_->InspectImage(image).ok() ? image : old.image},
        {"Cmd", {"true"}},
        {"Labels", {{kMoveHelperLabel, old.name}}},
        {"HostConfig", {{"NetworkMode", "none"}, {"Mounts", nlohmann::json::array({mount})}}}};
    DROVER_ASSIGN_OR_RETURN(
        const std::string helper,
        engine_->CreateFromRequest("drover-move-" + old.name, request.dump(), {}));
    const Status copied = parts_.volumes->CopyDirectory(
        {old.id, to.destination}, {helper, std::string(kMoveHelperMount) + kMoveStaging},
        {Within(kMoveCopyTimeout).deadline, &cancel_});
    if (!copied.ok()) return Annotate(copied, "its data could not be copied to " + directory);
    DROVER_RETURN_IF_ERROR(engine_->RemoveContainer(helper));
    DROVER_RETURN_IF_ERROR(CheckStillStopped(node));
    return copy.Commit(std::filesystem::path(to.destination).filename());
  }

  Status CreateContainer(const NodeMove& node) {
    const std::string& service = node.request.service;
    DROVER_ASSIGN_OR_RETURN(const ProjectFiles files, parts_.catalog->Open(node.place));
    DROVER_ASSIGN_OR_RETURN(const auto config,
                            parts_.catalog->Resolve(node.place, files, Options()));
    const auto next = config->services.find(service);
    if (next == config->services.end()) return Aborted("the Compose file was edited meanwhile");
    GuardRules rules;
    rules.pulls = !next->second.built && !engine_->InspectImage(next->second.image).ok();
    if (node.keeps_image) rules.replaced_image = next->second.image;
    UpRequest up{.service = service, .recreate = true, .pull = rules.pulls, .no_start = true};
    if (node.container) {
      rules.keep = node.container->id;
      rules.aside = NameAside(stopped_.at(&node).name);
      // docker-compose 1.x prefers the old volume if the image declares it.
      up.renew_anonymous_volumes =
          std::ranges::none_of(node.container->mounts, [&node](const ContainerMount& one) {
            return IsAnonymousVolume(one) && one.destination != node.mount.destination;
          });
    }
    DROVER_RETURN_IF_ERROR(parts_.guarded->GuardedUp(node.place, files, up, rules, Options()));
    DROVER_ASSIGN_OR_RETURN(std::set<std::string> ids,
                            ContainerIds(engine_, node.place.name, service));
    ids.erase(rules.keep);
    if (ids.size() != 1) return Internal("Compose did not create exactly one container");
    DROVER_ASSIGN_OR_RETURN(const ContainerDetail created, engine_->InspectContainer(*ids.begin()));
    if (node.keeps_image &&
        LocalImageId(engine_, created) != LocalImageId(engine_, *node.container))
      return Internal("Compose created the container with another image");
    google::protobuf::RepeatedPtrField<std::string> paths;
    *paths.Add() = node.mount.destination;
    return KeepsPlaces(service, {node.mount}, created.mounts, paths);
  }

  const MoveParts& parts_;
  Engine* const engine_;
  const MovePlan& plan_;
  const std::atomic<bool>& cancel_;
  std::map<const NodeMove*, ContainerDetail> stopped_;
  std::map<const NodeMove*, StagedCopy> copies_;
};

}  // namespace

Status RunMove(const MoveParts& parts, const MovePlan& plan, const std::atomic<bool>& cancel) {
  MoveRun run(parts, plan, cancel);
  const Status prepared = run.Prepare();
  if (prepared.ok()) return run.RemoveOldContainers();
  const Status undone = run.Undo();
  return Aborted(Message(prepared) + (undone.ok()
                                          ? ". Every node has its old container and its data, and "
                                            "those that were running have been started again"
                                          : ". The move could not be undone: " + Message(undone) +
                                                ". Run drover repair before you run Compose"));
}

}  // namespace drover::agent
