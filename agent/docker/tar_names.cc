#include "agent/docker/tar_names.h"

#include <algorithm>
#include <cstring>
#include <ctime>

namespace drover::agent {
namespace {

// POSIX.1-1988 (ustar): blocks of 512 bytes, the name in the first 100, an octal size from 124.
constexpr size_t kBlock = 512;
constexpr size_t kNameSize = 100;
constexpr size_t kSizeAt = 124, kSizeLength = 12;
constexpr size_t kModeAt = 100, kUidAt = 108, kGidAt = 116, kSumAt = 148, kShortLength = 8;
constexpr size_t kTimeAt = 136;
constexpr size_t kTypeAt = 156;
constexpr size_t kMagicAt = 257;
constexpr size_t kPrefixAt = 345, kPrefixSize = 155;

std::string FieldOf(const std::string& header, size_t at, size_t size) {
  return std::string(header.c_str() + at, strnlen(header.c_str() + at, size));
}

uint64_t NumberAt(const std::string& header, size_t at, size_t length) {
  uint64_t size = 0;
  // A large number is binary, marked by its first bit.
  if ((static_cast<unsigned char>(header[at]) & 0x80) != 0) {
    for (size_t i = 1; i < length; ++i) {
      size = size << 8 | static_cast<unsigned char>(header[at + i]);
    }
    return size;
  }
  for (size_t i = 0; i < length; ++i) {
    const char c = header[at + i];
    if (c < '0' || c > '7') continue;
    size = size * 8 + static_cast<uint64_t>(c - '0');
  }
  return size;
}

uint64_t SizeOf(const std::string& header) { return NumberAt(header, kSizeAt, kSizeLength); }

uint64_t Padded(uint64_t size) { return (size + kBlock - 1) / kBlock * kBlock; }

void PutNumber(uint64_t number, size_t at, size_t length, std::string& header) {
  const bool is_binary = number >> (3 * (length - 1)) != 0;
  for (size_t i = is_binary ? length : length - 1; i-- > 0; number >>= is_binary ? 8 : 3)
    header[at + i] = static_cast<char>(is_binary ? number & 0xFF : '0' + (number & 7));
  if (is_binary) header[at] = '\x80';
}

// In GNU's format, which has long names and large numbers.
std::string TarEntry(char type, const InlineFile& file) {
  std::string entry = file.path.substr(0, kNameSize);
  entry.resize(kBlock);
  PutNumber(file.mode, kModeAt, kShortLength, entry);
  PutNumber(file.uid, kUidAt, kShortLength, entry);
  PutNumber(file.gid, kGidAt, kShortLength, entry);
  PutNumber(file.content.size(), kSizeAt, kSizeLength, entry);
  PutNumber(static_cast<uint64_t>(std::time(nullptr)), kTimeAt, kSizeLength, entry);
  entry[kTypeAt] = type;
  entry.replace(kMagicAt, 7, "ustar  ");
  uint64_t sum = ' ' * kShortLength;
  for (const char c : entry) sum += static_cast<unsigned char>(c);
  PutNumber(sum, kSumAt, kShortLength, entry);
  entry += file.content;
  entry.resize(Padded(entry.size()));
  return entry;
}

}  // namespace

void TarNames::ReadHeader() {
  const bool is_end = std::all_of(header_.begin(), header_.end(), [](char c) { return c == 0; });
  if (is_end) return;
  if (header_.compare(kMagicAt, 5, "ustar") != 0) {
    ok_ = false;
    return;
  }
  skip_ = Padded(SizeOf(header_));
  // Extended headers carry long names, of files deep below: their folders have entries of their
  // own.
  const char type = header_[kTypeAt];
  if (type == 'x' || type == 'g' || type == 'L' || type == 'K') return;
  std::string name = FieldOf(header_, 0, kNameSize);
  if (const std::string prefix = FieldOf(header_, kPrefixAt, kPrefixSize); !prefix.empty()) {
    name = prefix + "/" + name;
  }
  const size_t begin = name.find('/');
  if (begin == std::string::npos || begin + 1 >= name.size()) return;
  names_.insert(name.substr(begin + 1, name.find('/', begin + 1) - begin - 1));
}

void TarNames::Feed(const std::string& bytes) {
  size_t at = 0;
  while (ok_ && at < bytes.size()) {
    if (skip_ > 0) {
      const size_t now = static_cast<size_t>(std::min<uint64_t>(skip_, bytes.size() - at));
      skip_ -= now;
      at += now;
      continue;
    }
    const size_t now = std::min(kBlock - header_.size(), bytes.size() - at);
    header_.append(bytes, at, now);
    at += now;
    if (header_.size() < kBlock) return;
    ReadHeader();
    header_.clear();
  }
}

std::string PackFile(const InlineFile& file) {
  return TarEntry('L', {"././@LongLink", file.path + '\0'}) + TarEntry('0', file) +
         std::string(2 * kBlock, '\0');
}

StatusOr<InlineFile> UnpackFile(const std::string& archive, const std::string& path) {
  for (size_t at = kBlock; at <= archive.size();) {
    const std::string header = archive.substr(at - kBlock, kBlock);
    const uint64_t size = SizeOf(header);
    const char type = header[kTypeAt];
    if (size > archive.size() - at || (type != '0' && type != 'x' && type != 'L')) break;
    const auto number = [&header](size_t field) {
      return static_cast<uint32_t>(NumberAt(header, field, kShortLength));
    };
    if (type == '0') {
      return InlineFile{path, archive.substr(at, size), number(kModeAt) & 07777, number(kUidAt),
                        number(kGidAt)};
    }
    at += Padded(size) + kBlock;
  }
  return NotFound(path + " is not a regular file");
}

}  // namespace drover::agent
