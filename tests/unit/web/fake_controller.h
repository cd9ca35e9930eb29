// A gRPC server that answers every control call as a controller would: by the real table of roles,
// for whom `drover-as` names.
#ifndef DROVER_TESTS_UNIT_WEB_FAKE_CONTROLLER_H_
#define DROVER_TESTS_UNIT_WEB_FAKE_CONTROLLER_H_

#include <google/protobuf/message.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "common/base/protocol.h"
#include "tests/support/temp_folder.h"

namespace drover::web {

// Thread safe.
class FakeController final : public grpc::CallbackGenericService {
 public:
  FakeController();
  ~FakeController() override;

  // "unix:///…", as in web.yaml.
  std::string address() const { return "unix://" + folder_.File("control.sock"); }

  // What "EventService/ListEvents" answers; an empty message where nothing was said.
  void Answer(const std::string& call, const google::protobuf::Message& message);
  void Fail(const std::string& call, const grpc::Status& status);
  // Its streams stay open from now on, for Push and End.
  void Hold(const std::string& call);
  // To each open stream of that call.
  void Push(const std::string& call, const google::protobuf::Message& message);
  void End(const std::string& call, const grpc::Status& status);
  size_t Open(const std::string& call);

  // A code that signs that person in, once. `role` as the .proto file has it.
  void AddCode(const std::string& code, const std::string& name, int role);

  // The role of drover-web's certificate, as the .proto file has it: admin.
  std::atomic<int> own_role = 3;
  std::atomic<uint32_t> protocol = kProtocol;
  // Closes the socket and all connections.
  void Stop() { server_->Shutdown(std::chrono::system_clock::now()); }

  struct Asked {
    std::string call, as, request;
  };
  std::vector<Asked> asked();

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override;

 private:
  class Reactor;

  grpc::Status Decide(const Asked& asked, std::string* answer);
  grpc::Status Redeem(const std::string& request, std::string* answer);

  testing::TempFolder folder_;
  std::mutex mutex_;
  std::map<std::string, std::string> answers_;
  std::map<std::string, grpc::Status> failures_;
  std::map<std::string, std::set<Reactor*>> held_;
  std::map<std::string, std::string> codes_;
  std::vector<Asked> asked_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace drover::web

#endif  // DROVER_TESTS_UNIT_WEB_FAKE_CONTROLLER_H_
