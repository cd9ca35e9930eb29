// A Dashboards belongs to the cluster that it calls.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/versions/dashboards.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout {
namespace {

using ::testing::HasSubstr;

// The project of the node on h1 also has the node "old" of another cluster, and a Dashboards.
class DashboardsOwnerTest : public ::testing::Test {
 protected:
  DashboardsOwnerTest() {
    ContainerView& node =
        Service(0).container.emplace(Service(0).container.value_or(ContainerView()));
    node.name = "shop-search-1";
    node.aliases = {"search.internal"};
    node.ports = {{"", 9201, 9200}};
    Add("old", "opensearchproject/opensearch:1.3.20");
    Add("ui", "opensearchproject/opensearch-dashboards:1.3.20");
  }

  std::vector<ServiceView>& Services() { return testing::Project(h.world, "h1").services; }
  ServiceView& Service(size_t i) { return Services().at(i); }
  void Add(const std::string& name, const std::string& image) {
    ServiceView& service = Services().emplace_back();
    service.name = name;
    service.image = image;
    service.container.emplace().image = image;
  }
  void Calls(const std::string& address, bool red = false) {
    ContainerView container{};
    container.image = Services().back().image;
    container.state = "running";
    container.dashboards =
        health::DashboardsRun{.status_code = 200, .red = red, .hosts = {address}};
    Services().back().container = container;
  }
  DashboardsOwner OwnerIfItCalls(const std::string& address) {
    Calls(address);
    return OwnerOf(testing::HealthySpec(), h.world, "h1", testing::Project(h.world, "h1").name,
                   Services().back());
  }
  const Rollout& Upgrade() {
    h.Ask(Request::kStart);
    h.Run();
    EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
    return h.rollout();
  }

  testing::Harness h;
};

TEST_F(DashboardsOwnerTest, AnyNameOrThePublishedPortOfANodeTells) {
  for (const std::string& address :
       std::vector<std::string>{Service(0).name + ":9200", "shop-search-1:9200",
                                "search.internal:9200", "host.docker.internal:9201"})
    EXPECT_EQ(OwnerIfItCalls(address), DashboardsOwner::kThisCluster) << address;
  EXPECT_EQ(OwnerIfItCalls("old:9200"), DashboardsOwner::kOtherCluster);
  EXPECT_EQ(OwnerIfItCalls("proxy:443"), DashboardsOwner::kUnknown);
}

TEST_F(DashboardsOwnerTest, OtherwiseItBelongsToTheOnlyClusterOfItsProject) {
  std::erase_if(Services(), [](const ServiceView& one) { return one.name == "old"; });
  EXPECT_EQ(OwnerIfItCalls("proxy:443"), DashboardsOwner::kThisCluster);
}

TEST_F(DashboardsOwnerTest, ThatOfAnotherClusterIsNotNamed) {
  Calls("old:9200");
  testing::ExpectPasses(testing::RunOne("P14", h.world), "no Dashboards");
  EXPECT_THAT(Upgrade().stack.problems, ::testing::IsEmpty());
}

TEST_F(DashboardsOwnerTest, OneThatIsLeftBrokenIsAProblemOfTheEnding) {
  Calls("shop-search-1:9200");
  testing::ExpectWarns(testing::RunOne("P14", h.world), "/ui");
  ASSERT_EQ(Upgrade().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems.front().text,
              HasSubstr("ui on h1 stays on Dashboards 1.3.20"));
}

TEST_F(DashboardsOwnerTest, SoIsARedOneOfAnUnknownCluster) {
  Calls("proxy:443", /*red=*/true);
  EXPECT_EQ(Upgrade().stack.problems.size(), 1U);
}

TEST_F(DashboardsOwnerTest, OneOfAnUnknownClusterThatServesIsOnlyNamed) {
  Calls("proxy:443");
  EXPECT_THAT(Upgrade().stack.problems, ::testing::IsEmpty());
  EXPECT_THAT(h.rollout().outcome, ::testing::Contains(HasSubstr("if it calls this cluster")));
}

}  // namespace
}  // namespace drover::rollout
