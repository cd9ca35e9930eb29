#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout::testing {
namespace {

World WithAnalysisFile(AnalysisFileView::State on_second_node) {
  World world = HealthyWorld();
  world.inspection.analysis_files = std::vector<AnalysisFileView>{
      {"analysis/synonyms.txt", "os-1", {"products"}},
      {"analysis/synonyms.txt", "os-2", {"products"}, on_second_node, "its reason"}};
  return world;
}

TEST(P51Test, PassesIfThereIsNoFileOrAllLoad) {
  ExpectPasses(RunOne("P51", HealthyWorld()), "no open index reads");
  World world = WithAnalysisFile(AnalysisFileView::State::kLoads);
  ExpectPasses(RunOne("P51", world), "can load analysis/synonyms.txt");
}

TEST(P51Test, BlocksByTheNamesOfFileIndexAndNode) {
  const CheckResult result = RunOne("P51", WithAnalysisFile(AnalysisFileView::State::kFaulty));
  EXPECT_EQ(result.verdict, Verdict::kBlock);
  EXPECT_EQ(result.evidence,
            "analysis/synonyms.txt of index products does not load on os-2: its reason");
}

TEST(P51Test, DoesNotPassWhatWasNotTested) {
  EXPECT_EQ(RunOne("P51", WithAnalysisFile(AnalysisFileView::State::kUntestable)).verdict,
            Verdict::kNotChecked);
  World world = WithAnalysisFile(AnalysisFileView::State::kUnanswered);
  EXPECT_EQ(RunOne("P51", world).verdict, Verdict::kWarn);
  world.inspection.analysis_files = Unavailable("no answer");
  EXPECT_EQ(RunOne("P51", world).verdict, Verdict::kWarn);
}

TEST(P51Test, WhatANodeSaysOfAReplacedFileDoesNotCount) {
  for (const auto state : {AnalysisFileView::State::kFaulty, AnalysisFileView::State::kLoads}) {
    for (const std::string mount : {"", "/analysis", "/analysis/synonyms.txt"}) {
      World world = WithAnalysisFile(state);
      for (auto& [key, project] : world.projects) {
        project.services.front().differences.push_back(
            {DifferenceKind::kMount, "/usr/share/opensearch/config" + mount, "old", "new"});
      }
      EXPECT_EQ(RunOne("P51", world).verdict, Verdict::kNotChecked) << mount;
    }
  }
}

}  // namespace
}  // namespace drover::rollout::testing
