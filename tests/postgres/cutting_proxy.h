// A proxy between a store and PostgreSQL that fails at a chosen protocol message.
#ifndef DROVER_TESTS_POSTGRES_CUTTING_PROXY_H_
#define DROVER_TESTS_POSTGRES_CUTTING_PROXY_H_

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "tests/support/temp_folder.h"

namespace drover::testing {

class CuttingProxy {
 public:
  enum class Fault {
    kNone,
    kCut,   // closes both sides
    kHold,  // closes the client's side, and keeps the rest of its request for DeliverHeld
    kMute,  // forwards nothing more, and closes nothing
  };
  // Asked before each message is forwarded, until it returns a fault.
  using Rule = std::function<Fault(bool to_server, const std::string& message)>;

  // Both ends are the default socket in a directory.
  explicit CuttingProxy(std::string server_directory);
  ~CuttingProxy();

  const std::string& directory() const { return directory_.path(); }
  void Arm(Rule rule);
  // While it is down, it closes every connection.
  void SetDown(bool down) { down_ = down; }
  // Sends what was held back, and waits until the server has ended those sessions.
  void DeliverHeld();

 private:
  struct Held {
    int server;
    std::string request;
  };

  void Accept();
  void Serve(int client);
  Fault Forward(bool to_server, std::string* buffer, int target, bool* started);

  const TempFolder directory_;
  const std::string server_directory_;
  const int listener_;
  std::atomic<bool> down_{false};
  std::atomic<bool> stopping_{false};
  std::mutex mutex_;
  Rule rule_;
  std::vector<Held> held_;
  std::vector<std::thread> sessions_;
  std::thread acceptor_;
};

}  // namespace drover::testing

#endif  // DROVER_TESTS_POSTGRES_CUTTING_PROXY_H_
