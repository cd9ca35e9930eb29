#include "web/notify/signing.h"

#include <string_view>

#include "common/base/quoting.h"
#include "common/crypto/crypto.h"

namespace drover::web::notify {
namespace {

int HexDigit(char c) { return c <= '9' ? c - '0' : c - 'a' + 10; }

std::string FromHex(const std::string& hex) {
  std::string bytes;
  for (size_t i = 0; i + 1 < hex.size(); i += 2) {
    bytes += static_cast<char>(HexDigit(hex[i]) * 16 + HexDigit(hex[i + 1]));
  }
  return bytes;
}

// "whsec_" and base64, as the settings have checked.
std::string KeyOf(const std::string& secret) {
  constexpr std::string_view kPrefix = "whsec_";
  return FromBase64(secret.starts_with(kPrefix) ? secret.substr(kPrefix.size()) : secret)
      .value_or(secret);
}

std::string Seconds(Time at) { return std::to_string(ToUnixMillis(at) / 1000); }

}  // namespace

std::string Signature(const std::vector<std::string>& secrets, const std::string& id, Time at,
                      const std::string& body) {
  const std::string text = id + "." + Seconds(at) + "." + body;
  std::string all;
  for (const std::string& secret : secrets) {
    all += (all.empty() ? "v1," : " v1,");
    all += ToBase64(FromHex(crypto::HmacSha256Hex(KeyOf(secret), text)));
  }
  return all;
}

std::vector<std::string> SignedHeaders(const std::vector<std::string>& secrets,
                                       const std::string& id, Time at, const std::string& body) {
  std::vector<std::string> headers = {"webhook-id: " + id, "webhook-timestamp: " + Seconds(at)};
  if (!secrets.empty()) headers.push_back("webhook-signature: " + Signature(secrets, id, at, body));
  return headers;
}

}  // namespace drover::web::notify
