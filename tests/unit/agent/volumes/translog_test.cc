#include <gtest/gtest.h>
#include <zlib.h>

#include <algorithm>
#include <filesystem>

#include "agent/volumes/cold_copy.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

const std::string kSaved = "copy/data/shard/", kLive = "volume/shard/";

std::string Encoded(int64_t number, int size, bool big_endian = true) {
  std::string bytes;
  for (int i = 0; i < size; ++i) bytes += static_cast<char>(number >> (8 * i));
  if (big_endian) std::ranges::reverse(bytes);
  return bytes;
}

std::string Header(char uuid = 'u') {
  return "\x3F\xD7\x6C\x17\x08translog" + Encoded(3, 4) + Encoded(22, 4) + std::string(22, uuid) +
         Encoded(1, 8) + "csum";
}

std::string Checkpoint(int generation, int global, int version = 4, int operations = 0) {
  const bool big = version == 3;
  std::string bytes = "\x3F\xD7\x6C\x17\003ckp" + Encoded(version, 4) + Encoded(55, 8, big) +
                      Encoded(operations, 4, big);
  for (const int field : {generation, -1, -1, global, generation, -2})
    bytes += Encoded(field, 8, big);
  bytes += "\xC0\x28\x93\xE8" + Encoded(0, 4);
  const std::vector<Bytef> data(bytes.begin(), bytes.end());
  return bytes + Encoded(static_cast<int64_t>(crc32_z(0, data.data(), data.size())), 8);
}

// A shard with 100 operations, which was opened once after its backup.
class TranslogTest : public testing::Test {
 protected:
  TranslogTest() {
    folder_.Write(kSaved + "translog.ckp", Checkpoint(2, 99));
    folder_.Write(kSaved + "translog-2.tlog", Header());
    folder_.Write(kLive + "translog.ckp", Checkpoint(3, 99));
    folder_.Write(kLive + "translog-2.tlog", Header());
    folder_.Write(kLive + "translog-3.tlog", Header());
  }

  bool IsWritten() {
    const ColdCopies::Copy copy{folder_.At("volume"), folder_.At("copy"), {}};
    return !ColdCopies::FindWritten(copy, copy.source, {"*/*.tlog"}).value().empty();
  }

  TempFolder folder_;
};

TEST_F(TranslogTest, OpeningAShardIsNoWrite) {
  EXPECT_FALSE(IsWritten());
  folder_.Write(kSaved + "translog.ckp", Checkpoint(2, 99, 3));
  std::filesystem::remove(folder_.At(kLive + "translog-2.tlog"));
  folder_.Write(kLive + "translog-4.tlog", "");
  EXPECT_FALSE(IsWritten());
}

TEST_F(TranslogTest, AnyOtherDifferenceCounts) {
  std::string damaged = Checkpoint(3, 99);
  damaged[35] = 'x';
  const std::vector<std::pair<std::string, std::string>> changes = {
      {kLive + "translog-3.tlog", Header() + "operation"},
      {kLive + "translog-2.tlog", Header() + "operation"},
      {kLive + "translog-3.tlog", Header('v')},
      {kLive + "translog.ckp", Checkpoint(3, 100)},  // flushed and trimmed
      {kLive + "translog.ckp", Checkpoint(3, -2)},
      {kLive + "translog.ckp", Checkpoint(3, 99, 5)},
      {kLive + "translog.ckp", Checkpoint(3, 99, 4, 1)},
      {kLive + "translog.ckp", Checkpoint(4, 99)},
      {kLive + "translog.ckp", damaged},
      {kSaved + "translog.ckp", ""}};
  for (size_t i = 0; i < changes.size(); ++i) {
    const auto& [path, bytes] = changes[i];
    const std::string before = folder_.Read(path);
    folder_.Write(path, bytes);
    EXPECT_TRUE(IsWritten()) << i;
    folder_.Write(path, before);
    EXPECT_FALSE(IsWritten()) << i;
  }
}

TEST_F(TranslogTest, ANewShardCounts) {
  std::filesystem::copy(folder_.At(kLive), folder_.At("volume/new"));
  EXPECT_TRUE(IsWritten());
}

TEST_F(TranslogTest, AShardThatIsGoneCounts) {
  std::filesystem::remove_all(folder_.At(kLive));
  EXPECT_TRUE(IsWritten());
}

}  // namespace
}  // namespace drover::agent
