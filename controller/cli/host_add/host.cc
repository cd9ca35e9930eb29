#include "controller/cli/host_add/host.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "controller/cli/render/text.h"
#include "controller/cli/watch/screen.h"

namespace drover::cli::host_add {
namespace {

// Thread safe.
class HostLines {
 public:
  HostLines(Environment& env, const View& view) : env_(env), view_(view) {
    if (env.err_is_terminal && env.variable("TERM") != "dumb") screen_.emplace(*env.err);
  }
  ~HostLines() {
    if (screen_) screen_->Draw("");
  }
  HostLines(const HostLines&) = delete;
  HostLines& operator=(const HostLines&) = delete;

  void Set(size_t row, const std::string& text, bool finished) {
    const std::lock_guard lock(mutex_);
    if (!screen_) {
      if (view_.verbose && !finished) *env_.err << text << "\n" << std::flush;
      return;
    }
    const auto height = static_cast<size_t>(std::max(2, env_.size().rows) - 1);
    rows_[row] = {text, finished};
    if (rows_.size() > height)
      std::erase_if(rows_, [](const auto& one) { return one.second.finished; });
    Lines lines;
    for (const auto& [number, one] : rows_) {
      if (lines.size() < height)
        lines.emplace_back(one.text, one.finished ? Tone::kDim : Tone::kBusy);
    }
    screen_->Draw(Print(lines, view_), env_.size().columns);
  }

 private:
  struct Row {
    std::string text;
    bool finished = false;
  };

  Environment& env_;
  const View& view_;
  std::mutex mutex_;
  std::optional<Screen> screen_;
  std::map<size_t, Row> rows_;
};

}  // namespace

void Hosts::ForEach(Environment& env, const View& view,
                    const std::function<Status(Host&, const Tell&)>& work) {
  const Interrupts::Scope scope(*env.interrupts, [this] { interrupted = true; });
  HostLines lines(env, view);
  std::atomic<size_t> next = 0;
  const auto take_hosts = [&] {
    for (size_t i = next++; i < all.size() && !interrupted; i = next++) {
      Host& host = all[i];
      if (!host.status.ok()) continue;
      const std::string label = "  " + host.destination + ": ";
      host.status = work(host, [&](const std::string& text) { lines.Set(i, label + text, false); });
      lines.Set(i, label + (host.status.ok() ? "done" : "failed"), true);
    }
  };
  std::vector<std::jthread> threads(std::min(parallel, all.size()));
  for (std::jthread& thread : threads) thread = std::jthread(take_hosts);
}

}  // namespace drover::cli::host_add
