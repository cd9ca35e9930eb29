// What holds for all checks; each one's own test is in checks/.
#include "controller/rollout/checks/checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using ::testing::StartsWith;
using testing::UpgradeRequest;

int NumberOf(const Check& check) { return std::stoi(std::string(check.id).substr(1)); }

TEST(ChecksTest, TheTableIsInTheOrderOfTheNumbers) {
  int last = 0;
  for (const Check& check : AllChecks()) {
    EXPECT_LT(last, NumberOf(check)) << check.id;
    last = NumberOf(check);
  }
  EXPECT_EQ(AllChecks().size(), static_cast<size_t>(last)) << "no number is missing";
}

TEST(ChecksTest, AProblemOfOneServiceOnSeveralHostsIsSaidOnce) {
  EXPECT_THAT(MergeEqualFindings({ProblemAt("h1/p/os", "down", ""),
                                  ProblemAt("h2/p/ui", "down", ""),
                                  ProblemAt("h3/p/os", "down", ""),
                                  ProblemAt("h4/p/os", "full", ""),
                                  {"a/conf/x: unreadable", ""},
                                  {"b/conf/x: unreadable", ""}}),
              ::testing::ElementsAre("p/os on h1 and h3: down", "h2/p/ui: down", "h4/p/os: full",
                                     "a/conf/x: unreadable", "b/conf/x: unreadable"));
}

TEST(ChecksTest, EachSaysWhatItIs) {
  for (const CheckDefinition& check : CheckDefinitions()) {
    EXPECT_FALSE(check.title.empty()) << check.id;
    EXPECT_FALSE(check.asks.empty()) << check.id;
  }
}

// A title is printed with every verdict, so it must not assert the passing one.
TEST(ChecksTest, TitlesNameASubjectWithoutMakingAClaim) {
  for (const CheckDefinition& check : CheckDefinitions()) {
    EXPECT_THAT(" " + check.title + " ", ::testing::Not(::testing::ContainsRegex(
                                             " (is|are|has|have|can|does|[Nn]o|not|[Ee]very) ")));
  }
}

size_t ChecksOfAnUpgrade() {
  return static_cast<size_t>(std::ranges::count(AllChecks(), false, &Check::of_files));
}

TEST(ChecksTest, AHealthyWorldPassesAll) {
  const auto results = RunChecks(UpgradeRequest(), HealthySpec(), HealthyWorld());
  EXPECT_EQ(results.size(), ChecksOfAnUpgrade());
  for (const CheckResult& result : results) {
    EXPECT_EQ(result.verdict, Verdict::kPass) << result.id << " " << result.evidence;
    EXPECT_FALSE(result.evidence.empty()) << result.id;
  }
}

TEST(ChecksTest, WithoutATargetThePathIsNotChecked) {
  PlanRequest request = UpgradeRequest();
  request.to_version.clear();
  for (const CheckResult& result : RunChecks(request, HealthySpec(), HealthyWorld())) {
    EXPECT_NE(result.id, "P8");
    EXPECT_NE(result.id, "P12");
  }
}

TEST(ChecksTest, AClusterThatDoesNotAnswerIsP1AndHostsAreStillChecked) {
  World world = HealthyWorld();
  world.cluster = {};
  world.cluster_error = "no endpoint answers: connection refused";
  ExpectBlocks(RunOne("P1", world), "connection refused");
  RunOne("P23", world);
  EXPECT_EQ(RunChecks(UpgradeRequest(), HealthySpec(), world).size(), ChecksOfAnUpgrade());
  testing::ExpectNotChecked(RunOne("P2", world), "the cluster is unreachable");
}

TEST(ChecksTest, WithNothingObservedOnlyChecksOfTheControllersOwnStatePass) {
  World world;
  world.cluster_error = "connection refused";
  std::vector<std::string> passed;
  for (const CheckResult& result : RunChecks(UpgradeRequest(), HealthySpec(), world)) {
    if (result.verdict == Verdict::kPass) passed.push_back(result.id);
  }
  EXPECT_THAT(passed, ::testing::ElementsAre("P29", "P39", "P40", "P48"));
  EXPECT_EQ(Pass("").verdict, Verdict::kNotChecked);
}

TEST(ChecksTest, MissingFactsOfOneNodeAreNoPass) {
  World world = HealthyWorld();
  world.inspection.starts.erase("id-2");
  world.cluster.nodes[1].disk_used_percent.reset();
  world.cluster.nodes[1].plugins.reset();
  world.cluster.replicated_indices = Unavailable("no answer");
  for (const char* id : {"P10", "P12", "P19", "P22", "P34", "P38"})
    testing::ExpectNotChecked(RunOne(id, world), "");
}

// The text below each "### ID" heading of the manual's page of checks, by ID.
std::map<std::string, std::string> ManualSections() {
  std::ifstream file(DROVER_SOURCE_DIR "/docs/checks/README.md");
  std::map<std::string, std::string> sections;
  std::string id;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("#")) {
      id = line.starts_with("### ") ? line.substr(4) : std::string();
    } else if (!id.empty() && !line.empty()) {
      sections[id] += line + " ";
    }
  }
  return sections;
}

TEST(CheckManualTest, EachCheckHasItsSection) {
  std::map<std::string, std::string> sections = ManualSections();
  for (const CheckDefinition& check : CheckDefinitions()) {
    const std::string& text = sections[check.id];
    EXPECT_THAT(text, StartsWith("**" + check.title + ".** ")) << check.id;
    const bool says_waivable = text.find("cannot be waived") == std::string::npos;
    EXPECT_EQ(says_waivable, check.not_waivable.empty()) << check.id;
  }
}

TEST(CheckManualTest, EachSectionHasItsCheck) {
  std::map<std::string, std::string> sections = ManualSections();
  for (const CheckDefinition& check : CheckDefinitions()) sections.erase(check.id);
  EXPECT_THAT(sections, ::testing::IsEmpty());
}

PlanRequest Waiving(const std::string& check) {
  PlanRequest request = UpgradeRequest();
  request.waivers = {{check, "logs can be lost", "alice"}};
  return request;
}

TEST(WaiverTest, AWaivedCheckNoLongerBlocksAndSaysWhoAndWhy) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  const CheckResult result = RunOne("P16", world, HealthySpec(), Waiving("P16"));
  EXPECT_EQ(result.verdict, Verdict::kWaived);
  EXPECT_EQ(result.waived_by, "alice");
  EXPECT_EQ(result.waived_reason, "logs can be lost");
  EXPECT_THAT(result.evidence, HasSubstr("logs"));
  const auto plan = MakePlan(PlanId("p"), Waiving("P16"), HealthySpec(), world, {});
  ASSERT_TRUE(plan.ok());
  EXPECT_TRUE(plan->Startable());
}

TEST(WaiverTest, AnotherCheckStillBlocks) {
  World world = HealthyWorld();
  world.cluster.indices[0].replicas = 0;
  ExpectBlocks(RunOne("P16", world, HealthySpec(), Waiving("P19")), "logs");
}

TEST(WaiverTest, WaivingWhatDoesNotBlockIsAWarning) {
  const CheckResult result = RunOne("P16", HealthyWorld(), HealthySpec(), Waiving("P16"));
  EXPECT_EQ(result.verdict, Verdict::kWarn);
  EXPECT_THAT(result.evidence, HasSubstr("waived by alice and does not block"));
}

TEST(WaiverTest, AFindingThatIsFinalStaysABlock) {
  World world = HealthyWorld();
  world.cluster.health.status = "red";
  const CheckResult red = RunOne("P2", world, HealthySpec(), Waiving("P2"));
  ExpectBlocks(red, "red");
  EXPECT_THAT(red.remedy, HasSubstr("this cannot be waived"));
  world.cluster.health.status = "yellow";
  EXPECT_EQ(RunOne("P2", world, HealthySpec(), Waiving("P2")).verdict, Verdict::kWaived);
}

TEST(WaiverTest, WhatCannotBeWaivedQuotesWhy) {
  for (const char* id : {"P1", "P4", "P8", "P15", "P17"}) {
    const auto plan = MakePlan(PlanId("p"), Waiving(id), HealthySpec(), HealthyWorld(), {});
    ASSERT_FALSE(plan.ok()) << id;
    EXPECT_EQ(plan.status().code(), StatusCode::kInvalidArgument);
    for (const CheckDefinition& check : CheckDefinitions()) {
      if (check.id != id) continue;
      EXPECT_FALSE(check.not_waivable.empty()) << id;
      EXPECT_THAT(Message(plan.status()), HasSubstr(check.not_waivable));
    }
  }
}

TEST(WaiverTest, AnUnknownCheckOrNoReasonIsAnError) {
  EXPECT_THAT(Message(CheckWaivers({{"P99", "why", "alice"}})), HasSubstr("--list"));
  EXPECT_THAT(Message(CheckWaivers({{"P16", "", "alice"}})), HasSubstr("--reason"));
  EXPECT_TRUE(CheckWaivers({{"P16", "why", "alice"}}).ok());
}

TEST(WaiverTest, OfACheckThatCannotBeWaivedOnlyAMissingAnswerCan) {
  const Check check{
      .id = "P9", .not_waivable = "data is lost", .protects_data = true, .repeat = Repeat::kOnce};
  EXPECT_EQ(Judge(check, NotChecked("no answer", ""), UpgradeRequest()).verdict, Verdict::kBlock);
  EXPECT_EQ(Judge(check, NotChecked("no answer", ""), Waiving("P9")).verdict, Verdict::kWaived);
  EXPECT_EQ(Judge(check, Block("too old", ""), Waiving("P9")).verdict, Verdict::kBlock);
}

}  // namespace
}  // namespace drover::rollout
