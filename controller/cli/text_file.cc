#include "controller/cli/text_file.h"

#include <cstdint>
#include <cstdio>

#include "common/base/files.h"

namespace drover::cli {
namespace {

// In UTF-16, a cluster file may have twice as many bytes as the controller takes.
constexpr size_t kLargestInputFile = size_t{2} << 20;
constexpr char32_t kFirstSurrogate = 0xD800;
constexpr char32_t kSecondSurrogate = 0xDC00;
constexpr char32_t kAfterSurrogates = 0xE000;

uint8_t Byte(const std::string& bytes, size_t at) { return static_cast<uint8_t>(bytes[at]); }

void AppendUtf8(char32_t code, std::string* out) {
  const auto tail = [&](int shift) {
    out->push_back(static_cast<char>(0x80 | ((code >> shift) & 0x3F)));
  };
  if (code < 0x80) {
    out->push_back(static_cast<char>(code));
  } else if (code < 0x800) {
    out->push_back(static_cast<char>(0xC0 | (code >> 6)));
    tail(0);
  } else if (code < 0x10000) {
    out->push_back(static_cast<char>(0xE0 | (code >> 12)));
    tail(6);
    tail(0);
  } else {
    out->push_back(static_cast<char>(0xF0 | (code >> 18)));
    tail(12);
    tail(6);
    tail(0);
  }
}

// How many bytes the character at `at` has; 0 where there is none.
size_t LengthAt(const std::string& text, size_t at) {
  const uint8_t first = Byte(text, at);
  if (first < 0x80) return 1;
  const size_t length = first >= 0xC2 && first < 0xE0   ? 2
                        : first >= 0xE0 && first < 0xF0 ? 3
                        : first >= 0xF0 && first < 0xF5 ? 4
                                                        : 0;
  if (length == 0 || at + length > text.size()) return 0;
  for (size_t i = 1; i < length; ++i) {
    if ((Byte(text, at + i) & 0xC0) != 0x80) return 0;
  }
  const uint8_t second = Byte(text, at + 1);
  const bool overlong = (first == 0xE0 && second < 0xA0) || (first == 0xF0 && second < 0x90);
  const bool outside = (first == 0xED && second >= 0xA0) || (first == 0xF4 && second >= 0x90);
  return overlong || outside ? 0 : length;
}

// Where `bytes` from its beginning to `end` leaves off; columns count characters.
std::string PlaceOf(const std::string& text, size_t end, const std::string& file_name) {
  size_t line = 1;
  size_t column = 1;
  for (size_t at = 0; at < end; ++at) {
    if (text[at] == '\n') {
      ++line;
      column = 1;
    } else if ((Byte(text, at) & 0xC0) != 0x80) {
      ++column;
    }
  }
  return file_name + ":" + std::to_string(line) + ":" + std::to_string(column) + ": ";
}

StatusOr<std::string> FromUtf16(const std::string& bytes, bool big, const std::string& file_name) {
  const auto unit = [&](size_t at) -> char32_t {
    const char32_t first = Byte(bytes, at);
    const char32_t second = Byte(bytes, at + 1);
    return big ? first << 8 | second : second << 8 | first;
  };
  std::string text;
  for (size_t at = 2; at < bytes.size(); at += 2) {
    char32_t code = at + 1 < bytes.size() ? unit(at) : kSecondSurrogate;
    if (code >= kFirstSurrogate && code < kSecondSurrogate && at + 3 < bytes.size()) {
      const char32_t low = unit(at + 2);
      if (low >= kSecondSurrogate && low < kAfterSurrogates) {
        code = 0x10000 + ((code - kFirstSurrogate) << 10) + (low - kSecondSurrogate);
        at += 2;
      }
    }
    if (code == 0 || (code >= kFirstSurrogate && code < kAfterSurrogates)) {
      return InvalidArgument(
          PlaceOf(text, text.size(), file_name) +
          "the file starts as UTF-16 but has an invalid character here; save it as UTF-8");
    }
    AppendUtf8(code, &text);
  }
  return text;
}

}  // namespace

StatusOr<std::string> ToUtf8(const std::string& bytes, const std::string& file_name) {
  if (bytes.starts_with("\xFF\xFE")) return FromUtf16(bytes, false, file_name);
  if (bytes.starts_with("\xFE\xFF")) return FromUtf16(bytes, true, file_name);
  std::string text = bytes.starts_with("\xEF\xBB\xBF") ? bytes.substr(3) : bytes;
  for (size_t at = 0; at < text.size();) {
    if (text[at] == '\0') {
      return InvalidArgument(PlaceOf(text, at, file_name) +
                             "found a NUL byte; expected a text file, saved as UTF-8");
    }
    const size_t length = LengthAt(text, at);
    if (length == 0) {
      char hex[8];
      std::snprintf(hex, sizeof(hex), "0x%02X", Byte(text, at));
      return InvalidArgument(PlaceOf(text, at, file_name) + "the byte " + hex +
                             " is not valid UTF-8; save the file as UTF-8");
    }
    at += length;
  }
  return text;
}

StatusOr<std::string> ReadInputFile(const std::string& path, const std::string& advice) {
  StatusOr<std::string> bytes = ReadFile(path, kLargestInputFile);
  if (bytes.status().code() != StatusCode::kFailedPrecondition) return bytes;
  return FailedPrecondition(path + ": the file is larger than 2 MiB; " + advice);
}

StatusOr<std::string> ReadClusterFileText(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string bytes,
                          ReadInputFile(path, "expected a cluster file of up to 1 MiB"));
  return ToUtf8(bytes, path);
}

}  // namespace drover::cli
