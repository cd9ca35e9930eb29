// Answers that grow with the fleet.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/rpc/limits.h"
#include "drover/control/v1/fleet.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;

class LargeFleetTest : public ::testing::Test {
 protected:
  // The hosts "h1000", "h1001", …, each with as much to say as a host with many projects.
  void Enroll(int count) {
    fleet::HostStatus status;
    status.view = TestHost("");
    status.view.policy_summary = {std::string(2000, 'p')};
    for (int i = 0; i < count; ++i) {
      status.view.name = "h" + std::to_string(1000 + i);
      served.fleet.Put(status);
    }
  }

  struct Streamed {
    std::vector<pb::Host> hosts;
    int messages = 0;
    size_t largest = 0;
  };
  Streamed Stream(bool brief) {
    grpc::ClientContext context;
    pb::StreamHostsRequest request;
    request.set_brief(brief);
    const auto reader = fleet->StreamHosts(&context, request);
    Streamed all;
    pb::StreamHostsResponse message;
    while (reader->Read(&message)) {
      ++all.messages;
      all.largest = std::max(all.largest, message.ByteSizeLong());
      all.hosts.insert(all.hosts.end(), message.hosts().begin(), message.hosts().end());
    }
    EXPECT_TRUE(reader->Finish().ok());
    return all;
  }

  Served served;
  std::unique_ptr<pb::FleetService::Stub> fleet = pb::FleetService::NewStub(served.channel);
};

TEST_F(LargeFleetTest, EveryHostComesOnceAndInOrderHoweverManyThereAre) {
  constexpr int kHosts = 2500;  // more than one message takes
  Enroll(kHosts);
  const Streamed all = Stream(false);
  ASSERT_EQ(all.hosts.size(), static_cast<size_t>(kHosts));
  for (int i = 0; i < kHosts; ++i) {
    ASSERT_EQ(all.hosts[static_cast<size_t>(i)].name(), "h" + std::to_string(1000 + i));
  }
  EXPECT_GT(all.messages, 1);
  EXPECT_LT(all.largest, static_cast<size_t>(rpc::kMaxMessageBytes) / 4);
  EXPECT_EQ(all.hosts.front().policy_summary_size(), 1);
  EXPECT_GT(all.hosts.front().projects(0).services_size(), 0);
}

TEST_F(LargeFleetTest, ABriefHostHasWhatATableShows) {
  Enroll(1);
  const pb::Host host = Stream(true).hosts.at(0);
  EXPECT_EQ(host.projects(0).name(), "search");
  EXPECT_EQ(host.projects(0).services_size(), 0);
  EXPECT_EQ(host.policy_summary_size(), 0);
  EXPECT_TRUE(host.connected());
  EXPECT_TRUE(host.has_certificate_ends());
}

TEST_F(LargeFleetTest, NoHostIsAnEmptyAnswer) { EXPECT_EQ(Stream(false).messages, 0); }

TEST_F(LargeFleetTest, FoundClustersComeInPartsToo) {
  constexpr int kClusters = 300;
  for (int i = 0; i < kClusters; ++i) {
    const std::string name = "h" + std::to_string(i);
    const auto host = TestHost(name);
    served.agents.hosts.push_back(host);
    auto project = host.projects.front();
    // The fake writes it into the cluster's file.
    const std::string cluster = "c" + std::to_string(i);
    project.services.front().environment = {{"cluster.name", cluster}};
    served.agents.projects[{name, project.name}] = project;
  }
  grpc::ClientContext context;
  const auto reader = fleet->StreamClusters(&context, {});
  pb::StreamClustersResponse message;
  std::set<std::string> names;
  int left_out = 0;
  while (reader->Read(&message)) {
    for (const auto& cluster : message.clusters()) names.insert(cluster.name());
    left_out += message.left_out_size();
  }
  EXPECT_TRUE(reader->Finish().ok());
  EXPECT_EQ(names.size(), static_cast<size_t>(kClusters));
  EXPECT_EQ(left_out, kClusters);  // each host that refuses the query
}

}  // namespace
}  // namespace drover::api
