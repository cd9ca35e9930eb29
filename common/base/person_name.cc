#include "common/base/person_name.h"

#include <algorithm>
#include <bit>
#include <cctype>
#include <charconv>
#include <optional>
#include <string_view>

namespace drover {
namespace {

// Removes the first character from `text`. Returns nothing if it is not valid UTF-8.
std::optional<char32_t> TakeCodePoint(std::string_view* text) {
  const auto first = static_cast<unsigned char>(text->front());
  const size_t size = first < 0x80 ? 1 : static_cast<size_t>(std::countl_one(first));
  if ((first & 0xC0) == 0x80 || size > 4 || size > text->size()) return std::nullopt;
  char32_t code = first & (0xFFU >> size);
  for (const char c : text->substr(1, size - 1)) {
    const auto next = static_cast<unsigned char>(c);
    if ((next & 0xC0) != 0x80) return std::nullopt;
    code = code << 6 | (next & 0x3FU);
  }
  text->remove_prefix(size);
  constexpr char32_t kSmallest[] = {0, 0x80, 0x800, 0x10000};
  if (code < kSmallest[size - 1] || code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) {
    return std::nullopt;
  }
  return code;
}

// Control characters, zero-width characters, line separators and changes of text direction.
bool IsInvisibleInName(char32_t c) {
  return c < 0x20 || (c >= 0x7F && c <= 0x9F) || c == 0xAD || c == 0x61C ||
         (c >= 0x200B && c <= 0x200F) || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2060 && c <= 0x206F) || c == 0xFEFF;
}

}  // namespace

bool FitsPersonName(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.' ||
         c == '@';
}

bool IsPersonName(const std::string& name) {
  return !name.empty() && name.size() <= kLongestPersonName &&
         std::all_of(name.begin(), name.end(), FitsPersonName);
}

bool IsUserName(const std::string& name) {
  if (name.empty() || name.size() > kLongestUserName) return false;
  for (std::string_view rest = name; !rest.empty();) {
    const std::optional<char32_t> code = TakeCodePoint(&rest);
    if (!code || IsInvisibleInName(*code)) return false;
  }
  return name.front() != ' ' && name.back() != ' ';
}

std::string EncodeUserName(const std::string& name) {
  constexpr char kHex[] = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    encoded +=
        FitsPersonName(c) ? std::string{c} : std::string{'%', kHex[byte / 16], kHex[byte % 16]};
  }
  return encoded;
}

std::string DecodeUserName(const std::string& encoded) {
  std::string name;
  for (size_t i = 0; i < encoded.size(); ++i) {
    auto byte = static_cast<unsigned char>(encoded[i]);
    if (byte == '%' && i + 2 < encoded.size()) {
      std::from_chars(encoded.data() + i + 1, encoded.data() + i + 3, byte, 16);
      i += 2;
    }
    name += static_cast<char>(byte);
  }
  return IsUserName(name) && EncodeUserName(name) == encoded ? name : "";
}

}  // namespace drover
