#include "agent/compose/tunnel/container_dialer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "tests/unit/agent/compose/host_fixture.h"
#include "tests/unit/opensearch/http_server.h"

namespace drover::agent {
namespace {

using ::testing::HasSubstr;

uint32_t PortOfUrl(const std::string& url) {
  return static_cast<uint32_t>(std::stoi(url.substr(url.rfind(':') + 1)));
}

// The container's address is 127.0.0.1, where a server of the test listens.
class ContainerDialerTest : public HostTest {
 protected:
  ContainerDialerTest() {
    Allow(port_);
    container().networks = {{"lab_default", "127.0.0.1"}};
  }

  void Allow(uint32_t port, const std::string& images = "r:5000/*",
             const std::string& root = "srv") {
    const std::string text = "project_roots: [" + folder_.At(root) + "]\nimages: ['" + images +
                             "']\nverbs: all\n" +
                             (port == 0 ? "" : "reach: [" + std::to_string(port) + "]\n");
    // A new file, so that the change shows however coarse the file system's clock is.
    folder_.Write("next.yaml", text);
    std::filesystem::rename(folder_.At("next.yaml"), folder_.At("policy.yaml"));
  }

  ContainerDetail& container() { return engine_.containers.front(); }

  StatusOr<ContainerConnection> Dial(uint32_t port, const std::string& project = "lab") {
    v1::OpenTunnel request;
    request.set_project(project);
    request.set_service("os1");
    request.set_port(port);
    return dialer_.Dial(request);
  }

  void ExpectRefused(const StatusOr<ContainerConnection>& result, const std::string& text) {
    ASSERT_FALSE(result.ok());
    EXPECT_THAT(Message(result.status()), HasSubstr(text));
    EXPECT_EQ(node_.connections(), 0);
  }

  opensearch::HttpServer node_{[](const opensearch::SeenRequest&) { return opensearch::Reply(); }};
  const uint32_t port_ = PortOfUrl(node_.url());
  ProjectCatalog catalog_{&engine_, &compose_, &policy_, Variables::Environment()};
  ContainerDialer dialer_{&engine_, &catalog_, &policy_, "/nonexistent"};
};

TEST_F(ContainerDialerTest, ConnectsToTheContainersAddress) {
  const auto connection = Dial(port_);
  ASSERT_TRUE(connection.ok()) << connection.status();
  const std::string request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
  ASSERT_GT(::write(connection->socket.get(), request.data(), request.size()), 0);
  EXPECT_TRUE(node_.Await("GET /", 1));
}

TEST_F(ContainerDialerTest, AllVerbsDoNotIncludeTunnels) {
  Allow(0);
  ExpectRefused(Dial(port_), "set reach: [" + std::to_string(port_) + "] in ");
}

TEST_F(ContainerDialerTest, RefusesAnotherPort) {
  Allow(9200);
  ExpectRefused(Dial(port_), "set reach: [9200, " + std::to_string(port_) + "]");
  Allow(port_);
  ExpectRefused(Dial(port_ + 65536), "does not allow connections");
}

TEST_F(ContainerDialerTest, RefusesAProjectOutsideTheRoots) {
  folder_.Write("other/readme", "");
  Allow(port_, "r:5000/*", "other");
  ExpectRefused(Dial(port_), "project_roots");
}

TEST_F(ContainerDialerTest, RefusesAnotherProject) {
  ExpectRefused(Dial(port_, "shop"), "has no running container");
}

TEST_F(ContainerDialerTest, RefusesAnotherImage) {
  container().image = "postgres:16";
  ExpectRefused(Dial(port_), "does not allow the image postgres");
}

TEST_F(ContainerDialerTest, AChangedPolicyAppliesToOpenAndNewConnections) {
  folder_.Write("other/readme", "");
  const auto connection = Dial(port_);
  ASSERT_TRUE(connection.ok()) << connection.status();
  const auto expect_allowed = [&](bool allowed) {
    EXPECT_EQ(connection->still_allowed().ok(), allowed);
    EXPECT_EQ(Dial(port_).ok(), allowed);
  };
  Allow(0);
  expect_allowed(false);
  Allow(port_, "other/*");
  expect_allowed(false);
  Allow(port_, "r:5000/*", "other");
  expect_allowed(false);
  Allow(port_, "r:5000/os");
  expect_allowed(true);
}

TEST_F(ContainerDialerTest, AStoppedContainerIsUnavailable) {
  container().state = "exited";
  EXPECT_EQ(Dial(port_).status().code(), StatusCode::kUnavailable);
  EXPECT_EQ(node_.connections(), 0);
}

TEST_F(ContainerDialerTest, ChecksARecreatedContainerAgain) {
  ASSERT_TRUE(Dial(port_).ok());
  container().id = "c2";
  EXPECT_TRUE(Dial(port_).ok());
  folder_.Write("other/compose.yaml", kCompose);
  container().id = "c3";
  container().labels[kWorkingDirLabel] = folder_.At("other");
  container().labels[kConfigFilesLabel] = folder_.At("other/compose.yaml");
  EXPECT_THAT(Message(Dial(port_).status()), HasSubstr("project_roots"));
}

TEST_F(ContainerDialerTest, DropsTheConnectionIfTheContainerRestartedMeanwhile) {
  ASSERT_TRUE(Dial(port_).ok());
  engine_.inspected = [this] { container().started_at += Millis(1); };
  EXPECT_EQ(Dial(port_).status().code(), StatusCode::kUnavailable);
}

TEST_F(ContainerDialerTest, ANodeThatDoesNotListenYetIsUnavailable) {
  const uint32_t closed = PortOfUrl(opensearch::RefusingUrl());
  Allow(closed);
  container().ports = {{"127.0.0.1", port_, closed}};
  const auto result = Dial(closed);
  EXPECT_EQ(result.status().code(), StatusCode::kUnavailable);
  ExpectRefused(result, "does not accept connections");
}

TEST_F(ContainerDialerTest, ARootlessEngineNeedsAPublishedPort) {
  engine_.rootless = true;
  ExpectRefused(Dial(port_), "(the Engine is rootless); publish the port on loopback");
  Allow(9200);
  container().ports = {{"127.0.0.1", port_, 9200}};
  EXPECT_TRUE(Dial(9200).ok());
}

TEST_F(ContainerDialerTest, FollowsASharedNetworkNamespace) {
  AddContainer("c9", "vpn", "wireguard:1", "running");
  engine_.containers.back().networks = std::exchange(container().networks, {});
  container().network_mode = "container:c9";
  EXPECT_TRUE(Dial(port_).ok());
}

TEST_F(ContainerDialerTest, OnTheHostsNetworkThePortMustBeTheContainersOwn) {
  container().networks.clear();
  container().network_mode = "host";
  engine_.processes["c1"] = {{::getppid(), 0, "java"}};
  ExpectRefused(Dial(port_), "port " + std::to_string(port_));
  engine_.processes["c1"] = {{::getpid(), 0, "java"}};
  EXPECT_TRUE(Dial(port_).ok());
}

TEST(RoutableAddressesTest, OmitsANetworkThatThisHostIsNotOn) {
  ContainerDetail container;
  container.networks = {{"overlay", "203.0.113.9"}};
  container.ports = {{"0.0.0.0", 19300, 9300}, {"0.0.0.0", 19200, 9200}};
  const auto addresses = RoutableAddresses(container, 9200);
  ASSERT_EQ(addresses.size(), 1U);
  EXPECT_EQ(addresses[0].ip, "127.0.0.1");
  EXPECT_EQ(addresses[0].port, 19200);
}

}  // namespace
}  // namespace drover::agent
