#include "agent/compose/project/compose_cli.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/compose/project/accounts.h"
#include "tests/unit/agent/compose/fake_command_runner.h"
#include "tests/unit/agent/compose/fake_engine.h"

namespace drover::agent {
namespace {

using testing::ElementsAre;

ProjectPlace Place(const std::string& made_by = "") {
  ProjectPlace place;
  place.name = "lab";
  place.working_dir = "/srv/lab";
  place.files = {"/srv/lab/compose.yaml", "/srv/lab/more.yaml"};
  place.made_by = made_by;
  return place;
}

// A host whose spellings have these versions; empty means it is not there.
FakeCommandRunner::Handler Host(const std::string& plugin, const std::string& standalone) {
  return [plugin, standalone](const std::string& line) -> StatusOr<CommandResult> {
    if (line == "docker compose version --short") {
      return plugin.empty() ? Printed("", 125, "unknown command") : Printed(plugin + "\n");
    }
    if (line == "docker-compose version --short") {
      if (standalone.empty()) return NotFound("Could not run docker-compose");
      return Printed(standalone + "\n");
    }
    return CommandResult();
  };
}

// The commands of every verb, after the questions for versions.
std::vector<std::string> AllVerbs(const std::string& plugin, const std::string& standalone,
                                  const ProjectPlace& place) {
  FakeCommandRunner runner(Host(plugin, standalone));
  ComposeCli compose(&runner, "/run/x.sock");
  EXPECT_TRUE(compose.Config(place, {}, {}).ok());
  EXPECT_TRUE(compose.Stop(place, "os1", 30, "", {}).ok());
  EXPECT_TRUE(compose.Stop(place, "os1", -1, "", {}).ok());
  EXPECT_TRUE(compose.Up(place, {"os1", false, true}, {}).ok());
  EXPECT_TRUE(compose.Up(place, {"os1", true, true}, {}).ok());
  for (const Command& command : runner.commands()) {
    // `config` needs no Engine.
    const bool config = std::ranges::count(command.argv, "config") > 0;
    EXPECT_THAT(command.environment,
                testing::IsSupersetOf({testing::Pair("DOCKER_HOST", config ? "unix:///dev/null"
                                                                           : "unix:///run/x.sock"),
                                       testing::Pair("COMPOSE_REMOVE_ORPHANS", "false")}));
    EXPECT_TRUE(command.clean_environment);
  }
  std::vector<std::string> lines = runner.lines();
  lines.erase(lines.begin(), lines.begin() + 2);
  return lines;
}

TEST(ComposeCli, GoldenCommandsOfThePlugin) {
  const std::string head =
      "docker compose --project-directory /srv/lab -p lab -f /srv/lab/compose.yaml -f "
      "/srv/lab/more.yaml ";
  EXPECT_THAT(AllVerbs("2.26.1", "", Place()),
              ElementsAre(head + "config --format json", head + "stop -t 30 os1", head + "stop os1",
                          head + "up -d --no-deps --no-build os1",
                          head + "up -d --no-deps --no-build --force-recreate os1"));
}

TEST(ComposeCli, GoldenCommandsOfV1) {
  const std::string head =
      "docker-compose --project-directory /srv/lab -p lab -f /srv/lab/compose.yaml -f "
      "/srv/lab/more.yaml ";
  EXPECT_THAT(AllVerbs("", "1.29.2", Place()),
              ElementsAre(head + "config", head + "stop -t 30 os1", head + "stop os1",
                          head + "up -d --no-deps --no-build os1",
                          head + "up -d --no-deps --no-build --force-recreate os1"));
}

TEST(ComposeCli, StandaloneV2SpeaksLikeThePlugin) {
  const auto lines = AllVerbs("", "v2.39.4", Place());
  EXPECT_THAT(lines[0], testing::StartsWith("docker-compose --project-directory"));
  EXPECT_THAT(lines[0], testing::EndsWith("config --format json"));
}

TEST(ComposeCli, StaysWithV1WhereV1MadeTheContainers) {
  EXPECT_THAT(AllVerbs("2.26.1", "1.29.2", Place("1.29.2"))[0],
              testing::StartsWith("docker-compose "));
  EXPECT_THAT(AllVerbs("2.26.1", "1.29.2", Place("2.26.1"))[0],
              testing::StartsWith("docker compose "));
  EXPECT_THAT(AllVerbs("2.26.1", "1.29.2", Place())[0], testing::StartsWith("docker compose "));
  EXPECT_THAT(AllVerbs("5.0.0", "", Place("1.29.2"))[0], testing::StartsWith("docker compose "));
}

TEST(ComposeCli, PassesTheEnvFilesOfTheLabels) {
  ProjectPlace place = Place();
  place.env_files = {"/srv/lab/prod.env"};
  EXPECT_THAT(AllVerbs("2.26.1", "", place)[1],
              testing::HasSubstr("-f /srv/lab/more.yaml --env-file /srv/lab/prod.env stop -t 30"));
}

TEST(ComposeCli, AsksForTheServicesOfEveryProfile) {
  FakeCommandRunner runner(Host("2.26.1", ""));
  ComposeCli compose(&runner, "/run/x.sock");
  ASSERT_TRUE(compose.Config(Place(), {"a", "b"}, {}).ok());
  EXPECT_THAT(runner.lines().back(),
              testing::EndsWith("more.yaml --profile a --profile b config --format json"));
}

TEST(ComposeCli, APluginThatIsGoneIsSaidAndLookedForAgain) {
  bool there = true;
  FakeCommandRunner runner([&there](const std::string& line) -> StatusOr<CommandResult> {
    if (!there) return Printed("", 125, "unknown flag: --project-directory");
    return line.ends_with("--short") ? Printed("2.26.1\n") : CommandResult();
  });
  ComposeCli compose(&runner, "/run/x.sock");
  EXPECT_TRUE(compose.Config(Place(), {}, {}).ok());
  there = false;

  const auto gone = compose.Config(Place(), {}, {});

  EXPECT_THAT(Message(gone.status()),
              testing::HasSubstr("`docker compose` plugin is no longer installed"));
  there = true;
  EXPECT_TRUE(compose.Config(Place(), {}, {}).ok());
}

TEST(ComposeCli, FindsBothSpellingsAndRemembersThem) {
  FakeCommandRunner runner(Host("v2.26.1-ds1", "docker-compose version 1.29.2, build unknown"));
  ComposeCli compose(&runner, "/run/x.sock");
  const auto spellings = compose.Spellings();
  ASSERT_EQ(spellings.size(), 2u);
  EXPECT_EQ(spellings[0].spelling, "docker compose");
  EXPECT_EQ(spellings[0].version, "2.26.1-ds1");
  EXPECT_EQ(spellings[1].spelling, "docker-compose");
  EXPECT_EQ(spellings[1].version, "1.29.2");
  EXPECT_TRUE(spellings[1].is_v1());
  compose.Spellings();
  EXPECT_EQ(runner.lines().size(), 2u);
  compose.Forget();
  compose.Spellings();
  EXPECT_EQ(runner.lines().size(), 4u);
  EXPECT_TRUE(runner.deadlines_set());
}

TEST(ComposeCli, DoesNotRememberAnAnswerThatCameTooLate) {
  FakeCommandRunner runner([](const std::string& line) -> StatusOr<CommandResult> {
    if (line.rfind("docker-compose", 0) == 0) return Printed("1.29.2\n");
    CommandResult late = Printed("", 143);
    late.timed_out = true;
    return late;
  });
  ComposeCli compose(&runner, "/run/x.sock");
  EXPECT_EQ(compose.Spellings().size(), 1u);
  EXPECT_EQ(compose.Spellings().size(), 1u);
  EXPECT_EQ(runner.lines().size(), 4u);
}

// The last command of an `up` on an Engine of this version; or the error.
std::string UpOn(const std::string& engine_version, const std::string& plugin,
                 const std::string& standalone, const UpRequest& request) {
  FakeEngine engine;
  engine.version = engine_version;
  FakeCommandRunner runner(Host(plugin, standalone));
  ComposeCli compose(&runner, "/run/x.sock", &engine);
  const auto result = compose.Up(Place("1.29.2"), request, {});
  return result.ok() ? runner.lines().back() : Message(result.status());
}

TEST(ComposeCli, LeavesV1WhereTheEngineHasOutgrownIt) {
  const UpRequest up{"os1", true, true};
  EXPECT_THAT(UpOn("25.0.5", "2.26.1", "1.29.2", up), testing::StartsWith("docker-compose "));
  EXPECT_THAT(UpOn("26.0.0", "2.26.1", "1.29.2", up), testing::StartsWith("docker compose "));
  EXPECT_THAT(UpOn("29.1.0", "", "1.29.2", up),
              testing::AllOf(testing::HasSubstr("docker-compose 1.29.2 cannot"),
                             testing::HasSubstr("Engine 29.1.0"),
                             testing::HasSubstr("install the docker compose plugin")));
}

// `pull_policy: always` would bring another image than the one that was checked.
TEST(ComposeCli, PullsNothingWhereItIsNotAsked) {
  const UpRequest up{"os1"};
  EXPECT_THAT(UpOn("20.10.24", "2.8.0", "", up), testing::EndsWith("--no-build --pull never os1"));
  EXPECT_THAT(UpOn("20.10.24", "5.0.1", "", up), testing::EndsWith("--no-build --pull never os1"));
  EXPECT_THAT(UpOn("20.10.24", "2.7.0", "", up), testing::EndsWith("--no-build os1"));
  EXPECT_THAT(UpOn("20.10.24", "", "1.29.2", up), testing::EndsWith("--no-build os1"));
  EXPECT_THAT(UpOn("20.10.24", "2.26.1", "", {"os1", false, true}),
              testing::EndsWith("--no-build os1"));
}

std::map<std::string, std::string> EnvironmentOf(const ProjectPlace& place) {
  FakeCommandRunner runner(Host("2.26.1", ""));
  ComposeCli compose(&runner, "/run/x.sock");
  EXPECT_TRUE(compose.Config(place, {}, {}).ok());
  std::map<std::string, std::string> result;
  const Command last = runner.commands().back();
  for (const auto& [name, value] : last.environment) result[name] = value;
  return result;
}

TEST(ComposeCli, RunsInTheFolderAndWithTheHomeOfWhoeverStartedTheProject) {
  unsetenv("DOCKER_CONFIG");
  setenv("HOME", "/root", 1);
  ProjectPlace place = Place();
  auto environment = EnvironmentOf(place);
  EXPECT_EQ(environment["PWD"], "/srv/lab");
  EXPECT_EQ(environment["HOME"], "/root");
  EXPECT_EQ(environment.count("DOCKER_CONFIG"), 0u);
  place.started_in = "/srv";
  place.home = "/home/ops";
  environment = EnvironmentOf(place);
  EXPECT_EQ(environment["PWD"], "/srv");
  EXPECT_EQ(environment["HOME"], "/home/ops");
  // Credentials and plugins are the agent's.
  EXPECT_EQ(environment["DOCKER_CONFIG"], "/root/.docker");
  setenv("DOCKER_CONFIG", "/etc/docker-cli", 1);
  EXPECT_EQ(EnvironmentOf(place)["DOCKER_CONFIG"], "/etc/docker-cli");
  unsetenv("DOCKER_CONFIG");
}

TEST(ComposeCli, SaysWhenThereIsNoCompose) {
  FakeCommandRunner runner(Host("", ""));
  ComposeCli compose(&runner, "/run/x.sock");
  const auto result = compose.Config(Place(), {}, {});
  EXPECT_EQ(result.status().code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(result.status()), testing::HasSubstr("install one"));
  EXPECT_THAT(Message(result.status()), testing::HasSubstr(AgentUser() + ", the agent's user"));
}

TEST(ComposeCli, PullsByTheDockerCli) {
  FakeCommandRunner runner;
  ComposeCli compose(&runner, "/run/x.sock");
  ASSERT_TRUE(compose.Pull("r:5000/os:2", "", {}).ok());
  EXPECT_THAT(runner.lines(), ElementsAre("docker pull r:5000/os:2"));
}

TEST(ComposeCli, VersionDevCountsAsCurrent) {
  FakeCommandRunner runner(Host("dev", ""));
  ComposeCli compose(&runner, "/run/x.sock");
  ASSERT_TRUE(compose.Up(Place("dev"), {"os1", false, false}, {}).ok());
  EXPECT_THAT(runner.lines().back(), testing::HasSubstr("--pull never"));
  EXPECT_EQ(compose.Spellings().at(0).version, "dev");
}

}  // namespace
}  // namespace drover::agent
