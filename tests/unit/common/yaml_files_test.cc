// The same mistakes in every kind of YAML file that Drover defines.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <ostream>
#include <string>

#include "agent/policy/policy.h"
#include "common/base/files.h"
#include "controller/cli/commands/campaigns/waves.h"
#include "controller/cli/context.h"
#include "controller/clusterfile/cluster_file.h"
#include "controller/config/config.h"
#include "web/config/config.h"

namespace drover {
namespace {

using testing::HasSubstr;
using testing::Not;
using Text = const std::string&;

auto ParseWeb(Text text) {
  return web::ParseConfig(text, "f.yaml", [](Text) { return true; });
}

auto ParseWaves(Text text) {
  cli::WaveArgs args;
  args.waves = testing::TempDir() + "waves-" + std::to_string(::getpid()) + "-f.yaml";
  EXPECT_TRUE(WriteFileAtomically(args.waves, text).ok());
  auto options = cli::ReadWaves(args);
  std::filesystem::remove(args.waves);
  return options;
}

struct FileKind {
  const char* name;
  Status (*parse)(Text);
  const char* key;
  const char* value;
  const char* rest;  // completes a valid file
};

void PrintTo(const FileKind& kind, std::ostream* out) { *out << kind.name; }

constexpr FileKind kFileKinds[] = {
    {"controller", [](Text text) { return config::ParseConfig(text, "f.yaml").status(); },
     "log_level", "info", "fleet: one\n"},
    {"web", [](Text text) { return ParseWeb(text).status(); }, "log_level", "info",
     "data_folder: /srv/web\n"},
    {"agent", [](Text text) { return agent::Policy::Parse(text, "f.yaml").status(); }, "verbs",
     "all", "images: []\n"},
    {"cluster", [](Text text) { return clusterfile::ParseClusterFile(text, "f.yaml").status(); },
     "name", "search",
     "endpoints: [http://127.0.0.1:9200]\nmembers: [{host: h1, project: p, service: s}]\n"},
    {"waves", [](Text text) { return ParseWaves(text).status(); }, "budget", "{failed: 1}",
     "waves: [{clusters: 1}]\n"},
    {"contexts", [](Text text) { return cli::ParseContexts(text, "f.yaml").status(); }, "current",
     "one", "contexts: {}\n"},
};

class YamlFilesTest : public testing::TestWithParam<FileKind> {
 protected:
  static std::string Key() { return GetParam().key; }
  static std::string Entry(Text space = " ") { return Key() + ":" + space + GetParam().value; }
  static std::string Error(Text start) {
    return Message(GetParam().parse(start + "\n" + GetParam().rest));
  }
};

TEST_P(YamlFilesTest, AcceptsHarmlessInvisibleCharacters) {
  EXPECT_EQ(Error("# a\tb\u00A0c\r\n" + Entry("\t") + "\r"), "");
  EXPECT_EQ(Error("# a\r# b\n" + Entry()), "");
}

TEST_P(YamlFilesTest, RejectsCrOnlyLineEndings) {
  for (const char* end : {"", "\r", "\r\n"}) {
    EXPECT_THAT(Message(GetParam().parse("# note\r" + Entry() + end)),
                HasSubstr("f.yaml:1:7: found a CR-only line ending"));
  }
}

TEST_P(YamlFilesTest, LocatesATabInIndentation) {
  EXPECT_THAT(Error(Key() + ":\n\ta: b"),
              ::testing::ContainsRegex("^[^ ]*f.yaml:2:1: found a tab"));
}

TEST_P(YamlFilesTest, LocatesUnicodeSpaces) {
  EXPECT_THAT(Error(Entry("\u00A0")), HasSubstr("found a no-break space"));
  EXPECT_THAT(Error("\n\u00A0" + Entry()), HasSubstr("f.yaml:2:1: found a no-break space"));
  EXPECT_THAT(Error("\u200B" + Entry()), HasSubstr("f.yaml:1:1: found a zero-width space"));
}

TEST_P(YamlFilesTest, DoesNotBlameHarmlessCharactersForAnotherError) {
  const std::string error = Error("#\t\u00A0\r\n" + Entry("\t") + "\nmisspelled: 1");
  EXPECT_THAT(error, HasSubstr("misspelled"));
  EXPECT_THAT(error, Not(HasSubstr("found a")));
}

TEST_P(YamlFilesTest, ReportsAnEmptyValueAtItsKey) {
  EXPECT_THAT(Error("\n" + Key() + ":\n\n"), HasSubstr("f.yaml:2:1: " + Key() + " has no value"));
}

TEST_P(YamlFilesTest, NamesNestingThatIsTooDeep) {
  EXPECT_THAT(Error(Key() + ": " + std::string(5'000, '[') + std::string(5'000, ']')),
              HasSubstr("the YAML is nested too deeply"));
}

TEST_P(YamlFilesTest, NamesAnUnclosedQuoteAtItsBeginning) {
  for (const char* rest : {"\"2.19\nsecret: b\n", "'2.19\nsecret: b\n", "\"2.19\nsecret: b"}) {
    EXPECT_THAT(Error(std::string("# comment\nunknown: ") + rest),
                ::testing::EndsWith("f.yaml:2:10: this quote is not closed"));
  }
}

TEST_P(YamlFilesTest, ReportsASecondDocument) {
  for (const char* second : {"a: b\n", "a: [\n"}) {
    testing::internal::CaptureStderr();
    const std::string error =
        Message(GetParam().parse(Entry() + "\n" + GetParam().rest + "---\n" + second));
    EXPECT_THAT(error + testing::internal::GetCapturedStderr(),
                HasSubstr(":1: a second YAML document starts here"));
    // Released versions accept the other files.
    EXPECT_EQ(error.empty(), std::string(GetParam().name) != "cluster");
  }
}

INSTANTIATE_TEST_SUITE_P(All, YamlFilesTest, testing::ValuesIn(kFileKinds));

TEST(YamlValuesTest, AcceptsEverySpellingOfABoolean) {
  for (const auto& [word, value] :
       {std::pair{"FALSE", false}, {"no", false}, {"True", true}, {"on", true}}) {
    const std::string text = word;
    EXPECT_EQ(config::ParseConfig("reflection: " + text, "f.yaml").value().reflection, value);
    EXPECT_EQ(ParseWaves("waves: [{clusters: 1}, {ask: " + text + "}]").value().waves(1).ask(),
              value);
  }
  EXPECT_THAT(Message(ParseWaves("waves: [{ask: maybe}]").status()),
              HasSubstr("ask: 'maybe' is wrong; expected true or false"));
}

TEST(YamlValuesTest, DoesNotShowAKeyThatWasPastedAsAPath) {
  const std::string error = Message(ParseWeb("tls:\n  key: |\n    BEGIN\n    hunter2\n").status());
  EXPECT_THAT(error, HasSubstr("tls.key has several lines; expected a path"));
  EXPECT_THAT(error, Not(HasSubstr("hunter2")));
}

TEST(YamlValuesTest, NamesTheTypeOfAWrongValue) {
  EXPECT_THAT(Message(ParseWeb("log_level: [a]").status()), HasSubstr("log_level is a list"));
  EXPECT_THAT(Message(config::ParseConfig("fleet: {a: b}", "f.yaml").status()),
              HasSubstr("fleet is a map"));
}

}  // namespace
}  // namespace drover
