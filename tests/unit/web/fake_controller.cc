#include "tests/unit/web/fake_controller.h"

#include <grpc/grpc.h>

#include <deque>
#include <optional>
#include <utility>

#include "common/rpc/channel.h"
#include "controller/api/server/authorize.h"
#include "drover/control/v1/access.pb.h"

namespace drover::web {
namespace {

namespace pb = drover::control::v1;

grpc::ByteBuffer ToBuffer(const std::string& bytes) {
  const grpc::Slice slice(bytes);
  return grpc::ByteBuffer(&slice, 1);
}

std::string ToBytes(const grpc::ByteBuffer& buffer) {
  grpc::Slice slice;
  return buffer.DumpToSingleSlice(&slice).ok()
             ? std::string(reinterpret_cast<const char*>(slice.begin()), slice.size())
             : "";
}

// "/drover.control.v1.EventService/ListEvents" → "EventService/ListEvents".
std::string CallOf(const std::string& method) {
  return method.substr(method.rfind('.', method.rfind('/')) + 1);
}

// Without the metadata it is the page itself.
api::Caller CallerOf(const std::string& as, int own_role) {
  const size_t slash = as.find('/');
  if (slash == std::string::npos) return {static_cast<api::Role>(own_role), "web"};
  for (const api::Role role : {api::Role::kViewer, api::Role::kOperator, api::Role::kAdmin}) {
    if (api::Name(role) == as.substr(0, slash)) return {role, as.substr(slash + 1)};
  }
  return {api::Role::kNobody, as};
}

}  // namespace

class FakeController::Reactor final : public grpc::ServerGenericBidiReactor {
 public:
  Reactor(FakeController& controller, grpc::GenericCallbackServerContext* context)
      : controller_(controller), call_(CallOf(context->method())) {
    const auto& metadata = context->client_metadata();
    const auto as = metadata.find("drover-as");
    if (as != metadata.end()) as_ = std::string(as->second.data(), as->second.size());
    StartRead(&request_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return Close(grpc::Status(grpc::StatusCode::INVALID_ARGUMENT, "no request"));
    std::string answer;
    const grpc::Status status = controller_.Decide({call_, as_, ToBytes(request_)}, &answer);
    {
      const std::lock_guard lock(controller_.mutex_);
      const auto held = controller_.held_.find(call_);
      if (status.ok() && held != controller_.held_.end()) {
        held->second.insert(this);
        return;
      }
    }
    if (status.ok()) Write(answer);
    Close(status);
  }

  void Write(const std::string& bytes) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(ToBuffer(bytes));
    if (waiting_.size() == 1) StartWrite(&waiting_.front());
  }

  void Close(const grpc::Status& status) {
    const std::lock_guard lock(mutex_);
    if (!end_) end_ = status;
    FinishIfIdle();
  }

  void OnWriteDone(bool) override {
    const std::lock_guard lock(mutex_);
    waiting_.pop_front();
    if (!waiting_.empty()) return StartWrite(&waiting_.front());
    FinishIfIdle();
  }

  void OnCancel() override { Close(grpc::Status::CANCELLED); }

  void OnDone() override {
    {
      const std::lock_guard lock(controller_.mutex_);
      const auto held = controller_.held_.find(call_);
      if (held != controller_.held_.end()) held->second.erase(this);
      // gRPC calls this after the other reactions have returned, but TSan cannot see that.
      const std::lock_guard after_reactions(mutex_);
    }
    delete this;
  }

 private:
  void FinishIfIdle() {
    if (!end_ || finished_ || !waiting_.empty()) return;
    finished_ = true;
    Finish(*end_);
  }

  FakeController& controller_;
  const std::string call_;
  std::string as_;
  grpc::ByteBuffer request_;
  std::mutex mutex_;
  std::deque<grpc::ByteBuffer> waiting_;  // guarded by mutex_
  std::optional<grpc::Status> end_;       // guarded by mutex_
  bool finished_ = false;                 // guarded by mutex_
};

FakeController::FakeController() {
  [[maybe_unused]] static const bool initialised = (grpc_init(), true);
  grpc::ServerBuilder builder;
  rpc::SetServerLimits(builder);
  builder.AddListeningPort("unix:" + folder_.File("control.sock"),
                           grpc::InsecureServerCredentials());
  builder.RegisterCallbackGenericService(this);
  server_ = builder.BuildAndStart();
}

FakeController::~FakeController() { server_->Shutdown(std::chrono::system_clock::now()); }

grpc::ServerGenericBidiReactor* FakeController::CreateReactor(
    grpc::GenericCallbackServerContext* context) {
  return new Reactor(*this, context);
}

grpc::Status FakeController::Decide(const Asked& asked, std::string* answer) {
  const std::lock_guard lock(mutex_);
  asked_.push_back(asked);
  const api::Caller caller = CallerOf(asked.as, own_role);
  if (const Status status = api::Authorize(caller, asked.call); !status.ok()) {
    return rpc::ToGrpc(status);
  }
  if (const auto failure = failures_.find(asked.call); failure != failures_.end()) {
    return failure->second;
  }
  if (asked.call == "AccessService/RedeemSignIn") return Redeem(asked.request, answer);
  if (asked.call == "AccessService/GetCaller") {
    pb::GetCallerResponse who;
    who.set_name(caller.name);
    who.set_role(static_cast<pb::Role>(caller.role));
    who.set_fleet("Test Fleet");
    who.set_protocol(protocol);
    for (const auto& [call, role] : api::RequiredRoles()) {
      if (role <= caller.role) who.add_calls(call);
    }
    *answer = who.SerializeAsString();
    return grpc::Status::OK;
  }
  const auto found = answers_.find(asked.call);
  if (found != answers_.end()) *answer = found->second;
  return grpc::Status::OK;
}

grpc::Status FakeController::Redeem(const std::string& request, std::string* answer) {
  pb::RedeemSignInRequest code;
  code.ParseFromString(request);
  const auto found = codes_.find(code.code());
  if (found == codes_.end()) {
    return grpc::Status(grpc::StatusCode::PERMISSION_DENIED, "this link is not good any more");
  }
  *answer = found->second;
  codes_.erase(found);
  return grpc::Status::OK;
}

void FakeController::AddCode(const std::string& code, const std::string& name, int role) {
  pb::RedeemSignInResponse who;
  who.set_name(name);
  who.set_role(static_cast<pb::Role>(role));
  const std::lock_guard lock(mutex_);
  codes_[code] = who.SerializeAsString();
}

void FakeController::Answer(const std::string& call, const google::protobuf::Message& message) {
  const std::lock_guard lock(mutex_);
  answers_[call] = message.SerializeAsString();
}

void FakeController::Fail(const std::string& call, const grpc::Status& status) {
  const std::lock_guard lock(mutex_);
  failures_[call] = status;
}

void FakeController::Hold(const std::string& call) {
  const std::lock_guard lock(mutex_);
  held_[call];
}

void FakeController::Push(const std::string& call, const google::protobuf::Message& message) {
  const std::lock_guard lock(mutex_);
  for (Reactor* reactor : held_[call]) reactor->Write(message.SerializeAsString());
}

void FakeController::End(const std::string& call, const grpc::Status& status) {
  const std::lock_guard lock(mutex_);
  for (Reactor* reactor : held_[call]) reactor->Close(status);
}

size_t FakeController::Open(const std::string& call) {
  const std::lock_guard lock(mutex_);
  return held_[call].size();
}

std::vector<FakeController::Asked> FakeController::asked() {
  const std::lock_guard lock(mutex_);
  return asked_;
}

}  // namespace drover::web
