#include "controller/jobs/temporary_node/rehearsal_host.h"

#include <utility>

#include "controller/driver/await_agent.h"

namespace drover::jobs {
namespace {

// Above what any answer may take.
constexpr Millis kHostTimeout{120'000};

constexpr Millis kPolicyTimeout{30'000};
constexpr int kHttpPort = 9200;

}  // namespace

fleet::RehearsalOrder OrderOf(const rollout::TemporaryNodePlan& plan, bool full_copy) {
  std::optional<fleet::RehearsalCopy> copy;
  if (plan.IsOnCopy()) {
    copy = {plan.data_paths, plan.watermark.used_percent,
            static_cast<uint64_t>(plan.watermark.free_bytes), full_copy};
  }
  return {.project = plan.project,
          .service = plan.service,
          .image = plan.image,
          .environment = plan.environment,
          .inherited_environment = plan.inherited_environment,
          .left_out_mounts = plan.left_out_mounts,
          .memory_bytes = plan.memory_bytes,
          .port = kHttpPort,
          .lease = kRehearsalLease,
          .copy = copy,
          .settings_files = plan.settings_files,
          .settings = plan.settings};
}

Status AskHost(fleet::Agents& agents, const std::string& host, const std::string& project,
               const fleet::ProjectQuestion& question) {
  DROVER_ASSIGN_OR_RETURN(
      const rollout::ProjectView view,
      driver::AwaitAgent<rollout::ProjectView>(2 * kPolicyTimeout, [&](auto done) {
        agents.InspectProject(host, project, question, kPolicyTimeout, std::move(done));
      }));
  return rollout::CheckHost(host, view);
}

StatusOr<fleet::RehearsalView> RehearsalHost::Start(const fleet::RehearsalOrder& order) {
  ++starts_;
  return driver::AwaitAgent<fleet::RehearsalView>(
      kHostTimeout, [&](auto done) { hosts_.StartRehearsal(host_, id_, order, std::move(done)); });
}

StatusOr<fleet::RehearsalView> RehearsalHost::Look() {
  return driver::AwaitAgent<fleet::RehearsalView>(
      kHostTimeout, [&](auto done) { hosts_.LookAtRehearsal(host_, id_, std::move(done)); });
}

Status RehearsalHost::End(bool keep) {
  return driver::AwaitAgent<fleet::RehearsalView>(
             kHostTimeout,
             [&](auto done) { hosts_.EndRehearsal(host_, id_, keep, std::move(done)); })
      .status();
}

StatusOr<opensearch::WireAnswer> RehearsalHost::Send(const opensearch::WireRequest& request) {
  fleet::NodeCall call{request.method, request.path, request.body, request.timeout, 0,
                       longest_answer_};
  for (std::string body;; call.offset = body.size()) {
    DROVER_ASSIGN_OR_RETURN(const fleet::NodeAnswer part,
                            driver::AwaitAgent<fleet::NodeAnswer>(kHostTimeout, [&](auto done) {
                              hosts_.CallRehearsal(host_, id_, call, std::move(done));
                            }));
    body += part.body;
    if (!part.more) return opensearch::WireAnswer{part.status, std::move(body)};
    if (part.body.empty() || body.size() >= longest_answer_)
      return Internal("host " + host_ + ": its agent sends an answer without an end");
  }
}

}  // namespace drover::jobs
