#include "web/server/server.h"

#include <sys/stat.h>

#include <thread>

#include "common/base/log.h"
#include "web/server/connection.h"

namespace drover::web {
namespace {

constexpr char kRoom[] = "server";

// 10.0.0.5 that comes to an IPv6 port is ::ffff:10.0.0.5 there.
std::string NameOf(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string();
  }
  return address.to_string();
}

// Changes with the file, also where it is replaced by another one of the same time.
std::string Stamp(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return "";
  return std::to_string(info.st_ino) + "/" + std::to_string(info.st_mtim.tv_sec) + "." +
         std::to_string(info.st_mtim.tv_nsec);
}

// The certificate that new connections are shown.
class Certificate {
 public:
  Certificate(std::string certificate, std::string key)
      : certificate_(std::move(certificate)), key_(std::move(key)) {}

  // Where the files changed and fit: the new ones from now on. INVALID_ARGUMENT where they don't.
  Status Refresh() {
    const std::string stamp = Stamp(certificate_) + " " + Stamp(key_);
    if (stamp == stamp_) return OkStatus();
    stamp_ = stamp;
    auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
    Error error;
    context->set_options(asio::ssl::context::default_workarounds | asio::ssl::context::no_tlsv1 |
                             asio::ssl::context::no_tlsv1_1,
                         error);
    context->use_certificate_chain_file(certificate_, error);
    if (error)
      return InvalidArgument(certificate_ + " contains no certificate: " + error.message());
    context->use_private_key_file(key_, asio::ssl::context::pem, error);
    if (error) {
      return InvalidArgument(key_ + " is not the key of " + certificate_ + ": " + error.message());
    }
    context_ = std::move(context);
    return OkStatus();
  }

  const std::shared_ptr<asio::ssl::context>& context() const { return context_; }

 private:
  const std::string certificate_, key_;
  std::string stamp_;
  std::shared_ptr<asio::ssl::context> context_;
};

class BeastServer final : public Server {
 public:
  BeastServer(const ServerOptions& options, Handler handler)
      : hub_{options, std::move(handler), {}}, certificate_(options.certificate, options.key) {}
  ~BeastServer() override { Stop(); }

  Status Open() {
    if (tls()) DROVER_RETURN_IF_ERROR(certificate_.Refresh());
    Error error;
    const auto address = asio::ip::make_address(hub_.options.address, error);
    if (error) return InvalidArgument("'" + hub_.options.address + "' is not an IP address");
    const asio::ip::tcp::endpoint endpoint(address, static_cast<unsigned short>(hub_.options.port));
    acceptor_.open(endpoint.protocol(), error);
    if (!error) acceptor_.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) acceptor_.bind(endpoint, error);
    if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
    if (error) {
      return Unavailable("cannot listen on " + hub_.options.address + " port " +
                         std::to_string(hub_.options.port) + ": " + error.message());
    }
    port_ = acceptor_.local_endpoint().port();
    Accept();
    thread_ = std::thread([this] { io_.run(); });
    return OkStatus();
  }

  int port() const override { return port_; }

  void Stop() override {
    if (!thread_.joinable()) return;
    asio::post(io_, [this] {
      stopped_ = true;
      acceptor_.close();
      retry_.cancel();
      while (!hub_.open.empty()) (*hub_.open.begin())->Close();
    });
    thread_.join();
  }

 private:
  bool tls() const { return !hub_.options.certificate.empty(); }

  void Accept() {
    acceptor_.async_accept([this](Error error, asio::ip::tcp::socket socket) {
      if (stopped_) return;
      if (error) return AcceptLater(error);
      Serve(std::move(socket));
      Accept();
    });
  }

  // Mostly too many open files: accepting at once again would only burn a core.
  void AcceptLater(Error error) {
    LogWarning(kRoom, "cannot accept a connection: " + error.message());
    retry_.expires_after(std::chrono::milliseconds(200));
    retry_.async_wait([this](Error) {
      if (!stopped_) Accept();
    });
  }

  void Serve(asio::ip::tcp::socket socket) {
    Error error;
    const auto peer = socket.remote_endpoint(error);
    if (error || hub_.open.size() >= hub_.options.connections) return;
    socket.set_option(asio::ip::tcp::no_delay(true), error);
    if (!tls()) {
      std::make_shared<Connection<PlainSocket>>(hub_, NameOf(peer.address()), std::move(socket))
          ->Start();
      return;
    }
    if (const Status status = certificate_.Refresh(); !status.ok()) {
      LogError(kRoom, "still using the previous certificate: " + Message(status));
    }
    std::make_shared<Connection<TlsSocket>>(hub_, NameOf(peer.address()), std::move(socket),
                                            *certificate_.context())
        ->Start();
  }

  // Outlives what io_ still holds.
  Hub hub_;
  Certificate certificate_;
  asio::io_context io_{1};
  asio::ip::tcp::acceptor acceptor_{io_};
  asio::steady_timer retry_{io_};
  bool stopped_ = false;
  int port_ = 0;
  std::thread thread_;
};

}  // namespace

Response Refusal(int status, const std::string& text) {
  const std::string code = status == 500 ? "INTERNAL" : "INVALID_ARGUMENT";
  Response response;
  response.status = status;
  response.body = R"({"code":")" + code + R"(","message":")" + text + R"(","detail":{}})";
  return response;
}

StatusOr<std::unique_ptr<Server>> Server::Listen(const ServerOptions& options, Handler handler) {
  auto server = std::make_unique<BeastServer>(options, std::move(handler));
  DROVER_RETURN_IF_ERROR(server->Open());
  return std::unique_ptr<Server>(std::move(server));
}

}  // namespace drover::web
