#include "common/base/quoting.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/escaping.h"
#include "common/base/words.h"

namespace drover {
namespace {

std::string HexOfByte(char c) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  const auto byte = static_cast<unsigned char>(c);
  return {kDigits[byte / 16], kDigits[byte % 16]};
}

bool LooksLikeOption(const std::string& word) { return word.starts_with('-'); }

}  // namespace

std::string ShellArguments(const std::vector<std::string>& names) {
  std::vector<std::string> words;
  if (std::ranges::any_of(names, LooksLikeOption)) words.emplace_back("--");
  for (const std::string& name : names) words.push_back(ShellWord(name));
  return Joined(words, " ");
}

std::string ShellOption(const std::string& option, const std::string& value) {
  return option + (LooksLikeOption(value) ? "=" : " ") + ShellWord(value);
}

std::string UrlWord(const std::string& name) {
  std::string encoded;
  for (const char c : name) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '_' || c == '.' || c == '~';
    encoded += plain ? std::string(1, c) : "%" + HexOfByte(c);
  }
  return encoded;
}

std::string JsonString(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    const bool escaped = c == '\'' || static_cast<unsigned char>(c) < ' ';
    quoted += escaped ? "\\u00" + HexOfByte(c) : std::string(1, c);
  }
  return quoted + '"';
}

std::string ToBase64(const std::string& bytes) { return absl::Base64Escape(bytes); }

std::optional<std::string> FromBase64(const std::string& text) {
  std::string bytes;
  if (!absl::Base64Unescape(text, &bytes) || ToBase64(bytes).size() != text.size() ||
      text.find_first_of(" \t\r\n") != std::string::npos) {
    return std::nullopt;
  }
  return bytes;
}

std::string ShellCommand(const std::vector<std::string>& words) {
  return Joined(words, " ", ShellWord);
}

}  // namespace drover
