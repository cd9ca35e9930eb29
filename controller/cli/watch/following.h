// A stream that a person follows: until it is over, Ctrl-C, --timeout, or an error that stays.
#ifndef DROVER_CONTROLLER_CLI_WATCH_FOLLOWING_H_
#define DROVER_CONTROLLER_CLI_WATCH_FOLLOWING_H_

#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <string>
#include <utility>

#include "controller/cli/session.h"
#include "controller/cli/watch/follower.h"

namespace drover::cli {

enum class FollowEnd { kOver, kInterrupted, kTimeout, kFailed };

template <typename Message>
class Following {
 public:
  using Steady = std::chrono::steady_clock;
  using Stream = Follower<Message>;
  // Whether that message was the last one that is wanted.
  using Take = std::function<bool(Message&)>;

  // `open` as of Follower.
  Following(Session& session, typename Stream::Open open)
      : session_(session), open_(std::move(open)) {}

  // `draw` shows what is new, and says when it wants to be called again. Unless it shows notice()
  // too, a connection that is lost is said here.
  FollowEnd Run(const Take& take, const std::function<Steady::time_point()>& draw = nullptr,
                bool draws_notice = false) {
    const std::optional<Millis> timeout = session_.options().timeout;
    const auto ends = std::min(session_.watch_deadline(),
                               timeout ? Steady::now() + *timeout : Steady::time_point::max());
    FollowerLimits limits;
    limits.retry_first = session_.env().retry_first;
    if (timeout) limits.tries = std::numeric_limits<int>::max();
    Stream stream(
        open_, [this] { return session_.connection().IsUp(); }, limits);
    const Interrupts::Scope scope(*session_.env().interrupts, [&] { stream.Interrupt(); });
    while (true) {
      const auto again = draw ? draw() : Steady::time_point::max();
      Message message;
      switch (stream.Next(&message, std::min({ends, again, Steady::now() + kLongest}))) {
        case Stream::What::kMessage:
          if (take(message)) return FollowEnd::kOver;
          [[fallthrough]];
        case Stream::What::kTimeout:
          if (Steady::now() >= ends) return FollowEnd::kTimeout;
          break;
        case Stream::What::kInterrupted:
          return FollowEnd::kInterrupted;
        case Stream::What::kEnded:
          stream.Lost();
          [[fallthrough]];
        case Stream::What::kNotice:
          Note(stream.notice(), !draws_notice);
          break;
        case Stream::What::kFailed:
          if (!draws_notice && !notice_.empty()) session_.Say(stream.notice(), Tone::kWarn);
          status_ = stream.status();
          return FollowEnd::kFailed;
      }
    }
  }

  // That the connection is lost; empty while all is well.
  const std::string& notice() const { return notice_; }
  // After kFailed.
  const grpc::Status& status() const { return status_; }

 private:
  static constexpr std::chrono::hours kLongest{1};

  // One line when the connection is lost, not one for each try.
  void Note(const std::string& notice, bool says) {
    if (says && notice.empty() != notice_.empty()) {
      session_.Say(notice.empty() ? "connected again" : notice, Tone::kWarn);
    }
    notice_ = notice;
  }

  Session& session_;
  const typename Stream::Open open_;
  std::string notice_;
  grpc::Status status_;
};

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_FOLLOWING_H_
