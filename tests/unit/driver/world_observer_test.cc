// What hosts are asked before a plan is made.
#include "controller/driver/world_observer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/driver/project_questions.h"
#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/opensearch/unused_cluster_api.h"
#include "tests/unit/rollout/shared_world.h"

namespace drover::driver {
namespace {

using rollout::testing::HealthySpec;
using rollout::testing::HealthyWorld;
using rollout::testing::kImage;
using rollout::testing::UpgradeRequest;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;

class FixedClock final : public Clock {
 public:
  Time Now() override { return rollout::testing::kStart + Millis(3'600'000); }
};

class KnownCluster final : public opensearch::UnusedClusterApi {
 public:
  explicit KnownCluster(rollout::ClusterObservation seen) : seen_(std::move(seen)) {}
  StatusOr<rollout::ClusterObservation> Observe() override { return seen_; }
  StatusOr<std::vector<rollout::RepositoryView>> RepositoriesInUse(
      const rollout::ClusterObservation&) override {
    rollout::RepositoryView used;
    used.settings = {{"url", "https://user:hunter2@files.test/"},
                     {"secret_key", "hunter2"},
                     {"compress", "true"}};
    return std::vector{used};
  }

 private:
  rollout::ClusterObservation seen_;
};

// Answers with what the world says, and keeps the questions.
class AskedAgents final : public SilentHosts {
 public:
  explicit AskedAgents(const rollout::World& world) : world_(world) {}
  std::vector<rollout::HostView> Hosts() override {
    std::vector<rollout::HostView> hosts = world_.hosts;
    for (rollout::HostView& host : hosts) {
      for (const auto& [place, project] : world_.projects) {
        if (place.first == host.name) host.projects.push_back(project);
      }
    }
    return hosts;
  }
  void InspectProject(const std::string& host, const std::string& project,
                      const fleet::ProjectQuestion& question, Millis,
                      std::function<void(StatusOr<rollout::ProjectView>)> done) override {
    questions[host + "/" + project].push_back(question);
    done(world_.projects.at({host, project}));
  }

  std::map<std::string, std::vector<fleet::ProjectQuestion>> questions;

 private:
  const rollout::World& world_;
};

class WorldObserverTest : public ::testing::Test {
 protected:
  std::map<std::string, std::vector<fleet::ProjectQuestion>> Ask(
      const rollout::World& world, const rollout::ClusterSpec& spec,
      const rollout::PlanRequest& request) {
    AskedAgents agents(world);
    Clusters clusters(
        [&](const rollout::ClusterSpec&) { return std::make_shared<KnownCluster>(world.cluster); });
    WorldObserver observer(clusters, agents, leftovers_, clock_);
    observer.Observe(spec, {.repository = false, .images = true, .request = request});
    return agents.questions;
  }

  FixedClock clock_;
  NoLeftovers leftovers_;
};

TEST_F(WorldObserverTest, AsksWhatTheEditAndTheNewImageWouldBring) {
  const auto asked = Ask(HealthyWorld(), HealthySpec(), UpgradeRequest());
  ASSERT_EQ(asked.at("h2/search").size(), 1u);
  const fleet::ProjectQuestion& question = asked.at("h2/search").front();
  const std::string wanted = std::string(kImage) + ":2.19.1";
  EXPECT_THAT(question.images, ElementsAre(wanted));
  EXPECT_THAT(question.wanted_images, ElementsAre(Pair("opensearch", wanted)));
  EXPECT_THAT(question.image_paths, Contains("/usr/share/opensearch/lib/opensearch-2.19.1.jar"));
  EXPECT_THAT(question.variable_names, ElementsAre("OPENSEARCH_INITIAL_ADMIN_PASSWORD"));
}

TEST_F(WorldObserverTest, AGateDoesNotCompareTheNodesThatAreDone) {
  const rollout::World world = HealthyWorld();
  rollout::Plan plan;
  rollout::Rollout rollout;
  for (const rollout::MemberSpec& node : HealthySpec().members) {
    rollout::PlannedMember& planned = plan.members.emplace_back();
    planned.host = node.host;
    planned.project = node.project;
    planned.service = node.service;
    rollout.members.emplace_back();
  }
  plan.request = UpgradeRequest();
  rollout.plan = std::make_shared<rollout::Plan>(plan);
  rollout.phase = rollout::Phase::kRolling;
  rollout.members.front().step = rollout::MemberStep::kDone;
  rollout::ObserveWorld gate = rollout::ObserveWorld::ForGate();
  gate.with_hosts = gate.with_images = true;

  AskedAgents agents(world);
  rollout::World reported = world;
  reported.hosts = agents.Hosts();
  const Questions asked = QuestionsFor(HealthySpec(), OptionsFor(gate, rollout), reported);
  EXPECT_THAT(asked.at({"h1", "search"}).compared_services, IsEmpty());
  EXPECT_THAT(asked.at({"h2", "search"}).compared_services, ElementsAre("opensearch"));
  EXPECT_THAT(asked.at({"h3", "search"}).compared_services, ElementsAre("opensearch"));
}

TEST_F(WorldObserverTest, Issue32RepositoriesReachAPlanWithoutSecrets) {
  const rollout::World world = HealthyWorld();
  AskedAgents agents(world);
  Clusters clusters(
      [&](const rollout::ClusterSpec&) { return std::make_shared<KnownCluster>(world.cluster); });
  const auto used = WorldObserver(clusters, agents, leftovers_, clock_)
                        .Observe(HealthySpec(), {})
                        .repositories_in_use;
  ASSERT_EQ(used.size(), 1u);
  EXPECT_THAT(used[0].settings, ElementsAre(Pair("compress", "true"),
                                            Pair("url", Not(::testing::HasSubstr("hunter2")))));
}

TEST_F(WorldObserverTest, ARefusedCertificateIsObservedWithoutItsRemedy) {
  const rollout::World world = HealthyWorld();
  AskedAgents agents(world);
  Clusters clusters([](const rollout::ClusterSpec&) {
    return rollout::WithCause(rollout::WithFault(Unavailable("refused; renew it"),
                                                 rollout::AccessFault::kClientCertificate),
                              "refused");
  });
  EXPECT_EQ(
      WorldObserver(clusters, agents, leftovers_, clock_).Observe(HealthySpec(), {}).cluster_error,
      "refused");
}

// Wazuh 4.14 holds 2.19: its tag says nothing of the major version.
TEST_F(WorldObserverTest, TheNodesSayWhetherCopiesWillBeMade) {
  rollout::World world = HealthyWorld();
  for (auto& [place, project] : world.projects) project.services[0].image = "wazuh/indexer:5.0.1";
  rollout::PlanRequest request = UpgradeRequest();
  request.image = "wazuh/indexer:6.0.0";
  EXPECT_THAT(Ask(world, HealthySpec(), request).at("h1/search").front().verbs,
              Not(Contains("CopyVolume")));
  request.to_version = "3.8.0";
  EXPECT_THAT(Ask(world, HealthySpec(), request).at("h1/search").front().verbs,
              Contains("CopyVolume"));
}

// Whether their host may run the image of Dashboards is known before the plan is made.
TEST_F(WorldObserverTest, DashboardsThatGoAlongAreAskedAboutAsWell) {
  rollout::World world = rollout::testing::SharedWorld();
  rollout::testing::AddSharer(world, "dashboards",
                              "registry.test:5000/opensearch-dashboards:2.17.1");
  const auto asked = Ask(world, rollout::testing::SharedSpec(), UpgradeRequest());
  ASSERT_EQ(asked.at("h1/search").size(), 2u);
  EXPECT_THAT(asked.at("h1/search").back().images,
              Contains("registry.test:5000/opensearch-dashboards:2.19.1"));
}

// The file names another image than what runs: its host says what keeps it from naming that.
TEST_F(WorldObserverTest, ARestartAsksWhyTheFileIsNotWhatRuns) {
  rollout::World world = HealthyWorld();
  rollout::PlanRequest request;
  request.kind = rollout::Kind::kRestart;
  EXPECT_THAT(Ask(world, HealthySpec(), request).at("h1/search").front().wanted_images, IsEmpty());
  rollout::testing::Project(world, "h1").services[0].image = std::string(kImage) + ":latest";
  EXPECT_THAT(Ask(world, HealthySpec(), request).at("h1/search").front().wanted_images,
              ElementsAre(Pair("opensearch", std::string(kImage) + ":2.17.1")));
}

TEST(ClustersTest, Issue32ARunningRolloutGetsCorrectedEndpointsAndCredentials) {
  rollout::ClusterSpec applied = HealthySpec(), used;
  Clusters clusters(
      [&used](const rollout::ClusterSpec& spec) {
        used = spec;
        return std::make_shared<KnownCluster>(rollout::ClusterObservation());
      },
      [&applied](const std::string&) { return applied; });
  ASSERT_TRUE(clusters.Get(HealthySpec(), {"uuid-1"}).ok());
  applied.endpoints = {"http://127.0.0.1:1"};
  applied.auth.username = "corrected";
  ASSERT_TRUE(clusters.Get(HealthySpec(), {"uuid-1"}).ok());
  EXPECT_EQ(used, applied);
}

}  // namespace
}  // namespace drover::driver
