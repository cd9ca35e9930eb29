// A real gateway, real agent sessions, and nodes on loopback that only those agents connect to.
#ifndef DROVER_TESTS_UNIT_TUNNEL_TUNNEL_FIXTURE_H_
#define DROVER_TESTS_UNIT_TUNNEL_TUNNEL_FIXTURE_H_

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "agent/session/session.h"
#include "controller/opensearch/http/rest_client.h"
#include "tests/unit/fleet/fleet_fixture.h"
#include "tests/unit/opensearch/http_server.h"

namespace drover::fleet {

inline bool Eventually(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(Millis(2));
  }
  return true;
}

// Every operation succeeds, and every tunnel leads to `port` on loopback.
class TunnelHost final : public agent::HostVerbs {
 public:
  std::atomic<int> port{0};
  std::atomic<bool> allowed{true};
  std::atomic<int> operations{0};
  std::atomic<int64_t> frozen_ms{0};  // added to the agent's uptime

  StatusOr<agent::ContainerConnection> Dial(const agent::v1::OpenTunnel&) override {
    const auto policy = [this] { return allowed ? OkStatus() : PermissionDenied("set reach"); };
    DROVER_RETURN_IF_ERROR(policy());
    if (port == 0) return Unavailable("no running container");
    OpenFile socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in address{
        AF_INET, htons(static_cast<uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0)
      return Unavailable("refused");
    return agent::ContainerConnection{std::move(socket), policy};
  }

  agent::v1::OperationError Check(const agent::v1::StartOperation&) override { return {}; }
  agent::v1::OperationEnd Run(const agent::v1::StartOperation&, const Progress&,
                              const agent::StopRequest&) override {
    ++operations;
    agent::v1::OperationEnd end;
    end.set_state(agent::v1::OPERATION_STATE_SUCCEEDED);
    return end;
  }
  agent::v1::OperationEnd Examine(const agent::v1::StartOperation&, Time) override { return {}; }
  agent::v1::HostReport Report() override { return {}; }
  void FillHello(agent::v1::Hello*) override {}
  agent::v1::QueryResult Answer(const agent::v1::Query&) override { return {}; }
  Status FollowLog(const agent::v1::TailLog&, const agent::StopRequest&,
                   const std::function<bool(const std::string&)>&) override {
    return OkStatus();
  }
  bool WaitForChange(Millis) override { return false; }
};

// A base class, so that the directory exists before the gateway.
struct TunnelDirectory {
  drover::testing::TempFolder sockets;
};

class TunnelTest : protected TunnelDirectory, public FleetTest {
 protected:
  struct Agent {
    TunnelHost host;
    rpc::Identity identity;
    std::unique_ptr<agent::IdentityFile> file;
    std::unique_ptr<agent::Journal> journal;
    std::unique_ptr<agent::Session> session;
  };

  // The directory's path is too long for a socket's address.
  explicit TunnelTest(Millis idle_timeout = Millis(120'000))
      : FleetTest({.epoch = kEpoch,
                   .tunnel_directory = sockets.path() + "/" + std::string(120, 't'),
                   .tunnel_idle_timeout = idle_timeout}) {}

  void TearDown() override {
    agents_.clear();
    FleetTest::TearDown();
  }

  // Enrolls a host whose tunnels lead to `url`; empty: to a stopped container.
  Agent& AddAgent(const std::string& name, const std::string& url, bool start = true) {
    Agent& agent = agents_[name];
    if (!url.empty()) agent.host.port = std::stoi(url.substr(url.rfind(':') + 1));
    agent.identity = EnrollHost(name);
    const std::string prefix = folder_.path() + "/" + name;
    agent.file = std::make_unique<agent::IdentityFile>(prefix + ".json");
    EXPECT_TRUE(agent.file
                    ->Save({"id", name, Address(), agent.identity.key,
                            agent.identity.certificate_chain, agent.identity.ca})
                    .ok());
    agent.journal = *agent::Journal::Open({.path = prefix + ".db"}, clock_.Now());
    if (!start) return agent;
    Start(agent);
    EXPECT_TRUE(Eventually([&] { return gateway_->Host(name)->connected; }));
    return agent;
  }

  void Start(Agent& agent) {
    agent::SessionOptions options;
    options.change_slice = Millis(20);
    options.random = [] { return 0.0; };
    options.uptime = [&agent] { return agent::Uptime() + Millis(agent.host.frozen_ms); };
    const auto channels = [this, &agent](const agent::HostIdentity&) {
      return rpc::MakeTlsChannel(Address(), agent.identity);
    };
    agent.session = std::make_unique<agent::Session>(
        agent::SessionParts{agent.journal.get(), &agent.host, &clock_, agent.file.get(), channels},
        options);
    EXPECT_TRUE(agent.session->Start().ok());
  }

  static rollout::AgentEndpoint EndpointOn(const std::string& host,
                                           const std::string& scheme = "http") {
    return {scheme, host, "search", "os"};
  }

  static rollout::ClusterSpec SpecOn(const std::vector<std::string>& hosts,
                                     const std::string& scheme = "http") {
    rollout::ClusterSpec spec;
    spec.name = "search";
    for (const std::string& host : hosts) spec.endpoints.push_back(EndpointOn(host, scheme).Url());
    return spec;
  }

  std::unique_ptr<opensearch::RestClient> ClientOf(const rollout::ClusterSpec& spec) {
    return std::make_unique<opensearch::RestClient>(
        spec, opensearch::RestOptions{.tunnels = gateway_.get()});
  }

  // A blocking connection whose reads time out.
  static OpenFile ConnectTo(const TunnelListener& listener) {
    OpenFile socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const timeval patience{20, 0};
    ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    sockaddr_un address{AF_UNIX, {}};
    listener.path().copy(address.sun_path, sizeof(address.sun_path) - 1);
    EXPECT_EQ(::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    return socket;
  }

  static void SendGet(const OpenFile& socket, const std::string& path) {
    const std::string request = "GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n";
    ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL);
  }

  // True if the answer "{}" came, false if the connection was closed.
  static bool Get(const OpenFile& socket, const std::string& path = "/") {
    SendGet(socket, path);
    std::string answer;
    while (!answer.ends_with("{}")) {
      char buffer[256];
      const ssize_t count = ::recv(socket.get(), buffer, sizeof(buffer), 0);
      EXPECT_FALSE(count < 0 && errno == EAGAIN) << "neither answered nor closed";
      if (count <= 0) return false;
      answer.append(buffer, static_cast<size_t>(count));
    }
    return true;
  }

  static bool GetsClosed(const OpenFile& socket) {
    char byte = 0;
    const ssize_t count = ::recv(socket.get(), &byte, 1, 0);
    return count == 0 || (count < 0 && errno == ECONNRESET);
  }

  std::map<std::string, Agent> agents_;
};

}  // namespace drover::fleet

#endif  // DROVER_TESTS_UNIT_TUNNEL_TUNNEL_FIXTURE_H_
