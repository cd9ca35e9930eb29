#include <gmock/gmock.h>

#include <filesystem>

#include "agent/compose/containers/temporary_container.h"
#include "agent/compose/trial/trial_memory.h"
#include "agent/compose/trial/trial_mounts.h"
#include "common/base/files.h"
#include "common/base/node_memory.h"
#include "tests/unit/agent/compose/fake_engine.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

constexpr uint64_t kGiB = uint64_t{1} << 30;

TEST(TemporaryContainerTest, OnlyThoseWithTheLabelAreRemovedIfAListingIgnoresTheFilter) {
  FakeEngine engine;
  engine.ignores_filters = true;
  engine.containers.emplace_back().id = "owners";
  for (const char* agent : {"ours", "theirs"}) {
    engine.containers.emplace_back().id = agent;
    engine.containers.back().labels["drover.trial"] = agent;
  }
  ASSERT_TRUE(RemoveLabelled(&engine, "drover.trial=ours").ok());
  ASSERT_EQ(engine.containers.size(), 2U);
  EXPECT_FALSE(engine.InspectContainer("ours").ok());
}

TEST(TrialMemoryTest, TakesAtMostHalfOfWhatIsAvailable) {
  const TrialMemory limited = FitTrial("-Xmx1g", 2 * kGiB, 8 * kGiB).value();
  EXPECT_EQ(limited.lower_limit, 0U);
  EXPECT_EQ(limited.java_options, "");
  const TrialMemory fits = FitTrial("-Xmx64g -Xmx1024m", 0, 8 * kGiB).value();
  EXPECT_EQ(fits.heap_bytes, kGiB);
  EXPECT_EQ(fits.lower_limit, 4 * kGiB);
  EXPECT_EQ(fits.java_options, "");
  EXPECT_EQ(FitTrial("-Xmx8G", 0, 8 * kGiB).value().java_options, "-Xmx8G -Xms512m -Xmx512m");
  EXPECT_EQ(FitTrial("-Xmx8g", 0, kGiB).status().code(), StatusCode::kResourceExhausted);
}

TEST(TrialMemoryTest, TheHeapOfTheOfficialFileFitsASmallHost) {
  EXPECT_EQ(FitTrial("-Xms512m -Xmx512m", 0, 3 * kGiB / 2).value().lower_limit, 1152U << 20);
  EXPECT_TRUE(FitTrial("-Xmx8g", 0, kLeastMemoryForNode).ok());
  EXPECT_FALSE(FitTrial("-Xmx8g", 0, kLeastMemoryForNode - 1).ok());
}

TEST(TrialMountsTest, NoWritableMountIsTheRealOne) {
  TempFolder folder;
  FakeEngine engine;
  std::vector<std::string> omitted;
  for (const char* file : {"data/nodes/0/_state/node-1.st", "data/nodes/0/node.lock",
                           "data/nodes/0/indices/a/0/index/_0.cfs", "conf/a.yml", "one.yml",
                           "snap/big", "snap/gc/small"}) {
    folder.Write(file, "x");
  }
  std::filesystem::resize_file(folder.At("snap/big"), kGiB);
  const auto mounts =
      MakeTrialMounts(&engine,
                      {{"bind", "", folder.At("data"), "/data"},
                       {"bind", "", folder.At("conf"), "/conf"},
                       {"bind", "", folder.At("one.yml"), "/one.yml"},
                       {"bind", "", folder.At("snap"), "/snap"},
                       {"bind", "", folder.At("missing"), "/missing"},
                       {"bind", "", "/dev/null", "/device", false},
                       {"bind", "", folder.At("conf"), "/read", false}},
                      {{"/data"}, "nodes/0/_state"}, folder.At("scratch"), &omitted);
  ASSERT_TRUE(mounts.ok()) << mounts.status();
  std::map<std::string, std::string> sources;
  for (const ContainerMount& mount : *mounts) sources[mount.destination] = mount.source;
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder.At("scratch"))) {
    if (entry.is_regular_file()) files.push_back(entry.path());
  }
  EXPECT_THAT(files, testing::UnorderedElementsAre(sources["/data"] + "/nodes/0/_state/node-1.st",
                                                   sources["/conf"] + "/a.yml", sources["/one.yml"],
                                                   sources["/snap"] + "/gc/small"));
  EXPECT_TRUE(std::filesystem::is_empty(sources["/data"] + "/nodes/0/indices/a/0"));
  EXPECT_THAT(sources["/snap"], testing::StartsWith(folder.At("scratch")));
  EXPECT_EQ(sources["/missing"], "");
  EXPECT_EQ(sources["/read"], folder.At("conf"));
  EXPECT_FALSE(sources.contains("/device"));
  EXPECT_THAT(omitted, testing::ElementsAre("some files of the large mount /snap", "/device"));
}

TEST(TrialMountsTest, LargePluginsAreReadOnlyAndNotEmpty) {
  TempFolder folder;
  FakeEngine engine;
  std::vector<std::string> omitted;
  folder.Write("plugins/big.jar", "x");
  std::filesystem::resize_file(folder.At("plugins/big.jar"), kGiB);
  const auto mounts = MakeTrialMounts(&engine, {{"bind", "", folder.At("plugins"), "/os/plugins"}},
                                      {}, folder.At("scratch"), &omitted);
  ASSERT_TRUE(mounts.ok()) << mounts.status();
  ASSERT_EQ(mounts->size(), 1U);
  EXPECT_EQ(mounts->front().source, folder.At("plugins"));
  EXPECT_FALSE(mounts->front().writable);
}

}  // namespace
}  // namespace drover::agent
