#include "common/tunnel/io_loop.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <thread>
#include <utility>

namespace drover::tunnel {

namespace asio = boost::asio;

struct IoLoop::State {
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  std::mutex mutex;
  std::thread thread;  // guarded by mutex
};

IoLoop::IoLoop() : state_(std::make_unique<State>()) {}

IoLoop::~IoLoop() {
  std::unique_lock lock(state_->mutex);
  state_->work.reset();
  if (!state_->thread.joinable()) return;
  lock.unlock();
  state_->thread.join();
}

void IoLoop::Post(Task task) {
  const std::lock_guard lock(state_->mutex);
  asio::post(state_->context, std::move(task));
  if (state_->work.owns_work() && !state_->thread.joinable()) {
    // Has Asio create its descriptors now. It would throw if there were none left later.
    const asio::steady_timer first_user(state_->context);
    state_->thread = std::thread([this] { state_->context.run(); });
  }
}

struct WatchedSocket::State {
  explicit State(asio::io_context& context) : socket(context), timer(context) {}

  // A wait that had completed before Close still reports success.
  auto IfOpen(Task task) {
    return [this, task = std::move(task)](const boost::system::error_code& error) {
      if (!error && socket.is_open()) task();
    };
  }

  asio::posix::stream_descriptor socket;
  asio::steady_timer timer;
};

WatchedSocket::WatchedSocket(IoLoop& loop, OpenFile socket)
    : state_(std::make_unique<State>(loop.state_->context)) {
  boost::system::error_code error;
  state_->socket.assign(socket.get(), error);  // NOLINT(bugprone-unused-return-value): in `error`
  if (!error) socket.Release();
}

WatchedSocket::~WatchedSocket() = default;

int WatchedSocket::fd() const { return state_->socket.native_handle(); }

void WatchedSocket::WhenReadable(Task task) {
  state_->socket.async_wait(asio::posix::descriptor_base::wait_read,
                            state_->IfOpen(std::move(task)));
}

void WatchedSocket::WhenWritable(Task task) {
  state_->socket.async_wait(asio::posix::descriptor_base::wait_write,
                            state_->IfOpen(std::move(task)));
}

void WatchedSocket::After(Millis delay, Task task) {
  if (!state_->socket.is_open()) return;
  state_->timer.expires_after(delay);
  state_->timer.async_wait(state_->IfOpen(std::move(task)));
}

void WatchedSocket::Close() {
  boost::system::error_code ignored;
  state_->socket.close(ignored);  // NOLINT(bugprone-unused-return-value): closed in any case
  state_->timer.cancel();
}

}  // namespace drover::tunnel
