#include "controller/jobs/rehearsal/rehearsal_host.h"

#include <utility>

#include "controller/driver/await_agent.h"

namespace drover::jobs {
namespace {

// Above what any answer may take.
constexpr Millis kHostTimeout{120'000};

}  // namespace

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
  fleet::NodeCall call{request.method, request.path, request.body, request.timeout};
  for (std::string body;; call.offset = body.size()) {
    DROVER_ASSIGN_OR_RETURN(const fleet::NodeAnswer part,
                            driver::AwaitAgent<fleet::NodeAnswer>(kHostTimeout, [&](auto done) {
                              hosts_.CallRehearsal(host_, id_, call, std::move(done));
                            }));
    body += part.body;
    if (!part.more) return opensearch::WireAnswer{part.status, std::move(body)};
    if (part.body.empty() || body.size() >= fleet::kLongestNodeAnswer)
      return Internal("host " + host_ + ": its agent sends an answer without an end");
  }
}

}  // namespace drover::jobs
