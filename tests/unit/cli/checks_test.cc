#include "controller/cli/render/checks.h"
#include "tests/unit/cli/fake_control.h"

#include <gtest/gtest.h>

#include <string>

namespace drover::cli {
namespace {

TEST(RenderChecks, AScriptIsNeitherWrappedNorCut) {
  const std::string script = "cd '/srv/two  spaces/" + std::string(80, 'x') + "'\n  true\n";
  Checks checks;
  v1::CheckResult& check = *checks.Add();
  check.set_verdict(v1::VERDICT_BLOCK);
  check.set_remedy("paste this\n\n" + script + "\x1b[2Jdone");
  View view;
  view.width = 60;
  EXPECT_TRUE(Has(Print(RenderChecks(checks, view), view), "paste this\n\n" + script + "done\n\n"));
}

TEST(RenderChecks, CountsWhatWasNotCheckedAndGivesEachReasonOnce) {
  Checks checks;
  for (const char* id : {"P2", "P3"}) {
    v1::CheckResult& check = *checks.Add();
    check.set_id(id);
    check.set_verdict(v1::VERDICT_NOT_CHECKED);
    check.set_evidence("the cluster is unreachable");
  }
  EXPECT_EQ(Print(RenderChecks(checks, View()), View()),
            "checks   0 passed · 0 warnings · 2 not checked · 0 blocking\n"
            "  not checked P2, P3\n"
            "              the cluster is unreachable\n");
}

}  // namespace
}  // namespace drover::cli
