// One run of one command: its environment, options and connection, and how it speaks.
#ifndef DROVER_CONTROLLER_CLI_SESSION_H_
#define DROVER_CONTROLLER_CLI_SESSION_H_

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <map>
#include <string>

#include "common/base/status.h"
#include "controller/cli/connection.h"
#include "controller/cli/environment.h"
#include "controller/cli/exit_code.h"
#include "controller/cli/options.h"
#include "controller/cli/output.h"
#include "controller/cli/render/line.h"

namespace drover::cli {

// Observing a cluster asks every node; a plan verifies the repository besides.
inline constexpr Millis kCallTimeout{30'000};
inline constexpr Millis kObserveTimeout{120'000};
// The controller may pull an image to read its version.
inline constexpr Millis kPlanTimeout{720'000};

namespace local {
struct Mode;
}  // namespace local

class Session {
 public:
  // Borrows all four; `connection` may be null for a command that needs no controller.
  Session(Environment& env, const GlobalOptions& options, Connection* connection,
          const local::Mode* local = nullptr)
      : env_(env), options_(options), connection_(connection), local_(local) {}

  Environment& env() { return env_; }
  const GlobalOptions& options() const { return options_; }
  Connection& connection() { return *connection_; }
  // Null unless the command runs in single-host mode.
  const local::Mode* local() const { return local_; }

  // For text on stdout and on stderr.
  View OutView() const;
  View ErrView() const;
  // Whether every screen has its short form. In a fleet, only plans and progress do.
  bool is_short() const { return local_ != nullptr && !options_.verbose; }
  bool is_table() const { return options_.format == Format::kTable; }

  // A call with a deadline: --timeout, else `timeout`.
  template <typename Stub, typename Request, typename Response>
  grpc::Status Call(Stub& stub,
                    grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
                    const Request& request, Response& response, Millis timeout = kCallTimeout) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + Patience(timeout));
    return (stub.*method)(&context, request, &response);
  }

  // A call that starts or resumes a rollout, so that an interruption says that it keeps running.
  template <typename... Arguments>
  grpc::Status CallToStart(Arguments&&... arguments) {
    env().interrupts->NoteWorkRequested();
    return Call(std::forward<Arguments>(arguments)...);
  }

  // --timeout, else `timeout`.
  Millis Patience(Millis timeout = kCallTimeout) const {
    return options_.timeout.value_or(timeout);
  }

  // Every watch and upload ends at this time, in addition to --timeout.
  void set_watch_deadline(std::chrono::steady_clock::time_point at) { watch_deadline_ = at; }
  std::chrono::steady_clock::time_point watch_deadline() const { return watch_deadline_; }

  // From now on, printed commands name the cluster instead of this rollout, which must be the
  // cluster's open or newest one.
  void NameByCluster(const v1::Rollout& rollout) {
    named_rollouts_[rollout.cluster()] = rollout.id();
  }
  // For output that is read later, when the name may stand for another rollout.
  void KeepRolloutIds() { keeps_ids_ = true; }

  // Of a data move that this command has made of running nodes.
  struct MoveDowntime {
    Time began;
    std::optional<Millis> length = {};  // once they serve again
  };
  std::optional<MoveDowntime>& move_downtime() { return move_downtime_; }
  // In single-host mode: this command has stored a password.
  bool& has_logged_in() { return has_logged_in_; }

  // --timeout, where it was given, for a stream.
  void SetDeadline(grpc::ClientContext& context) const;

  // Data: `lines` as a table, else `message` in the format asked for.
  Exit Show(const google::protobuf::Message& message, const Lines& lines);
  // The same for several messages under names of their own, in this order; not for tables.
  Exit ShowAll(const Named& messages);
  // Lines on stdout where tables are asked for, else on stderr: data there is another format.
  void Explain(const Lines& lines);
  // A sentence on stderr.
  void Say(const std::string& text, Tone tone = Tone::kPlain);
  void SayLines(const Lines& lines);

  // Says what went wrong, with all the controller told about it, and returns its exit code.
  Exit Fail(const grpc::Status& status);
  Exit Fail(const Status& status);
  Exit Fail(const std::string& message);
  // What the last of these has reported, without details; may be empty.
  const std::string& last_error() const { return last_error_; }
  void set_last_error(const std::string& message) { last_error_ = message; }

  // Asks `question` on the terminal; true for yes, and without asking where `yes`. To be called
  // once all that could be wrong with the command has been looked at: without a terminal it says
  // so.
  bool Confirm(const std::string& question, bool yes);
  // An error where Show could not; for commands that change something first.
  Status CanShow() const;

 private:
  View MakeView(bool is_terminal) const;
  void FailUnreachable(const grpc::Status& status);

  Environment& env_;
  const GlobalOptions& options_;
  Connection* const connection_;
  const local::Mode* const local_;
  std::string last_error_;
  std::map<std::string, std::string> named_rollouts_;  // IDs, by cluster
  bool keeps_ids_ = false;
  std::optional<MoveDowntime> move_downtime_;
  bool has_logged_in_ = false;
  std::chrono::steady_clock::time_point watch_deadline_ =
      std::chrono::steady_clock::time_point::max();
};

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_SESSION_H_
