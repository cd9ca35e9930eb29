#include "controller/rollout/writes/changed_objects.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;

class ChangedObjectsTest : public ::testing::Test {
 protected:
  ChangedObjectsTest() {
    contents_.marks.is_read = true;
    contents_.objects["user"] = {{{"admin", 1}, {"leaver", 1}, {"idle", 1}}};
    contents_.objects["ISM policy"] = {{{"keep", 1}}};
    contents_.objects["rollup job"].emplace();
    undo_.expected = TakeInventory({}, world_);
    undo_.expected.marks = contents_.marks;
  }

  void WriteTo(const std::string& index) {
    contents_.marks.indexes[index].is_system = true;
    contents_.marks.indexes[index].shards.emplace_back().operations = 1;
  }

  World world_;
  ClusterContents& contents_ = world_.contents;
  Undo undo_;
};

TEST_F(ChangedObjectsTest, CountsThoseThatWereAddedChangedOrDeleted) {
  contents_.objects["user"] = {{{"admin", 2}, {"app", 1}, {"idle", 1}}};
  contents_.objects["ISM policy"] = {{{"keep", 2}}};
  WriteTo(".opendistro_security");
  const ChangedObjects changes = FindObjectChanges(undo_, world_);
  EXPECT_THAT(changes.kept, ElementsAre("3 users", "1 policy"));
  EXPECT_THAT(changes.lost, IsEmpty());
}

TEST_F(ChangedObjectsTest, AUserIsNewOnlyIfTheBackupIsKnownToLackIt) {
  contents_.objects["user"] = {{{"admin", 2}, {"app", 1}}};
  const Inventory now = TakeInventory({}, world_);
  EXPECT_TRUE(IsNewUser("app", undo_.expected, now));
  EXPECT_FALSE(IsNewUser("admin", undo_.expected, now));
  contents_.objects["user"].reset();
  EXPECT_FALSE(IsNewUser("app", TakeInventory({}, world_), now));
}

TEST_F(ChangedObjectsTest, NamesThoseThatDroversUserMayNotList) {
  contents_.objects["user"].reset();
  WriteTo(".opendistro_security");
  EXPECT_THAT(FindObjectChanges(undo_, world_).kept, ElementsAre("users and roles"));
}

TEST_F(ChangedObjectsTest, WhatIsNotCopiedIsALossButHousekeepingIsNone) {
  contents_.objects["rollup job"] = {{{"hourly", 1}}};
  WriteTo(".opensearch-notifications-config");
  WriteTo(".opendistro-job-scheduler-lock");
  EXPECT_THAT(FindObjectChanges(undo_, world_).lost,
              ElementsAre(Field(&Loss::object, "1 rollup job"),
                          Field(&Loss::object, "notification channels")));
}

}  // namespace
}  // namespace drover::rollout
