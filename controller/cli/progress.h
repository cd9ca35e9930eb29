// How far a long call has come, on stderr.
#ifndef DROVER_CONTROLLER_CLI_PROGRESS_H_
#define DROVER_CONTROLLER_CLI_PROGRESS_H_

#include <optional>
#include <string>

#include "controller/cli/session.h"
#include "controller/cli/watch/screen.h"

namespace drover::cli {

class Progress {
 public:
  // `session` is borrowed.
  explicit Progress(Session& session);

  // Says what is done now, and how far it is. While it is the same thing, its line is drawn again
  // in place on a terminal; elsewhere a new one comes now and then, and only where it has moved.
  void Tell(const std::string& what, const std::string& how_far, Tone tone = Tone::kPlain);

 private:
  Session& session_;
  bool in_place_ = false;
  std::optional<Screen> screen_;
  std::string what_, last_;
  Time said_at_{};
};

}  // namespace drover::cli

#endif  // DROVER_CONTROLLER_CLI_PROGRESS_H_
