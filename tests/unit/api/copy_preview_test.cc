// What a rollback's plan says of the copy, while clients create and delete indexes.
#include "tests/unit/api/fake_rollback.h"

namespace drover::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class CopyPreviewTest : public ::testing::Test {
 protected:
  CopyPreviewTest() {
    plan.undo.emplace().expected.marks = rollback.plan.marks;
    rollback.parts.rest_client = [this](const auto&) { return rollback.plan.live; };
  }

  // An index whose primary is not started.
  void AddIndex(const std::string& name) { rollback.live->data.Create(name).has_copy = false; }

  void Observe(const std::string& name, rollout::ShardState state, const std::string& reason) {
    rollout::ShardView& shard = world.cluster.shards.emplace_back();
    shard.index = name;
    shard.primary = true;
    shard.state = state;
    shard.unassigned_reason = reason;
  }

  std::vector<std::string> Losses() {
    const rollout::CopyPreview preview = PreviewCopy(rollback.parts, plan, world);
    EXPECT_EQ(preview.obstacle, "");
    return DescribeLosses(preview.losses);
  }

  Rollback rollback;
  rollout::Plan plan;
  rollout::World world;
};

TEST_F(CopyPreviewTest, AnIndexThatIsBeingCreatedIsNoLoss) {
  AddIndex("after-the-observation");
  AddIndex("observed");
  Observe("observed", rollout::ShardState::kInitializing, "INDEX_CREATED");
  EXPECT_THAT(Losses(), IsEmpty());
}

TEST_F(CopyPreviewTest, ARedIndexIsNamedAlsoAfterOneThatIsDeletedMeanwhile) {
  rollback.live->data.Create("deleted").Write("a", json::object());
  AddIndex("red");
  Observe("red", rollout::ShardState::kUnassigned, "ALLOCATION_FAILED");
  rollback.live->intercept = [](const WireRequest& request) -> std::optional<WireAnswer> {
    if (request.path.starts_with("/deleted?")) return WireAnswer{200, "{}"};
    return std::nullopt;
  };
  EXPECT_THAT(Losses(), ElementsAre("red: no node has retained a current copy of shard 0"));
}

}  // namespace
}  // namespace drover::jobs
