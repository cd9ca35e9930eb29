// One connection over Boost.Beast; for server.cc alone, so that this is compiled once.
#ifndef DROVER_WEB_SERVER_CONNECTION_H_
#define DROVER_WEB_SERVER_CONNECTION_H_

// Boost 1.74's Asio needs it in C++20 and does not include it.
#include <utility>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl.hpp>

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>

#include "web/server/server.h"

namespace drover::web {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using Error = beast::error_code;

using PlainSocket = beast::tcp_stream;
using TlsSocket = beast::ssl_stream<beast::tcp_stream>;

class Closable {
 public:
  virtual ~Closable() = default;
  virtual void Close() = 0;
};

// What the connections share; used on the server's thread only.
struct Hub {
  const ServerOptions options;
  const Handler handler;
  std::set<Closable*> open;
};

// The answer to what never was a request; `text` has nothing to escape.
Response Refusal(int status, const std::string& text);

// Lives as long as an operation of it runs or somebody holds its answer. Everything but the three
// public interfaces runs on the server's thread.
template <typename Socket>
class Connection final : public EventStream,
                         public Closable,
                         public std::enable_shared_from_this<Connection<Socket>> {
 public:
  static constexpr bool kTls = std::is_same_v<Socket, TlsSocket>;

  template <typename... Arguments>
  Connection(Hub& hub, std::string peer, Arguments&&... arguments)
      : hub_(hub), peer_(std::move(peer)), socket_(std::forward<Arguments>(arguments)...) {}
  // A closed one may go on another thread.
  ~Connection() override {
    if (!closed_) hub_.open.erase(this);
  }

  void Start() {
    hub_.open.insert(this);
    if constexpr (kTls) {
      Tcp().expires_after(hub_.options.handshake);
      socket_.async_handshake(asio::ssl::stream_base::server,
                              [self = this->shared_from_this()](Error error) {
                                if (!error) self->Read();
                              });
    } else {
      Read();
    }
  }

  void Send(std::shared_ptr<const std::string> events, std::function<void()> next) override {
    Post([events = std::move(events), next = std::move(next)](Connection& self) mutable {
      self.Push({std::move(events), std::move(next), false});
    });
  }

  void End(std::string last) override {
    Post([last = std::move(last)](Connection& self) mutable { self.Say(std::move(last), true); });
  }

  void Close() override {
    if (closed_) return;
    closed_ = true;
    hub_.open.erase(this);
    beat_.cancel();
    pause_.cancel();
    Tcp().close();
    // They may hold this connection.
    const StreamHooks hooks = std::exchange(hooks_, {});
    pieces_.clear();
    if (hooks.closed) hooks.closed();
  }

 private:
  struct Piece {
    std::shared_ptr<const std::string> bytes;
    std::function<void()> next;
    bool last = false;
  };

  class Way final : public Answer {
   public:
    explicit Way(std::shared_ptr<Connection> connection) : connection_(std::move(connection)) {}
    ~Way() override {
      if (connection_ != nullptr) Send(Refusal(500, "the server did not handle this request"));
    }
    void Send(Response response) override {
      std::exchange(connection_, nullptr)
          ->Post([response = std::move(response)](Connection& self) mutable {
            self.Respond(std::move(response));
          });
    }
    std::shared_ptr<EventStream> Begin(StreamHooks hooks) override {
      std::shared_ptr<Connection> stream = std::exchange(connection_, nullptr);
      // At once on the server's thread: what other threads post may overtake what it posts itself.
      asio::dispatch(stream->socket_.get_executor(), [stream, hooks = std::move(hooks)]() mutable {
        stream->BeginStream(std::move(hooks));
      });
      return stream;
    }

   private:
    std::shared_ptr<Connection> connection_;
  };

  beast::tcp_stream& Tcp() { return beast::get_lowest_layer(socket_); }

  template <typename Work>
  void Post(Work work) {
    asio::post(socket_.get_executor(), [self = this->shared_from_this(),
                                        work = std::move(work)]() mutable { work(*self); });
  }

  void Read() {
    parser_.emplace();
    parser_->header_limit(kMaxHeaderBytes);
    parser_->body_limit(kMaxBodyBytes);
    Tcp().expires_after(hub_.options.patience);
    http::async_read(
        socket_, buffer_, *parser_,
        [self = this->shared_from_this()](Error error, size_t) { self->OnRead(error); });
  }

  void OnRead(Error error) {
    if (closed_) return;
    if (error) {
      keep_alive_ = head_ = false;
      if (error == http::error::header_limit) {
        Respond(Refusal(431, "the headers are longer than 16 KB"));
      } else if (error == http::error::body_limit) {
        Respond(Refusal(413, "the body is longer than 4 MB"));
      } else if (error.category() == http::make_error_code(http::error::bad_method).category() &&
                 error != http::error::end_of_stream && error != http::error::partial_message) {
        Respond(Refusal(400, "the request is not valid HTTP"));
      } else {
        Close();
      }
      return;
    }
    Tcp().expires_never();
    http::request<http::string_body> message = parser_->release();
    keep_alive_ = message.keep_alive();
    version_ = message.version();
    head_ = message.method() == http::verb::head;
    hub_.handler(ToRequest(message), std::make_shared<Way>(this->shared_from_this()));
  }

  Request ToRequest(http::request<http::string_body>& message) const {
    Request request;
    request.method = head_ ? "GET" : std::string(message.method_string());
    const std::string target(message.target());
    const size_t mark = std::min(target.find('?'), target.size());
    request.path = target.substr(0, mark);
    request.query = target.substr(std::min(mark + 1, target.size()));
    for (const auto& field : message) {
      request.headers.push_back({std::string(field.name_string()), std::string(field.value())});
    }
    request.body = std::move(message.body());
    request.peer = peer_;
    return request;
  }

  void Respond(Response response) {
    if (closed_) return;
    auto message = std::make_shared<http::response<http::string_body>>(
        static_cast<http::status>(response.status), version_);
    if (!response.type.empty()) message->set(http::field::content_type, response.type);
    for (const Header& header : response.headers) message->insert(header.name, header.value);
    message->keep_alive(keep_alive_);
    message->content_length(response.body.size());
    if (response.status == 304) message->erase(http::field::content_length);
    if (!head_) message->body() = std::move(response.body);
    Tcp().expires_after(hub_.options.stuck);
    http::async_write(socket_, *message,
                      [self = this->shared_from_this(), message](Error error, size_t) {
                        if (error) return self->Close();
                        return self->keep_alive_ ? self->Read() : self->CloseSoon();
                      });
  }

  // The body ends with the connection and not with a last chunk, which HTTP/1.0 does not know: that
  // is what nginx speaks to those behind it.
  void BeginStream(StreamHooks hooks) {
    hooks_ = std::move(hooks);
    if (closed_) {
      const StreamHooks late = std::exchange(hooks_, {});
      if (late.closed) late.closed();
      return;
    }
    streams_ = true;
    // One deadline serves reading and writing, and the read below waits for the end.
    Tcp().expires_never();
    Say("HTTP/1." + std::to_string(version_ % 10) +
            " 200 OK\r\nContent-Type: text/event-stream\r\nCache-Control: no-store\r\n"
            "X-Accel-Buffering: no\r\nX-Content-Type-Options: nosniff\r\n"
            "Connection: close\r\n\r\nretry: 1000\n\n",
        head_);
    WaitForEnd();
    Beat();
  }

  // Nothing is expected any more. What still comes of a request that was refused is let through.
  void WaitForEnd() {
    socket_.async_read_some(asio::buffer(unread_),
                            [self = this->shared_from_this()](Error error, size_t) {
                              if (error || self->streams_) return self->Close();
                              self->WaitForEnd();
                            });
  }

  void Beat() {
    beat_.expires_after(hub_.options.heartbeat);
    beat_.async_wait([self = this->shared_from_this()](Error error) {
      if (error || self->closed_) return;
      if (self->writing_ && std::chrono::steady_clock::now() > self->stuck_at_) {
        return self->Close();
      }
      const std::string last = self->hooks_.ends_with ? self->hooks_.ends_with() : "";
      if (!last.empty()) {
        self->Say(last, true);
      } else if (!self->writing_) {
        self->Say(":\n\n", false);
      }
      self->Beat();
    });
  }

  void Say(std::string text, bool last) {
    Push({std::make_shared<const std::string>(std::move(text)), nullptr, last});
  }

  void Push(Piece piece) {
    if (closed_ || ending_) return;
    ending_ = piece.last;
    pieces_.push_back(std::move(piece));
    if (!writing_) Write();
  }

  void Write() {
    if (pieces_.empty()) return;
    writing_ = true;
    stuck_at_ = std::chrono::steady_clock::now() + hub_.options.stuck;
    auto piece = std::make_shared<Piece>(std::move(pieces_.front()));
    pieces_.pop_front();
    asio::async_write(socket_, asio::buffer(*piece->bytes),
                      [self = this->shared_from_this(), piece](Error error, size_t) {
                        self->writing_ = false;
                        if (error) return self->Close();
                        if (piece->last) return self->CloseSoon();
                        if (piece->next) piece->next();
                        self->Write();
                      });
  }

  // Closing at once, with bytes unread, would take the last answer back from the other side.
  void CloseSoon() {
    if (closed_) return;
    pause_.expires_after(std::chrono::seconds(2));
    pause_.async_wait([self = this->shared_from_this()](Error) { self->Close(); });
    if constexpr (kTls) {
      socket_.async_shutdown([self = this->shared_from_this()](Error) { self->Close(); });
    } else {
      Error ignored;
      Tcp().socket().shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
      if (!streams_) WaitForEnd();
    }
  }

  Hub& hub_;
  const std::string peer_;
  Socket socket_;
  beast::flat_buffer buffer_;
  std::optional<http::request_parser<http::string_body>> parser_;
  char unread_[512] = {};
  unsigned version_ = 11;
  bool keep_alive_ = false, head_ = false, closed_ = false;

  // Of an event stream.
  StreamHooks hooks_;
  std::deque<Piece> pieces_;  // at most what a Send, an End and a beat left
  asio::steady_timer beat_{socket_.get_executor()}, pause_{socket_.get_executor()};
  std::chrono::steady_clock::time_point stuck_at_;
  bool streams_ = false, writing_ = false, ending_ = false;
};

}  // namespace drover::web

#endif  // DROVER_WEB_SERVER_CONNECTION_H_
