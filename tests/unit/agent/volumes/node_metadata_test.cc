#include "agent/volumes/node_metadata.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "common/base/files.h"
#include "tests/support/temp_folder.h"

namespace drover::agent {
namespace {

// Written by real nodes.
std::string Sample(const std::string& name) {
  return ReadFile(DROVER_SOURCE_DIR "/tests/fuzz/seeds/node_metadata/" + name).value();
}

TEST(NodeMetadataTest, ReadsEachMajorVersion) {
  for (const auto& [version, id] : std::map<std::string, int64_t>{
           {"1.3.20", 1032099}, {"2.19.1", 2190199}, {"3.8.0", 3080099}}) {
    const NameAndVersion node =
        ParseNodeCommit(Sample("commit-" + version)).value_or(NameAndVersion());
    EXPECT_EQ(node.version, id ^ 0x08000000);
    EXPECT_EQ(node.name.size(), 22U);
    EXPECT_EQ(ParseIndexState(Sample("index-" + version)), (NameAndVersion{"books", node.version}));
    EXPECT_FALSE(ParseIndexState(Sample("commit-" + version)));
    EXPECT_FALSE(ParseNodeCommit(Sample("index-" + version)));
  }
  EXPECT_EQ(ParseIndexState(Sample("index-long")).value_or(NameAndVersion()).name,
            std::string(80, 'x'));
  EXPECT_EQ(ParseIndexState(Sample("index-unicode")).value_or(NameAndVersion()).name, "bücher");
}

TEST(NodeMetadataTest, AnyTruncatedOrChangedFileIsUnknown) {
  for (const std::string& file : {Sample("commit-2.19.1"), Sample("index-2.19.1")}) {
    for (size_t at = 0; at < file.size(); ++at) {
      std::string changed = file;
      changed[at] ^= 1;
      for (const std::string& damaged : {changed, file.substr(0, at)})
        EXPECT_FALSE(ParseNodeCommit(damaged) || ParseIndexState(damaged)) << at;
    }
  }
}

TEST(NodeMetadataTest, AnOlderCommitDoesNotStandInForADamagedOne) {
  const testing::TempFolder data;
  std::filesystem::create_directories(data.File("nodes/0/_state"));
  EXPECT_FALSE(ReadNodeMetadata(data.path()).has_data);
  ASSERT_TRUE(
      WriteFileAtomically(data.File("nodes/0/_state/segments_z"), Sample("commit-1.3.20")).ok());
  EXPECT_TRUE(ReadNodeMetadata(data.path()).node);
  ASSERT_TRUE(WriteFileAtomically(data.File("nodes/0/_state/segments_10"), "").ok());
  EXPECT_TRUE(ReadNodeMetadata(data.path()).has_data);
  EXPECT_FALSE(ReadNodeMetadata(data.path()).node);
}

TEST(NodeMetadataTest, ComparesTheTermAndTheAcceptedVersionOfEachMajorVersion) {
  for (const std::string version : {"1.3.20", "2.19.1", "3.8.0"}) {
    const testing::TempFolder data, empty;
    std::filesystem::create_directories(data.File("nodes/0/_state"));
    ASSERT_TRUE(
        WriteFileAtomically(data.File("nodes/0/_state/segments_1"), Sample("commit-" + version))
            .ok());
    for (const std::string key : {"current_term", "last_accepted_version"}) {
      EXPECT_FALSE(HasCommitChanged(data.path(), data.path(), key));
      EXPECT_TRUE(HasCommitChanged(empty.path(), data.path(), key));
      EXPECT_EQ(HasCommitChanged(data.path(), empty.path(), key), key == "current_term");
    }
  }
}

}  // namespace
}  // namespace drover::agent
