// The decisions of `drover host add`.
#include <gmock/gmock.h>

#include <string>

#include "controller/cli/host_add/cluster_plan.h"
#include "controller/cli/host_add/embedded.h"
#include "controller/cli/host_add/plan.h"

namespace drover::cli::host_add {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class HostPlanTest : public ::testing::Test {
 protected:
  HostPlanTest() {
    host_.offered_version = fleet_.version;
    host_.needs = {{"/srv/search"}, {"example/opensearch"}, {9200}};
  }

  HostPlan Plan(const std::string& destination = "admin@a") const {
    return PlanHost(destination, host_, agent_, fleet_).value();
  }
  std::string Refusal() const {
    const Status status = CheckRequirements(host_, agent_);
    return Message(status.ok() ? PlanHost("admin@a", host_, agent_, fleet_).status() : status);
  }

  void Install(const std::string& digest = "new", const std::string& version = "0.2.0+new") {
    host_.policy = Plan().policy;
    host_.program.digest = digest;
    host_.program.version = version;
    host_.unit = {.path = kUnitPath, .enabled = true, .active = true, .runs_program = true};
    host_.enrollment = {"id", "a", "control:7441", "ca"};
    fleet_.hosts = {{"id", "a", true}};
  }

  HostFacts host_ = HostFacts::From({{"platform", "Linux x86_64"},
                                     {"hostname", "debian"},
                                     {"systemd", "yes"},
                                     {"docker", "yes"},
                                     {"program", "/usr/local/bin/drover-agent"}});
  AgentFile agent_{"", "new", "Linux x86_64"};
  FleetFacts fleet_{"0.2.0+new", "ca", "control:7441", {}};
};

TEST_F(HostPlanTest, ANewHostGetsEverythingAndThenNothing) {
  EXPECT_THAT(Plan().Steps(), ElementsAre("unit", "agent", "policy", "join", "enable", "start"));
  EXPECT_THAT(Plan().unit, AllOf(HasSubstr("\nExecStart=/usr/local/bin/drover-agent run\n"),
                                 HasSubstr("\nNoNewPrivileges=yes\n")));
  Install();
  EXPECT_THAT(Plan().Steps(), IsEmpty());
  EXPECT_THAT(Plan().notes, IsEmpty());
}

TEST_F(HostPlanTest, EachMissingRequirementIsNamed) {
  host_.unit.masked = true;
  EXPECT_THAT(Refusal(), HasSubstr("masked"));
  host_.docker_is_snap = true;
  EXPECT_THAT(Refusal(), HasSubstr("from the snap"));
  host_.has_docker = false;
  EXPECT_THAT(Refusal(), HasSubstr("Docker does not run"));
  host_.has_systemd = false;
  EXPECT_THAT(Refusal(), HasSubstr("systemd does not run"));
  host_.platform = "Linux aarch64";
  EXPECT_THAT(Refusal(), HasSubstr("aarch64"));
}

TEST_F(HostPlanTest, AnUpdateReplacesOnlyTheShippedUnit) {
  Install("old", "0.2.0+old");
  EXPECT_THAT(Plan().Steps(), ElementsAre("unit", "agent", "start"));
  host_.unit.path = "/etc/systemd/system/drover-agent.service";
  EXPECT_THAT(Plan().Steps(), ElementsAre("agent", "start"));
}

TEST_F(HostPlanTest, AnInterruptedUpdateStillRestarts) {
  Install();
  host_.unit.runs_program = false;
  EXPECT_THAT(Plan().Steps(), ElementsAre("start"));
}

TEST_F(HostPlanTest, APackagedOrPossiblyNewerAgentStays) {
  const auto expect_stays = [this](const char* why) {
    EXPECT_THAT(Plan().Steps(), IsEmpty());
    EXPECT_THAT(Plan().notes, ElementsAre(HasSubstr(why)));
  };
  Install("other", "0.10.0+other");
  expect_stays("it is newer");
  host_.program.version = fleet_.version = "0.2.0+other";
  expect_stays("the controller is 0.2.0+other");
  fleet_.version = host_.offered_version;
  host_.program.packaged = true;
  expect_stays("a package owns it");
}

TEST_F(HostPlanTest, AGeneratedPolicyOnlyGrowsAndKeepsPathsAsText) {
  Install();
  const std::string path = "/srv/it's \"a\": #b\nverbs: []";
  host_.needs.project_roots = {path};
  EXPECT_THAT(Plan().Steps(), ElementsAre("policy"));
  local::Grants written;
  ASSERT_TRUE(local::AddGrantsOf(Plan().policy, "policy", written).ok());
  EXPECT_THAT(written.project_roots, ElementsAre(path, "/srv/search"));
}

TEST_F(HostPlanTest, APolicyThatSomebodyWroteStays) {
  host_.denied = {"reach: 9200"};
  for (const std::string& text :
       std::vector<std::string>{"", "[", "project_roots: []\n", Plan().policy + "# mine\n",
                                std::string(kPackagedPolicy) + "reach: [1]\n"}) {
    host_.policy = text;
    EXPECT_EQ(Plan().policy, "") << text;
    EXPECT_THAT(Plan().notes, ElementsAre(HasSubstr("does not allow reach: 9200")));
  }
  host_.policy = kPackagedPolicy;
  EXPECT_THAT(Plan().policy, HasSubstr("/srv/search"));
}

TEST_F(HostPlanTest, TheNameIsTheEnrolledTheTypedOrTheHostsOwn) {
  EXPECT_EQ(Plan("ssh://me@a.example").name, "a.example");
  for (const char* typed : {"me@192.0.2.1", "2001:db8::1", "localhost", "ssh://me@gateway:2201"})
    EXPECT_EQ(Plan(typed).name, "debian") << typed;
  Install();
  EXPECT_EQ(Plan("alias").name, "a");
}

TEST_F(HostPlanTest, ATakenNameIsRefusedUnlessAJoinWasCutOff) {
  fleet_.hosts = {{"other", "a", false}};
  EXPECT_THAT(Refusal(), HasSubstr("another machine is enrolled as a"));
  host_.enrollment.pending = true;
  EXPECT_TRUE(Plan().joins);
}

TEST_F(HostPlanTest, OnlyAHostOfThisControllerEnrollsAgain) {
  Install();
  fleet_.hosts.clear();
  EXPECT_THAT(Plan().Steps(), ElementsAre("join", "start"));
  host_.enrollment.host_name = "earlier";
  EXPECT_EQ(Plan().name, "a");
  fleet_.ca_digest = "another";
  EXPECT_THAT(Refusal(), HasSubstr("belongs to another controller"));
}

TEST_F(HostPlanTest, AnAgentThatRunsInAnotherWayIsLeftAlone) {
  Install("old", "0.1.0+old");
  host_.unit = {};
  EXPECT_THAT(Plan().Steps(), IsEmpty());
  fleet_.hosts[0].connected = false;
  host_.unit = HostFacts::From({{"program", "/usr/bin/docker"}}).unit;
  EXPECT_THAT(Refusal(), HasSubstr("another program"));
}

TEST_F(HostPlanTest, DestinationsMustDifferInMachineAndName) {
  HostFacts other = host_;
  EXPECT_FALSE(CheckDistinct(host_, Plan("a"), "b", other, Plan("b")).ok());
  other.boot_id = "another";
  EXPECT_TRUE(CheckDistinct(host_, Plan("a"), "b", other, Plan("b")).ok());
  EXPECT_FALSE(CheckDistinct(host_, Plan("192.0.2.1"), "b", other, Plan("192.0.2.2")).ok());
}

TEST_F(HostPlanTest, TheControllersOwnAddressIsTriedFirst) {
  AddressSources sources{"", "", {"192.0.2.1", "2001:db8::1"}};
  const auto from = [&](const char* client) { return CandidateAddresses(sources, fleet_, client); };
  EXPECT_THAT(from("2001:db8::1"), ElementsAre("control:7441", "[2001:db8::1]:7441"));
  EXPECT_THAT(from("192.0.2.9"), ElementsAre("control:7441", "192.0.2.9:7441", "192.0.2.1:7441",
                                             "[2001:db8::1]:7441"));
  sources.dialed = "remote:1";
  EXPECT_THAT(from("192.0.2.1"), ElementsAre("control:7441", "remote:1"));
  sources.chosen = "chosen:2";
  EXPECT_THAT(from("192.0.2.1"), ElementsAre("chosen:2"));
}

TEST(ClusterPlanTest, AFileIsUpdatedOnlyIfItIsGeneratedAndLosesNothing) {
  local::ClusterFile registered;
  registered.members = {{"a", "search", "os"}, {"b", "search", "os"}};
  registered.is_generated = registered.has_repository = true;
  local::ClusterFile found = registered;
  EXPECT_EQ(PlanCluster(found, nullptr), ClusterChange::kRegister);
  EXPECT_EQ(PlanCluster(found, &registered), ClusterChange::kNone);
  found.members[1].host = "c";
  EXPECT_EQ(PlanCluster(found, &registered), ClusterChange::kNone);
  found.members.push_back(registered.members[1]);
  EXPECT_EQ(PlanCluster(found, &registered), ClusterChange::kUpdate);
  found.has_repository = false;
  EXPECT_EQ(PlanCluster(found, &registered), ClusterChange::kNone);
  registered.is_generated = registered.has_repository = false;
  EXPECT_EQ(PlanCluster(found, &registered), ClusterChange::kNone);
}

TEST(ClusterFileEditTest, KeepsTheOwnersLinesAndComments) {
  const std::string head =
      "# ours\nname: search\nrules: {join_timeout: 20m}   # slow disks\nmembers:\n"
      "  # rack 1\n  - {host: a, project: p, service: s, node: one}  # old\n";
  local::ClusterFile file =
      local::ClusterFile::Parse(head + "  - {host: b, project: p, service: s}\n", "").value();
  file = file.WithMembers({{"c", "p", "s"}}).value().WithoutServices({{"b", "p", "s"}}).value();
  file = file.WithAdminCertificate("/c.pem", "/k.pem").value();
  EXPECT_EQ(file.text, head.substr(0, head.size() - 8) +
                           " # old\n  - {host: c, project: p, service: s}\n"
                           "tls:\n  client_certificate: /c.pem\n  client_key: /k.pem\n");
  EXPECT_FALSE(file.is_generated);
  EXPECT_EQ(file.WithAdminCertificate("", "").value().text.find("client_"), std::string::npos);
  EXPECT_TRUE(file.AsGenerated("search").value().WithLogin("admin", "/p").value().is_generated);
}

}  // namespace
}  // namespace drover::cli::host_add
