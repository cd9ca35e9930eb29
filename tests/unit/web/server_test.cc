#include "web/server/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "common/base/files.h"
#include "common/crypto/crypto.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/web/client.h"
#include "tests/unit/web/served_site.h"
#include "web/server/pages.h"

namespace drover::web {
namespace {

using ::testing::HasSubstr;

std::unique_ptr<Server> Serve(const ServerOptions& options, Handler handler) {
  return std::move(Server::Listen(options, std::move(handler)).value());
}

// Answers with what it got.
void Echo(const Request& request, const std::shared_ptr<Answer>& answer) {
  answer->Send({200,
                "text/plain",
                request.method + " " + request.path + " " + request.query + " " + request.body,
                {}});
}

TEST(ServerTest, ManyRequestsOnOneConnection) {
  const auto server = Serve({}, Echo);
  Client client(server->port());
  client.Write(RequestText("POST", "/a?b=1", {}, "body") + RequestText("GET", "/c", {}));
  EXPECT_EQ(client.ReadReply().body, "POST /a b=1 body");
  EXPECT_EQ(client.ReadReply().body, "GET /c  ");
  client.Write(RequestText("GET", "/d", {{"Connection", "close"}}));
  EXPECT_EQ(client.ReadReply().body, "GET /d  ");
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(ServerTest, AHeadHasNoBody) {
  const auto server = Serve({}, Echo);
  Client client(server->port());
  client.Write("HEAD /a HTTP/1.0\r\n\r\n");
  std::string head;
  for (std::string part = client.ReadEvent(); !part.empty(); part = client.ReadEvent())
    head += part;
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(ServerTest, WhatIsTooLargeOrNoRequestIsRefused) {
  const auto server = Serve({}, Echo);
  EXPECT_EQ(Fetch(server->port(), "GET", "/", {{"A", std::string(kMaxHeaderBytes, 'x')}}).status,
            431);
  EXPECT_EQ(Fetch(server->port(), "POST", "/", {}, std::string(kMaxBodyBytes + 1, 'x')).status,
            413);
  EXPECT_EQ(Fetch(server->port(), "POST", "/", {}, std::string(kMaxBodyBytes, 'x')).status, 200);
  Client client(server->port());
  client.Write("\x16\x03\x01 hello\r\n\r\n");
  EXPECT_EQ(client.ReadReply().status, 400);
}

TEST(ServerTest, FurtherConnectionsAreClosed) {
  ServerOptions options;
  options.connections = 2;
  const auto server = Serve(options, Echo);
  auto one = std::make_unique<Client>(server->port());
  Client two(server->port());
  one->Write(RequestText("GET", "/", {}));
  two.Write(RequestText("GET", "/", {}));
  EXPECT_EQ(one->ReadReply().status, 200);
  EXPECT_EQ(two.ReadReply().status, 200);
  EXPECT_EQ(Fetch(server->port(), "GET", "/").status, 0);
  one.reset();
  EXPECT_TRUE(Eventually([&] { return Fetch(server->port(), "GET", "/").status == 200; }));
}

TEST(ServerTest, WhoSaysNothingIsCutOff) {
  ServerOptions options;
  options.patience = Millis(50);
  const auto server = Serve(options, Echo);
  Client client(server->port());
  client.Write("GET / HTTP/1.1\r\n");
  EXPECT_TRUE(client.ReadToEnd());
}

TEST(ServerTest, AForgottenRequestGetsAnAnswer) {
  const auto server = Serve({}, [](const Request&, const std::shared_ptr<Answer>&) {});
  EXPECT_EQ(Fetch(server->port(), "GET", "/").status, 500);
}

TEST(ServerTest, AStreamThatIsNotReadIsClosed) {
  ServerOptions options;
  options.heartbeat = Millis(20);
  options.stuck = Millis(100);
  std::atomic<int> closed = 0;
  const auto server = Serve(options, [&](const Request&, const std::shared_ptr<Answer>& answer) {
    const auto stream = answer->Begin({nullptr, [&] { ++closed; }});
    // More than the kernel keeps for the two.
    stream->Send(std::make_shared<const std::string>(32 * 1024 * 1024, 'x'), nullptr);
  });
  Client client(server->port());
  client.Write(RequestText("GET", "/", {}));
  EXPECT_TRUE(Eventually([&] { return closed == 1; }));
}

TEST(ServerTest, StoppingClosesStreams) {
  std::atomic<int> closed = 0;
  std::shared_ptr<EventStream> stream;
  const auto server = Serve({}, [&](const Request&, const std::shared_ptr<Answer>& answer) {
    stream = answer->Begin({nullptr, [&] { ++closed; }});
  });
  Client client(server->port());
  client.Write(RequestText("GET", "/", {}));
  EXPECT_EQ(client.ReadReply().status, 200);
  server->Stop();
  EXPECT_EQ(closed, 1);
  stream->End("late");
  stream.reset();
}

// A certificate of its own making in `folder`; returns its digest.
std::string WriteCertificate(const testing::TempFolder& folder) {
  const std::string key = crypto::GenerateKey().value();
  const Time now = SystemClock().Now();
  const std::string certificate =
      crypto::MakeAuthority(key, "localhost", now, now + Millis(3'600'000)).value();
  EXPECT_TRUE(WriteFileAtomically(folder.File("page.key"), key, 0600).ok());
  EXPECT_TRUE(WriteFileAtomically(folder.File("page.pem"), certificate).ok());
  return crypto::CertificateDigest(certificate).value();
}

TEST(TlsTest, ARenewedCertificateServesNewConnections) {
  const testing::TempFolder folder;
  ServerOptions options;
  options.certificate = folder.File("page.pem");
  options.key = folder.File("page.key");
  EXPECT_EQ(Server::Listen(options, Echo).status().code(), StatusCode::kInvalidArgument);
  const std::string first = WriteCertificate(folder);
  const auto server = Serve(options, Echo);
  const std::string address = "127.0.0.1:" + std::to_string(server->port());
  const auto shows = [&](const std::string& digest) {
    return crypto::FetchPinnedAuthority(address, digest, Millis(10'000)).ok();
  };
  EXPECT_TRUE(shows(first));
  const std::string second = WriteCertificate(folder);
  EXPECT_TRUE(shows(second));
  // One without its key, as in the middle of a renewal.
  ASSERT_TRUE(WriteFileAtomically(folder.File("page.key"), crypto::GenerateKey().value()).ok());
  EXPECT_TRUE(shows(second));
  // Nobody is served without TLS there.
  EXPECT_NE(Fetch(server->port(), "GET", "/").status, 200);
}

TEST(HttpTest, AHeaderThatComesTwiceIsNone) {
  Request request;
  request.headers = {{"Remote-User", "alice"}, {"remote-user", "eve"}, {"A", "b"}};
  EXPECT_EQ(request.Get("remote-user"), "");
  EXPECT_EQ(request.Get("a"), "b");
}

TEST(HttpTest, Queries) {
  const auto values = ParseQuery("a=1&b=x%20y+z&c&&d=%zz&e=%4");
  ASSERT_EQ(values.size(), 5u);
  EXPECT_EQ(values[1].value, "x y z");
  EXPECT_EQ(values[2].name, "c");
  EXPECT_EQ(values[3].value, "%zz");
  EXPECT_EQ(values[4].value, "%4");
}

// "Hello\n", by gzip.
constexpr std::string_view kGzip(
    "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\xf3\x48\xcd\xc9\xc9\xe7\x02\x00\x16\x35\x96\x31\x06"
    "\x00\x00\x00",
    26);

TEST(PagesTest, AFileForThoseWhoReadGzipAndForOthers) {
  const std::vector<EmbeddedFile> files = {{"/index.html", "text/html", "abc", kGzip}};
  const Pages pages(files, "");
  Request request;
  request.path = "/";
  EXPECT_EQ(pages.Get(request).body, "Hello\n");
  request.headers = {{"Accept-Encoding", "gzip, br"}};
  EXPECT_EQ(pages.Get(request).body, kGzip);
  request.headers.push_back({"If-None-Match", "\"abc\""});
  EXPECT_EQ(pages.Get(request).status, 304);
  request.path = "/index.htm";
  EXPECT_EQ(pages.Get(request).status, 404);
}

TEST(PagesTest, NothingBesideTheFolder) {
  const testing::TempFolder folder;
  const std::vector<EmbeddedFile> none;
  ASSERT_EQ(std::system(("mkdir " + folder.File("pages") + "; echo 1 > " +
                         folder.File("pages/a.js") + "; echo 2 > " + folder.File("b.js"))
                            .c_str()),
            0);
  const Pages pages(none, folder.File("pages"));
  Request request;
  request.path = "/a.js";
  EXPECT_EQ(pages.Get(request).body, "1\n");
  for (const char* path : {"/../b.js", "/%2e%2e/b.js", "//../b.js", "a.js", "/", ""}) {
    request.path = path;
    EXPECT_EQ(pages.Get(request).status, 404) << path;
  }
}

}  // namespace
}  // namespace drover::web
