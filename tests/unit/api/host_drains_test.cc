// Drains in host lists, and the hosts of a campaign.
#include "controller/api/hosts/host_drains.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "controller/api/campaigns/campaign_draft.h"
#include "drover/control/v1/cluster.grpc.pb.h"
#include "drover/control/v1/fleet.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

using ::testing::HasSubstr;

// One of two rollouts that hold their nodes on h1.
rollout::Rollout HoldingRollout(const std::string& id) {
  rollout::Rollout rollout = TestRollout(id);
  auto plan = std::make_shared<rollout::Plan>(*rollout.plan);
  plan->request.drain = rollout::DrainRequest{.host = "h1", .rollouts = {"00000001", "00000002"}};
  rollout.plan = plan;
  rollout.phase = rollout::Phase::kRolling;
  rollout.drain.stage = rollout::DrainStage::kDrained;
  for (rollout::MemberState& member : rollout.members) member.step = rollout::MemberStep::kHeld;
  return rollout;
}

class HostDrainsTest : public ::testing::Test {
 protected:
  HostDrainsTest() { served_.fleet.Put({TestHost("h1"), false, {}, {}}); }

  void Commit(const rollout::Rollout& rollout) {
    served_.coordinator.Commit(rollout, {{"rollout.state", "", "", "", {}}});
  }
  pb::DrainState Listed() {
    grpc::ClientContext context;
    pb::ListHostsResponse response;
    EXPECT_TRUE(fleet_->ListHosts(&context, {}, &response).ok());
    return response.hosts().at(0).drain().state();
  }

  Served served_;
  std::unique_ptr<pb::FleetService::Stub> fleet_ = pb::FleetService::NewStub(served_.channel);
  rollout::Rollout first_ = HoldingRollout("00000001"), second_ = HoldingRollout("00000002");
};

TEST_F(HostDrainsTest, AHostIsDrainedOrOverdueOnlyWhileEveryRolloutHoldsItsNodes) {
  Commit(first_);
  Commit(second_);
  EXPECT_EQ(Listed(), pb::DRAIN_STATE_DRAINED);
  first_.phase = rollout::Phase::kPaused;
  Commit(first_);
  EXPECT_EQ(Listed(), pb::DRAIN_STATE_OVERDUE);
  second_.phase = rollout::Phase::kSucceeded;
  Commit(second_);
  EXPECT_EQ(Listed(), pb::DRAIN_STATE_PAUSED);
}

TEST_F(HostDrainsTest, AWatcherSeesADrainBeginAndEnd) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::minutes(1));
  const auto reader = fleet_->WatchHosts(&context, {});
  const auto sees = [&reader](pb::DrainState state) {
    for (pb::WatchHostsResponse message; reader->Read(&message);) {
      if (message.host().drain().state() == state) return true;
    }
    return false;
  };
  ASSERT_TRUE(sees(pb::DRAIN_STATE_UNSPECIFIED));
  Commit(first_);
  Commit(second_);
  ASSERT_TRUE(sees(pb::DRAIN_STATE_DRAINED));
  first_.phase = second_.phase = rollout::Phase::kSucceeded;
  Commit(first_);
  Commit(second_);
  EXPECT_TRUE(sees(pb::DRAIN_STATE_UNSPECIFIED));
  context.TryCancel();
  reader->Finish();
  EXPECT_TRUE(Eventually([this] { return served_.fleet.Observers() == 0; }));
}

TEST_F(HostDrainsTest, ACampaignIsRefusedIfTheWindowsOnAHostNeverOverlap) {
  jobs::Parts parts;
  parts.clusters = &served_.clusters;
  parts.fleet = &served_.fleet;
  parts.agents = &served_.agents;
  parts.clock = &served_.clock;
  parts.parse_cluster_file = [](const std::string& text, const std::string&) {
    rollout::ClusterSpec spec;
    spec.name = text;
    spec.members = {{"h1", text, "opensearch", ""}};
    spec.windows = {{{text == "logs" ? 1 : 4}, 60, 240, "UTC"}};
    return StatusOr<rollout::ClusterSpec>(spec);
  };
  for (const char* name : {"logs", "search"}) {
    ASSERT_TRUE(served_.clusters.PutCluster({name, name, {}}).ok());
  }
  rollout::HostView away = TestHost("h1");
  away.connected = false;
  served_.fleet.Put({away, false, {}, {}});
  pb::StartCampaignRequest request;
  request.mutable_host_action()->set_name("reboot");
  request.mutable_host_action()->add_hosts("h1");
  std::vector<std::string> warnings;
  const auto draft = DraftCampaign(parts, {Role::kOperator, "alice"}, request, nullptr, &warnings);
  EXPECT_THAT(draft.status().ToString(), HasSubstr("windows of logs and search never overlap"));
}

// Cluster pay lists os-1 on h1. Host h6 runs a container that no file lists.
class UnlistedNodeTest : public HostDrainsTest {
 protected:
  UnlistedNodeTest() {
    served_.fleet.Put({TestHost("h6"), false, {}, {}});
    served_.agents.hosts = {TestHost("h1"), TestHost("h6")};
    auto project = TestHost("h1").projects.front();
    project.services.front().environment["node.name"] = "os-1";
    served_.agents.projects[{"h1", "search"}] = project;
    served_.cluster_api->observation.nodes = {TestNode("os-1"), TestNode("os-3")};
    served_.cluster_api->observation.health.status = "green";
    served_.processes.running["h6"] = std::vector<fleet::FoundProcess>{{"pay-os-1", "pay", "os"}};
    EXPECT_TRUE(served_.clusters.PutCluster({"pay", "pay h1/search/opensearch", {}}).ok());
  }
  grpc::Status Drain() {
    grpc::ClientContext context;
    pb::DrainHostRequest request;
    request.set_host("h6");
    pb::DrainHostResponse response;
    return fleet_->DrainHost(&context, request, &response);
  }
};

TEST_F(UnlistedNodeTest, ItsHostIsNotDrained) {
  const grpc::Status refused = Drain();
  EXPECT_EQ(ReasonOf(refused), pb::ERROR_REASON_REFUSED_BY_CHECK);
  EXPECT_THAT(refused.error_message(),
              ::testing::AllOf(HasSubstr("pay-os-1"), HasSubstr("node os-3")));
  served_.cluster_api->observation.nodes.pop_back();
  EXPECT_TRUE(Drain().ok()) << "the container belongs to no registered cluster";
}

TEST_F(UnlistedNodeTest, WhatCannotBeObservedRefusesTheDrain) {
  served_.processes.running["h6"] = Unavailable("its agent is not connected");
  EXPECT_THAT(Drain().error_message(), HasSubstr("may run any node"));
  served_.processes.running["h6"] = std::vector<fleet::FoundProcess>{{"by-hand", "", ""}};
  served_.cluster_api->error = Unavailable("connection refused");
  EXPECT_THAT(Drain().error_message(), HasSubstr("the nodes of cluster pay are unknown"));
  served_.processes.running["h6"] = std::vector<fleet::FoundProcess>();
  EXPECT_TRUE(Drain().ok()) << "no OpenSearch runs there";
}

TEST_F(UnlistedNodeTest, ItIsCountedAndNamed) {
  const auto clusters = pb::ClusterService::NewStub(served_.channel);
  grpc::ClientContext listing, showing;
  pb::ListClustersResponse list;
  ASSERT_TRUE(clusters->ListClusters(&listing, {}, &list).ok());
  pb::GetClusterRequest request;
  request.set_name("pay");
  pb::GetClusterResponse shown;
  ASSERT_TRUE(clusters->GetCluster(&showing, request, &shown).ok());
  for (const pb::Cluster& cluster : {list.clusters(0), shown.cluster()}) {
    EXPECT_EQ(cluster.nodes_size(), 2);
    EXPECT_THAT(cluster.unlisted_nodes(), ::testing::ElementsAre("os-3"));
  }
  ASSERT_EQ(list.clusters(0).attention_size(), 1);
  EXPECT_EQ(list.clusters(0).attention(0).kind(), pb::ATTENTION_KIND_CLUSTER_NODE_UNLISTED);
}

TEST(UnmanagedContainers, ThoseThatARebootLeavesStoppedAreMarked) {
  rollout::HostView host;
  host.projects.emplace_back().name = "logs";
  for (const char* policy : {"no", "always"}) {
    rollout::ServiceView& service = host.projects[0].services.emplace_back();
    service.name = std::string("ui-") + policy;
    service.container = rollout::ContainerView();
    service.container->state = "running";
    service.container->restart_policy = policy;
  }
  EXPECT_THAT(UnmanagedOn(host, {}),
              ::testing::ElementsAre("logs/ui-no (no restart policy)", "logs/ui-always"));
}

}  // namespace
}  // namespace drover::api
