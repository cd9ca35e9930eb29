// Hooks and actions, with real processes and a scripted systemd.
#include "agent/compose/hooks/hook_runner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <string>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class HookRunnerTest : public ::testing::Test {
 protected:
  HookRunnerTest() {
    Script("note", "echo \"$* $DROVER_SERVING\" >> notes");
    Script("systemctl", "echo \"$*\" >> calls; [ $2 != show ] || cat unit");
    Script("systemd-run", "echo \"$*\" >> calls");
  }

  void Script(const std::string& name, const std::string& text) {
    dir_.Write(name, "#!/bin/sh\ncd " + dir_.path() + "\n" + text + "\n");
    chmod(dir_.At(name).c_str(), 0755);
  }
  // "@" stands for the test's directory.
  void Allow(std::string text) {
    for (size_t at = text.find('@'); at != std::string::npos; at = text.find('@')) {
      text.replace(at, 1, dir_.path() + "/");
    }
    std::filesystem::remove(dir_.At("policy"));
    dir_.Write("policy", text);
    chmod(dir_.At("policy").c_str(), 0644);
  }
  void Unit(const std::string& state, int started, int status = 0) {
    dir_.Write("unit", "LoadState=loaded\nType=oneshot\nJob=\nActiveState=" + state +
                           "\nInactiveExitTimestampMonotonic=" + std::to_string(started) +
                           "\nExecMainStatus=" + std::to_string(status) + "\n");
  }
  HookRunner Runner(std::optional<Time> booted_at = std::nullopt) {
    return HookRunner(
        {&processes_, &policy_, &clock_, dir_.path(), booted_at, geteuid(), dir_.At("")});
  }
  static v1::StartOperation Order(v1::HookPart part, bool serving = false) {
    v1::StartOperation order;
    order.set_operation_id("r/os-1/hook/" + std::to_string(part));
    order.set_project("lab");
    v1::RunHook& verb = *order.mutable_verb()->mutable_run_hook();
    verb.set_name("x");
    verb.set_part(part);
    verb.set_cluster("logs");
    verb.set_host("h1");
    verb.set_node("os-1");
    verb.set_service("os");
    verb.set_key("r-1");
    verb.set_serving(serving);
    return order;
  }
  v1::OperationEnd Run(v1::HookPart part, bool serving = false) {
    return Runner().Run(Order(part, serving), StopRequest());
  }
  std::string Refusal(v1::HookPart part) { return Runner().Check(Order(part)).message(); }
  // As an agent that stops does.
  void CutOff(v1::HookPart part) {
    StopRequest stop;
    stop.canceled = true;
    Runner().Run(Order(part), stop);
  }
  v1::OperationEnd Examine(v1::HookPart part) {
    return Runner().Examine(Order(part), clock_.Now());
  }
  v1::QueryResult Need() {
    v1::Query query;
    query.mutable_check_action()->set_name("x");
    return Runner().Answer(query);
  }

  TempFolder dir_;
  PosixCommandRunner processes_;
  SystemClock clock_;
  PolicyFile policy_{dir_.At("policy"), geteuid()};
};

TEST_F(HookRunnerTest, OnlyWhatThePolicyNamesRuns) {
  Allow("verbs: all");
  EXPECT_THAT(Refusal(v1::HOOK_PART_RUN), HasSubstr("has no hook x"));
  EXPECT_THAT(Refusal(v1::HOOK_PART_ACTION), HasSubstr("has no action x"));
  Allow("actions: {x: {run: [@note]}}");
  EXPECT_THAT(Refusal(v1::HOOK_PART_VERIFY), HasSubstr("has no hook x"));
  Allow("hooks: {x: {run: [@note], undo: [@note]}}");
  EXPECT_EQ(Refusal(v1::HOOK_PART_RUN), "");
  EXPECT_THAT(Refusal(v1::HOOK_PART_VERIFY), HasSubstr("has an undo"));
  v1::StartOperation order = Order(v1::HOOK_PART_RUN);
  order.mutable_verb()->mutable_run_hook()->set_service("two words");
  EXPECT_THAT(Runner().Check(order).message(), HasSubstr("invalid name"));
}

TEST_F(HookRunnerTest, MistakesInThePolicyAreLocated) {
  const std::pair<const char*, const char*> cases[] = {
      {"hooks: {x: {run: lb drain}}", "p:1:18: hooks.x.run"},
      {"hooks: {x: {run: [lb]}}", "absolute path"},
      {"hooks: {x: {undo: [/a]}}", "hooks.x needs run"},
      {"hooks: {x: {run: [/a], reboots: true}}", "unknown key \"reboots\""},
      {"hooks: {X: {run: [/a]}}", "lowercase"},
      {"hooks: {x: {run: [/a], timeout: 0s}}", "from 1s to 24h"},
      {"actions: {x: {run: [/a], unit: a.service}}", "either run or unit"},
      {"actions: {x: {unit: a.target}}", "upgrade-docker.service"},
      {"actions: {x: {unit: a.service, user: a}}", "set User="}};
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(Message(Policy::Parse(text, "p").status()), HasSubstr(error));
  }
}

TEST_F(HookRunnerTest, AProgramThatOthersCanChangeIsRefusedAndReported) {
  dir_.Write("open/file", "");
  Script("open/lb", "true");
  chmod(dir_.At("open").c_str(), 0777);
  std::filesystem::create_symlink("open/lb", dir_.At("link"));
  Allow("hooks: {x: {run: [@note], undo: [@link]}}");
  EXPECT_THAT(Refusal(v1::HOOK_PART_RUN), HasSubstr("/open must be owned by root"));
  v1::HostReport report;
  Runner().AddTo(&report);
  EXPECT_EQ(report.hooks(0).problem(), Refusal(v1::HOOK_PART_RUN));
  chmod(dir_.At("open").c_str(), 0755);
  EXPECT_EQ(Refusal(v1::HOOK_PART_RUN), "");
}

TEST_F(HookRunnerTest, TheEnvironmentIsCleanAndTheOutputIsBoundedAndApart) {
  Script("fail", "env | grep -v PWD= | sort > env; seq 100000; echo token=abc >&2; exit 3");
  Allow("hooks: {x: {run: [@note], undo: [@fail]}}");
  const v1::OperationEnd end = Run(v1::HOOK_PART_UNDO, true);
  EXPECT_THAT(dir_.Read("env"),
              ::testing::MatchesRegex(
                  "DROVER_CLUSTER=logs\nDROVER_HOST=h1\nDROVER_KEY=r-1\nDROVER_NODE=os-1\n"
                  "DROVER_PROJECT=lab\nDROVER_SERVICE=os\nDROVER_SERVING=yes\nPATH=[a-z/:]*\n"));
  EXPECT_EQ(end.error().message(), "undo of hook x exited with status 3");
  EXPECT_LT(end.error().output_size(), 100);
  EXPECT_EQ(*end.error().output().rbegin(), "token=***");
  EXPECT_FALSE(end.run_hook().unknown());
}

TEST_F(HookRunnerTest, ATimeoutLeavesTheResultUnknown) {
  Script("slow", "sleep 60");
  Allow("hooks: {x: {run: [@slow], timeout: 1s}}");
  const v1::OperationEnd end = Run(v1::HOOK_PART_RUN);
  EXPECT_THAT(end.error().message(), HasSubstr("did not finish within 1"));
  EXPECT_TRUE(end.run_hook().unknown());
}

TEST_F(HookRunnerTest, AnUndoSurvivesAnEditOfThePolicyAndCanBeFixed) {
  Allow("hooks: {x: {run: [@note, drain], undo: [@note, enable]}}");
  EXPECT_FALSE(Run(v1::HOOK_PART_RUN).run_hook().nothing_to_undo());
  Allow("hooks: {x: {run: [@note, drain], undo: [@note, fixed]}}");
  Run(v1::HOOK_PART_UNDO);
  Allow("hooks: {x: {run: [@note, other], undo: [@note, wrong]}}");
  Run(v1::HOOK_PART_UNDO);
  Allow("verbs: all");
  EXPECT_FALSE(Run(v1::HOOK_PART_UNDO, true).run_hook().nothing_to_undo());
  EXPECT_TRUE(Run(v1::HOOK_PART_UNDO, true).run_hook().nothing_to_undo());
  EXPECT_EQ(dir_.Read("notes"), "drain \nfixed no\nenable no\nenable yes\n");
}

TEST_F(HookRunnerTest, ACutOffRunIsKilledAndIsNotSafeToRepeat) {
  Script("slow", "sleep 60; touch late");
  Allow("hooks: {x: {run: [@slow]}}");
  auto orphan = std::async(std::launch::async, [&] { return Run(v1::HOOK_PART_RUN); });
  const auto recorded = [&] {
    return HookRecords(dir_.path()).Load(Order(v1::HOOK_PART_RUN).operation_id())->has_value();
  };
  while (!recorded() && orphan.wait_for(Millis(5)) != std::future_status::ready) {
  }
  const v1::OperationEnd end = Examine(v1::HOOK_PART_RUN);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_TRUE(end.run_hook().unknown());
  EXPECT_THAT(orphan.get().error().message(), HasSubstr("signal 9"));
  EXPECT_EQ(Examine(v1::HOOK_PART_ACTION).state(), v1::OPERATION_STATE_FAILED);
  EXPECT_EQ(Examine(v1::HOOK_PART_UNDO).state(), v1::OPERATION_STATE_INTERRUPTED);
  EXPECT_EQ(Examine(v1::HOOK_PART_VERIFY).state(), v1::OPERATION_STATE_INTERRUPTED);
}

TEST_F(HookRunnerTest, AnActionThatRebootsHasSucceededOnlyInAnotherBoot) {
  Allow("actions: {x: {run: [@note], reboots: true}}");
  CutOff(v1::HOOK_PART_ACTION);
  EXPECT_TRUE(Examine(v1::HOOK_PART_ACTION).run_hook().unknown());
  CutOff(v1::HOOK_PART_ACTION);
  const Time now = clock_.Now();
  EXPECT_EQ(Runner(now).Examine(Order(v1::HOOK_PART_ACTION), now - Millis(1)).state(),
            v1::OPERATION_STATE_SUCCEEDED);
}

TEST_F(HookRunnerTest, TheResultOfAUnitIsReadAfterARestart) {
  Allow("actions: {x: {unit: up.service}}");
  const auto examined = [&](const std::string& state, int started, int status) {
    Unit("failed", 5, 1);
    CutOff(v1::HOOK_PART_ACTION);
    Unit(state, started, status);
    return Examine(v1::HOOK_PART_ACTION);
  };
  EXPECT_TRUE(examined("failed", 5, 1).run_hook().unknown()) << "an earlier start";
  EXPECT_TRUE(examined("inactive", 0, 0).run_hook().unknown()) << "unloaded";
  EXPECT_EQ(examined("failed", 9, 100).run_hook().exit_code(), 100);
  EXPECT_EQ(examined("activating", 9, 0).state(), v1::OPERATION_STATE_RUNNING);
  Unit("inactive", 0);
  EXPECT_EQ(Examine(v1::HOOK_PART_ACTION).state(), v1::OPERATION_STATE_SUCCEEDED);
}

TEST_F(HookRunnerTest, AUnitThatRunsAlreadyIsLeftAlone) {
  Allow("actions: {x: {unit: up.service}}");
  Unit("activating", 5);
  EXPECT_THAT(Run(v1::HOOK_PART_ACTION).error().message(), HasSubstr("running already"));
  EXPECT_THAT(dir_.Read("calls"), Not(HasSubstr("restart")));
  Unit("active", 5);
  EXPECT_EQ(Run(v1::HOOK_PART_ACTION).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_THAT(dir_.Read("calls"), HasSubstr("restart up.service"));
}

TEST_F(HookRunnerTest, AnotherUserGoesThroughSystemd) {
  Allow("hooks: {x: {run: [@note, $HOME], user: nobody}}");
  Run(v1::HOOK_PART_VERIFY);
  EXPECT_THAT(dir_.Read("calls"), HasSubstr("--uid=nobody"));
  EXPECT_THAT(dir_.Read("calls"),
              HasSubstr("--setenv=DROVER_NODE=os-1 -- " + dir_.At("note") + " $$HOME"));
  EXPECT_EQ(dir_.Read("notes"), "");
}

TEST_F(HookRunnerTest, AConditionThatBreaksIsNeitherYesNorNo) {
  Script("exit", "exit $1");
  Allow("actions: {x: {run: [@note], if_exists: @flag, if: [@exit, 0]}}");
  EXPECT_THAT(Need().action_need().reason(), HasSubstr("flag does not exist"));
  dir_.Write("flag", "");
  EXPECT_TRUE(Need().action_need().needed());
  Allow("actions: {x: {run: [@note], if: [@exit, 1]}}");
  EXPECT_THAT(Need().action_need().reason(), HasSubstr("is not met"));
  Allow("actions: {x: {run: [@note], if: [@exit, 127]}}");
  EXPECT_THAT(Need().error().message(), HasSubstr("status 127"));
  EXPECT_EQ(dir_.Read("notes"), "");
}

}  // namespace
}  // namespace drover::agent
