#include "controller/driver/live_effects.h"

#include <gtest/gtest.h>

#include <condition_variable>
#include <mutex>
#include <set>

#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/opensearch/unused_cluster_api.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

rollout::ProjectView Answer(const std::string& error, bool container) {
  rollout::ServiceView service;
  service.name = "opensearch";
  if (container) service.container.emplace().id = "c1";
  rollout::ProjectView project;
  project.error = error;
  project.services = {service};
  return project;
}

TEST(SeenAfresh, AConfigurationThatDoesNotResolveHidesNoContainer) {
  const rollout::ContainerSeen seen = SeenAfresh(Answer("variable is not set", true), "opensearch");
  EXPECT_TRUE(seen.connected);
  ASSERT_TRUE(seen.container);
  EXPECT_EQ(seen.container->id, "c1");
}

TEST(SeenAfresh, AndItSaysNothingOfOneThatItDoesNotShow) {
  EXPECT_FALSE(SeenAfresh(Answer("variable is not set", false), "opensearch").connected);
  EXPECT_FALSE(SeenAfresh(Answer("variable is not set", true), "other").connected);
  EXPECT_FALSE(SeenAfresh(Unavailable("no answer in time"), "opensearch").connected);
}

TEST(SeenAfresh, ReportsWhyTheInspectionFailed) {
  const auto engine = SeenAfresh(fleet::EngineDown("connection refused"), "opensearch");
  EXPECT_TRUE(engine.engine_down);
  EXPECT_EQ(engine.error, "connection refused");
  EXPECT_FALSE(SeenAfresh(Unavailable("not connected"), "opensearch").engine_down);
  const auto project = SeenAfresh(Answer("variable is not set", false), "opensearch");
  EXPECT_FALSE(project.engine_down);
  EXPECT_EQ(project.error, "variable is not set");
  EXPECT_EQ(SeenAfresh(Answer("", true), "other").error,
            "its Compose project has no service other");
}

TEST(SeenAfresh, WhereItResolvesNoContainerIsAnAnswer) {
  const rollout::ContainerSeen seen = SeenAfresh(Answer("", false), "opensearch");
  EXPECT_TRUE(seen.connected);
  EXPECT_FALSE(seen.container);
}

// Its answers to those who wait for health come when they are let go.
class BusyCluster final : public opensearch::UnusedClusterApi {
 public:
  StatusOr<rollout::HealthView> AwaitHealth(const rollout::HealthCondition&, Millis,
                                            const std::vector<std::string>&) override {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [this] { return let_go_; });
    return rollout::HealthView{};
  }
  Status PutSettings(const opensearch::SettingChanges&,
                     const opensearch::SettingChanges&) override {
    return OkStatus();
  }
  void LetGo() {
    const std::lock_guard<std::mutex> lock(mutex_);
    let_go_ = true;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool let_go_ = false;
};

class Results {
 public:
  void Take(const rollout::EventBody& body) {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (const auto* ended = std::get_if<rollout::CallEnded>(&body)) ended_.insert(ended->id.str());
    changed_.notify_all();
  }
  bool Await(const std::string& id) {
    std::unique_lock<std::mutex> lock(mutex_);
    return changed_.wait_for(lock, std::chrono::seconds(30), [&] { return ended_.contains(id); });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::set<std::string> ended_;
};

TEST(LiveEffects, SettingsDoNotWaitBehindThoseWhoWaitForHealth) {
  SystemClock clock;
  Executor loop;
  SilentHosts hosts;
  NoLeftovers leftovers;
  const auto cluster = std::make_shared<BusyCluster>();
  Clusters clusters([cluster](const rollout::ClusterSpec&) { return cluster; });
  WorldObserver observer(clusters, hosts, leftovers, clock);
  Results results;
  LiveEffects effects(
      clusters, hosts, observer, loop, clock,
      [&results](const RolloutId&, const rollout::EventBody& body) { results.Take(body); });
  rollout::Rollout rollout;
  rollout.plan = std::make_shared<const rollout::Plan>(rollout::testing::HealthyPlan());
  for (int i = 0; i < 600; ++i) {
    effects.Perform(rollout,
                    {rollout::ActionId("wait-" + std::to_string(i)), rollout::AwaitHealth{}, i});
  }
  effects.Perform(rollout, {rollout::ActionId("thaw"), rollout::PutSettings{}});
  EXPECT_TRUE(results.Await("thaw"));
  cluster->LetGo();
}

}  // namespace
}  // namespace drover::driver
