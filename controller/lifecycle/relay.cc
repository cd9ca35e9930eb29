#include "controller/lifecycle/relay.h"

#include <grpcpp/generic/generic_stub.h>

#include <utility>

#include "controller/api/server/authorize.h"

namespace drover::lifecycle {
namespace {

// One response is under way at a time, so a slow caller slows the sender.
class RelayedCall final : public grpc::ServerGenericBidiReactor {
 public:
  RelayedCall(grpc::GenericCallbackServerContext* context, const std::string& origin,
              std::shared_ptr<grpc::Channel> channel, std::string when_lost)
      : method_(context->method()),
        when_lost_(std::move(when_lost)),
        channel_(std::move(channel)),
        // With the caller's deadline and cancellation.
        context_(grpc::ClientContext::FromCallbackServerContext(*context)) {
    for (const auto& [key, value] : context->client_metadata()) {
      if (!key.starts_with("drover-") || key == api::kOriginKey) continue;
      context_->AddMetadata({key.data(), key.size()}, {value.data(), value.size()});
    }
    context_->AddMetadata(api::kOriginKey, origin);
    StartRead(&request_);
  }

 private:
  class Onward final : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
   public:
    explicit Onward(RelayedCall& call) : call_(call) {}
    void OnReadDone(bool ok) override {
      if (!ok) return RemoveHold();
      call_.StartWrite(&call_.response_);
    }
    void OnDone(const grpc::Status& status) override { call_.End(status); }

   private:
    RelayedCall& call_;
  };

  void OnReadDone(bool ok) override {
    if (!ok) return Finish({grpc::StatusCode::INVALID_ARGUMENT, "the call has no request"});
    grpc::GenericStub(channel_).PrepareBidiStreamingCall(context_.get(), method_, {}, &onward_);
    onward_.StartWriteLast(&request_, {});
    onward_.StartRead(&response_);
    onward_.AddHold();
    onward_.StartCall();
  }

  void OnWriteDone(bool ok) override {
    if (ok) return onward_.StartRead(&response_);
    context_->TryCancel();
    onward_.RemoveHold();
  }

  void OnCancel() override { context_->TryCancel(); }
  void OnDone() override { delete this; }

  void End(const grpc::Status& status) {
    const bool lost = status.error_code() == grpc::StatusCode::UNAVAILABLE && !when_lost_.empty() &&
                      channel_->GetState(false) != GRPC_CHANNEL_READY;
    Finish(lost ? grpc::Status(grpc::StatusCode::UNAVAILABLE, when_lost_) : status);
  }

  const std::string method_;
  const std::string when_lost_;
  const std::shared_ptr<grpc::Channel> channel_;
  const std::unique_ptr<grpc::ClientContext> context_;
  grpc::ByteBuffer request_;
  grpc::ByteBuffer response_;
  Onward onward_{*this};
};

}  // namespace

grpc::ServerGenericBidiReactor* RelayCall(grpc::GenericCallbackServerContext* context,
                                          const std::string& origin,
                                          std::shared_ptr<grpc::Channel> channel,
                                          std::string when_lost) {
  return new RelayedCall(context, origin, std::move(channel), std::move(when_lost));
}

}  // namespace drover::lifecycle
