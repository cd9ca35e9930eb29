#include "agent/volumes/node_metadata.h"

#include <zlib.h>
#include <charconv>
#include <filesystem>
#include <system_error>
#include <vector>

#include "common/base/files.h"

namespace drover::agent {
namespace {

using std::string_view_literals::operator""sv;

constexpr size_t kLuceneFooterBytes = 16;
constexpr size_t kMostIndexesRead = 5000;
constexpr int kMetadataReads = 3;

// The string after a byte that is its length plus `bias`; empty if there is none.
std::string_view ShortString(std::string_view bytes, size_t bias) {
  const size_t length = bytes.empty() ? 0 : static_cast<uint8_t>(bytes.front()) - bias;
  return length > 0 && length <= 64 && length < bytes.size() ? bytes.substr(1, length) : ""sv;
}

// Empty unless `key` occurs exactly once.
std::string_view AfterKey(std::string_view body, std::string_view key) {
  const size_t at = body.find(key);
  return at == std::string_view::npos || at != body.rfind(key) ? ""sv
                                                               : body.substr(at + key.size());
}

// 0 unless all of `text` is a positive number.
int64_t WholeNumber(std::string_view text, int base) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, base);
  return error == std::errc() && end == text.end() && number > 0 ? number : 0;
}

std::optional<NameAndVersion> IfComplete(std::string_view name, std::string_view version) {
  const int64_t id = WholeNumber(version, 10);
  if (name.empty() || id == 0 || id > INT32_MAX) return std::nullopt;
  return NameAndVersion{std::string(name), id};
}

// Smile has three forms of a key: long, short ASCII and short UTF-8.
std::string_view SmileKey(std::string_view bytes) {
  if (bytes.starts_with('\x34')) {
    const size_t end = bytes.substr(0, 257).find('\xFC');
    return end == std::string_view::npos ? ""sv : bytes.substr(1, end - 1);
  }
  const bool is_ascii = !bytes.empty() && static_cast<uint8_t>(bytes.front()) < 0xC0;
  return ShortString(bytes, is_ascii ? 0x7F : 0xBE);
}

// The container controls these files, so symlinks and pipes are left out.
std::vector<std::filesystem::path> EntriesOfType(const std::filesystem::path& directory,
                                                 std::filesystem::file_type type) {
  std::vector<std::filesystem::path> paths;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    if (it->symlink_status(ignored).type() == type) paths.push_back(it->path());
  }
  return paths;
}

// The contents of the file with the highest generation. An older one would be a guess.
std::string ReadNewestGeneration(const std::filesystem::path& directory, const std::string& prefix,
                                 const std::string& extension) {
  for (int attempt = 0; attempt < kMetadataReads; ++attempt) {
    std::map<int64_t, std::string> files;
    for (const auto& path : EntriesOfType(directory, std::filesystem::file_type::regular)) {
      const std::string stem = path.stem();
      if (!stem.starts_with(prefix) || path.extension() != extension) continue;
      // Lucene counts in base 36, which also orders decimal numbers.
      files[WholeNumber(stem.substr(prefix.size()), 36)] = path;
    }
    if (files.empty()) continue;
    if (StatusOr<std::string> text = ReadFile(files.rbegin()->second); text.ok()) return *text;
  }
  return "";
}

}  // namespace

std::string_view LuceneBody(std::string_view file, std::string_view codec) {
  const std::string header =
      std::string("\x3F\xD7\x6C\x17") + static_cast<char>(codec.size()) + std::string(codec);
  if (!file.starts_with(header) || file.size() < header.size() + kLuceneFooterBytes) return {};
  const std::string_view footer = file.substr(file.size() - kLuceneFooterBytes);
  uint64_t stored = 0;
  for (const char byte : footer.substr(8)) stored = stored << 8 | static_cast<uint8_t>(byte);
  const uint64_t actual = crc32_z(0, reinterpret_cast<const Bytef*>(file.data()), file.size() - 8);
  if (!footer.starts_with("\xC0\x28\x93\xE8\0\0\0\0"sv) || stored != actual) return {};
  return file.substr(header.size(), file.size() - header.size() - kLuceneFooterBytes);
}

std::optional<NameAndVersion> ParseNodeCommit(std::string_view file) {
  const std::string_view body = LuceneBody(file, "segments");
  return IfComplete(ShortString(AfterKey(body, "\x07node_id"), 0),
                    ShortString(AfterKey(body, "\x0Cnode_version"), 0));
}

std::optional<NameAndVersion> ParseIndexState(std::string_view file) {
  // The codec's version, the content type, Smile's header with its flags, and the start of an
  // object.
  constexpr size_t kSmileAt = 8, kNameAt = 13;
  const std::string_view body = LuceneBody(file, "state");
  if (body.size() < kNameAt || !body.substr(kSmileAt).starts_with(":)\n") ||
      body[kNameAt - 1] != '\xFA') {
    return std::nullopt;
  }
  return IfComplete(SmileKey(body.substr(kNameAt)),
                    ShortString(AfterKey(body, "\x94index.version.created"), 0x3F));
}

bool HasNodeData(const std::string& directory) {
  using Type = std::filesystem::file_type;
  return !EntriesOfType(directory + "/nodes/0/_state", Type::regular).empty() ||
         !EntriesOfType(directory + "/nodes/0/indices", Type::directory).empty();
}

NodeMetadata ReadNodeMetadata(const std::string& directory) {
  NodeMetadata metadata;
  metadata.has_data = HasNodeData(directory);
  metadata.node =
      ParseNodeCommit(ReadNewestGeneration(directory + "/nodes/0/_state", "segments_", ""));
  for (const auto& path :
       EntriesOfType(directory + "/nodes/0/indices", std::filesystem::file_type::directory)) {
    const auto index = metadata.indexes.size() < kMostIndexesRead
                           ? ParseIndexState(ReadNewestGeneration(path / "_state", "state-", ".st"))
                           : std::nullopt;
    if (index) {
      metadata.indexes[index->name] = index->version;
    } else {
      ++metadata.unknown_indexes;
    }
  }
  return metadata;
}

bool HasCommitChanged(const std::string& backup, const std::string& directory,
                      const std::string& key) {
  const auto value_in = [&key](const std::string& data) {
    const std::string file = ReadNewestGeneration(data + "/nodes/0/_state", "segments_", "");
    return std::string(ShortString(
        AfterKey(LuceneBody(file, "segments"), static_cast<char>(key.size()) + key), 0));
  };
  const std::string now = value_in(directory);
  return now.empty() ? key == "current_term" : now != value_in(backup);
}

}  // namespace drover::agent
