#include "agent/compose/containers/path_faults.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>

#include "tests/unit/agent/compose/fake_engine.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The files belong to whoever runs the test, and the container has another user.
class PathFaultsTest : public ::testing::Test {
 protected:
  PathFaultsTest() {
    for (const char* file : {"indexer.yml", "certs/ca.pem", "data/nodes/0/x"})
      host_.Write(file, "x");
    for (const char* path :
         {"indexer.yml", "certs/ca.pem", "certs", "data", "data/nodes", "data/nodes/0"})
      Chmod(path, 0755);
    container_.user = std::to_string(::getuid() + 1) + ":" + std::to_string(::getgid() + 1);
    container_.mounts = {{"bind", "", host_.At("indexer.yml"), "/config/opensearch.yml"},
                         {"bind", "", host_.At("certs"), "/config/certs", false},
                         {"bind", "", host_.At("data"), "/data"}};
    container_.own_directories = {"/data"};
  }

  void Chmod(const std::string& path, int mode) const {
    std::filesystem::permissions(host_.At(path), static_cast<std::filesystem::perms>(mode));
  }

  // "KIND HOST-PATH"
  [[nodiscard]] std::vector<std::string> Describe(const PathFaults& faults) const {
    std::vector<std::string> lines;
    for (const v1::PathFault& fault : faults) {
      lines.push_back(v1::PathFaultKind_Name(fault.kind()).substr(sizeof("PATH_FAULT_KIND")) + " " +
                      fault.host_path().substr(host_.path().size() + 1));
    }
    return lines;
  }

  std::vector<std::string> Explain(const std::string& errors) {
    PathFaults faults;
    AddPathFaults(&engine_, container_, errors, &faults);
    return Describe(faults);
  }

  TempFolder host_;
  FakeEngine engine_;
  MountedPaths container_;
};

TEST_F(PathFaultsTest, ADeniedFileOrDirectoryIsFoundThroughItsMount) {
  const std::string denied = "AccessDeniedException: /config/opensearch.yml";
  EXPECT_THAT(Explain(denied), IsEmpty());
  Chmod("indexer.yml", 0600);
  EXPECT_THAT(Explain(denied), ElementsAre("UNREADABLE indexer.yml"));
  EXPECT_THAT(Explain("unknown setting in /config/opensearch.yml"), IsEmpty());
  Chmod("certs", 0700);
  EXPECT_THAT(Explain("AccessDeniedException[/config/certs/ca.pem]"),
              ElementsAre("UNREADABLE certs"));
  EXPECT_THAT(Explain("AccessDeniedException: /etc/passwd"), IsEmpty());
}

TEST_F(PathFaultsTest, AnUnwritablePartOfTheDataStandsForAllOfIt) {
  const std::string lock = "NoSuchFileException: /data/nodes/0/node.lock";
  EXPECT_THAT(Explain(lock), ElementsAre("UNWRITABLE data/nodes/0"));
  PathFaults faults;
  AddPathFaults(&engine_, container_, lock, &faults);
  EXPECT_EQ(faults.at(0).path(), "/data");
  Chmod("data/nodes/0", 0777);
  EXPECT_THAT(Explain(lock), IsEmpty());
  container_.mounts.back().writable = false;
  EXPECT_THAT(Explain(lock), ElementsAre("READ_ONLY_MOUNT data/nodes/0"));
}

TEST_F(PathFaultsTest, MissingFilesAreToldFromTheDirectoriesThatDockerMakes) {
  EXPECT_THAT(Explain("Unable to read the file /config/certs/key.pem."),
              ElementsAre("MISSING certs/key.pem"));
  std::filesystem::remove(host_.At("indexer.yml"));
  EXPECT_THAT(Explain("ca.pem - is a directory"), ElementsAre("MISSING indexer.yml"));
  std::filesystem::create_directory(host_.At("indexer.yml"));
  EXPECT_THAT(Explain("ca.pem - is a directory"), ElementsAre("EMPTY_DIRECTORY indexer.yml"));
  EXPECT_THAT(Explain("OutOfMemoryError"), IsEmpty());
}

TEST_F(PathFaultsTest, ARunningContainerMayStillHaveALostFile) {
  ContainerDetail running;
  running.pid = 7;
  running.mounts = container_.mounts;
  host_.Write("proc/7/root/config/opensearch.yml", "x");
  std::filesystem::remove(host_.At("indexer.yml"));
  PathFaults faults;
  AddLostMounts(host_.At("proc"), running, {}, &faults);
  EXPECT_THAT(faults, IsEmpty()) << "the next container does not mount it";
  AddLostMounts(host_.At("proc"), running, running.mounts, &faults);
  ASSERT_THAT(Describe(faults), ElementsAre("MISSING indexer.yml"));
  EXPECT_TRUE(faults[0].is_in_container());
}

}  // namespace
}  // namespace drover::agent
