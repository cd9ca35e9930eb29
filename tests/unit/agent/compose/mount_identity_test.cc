// A path that reads the same can lead to another directory.
#include "agent/compose/operations/data_directories.h"
#include "common/base/files.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class MountIdentityTest : public HostTest {
 protected:
  MountIdentityTest() {
    folder_.Write("release 1/data/node", "");
    folder_.Write("release 2/data/empty", "");
    Link("release 1");
    for (const std::string process : {"1", "self"}) {
      folder_.Write("proc/" + process + "/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n");
    }
    Mounted("8:1", "");
    engine_.containers[0].pid = 7;
    next_mounts_ =
        engine_.containers[0].mounts = {{"bind", "", folder_.At("current/data"), "/data"}};
    ComposeVerbs::Parts parts{&engine_, &compose_, &policy_, &clock_, folder_.At("state"), {}};
    parts.proc = folder_.At("proc");
    verbs_ = std::make_unique<ComposeVerbs>(parts);
    instead_ = [this](const std::string& line) -> StatusOr<CommandResult> {
      if (line.find("yaml stop") != std::string::npos) {
        engine_.containers[0].state = "exited";
        engine_.containers[0].pid = 0;
      }
      return Printed("services: {os1: {image: 'r:5000/os:2.17.1', volumes: ['" +
                     folder_.At("current/data") + ":/data']}}");
    };
  }

  void Link(const std::string& release) {
    std::filesystem::remove(folder_.At("current"));
    std::filesystem::create_symlink(release, folder_.At("current"));
  }
  void Mounted(const std::string& device, const std::string& suffix) {
    folder_.Write("proc/7/mountinfo", "2 1 " + device + " " + folder_.At("release\\0401/data") +
                                          suffix + " /data rw - ext4 /dev/sda1 rw\n");
  }
  MountsInUse InUse() {
    return MountIdentity(&engine_, folder_.At("proc")).Of(engine_.containers[0]);
  }
  v1::OperationEnd Stop() {
    v1::StartOperation order = StopOrder();
    order.mutable_verb()->mutable_stop_service()->mutable_kept()->add_paths("/data");
    return Run(order);
  }
};

TEST_F(MountIdentityTest, AMovedSymlinkIsReportedAndNothingStops) {
  v1::Query query;
  query.mutable_inspect_project()->set_project("lab");
  const auto differences = [&] {
    return verbs_->Answer(query).project().services(0).DebugString();
  };
  EXPECT_THAT(differences(), ::testing::Not(HasSubstr("DIFFERENCE_KIND_MOUNT")));
  Link("release 2");
  EXPECT_THAT(differences(), HasSubstr("release 1/data"));
  EXPECT_THAT(Stop().error().message(), HasSubstr("release 1/data"));
  EXPECT_EQ(Called("stop"), 0u);
}

TEST_F(MountIdentityTest, ARepairTakesTheDirectoryThatThePathLeadsTo) {
  Link("release 2");
  v1::Query query;
  query.mutable_inspect_project()->set_project("lab");
  v1::StartOperation order = StopOrder();
  v1::Kept& kept = *order.mutable_verb()->mutable_stop_service()->mutable_kept();
  kept.add_paths("/data");
  kept.set_data_was_replaced(true);
  EXPECT_EQ(Run(order).error().message(), "");
  EXPECT_THAT(verbs_->Answer(query).DebugString(), ::testing::Not(HasSubstr("release 1")));
}

TEST_F(MountIdentityTest, NoOlderVersionStartsOnTheData) {
  folder_.Write(
      "release 1/data/nodes/0/_state/segments_1",
      ReadFile(DROVER_SOURCE_DIR "/tests/fuzz/seeds/node_metadata/commit-2.19.1").value());
  v1::Kept kept;
  kept.add_paths("/data");
  for (const auto& [version, starts] : std::map<std::string, bool>{
           {"", true}, {"1.3.20", false}, {"2.19.0", false}, {"2.19.1", true}, {"3.0.0", true}}) {
    kept.set_version(version);
    EXPECT_EQ(CheckDataVersion(&engine_, engine_.containers[0], kept).ok(), starts) << version;
  }
}

TEST_F(MountIdentityTest, TheDirectoryOfANamedVolumeCanBeReplacedToo) {
  folder_.Write("volume/_data/empty", "");
  engine_.containers[0].mounts = {{"volume", "data", folder_.At("volume/_data"), "/data"}};
  EXPECT_EQ(InUse().mounts[0].type, "volume");
  std::filesystem::create_symlink(folder_.At("release 1"), folder_.At("proc/7/root"));
  EXPECT_EQ(InUse().mounts[0].source, folder_.At("release 1/data"));
}

TEST_F(MountIdentityTest, NeitherContainerStartsIfTheSymlinkMovesAfterTheStop) {
  ASSERT_EQ(Stop().state(), v1::OPERATION_STATE_SUCCEEDED);
  Link("release 2");
  instead_ = nullptr;
  v1::StartOperation up = UpOrder(true);
  up.mutable_verb()->mutable_up_service()->mutable_kept()->add_paths("/data");
  up.mutable_verb()->mutable_up_service()->set_or_former(true);
  EXPECT_THAT(Run(up).error().message(), HasSubstr("is another directory now"));
  EXPECT_EQ(engine_.containers[0].state, "exited");
  Link("release 1");
  EXPECT_EQ(Run(up).state(), v1::OPERATION_STATE_SUCCEEDED);
}

TEST_F(MountIdentityTest, NoContainerStartsOnADataDirectoryThatIsEmptyAfterAReboot) {
  ASSERT_EQ(Stop().state(), v1::OPERATION_STATE_SUCCEEDED);
  instead_ = nullptr;
  verbs_ = std::make_unique<ComposeVerbs>(
      ComposeVerbs::Parts{&engine_, &compose_, &policy_, &clock_, folder_.At("state"), {}});
  std::filesystem::remove(folder_.At("release 1/data/node"));
  v1::StartOperation former = UpOrder(false);
  former.mutable_verb()->mutable_start_former()->set_service("os1");
  former.mutable_verb()->mutable_start_former()->set_container_id(engine_.containers[0].id);
  for (const v1::StartOperation& order : {former, UpOrder(true)}) {
    EXPECT_THAT(Run(order).error().message(), HasSubstr("check that its disk is mounted"));
    EXPECT_EQ(engine_.containers[0].state, "exited");
  }
  folder_.Write("release 1/data/node", "");
  EXPECT_EQ(Run(former).state(), v1::OPERATION_STATE_SUCCEEDED);
}

TEST_F(MountIdentityTest, NoticesADeletedDirectoryAndAnotherDisk) {
  Mounted("8:1", "//deleted");
  EXPECT_THAT(InUse().mounts[0].source, HasSubstr("before it was replaced"));
  Mounted("8:2", "");
  EXPECT_THAT(InUse().mounts[0].source, HasSubstr("before it was replaced"));
}

TEST_F(MountIdentityTest, FollowsTheDeviceOfABindVolume) {
  engine_.containers[0].mounts = {{"volume", "v", "/docker/v", "/data"}};
  engine_.volumes["v"] = {"v", "local", {{"o", "bind"}, {"device", folder_.At("current/data")}}};
  EXPECT_EQ(InUse().mounts[0].type, "volume");
  Link("release 2");
  EXPECT_EQ(InUse().mounts[0].source, folder_.At("release 1/data"));
}

TEST_F(MountIdentityTest, AProcessThatIsNotVisibleLeavesTheMountUnverified) {
  engine_.containers[0].pid = 8;
  EXPECT_THAT(InUse().unverified, ElementsAre("/data"));
}

}  // namespace
}  // namespace drover::agent
