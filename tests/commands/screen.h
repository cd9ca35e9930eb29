// The output of a command that runs on another thread.
#ifndef DROVER_TESTS_COMMANDS_SCREEN_H_
#define DROVER_TESTS_COMMANDS_SCREEN_H_

#include <absl/strings/match.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <streambuf>
#include <string>

namespace drover::commands {

class Screen final : public std::streambuf {
 public:
  std::string Text() {
    const std::lock_guard lock(mutex_);
    return text_;
  }

  // In real time, which virtual time does not wait for. The caller checks whether it has appeared.
  void Await(const std::string& text) {
    std::unique_lock lock(mutex_);
    written_.wait_for(lock, std::chrono::seconds(20),
                      [&] { return absl::StrContains(text_, text); });
  }

 private:
  std::streamsize xsputn(const char* data, std::streamsize size) override {
    const std::lock_guard lock(mutex_);
    text_.append(data, static_cast<size_t>(size));
    written_.notify_all();
    return size;
  }

  int_type overflow(int_type character) override {
    const char one = traits_type::to_char_type(character);
    if (character != traits_type::eof()) xsputn(&one, 1);
    return traits_type::not_eof(character);
  }

  std::mutex mutex_;
  std::condition_variable written_;
  std::string text_;
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SCREEN_H_
