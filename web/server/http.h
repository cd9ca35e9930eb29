// Requests, answers and event streams, as the rest of web/ sees them: nothing here knows how they
// travel.
#ifndef DROVER_WEB_SERVER_HTTP_H_
#define DROVER_WEB_SERVER_HTTP_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"

namespace drover::web {

struct Header {
  std::string name;
  std::string value;
};

struct Request {
  std::string method;  // "GET"; a HEAD comes as one
  std::string path;    // "/api/v1/me", as it was sent, without the query
  std::string query;   // "a=1&b=2", as it was sent
  std::vector<Header> headers;
  std::string body;
  // The address that the connection comes from, without its port.
  std::string peer;

  // Of the header with that name, whatever its letters' case; empty where there is none, and where
  // it came twice: then somebody on the way may have read the other one.
  std::string Get(std::string_view name) const;
  // For a header that holds a list and may be repeated: all of its values, joined by commas.
  std::string GetList(std::string_view name) const;
};

struct Response {
  int status = 200;
  std::string type = "application/json";
  std::string body;
  std::vector<Header> headers;
};

// An answer that goes on: server-sent events. Thread safe.
class EventStream {
 public:
  virtual ~EventStream() = default;
  // Writes `events`; then, when they are out, calls `next` on the server's
  // thread. Only after that the next Send. Where the connection ended meanwhile nobody is called.
  virtual void Send(std::shared_ptr<const std::string> events, std::function<void()> next) = 0;
  // Closes the connection after `last`.
  virtual void End(std::string last) = 0;
};

struct StreamHooks {
  // Asked every 15 s: what ends the stream now, as its last events. Empty: nothing.
  std::function<std::string()> ends_with;
  // Called once, when the connection is gone, whoever ended it; on the server's thread.
  std::function<void()> closed;
};

// The way back of one request. One of the two is called, once, on any thread; where neither is, the
// caller gets a 500. Not to be kept beyond the server.
class Answer {
 public:
  virtual ~Answer() = default;
  virtual void Send(Response response) = 0;
  virtual std::shared_ptr<EventStream> Begin(StreamHooks hooks) = 0;
};

// Called on the server's one thread: must not block.
using Handler = std::function<void(const Request&, std::shared_ptr<Answer>)>;

// One server-sent event; `id` and `name` may be empty. `data` may have several lines.
std::string EventText(const std::string& id, const std::string& name, const std::string& data);

// The values of "a=1&b=x%20y" in their order, decoded.
std::vector<Header> ParseQuery(const std::string& query);

}  // namespace drover::web

#endif  // DROVER_WEB_SERVER_HTTP_H_
