#include "tests/bench/fleet/played_docker.h"

#include <chrono>
#include <thread>
#include <utility>

#include "common/crypto/crypto.h"
#include "common/rpc/proto_time.h"
#include "tests/bench/fleet/host_words.h"

namespace drover::bench {
namespace {

namespace pb = agent::v1;

constexpr char kService[] = "opensearch";
constexpr char kRepository[] = "opensearchproject/opensearch:";
constexpr uint32_t kPort = 9200;
constexpr int64_t kImageBytes = 900'000'000;
constexpr int kPullSteps = 10;
constexpr Millis kPullStep{200};
constexpr Millis kStopTakes{800};
constexpr Millis kStartTakes{400};
constexpr int kTerminated = 143;

pb::OperationEnd Ended(pb::OperationState state) {
  pb::OperationEnd end;
  end.set_state(state);
  return end;
}

pb::OperationEnd Failed(pb::OperationErrorCode code, const std::string& message) {
  pb::OperationEnd end = Ended(pb::OPERATION_STATE_FAILED);
  end.mutable_error()->set_code(code);
  end.mutable_error()->set_message(message);
  return end;
}

std::string DigestOf(const std::string& text) { return "sha256:" + crypto::Sha256Hex(text); }

// What the played registry has.
bool IsReleased(const std::string& version) {
  static const std::set<std::string> versions = {"1.3.20", "2.17.1", "2.18.0", "2.19.1",
                                                 "2.19.4", "3.1.0",  "3.8.0"};
  return versions.contains(version);
}

std::string VersionOf(const std::string& image) { return image.substr(image.rfind(':') + 1); }

void Pause(Millis time) { std::this_thread::sleep_for(time); }

}  // namespace

PlayedDocker::PlayedDocker(std::string host, const std::map<std::string, PlayedMember>& members,
                           Tell tell)
    : host_(std::move(host)), tell_(std::move(tell)) {
  for (const auto& [name, played] : members) {
    const std::string image = kRepository + played.version;
    images_.insert(image);
    Member& member = members_[name];
    member.node = played.node;
    member.breaks = played.breaks;
    member.project.set_name(name);
    member.project.set_working_dir("/srv/" + name);
    pb::ProjectFile* const file = member.project.add_files();
    file->set_path("/srv/" + name + "/compose.yaml");
    file->set_sha256(crypto::Sha256Hex(image));
    *member.project.add_services() = RunningService(played.node, name, kService, image, kPort);
    const pb::Container& container = ServiceOf(member).container();
    member.containers[container.id()] = image;
  }
}

pb::Service& PlayedDocker::ServiceOf(Member& member) { return *member.project.mutable_services(0); }

pb::OperationError PlayedDocker::Check(const pb::StartOperation& order) {
  pb::OperationError error;
  const std::lock_guard lock(mutex_);
  if (members_.contains(order.project())) return error;
  error.set_code(pb::OPERATION_ERROR_CODE_UNKNOWN_PROJECT);
  error.set_message("host " + host_ + " has no project " + order.project());
  return error;
}

pb::OperationEnd PlayedDocker::Pull(const pb::PullImage& pull, const Progress& progress,
                                    const agent::StopRequest& stop) {
  std::unique_lock lock(mutex_);
  const bool present = images_.contains(pull.image());
  lock.unlock();
  for (int step = 1; !present && step <= kPullSteps; ++step) {
    if (stop.canceled) return Failed(pb::OPERATION_ERROR_CODE_CANCELED, "canceled");
    Pause(kPullStep);
    pb::OperationProgress done;
    done.set_text("pulling " + pull.image());
    done.set_current_bytes(kImageBytes * step / kPullSteps);
    done.set_total_bytes(kImageBytes);
    progress(done);
  }
  lock.lock();
  images_.insert(pull.image());
  pb::OperationEnd end = Ended(pb::OPERATION_STATE_SUCCEEDED);
  end.mutable_pull_image()->set_digest(DigestOf("registry " + pull.image()));
  end.mutable_pull_image()->set_image_id(DigestOf(pull.image()));
  end.mutable_pull_image()->set_was_present(present);
  return end;
}

void PlayedDocker::Edit(const std::string& operation, Member& member, const std::string& image,
                        pb::OperationEnd* end) {
  pb::Service& service = ServiceOf(member);
  pb::ProjectFile& file = *member.project.mutable_files(0);
  pb::SetImageResult& result = *end->mutable_set_image();
  result.set_path(file.path());
  result.set_old_sha256(file.sha256());
  result.set_old_image(service.image());
  result.set_already_set(service.image() == image);
  replaced_.try_emplace(operation, service.image());
  service.set_image(image);
  file.set_sha256(crypto::Sha256Hex(image));
  result.set_new_sha256(file.sha256());
}

void PlayedDocker::Stop(const std::string& project, Member& member, pb::OperationEnd* end) {
  pb::Container& container = *ServiceOf(member).mutable_container();
  pb::StopServiceResult& result = *end->mutable_stop_service();
  result.set_container_id(container.id());
  result.set_exit_code(kTerminated);
  result.set_was_stopped(container.state() != "running");
  container.set_state("exited");
  container.set_exit_code(kTerminated);
  *container.mutable_finished_at() = ToTimestamp(clock_.Now());
  tell_("down " + project + " " + member.node);
}

void PlayedDocker::MakeContainer(Member& member, const std::string& id, const std::string& image) {
  pb::Container& container = *ServiceOf(member).mutable_container();
  container.set_id(id);
  container.set_image(image);
  container.set_image_id(DigestOf(image));
  member.containers[id] = image;
}

void PlayedDocker::Start(const std::string& project, Member& member) {
  pb::Container& container = *ServiceOf(member).mutable_container();
  *container.mutable_started_at() = ToTimestamp(clock_.Now());
  container.set_restart_count(0);  // as the Engine does at a start by hand
  if (member.breaks && member.containers.size() > 1) {
    member.breaks = false;
    container.set_state("restarting");
    container.set_exit_code(1);
    container.set_restart_count(2);
    return;
  }
  container.set_state("running");
  container.set_exit_code(0);
  tell_("up " + project + " " + member.node + " " + VersionOf(container.image()));
}

void PlayedDocker::Up(const std::string& project, Member& member, const pb::UpService& up,
                      pb::OperationEnd* end) {
  const pb::Service& service = ServiceOf(member);
  const std::string former = service.container().id();
  const bool anew = up.recreate() || service.container().image() != service.image();
  if (anew) {
    if (service.container().state() == "running") tell_("down " + project + " " + member.node);
    MakeContainer(member, crypto::Sha256Hex(former + service.image()), service.image());
  }
  if (anew || service.container().state() != "running") Start(project, member);
  end->mutable_up_service()->set_recreated(anew);
}

pb::OperationEnd PlayedDocker::Run(const pb::StartOperation& order, const Progress& progress,
                                   const agent::StopRequest& stop) {
  const pb::Verb& verb = order.verb();
  if (verb.has_pull_image()) return Pull(verb.pull_image(), progress, stop);
  if (verb.has_stop_service()) Pause(kStopTakes);
  if (verb.has_up_service() || verb.has_start_former()) Pause(kStartTakes);
  const std::lock_guard lock(mutex_);
  Member& member = members_.at(order.project());
  pb::OperationEnd end = Ended(pb::OPERATION_STATE_SUCCEEDED);
  if (verb.has_set_image()) {
    const pb::SetImage& set = verb.set_image();
    const std::string& now = ServiceOf(member).image();
    if (now != set.expect() && now != set.image()) {
      return Failed(pb::OPERATION_ERROR_CODE_FILE_CHANGED, "its file names " + now);
    }
    Edit(order.operation_id(), member, set.image(), &end);
  } else if (verb.has_restore_file()) {
    Edit(order.operation_id(), member, replaced_[verb.restore_file().operation_id()], &end);
    const std::string path = end.set_image().path();
    end.mutable_restore_file()->set_path(path);
  } else if (verb.has_stop_service()) {
    Stop(order.project(), member, &end);
  } else if (verb.has_up_service()) {
    Up(order.project(), member, verb.up_service(), &end);
  } else if (verb.has_copy_volume()) {
    end.mutable_copy_volume()->set_copy("/var/lib/drover-agent/" + verb.copy_volume().name());
  } else if (verb.has_trial_start()) {
    end.mutable_trial_start()->mutable_next()->set_outcome(pb::TRIAL_OUTCOME_STARTED);
  } else if (verb.has_await_answer()) {
    end.mutable_await_answer()->set_status_code(200);
  } else if (verb.has_run_hook()) {
    tell_(pb::HookPart_Name(verb.run_hook().part()) + " " + order.project() + " " + member.node);
    end.mutable_run_hook();
  } else if (verb.has_start_former()) {
    const std::string& id = verb.start_former().container_id();
    if (!member.containers.contains(id)) {
      return Failed(pb::OPERATION_ERROR_CODE_UNKNOWN_SERVICE, "container " + id + " is gone");
    }
    MakeContainer(member, id, member.containers[id]);
    Start(order.project(), member);
    end.mutable_up_service()->set_former(true);
  } else {
    return Failed(pb::OPERATION_ERROR_CODE_UNSUPPORTED_VERB, "a played host does not do this");
  }
  if (end.has_up_service()) {
    end.mutable_up_service()->set_container_id(ServiceOf(member).container().id());
    end.mutable_up_service()->set_image_id(ServiceOf(member).container().image_id());
  }
  change_ = true;
  changed_.notify_all();
  return end;
}

// The hosts live as long as their process, so no verb is ever cut off.
pb::OperationEnd PlayedDocker::Examine(const pb::StartOperation& /*order*/, Time /*started_at*/) {
  return Ended(pb::OPERATION_STATE_INTERRUPTED);
}

pb::HostReport PlayedDocker::Report() {
  pb::HostReport report = Machine(clock_.Now());
  const std::lock_guard lock(mutex_);
  for (const auto& [name, member] : members_) *report.add_projects() = member.project;
  pb::Hook* const hook = report.add_hooks();
  hook->set_name("lb");
  hook->set_has_undo(true);
  hook->mutable_timeout()->set_seconds(60);
  return report;
}

void PlayedDocker::FillHello(pb::Hello* hello) { SayEngineAndPolicy(hello); }

void PlayedDocker::Inspect(const pb::InspectProject& query, pb::QueryResult* result) {
  const auto found = members_.find(query.project());
  if (found == members_.end()) {
    result->mutable_error()->set_code(pb::OPERATION_ERROR_CODE_UNKNOWN_PROJECT);
    result->mutable_error()->set_message("no project " + query.project());
    return;
  }
  const std::map<std::string, std::string> environment = {{"cluster.name", query.project()},
                                                          {"node.name", found->second.node},
                                                          {"DISABLE_SECURITY_PLUGIN", "true"}};
  pb::Project& project = *result->mutable_project();
  project = found->second.project;
  pb::Service& service = *project.mutable_services(0);
  for (const std::string& key : query.environment_keys()) {
    const auto value = environment.find(key);
    if (value != environment.end()) (*service.mutable_environment())[key] = value->second;
  }
  service.mutable_container()->set_image_bytes(kImageBytes);
  if (query.processes()) {
    pb::Process* const server = service.mutable_container()->add_processes();
    server->set_pid(1);
    server->set_program("java");
  }
  for (const std::string& reference : query.images()) {
    pb::Image* const image = project.add_images();
    image->set_reference(reference);
    image->set_present(images_.contains(reference));
    if (IsReleased(VersionOf(reference))) {
      image->set_digest(DigestOf("registry " + reference));
    } else {
      image->set_not_found("manifest unknown");
    }
    if (!image->present()) continue;
    image->set_bytes(kImageBytes);
    const std::string library = "opensearch-" + VersionOf(reference) + ".jar";
    for (const std::string& path : query.image_paths()) {
      if (path.ends_with("/opensearch/lib") || path.ends_with(library)) image->add_paths(path);
    }
  }
  for (const pb::WantedImage& wanted : query.wanted_images()) {
    pb::ImageEdit* const edit = project.add_edits();
    edit->set_service(wanted.service());
    edit->set_image(wanted.image());
    edit->set_path(project.files(0).path());
  }
}

pb::QueryResult PlayedDocker::Answer(const pb::Query& query) {
  pb::QueryResult result;
  result.set_query_id(query.query_id());
  const std::lock_guard lock(mutex_);
  if (query.has_inspect_project()) {
    Inspect(query.inspect_project(), &result);
  } else if (query.has_find_processes()) {
    for (const auto& [name, member] : members_) {
      pb::FoundProcess* const process = result.mutable_found_processes()->add_processes();
      process->set_container_name(member.project.services(0).container().name());
      process->set_project(name);
      process->set_service(kService);
    }
  } else if (query.has_tail_log()) {
    const auto found = members_.find(query.tail_log().project());
    const bool runs = found == members_.end() ||
                      found->second.project.services(0).container().state() != "restarting";
    result.mutable_log_tail()->add_lines(
        runs ? "[INFO ][o.o.n.Node] started"
             : "java.lang.IllegalStateException: failed to obtain node locks, tried "
               "[/usr/share/opensearch/data]");
  } else if (query.has_list_leftovers()) {
    result.mutable_leftovers();
  } else {
    result.mutable_error()->set_code(pb::OPERATION_ERROR_CODE_UNSUPPORTED_VERB);
    result.mutable_error()->set_message("a played host does not do this");
  }
  return result;
}

Status PlayedDocker::FollowLog(const pb::TailLog& /*request*/, const agent::StopRequest& /*stop*/,
                               const std::function<bool(const std::string& bytes)>& sink) {
  sink("[INFO ][o.o.n.Node] started\n");
  return OkStatus();
}

bool PlayedDocker::WaitForChange(Millis timeout) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [this] { return change_; });
  return std::exchange(change_, false);
}

}  // namespace drover::bench
