#include "controller/api/rollouts/plan_request.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <vector>

namespace drover::api {
namespace {

// Current versions of Protobuf vary the result of DebugString on purpose.
std::string OneLineOf(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  EXPECT_TRUE(printer.PrintToString(message, &text));
  return text;
}

TEST(PlanRequestTest, EveryFieldSurvivesPlanningTheFirstHop) {
  pb::CreatePlanRequest request;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      R"(cluster: "logs" kind: ROLLOUT_KIND_UPGRADE strategy: STRATEGY_FULL to_version: "3.1.0"
         image: "opensearch:{version}-plugins" members: "os-1" accept_downtime: true follow_path: true
         via: "2.19.1" accept_no_return: true waive: "P16" waive: "P40" waive_reason: "incident"
         own_backup: "tape" own_backup_reason: "verified" wait_for_window: true leave_failed: true
         min_healthy_time {} min_release_age {seconds: 60} unattended: true ends: "7f3c9a1e"
         without_repository: true)",
      &request));
  std::vector<const google::protobuf::FieldDescriptor*> set;
  pb::CreatePlanRequest::GetReflection()->ListFields(request, &set);
  // All except `adopt`, `from_files` and `backup_only`, which have no hops.
  ASSERT_EQ(static_cast<int>(set.size()), pb::CreatePlanRequest::descriptor()->field_count() - 3);

  rollout::World world;
  world.cluster.nodes.emplace_back().version = "2.17.1";
  rollout::Plan plan;
  plan.spec.name = "logs";
  plan.request =
      rollout::FirstHop(ReadPlanRequest({Role::kAdmin, "admin"}, request).value(), plan.spec, world)
          .value();
  ASSERT_EQ(plan.request.image, "opensearch:2.19.1-plugins");
  pb::GetPlanResponse response;
  WritePlanRequest(plan, &response);
  EXPECT_EQ(OneLineOf(response.request()), OneLineOf(request));
}

TEST(PlanRequestTest, ARollbackKeepsItsTierAndARevertItsRollback) {
  rollout::Plan plan;
  rollout::Undo& undo = plan.undo.emplace();
  undo.rollout = "7f3c9a1e";
  undo.tier = 2;
  pb::GetPlanResponse response;
  WritePlanRequest(plan, &response);
  EXPECT_EQ(OneLineOf(response), R"(rollback { id: "7f3c9a1e" tier: 2 } )");
  undo.reverts = "5e11ab90";
  response.Clear();
  WritePlanRequest(plan, &response);
  EXPECT_EQ(OneLineOf(response), R"(rollback { id: "5e11ab90" revert: true } )");
}

TEST(MinHealthyTimeTest, ANegativeOrHugeOneIsRefused) {
  pb::CreatePlanRequest request;
  request.set_kind(pb::ROLLOUT_KIND_RESTART);
  for (const int64_t seconds : {int64_t{-1}, int64_t{5}, INT64_MAX}) {
    request.mutable_min_healthy_time()->set_seconds(seconds);
    EXPECT_EQ(ReadPlanRequest({}, request).ok(), seconds == 5);
  }
}

}  // namespace
}  // namespace drover::api
