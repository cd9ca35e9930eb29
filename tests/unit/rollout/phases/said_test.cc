// What a rollout says of a failure: its cause, not the lines around it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::ElementsAre;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using testing::Orders;

// Seen in the lab: the ten last lines of a node that exited at startup were frames of its stack.
TEST(SaidTest, TheCauseInTheLogIsNotHiddenByItsStack) {
  Harness h;
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    if (Orders<UpService>(action)) return Fails(action, OperationErrorCode::kInternal, "no");
    if (!std::holds_alternative<ReadLog>(action.action)) return std::nullopt;
    LogSeen seen{action.id, {"unknown setting [no.such.setting]"}};
    for (int i = 0; i < 30; ++i) seen.lines.push_back("\tat org.opensearch.Frame.run(Frame.java)");
    seen.lines.push_back("\t... 6 more");
    seen.lines.push_back("For complete error details, refer to the log");
    return seen;
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_TRUE(h.state("os-2").failure.has_value());
  EXPECT_THAT(h.state("os-2").failure->log_lines,
              ElementsAre("unknown setting [no.such.setting]",
                          "For complete error details, refer to the log"));
}

// An exporter that lives in the member's network is cut off with its container.
TEST(SaidTest, WhatAHostDidBesideAStartIsSaid) {
  Harness h;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<UpService>(action) || action.member != 0) return std::nullopt;
    h.members["os-2"].running = true;
    h.members["os-2"].running_version = h.members["os-2"].opened = testing::kNew;
    OperationEnd end;
    end.followed = "exporter was made anew, as it lives in its network";
    return OperationEnded{action.id, end};
  };
  h.Ask(Request::kStart);
  h.Run();
  const auto said = std::find_if(h.records.begin(), h.records.end(),
                                 [](const Record& r) { return r.kind == "member.followed"; });
  ASSERT_NE(said, h.records.end());
  EXPECT_THAT(said->text, HasSubstr("os-2: exporter was made anew"));
}

// Seen in the lab: its Engine had started it again, and what that boot said hid why the first
// ended.
TEST(SaidTest, TheCauseInTheLogIsNotHiddenByTheNextBoot) {
  Harness h;
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    if (Orders<UpService>(action)) return Fails(action, OperationErrorCode::kInternal, "no");
    if (!std::holds_alternative<ReadLog>(action.action)) return std::nullopt;
    LogSeen seen{action.id, {"IllegalArgumentException: unknown setting [no.such.setting]"}};
    for (int i = 0; i < 30; ++i) seen.lines.push_back("[INFO] boots " + std::to_string(i));
    return seen;
  };
  h.Ask(Request::kStart);
  h.Run();
  ASSERT_TRUE(h.state("os-2").failure.has_value());
  const std::vector<std::string>& lines = h.state("os-2").failure->log_lines;
  ASSERT_EQ(lines.size(), 10u);
  EXPECT_THAT(lines.front(), HasSubstr("no.such.setting"));
  EXPECT_EQ(lines.back(), "[INFO] boots 29");
}

// Seen in the lab with a folder that could not be written.
TEST(SaidTest, ASnapshotThatTheRepositoryDoesNotListIsSaidToBeSo) {
  Harness h;
  h.override = [](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<TakeSnapshot>(action.action)) return std::nullopt;
    return SnapshotSeen{action.id, SnapshotView{}, ""};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("backups-drover-7f3c9a1e does not list it"));
}

// The pause after a node has exited while it joined, if the agent has reported no cause.
std::string ReasonWithLog(const std::vector<std::string>& log) {
  Harness h;
  h.members["os-2"].boot = Harness::Member::Boot::kCrashes;
  h.override = [&log](const Outstanding& action) -> std::optional<EventBody> {
    if (!std::holds_alternative<ReadLog>(action.action)) return std::nullopt;
    return LogSeen{action.id, log};
  };
  h.Ask(Request::kStart);
  h.Run();
  EXPECT_EQ(h.state("os-2").failure.value_or(MemberFailure()).step, MemberStep::kJoined);
  return h.rollout().reason;
}

TEST(SaidTest, ACauseThatTheAgentMissedIsTakenFromTheLog) {
  EXPECT_THAT(ReasonWithLog({"ERROR: [1] bootstrap checks failed",
                             "[1]: max file descriptors [4096] for opensearch process is too low",
                             "ERROR: OpenSearch did not exit normally",
                             "[2026-01-01T10:00:00,000][INFO ][o.o.n.Node] [os-2] stopping ...",
                             "[2026-01-01T10:00:00,100][INFO ][o.o.n.Node] [os-2] closed"}),
              HasSubstr("max file descriptors [4096]"));
  EXPECT_THAT(ReasonWithLog({"Unrecognized VM option 'X'"}), HasSubstr("VM option 'X'"));
}

TEST(SaidTest, AnErrorThatANodeSurvivedIsNoCause) {
  EXPECT_THAT(ReasonWithLog({"[2026-01-01T10:00:00,000][INFO ][o.o.n.Node] [os-2] started",
                             "[2026-01-01T10:00:01,000][ERROR][o.o.a.Job] [os-2] a job is late"}),
              ::testing::Not(HasSubstr("a job is late")));
}

}  // namespace
}  // namespace drover::rollout
