// Reads from agents.
#include <algorithm>
#include <utility>

#include "common/rpc/limits.h"
#include "common/rpc/proto_time.h"
#include "controller/fleet/comparison.h"
#include "controller/fleet/convert.h"
#include "controller/fleet/convert_start.h"
#include "controller/fleet/gateway/gateway.h"
#include "controller/model/access_fault.h"

namespace drover::fleet {
namespace {

agent::v1::Query LogQuery(const std::string& project, const std::string& service, int lines,
                          bool follow) {
  agent::v1::Query query;
  query.mutable_tail_log()->set_project(project);
  query.mutable_tail_log()->set_service(service);
  query.mutable_tail_log()->set_lines(
      static_cast<uint32_t>(std::clamp(lines, 0, rpc::kMaxLogLines)));
  query.mutable_tail_log()->set_follow(follow);
  return query;
}

agent::v1::Verb WireVerb(rollout::Verb verb) {
  rollout::OperationOrder order;
  order.verb = std::move(verb);
  return ToProto(order, 0).verb();
}

// `read` runs where the answer came: of a whole fleet's answers each takes its time.
template <typename T>
Queries::Reader ReaderFor(std::function<StatusOr<T>(const agent::v1::QueryResult&)> read,
                          std::function<void(StatusOr<T>)> done) {
  return [read = std::move(read), done = std::move(done)](
             const StatusOr<agent::v1::QueryResult>& result) -> Executor::Task {
    StatusOr<T> answer = result.ok() ? read(*result) : StatusOr<T>(result.status());
    return [done, answer = std::move(answer)]() mutable { done(std::move(answer)); };
  };
}

}  // namespace

void Gateway::Ask(const std::string& host, agent::v1::Query query, Millis timeout, Answered done) {
  AskAndRead(host, std::move(query), timeout,
             [done = std::move(done)](StatusOr<agent::v1::QueryResult> result) -> Executor::Task {
               return [done, result = std::move(result)] { done(result); };
             });
}

void Gateway::AskAndRead(const std::string& host, agent::v1::Query query, Millis timeout,
                         Queries::Reader reader) {
  const auto session = SessionOf(host);
  if (!session.ok()) {
    callbacks_.Post(reader(session.status()));
    return;
  }
  const std::string id = queries_.Begin((*session)->host(), host, timeout, std::move(reader));
  agent::v1::ControllerMessage message;
  query.set_query_id(id);
  *message.mutable_query() = std::move(query);
  // A session that ended since is not the host's any more: nobody else would end the query.
  if (!Send(*session, std::move(message)) || !hosts_.IsCurrent(**session)) {
    queries_.Fail(id, rollout::WithFault(
                          Unavailable("host " + host + ": its agent's connection has just closed"),
                          rollout::AccessFault::kAgentUnreachable));
  }
}

Millis Gateway::ClockOffsetOf(const std::string& host) const {
  const auto target = hosts_.Find(host);
  return target.ok() ? target->clock_offset : Millis(0);
}

void Gateway::InspectProject(const std::string& host, const std::string& project,
                             const ProjectQuestion& question, Millis timeout,
                             std::function<void(StatusOr<rollout::ProjectView>)> done) {
  agent::v1::Query query;
  query.mutable_inspect_project()->set_project(project);
  for (const std::string& key : question.environment_keys) {
    query.mutable_inspect_project()->add_environment_keys(key);
  }
  for (const std::string& image : question.images) {
    query.mutable_inspect_project()->add_images(image);
  }
  for (const std::string& verb : question.verbs) query.mutable_inspect_project()->add_verbs(verb);
  query.mutable_inspect_project()->set_image_folder(question.image_folder);
  query.mutable_inspect_project()->set_processes(question.processes);
  query.mutable_inspect_project()->set_pull_images(question.pull_images);
  for (const std::string& service : question.diagnosed_services)
    query.mutable_inspect_project()->add_diagnosed_services(service);
  for (const std::string& path : question.image_paths) {
    query.mutable_inspect_project()->add_image_paths(path);
  }
  for (const std::string& name : question.variable_names) {
    query.mutable_inspect_project()->add_variable_names(name);
  }
  for (const auto& [service, image] : question.wanted_images) {
    agent::v1::WantedImage* wanted = query.mutable_inspect_project()->add_wanted_images();
    wanted->set_service(service);
    wanted->set_image(image);
  }
  for (const std::string& service : question.backed_up_services) {
    *query.mutable_inspect_project()->add_planned_backups() =
        WireVerb(rollout::CopyVolume{service, "", ""}).copy_volume();
  }
  for (const rollout::RestoreVolume& restore : question.restores)
    *query.mutable_inspect_project()->add_planned_restores() = WireVerb(restore).restore_volume();
  for (const PathError& error : question.path_errors) {
    agent::v1::PathError* quoted = query.mutable_inspect_project()->add_path_errors();
    quoted->set_service(error.service);
    quoted->set_text(error.text);
    quoted->set_own_directory(error.own_directory);
  }
  AskForComparison(question.compared_services, query.mutable_inspect_project());
  AskAndRead(host, std::move(query), timeout,
             ReaderFor<rollout::ProjectView>(
                 [host, clock_offset = ClockOffsetOf(host)](
                     const agent::v1::QueryResult& result) -> StatusOr<rollout::ProjectView> {
                   if (result.has_project()) return FromProto(result.project(), clock_offset);
                   return Internal("host " + host + ": its agent answered without a project");
                 },
                 std::move(done)));
}

void Gateway::FindProcesses(const std::string& host, const std::string& text,
                            const std::vector<std::string>& environment_keys, Millis timeout,
                            std::function<void(StatusOr<FoundProcesses>)> done) {
  agent::v1::Query query;
  query.mutable_find_processes()->set_text(text);
  for (const std::string& key : environment_keys) {
    query.mutable_find_processes()->add_environment_keys(key);
  }
  const Millis clock_offset = ClockOffsetOf(host);
  AskAndRead(
      host, std::move(query), timeout,
      ReaderFor<FoundProcesses>(
          [host, clock_offset](const agent::v1::QueryResult& result) -> StatusOr<FoundProcesses> {
            if (!result.has_found_processes()) {
              return Internal("host " + host + ": its agent answered without processes");
            }
            FoundProcesses found;
            for (const agent::v1::FoundProcess& process : result.found_processes().processes()) {
              found.processes.push_back({process.container_name(), process.project(),
                                         process.service(), process.stack()});
            }
            for (const agent::v1::Project& project : result.found_processes().projects()) {
              found.projects.push_back(FromProto(project, clock_offset));
            }
            return found;
          },
          std::move(done)));
}

void Gateway::Ping(const std::string& host, Millis timeout,
                   const std::function<void(bool is_silent)>& done) {
  agent::v1::Query query;
  query.mutable_ping();
  Ask(host, std::move(query), timeout, [done](const StatusOr<agent::v1::QueryResult>& result) {
    done(result.status().code() == StatusCode::kDeadlineExceeded);
  });
}

void Gateway::CheckAction(const std::string& host, const std::string& action, Millis timeout,
                          const std::function<void(StatusOr<rollout::ActionNeed>)>& done) {
  agent::v1::Query query;
  query.mutable_check_action()->set_name(action);
  Ask(host, std::move(query), timeout, [host, done](StatusOr<agent::v1::QueryResult> result) {
    if (!result.ok()) return done(result.status());
    if (!result->has_action_need()) {
      return done(Internal("host " + host + ": its agent answered without a result"));
    }
    done(rollout::ActionNeed{result->action_need().needed(), result->action_need().reason()});
  });
}

void Gateway::ListTags(const std::string& host, const std::string& image, bool host_only,
                       Millis timeout, const std::function<void(StatusOr<ImageTags>)>& done) {
  agent::v1::Query query;
  query.mutable_list_tags()->set_image(image);
  query.mutable_list_tags()->set_host_only(host_only);
  Ask(host, std::move(query), timeout, [host, done](StatusOr<agent::v1::QueryResult> result) {
    if (!result.ok()) return done(result.status());
    if (!result->has_image_tags()) {
      return done(Internal("host " + host + ": its agent answered without tags"));
    }
    const agent::v1::ImageTags& listed = result->image_tags();
    done(ImageTags{{listed.tags().begin(), listed.tags().end()},
                   listed.no_registry(),
                   listed.incomplete(),
                   listed.has_patches()});
  });
}

void Gateway::ReadImageAge(const std::string& host, const std::string& image, Millis timeout,
                           const std::function<void(StatusOr<Millis>)>& done) {
  agent::v1::Query query;
  query.mutable_list_tags()->set_image(image);
  query.mutable_list_tags()->set_age_only(true);
  Ask(host, std::move(query), timeout, [host, done](StatusOr<agent::v1::QueryResult> result) {
    if (!result.ok()) return done(result.status());
    done(ToMillis(result->image_tags().age()));
  });
}

void Gateway::TryStart(const std::string& host, const std::string& project,
                       const rollout::TrialStart& trial,
                       const std::function<void(StatusOr<rollout::OperationEnd>)>& done) {
  agent::v1::Verb verb;
  Fill(trial, &verb);
  verb.mutable_trial_start()->set_only_next(true);
  agent::v1::Query query;
  query.mutable_try_start()->set_project(project);
  *query.mutable_try_start()->mutable_trial() = verb.trial_start();
  // It may have to wait for another trial.
  Ask(host, std::move(query), 2 * trial.timeout, [done](StatusOr<agent::v1::QueryResult> result) {
    result.ok() ? done(FromProto(result->trial())) : done(result.status());
  });
}

void Gateway::TailLog(const std::string& host, const std::string& project,
                      const std::string& service, int lines, bool last_start, Millis timeout,
                      std::function<void(StatusOr<LogChunk>)> done) {
  agent::v1::Query query = LogQuery(project, service, lines, false);
  query.mutable_tail_log()->set_last_start(last_start);
  Ask(host, std::move(query), timeout,
      [host, done = std::move(done)](StatusOr<agent::v1::QueryResult> result) {
        if (!result.ok()) return done(result.status());
        if (!result->has_log_tail()) {
          return done(Internal("host " + host + ": its agent answered without a log"));
        }
        LogChunk chunk;
        chunk.lines.assign(result->log_tail().lines().begin(), result->log_tail().lines().end());
        chunk.gap = result->log_tail().truncated();
        done(std::move(chunk));
      });
}

void Gateway::FollowLog(const std::string& host, const std::string& project,
                        const std::string& service, int lines,
                        std::function<bool(const LogChunk&)> sink,
                        std::function<void(Status)> done) {
  const auto session = SessionOf(host);
  if (!session.ok()) {
    callbacks_.Post([done = std::move(done), status = session.status()] { done(status); });
    return;
  }
  agent::v1::ControllerMessage message;
  *message.mutable_query() = LogQuery(project, service, lines, true);
  const std::string id =
      queries_.BeginFollow((*session)->host(), host, std::move(sink), std::move(done));
  message.mutable_query()->set_query_id(id);
  if (!Send(*session, std::move(message)) || !hosts_.IsCurrent(**session)) {
    queries_.Fail(id, Unavailable("host " + host + ": its agent's connection has just closed"));
  }
}

}  // namespace drover::fleet
