#include "controller/rollout/trial/trial_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/health/node_log.h"

namespace drover::rollout {
namespace {

using health::RootCause;
using ::testing::HasSubstr;

OperationEnd ExitedTrial(std::vector<std::string> log, TrialOutcome current) {
  OperationEnd end;
  end.trial = {.outcome = TrialOutcome::kExited, .exit_code = 1, .log = std::move(log)};
  if (current == TrialOutcome::kExited) end.current_trial = end.trial;
  end.current_trial.outcome = current;
  return end;
}

TEST(TrialVerdictTest, BlamesTheTrialOnlyIfTheCauseMayBeItsOwn) {
  const auto verdict = [](const char* line, TrialOutcome current) {
    return JudgeTrial(ExitedTrial({line}, current)).verdict;
  };
  EXPECT_EQ(verdict("Password *** failed validation", TrialOutcome::kStarted), Verdict::kBlock);
  EXPECT_EQ(verdict("curl: (7) failed to connect", TrialOutcome::kExited), Verdict::kNotChecked);
  for (const char* line :
       {"java.net.UnknownHostException: artifacts", "IllegalStateException: a"}) {
    EXPECT_EQ(verdict(line, TrialOutcome::kExited), Verdict::kNotChecked);
    for (const auto current :
         {TrialOutcome::kStarted, TrialOutcome::kTimedOut, TrialOutcome::kNone})
      EXPECT_EQ(verdict(line, current), Verdict::kBlock);
  }
  OperationEnd unlike = ExitedTrial({"IllegalStateException: broken image"}, TrialOutcome::kExited);
  unlike.current_trial.log = {"curl: (7) failed to connect"};
  EXPECT_EQ(JudgeTrial(unlike).verdict, Verdict::kBlock);
  for (const char* line :
       {"CertificateExpiredException: NotAfter", "Suppressed: SettingsException: a",
        "OpenSearchException[Unable to read the file key.pem. Please make sure "
        "this files exists"}) {
    EXPECT_EQ(verdict(line, TrialOutcome::kExited), Verdict::kBlock);
  }
}

TEST(TrialVerdictTest, ATrialThatLacksSomethingSaysSoAndDoesNotJudgeTheRunningContainer) {
  for (const auto current : {TrialOutcome::kExited, TrialOutcome::kNone, TrialOutcome::kStarted}) {
    OperationEnd end = ExitedTrial({"Could not create the Java Virtual Machine"}, current);
    end.trial.omitted = {"its pre_start hooks"};
    const StartCheck check = JudgeTrial(end);
    EXPECT_EQ(check.verdict,
              current == TrialOutcome::kStarted ? Verdict::kBlock : Verdict::kNotChecked);
    EXPECT_THAT(check.evidence, ::testing::EndsWith("ran without its pre_start hooks)"));
  }
}

TEST(TrialVerdictTest, CallsAMissingNetworkHarmlessOnlyIfTheRunningContainerFailsAlike) {
  const std::string line = "java.net.UnknownHostException: artifacts";
  EXPECT_THAT(JudgeTrial(ExitedTrial({line}, TrialOutcome::kExited)).evidence,
              HasSubstr("That is no fault"));
  const StartCheck alone =
      JudgeTrial(ExitedTrial({line}, TrialOutcome::kNone), {.is_running = false});
  EXPECT_EQ(alone.verdict, Verdict::kNotChecked);
  EXPECT_THAT(alone.evidence, HasSubstr("artifacts"));
}

TEST(TrialVerdictTest, ATimeoutIsJudgedByItsLogAndByTheRunningDefinition) {
  OperationEnd end;
  end.trial.outcome = TrialOutcome::kTimedOut;
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kNotChecked);
  end.current_trial.outcome = TrialOutcome::kStarted;
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kBlock);
  end.current_trial = {};
  end.trial.hung = true;
  end.trial.log = {"uncaught exception in thread [main]", "SettingsException: unknown setting [a]"};
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kBlock);
  EXPECT_THAT(JudgeTrial(end).evidence, HasSubstr("unknown setting [a]"));
}

TEST(TrialVerdictTest, AStartWithoutAPluginOfTheNodeIsInconclusive) {
  OperationEnd end;
  end.trial = {.outcome = TrialOutcome::kStarted, .plugins = std::set<std::string>{"a"}};
  EXPECT_EQ(JudgeTrial(end, {.plugins = {"a"}}).verdict, Verdict::kPass);
  EXPECT_EQ(JudgeTrial(end, {.plugins = {"a", "b"}}).verdict, Verdict::kNotChecked);
}

TEST(TrialVerdictTest, AnUnusedDataDirectoryOrAHeapAboveTheLimitBlocks) {
  OperationEnd end;
  end.trial.outcome = TrialOutcome::kDataUnused;
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kBlock);
  end.trial = {.memory_limit_bytes = 1 << 20, .heap_bytes = 2 << 20, .small_heap = true};
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kBlock);
}

TEST(TrialVerdictTest, AKillCountsOnlyUnderTheContainersOwnLimit) {
  OperationEnd end = ExitedTrial({}, TrialOutcome::kStarted);
  end.trial.oom_killed = true;
  end.trial.memory_limit_bytes = 120 << 20;
  EXPECT_THAT(JudgeTrial(end).evidence, HasSubstr("memory limit is 120 MiB"));
  end.trial.lower_limit = true;
  EXPECT_EQ(JudgeTrial(end).verdict, Verdict::kNotChecked);
}

TEST(TrialVerdictTest, TheCauseIsSaidOnceAndWithoutWarnings) {
  EXPECT_EQ(
      RootCause(
          {"[2026-01-01T00:00:00][WARN ][o.o.d] [os] failed to resolve host",
           "java.net.UnknownHostException: os-2",
           "[2026-01-01T00:00:01][ERROR][o.o.b] [os] uncaught exception in thread [main]",
           "org.opensearch.bootstrap.StartupException: SettingsException: unknown setting [a]",
           "Caused by: SettingsException: unknown setting [a]"}),
      "SettingsException: unknown setting [a]");
  EXPECT_EQ(RootCause({"IllegalArgumentException: no codec",
                       "Suppressed: CorruptIndexException: checksum passed"}),
            "IllegalArgumentException: no codec");
  EXPECT_EQ(RootCause({"[2026-01-01T00:00:00][INFO ][o.o.n.Node] closed"}), "");
  const std::string message(100, 'm');
  EXPECT_EQ(RootCause({"OuterException[" + message + " …", "InnerException: " + message + " end"}),
            "InnerException: " + message + " end");
}

}  // namespace
}  // namespace drover::rollout
