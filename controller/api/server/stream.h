// A server stream that is pulled: one message is made when the one before it was written.
#ifndef DROVER_CONTROLLER_API_SERVER_STREAM_H_
#define DROVER_CONTROLLER_API_SERVER_STREAM_H_

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "common/rpc/channel.h"
#include "controller/api/server/service.h"
#include "controller/jobs/source.h"

namespace drover::api {

// Thread safe. Lives as long as somebody may poke it.
class Stream final : public OpenCall, public std::enable_shared_from_this<Stream> {
 public:
  Stream(Desk& desk, std::string rpc) : desk_(desk), rpc_(std::move(rpc)) {}

  // Admits the caller, then lets the handler open the source on a worker; an error ends the call.
  // The reactor deletes itself.
  static grpc::ServerWriteReactor<grpc::ByteBuffer>* Answer(
      Desk& desk, const grpc::CallbackServerContext& context, const std::string& rpc,
      const std::shared_ptr<const Handler>& handler, const grpc::ByteBuffer& request);

  // Something may have changed: ask the source again.
  void Poke();

  // Ends the call as soon as the message that is being written is out.
  void Stop(const grpc::Status& status) override;

 private:
  class Reactor;

  // `source` is dropped after its Close.
  void Start(std::unique_ptr<jobs::AnySource> source);
  bool stopped();
  void EndIfIdle(std::unique_lock<std::mutex>& lock);
  void Look(std::unique_lock<std::mutex>& lock);
  void Find();
  void Written(bool ok);
  void Done();
  void CloseSource();

  Desk& desk_;
  const std::string rpc_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  Reactor* reactor_ = nullptr;  // valid until the call ended and no write is out
  std::mutex mutex_;
  std::unique_ptr<jobs::AnySource> source_;
  std::unique_ptr<Handler::Proto> message_;
  grpc::ByteBuffer bytes_;
  bool poked_ = false;
  bool looking_ = false;  // Find is queued or runs; it alone touches source_, message_ and bytes_
  bool writing_ = false;  // bytes_ is gRPC's
  std::optional<grpc::Status> end_;  // asked for
  bool ended_ = false;               // Finish was called
  bool done_ = false;
};

// Pokes the stream after `delay`, where it is alive then; false where the desk takes no more.
bool PokeLater(Desk& desk, const std::weak_ptr<Stream>& stream, Millis delay);

// `open` is StatusOr<std::unique_ptr<jobs::Source<Response>>>(const Caller&, const Request&, const
// std::shared_ptr<Stream>&).
template <typename Request, typename Response, typename Open>
Handler Streaming(Open open) {
  return {.request = &Request::default_instance(),
          .response = &Response::default_instance(),
          .open = [open](const Caller& caller, const Handler::Proto& request,
                         const std::shared_ptr<Stream>& stream)
              -> StatusOr<std::unique_ptr<jobs::AnySource>> {
            StatusOr<std::unique_ptr<jobs::Source<Response>>> source =
                open(caller, static_cast<const Request&>(request), stream);
            if (!source.ok()) return source.status();
            return std::unique_ptr<jobs::AnySource>(std::move(*source));
          }};
}

}  // namespace drover::api

#endif  // DROVER_CONTROLLER_API_SERVER_STREAM_H_
