// Two clusters on the same hosts, rolled by one request.
#include <gmock/gmock.h>

#include <iostream>
#include <map>

#include "tests/lab/fault_fixture.h"

namespace drover::lab {
namespace {

using testing::HasSubstr;

constexpr char kFrom[] = "2.19.1";
constexpr char kTo[] = "2.19.4";
const Arguments kClusters = {"twin-a", "twin-b"};

class CampaignTest : public LabTest {
 protected:
  void SetUp() override {
    LabTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    MustLab({"images", kFrom, kTo});
    Lab({"down", "--cluster", "steady"});  // memory for two clusters
    int offset = 200;
    for (const std::string& name : kClusters) {
      EnsureCluster(name, kFrom, {"--port-offset", std::to_string(offset), "--style", "plain"});
      offset += 50;  // nodes use two ports, 100 apart
      const std::string path = LabHome() + "/" + name + "-applied.yaml";
      WriteText(path,
                ReadText(LabHome() + "/clusters/" + name + ".yaml") + "labels: {suite: twins}\n");
      const Outcome apply = Drover({"cluster", "apply", path});
      ASSERT_EQ(apply.exit_code, 0) << apply.out << apply.err;
      MustLab({"load", "start", name});
      MustLab({"evidence", "save", name});
    }
    feed_ = std::make_unique<Feed>();
    ASSERT_FALSE(HasFailure()) << "the clusters are not up";
  }

  void TearDown() override {
    if (IsSkipped()) return;
    if (HasFailure() && feed_) {
      for (const json& event : feed_->Events()) std::cerr << event.dump() << "\n";
    }
    feed_.reset();
    for (const std::string& name : kClusters) Lab({"down", "--cluster", name});
    if (HasFailure()) Lab({"drover", "down"});
  }

  // Every member of both was stopped and started once, and nothing was lost meanwhile.
  void ExpectKept(const std::string& version) {
    for (const std::string& name : kClusters) {
      const json load = MustLab({"load", "stop", name}).Json();
      EXPECT_GT(load["acknowledged"], 0);
      EXPECT_EQ(load["verified"], load["acknowledged"]);
      EXPECT_EQ(load["lost"], 0);
      EXPECT_EQ(load["failed_after_retries"], 0) << load;
      const json found = MustLab({"evidence", "compare", name}).Json();
      for (const auto& [node, runs] : found["versions"]["after"].items()) {
        EXPECT_EQ(runs, version) << name << " " << node;
      }
      EXPECT_TRUE(found["settings"]["equal"]) << found["settings"];
      EXPECT_TRUE(found["documents"]["equal"]) << found["documents"];
      for (const auto& [member, container] : found["containers"].items()) {
        EXPECT_EQ(container["stops"], 1) << name << " " << member << ": " << container;
        EXPECT_EQ(container["starts"], 1) << name << " " << member << ": " << container;
      }
    }
  }

  // From a member's stop to its recovery no member of another cluster on that host is stopped.
  void ExpectHostsWorkedOnByOneAtATime() {
    std::map<std::string, std::string> worked_on;  // host → rollout
    int turns = 0;
    for (const json& event : feed_->Events()) {
      if (event["kind"] != "member.step") continue;
      const std::string host = event["host"], rollout = event["rollout_id"];
      const std::string to = event["fields"]["to"];
      if (to == "STOP") {
        EXPECT_TRUE(worked_on[host].empty() || worked_on[host] == rollout)
            << host << " is worked on by " << worked_on[host] << " and " << rollout;
        worked_on[host] = rollout;
        ++turns;
      } else if (to == "RECOVERED" || to == "DONE") {
        worked_on[host].clear();
      }
    }
    EXPECT_EQ(turns, 6);
  }

  std::unique_ptr<Feed> feed_;
};

TEST_F(CampaignTest, BothAtOnceOnSharedHosts) {
  const Outcome upgrade =
      Drover({"upgrade", "--selector", "suite=twins", "--to", kTo, "--at-once", "2", "--yes"});

  EXPECT_EQ(upgrade.exit_code, 0) << upgrade.out << upgrade.err;
  EXPECT_THAT(upgrade.Text(), HasSubstr("2 done"));
  ExpectKept(kTo);
  ExpectHostsWorkedOnByOneAtATime();
}

}  // namespace
}  // namespace drover::lab
