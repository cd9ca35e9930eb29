#include "common/base/words.h"
#include "common/base/quoting.h"

#include <gtest/gtest.h>

namespace drover {
namespace {

TEST(WhatExists, NamesWhatIsMeantFirstAndNeverThousands) {
  EXPECT_EQ(WhatExists({}, "x"), "there is none yet");
  EXPECT_EQ(WhatExists({"logs"}, "x"), "there is logs");
  EXPECT_EQ(WhatExists({"audit-eu", "logs-eu", "logs-us"}, "logs-uk"),
            "there are logs-us, logs-eu and audit-eu");
  std::vector<std::string> many;
  for (int i = 100; i < 300; ++i) many.push_back("h" + std::to_string(i));
  EXPECT_EQ(WhatExists(many, "h29"),
            "there are h290, h291, h292, h293, h294, h295, h296, h297, h298, h299, h200, h201 and "
            "188 more");
}

TEST(Quoting, NamesAreSingleWordsAndNeverOptions) {
  EXPECT_EQ(ShellArguments({"logs-1", "a;reboot", "logs-${env}", "it's"}),
            R"(logs-1 'a;reboot' 'logs-${env}' 'it'\''s')");
  EXPECT_EQ(ShellArguments({"prod", "--yes"}), "-- prod --yes");
  EXPECT_EQ(ShellOption("--skip", "os 1"), "--skip 'os 1'");
  EXPECT_EQ(ShellOption("--skip", "-y"), "--skip=-y");
}

TEST(Quoting, AControlCharacterCannotHideTheClosingQuote) {
  EXPECT_EQ(ShellWord("a\x1b"), "'a'$'\\033'''");
  EXPECT_EQ(ShellWord("a\nb"), R"('a'$'\012''b')");
}

TEST(Quoting, RequestsSurviveAShell) {
  EXPECT_EQ(UrlWord("a;b$(c)%'é-1.x"), "a%3Bb%24%28c%29%25%27%C3%A9-1.x");
  EXPECT_EQ(JsonString("a'b\"\\\n"), R"("a\u0027b\"\\\u000A")");
}

}  // namespace
}  // namespace drover
