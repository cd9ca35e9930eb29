// LinkLiveData.
#include <gmock/gmock.h>

#include <filesystem>

#include "agent/volumes/linked_tree.h"
#include "common/base/files.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

// The node does something before each step of the copy in turn.
class LiveCopyTest : public testing::Test {
 protected:
  void AtEachStep(const std::function<void(TempFolder&)>& act,
                  const std::function<void(const std::string& copy)>& check) const {
    for (int step = 0, steps = 1; step < steps && !HasFailure(); ++step) {
      TempFolder folder;
      folder.Write("live/nodes/0/_state/segments_1", "mapping 1");
      folder.Write(shard_ + "index/_0.cfs", std::string(size_t{2} << 20, 's'));
      folder.Write(shard_ + "index/segments_1", "_0.cfs");
      folder.Write(shard_ + "translog/translog-1.tlog", "a");
      folder.Write(shard_ + "translog/translog.ckp", "1");
      std::filesystem::create_directory(folder.At("copy"));
      steps = 0;
      CopyOptions options;
      options.go_on = [&] {
        if (steps++ == step) act(folder);
        return OkStatus();
      };
      const auto shared = LinkLiveData(folder.At("live"), folder.At("copy"),
                                       {{"nodes/*/indices/*/*/index/_*"}}, true, options);
      ASSERT_TRUE(shared.ok()) << shared.status();
      SCOPED_TRACE(step);
      check(folder.At("copy/nodes/0/"));
    }
  }

  std::string shard_ = "live/nodes/0/indices/a/0/";
};

TEST_F(LiveCopyTest, ACommitHasItsSegments) {
  AtEachStep(
      [this](TempFolder& folder) {
        folder.Write(shard_ + "index/_1.cfs", "merged");
        folder.Write(shard_ + "index/segments_2", "_1.cfs");
        for (const char* name : {"index/segments_1", "index/_0.cfs"})
          std::filesystem::remove(folder.At(shard_ + name));
      },
      [](const std::string& copy) {
        const std::string index = copy + "indices/a/0/index/";
        const std::string segment =
            ReadFile(index + "segments_2").value_or(ReadFile(index + "segments_1").value_or(""));
        EXPECT_TRUE(IsFile(index + segment)) << segment;
      });
}

TEST_F(LiveCopyTest, ACheckpointHasItsOperationsAndThoseHaveTheirMapping) {
  AtEachStep(
      [this](TempFolder& folder) {
        std::filesystem::remove(folder.At("live/nodes/0/_state/segments_1"));
        folder.Write("live/nodes/0/_state/segments_2", "mapping 2");
        folder.Write(shard_ + "translog/translog-1.tlog", "ab");
        folder.Write(shard_ + "translog/translog.ckp", "2");
      },
      [](const std::string& copy) {
        const std::string translog = copy + "indices/a/0/translog/";
        const size_t operations = std::stoul(ReadFile(translog + "translog.ckp").value());
        EXPECT_GE(ReadFile(translog + "translog-1.tlog").value().size(), operations);
        EXPECT_TRUE(IsFile(copy + "_state/segments_2") ||
                    (operations == 1 && IsFile(copy + "_state/segments_1")));
        EXPECT_EQ(std::filesystem::hard_link_count(translog + "translog-1.tlog"), 1U);
      });
}

}  // namespace
}  // namespace drover::agent
