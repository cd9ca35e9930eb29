#include "agent/docker/engine_guard.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <mutex>
#include <thread>

#include <cctype>
#include <optional>
#include "agent/docker/create_request.h"
#include "agent/docker/dry_run.h"
#include "agent/docker/engine_http.h"
#include "agent/docker/engine_json.h"
#include "agent/docker/guard_scope.h"
#include "agent/docker/image_store.h"

namespace drover::agent {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using Local = asio::local::stream_protocol;

constexpr Millis kListTimeout{15'000};
// A pull carries the registry's credentials in a header.
constexpr uint32_t kMaxHeader = 256 * 1024;

std::string Reply(int code, const std::string& json) {
  std::string text = "HTTP/1.1 " + std::to_string(code) + (code < 300 ? " OK" : " Refused") +
                     "\r\nConnection: close\r\n";
  if (code != 204) {
    text +=
        "Content-Type: application/json\r\nContent-Length: " + std::to_string(json.size()) + "\r\n";
  }
  return text + "\r\n" + (code == 204 ? "" : json);
}

// Decides about each request; called by the one thread of the guard.
class Gate {
 public:
  Gate(std::string engine_socket, Engine* engine, GuardRules rules)
      : engine_socket_(std::move(engine_socket)), engine_(engine), rules_(std::move(rules)) {
    if (!rules_.dry_run_image.empty())
      dry_run_.emplace(engine_socket_, engine, rules_.dry_run_image);
  }

  bool NeedsBody(const std::string& method, const std::string& target) const {
    return dry_run_ || IsIgnoredCopy(method) || ScopeNeedsBody({method, target, {}});
  }

  const std::string& engine_socket() const { return engine_socket_; }

  // The answer to a request that does not reach the Engine as it is; empty: it does, with `body`.
  std::string Answer(const std::string& method, const std::string& target, std::string& body) {
    used_ = true;
    const HttpRequest request{method, target, {}, body};
    const Status scope = CheckScope(request, rules_, dry_run_ ? dry_run_->stand_in() : "", engine_);
    const bool missing = scope.code() == StatusCode::kNotFound;
    if (!scope.ok() && !missing) Refuse(scope);
    // A dry run continues, to find out what the refused request was for.
    if (dry_run_) {
      for (const std::string& image : rules_.real_images) {
        if (method == "GET" && ApiPath(target) == "/images/" + image + "/json") return "";
      }
      const std::lock_guard<std::mutex> lock(mutex_);
      const std::optional<HttpAnswer> answer = dry_run_->Answer(request);
      return answer ? Reply(answer->status_code, answer->body) : "";
    }
    if (!scope.ok()) return Reply(missing ? 404 : 403, ErrorJson(Message(scope)));
    const GuardedCall call = ReadGuardedCall(method, target);
    const bool kept = !rules_.keep.empty() && IsKept(call.container);
    if (kept && gone_) return Reply(404, ErrorJson("No such container: " + call.container));
    if (kept && IsIgnoredCopy(method)) return Reply(200, "");
    if (!rules_.configured_image.empty() && ApiPath(target) == "/containers/create")
      return UseKeptImage(body);
    if (IsAboutReplacedImage(request)) return ReplaceImage(request, body);
    if (rules_.edit_request && ApiPath(target) == "/containers/create") return EditCreation(body);
    switch (call.kind) {
      case GuardedCall::Kind::kRemoveContainer:
        return kept ? PutAside() : "";
      case GuardedCall::Kind::kStartContainer:
        return MayStart(call.container);
      case GuardedCall::Kind::kListContainers:
        return gone_ ? ListOthers(target) : "";
      case GuardedCall::Kind::kPullImage:
        if (rules_.pulls) return "";
        return Reply(403, ErrorJson("Drover blocks image pulls while a node is down"));
      case GuardedCall::Kind::kRemoveVolume:
        return Reply(403, ErrorJson("Drover blocks volume removal"));
      case GuardedCall::Kind::kDisconnect:
        return IsKept(ParseConnected(body).value_or(rules_.keep)) && !IsFirstStartByV1()
                   ? KeepNetwork()
                   : "";
      case GuardedCall::Kind::kRemoveNetwork:
        return KeepNetwork();
      case GuardedCall::Kind::kUseContainer:
      case GuardedCall::Kind::kOther:
        break;
    }
    return "";
  }

  bool used() const { return used_; }

  Status refusal() const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return refusal_;
  }

  StatusOr<ContainerPreview> preview() const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return dry_run_ ? dry_run_->Preview() : NotFound("This is not a dry run");
  }

 private:
  void Refuse(const Status& reason) {
    const std::lock_guard<std::mutex> lock(mutex_);
    refusal_.Update(reason);
  }

  bool IsIgnoredCopy(const std::string& method) const {
    return method == "PUT" && !rules_.configured_image.empty();
  }

  std::string UseKeptImage(std::string& body) {
    const StatusOr<ContainerDetail> kept = engine_->InspectContainer(rules_.keep);
    if (!kept.ok()) return Reply(500, ErrorJson(Message(kept.status())));
    body = WithImage(body, LocalImageId(engine_, *kept), rules_.configured_image).value_or(body);
    return "";
  }

  std::string EditCreation(std::string& body) const {
    StatusOr<std::string> edited = rules_.edit_request(body);
    if (!edited.ok()) return Reply(500, ErrorJson(Message(edited.status())));
    body = *std::move(edited);
    return "";
  }

  bool IsAboutReplacedImage(const HttpRequest& request) const {
    const std::string path = ApiPath(request.target);
    return !rules_.replaced_image.empty() &&
           (path == "/containers/create" || path == "/images/" + rules_.replaced_image + "/json");
  }

  // Compose inspects the kept image too. So it pulls nothing, and records that image's ID, by which
  // its next `up` sees that the container differs from the files.
  std::string ReplaceImage(const HttpRequest& request, std::string& body) {
    const StatusOr<ContainerDetail> kept = engine_->InspectContainer(rules_.keep);
    if (!kept.ok()) return Reply(500, ErrorJson(Message(kept.status())));
    const std::string id = LocalImageId(engine_, *kept);
    if (request.method == "POST") {
      const bool has_name = engine_->InspectImage(kept->image).value_or(ImageDetail()).id == id;
      body = MovedRequest(body, *kept, has_name ? kept->image : id).value_or(body);
      return "";
    }
    const std::string prefix = request.target.substr(0, request.target.find("/images/"));
    const StatusOr<HttpAnswer> image =
        Exchange(engine_socket_, {"GET", prefix + "/images/" + id + "/json", {}, {}},
                 {std::chrono::steady_clock::now() + kListTimeout, nullptr});
    return image.ok() ? Reply(image->status_code, image->body)
                      : Reply(500, ErrorJson(Message(image.status())));
  }

  // docker-compose 1.x reconnects a container before its first start, to add its aliases.
  bool IsFirstStartByV1() {
    StatusOr<ContainerDetail> kept = engine_->InspectContainer(rules_.keep);
    return kept.ok() && kept->state == "created" &&
           kept->labels["com.docker.compose.version"].starts_with("1.");
  }

  std::string KeepNetwork() {
    const Status reason = FailedPrecondition(
        "Compose would recreate a network and disconnect the old container; revert the change "
        "under networks in the Compose file");
    Refuse(reason);
    return Reply(403, ErrorJson(Message(reason)));
  }

  bool IsKept(const std::string& named) {
    if (named.empty()) return false;
    if (named == rules_.keep) return true;
    const StatusOr<ContainerDetail> container = engine_->InspectContainer(named);
    return container.ok() && container->id == rules_.keep;
  }

  std::string PutAside() {
    const Status renamed = engine_->RenameContainer(rules_.keep, rules_.aside);
    if (!renamed.ok()) return Reply(500, ErrorJson(Message(renamed)));
    gone_ = true;
    return Reply(204, "");
  }

  std::string MayStart(const std::string& named) {
    if (!rules_.may_start) return "";
    const Status allowed = rules_.may_start(named);
    if (allowed.ok()) return "";
    Refuse(allowed);
    return Reply(409, ErrorJson(Message(allowed)));
  }

  std::string ListOthers(const std::string& target) {
    const StatusOr<HttpAnswer> all =
        Exchange(engine_socket_, {"GET", target, {}, {}},
                 {std::chrono::steady_clock::now() + kListTimeout, nullptr});
    if (!all.ok()) return Reply(500, ErrorJson(Message(all.status())));
    if (all->status_code != 200) return Reply(all->status_code, all->body);
    const StatusOr<std::string> others = WithoutContainer(all->body, rules_.keep);
    return others.ok() ? Reply(200, *others) : Reply(500, ErrorJson(Message(others.status())));
  }

  const std::string engine_socket_;
  Engine* const engine_;
  const GuardRules rules_;
  bool gone_ = false;
  std::atomic<bool> used_ = false;
  mutable std::mutex mutex_;
  Status refusal_;
  std::optional<DryRun> dry_run_;
};

// One request: its header is read, everything behind it goes through as it is. The connection ends
// with the answer, so that the next request is seen as well.
class Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(asio::io_context& context, Local::socket client, Gate* gate)
      : client_(std::move(client)), engine_(context), gate_(gate) {
    parser_.header_limit(kMaxHeader);
  }

  void Start() {
    http::async_read_header(client_, buffer_, parser_,
                            [self = shared_from_this()](beast::error_code error, size_t) {
                              if (!error) self->ReadBody();
                            });
  }

 private:
  struct Direction {
    Local::socket* from;
    Local::socket* to;
    std::array<char, 16 * 1024> bytes;
  };

  void ReadBody() {
    const auto& request = parser_.get();
    if (parser_.is_done() ||
        !gate_->NeedsBody(std::string(request.method_string()), std::string(request.target())))
      return Decide();
    http::async_read(client_, buffer_, parser_,
                     [self = shared_from_this()](beast::error_code error, size_t) {
                       if (error) return;
                       self->parser_.get().content_length(self->parser_.get().body().size());
                       self->Decide();
                     });
  }

  void Decide() {
    auto& request = parser_.get();
    head_ = gate_->Answer(std::string(request.method_string()), std::string(request.target()),
                          request.body());
    if (!head_.empty()) {
      asio::async_write(client_, asio::buffer(head_),
                        [self = shared_from_this()](beast::error_code, size_t) { self->Close(); });
      return;
    }
    if (!request.body().empty()) request.content_length(request.body().size());
    head_ = PassedOn(request) + request.body();
    head_.append(static_cast<const char*>(buffer_.data().data()), buffer_.size());
    beast::error_code error;
    engine_.connect(Local::endpoint(gate_->engine_socket()), error);
    if (error) return Close();
    asio::async_write(engine_, asio::buffer(head_),
                      [self = shared_from_this()](beast::error_code failed, size_t) {
                        if (failed) return self->Close();
                        self->Pump(&self->up_);
                        self->Pump(&self->down_);
                      });
  }

  static std::string PassedOn(const http::request<http::string_body>& request) {
    std::string text = std::string(request.method_string()) + " " + std::string(request.target()) +
                       " HTTP/1.1\r\n";
    const bool upgrades = request.find(http::field::upgrade) != request.end();
    for (const auto& field : request) {
      if (!upgrades && field.name() == http::field::connection) continue;
      text += std::string(field.name_string()) + ": " + std::string(field.value()) + "\r\n";
    }
    return text + (upgrades ? "\r\n" : "Connection: close\r\n\r\n");
  }

  void Pump(Direction* way) {
    way->from->async_read_some(asio::buffer(way->bytes), [self = shared_from_this(), way](
                                                             beast::error_code error, size_t size) {
      if (error) return self->Close();
      asio::async_write(*way->to, asio::buffer(way->bytes, size),
                        [self, way](beast::error_code failed, size_t) {
                          if (failed) return self->Close();
                          self->Pump(way);
                        });
    });
  }

  void Close() {
    beast::error_code ignored;
    client_.close(ignored);
    engine_.close(ignored);
  }

  Local::socket client_, engine_;
  Gate* const gate_;
  beast::flat_buffer buffer_;
  http::request_parser<http::string_body> parser_;
  std::string head_;
  Direction up_{&client_, &engine_, {}};
  Direction down_{&engine_, &client_, {}};
};

class SocketGuard final : public EngineGuard {
 public:
  SocketGuard(const std::string& engine_socket, Engine* engine, const GuardRules& rules)
      : path_(rules.socket_path), gate_(engine_socket, engine, rules) {}
  SocketGuard(const SocketGuard&) = delete;
  SocketGuard& operator=(const SocketGuard&) = delete;

  ~SocketGuard() override {
    context_.stop();
    if (thread_.joinable()) thread_.join();
    ::unlink(path_.c_str());
  }

  Status Open() {
    ::unlink(path_.c_str());
    try {
      const Local::endpoint endpoint(path_);
      acceptor_.open(endpoint.protocol());
      acceptor_.bind(endpoint);
      // Nobody can connect before it listens.
      if (::chmod(path_.c_str(), 0600) != 0) return Unavailable("Cannot protect " + path_);
      acceptor_.listen();
    } catch (const boost::system::system_error& error) {
      return Unavailable("Cannot listen at " + path_ + ": " + error.code().message());
    }
    Accept();
    thread_ = std::thread([this] { context_.run(); });
    return OkStatus();
  }

  Status refusal() const override { return gate_.refusal(); }
  bool used() const override { return gate_.used(); }
  StatusOr<ContainerPreview> preview() const override { return gate_.preview(); }

 private:
  void Accept() {
    acceptor_.async_accept([this](beast::error_code error, Local::socket client) {
      if (error) return;
      std::make_shared<Relay>(context_, std::move(client), &gate_)->Start();
      Accept();
    });
  }

  const std::string path_;
  Gate gate_;
  asio::io_context context_{1};
  Local::acceptor acceptor_{context_};
  std::thread thread_;
};

}  // namespace

std::string ApiPath(const std::string& target) {
  std::string path = target.substr(0, target.find('?'));
  const bool versioned =
      path.starts_with("/v") && std::isdigit(static_cast<unsigned char>(path[2])) != 0;
  if (versioned) path.erase(0, path.find('/', 1));
  return path;
}

GuardedCall ReadGuardedCall(const std::string& method, const std::string& target) {
  using Kind = GuardedCall::Kind;
  const std::string path = ApiPath(target);
  const auto after = [&path](const std::string& prefix) {
    return path.rfind(prefix, 0) == 0 ? path.substr(prefix.size()) : std::string();
  };
  if (method == "POST" && path == "/images/create") return {Kind::kPullImage, ""};
  if (method == "DELETE" && !after("/volumes/").empty()) return {Kind::kRemoveVolume, ""};
  if (method == "POST" && path == "/volumes/prune") return {Kind::kRemoveVolume, ""};
  if (const std::string network = after("/networks/"); !network.empty()) {
    if (method == "DELETE" || (method == "POST" && network == "prune"))
      return {Kind::kRemoveNetwork, ""};
    if (method == "POST" && network.ends_with("/disconnect")) return {Kind::kDisconnect, ""};
  }
  const std::string named = after("/containers/");
  if (method == "GET" && named == "json") return {Kind::kListContainers, ""};
  if (named.empty() || (method == "POST" && (named == "create" || named == "prune"))) return {};
  const size_t slash = named.find('/');
  const std::string container = named.substr(0, slash);
  if (slash == std::string::npos) {
    return {method == "DELETE" ? Kind::kRemoveContainer : Kind::kUseContainer, container};
  }
  const bool starts = method == "POST" && named.substr(slash) == "/start";
  return {starts ? Kind::kStartContainer : Kind::kUseContainer, container};
}

StatusOr<std::unique_ptr<EngineGuard>> OpenEngineGuard(const std::string& engine_socket,
                                                       Engine* engine, const GuardRules& rules) {
  auto guard = std::make_unique<SocketGuard>(engine_socket, engine, rules);
  DROVER_RETURN_IF_ERROR(guard->Open());
  return std::unique_ptr<EngineGuard>(std::move(guard));
}

}  // namespace drover::agent
