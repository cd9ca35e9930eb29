#include "controller/clusterfile/values.h"

#include <re2/re2.h>

#include <algorithm>
#include <cctype>

#include "common/base/words.h"

namespace drover::clusterfile {
namespace {

constexpr size_t kLongestUrl = 300;

}  // namespace

std::string NameProblem(const std::string& name) {
  static const RE2 form("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  if (RE2::FullMatch(name, form)) return "";
  return "expected letters, digits, \"-\", \"_\" and \".\", at most 64, a letter or digit first";
}

std::string EndpointProblem(const std::string& url) {
  static const std::string expected =
      "expected http://HOST:PORT or https://HOST:PORT, optionally with a path";
  if (url.size() > kLongestUrl) return expected;
  if (url.find('@') != std::string::npos) {
    return "a URL must not contain a user or password; use auth: {username: …, password_file: …}";
  }
  // In UTF-8, (?i) would also take the Kelvin sign for a k.
  static const RE2 form(
      "(?i)https?://(?:[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?|\\[[0-9a-f:.]+\\])(?::([0-9]{1,5}))?"
      "((?:/(?:[a-z0-9._~-]|%[0-9a-f]{2})+)*)/?",
      RE2::Latin1);
  std::string port_text;
  std::string path;
  if (!RE2::FullMatch(url, form, &port_text, &path)) return expected;
  path += "/";
  if (path.find("/./") != std::string::npos || path.find("/../") != std::string::npos) {
    return "expected a path without . or ..";
  }
  if (port_text.empty()) return "";
  const int port = std::stoi(port_text);
  return port >= 1 && port <= 65535 ? "" : "expected a port from 1 to 65535";
}

std::string NormalizedEndpoint(const std::string& url) {
  const size_t path = std::min(url.find('/', url.find("://") + 3), url.size());
  std::string plain = Lower(url.substr(0, path)) + url.substr(path);
  while (!plain.empty() && plain.back() == '/') plain.pop_back();
  return plain;
}

bool HasOnlyHostNameCharacters(const std::string& name) {
  return std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_';
  });
}

}  // namespace drover::clusterfile
