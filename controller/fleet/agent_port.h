// The TCP port that agents, and operators with a certificate, dial.
#ifndef DROVER_CONTROLLER_FLEET_AGENT_PORT_H_
#define DROVER_CONTROLLER_FLEET_AGENT_PORT_H_

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "common/base/open_file.h"
#include "common/base/status.h"

namespace drover::fleet {

// Each connection takes one of the files that the process may open. A port of gRPC's own (1.51) is
// dead for good once there is none left, and so is the operators' socket. This port accepts by
// itself, and leaves the last files to that socket, the clusters and the database.
class AgentPort {
 public:
  // Listens for the server that `builder` will make; nobody is let in before Start. A wildcard
  // (0.0.0.0, ::) stands for IPv4 and IPv6. The limit of open files counts as it is now.
  static StatusOr<std::unique_ptr<AgentPort>> Listen(
      const std::string& host, const std::string& port,
      std::shared_ptr<grpc::ServerCredentials> credentials, grpc::ServerBuilder& builder);
  ~AgentPort();
  AgentPort(const AgentPort&) = delete;
  AgentPort& operator=(const AgentPort&) = delete;

  // Once, after BuildAndStart.
  void Start();
  // Lets nobody in any more; who is connected stays. Before the server's Shutdown.
  void Stop();

  int port() const { return port_; }

  // Thread safe. Why no further agent is let in now, and what to do; empty while there is room.
  std::string Problem() const;

 private:
  using Acceptor = grpc::experimental::ExternalConnectionAcceptor;

  AgentPort(std::vector<OpenFile> listeners, OpenFile stop, std::unique_ptr<Acceptor> acceptor);
  void Run();
  // False where no file is left even for a refusal.
  bool AcceptAll(int listener);
  void SayFull();

  const std::vector<OpenFile> listeners_;
  const OpenFile stop_;  // readable once the thread should end
  const std::unique_ptr<Acceptor> acceptor_;
  const int allowed_files_;
  const int files_for_agents_;
  int port_ = 0;
  std::chrono::steady_clock::time_point said_full_;  // on the thread only
  std::thread thread_;
};

}  // namespace drover::fleet

#endif  // DROVER_CONTROLLER_FLEET_AGENT_PORT_H_
