#include "controller/cli/render/member_grid.h"
#include "tests/unit/cli/fake_control.h"

#include <gtest/gtest.h>

namespace drover::cli {
namespace {

std::string Grid(const v1::Rollout& rollout) {
  View view;
  return Print(RenderMemberGrid(rollout, 0, view), view);
}

// An image whose tags are another product's versions.
v1::Rollout OtherTags() {
  v1::Rollout rollout;
  rollout.set_kind(v1::ROLLOUT_KIND_UPGRADE);
  rollout.set_from_version("2.13.0");
  rollout.set_to_version("2.16.0");
  v1::MemberProgress& member = *rollout.add_members();
  member.mutable_member()->set_name("n1");
  member.set_from_image("wazuh/wazuh-indexer:4.9.0");
  member.set_to_image("wazuh/wazuh-indexer:4.10.1");
  member.set_state(v1::MEMBER_STATE_DONE);
  return rollout;
}

TEST(MemberGridTest, VersionsAreTheNodesAndNotTheirImagesTags) {
  v1::Rollout rollout = OtherTags();
  EXPECT_TRUE(Has(Grid(rollout), "2.13.0 → 2.16.0")) << Grid(rollout);
  EXPECT_FALSE(Has(Grid(rollout), "4.9.0"));
  rollout.mutable_members(0)->set_state(v1::MEMBER_STATE_PENDING);
  EXPECT_TRUE(Has(Grid(rollout), "2.13.0")) << Grid(rollout);
}

TEST(MemberGridTest, ANodeThatHasJoinedSaysItsOwn) {
  v1::Rollout rollout = OtherTags();
  rollout.mutable_members(0)->set_version("2.15.0");
  EXPECT_TRUE(Has(Grid(rollout), "2.13.0 → 2.15.0")) << Grid(rollout);
}

TEST(MemberGridTest, ACompanionHasTheVersionOfItsTag) {
  v1::Rollout rollout = OtherTags();
  v1::MemberProgress& companion = *rollout.add_companions();
  companion.mutable_member()->set_name("ui");
  companion.set_from_image("x/opensearch-dashboards:2.13.1");
  companion.set_to_image("x/opensearch-dashboards:2.16.2");
  companion.set_state(v1::MEMBER_STATE_DONE);
  EXPECT_TRUE(Has(Grid(rollout), "2.13.1 → 2.16.2")) << Grid(rollout);
}

}  // namespace
}  // namespace drover::cli
