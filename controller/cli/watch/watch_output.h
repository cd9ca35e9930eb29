// What a watch shows: a screen that is drawn anew on a terminal, else a line an event.
#ifndef DROVER_CONTROLLER_CLI_WATCH_WATCH_OUTPUT_H_
#define DROVER_CONTROLLER_CLI_WATCH_WATCH_OUTPUT_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "controller/cli/watch/following.h"
#include "controller/cli/watch/screen.h"

namespace drover::cli {

// A line for a person, or an object a line for programs; nothing in other formats.
void PrintEvent(Session& session, const v1::Event& event, bool with_rollout);

class WatchOutput {
 public:
  using Steady = std::chrono::steady_clock;
  using Events = google::protobuf::RepeatedPtrField<v1::Event>;
  using Render = std::function<Lines(const View&)>;
  using Describe = std::function<Lines(const v1::Event&)>;

  // `render` has no lines while there is nothing to show. Events up to `since` have been seen.
  WatchOutput(Session& session, uint64_t since, Render render);

  // Tables then show these lines for an event. On a screen they stay above what `render` draws.
  void DescribeEvents(Describe describe) { describe_ = std::move(describe); }

  bool has_screen() const { return screen_ != nullptr; }
  uint64_t since() const { return since_; }

  // What came: the screen shows it as of now.
  void Take(const Events& events);
  // Runs `stream`, on the screen where there is one; the last picture has all its rows.
  template <typename Message>
  FollowEnd Follow(Following<Message>& stream, const typename Following<Message>::Take& take) {
    if (!screen_) return stream.Run(take, [&] { return BreakSilence(stream.notice()); });
    const FollowEnd end = stream.Run(
        take, [&] { return Draw(stream.notice()); }, true);
    Redraw(stream.notice(), true);
    return end;
  }
  // Of a watch that was not over: says that what it showed, such as a "rollout", goes on, and how
  // to look again.
  Exit Leave(FollowEnd end, const grpc::Status& status, const std::string& what,
             const std::string& id);

 private:
  // Draws where it is time, and says when it is again.
  Steady::time_point Draw(const std::string& notice);
  // The same without a screen: described events can be minutes apart.
  Steady::time_point BreakSilence(const std::string& notice);
  void Redraw(const std::string& notice, bool whole);

  Session& session_;
  uint64_t since_;
  const Render render_;
  Describe describe_;
  const std::unique_ptr<Screen> screen_;
  Time as_of_{};
  Steady::time_point drawn_at_{}, printed_at_ = Steady::now();
  bool is_new_ = false;
};

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_WATCH_WATCH_OUTPUT_H_
