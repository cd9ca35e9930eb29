#include "controller/driver/targets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/driver/campaigns/campaign_views.h"
#include "controller/driver/open_times.h"
#include "tests/unit/driver/silent_hosts.h"
#include "tests/unit/rollout/world_builder.h"

namespace drover::driver {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class TagHosts final : public SilentHosts {
 public:
  void ListTags(const std::string& host, const std::string& image, bool, Millis,
                const std::function<void(StatusOr<fleet::ImageTags>)>& done) override {
    asked.push_back(host);
    if (image.starts_with("r/dashboards:")) return done(dashboards);
    done(on_host.contains(host) ? fleet::ImageTags{on_host[host], "it is down"} : registry);
  }
  void ReadImageAge(const std::string&, const std::string& image, Millis,
                    const std::function<void(StatusOr<Millis>)>& done) override {
    done(ages.contains(image) ? StatusOr<Millis>(ages[image]) : Unavailable("no route"));
  }
  void InspectProject(const std::string&, const std::string&,
                      const fleet::ProjectQuestion& question, Millis,
                      std::function<void(StatusOr<rollout::ProjectView>)> done) override {
    EXPECT_TRUE(question.pull_images);
    paths = question.image_paths;
    rollout::ProjectView project;
    rollout::ImageView& image = project.images.emplace_back();
    if (contents.contains(question.images[0])) {
      image.paths = {"/opt/os/lib",
                     "/opt/os/lib/opensearch-" + contents[question.images[0]] + ".jar"};
    } else {
      image.error = "manifest unknown";
    }
    done(project);
  }

  StatusOr<fleet::ImageTags> registry =
      fleet::ImageTags{{"1.3.20", "2", "2.17.1", "2.19.10", "2.19.4", "2.19.11-rc1", "2.19.4-s3",
                        "3.2.0", "3.3.0", "4.0.0", "latest"},
                       ""};
  fleet::ImageTags dashboards{{"2.17.1", "2.19.4", "3.2.0"}, ""};
  std::map<std::string, std::vector<std::string>> on_host;
  std::map<std::string, std::string> contents;  // image → OpenSearch version
  std::map<std::string, Millis> ages;
  std::vector<std::string> asked, paths;
};

class TargetsTest : public ::testing::Test {
 protected:
  TargetsTest() { Run("2.17.1", "r/opensearch:latest"); }

  void Run(const std::string& version, const std::string& image, const std::string& beside = "") {
    for (rollout::NodeView& node : world_.cluster.nodes) node.version = version;
    for (rollout::HostView& host : world_.hosts) {
      rollout::ProjectView& project = rollout::testing::Project(world_, host.name);
      project.services.resize(beside.empty() ? 1 : 2);
      project.services[0].image = project.services[0].container->image = image;
      if (!beside.empty()) {
        project.services[1].name = "app";
        project.services[1].container.emplace().image = beside;
      }
      host.projects = {project};
    }
  }

  // The exact version, "nothing", or the error.
  std::string To(const std::string& to, const std::string& image = "") {
    request_.to_version = to;
    request_.image = image;
    request_.follow_path = true;
    const StatusOr<ExactTarget> exact =
        MakeTargetExact(hosts_, request_, spec_, world_, Rejected());
    if (!exact.ok()) return Message(exact.status());
    result_ = exact->request;
    return exact->reached ? "nothing" : result_.to_version;
  }

  rollout::Rejections Rejected() const { return RejectedIn(rollout::UpgradeHistory(history_)); }

  // An upgrade whose first node has returned.
  void AddReturn(const std::string& version, rollout::Phase phase) {
    rollout::Plan plan = rollout::testing::HealthyPlan();
    plan.id = PlanId("to-" + version);
    plan.members.front().to_image = "r/opensearch:" + version;
    rollout::Rollout& run = *history_.emplace(history_.begin());
    run.id = RolloutId(plan.id.str());
    run.phase = phase;
    run.plan = std::make_shared<const rollout::Plan>(plan);
    run.members.resize(plan.members.size());
    run.members[0].return_step = rollout::ReturnStep::kRestored;
  }

  TagHosts hosts_;
  std::vector<rollout::Rollout> history_;  // newest first
  rollout::World world_ = rollout::testing::HealthyWorld();
  rollout::ClusterSpec spec_ = rollout::testing::HealthySpec();
  rollout::PlanRequest request_ = rollout::testing::UpgradeRequest(), result_;
};

TEST_F(TargetsTest, ARangeIsItsNewestRelease) {
  EXPECT_EQ(To("2.19"), "2.19.10");
  EXPECT_THAT(hosts_.asked, ElementsAre("h1"));
  EXPECT_EQ(To("2"), "2.19.10");
  EXPECT_EQ(To("patch"), "nothing");
  EXPECT_EQ(To("1"), "nothing");
  EXPECT_EQ(To("2", "r/opensearch:{version}-s3"), "2.19.4");
  EXPECT_THAT(To("2.1"), HasSubstr("matches no tag"));
  EXPECT_THAT(To("2", "r/opensearch:2.19.4"), HasSubstr("put {version} into the tag"));
}

TEST_F(TargetsTest, DashboardsNeedsOnlyAnImageOfTheMinorVersion) {
  spec_.companions = {{"h1", "search", "dashboards", "r/dashboards:{version}"}};
  hosts_.dashboards.tags.emplace_back("2.19.11");
  for (const char* to : {"2", "2.19.10"}) {
    EXPECT_EQ(To(to), "2.19.10");
    const auto plan = rollout::MakePlan(PlanId("1"), result_, spec_, world_, {});
    EXPECT_EQ(plan.value().companions.at(0).to_image, "r/dashboards:2.19.4");
  }
  EXPECT_EQ(To("latest"), "3.2.0");
  EXPECT_EQ(result_.companion_images.at("r/dashboards:2.19.10"), "r/dashboards:2.19.4")
      << "its first hop";
  hosts_.dashboards.tags = {"2.17.1"};
  EXPECT_EQ(To("2"), "nothing");
  EXPECT_EQ(result_.lookup.reason, "the registry has no r/dashboards:2.19.10");
  hosts_.dashboards.no_registry = "it is down";
  EXPECT_EQ(To("2"), "2.19.10");
}

TEST_F(TargetsTest, TheRunningVersionUpgradesADashboardsThatIsBehind) {
  spec_.companions = {{"h1", "search", "app", "r/dashboards:{version}"}};
  Run("3.2.0", "r/opensearch:latest", "r/dashboards:2.19.4");
  for (const char* to : {"3.2.0", "latest"}) {
    EXPECT_EQ(To(to), "3.2.0");
    EXPECT_TRUE(result_.companions_only);
  }
  Run("2.19.10", "r/opensearch:latest", "r/dashboards:2.19.4");
  EXPECT_EQ(To("2.19.10"), "nothing");
  Run("2.18.0", "r/opensearch:latest", "r/dashboards:2.17.1");
  EXPECT_EQ(To("2.18.0"), "nothing");
  EXPECT_THAT(result_.target_notes, Contains(HasSubstr("has no r/dashboards:2.18.0")));
}

TEST_F(TargetsTest, AnExactVersionAsksNoRegistry) {
  EXPECT_EQ(To("2.19.4"), "2.19.4");
  EXPECT_EQ(To("2.17.1"), "nothing");
  EXPECT_TRUE(hosts_.asked.empty());
}

TEST_F(TargetsTest, LatestSkipsFaultyAndUnknownReleasesAndStopsOverAtTheNewestPatch) {
  EXPECT_EQ(To("latest"), "3.2.0");
  EXPECT_THAT(result_.target_notes, Contains(HasSubstr("4.0.0 is held back")));
  EXPECT_THAT(result_.via, ElementsAre("2.19.10"));
}

TEST_F(TargetsTest, PinsAndApplicationsHoldReleasesBack) {
  Run("2.17.1", "r/opensearch:2.17.1", "graylog/graylog:6.3");
  EXPECT_EQ(To("latest"), "2.19.10");
  EXPECT_EQ(To("3.2"), "nothing");
  EXPECT_THAT(result_.target_notes,
              Contains("3.2.0 is held back: Graylog 6.3 does not support 3.x"));
  request_.waivers = {{"P50", "tested", "ann"}};
  EXPECT_EQ(To("latest"), "3.2.0");
  spec_.stay = "2.17";
  EXPECT_EQ(To("latest"), "nothing");
}

TEST_F(TargetsTest, WithoutARegistryEveryHostMustHaveTheImage) {
  hosts_.on_host = {{"h1", {"2.19.1", "2.19.4"}}, {"h2", {"2.19.1", "2.19.4"}}, {"h3", {"2.19.1"}}};
  EXPECT_EQ(To("2"), "2.19.1");
  EXPECT_THAT(result_.target_notes, Contains(HasSubstr("on the hosts (no registry: it is down)")));
  EXPECT_EQ(result_.lookup.incomplete, "it is down");
}

TEST_F(TargetsTest, WhatWasNotObservedIsNeverUpToDate) {
  world_.cluster.nodes.pop_back();
  EXPECT_NE(To("patch"), "nothing");
  hosts_.registry = fleet::ImageTags{{"latest"}, ""};
  EXPECT_THAT(To("patch"), HasSubstr("matches no tag"));
  hosts_.registry = FailedPrecondition("rate limited");
  EXPECT_EQ(To("patch"), "rate limited");
  world_.cluster_error = "no endpoint answers";
  EXPECT_EQ(To("patch"), "no endpoint answers");
}

TEST_F(TargetsTest, AVendorsTagOrAnImageAloneIsReadFromTheImage) {
  Run("2.19.1", "r/wazuh-indexer:4.12.0");
  world_.cluster.nodes[0].settings["path.home"] = "/opt/os";
  hosts_.contents = {{"r/wazuh-indexer:4.14.3", "2.19.4"}, {"r/wazuh-indexer:4.12.1", "2.19.1"}};
  EXPECT_EQ(To("4.14.3"), "2.19.4");
  EXPECT_EQ(result_.image, "r/wazuh-indexer:4.14.3");
  EXPECT_THAT(hosts_.paths, Contains("/opt/os/lib/opensearch-[0-9]*.jar"));
  EXPECT_EQ(To("", "r/wazuh-indexer:4.14.3"), "2.19.4");
  EXPECT_EQ(To("4.12.0"), "nothing");
  EXPECT_THAT(To("4.99.0"), HasSubstr("wazuh-indexer:4.99.0 on h1: manifest unknown"));
  hosts_.registry = fleet::ImageTags{{"4.12.0", "4.12.1", "4.14.3"}, ""};
  EXPECT_EQ(To("patch"), "2.19.1");
  EXPECT_EQ(result_.kind, rollout::Kind::kRestart);
  Run("2.19.1", "r/wazuh-indexer:4.12.0", "r/wazuh-dashboard:4.12.0");
  EXPECT_EQ(To("patch"), "nothing");
}

TEST_F(TargetsTest, AVendorsTagIsRecognizedInEveryForm) {
  hosts_.contents = {{"r/indexer:4.14.0", "2.19.4"}, {"r/search:2.5.0", "2.19.4"}};
  hosts_.registry = fleet::ImageTags{{"4.14.0"}, ""};
  Run("2.19.1", "r/indexer:4.14.0-rc1");
  EXPECT_EQ(To("4.14.0"), "2.19.4");
  EXPECT_EQ(To("patch"), "2.19.4");
  Run("2.19.1", "r/indexer:latest");
  EXPECT_EQ(To("4.14.0"), "2.19.4");
  EXPECT_THAT(To("patch"), HasSubstr("cannot tell which release"));
  for (const char* image : {"r/search:2.4.0", "r/search:1.9.0"}) {
    Run("2.19.1", image);
    EXPECT_EQ(To("2.5.0"), "2.19.4") << image;
  }
  Run("2.19.1", "r/opensearch:latest");
  EXPECT_EQ(To("4.0.0"), "4.0.0") << "P8 refuses it";
}

TEST_F(TargetsTest, TheTargetKeepsThePrefixAndSuffixOfTheRunningTag) {
  Run("2.19.1", "r/opensearch:2.19.1-s3");
  EXPECT_EQ(To("patch"), "2.19.4");
  EXPECT_EQ(result_.image, "r/opensearch:{version}-s3");
  EXPECT_EQ(To("3.2.0"), "3.2.0") << "as the hops of a confirmed range ask";
  EXPECT_EQ(result_.image, "r/opensearch:{version}-s3");
  hosts_.registry = fleet::ImageTags{{"v2.19.3", "2.19.4"}, ""};
  Run("2.19.1", "r/search:v2.19.1");
  EXPECT_EQ(To("patch"), "2.19.3");
  world_.hosts[1].projects[0].services[0].image = "r/search:2.19.1";
  EXPECT_EQ(To("2.19.3"), "2.19.3");
  EXPECT_EQ(result_.image, "") << "one node's form is not given to the others";
}

TEST_F(TargetsTest, ARollbackHidesNoReleaseThatASmallerStepReaches) {
  const auto latest_after_rollback_of = [this](const std::string& version) {
    rollout::Plan plan = rollout::testing::HealthyPlan();
    plan.members.front().to_image = "r/opensearch:" + version;
    history_.assign(2, {});
    history_[1].id = RolloutId("a");
    history_[1].phase = rollout::Phase::kSucceeded;
    history_[1].plan = std::make_shared<const rollout::Plan>(plan);
    plan.request.kind = rollout::Kind::kRollback;
    plan.undo = rollout::Undo();
    plan.undo->rollout = "a";
    history_[0].id = RolloutId("b");
    history_[0].phase = rollout::Phase::kRolledBack;
    history_[0].plan = std::make_shared<const rollout::Plan>(plan);
    return To("latest");
  };
  Run("2.17.0", "r/opensearch:2.17.0");
  hosts_.registry =
      fleet::ImageTags{{"2.17.0", "2.17.1", "2.18.0", "2.19.4", "3.5.0", "3.8.0"}, ""};
  EXPECT_EQ(latest_after_rollback_of("3.8.0"), "2.19.4");
  EXPECT_THAT(result_.target_notes, Contains(HasSubstr("3.8.0 is held back")));
  hosts_.registry->tags.resize(4);
  EXPECT_EQ(latest_after_rollback_of("2.19.4"), "2.17.1");
}

TEST_F(TargetsTest, ARangeDoesNotReinstallWhatWasRolledBack) {
  const auto add = [this](const std::string& id, rollout::Phase phase, const std::string& undoes) {
    rollout::Plan plan = rollout::testing::HealthyPlan();
    plan.members.front().to_image = "r/opensearch:2.19.4";
    if (!undoes.empty()) {
      plan.request.kind = rollout::Kind::kRollback;
      plan.undo = rollout::Undo();
      plan.undo->rollout = undoes;
    }
    rollout::Rollout& run = *history_.emplace(history_.begin());
    run.id = RolloutId(id);
    run.phase = phase;
    run.plan = std::make_shared<const rollout::Plan>(plan);
  };
  Run("2.19.1", "r/opensearch:2.19.1");
  hosts_.registry = fleet::ImageTags{{"2.19.1", "2.19.4"}, ""};
  add("a", rollout::Phase::kSucceeded, "");
  add("b", rollout::Phase::kRolledBack, "a");
  add("c", rollout::Phase::kAborted, "");
  EXPECT_EQ(To("patch"), "nothing");
  EXPECT_THAT(result_.target_notes,
              Contains(HasSubstr("2.19.4 is held back: the upgrade to it was rolled back")));
  EXPECT_EQ(To("2.19.4"), "2.19.4");
  hosts_.registry->tags.emplace_back("2.19.5");
  EXPECT_EQ(To("patch"), "2.19.5");
  add("d", rollout::Phase::kSucceeded, "");
  EXPECT_TRUE(Rejected().empty());
  add("e", rollout::Phase::kAborted, "");
  EXPECT_TRUE(Rejected().empty());
  history_.front().members.emplace_back().return_step = rollout::ReturnStep::kRestored;
  EXPECT_EQ(Rejected().size(), 1U);
}

TEST_F(TargetsTest, GraylogsDataNodeIsRefused) {
  Run("2.15.0", "graylog/graylog-datanode:6.1.4");
  EXPECT_THAT(To("6.2.0"), HasSubstr("together with Graylog"));
}

TEST_F(TargetsTest, APlanWithoutWorkIsDoneForACampaignAndCannotStart) {
  ASSERT_EQ(To("patch"), "nothing");
  const auto plan = std::make_shared<const rollout::Plan>(
      rollout::MakeEmptyPlan(PlanId("1"), result_, spec_, world_));
  const campaign::PlanView view = ViewOf(plan, request_, world_.hosts);
  EXPECT_EQ(view.verdict, campaign::PlanView::Verdict::kThere);
  EXPECT_THAT(view.reason, HasSubstr("no newer allowed tag"));
  Refusal refusal;
  EXPECT_THAT(Message(MayStart(*plan, world_.at, &refusal, spec_)), HasSubstr("nothing to start"));
}

TEST_F(TargetsTest, ACampaignsClusterIsDoneAfterTheLastHopOfItsOwnTarget) {
  rollout::Plan plan = rollout::testing::HealthyPlan();
  plan.request.resolved = true;
  request_.to_version = "latest";
  rollout::Rollout run;
  run.plan = std::make_shared<const rollout::Plan>(plan);
  EXPECT_TRUE(ViewOf(run, request_).at_last_version);
  plan.request.final_version = "3.2.0";
  run.plan = std::make_shared<const rollout::Plan>(plan);
  EXPECT_FALSE(ViewOf(run, request_).at_last_version);
}

TEST_F(TargetsTest, AfterAFailureARangeTakesOnlyNewerReleases) {
  Run("2.19.1", "r/opensearch:2.19.1");
  AddReturn("3.2.0", rollout::Phase::kAborted);
  EXPECT_EQ(To("3"), "nothing");
  EXPECT_EQ(To("latest"), "2.19.10");
  EXPECT_EQ(To("patch"), "2.19.10") << "3.2.0 is outside this range";
  AddReturn("2.19.10", rollout::Phase::kPaused);
  EXPECT_EQ(To("patch"), "nothing");
  EXPECT_TRUE(result_.lookup.rejected);
  EXPECT_EQ(result_.lookup.supersedes, "");
  std::erase(hosts_.registry->tags, "2.19.10");
  EXPECT_EQ(To("patch"), "nothing");
  EXPECT_THAT(result_.lookup.reason, HasSubstr("the upgrade to 2.19.10 failed"));
  hosts_.registry->tags.emplace_back("2.19.11");
  EXPECT_EQ(To("patch"), "2.19.11");
  EXPECT_EQ(
      result_.lookup,
      (rollout::ReleaseLookup{.supersedes = "to-2.19.10", .series = "2.19", .release = "2.19.11"}));
  history_.front().members[1].node.NewImageSeen();
  To("patch");
  EXPECT_EQ(result_.lookup.supersedes, "") << "a node still runs the failed release";
}

TEST_F(TargetsTest, ACampaignKeepsTheReleaseOfItsEarlierWaves) {
  Run("2.19.1", "r/opensearch:2.19.1");
  for (const char* range : {"patch", "2", "latest"}) {
    request_.earlier_releases.clear();
    const std::string first = To(range);
    request_.earlier_releases = {{result_.lookup.series, result_.lookup.release}};
    hosts_.registry->tags.push_back(first + "1");
    EXPECT_EQ(To(range), first);
    EXPECT_EQ(result_.lookup.held_back, "");
    hosts_.registry->tags.pop_back();
  }
  request_.earlier_releases = {{"2.17", "2.17.1"}};
  EXPECT_EQ(To("patch"), "2.19.10") << "another series";
}

TEST_F(TargetsTest, AFailureOnAnotherSelectedClusterCounts) {
  request_.rejected_elsewhere = {{"2.19.10", "alpha"}};
  EXPECT_EQ(To("2"), "nothing");
  EXPECT_THAT(result_.lookup.reason, HasSubstr("on alpha"));
  EXPECT_EQ(To("2.19.10"), "2.19.10");
}

TEST_F(TargetsTest, TheEnginesAnswersCoverOnlyPatches) {
  hosts_.registry = fleet::ImageTags{{"2.17.1"}, "", "no list", true};
  for (const std::string range : {"patch", "2.17", "2", "latest"}) {
    EXPECT_EQ(To(range), "nothing");
    EXPECT_EQ(result_.lookup.incomplete.empty(), range == "patch" || range == "2.17") << range;
  }
  hosts_.registry->has_patches = false;
  To("patch");
  EXPECT_EQ(result_.lookup.incomplete, "no list");
}

TEST_F(TargetsTest, ARevisionMatchesAnyNumberAndAnotherFormIsNamed) {
  Run("2.19.1", "r/opensearch:2.19.1-debian-12-r3");
  hosts_.registry->tags = {"2.19.4-debian-12-r10", "2.19.4-debian-12-r9", "2.19.5-debian-13-r0"};
  for (const char* to : {"patch", "2.19.4"}) {
    for (const char* image : {"", "r/opensearch:{version}-debian-12-r3"}) {
      EXPECT_EQ(To(to, image), "2.19.4");
      EXPECT_EQ(result_.image, "r/opensearch:{version}-debian-12-r10");
    }
  }
  To("2.19.4", "r/opensearch:{version}-debian-12-r9");
  EXPECT_EQ(result_.image, "r/opensearch:{version}-debian-12-r9") << "it was named, and exists";
  Run("2.19.4", "r/opensearch:2.19.4-debian-12-r9");
  EXPECT_EQ(To("patch"), "nothing");
  EXPECT_THAT(result_.lookup.reason, HasSubstr("--image r/opensearch:2.19.5-debian-13-r0"));
}

TEST_F(TargetsTest, ARangeStaysWithinAVendorsMajorVersionAndGraylog4Within1) {
  Run("2.19.1", "r/wazuh-indexer:4.14.3");
  hosts_.registry->tags = {"1.3.20", "2.15.0", "4.14.3", "5.0.0"};
  EXPECT_EQ(To("latest"), "nothing");
  EXPECT_EQ(result_.lookup.held_back, "5.0.0");
  Run("1.3.2", "r/opensearch:1.3.2", "graylog/graylog:4.3");
  EXPECT_EQ(To("latest"), "1.3.20");
}

TEST_F(TargetsTest, ARangeWaitsForAYoungReleaseAndHoldsBackOneOfUnknownAge) {
  using std::chrono::days;
  request_.min_release_age = days(3);
  EXPECT_EQ(To("2.19"), "nothing");
  hosts_.ages = {{"r/opensearch:2.19.10", days(1)}, {"r/opensearch:2.19.4", days(3)}};
  EXPECT_EQ(To("2.19"), "2.19.4");
  EXPECT_EQ(To("2.19.10"), "2.19.10");
  hosts_.ages["r/opensearch:2.19.4"] = days(2);
  EXPECT_EQ(To("2.19"), "nothing");
  EXPECT_EQ(result_.lookup.held_back, "") << "waiting is no failure";
}

}  // namespace
}  // namespace drover::driver
