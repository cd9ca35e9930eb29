#include <filesystem>

#include "tests/unit/agent/compose/host_fixture.h"
#include "tests/unit/agent/volumes/folder_sum.h"

namespace drover::agent {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

// The container of os1, stopped, has its data in the folder `volume`; there is a cold copy of it
// from before it was written to again.
class VolumeVerbs : public HostTest {
 protected:
  VolumeVerbs() {
    folder_.Write("volume/nodes/0/segment", "old");
    engine_.containers[0].state = "exited";
    engine_.containers[0].mounts = {{"volume", "lab_data", folder_.At("volume"), "/data"}};
    EXPECT_EQ(Run(CopyOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
    folder_.Write("volume/nodes/0/segment", "newer");
  }
  v1::StartOperation SetAsideOrder() {
    v1::StartOperation order = Order("r/m/aside/1");
    order.mutable_verb()->mutable_set_aside_volume()->set_service("os1");
    order.mutable_verb()->mutable_set_aside_volume()->set_path("/data");
    order.mutable_verb()->mutable_set_aside_volume()->set_name("rollback-2");
    return order;
  }
  v1::StartOperation RestoreVolumeOrder() {
    v1::StartOperation order = Order("r/m/restore/1");
    order.mutable_verb()->mutable_restore_volume()->set_service("os1");
    order.mutable_verb()->mutable_restore_volume()->set_path("/data");
    order.mutable_verb()->mutable_restore_volume()->set_name("drover-1");
    order.mutable_verb()->mutable_restore_volume()->set_aside("rollback-2");
    return order;
  }
  v1::OperationEnd BackUp(const std::string& name, v1::CopyPurpose purpose) {
    v1::StartOperation order = CopyOrder();
    order.mutable_verb()->mutable_copy_volume()->set_name(name);
    order.mutable_verb()->mutable_copy_volume()->set_purpose(purpose);
    return Run(order);
  }
  v1::OperationState Release(const std::string& name) {
    v1::StartOperation order = Order("r/m/release/1");
    order.mutable_verb()->mutable_release_backup()->set_service("os1");
    order.mutable_verb()->mutable_release_backup()->set_name(name);
    return Run(order).state();
  }
  v1::Service Preview(const std::string& backup) {
    v1::Query query;
    v1::InspectProject& inspect = *query.mutable_inspect_project();
    inspect.set_project("lab");
    *inspect.add_planned_backups() = CopyOrder().verb().copy_volume();
    *inspect.add_planned_restores() = RestoreVolumeOrder().verb().restore_volume();
    inspect.mutable_planned_restores(0)->set_name(backup);
    const v1::Project project = verbs_->Answer(query).project();
    for (const v1::Service& service : project.services()) {
      if (service.name() == "os1" && service.has_restore_obstacle()) return service;
    }
    ADD_FAILURE() << project.DebugString();
    return {};
  }
  std::string Aside() const { return folder_.At("volume/.drover-kept/rollback-2"); }
};

TEST_F(VolumeVerbs, SetAsideSaysWhereItIs) {
  EXPECT_EQ(verbs_->Examine(SetAsideOrder(), clock_.now).state(), v1::OPERATION_STATE_INTERRUPTED);
  const v1::OperationEnd end = Run(SetAsideOrder());
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.set_aside_volume().aside(), Aside());
  EXPECT_EQ(end.set_aside_volume().bytes(), 5u);
  EXPECT_EQ(folder_.Read("volume/.drover-kept/rollback-2/nodes/0/segment"), "newer");
  const v1::OperationEnd examined = verbs_->Examine(SetAsideOrder(), clock_.now);
  EXPECT_EQ(examined.state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(examined.set_aside_volume().aside(), Aside());
}

TEST_F(VolumeVerbs, RestorePutsTheCopyBack) {
  EXPECT_EQ(verbs_->Examine(RestoreVolumeOrder(), clock_.now).state(),
            v1::OPERATION_STATE_INTERRUPTED);
  const v1::OperationEnd end = Run(RestoreVolumeOrder());
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.restore_volume().aside(), Aside());
  EXPECT_EQ(end.restore_volume().copy(), folder_.At("state/copies/lab/os1/drover-1"));
  EXPECT_EQ(end.restore_volume().bytes(), 5u);
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "old");
  EXPECT_EQ(folder_.Read("volume/.drover-kept/rollback-2/nodes/0/segment"), "newer");
  const v1::OperationEnd examined = verbs_->Examine(RestoreVolumeOrder(), clock_.now);
  EXPECT_EQ(examined.state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_EQ(examined.restore_volume().copy(), end.restore_volume().copy());
}

// An upgrade after a rollback copies what the node has now, not what was set aside.
TEST_F(VolumeVerbs, ACopyLeavesOutWhatWasSetAside) {
  ASSERT_EQ(Run(RestoreVolumeOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  v1::StartOperation order = CopyOrder();
  order.mutable_verb()->mutable_copy_volume()->set_name("drover-3");
  const v1::OperationEnd end = Run(order);
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.copy_volume().bytes(), 3u);
  EXPECT_EQ(FolderSum(end.copy_volume().copy() + "/data"), end.copy_volume().sha256());
}

TEST_F(VolumeVerbs, OnlyTemporaryBackupsAreReplacedAndReleased) {
  const std::string copies = folder_.At("state/copies/lab/os1/");
  EXPECT_EQ(Preview("drover-1").return_backup(), "");
  ASSERT_EQ(BackUp("first", v1::COPY_PURPOSE_RETURN).error().message(), "");
  EXPECT_EQ(Preview("drover-1").return_backup(), "first");
  EXPECT_TRUE(fs::exists(copies + "first/data/nodes/0/segment"));
  v1::StartOperation restore = RestoreVolumeOrder();
  restore.mutable_verb()->mutable_restore_volume()->set_name("first");
  EXPECT_THAT(Run(restore).error().message(), HasSubstr("only for the return"));

  ASSERT_EQ(BackUp("second", v1::COPY_PURPOSE_CONTAINER).error().message(), "");
  EXPECT_FALSE(fs::exists(copies + "first"));
  EXPECT_FALSE(fs::exists(copies + "second/data"));
  EXPECT_TRUE(fs::exists(copies + "second/container.json"));
  for (const char* name : {"first", "second"})
    EXPECT_EQ(Release(name), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_FALSE(fs::exists(copies + "second"));
  EXPECT_EQ(Release("drover-1"), v1::OPERATION_STATE_FAILED);
  EXPECT_TRUE(fs::exists(copies + "drover-1/data"));
}

TEST_F(VolumeVerbs, AFailureSaysWhetherAnythingHasMoved) {
  fs::remove(folder_.At("state/copies/lab/os1/drover-1/data/nodes/0/segment"));
  EXPECT_THAT(Preview("drover-1").restore_obstacle(), HasSubstr("has changed"));
  EXPECT_TRUE(Run(RestoreVolumeOrder()).error().nothing_moved());
  ASSERT_EQ(Run(SetAsideOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  const v1::OperationEnd end = Run(RestoreVolumeOrder());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_FALSE(end.error().nothing_moved());
}

TEST_F(VolumeVerbs, RetainedDataIsFoundThroughThePresentMount) {
  ASSERT_EQ(Run(RestoreVolumeOrder()).state(), v1::OPERATION_STATE_SUCCEEDED);
  fs::rename(folder_.At("volume"), folder_.At("renamed"));
  engine_.containers[0].mounts[0].source = folder_.At("renamed");
  EXPECT_EQ(Preview("rollback-2").restore_obstacle(), "");
  EXPECT_EQ(Preview("rollback-2").backup().copied_bytes(), 3U);
  fs::remove(folder_.At("renamed/.drover-kept/rollback-2/nodes/0/segment"));
  EXPECT_THAT(Preview("rollback-2").restore_obstacle(), HasSubstr("files are missing"));
}

TEST_F(VolumeVerbs, ARunningContainerIsLeftAlone) {
  engine_.containers[0].state = "running";
  for (const v1::StartOperation& order : {SetAsideOrder(), RestoreVolumeOrder()}) {
    const v1::OperationEnd end = Run(order);
    EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
    EXPECT_THAT(end.error().message(), HasSubstr("only while it is stopped"));
    EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
  }
}

TEST_F(VolumeVerbs, AServiceWithoutAContainerIsNamed) {
  engine_.containers.clear();
  EXPECT_THAT(Run(SetAsideOrder()).error().message(), HasSubstr("os1"));
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
}

TEST_F(VolumeVerbs, WhatTheContainerMayOnlyReadIsNotMoved) {
  engine_.containers[0].mounts[0].writable = false;
  const v1::OperationEnd end = Run(SetAsideOrder());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(end.error().message(), HasSubstr(folder_.At("volume") + " read-only"));
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
}

// Stopped when the verb looks first, and running ever after that.
TEST_F(VolumeVerbs, AContainerThatIsStartedMeanwhileIsLeftAlone) {
  for (const v1::StartOperation& order : {SetAsideOrder(), RestoreVolumeOrder()}) {
    engine_.containers[0].state = "exited";
    engine_.inspected = [this] { engine_.containers[0].state = "running"; };
    const v1::OperationEnd end = verbs_->Run(
        order, [](const v1::OperationProgress&) {}, stop_);
    engine_.inspected = nullptr;
    EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
    EXPECT_THAT(end.error().message(), HasSubstr("The container lab-os1-1 is running"));
    EXPECT_THAT(end.error().message(), HasSubstr("stop the container"));
    EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
    EXPECT_TRUE(fs::is_empty(folder_.At("volume/.drover-kept")));
  }
}

TEST_F(VolumeVerbs, AContainerThatHasAnotherVolumeMeanwhileIsLeftAlone) {
  folder_.Write("other/nodes/0/segment", "another's");
  engine_.inspected = [this] { engine_.containers[0].mounts[0].source = folder_.At("other"); };
  const v1::OperationEnd end = Run(SetAsideOrder());
  engine_.inspected = nullptr;
  EXPECT_THAT(end.error().message(), HasSubstr("now mounts /data from " + folder_.At("other")));
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
}

TEST_F(VolumeVerbs, OfABindVolumeTheFolderBehindItIsSetAside) {
  fs::create_directories(folder_.At("engine/_data"));
  engine_.containers[0].mounts[0].source = folder_.At("engine/_data");
  engine_.volumes["lab_data"] = {
      "lab_data", "local", {{"type", "none"}, {"o", "bind"}, {"device", folder_.At("volume")}}};
  const v1::OperationEnd end = Run(SetAsideOrder());
  ASSERT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.set_aside_volume().aside(), Aside());
}

TEST_F(VolumeVerbs, PartsOfVolumesAndWhatDockerAloneReachesAreLeftAlone) {
  engine_.containers[0].mounts[0].subpath = "os1";
  for (const v1::StartOperation& order : {SetAsideOrder(), RestoreVolumeOrder()}) {
    EXPECT_EQ(Run(order).error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  }
  engine_.containers[0].mounts[0].subpath = "";
  engine_.volumes["lab_data"] = {"lab_data", "local", {{"type", "nfs"}, {"device", ":/x"}}};
  for (const v1::StartOperation& order : {SetAsideOrder(), RestoreVolumeOrder()}) {
    EXPECT_EQ(Run(order).error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  }
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
  EXPECT_FALSE(fs::exists(folder_.At("volume/.drover-kept")));
}

// What passes must not cost the one way back.
TEST_F(VolumeVerbs, ARestoreRemovesNoCopyThatItCannotRead) {
  const std::string about = folder_.At("state/copies/lab/os1/drover-1/copy.json");
  fs::remove(about);
  fs::create_directories(about);
  const v1::OperationEnd end = Run(RestoreVolumeOrder());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INTERNAL);
  EXPECT_THAT(end.error().message(), HasSubstr(about));
  EXPECT_EQ(folder_.Read("state/copies/lab/os1/drover-1/data/nodes/0/segment"), "old");
  EXPECT_EQ(folder_.Read("volume/nodes/0/segment"), "newer");
}

TEST_F(VolumeVerbs, NoPathLeadsOutOfTheVolume) {
  fs::create_directories(folder_.At("elsewhere"));
  fs::create_directory_symlink(folder_.At("elsewhere"), folder_.At("volume/out"));
  v1::StartOperation order = SetAsideOrder();
  order.mutable_verb()->mutable_set_aside_volume()->set_path("/data/out");
  EXPECT_THAT(Run(order).error().message(), HasSubstr("points outside the volume"));
  for (const char* path : {"", "data", "/data/../../etc", "/data/.", "/data/", "/data//x"}) {
    order.mutable_verb()->mutable_set_aside_volume()->set_path(path);
    EXPECT_EQ(Refused(order), v1::OPERATION_ERROR_CODE_POLICY_DENIED) << path;
  }
}

TEST_F(VolumeVerbs, NamesAreOnlyNames) {
  v1::StartOperation aside = SetAsideOrder();
  aside.mutable_verb()->mutable_set_aside_volume()->set_name("../nodes");
  EXPECT_EQ(Refused(aside), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
  v1::StartOperation restore = RestoreVolumeOrder();
  restore.mutable_verb()->mutable_restore_volume()->set_name("..");
  EXPECT_EQ(Refused(restore), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
  restore = RestoreVolumeOrder();
  restore.mutable_verb()->mutable_restore_volume()->set_aside("a/b");
  EXPECT_EQ(Refused(restore), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
}

TEST_F(VolumeVerbs, ThePolicyAllowsEachByItsOwnName) {
  folder_.Write("policy.yaml",
                "project_roots: [" + folder_.path() + "/srv]\nimages: []\nverbs: [CopyVolume]\n");
  EXPECT_EQ(Refused(SetAsideOrder()), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
  EXPECT_THAT(said_, HasSubstr("does not allow SetAsideVolume"));
  EXPECT_EQ(Refused(RestoreVolumeOrder()), v1::OPERATION_ERROR_CODE_POLICY_DENIED);
  EXPECT_THAT(said_, HasSubstr("does not allow RestoreVolume"));
}

}  // namespace
}  // namespace drover::agent
