// One thread that waits for sockets and timers, on Boost.Asio.
#ifndef DROVER_COMMON_TUNNEL_IO_LOOP_H_
#define DROVER_COMMON_TUNNEL_IO_LOOP_H_

#include <functional>
#include <memory>

#include "common/base/open_file.h"
#include "common/base/time.h"

namespace drover::tunnel {

using Task = std::function<void()>;

class IoLoop {
 public:
  IoLoop();
  // Runs the tasks that are posted. Close every WatchedSocket first.
  ~IoLoop();
  IoLoop(const IoLoop&) = delete;
  IoLoop& operator=(const IoLoop&) = delete;

  // Thread safe. Tasks run in order. The first call starts the thread, and takes three descriptors.
  void Post(Task task);

 private:
  friend class WatchedSocket;
  struct State;
  std::unique_ptr<State> state_;
};

// A non-blocking socket with one timer. Use it only on the loop's thread. Each task runs once, or
// never if the socket is closed first. A task must keep the socket's owner alive.
class WatchedSocket {
 public:
  WatchedSocket(IoLoop& loop, OpenFile socket);
  ~WatchedSocket();
  WatchedSocket(const WatchedSocket&) = delete;
  WatchedSocket& operator=(const WatchedSocket&) = delete;

  // Negative after Close, or if the system refused to watch the socket.
  int fd() const;

  void WhenReadable(Task task);
  void WhenWritable(Task task);
  // Replaces the task of an earlier call, unless that is already due.
  void After(Millis delay, Task task);
  void Close();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace drover::tunnel

#endif  // DROVER_COMMON_TUNNEL_IO_LOOP_H_
