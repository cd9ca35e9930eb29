#include "controller/api/server/stream.h"

namespace drover::api {

class Stream::Reactor final : public grpc::ServerWriteReactor<grpc::ByteBuffer> {
 public:
  explicit Reactor(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}
  void OnWriteDone(bool ok) override { stream_->Written(ok); }
  void OnCancel() override { stream_->Stop(grpc::Status::CANCELLED); }
  void OnDone() override {
    stream_->Done();
    delete this;
  }

 private:
  const std::shared_ptr<Stream> stream_;
};

grpc::ServerWriteReactor<grpc::ByteBuffer>* Stream::Answer(
    Desk& desk, const grpc::CallbackServerContext& context, const std::string& rpc,
    const std::shared_ptr<const Handler>& handler, const grpc::ByteBuffer& request) {
  const auto stream = std::make_shared<Stream>(desk, rpc);
  auto* const reactor = new Reactor(stream);
  stream->reactor_ = reactor;
  const StatusOr<AdmittedCall> admitted = AdmitCall(desk, context, rpc, *handler, request);
  if (!admitted.ok()) {
    stream->Stop(rpc::ToGrpc(admitted.status()));
    return reactor;
  }
  stream->message_.reset(handler->response->New());
  const auto run = [stream, asked = *admitted, handler] {
    if (stream->stopped()) return;
    auto source = handler->open(asked.caller, *asked.request, stream);
    if (!source.ok()) {
      stream->Stop(rpc::ToGrpc(source.status()));
    } else {
      stream->Start(std::move(*source));
    }
  };
  const bool taken = desk.Opened(stream, context, rpc) &&
                     desk.pools().Post(rpc, run, RequestedCluster(*admitted->request));
  if (!taken) stream->Stop(desk.Refusal());
  return reactor;
}

void Stream::Start(std::unique_ptr<jobs::AnySource> source) {
  std::unique_lock lock(mutex_);
  source_ = std::move(source);
  if (done_) {
    lock.unlock();
    CloseSource();
    return;
  }
  poked_ = true;
  Look(lock);
}

bool Stream::stopped() {
  const std::lock_guard lock(mutex_);
  return end_.has_value();
}

void Stream::Poke() {
  std::unique_lock lock(mutex_);
  poked_ = true;
  Look(lock);
}

void Stream::Stop(const grpc::Status& status) {
  std::unique_lock lock(mutex_);
  if (!end_) end_ = status;
  EndIfIdle(lock);
}

// gRPC is called without the lock: it may react on this very thread.
void Stream::EndIfIdle(std::unique_lock<std::mutex>& lock) {
  if (!end_ || ended_ || writing_) return;
  ended_ = true;
  lock.unlock();
  desk_.Count(rpc_, *end_, begun_);
  reactor_->Finish(*end_);
}

void Stream::Look(std::unique_lock<std::mutex>& lock) {
  if (!poked_ || looking_ || writing_ || end_ || !source_) return;
  poked_ = false;
  looking_ = true;
  const bool taken = desk_.pools().Post(rpc_, [self = shared_from_this()] { self->Find(); });
  if (taken) return;
  looking_ = false;
  lock.unlock();
  Stop(desk_.Refusal());
}

void Stream::Find() {
  message_->Clear();
  jobs::Found found = source_->FindAny(message_.get());
  if (found.what == jobs::Found::What::kMessage) {
    const grpc::Status status = ToBytes(*message_, &bytes_);
    if (!status.ok()) found = jobs::Found::End(status);
  }
  // A client that has seen the end may ask for the source's cluster at once.
  if (found.what == jobs::Found::What::kEnd) CloseSource();
  std::unique_lock lock(mutex_);
  looking_ = false;
  if (done_) {
    lock.unlock();
    CloseSource();
    return;
  }
  if (!end_ && found.what == jobs::Found::What::kEnd) end_ = found.status;
  if (end_) {
    EndIfIdle(lock);
  } else if (found.what == jobs::Found::What::kMessage) {
    writing_ = true;
    lock.unlock();
    reactor_->StartWrite(&bytes_);
  } else {
    Look(lock);
  }
}

void Stream::Written(bool ok) {
  std::unique_lock lock(mutex_);
  bytes_.Clear();
  writing_ = false;
  poked_ = true;
  if (!ok && !end_) end_ = grpc::Status::CANCELLED;
  if (end_) {
    EndIfIdle(lock);
  } else {
    Look(lock);
  }
}

// The last reaction. Where a look runs still, it closes the source when it comes back.
void Stream::Done() {
  desk_.Closed(this);
  {
    const std::lock_guard lock(mutex_);
    done_ = true;
    if (looking_) return;
  }
  const bool taken = desk_.pools().Post(rpc_, [self = shared_from_this()] { self->CloseSource(); });
  if (!taken) CloseSource();
}

void Stream::CloseSource() {
  std::unique_ptr<jobs::AnySource> source;
  {
    const std::lock_guard lock(mutex_);
    source.swap(source_);
  }
  if (source) source->Close();
}

bool PokeLater(Desk& desk, const std::weak_ptr<Stream>& stream, Millis delay) {
  return desk.pools().local().Post(
      [stream] {
        if (const auto alive = stream.lock()) alive->Poke();
      },
      delay);
}

}  // namespace drover::api
