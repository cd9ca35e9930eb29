// The parts of single-host mode that need no other program.
#include <gmock/gmock.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/files.h"
#include "controller/cli/local/calls.h"
#include "controller/cli/local/cluster_file.h"
#include "controller/cli/local/hints.h"
#include "controller/cli/local/planning.h"
#include "controller/cli/local/policy.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/render/line.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli::local {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kFile[] = R"(# a note
name: search
stay: "2.19"
endpoints: {via: agents, scheme: https, port: 9201}
members: [{host: h1, project: shop, service: os}]
companions: [{host: h1, project: shop, service: ui, image: "ui:{version}"}]
)";

class LocalPartsTest : public CliTest {
 protected:
  LocalPartsTest() {
    env_.commands = {"rollout", "status"};
    env_.executable = "/opt/my drover/bin/drover";
    variables_["DROVER_AGENT_POLICY"] = Path("agent.yaml");
    variables_["DROVER_ADDRESS"] = "unix://" + Path("fleet.sock");
  }

  Hints MakeHints(const std::string& state = kLocalDirectory) const { return {env_, {state}}; }

  const LocalState state_{Path(".")};
};

TEST_F(LocalPartsTest, HintsRepeatTheWayThatTheProgramWasRun) {
  EXPECT_EQ(MakeHints().Rewrite("see: drover status"), "see: drover --local status");
  variables_["SUDO_USER"] = "ops";
  env_.is_root = true;
  EXPECT_EQ(Hints(env_).Rewrite("drover status, sudo drover rollout ls, the user drover can"),
            "sudo drover status, sudo drover rollout ls, the user drover can");
  env_.program = "./bin/drover";
  const Hints hints = MakeHints("/srv/state");
  const std::string typed = hints.Rewrite("(drover rollout watch 7f)");
  EXPECT_EQ(
      typed,
      "(sudo DROVER_LOCAL_DIR=/srv/state '/opt/my drover/bin/drover' --local rollout watch 7f)");
  EXPECT_EQ(hints.Rewrite(typed), typed);
  EXPECT_EQ(hints.Rewrite("in /var/lib/drover-agent/files/copies/a"),
            "in /srv/state/agent/files/copies/a");
  const std::string prose = "user drover (401), drover statuses, my-drover status, drover ";
  EXPECT_EQ(hints.Rewrite(prose), prose);
}

TEST_F(LocalPartsTest, WithoutAControllerHintsNeedNoOption) {
  if (std::filesystem::exists("/run/drover")) GTEST_SKIP() << "this machine has a controller";
  variables_.erase("DROVER_ADDRESS");
  EXPECT_EQ(MakeHints().Rewrite("see: drover status"), "see: drover status");
  variables_["SUDO_USER"] = "ops";
  env_.is_root = true;
  const std::string typed = MakeHints().Rewrite("see: drover status");
  EXPECT_EQ(typed, "see: sudo drover status");
  EXPECT_EQ(MakeHints().Rewrite(typed), typed);
}

TEST_F(LocalPartsTest, AFullStopDoesNotChangeAPath) {
  Hints hints = MakeHints();
  hints.KeepPathCommand("rollout abort .", "rollout abort shop");
  const std::string typed = hints.Rewrite("Run drover rollout abort shop. Then wait.");
  EXPECT_EQ(typed, "Run drover rollout abort . Then wait.");
  EXPECT_EQ(hints.Rewrite(typed), typed);
}

TEST_F(LocalPartsTest, HintsNameNoSystemdUnit) {
  for (const std::string unit : {"drover-agent", "drover-controller"}) {
    EXPECT_EQ(MakeHints().Rewrite("run `systemctl status " + unit + "`"),
              "run `drover --local status`");
  }
}

TEST_F(LocalPartsTest, AHintIsRewrittenBeforeItsSentenceIsWrapped) {
  View view;
  view.width = 20;
  view.rewrite = [this](const std::string& text) { return MakeHints().Rewrite(text); };
  Lines lines{Line("drover status")};
  AppendWrapped(lines, "continue with drover status", 0, Tone::kPlain, view);
  view.width = 0;
  EXPECT_EQ(Print(lines, view), "drover --local status\ncontinue with\ndrover --local status\n");
}

TEST_F(LocalPartsTest, InJsonOnlyAdviceIsRewritten) {
  v1::Rollout rollout;
  rollout.set_reason("drover status said so");
  rollout.add_next_commands("drover status");
  rollout.add_actions()->set_command("drover rollout abort 7f");
  MakeHints().Rewrite(rollout);
  EXPECT_EQ(rollout.reason(), "drover status said so");
  EXPECT_THAT(rollout.next_commands(), ElementsAre("drover --local status"));
  EXPECT_EQ(rollout.actions(0).command(), "drover --local rollout abort 7f");
}

TEST_F(LocalPartsTest, AGeneratedFileIsTheUsersOnceItIsEdited) {
  const ClusterFile own = *ClusterFile::Parse(kFile, "f");
  EXPECT_FALSE(own.WithLogin("admin", "/p")->is_generated);
  const ClusterFile generated = *own.AsGenerated("logs")->WithLogin("admin", "/p");
  EXPECT_TRUE(generated.is_generated);
  EXPECT_EQ(generated.name, "logs");
  EXPECT_EQ(generated.password_file, "/p");
  EXPECT_FALSE(ClusterFile::Parse(generated.text + "files: external\n", "f")->is_generated);
}

TEST_F(LocalPartsTest, AFileForOneHostBecomesLocalAndKeepsItsValues) {
  const ClusterFile file = *ClusterFile::Parse(kFile, "f")->OnLocalHost();
  EXPECT_THAT(file.text, AllOf(HasSubstr("stay: \"2.19\""), Not(HasSubstr("h1"))));
  EXPECT_THAT(file.members, ElementsAre(ServiceRef{kLocalHost, "shop", "os"}));
  EXPECT_THAT(file.images, ElementsAre("ui:{version}"));
  EXPECT_EQ(file.port, 9201);
  const auto two = ClusterFile::Parse("members: [{host: h1}, {host: h2}]", "f")->OnLocalHost();
  EXPECT_THAT(Message(two.status()), HasSubstr("h1 and h2"));
  for (const char* odd : {"", "text", "[1]", "members: 3\nauth: []\nendpoints: {port: x}"}) {
    EXPECT_TRUE(ClusterFile::Parse(odd, "f")->members.empty()) << odd;
  }
}

TEST_F(LocalPartsTest, ThePolicyKeepsEarlierGrantsAndTakesOnlyRepositories) {
  Grants first{{"/srv/a: #b"}, {}, {9200}};
  for (const char* image : {"r.example:5000/os:2@sha256:ab", "ui:{version}", "*", "a b", ""}) {
    first.AddImage(image);
  }
  ASSERT_TRUE(Grant(state_, first).ok());
  ASSERT_TRUE(Grant(state_, {{"/srv/c"}, {}, {9201}}).ok());
  EXPECT_EQ(*ReadFile(state_.Policy()),
            "project_roots:\n  - \"/srv/a: #b\"\n  - /srv/c\nimages:\n  - r.example:5000/os\n  - "
            "ui\nverbs: all\nreach: [9200, 9201]\n");
}

TEST_F(LocalPartsTest, TheOwnersPolicyWinsUnlessItIsThePackagesEmptyOne) {
  const std::string path = variables_["DROVER_AGENT_POLICY"];
  EXPECT_EQ(OwnersPolicy(env_), std::nullopt);
  ASSERT_TRUE(WriteFileAtomically(path, "project_roots: []\nimages: []\nverbs: []\n").ok());
  EXPECT_EQ(OwnersPolicy(env_), std::nullopt);
  for (const char* text : {"project_roots: [/srv]", "project_root: [/srv]", "verbs: [", "text"}) {
    ASSERT_TRUE(WriteFileAtomically(path, text).ok());
    EXPECT_EQ(OwnersPolicy(env_), path) << text;
  }
}

TEST_F(LocalPartsTest, TheAgentGetsAFixedEnvironmentAndKeepsItsEngine) {
  variables_.insert({{"PATH", "/usr/bin"},
                     {"SUDO_USER", "-"},
                     {"DOCKER_HOST", "unix:///a.sock"},
                     {"COMPOSE_FILE", "other.yml"}});
  const ProcessVariables first = *ChildVariables(env_, state_);
  EXPECT_THAT(first.at("PATH"), HasSubstr(":/usr/local/bin:"));
  EXPECT_FALSE(first.contains("COMPOSE_FILE"));
  EXPECT_TRUE(*SaveVariables(state_, first));
  variables_.erase("DOCKER_HOST");
  EXPECT_FALSE(*SaveVariables(state_, *ChildVariables(env_, state_)));
  variables_["DOCKER_HOST"] = "unix:///b.sock";
  EXPECT_THAT(Message(ChildVariables(env_, state_).status()), HasSubstr("unix:///a.sock"));
}

TEST_F(LocalPartsTest, ADockerConfigurationLastsOnlyWhileItsRolloutIsOpen) {
  const auto run = [this](const std::string& config) {
    variables_["DOCKER_CONFIG"] = config;
    ProcessVariables variables = *ChildVariables(env_, state_);
    EXPECT_TRUE(SaveVariables(state_, variables).ok());
    return variables["DOCKER_CONFIG"];
  };
  run("/home/alice/.docker");
  EXPECT_EQ(run(""), "");

  run("/home/alice/.docker");
  TrackDockerConfig(state_, true);
  EXPECT_EQ(run("/home/bob/.docker"), "/home/bob/.docker");
  TrackDockerConfig(state_, true);
  EXPECT_EQ(run(""), "/home/alice/.docker");
  EXPECT_THAT(DescribeDockerConfig(env_, *ChildVariables(env_, state_)),
              HasSubstr("/home/alice/.docker, with which the open rollout began"));
  TrackDockerConfig(state_, false);
  EXPECT_EQ(run(""), "");

  TrackDockerConfig(state_, true);
  run("/home/bob/.docker");
  TrackDockerConfig(state_, true);
  EXPECT_EQ(run(""), "") << "root began this rollout";
}

TEST_F(LocalPartsTest, MistakesAreRefusedBeforeAnythingStarts) {
  const std::map<std::vector<std::string>, std::string> cases = {
      {{"upgrade", "/srv/my search", "--to", "2.19.4"},
       "sudo drover upgrade '/srv/my search' --to"},
      {{"--local", "status"}, "must run as root"},
      {{"upgrade", ".", "--to", "newest"}, "is not a version"},
      {{"restart", ".", "--all"}, "cannot be combined"},
      {{"restart", ".", "--context", "prod"}, "selects single-host mode"},
      {{"restart", ".", "--password-file", "/no/such"}, "/no/such does not exist"},
      {{"restart", "search", "--cluster-file", "f"}, "need the path of a project"},
      {{"restart", "search", "--user", "admin"}, "need a path or --local"},
      {{"rollout", "resume", "."}, "must run as root"},
      {{"leftovers", "."}, "sudo drover leftovers ."}};
  for (const auto& [arguments, message] : cases) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError) << message;
    EXPECT_THAT(result.err, HasSubstr(message));
  }
}

}  // namespace
}  // namespace drover::cli::local
