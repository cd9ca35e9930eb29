#include "agent/compose/compose_verbs.h"

#include <exception>

#include "agent/compose/containers/dry_run_up.h"
#include "agent/compose/project/outcome.h"

namespace drover::agent {
namespace {

constexpr Millis kReadTimeout{60'000};

}  // namespace

ComposeVerbs::ComposeVerbs(const Parts& parts)
    : catalog_(parts.engine, parts.compose, parts.policy, parts.environment),
      mounts_(parts.engine, parts.proc),
      guarded_({parts.engine, parts.compose, &catalog_, parts.state_dir}),
      folders_({parts.engine, &catalog_, &mounts_}),
      runs_({parts.engine, parts.clock, parts.proc}),
      retained_({parts.engine, parts.policy, parts.clock, parts.state_dir,
                 std::bind_front(&StoppedFolders::Locate, &folders_)}),
      images_({parts.engine, parts.compose, parts.policy, &catalog_, &retained_.pulled_images()}),
      files_({parts.engine, &catalog_, parts.policy, parts.state_dir, parts.may_replace}),
      stops_({parts.engine, parts.compose, &catalog_, parts.policy, parts.clock, &guarded_,
              &mounts_, &files_, parts.state_dir, parts.terminate, &images_, &runs_}),
      starts_(
          {parts.engine, &catalog_, &guarded_, &mounts_, parts.state_dir, &images_, &retained_}),
      volumes_({&folders_, &retained_, parts.engine, &catalog_, &images_}),
      trials_({parts.engine, &catalog_, &guarded_, parts.policy, &retained_, parts.state_dir,
               parts.proc}),
      validator_({&catalog_, parts.policy, parts.clock, &files_}),
      runner_({parts.engine, &catalog_, parts.clock, &validator_, &images_, &files_, &stops_,
               &starts_, &volumes_, &trials_, parts.engine_wait, parts.proc}),
      image_inspector_({parts.engine, parts.policy,
                        [this](const std::string& image) { return images_.PullFor(image, {}, {}); },
                        parts.state_dir}),
      edits_({parts.engine, &catalog_, parts.policy, parts.may_replace}),
      comparer_({parts.engine, parts.compose, &catalog_, &guarded_, &mounts_, parts.proc}),
      projects_({parts.engine, &catalog_, parts.policy, &mounts_, &image_inspector_, &edits_,
                 &comparer_, parts.proc, parts.compose, &runs_,
                 std::bind_front(&VolumeOperations::Preview, &volumes_),
                 std::bind_front(&ColdCopies::TemporaryName, &retained_.copies())}),
      reporter_({parts.engine, parts.compose, &catalog_, parts.policy, parts.clock, parts.state_dir,
                 &runs_}),
      logs_({parts.engine, &catalog_, parts.clock}),
      watcher_({parts.engine, parts.policy}),
      rehearsals_(
          {.engine = parts.engine,
           .policy = parts.policy,
           .member = [this](
                         const auto& project,
                         const auto& service) { return catalog_.FindContainer(project, service); },
           .pull = [this](const auto& image, const auto& progress,
                          const auto& stop) { return images_.PullFor(image, progress, stop); },
           .define = std::bind_front(&ComposeVerbs::DefineRehearsal, this),
           .retained = &retained_,
           .directory = parts.state_dir + "/rehearsal"}) {}

StatusOr<ContainerPreview> ComposeVerbs::DefineRehearsal(const v1::StartRehearsal& start,
                                                         const ContainerDetail& member,
                                                         const std::string& image_id,
                                                         const StopRequest& stop) {
  v1::StartOperation order;
  order.set_project(start.project());
  order.mutable_verb()->mutable_trial_start()->set_service(start.service());
  order.mutable_verb()->mutable_trial_start()->set_image(start.image());
  DROVER_ASSIGN_OR_RETURN(const Prepared prepared, validator_.Prepare(order));
  const Progress quiet = [](const auto&) {};
  const Job job{order, quiet, stop, std::chrono::steady_clock::now() + kReadTimeout};
  if (start.current()) return trials_.RunningDefinition(job, prepared, member);
  DROVER_ASSIGN_OR_RETURN(ContainerPreview next, trials_.NextDefinition(job, prepared, image_id));
  AddSharedVolumes(member, &next);
  return next;
}

v1::OperationError ComposeVerbs::Check(const v1::StartOperation& order) {
  v1::OperationError error = validator_.Check(order);
  if (error.code() != v1::OPERATION_ERROR_CODE_UNSPECIFIED)
    error.set_nothing_moved(volumes_.HasMovedNothing(order));
  return error;
}

v1::OperationEnd ComposeVerbs::Run(const v1::StartOperation& order, const Progress& progress,
                                   const StopRequest& stop) {
  return runner_.Run(order, progress, stop);
}

v1::OperationEnd ComposeVerbs::Examine(const v1::StartOperation& order, Time started_at) {
  return runner_.Examine(order, started_at);
}

v1::HostReport ComposeVerbs::Report() {
  v1::HostReport report = reporter_.Report();
  rehearsals_.AddKept(&report);
  retained_.AddRemovedBackups(&report);
  const std::lock_guard lock(files_mutex_);
  for (const v1::Project& project : report.projects()) {
    std::error_code missing;
    for (const v1::ProjectFile& file : project.files())
      reported_files_.try_emplace(file.path(),
                                  std::filesystem::last_write_time(file.path(), missing));
  }
  return report;
}

void ComposeVerbs::FillHello(v1::Hello* hello) { reporter_.FillHello(hello); }

v1::QueryResult ComposeVerbs::Answer(const v1::Query& query) {
  v1::QueryResult result;
  result.set_query_id(query.query_id());
  Status status =
      VerbError(v1::OPERATION_ERROR_CODE_UNSUPPORTED_VERB,
                "The agent does not support this query; upgrade the agent on this host");
  try {
    if (query.has_inspect_project()) {
      StatusOr<v1::Project> project =
          projects_.InspectProject(query.inspect_project(), kReadTimeout);
      status = project.status();
      if (project.ok()) *result.mutable_project() = *std::move(project);
    } else if (query.has_tail_log()) {
      StatusOr<v1::LogTail> tail = logs_.ReadLogTail(query.tail_log());
      status = tail.status();
      if (tail.ok()) *result.mutable_log_tail() = *std::move(tail);
    } else if (query.has_list_leftovers()) {
      status = OkStatus();
      *result.mutable_leftovers() = retained_.ListLeftovers();
    } else if (query.has_remove_leftover()) {
      StatusOr<v1::RemovedLeftover> removed = retained_.RemoveLeftover(query.remove_leftover());
      status = removed.status();
      if (removed.ok()) *result.mutable_removed_leftover() = *std::move(removed);
    } else if (query.has_find_processes()) {
      StatusOr<v1::FoundProcesses> found = projects_.Search(query.find_processes());
      status = found.status();
      if (found.ok()) *result.mutable_found_processes() = *std::move(found);
    } else if (query.has_list_tags()) {
      StatusOr<v1::ImageTags> tags = image_inspector_.ListTags(query.list_tags());
      status = tags.status();
      if (tags.ok()) *result.mutable_image_tags() = *std::move(tags);
    } else if (query.has_try_start()) {
      v1::StartOperation order;
      order.set_operation_id(query.query_id());
      order.set_project(query.try_start().project());
      *order.mutable_verb()->mutable_trial_start() = query.try_start().trial();
      status = OkStatus();
      *result.mutable_trial() = runner_.Run(order, [](const auto&) {}, {});
    } else if (query.has_rehearse()) {
      StatusOr<v1::Rehearsed> rehearsed = rehearsals_.Answer(query.rehearse());
      status = rehearsed.status();
      if (rehearsed.ok()) *result.mutable_rehearsed() = *std::move(rehearsed);
    }
  } catch (const std::exception& error) {
    status = Internal(std::string("The query failed: ") + error.what());
  }
  if (!status.ok()) *result.mutable_error() = ToOperationError(status);
  return result;
}

Status ComposeVerbs::FollowLog(const v1::TailLog& request, const StopRequest& stop,
                               const std::function<bool(const std::string& bytes)>& sink) {
  return logs_.FollowLog(request, stop, sink);
}

bool ComposeVerbs::WaitForChange(Millis timeout) {
  // Called all the time, connected or not.
  if (rehearsals_.Tend() || retained_.FreeDisks()) return true;
  trials_.RemoveLeftovers();
  starts_.RemoveLeftovers();
  const bool changed = watcher_.WaitForChange(timeout);
  const bool run_changed = runs_.Poll();
  const std::lock_guard lock(files_mutex_);
  const size_t edited = std::erase_if(reported_files_, [](const auto& file) {
    std::error_code missing;
    return std::filesystem::last_write_time(file.first, missing) != file.second;
  });
  return edited > 0 || changed || run_changed;
}

}  // namespace drover::agent
