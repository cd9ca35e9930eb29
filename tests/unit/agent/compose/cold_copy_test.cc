#include <filesystem>
#include <fstream>

#include "tests/unit/agent/compose/host_fixture.h"
#include "tests/unit/agent/volumes/folder_sum.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

// The container of os1, stopped, has its data in the folder `volume`.
class CopyVolume : public HostTest {
 protected:
  CopyVolume() {
    folder_.Write("volume/nodes/0/segment", std::string(3'000'000, 's'));
    folder_.Write("volume/nodes/0/empty", "");
    fs::create_directories(folder_.At("volume/snapshots"));
    fs::create_symlink("nodes/0", folder_.At("volume/latest"));
    engine_.containers[0].state = "exited";
    engine_.containers[0].mounts = {{"bind", "", folder_.path(), "/srv"},
                                    {"volume", "lab_data", folder_.At("volume"), "/data"}};
  }
  std::string Place() const { return folder_.At("state/copies/lab/os1/drover-1"); }
};

TEST_F(CopyVolume, IsEqualAndSaysItsSum) {
  const v1::OperationEnd end = Run(CopyOrder());
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.copy_volume().copy(), Place());
  EXPECT_EQ(end.copy_volume().source(), folder_.At("volume"));
  EXPECT_EQ(end.copy_volume().bytes(), 3'000'000u);
  EXPECT_EQ(end.copy_volume().files(), 2u);
  EXPECT_EQ(FolderSum(Place() + "/data"), end.copy_volume().sha256());
  EXPECT_TRUE(fs::is_symlink(Place() + "/data/latest"));
  EXPECT_TRUE(fs::is_directory(Place() + "/data/snapshots"));
}

TEST_F(CopyVolume, AFolderInsideTheVolumeIsCopiedAlone) {
  v1::StartOperation order = CopyOrder();
  order.mutable_verb()->mutable_copy_volume()->set_path("/data/nodes");
  const v1::OperationEnd end = Run(order);
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_TRUE(fs::exists(Place() + "/data/0/segment"));
}

// The volume may have been opened by a newer version since.
TEST_F(CopyVolume, AWholeCopyIsNeverMadeAnew) {
  const v1::OperationEnd first = Run(CopyOrder());
  folder_.Write("volume/nodes/0/segment", "written by a newer version");
  const v1::OperationEnd second = Run(CopyOrder());
  EXPECT_EQ(second.copy_volume().sha256(), first.copy_volume().sha256());
  EXPECT_EQ(fs::file_size(Place() + "/data/nodes/0/segment"), 3'000'000u);
}

TEST_F(CopyVolume, IsRefusedWhileTheContainerRuns) {
  engine_.containers[0].state = "running";
  const v1::OperationEnd end = Run(CopyOrder());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_THAT(end.error().message(), HasSubstr("can be backed up only while it is stopped"));
  EXPECT_FALSE(fs::exists(Place()));
}

class StartAfterBackup : public CopyVolume {
 protected:
  StartAfterBackup() {
    engine_.images["r:5000/os:2.19.1"] = {"sha256:new", {}, {}, Time{}};
    EXPECT_EQ(Run(CopyOrder()).error().message(), "");
    folder_.Write("srv/lab/compose.yaml", "services:\n  os1:\n    image: r:5000/os:2.19.1\n");
  }
  v1::StartOperation UpAfter(const std::string& backup) {
    v1::StartOperation order = UpOrder(false);
    order.mutable_verb()->mutable_up_service()->set_backup(backup);
    order.mutable_verb()->mutable_up_service()->mutable_kept()->set_image_id("sha256:new");
    return order;
  }
  std::string ErrorOfUp() { return Run(UpAfter("drover-1")).error().message(); }
};

TEST_F(StartAfterBackup, SucceedsAndCanBeRepeated) {
  EXPECT_EQ(ErrorOfUp(), "");
  instead_of_up_ = [] { return CommandResult(); };
  EXPECT_EQ(ErrorOfUp(), "");
}

TEST_F(StartAfterBackup, LeavesAnOldContainerRunning) {
  engine_.containers[0].state = "running";
  EXPECT_THAT(ErrorOfUp(), HasSubstr("after its backup"));
  EXPECT_EQ(Called("up"), 0U);
}

TEST_F(StartAfterBackup, FailsIfTheOldContainerRanAndStopped) {
  engine_.containers[0].started_at = clock_.now;
  EXPECT_THAT(ErrorOfUp(), HasSubstr("after its backup"));
}

TEST_F(StartAfterBackup, FailsIfTheOldContainerStartsWhileComposeRuns) {
  instead_of_up_ = [this] {
    engine_.containers[0].started_at = clock_.now;
    ContainerDetail next = engine_.containers[0];
    next.id = "c2";
    next.image_id = "sha256:new";
    return Printed("", engine_.Replace("c1", next, "running").ok() ? 0 : 1);
  };
  EXPECT_THAT(ErrorOfUp(), HasSubstr("after its backup"));
  ASSERT_EQ(engine_.containers.size(), 1U);
  EXPECT_EQ(engine_.containers[0].id, "c1");
}

TEST_F(StartAfterBackup, RefusesAPathAsTheName) {
  EXPECT_EQ(Refused(UpAfter("../other")), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
}

TEST_F(CopyVolume, WhatLiesInNoVolumeIsNamed) {
  v1::StartOperation order = CopyOrder();
  order.mutable_verb()->mutable_copy_volume()->set_path("/database");
  const v1::OperationEnd end = Run(order);
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(end.error().message(), HasSubstr("no volume at /database"));
}

// The Engine mounts such a volume only while a container runs on it: until then its own folder is
// there, and empty.
TEST_F(CopyVolume, OfABindVolumeTheFolderBehindItIsCopied) {
  folder_.Write("engine/lab_data/_data/.keep", "");
  engine_.containers[0].mounts[1].source = folder_.At("engine/lab_data/_data");
  for (const char* options : {"bind", "rw,rbind,noatime"}) {
    engine_.volumes["lab_data"] = {
        "lab_data", "local", {{"type", "none"}, {"o", options}, {"device", folder_.At("volume/")}}};
    const v1::OperationEnd end = Run(CopyOrder());
    ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
    EXPECT_EQ(end.copy_volume().source(), folder_.At("volume"));
    EXPECT_EQ(end.copy_volume().files(), 2u);
    fs::remove_all(Place());
  }
}

TEST_F(CopyVolume, AVolumeWithASizeIsItsOwnFolder) {
  engine_.volumes["lab_data"] = {"lab_data", "local", {{"size", "10G"}}};
  EXPECT_EQ(Run(CopyOrder()).copy_volume().source(), folder_.At("volume"));
}

TEST_F(CopyVolume, WhatDockerAloneReachesIsRefused) {
  const std::string nfs = "addr=10.0.0.1,rw", bindings = "rw,bindings";
  const std::vector<std::pair<VolumeDetail, std::string>> volumes = {
      {{"lab_data", "local", {{"type", "nfs"}, {"o", nfs}, {"device", ":/export"}}},
       "is mounted from :/export (type nfs)"},
      {{"lab_data", "local", {{"type", "ext4"}, {"device", "/dev/sdb1"}}},
       "is mounted from /dev/sdb1 (type ext4)"},
      {{"lab_data", "local", {{"type", "none"}, {"o", bindings}, {"device", folder_.At("volume")}}},
       "is mounted from " + folder_.At("volume")},
      {{"lab_data", "local", {{"type", "none"}, {"o", "bind"}, {"device", "volume"}}},
       "is mounted from volume"},
      {{"lab_data", "rexray/ebs", {}}, "is managed by the volume driver rexray/ebs"}};
  for (const auto& [volume, words] : volumes) {
    engine_.volumes["lab_data"] = volume;
    const v1::OperationEnd end = Run(CopyOrder());
    EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT) << words;
    EXPECT_THAT(end.error().message(), HasSubstr("The volume lab_data " + words));
    EXPECT_FALSE(fs::exists(Place()));
  }
}

// A plugin says no place while nothing runs on its volume; the mount around it is not meant.
TEST_F(CopyVolume, AVolumeWithoutAPlaceIsNotTakenForTheMountAroundIt) {
  folder_.Write("around/data/file", "not the node's");
  engine_.containers[0].mounts = {{"bind", "", folder_.At("around"), "/srv"},
                                  {"volume", "lab_data", "", "/srv/data"}};
  engine_.volumes["lab_data"] = {"lab_data", "rexray/ebs", {}};
  v1::StartOperation order = CopyOrder();
  order.mutable_verb()->mutable_copy_volume()->set_path("/srv/data");
  EXPECT_THAT(Run(order).error().message(), HasSubstr("rexray/ebs"));
  engine_.containers[0].mounts[1] = {"tmpfs", "", "", "/srv/data"};
  EXPECT_THAT(Run(order).error().message(), HasSubstr("no volume at /srv/data"));
  EXPECT_FALSE(fs::exists(Place()));
}

// Beside it lies what other members have in the same volume.
TEST_F(CopyVolume, APartOfAVolumeIsRefused) {
  engine_.containers[0].mounts[1].subpath = "os1";
  const v1::OperationEnd end = Run(CopyOrder());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(end.error().message(), HasSubstr("only the subdirectory os1 of the volume lab_data"));
  EXPECT_FALSE(fs::exists(Place()));
}

TEST_F(CopyVolume, AVolumeWithoutAnyFileIsRefused) {
  fs::remove_all(folder_.At("volume"));
  fs::create_directories(folder_.At("volume/nodes"));
  const v1::OperationEnd end = Run(CopyOrder());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(end.error().message(), HasSubstr("is empty and was not backed up"));
  EXPECT_FALSE(fs::exists(Place()));
}

TEST_F(CopyVolume, AFailedCopyLeavesNothing) {
  stop_.canceled = true;
  const v1::OperationEnd end = Run(CopyOrder());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_FALSE(fs::exists(Place()));
}

TEST_F(CopyVolume, ItsNameIsOnlyAName) {
  for (const char* name : {"", "..", ".hidden", "-r", "a/b", "a b"}) {
    v1::StartOperation order = CopyOrder();
    order.mutable_verb()->mutable_copy_volume()->set_name(name);
    EXPECT_EQ(Refused(order), v1::OPERATION_ERROR_CODE_POLICY_DENIED) << name;
  }
}

TEST_F(CopyVolume, CutOffItIsRemovedAndMayBeOrderedAgain) {
  fs::create_directories(Place() + "/data/nodes");
  EXPECT_EQ(verbs_->Examine(CopyOrder(), clock_.now).state(), v1::OPERATION_STATE_INTERRUPTED);
  EXPECT_FALSE(fs::exists(Place()));
  ASSERT_EQ(Run(CopyOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  const v1::OperationEnd whole = verbs_->Examine(CopyOrder(), clock_.now);
  EXPECT_EQ(whole.state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(whole.copy_volume().files(), 2u);
}

}  // namespace
}  // namespace drover::agent
