#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/ioctl.h>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <string>
#include <thread>
#include <vector>

#include "common/crypto/crypto.h"
#include "common/tunnel/protocol.h"
#include "tests/unit/tunnel/tunnel_fixture.h"

namespace drover::fleet {
namespace {

using opensearch::HttpServer;
using opensearch::Reply;
using opensearch::RestRequest;
using opensearch::SeenRequest;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

Reply Empty(const SeenRequest&) { return {}; }
RestRequest Once() {
  return {.method = "POST", .path = "/once", .body = "{}", .repeatable = false};
}

// Without pipes: tunnels have none, and a sanitizer can open some at any time.
long OpenDescriptors() {
  long count = 0;
  std::error_code closed;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    count += entry.is_fifo(closed) ? 0 : 1;
  }
  return count;
}

TEST_F(TunnelTest, CarriesLargeBodiesBothWaysOverOneKeptConnection) {
  HttpServer node([](const SeenRequest& request) { return Reply{200, request.body}; });
  AddAgent("h1", node.url());
  const auto client = ClientOf(SpecOn({"h1"}));
  std::string body;
  for (int i = 0; body.size() < 900'000; ++i) body += std::to_string(i);
  for (int i = 0; i < 3; ++i) {
    const auto answer = client->Call({.method = "PUT", .path = "/echo", .body = body});
    ASSERT_TRUE(answer.ok()) << answer.status();
    EXPECT_TRUE(answer->body == body);
    EXPECT_EQ(answer->endpoint, "agent+http://h1/search/os:9200");
  }
  EXPECT_EQ(node.connections(), 1);
}

TEST_F(TunnelTest, MembersWithTheSameUrlAreKeptApart) {
  HttpServer one([](const SeenRequest&) { return Reply{200, "one"}; });
  HttpServer two([](const SeenRequest&) { return Reply{200, "two"}; });
  AddAgent("h1", one.url());
  AddAgent("h2", two.url());
  const auto client = ClientOf(SpecOn({"h1", "h2"}));
  for (int i = 0; i < 3; ++i) {
    const auto answers = client->AskEachWhoItIs();
    ASSERT_TRUE(answers.ok() && answers->at(0).ok() && answers->at(1).ok());
    EXPECT_EQ(answers->at(0)->body + answers->at(1)->body, "onetwo");
  }
}

TEST_F(TunnelTest, ARequestWhoseTunnelDidNotOpenGoesToTheNextMember) {
  HttpServer node(&Empty);
  AddAgent("h1", "");
  AddAgent("h2", node.url()).host.allowed = false;
  AddAgent("h3", node.url());
  const auto answer = ClientOf(SpecOn({"unknown", "h1", "h2", "h3"}))->Call(Once());
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(node.Count("POST /once"), 1);
  EXPECT_THAT(Message(ClientOf(SpecOn({"h1", "h2"}))->Call(Once()).status()),
              AllOf(HasSubstr("no connection: host h1: no running container"),
                    HasSubstr("no tunnel: host h2: set reach"), Not(HasSubstr("took effect"))));
}

TEST_F(TunnelTest, ARequestWhoseTunnelBrokeIsNotRepeated) {
  HttpServer broken([](const SeenRequest&) { return Reply{.hang_up = true}; });
  HttpServer other(&Empty);
  AddAgent("h1", broken.url());
  AddAgent("h2", other.url());
  EXPECT_THAT(Message(ClientOf(SpecOn({"h1", "h2"}))->Call(Once()).status()),
              HasSubstr("it is not known whether POST /once took effect"));
  EXPECT_EQ(other.connections(), 0);
}

TEST_F(TunnelTest, TlsRunsFromTheControllerToTheNode) {
  const Time now = clock_.Now();
  constexpr Millis kHour{3'600'000};
  const std::string ca_key = *crypto::GenerateKey();
  const std::string ca = *crypto::MakeAuthority(ca_key, "search", now - kHour, now + kHour);
  crypto::CertificateFields fields;
  fields.common_name = "os";
  fields.dns_names = {"os.h1.invalid"};
  fields.not_before = now - kHour;
  fields.not_after = now + kHour;
  fields.for_server = true;
  const std::string key = *crypto::GenerateKey();
  const opensearch::ServerTls tls{
      *crypto::SignRequest(*crypto::MakeSigningRequest(key, "os"), fields, ca_key, ca), key};
  HttpServer node(&Empty, &tls);
  AddAgent("h1", node.url());
  rollout::ClusterSpec spec = SpecOn({"h1"}, "https");
  const auto ask = [&] { return Message(ClientOf(spec)->Call({.path = "/"}).status()); };

  // One fault at a time: which of two comes first depends on libcurl's version.
  spec.tls.server_name = "os.h1.invalid";
  EXPECT_THAT(ask(), HasSubstr("or set tls: {trust: agent}"));
  spec.tls.server_name = "";
  spec.tls.ca = folder_.path() + "/search-ca.pem";
  std::ofstream(spec.tls.ca) << ca;
  EXPECT_THAT(ask(), HasSubstr("DNS:os.h1.invalid: set tls.server_name"));
  EXPECT_EQ(node.Count("GET /"), 0);
  spec.tls.server_name = "{service}.{host}.invalid";
  EXPECT_EQ(ask(), "");

  spec.tls = {.ca = "", .client_certificate = "", .client_key = "", .trust_agent = true};
  const auto client = ClientOf(spec);
  EXPECT_TRUE(client->Call({.path = "/"}).ok());
  EXPECT_TRUE(client->connections().SeenAt(0).certificate_ends.has_value());
  const auto follows = [this](const rollout::ClusterSpec& outdated) {
    const auto other = ClientOf(outdated);
    return other->Call({.path = "/"}).ok() && other->connections().SeenAt(0).other_scheme;
  };
  EXPECT_TRUE(follows(SpecOn({"h1"}))) << "the owner has turned TLS on";
  spec.endpoints = {node.url()};
  spec.tls.server_name = "os.h1.invalid";
  EXPECT_THAT(ask(), HasSubstr("untrusted certificate authority"));
}

TEST_F(TunnelTest, ASilentAgentCostsOneTimeoutAndNoRequest) {
  HttpServer node(&Empty);
  const auto silent = ConnectHost("h1");
  AddAgent("h2", node.url());
  const auto client = ClientOf(SpecOn({"h1", "h2"}));
  EXPECT_TRUE(client->Call(Once()).ok());
  EXPECT_EQ(node.Count("POST /once"), 1);
  EXPECT_THAT(client->endpoints().LatelyTimedOut(0).value_or(""), HasSubstr("did not answer"));
}

TEST_F(TunnelTest, AnIdIsGoodOnceAndOnlyForItsHostWhileSomebodyWaits) {
  const auto own = ConnectHost("h1");
  const auto other = ConnectHost("h2");
  const auto refusal = [](agent::v1::AgentGateway::Stub& stub, const std::string& id) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
    context.AddMetadata(tunnel::kIdMetadataKey, id);
    const auto stream = stub.Tunnel(&context);
    agent::v1::TunnelChunk chunk;
    EXPECT_FALSE(stream->Read(&chunk)) << chunk.data();
    return stream->Finish().error_code();
  };
  const auto listener = *gateway_->Listen(EndpointOn("h1"), "a");
  const OpenFile socket = ConnectTo(*listener);
  SendGet(socket, "/secret");
  const std::string id = own->Read().query().open_tunnel().tunnel_id();
  EXPECT_EQ(refusal(other->stub(), id), grpc::StatusCode::NOT_FOUND);
  agent::v1::AgentGateway::Stub anonymous(rpc::MakeTlsChannel(Address(), Nobody()));
  EXPECT_NE(refusal(anonymous, id), grpc::StatusCode::DEADLINE_EXCEEDED);

  grpc::ClientContext context;
  context.AddMetadata(tunnel::kIdMetadataKey, id);
  const auto stream = own->stub().Tunnel(&context);
  agent::v1::TunnelChunk chunk;
  ASSERT_TRUE(stream->Read(&chunk));
  EXPECT_THAT(chunk.data(), HasSubstr("/secret"));
  EXPECT_EQ(refusal(own->stub(), id), grpc::StatusCode::NOT_FOUND);
  context.TryCancel();

  const OpenFile abandoned = ConnectTo(*listener);
  SendGet(abandoned, "/late");
  const std::string late = own->Read().query().open_tunnel().tunnel_id();
  listener->Finish();
  EXPECT_EQ(refusal(own->stub(), late), grpc::StatusCode::NOT_FOUND);
}

TEST_F(TunnelTest, AnAgentThatKnowsANewerControllerRefuses) {
  HttpServer node(&Empty);
  ASSERT_TRUE(AddAgent("h1", node.url()).journal->RaiseEpoch(kEpoch + 1).ok());
  EXPECT_THAT(Message(ClientOf(SpecOn({"h1"}))->Call(Once()).status()),
              HasSubstr("obeys a newer controller"));
  EXPECT_EQ(node.connections(), 0);
}

TEST_F(TunnelTest, AFrozenAgentDropsTheRequestThatItHeld) {
  HttpServer node(&Empty);
  Agent& agent = AddAgent("h1", node.url());
  const auto listener = *gateway_->Listen(EndpointOn("h1"), "a");
  const OpenFile socket = ConnectTo(*listener);
  ASSERT_TRUE(Get(socket));
  agent.host.frozen_ms = 1'000;
  EXPECT_TRUE(Get(socket));
  agent.host.frozen_ms = tunnel::kMaxChunkAge.count() + 1'000;
  EXPECT_FALSE(Get(socket, "/late"));
  EXPECT_EQ(node.Count("GET /late"), 0);
  EXPECT_TRUE(Get(ConnectTo(*listener)));
}

TEST_F(TunnelTest, ClosesWhenThePolicyNoLongerAllowsIt) {
  HttpServer node(&Empty);
  Agent& agent = AddAgent("h1", node.url());
  const auto listener = *gateway_->Listen(EndpointOn("h1"), "a");
  const OpenFile used = ConnectTo(*listener);
  const OpenFile idle = ConnectTo(*listener);
  ASSERT_TRUE(Get(used) && Get(idle));
  agent.host.allowed = false;
  EXPECT_FALSE(Get(used, "/denied"));
  EXPECT_TRUE(GetsClosed(idle));
  EXPECT_EQ(node.Count("GET /denied"), 0);
}

TEST_F(TunnelTest, SurvivesACordonButNotARevocationOrTheAgentsEnd) {
  HttpServer node(&Empty);
  AddAgent("h1", node.url());
  Agent& second = AddAgent("h2", node.url());
  const auto one = *gateway_->Listen(EndpointOn("h1"), "a");
  const auto two = *gateway_->Listen(EndpointOn("h2"), "b");
  const OpenFile to_one = ConnectTo(*one);
  const OpenFile to_two = ConnectTo(*two);
  ASSERT_TRUE(Get(to_one) && Get(to_two));
  ASSERT_TRUE(gateway_->CordonHost("h1").ok());
  EXPECT_TRUE(Get(to_one));
  ASSERT_TRUE(gateway_->RevokeHost("h1").ok());
  EXPECT_TRUE(GetsClosed(to_one));
  second.session.reset();
  EXPECT_TRUE(GetsClosed(to_two));
}

TEST_F(TunnelTest, AControllerThatHasJustStartedWaitsForTheAgent) {
  HttpServer node(&Empty);
  Agent& agent = AddAgent("h1", node.url(), /*start=*/false);
  auto call =
      std::async(std::launch::async, [&] { return ClientOf(SpecOn({"h1"}))->Call(Once()); });
  EXPECT_EQ(call.wait_for(Millis(100)), std::future_status::timeout);
  Start(agent);
  EXPECT_EQ(Message(call.get().status()), "");
}

TEST_F(TunnelTest, IdleTunnelsGiveWayAndBusyOnesAreLimited) {
  // This process has every end of each tunnel, which exceeds an ordinary user's 1,024 files.
  rlimit files{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &files), 0);
  files.rlim_cur = files.rlim_max;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &files), 0);
  HttpServer node(&Empty);
  AddAgent("h1", node.url());
  std::vector<OpenFile> sockets_in_use;
  for (size_t i = 0; i < tunnel::kMaxTunnelsPerAgent + 8; ++i) {
    const auto listener = *gateway_->Listen(EndpointOn("h1"), std::to_string(i));
    sockets_in_use.push_back(ConnectTo(*listener));
    ASSERT_TRUE(Get(sockets_in_use.back())) << i;
  }
  EXPECT_TRUE(GetsClosed(sockets_in_use.front()));
  sockets_in_use.clear();
  const auto listener = *gateway_->Listen(EndpointOn("h1"), "busy");
  ASSERT_TRUE(Eventually([&] {
    OpenFile socket = ConnectTo(*listener);
    if (Get(socket)) sockets_in_use.push_back(std::move(socket));
    return sockets_in_use.size() == tunnel::kMaxTunnelsPerAgent;
  }));
  EXPECT_FALSE(Get(ConnectTo(*listener)));
  EXPECT_THAT(Message(listener->Finish().failure), HasSubstr("already has 256 tunnels"));
}

class IdleTunnelTest : public TunnelTest {
 protected:
  IdleTunnelTest() : TunnelTest(Millis(50)) {}
};

TEST_F(IdleTunnelTest, ClosesUnlessARequestIsWaiting) {
  HttpServer node(&Empty);
  AddAgent("h1", node.url());
  const auto waiting = *gateway_->Listen(EndpointOn("h1"), "a");
  const auto finished = *gateway_->Listen(EndpointOn("h1"), "b");
  const OpenFile older = ConnectTo(*waiting);
  ASSERT_TRUE(Get(older));
  const OpenFile newer = ConnectTo(*finished);
  ASSERT_TRUE(Get(newer));
  finished->Finish();
  EXPECT_TRUE(GetsClosed(newer));
  EXPECT_TRUE(Get(older));
}

TEST_F(TunnelTest, AStalledReaderHoldsUpNeitherOperationsNorOtherTunnels) {
  constexpr size_t kLarge = size_t{50} * 1024 * 1024;
  HttpServer node([](const SeenRequest& request) {
    return request.target == "/large" ? Reply{200, std::string(kLarge, '#')} : Reply();
  });
  Agent& agent = AddAgent("h1", node.url());
  const auto listener = *gateway_->Listen(EndpointOn("h1"), "a");
  const OpenFile stalled = ConnectTo(*listener);
  SendGet(stalled, "/large");
  ASSERT_TRUE(Eventually([&] {
    int waiting = 0;
    return ::ioctl(stalled.get(), FIONREAD, &waiting) == 0 && waiting > 64 * 1024;
  }));
  for (int i = 1; i <= 20; ++i) {
    rollout::OperationOrder order;
    order.id = OperationId("r/m/stop/" + std::to_string(i));
    order.host = "h1";
    order.project = "search";
    order.deadline = clock_.Now() + Millis(60'000);
    ASSERT_TRUE(gateway_->Start(order).ok());
    ASSERT_TRUE(Eventually([&] { return agent.host.operations == i; }));
    ASSERT_TRUE(Get(ConnectTo(*listener)));
  }
  std::string buffer(kLarge + 1024, ' ');
  size_t size = 0;
  for (size_t body = std::string::npos; body == std::string::npos || size < body + kLarge;) {
    const ssize_t count = ::recv(stalled.get(), &buffer[size], buffer.size() - size, 0);
    ASSERT_GT(count, 0) << "after " << size << " bytes";
    size += static_cast<size_t>(count);
    if (body == std::string::npos) body = buffer.find('#');
  }
  EXPECT_EQ(size - buffer.find('#'), kLarge);
}

// Closed by the node, by the client, and before they open.
TEST_F(TunnelTest, TenThousandTunnelsLeakNoDescriptor) {
  const OpenFile node(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof(address);
  ASSERT_EQ(::bind(node.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(node.get(), 16), 0);
  ASSERT_EQ(::getsockname(node.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  const timeval patience{20, 0};
  ::setsockopt(node.get(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
  Agent& agent = AddAgent("h1", ":" + std::to_string(ntohs(address.sin_port)));
  const auto run = [&](int i) {
    agent.host.allowed = i % 10 != 9;
    const auto listener = *gateway_->Listen(EndpointOn("h1"), "a");
    OpenFile near = ConnectTo(*listener);
    if (!agent.host.allowed) return GetsClosed(near);
    OpenFile far(::accept(node.get(), nullptr, nullptr));
    (i % 2 == 0 ? near : far) = OpenFile(-1);
    return GetsClosed(i % 2 == 0 ? far : near);
  };
  ASSERT_TRUE(run(0));
  const long before = OpenDescriptors();
  for (int i = 0; i < 10'000; ++i) ASSERT_TRUE(run(i)) << i;
  EXPECT_TRUE(Eventually([&] { return OpenDescriptors() <= before; }))
      << OpenDescriptors() << " after " << before;
  const auto directory = std::filesystem::directory_iterator(sockets.path())->path();
  EXPECT_TRUE(std::filesystem::is_empty(directory));
  EXPECT_EQ(std::filesystem::status(directory).permissions(), std::filesystem::perms::owner_all);
}

}  // namespace
}  // namespace drover::fleet
