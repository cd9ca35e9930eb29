#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drover/control/v1/event.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;

TEST(ClusterEventsTest, TheyAreReachedBehindThoseOfOtherClusters) {
  Served served;
  served.coordinator.Commit(
      TestRollout(), {{"a", "", "", "1", {}}, {"b", "", "", "2", {}}, {"c", "", "", "3", {}}});
  rollout::Rollout other = TestRollout("aaaa0000");
  auto plan = std::make_shared<rollout::Plan>(*other.plan);
  plan->spec.name = "other";
  other.plan = plan;
  served.coordinator.Commit(other, std::vector<rollout::Record>(2'500, {"d", "", "", "4", {}}));
  const auto events = pb::EventService::NewStub(served.channel);
  pb::ListEventsRequest request;
  request.set_cluster("search-prod");
  request.set_page_size(2);
  request.set_before_sequence(0);
  pb::ListEventsResponse page;
  grpc::ClientContext first, second;
  ASSERT_TRUE(events->ListEvents(&first, request, &page).ok());
  ASSERT_EQ(page.events_size(), 2);
  EXPECT_EQ(page.events(0).text() + page.events(1).text(), "23");
  EXPECT_TRUE(page.more());
  request.set_before_sequence(page.previous_sequence());
  ASSERT_TRUE(events->ListEvents(&second, request, &page).ok());
  ASSERT_EQ(page.events_size(), 1);
  EXPECT_EQ(page.events(0).text(), "1");
  EXPECT_FALSE(page.more());
}

}  // namespace
}  // namespace drover::api
