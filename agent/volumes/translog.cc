#include "agent/volumes/translog.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "agent/volumes/descriptor.h"
#include "agent/volumes/node_metadata.h"

namespace drover::agent {
namespace {

// TranslogHeader.java: Lucene's magic number, the codec, version 3, and the length of the UUID.
// The UUID, the primary term and a checksum follow.
constexpr std::string_view kTranslogPrefix{"\x3F\xD7\x6C\x17\x08translog\0\0\0\3\0\0\0\x16", 21};
constexpr size_t kTranslogIdentityBytes = kTranslogPrefix.size() + 22;
constexpr int64_t kTranslogHeaderBytes = kTranslogIdentityBytes + 8 + 4;

struct FileHead {
  std::string bytes;  // enough for a checkpoint or a header
  int64_t size = 0;
};

// The container controls these files. A hard link could make a file its own backup.
std::optional<FileHead> ReadHead(const std::string& path) {
  constexpr int64_t kHeadBytes = 128;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat info {};
  if (!file.open() || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode) ||
      info.st_nlink > 1)
    return std::nullopt;
  std::string bytes(static_cast<size_t>(std::min<int64_t>(info.st_size, kHeadBytes)), '\0');
  if (::pread(file.get(), bytes.data(), bytes.size(), 0) != std::ssize(bytes)) return std::nullopt;
  return FileHead{std::move(bytes), info.st_size};
}

int64_t DecodeInteger(std::string_view bytes, bool big_endian) {
  uint64_t number = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    number = number << 8 | static_cast<uint8_t>(bytes[big_endian ? i : bytes.size() - 1 - i]);
  return static_cast<int64_t>(number);
}

struct TranslogCheckpoint {
  int64_t offset = 0, operations = 0, generation = 0, global_checkpoint = 0;
  std::string identity = {};  // the header of that generation, up to the end of the UUID
  bool operator==(const TranslogCheckpoint&) const = default;
};

// Checkpoint.java. Version 3 (1.x) is big-endian, and version 4 little-endian.
std::optional<TranslogCheckpoint> ReadCheckpoint(const std::string& directory) {
  constexpr size_t kBodyBytes = 64;
  const FileHead file = ReadHead(directory + "/translog.ckp").value_or(FileHead());
  const std::string_view body = LuceneBody(file.bytes, "ckp");
  if (body.size() != kBodyBytes) return std::nullopt;
  const int64_t version = DecodeInteger(body.substr(0, 4), true);
  if (version != 3 && version != 4) return std::nullopt;
  const auto field = [&](size_t at, size_t size) {
    return DecodeInteger(body.substr(at, size), version == 3);
  };
  TranslogCheckpoint checkpoint{.offset = field(4, 8),
                                .operations = field(12, 4),
                                .generation = field(16, 8),
                                .global_checkpoint = field(40, 8)};
  const auto log =
      ReadHead(directory + "/translog-" + std::to_string(checkpoint.generation) + ".tlog");
  // A global checkpoint of -1 means no operation, and -2 that it is not known.
  if (!log || !log->bytes.starts_with(kTranslogPrefix) || checkpoint.offset > log->size ||
      checkpoint.offset < kTranslogHeaderBytes || checkpoint.global_checkpoint < -1) {
    return std::nullopt;
  }
  checkpoint.identity = log->bytes.substr(0, kTranslogIdentityBytes);
  return checkpoint;
}

// A generation is deleted only once the stored global checkpoint covers its operations. A shard
// that was restored or copied from another node has a new UUID.
bool ShowsNoOperation(const TranslogCheckpoint& before, const TranslogCheckpoint& now) {
  return now == before ||
         (now.identity == before.identity && now.generation > before.generation &&
          now.operations == 0 && now.global_checkpoint == before.global_checkpoint);
}

}  // namespace

bool IsTranslogUnwritten(const std::string& backup, const std::string& present) {
  const auto before = ReadCheckpoint(backup), now = ReadCheckpoint(present);
  if (!before || !now || !ShowsNoOperation(*before, *now)) return false;
  const StatusOr<Descriptor> directory = OpenFolder(present);
  if (!directory.ok()) return false;
  const auto names = NamesIn(*directory, present);
  const auto is_unwritten = [&](const std::string& name) {
    if (!name.ends_with(".tlog")) return true;
    const auto file = ReadHead(present + "/" + name), saved = ReadHead(backup + "/" + name);
    if (!file) return false;
    if (saved) return file->size == saved->size && file->bytes == saved->bytes;
    // The node may have died before it wrote the header.
    return file->size == 0 ||
           (file->size == kTranslogHeaderBytes && file->bytes.starts_with(before->identity));
  };
  // A running node may have written and trimmed a generation meanwhile.
  return names.ok() && std::ranges::all_of(*names, is_unwritten) && ReadCheckpoint(present) == now;
}

}  // namespace drover::agent
