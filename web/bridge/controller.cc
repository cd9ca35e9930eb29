#include "web/bridge/controller.h"

#include <future>
#include <utility>
#include <vector>

namespace drover::web {
namespace {

grpc::ByteBuffer ToBuffer(const std::string& bytes) {
  const grpc::Slice slice(bytes);
  return grpc::ByteBuffer(&slice, 1);
}

std::string ToBytes(const grpc::ByteBuffer& buffer) {
  std::vector<grpc::Slice> slices;
  if (!buffer.Dump(&slices).ok()) return "";
  std::string bytes;
  for (const grpc::Slice& slice : slices) {
    bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  }
  return bytes;
}

std::string PathOf(const Call& call) {
  return "/" + std::string(call.method->service()->full_name()) + "/" +
         std::string(call.method->name());
}

void SayForWhom(const std::string& as, grpc::ClientContext& context) {
  if (!as.empty()) context.AddMetadata("drover-as", as);
}

}  // namespace

struct Controller::Running {
  virtual ~Running() = default;
  virtual void Stop() = 0;
};

struct Controller::Asked final : Running {
  void Stop() override { context.TryCancel(); }

  grpc::ClientContext context;
  grpc::ByteBuffer request, answer;
};

// A hold keeps gRPC from ending the call, and this, while nobody reads.
class Controller::Stream final : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                                 public Reading,
                                 public Running,
                                 public std::enable_shared_from_this<Stream> {
 public:
  Stream(Controller& controller, const std::string& request, Reader reader)
      : controller_(controller), request_(ToBuffer(request)), reader_(std::move(reader)) {}

  void Start(const Call& call, const std::string& as) {
    SayForWhom(as, context_);
    grpc::GenericStub(controller_.channel())
        .PrepareBidiStreamingCall(&context_, PathOf(call), {}, this);
    AddHold();
    StartWriteLast(&request_, grpc::WriteOptions());
    StartCall();
    controller_.Enter(shared_from_this());
  }

  void Next() override {
    const std::lock_guard lock(mutex_);
    if (released_ || reading_) return;
    reading_ = true;
    StartRead(&answer_);
  }

  void Cancel() override {
    const std::lock_guard lock(mutex_);
    if (released_) return;
    context_.TryCancel();
    if (!reading_) Release();
  }

  void Stop() override { Cancel(); }

  void OnReadDone(bool ok) override {
    {
      const std::lock_guard lock(mutex_);
      reading_ = false;
      if (!ok) return Release();
    }
    reader_.message(ToBytes(answer_));
  }

  void OnDone(const grpc::Status& status) override {
    // It may hold whoever holds this.
    std::exchange(reader_, {}).ended(status);
    controller_.Leave(shared_from_this());
  }

 private:
  void Release() {
    released_ = true;
    RemoveHold();
  }

  Controller& controller_;
  grpc::ClientContext context_;
  const grpc::ByteBuffer request_;
  grpc::ByteBuffer answer_;
  Reader reader_;
  std::mutex mutex_;
  bool reading_ = false;   // guarded by mutex_
  bool released_ = false;  // guarded by mutex_
};

Controller::Controller(std::shared_ptr<grpc::Channel> channel) : channel_(std::move(channel)) {}

Controller::~Controller() {
  Stop();
  // gRPC can abort if a callback releases the last channel (grpc#37858), so one is never released.
  static auto* const last_channel = new std::shared_ptr<grpc::Channel>();
  *last_channel = channel();
}

void Controller::Stop() {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  const std::set<std::shared_ptr<Running>> running = running_;
  lock.unlock();
  for (const auto& call : running) call->Stop();
  lock.lock();
  left_.wait(lock, [this] { return running_.empty(); });
}

void Controller::Enter(const std::shared_ptr<Running>& call) {
  std::unique_lock lock(mutex_);
  running_.insert(call);
  const bool late = stopping_;
  lock.unlock();
  if (late) call->Stop();
}

void Controller::Leave(const std::shared_ptr<Running>& call) {
  const std::lock_guard lock(mutex_);
  running_.erase(call);
  left_.notify_all();
}

void Controller::Ask(const Call& call, const std::string& request, const std::string& as,
                     Millis patience, Done done) {
  const auto asked = std::make_shared<Asked>();
  asked->request = ToBuffer(request);
  asked->context.set_deadline(std::chrono::system_clock::now() + patience);
  SayForWhom(as, asked->context);
  Enter(asked);
  grpc::GenericStub(channel()).UnaryCall(
      &asked->context, PathOf(call), {}, &asked->request, &asked->answer,
      [this, asked, done = std::move(done)](const grpc::Status& status) {
        done(status, status.ok() ? ToBytes(asked->answer) : "");
        Leave(asked);
      });
}

std::shared_ptr<Reading> Controller::Read(const Call& call, const std::string& request,
                                          const std::string& as, Reader reader) {
  auto stream = std::make_shared<Stream>(*this, request, std::move(reader));
  stream->Start(call, as);
  return stream;
}

grpc::Status Controller::Wait(const Call& call, const google::protobuf::Message& request,
                              const std::string& as, Millis patience,
                              google::protobuf::Message* answer) {
  const auto done = std::make_shared<std::promise<std::pair<grpc::Status, std::string>>>();
  auto result = done->get_future();
  Ask(call, request.SerializeAsString(), as, patience,
      [done](const grpc::Status& status, std::string bytes) {
        done->set_value({status, std::move(bytes)});
      });
  const auto [status, bytes] = result.get();
  if (!status.ok() || answer->ParseFromString(bytes)) return status;
  return {grpc::StatusCode::INTERNAL, "cannot parse the controller's reply to " + call.name};
}

std::shared_ptr<grpc::Channel> Controller::channel() const {
  const std::lock_guard lock(mutex_);
  return channel_;
}

void Controller::Reconnect(std::shared_ptr<grpc::Channel> channel) {
  const std::lock_guard lock(mutex_);
  previous_channel_ = std::exchange(channel_, std::move(channel));
}

bool Controller::IsUp() const { return channel()->GetState(true) == GRPC_CHANNEL_READY; }

}  // namespace drover::web
