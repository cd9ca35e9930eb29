// Input: what a container answers to an HTTP request.
#include <string>
#include <utility>

#include "agent/docker/container_http.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

constexpr size_t kLimit = 256;

class Pieces final : public agent::CommandStream {
 public:
  Pieces(std::string bytes, size_t size) : bytes_(std::move(bytes)), size_(size) {}

  Status Write(const std::string& /*bytes*/, const agent::CallLimits& /*limits*/) override {
    return OkStatus();
  }
  StatusOr<std::string> Read(const agent::CallLimits& /*limits*/) override {
    std::string piece = bytes_.substr(0, size_);
    bytes_.erase(0, size_);
    return piece;
  }

  [[nodiscard]] size_t unread() const { return bytes_.size(); }

 private:
  std::string bytes_;
  const size_t size_;
};

}  // namespace

void CheckInput(const std::string& input) {
  Pieces whole(input, input.size()), small(input, 3);
  const auto at_once = CallOver(whole, {}, {}, kLimit), in_pieces = CallOver(small, {}, {}, kLimit);
  Require(!at_once.ok() || at_once->body.size() <= kLimit, "no body exceeds the limit");
  if (at_once.ok() && in_pieces.ok()) {
    Require(at_once->status_code == in_pieces->status_code && at_once->body == in_pieces->body,
            "an answer is the same however it arrives");
  }
  const std::string body = input.substr(0, kLimit);
  const auto framed = [](const std::string& text) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(text.size()) + "\r\n\r\n" + text;
  };
  Pieces valid(framed(body), 7), too_long(framed(input + std::string(10 * kLimit, 'x')), 7);
  Require(CallOver(valid, {}, {}, kLimit).value_or(agent::HttpAnswer{0, "?"}).body == body,
          "a body arrives byte for byte");
  Require(CallOver(too_long, {}, {}, kLimit).status().code() == StatusCode::kResourceExhausted &&
              too_long.unread() > 8 * kLimit,
          "a body past the limit is refused at once");
}

}  // namespace drover::fuzz
