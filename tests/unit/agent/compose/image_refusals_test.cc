// What no edit can do, and what one edit does to several services.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/compose/plan_edit.h"

namespace drover::agent {
namespace {

using testing::HasSubstr;

struct Refusal {
  std::string name;
  std::map<std::string, std::string> files;
  StatusCode code;
  std::string says;
  std::string wanted = "r:5000/os:2.19.1";
  std::string expect = "r:5000/os:2.17.1";
  std::string service = "os1";
  Variables::Environment environment = {};
};

void PrintTo(const Refusal& entry, std::ostream* out) { *out << entry.name; }

class ImageEditorRefusals : public testing::TestWithParam<Refusal> {};

TEST_P(ImageEditorRefusals, SaysWhy) {
  const Refusal& entry = GetParam();
  const TempFolder folder;
  for (const auto& [name, text] : entry.files) folder.Write(name, text);
  const auto edit =
      Plan(folder, entry.files, entry.environment, {entry.service, entry.wanted, entry.expect});
  ASSERT_FALSE(edit.ok());
  EXPECT_EQ(edit.status().code(), entry.code) << edit.status();
  EXPECT_THAT(Message(edit.status()), HasSubstr(entry.says));
  for (const auto& [name, text] : entry.files) EXPECT_EQ(folder.Read(name), text) << name;
}

const Refusal kRefusals[] = {
    {"UnknownService",
     {{"compose.yaml", With("r:5000/os:2.17.1")}},
     StatusCode::kNotFound,
     "no service os9",
     "r:5000/os:2.19.1",
     "r:5000/os:2.17.1",
     "os9"},
    {"NoImage",
     {{"compose.yaml", "services:\n  os1:\n    build: .\n"}},
     StatusCode::kFailedPrecondition,
     "compose.yaml); build it for the new version first"},
    {"NeitherImageNorBuild",
     {{"compose.yaml", "services:\n  os1:\n    tty: true\n"}},
     StatusCode::kFailedPrecondition,
     "no image"},
    {"BuildFileInAnotherFolder",
     {{"compose.yaml", "services:\n  os1:\n    build: {context: node, dockerfile: Own}\n"},
      {"node/Own", "FROM x\n"}},
     StatusCode::kFailedPrecondition,
     "/node/Own); build it"},
    {"NotWhatWasExpected",
     {{"compose.yaml", With("r:5000/os:2.18.0")}},
     StatusCode::kAborted,
     "r:5000/os:2.18.0 instead of r:5000/os:2.17.1"},
    {"WantedWithoutTag",
     {{"compose.yaml", With("r:5000/os:2.17.1")}},
     StatusCode::kInvalidArgument,
     "has no tag",
     "r:5000/os"},
    {"DigestNeedsADigest",
     {{"compose.yaml", With("r:5000/os:2.17.1@" + kDigestA)}},
     StatusCode::kFailedPrecondition,
     "specify the new image with a digest too: r:5000/os:2.19.1@sha256:",
     "r:5000/os:2.19.1",
     "r:5000/os:2.17.1@" + kDigestA},
    {"BlockScalar",
     {{"compose.yaml", "services:\n  os1:\n    image: >-\n      r:5000/os:2.17.1\n"}},
     StatusCode::kFailedPrecondition,
     "on one line"},
    {"Escapes",
     {{"compose.yaml", With("\"r:5000/os:2\\x2e17.1\"")}},
     StatusCode::kFailedPrecondition,
     "on one line"},
    {"DoesNotParse",
     {{"compose.yaml", "services:\n  os1: [\n"}},
     StatusCode::kInvalidArgument,
     "compose.yaml:3:1: "},
    {"IsAList", {{"compose.yaml", "- a\n"}}, StatusCode::kInvalidArgument, "compose.yaml:1:1"},
    {"ImageIsAMap",
     {{"compose.yaml", "services:\n  os1:\n    image: {a: b}\n"}},
     StatusCode::kInvalidArgument,
     "compose.yaml:3:12"},
    {"MissingRequiredVariable",
     {{"compose.yaml", With("r:5000/os:${V:?set it}")}},
     StatusCode::kFailedPrecondition,
     "V is not set in the agent's Compose environment; add it to /tmp/"},
    {"OfTheShellAlone",
     {{"compose.yaml", With("r:5000/os:$OS_VERSION")}, {".env", "A=1\n"}},
     StatusCode::kFailedPrecondition,
     "OS_VERSION is not set in the agent's Compose environment; add it to /tmp/"},
    {"OfTheShellWithADefault",
     {{"compose.yaml", With("r:5000/os:${OS_VERSION:-latest}")}},
     StatusCode::kFailedPrecondition,
     "/.env, so that the image of os1 is r:5000/os:2.17.1"},
    {"WholeImageOfTheShell",
     {{"compose.yaml", With("${OS_IMAGE}")}},
     StatusCode::kFailedPrecondition,
     "OS_IMAGE is not set"},
    {"TwoOfTheShell",
     {{"compose.yaml", With("r:5000/os:$A.$B")}},
     StatusCode::kFailedPrecondition,
     "A, B are not set in the agent's Compose environment; add them to"},
    {"CircularVariable",
     {{"compose.yaml", With("r:5000/os:${V}")}, {".env", "V=${W}\nW=${V}\n"}},
     StatusCode::kInvalidArgument,
     "refers to itself"},
};

INSTANTIATE_TEST_SUITE_P(Table, ImageEditorRefusals, testing::ValuesIn(kRefusals),
                         [](const auto& entry) { return entry.param.name; });

// One place for several services: the project's files, and what others get by the edit for os1.
struct Shared {
  std::string name;
  std::map<std::string, std::string> files;
  std::map<std::string, std::string> others;
};

void PrintTo(const Shared& entry, std::ostream* out) { *out << entry.name; }

class ImageEditorShared : public testing::TestWithParam<Shared> {};

TEST_P(ImageEditorShared, NamesWhoElseGetsAnImage) {
  const TempFolder folder;
  for (const auto& [name, text] : GetParam().files) folder.Write(name, text);
  const auto edit =
      Plan(folder, GetParam().files, {}, {"os1", "r:5000/os:2.19.1", "r:5000/os:2.17.1"});
  ASSERT_TRUE(edit.ok()) << edit.status();
  EXPECT_EQ(edit->others, GetParam().others);
}

const Shared kShared[] = {
    {"Variable",
     {{"compose.yaml",
       "services:\n  os1: {image: 'r:5000/os:$V'}\n  web: {image: 'r:5000/web:${V}'}\n"},
      {".env", "V=2.17.1\n"}},
     {{"web", "r:5000/web:2.19.1"}}},
    {"Anchor",
     {{"compose.yaml",
       "services:\n  os1:\n    image: &i r:5000/os:2.17.1\n  os2:\n    image: *i\n"}},
     {{"os2", "r:5000/os:2.19.1"}}},
    {"MergeKey",
     {{"compose.yaml",
       "x-b: &b {image: r:5000/os:2.17.1}\nservices:\n  os1:\n    <<: *b\n"
       "  os2:\n    <<: *b\n  os3: {image: 'z:1'}\n"}},
     {{"os2", "r:5000/os:2.19.1"}}},
    {"Extends",
     {{"compose.yaml", "services:\n  base: {image: r:5000/os:2.17.1}\n  os1: {extends: base}\n"}},
     {{"base", "r:5000/os:2.19.1"}}},
    {"DefaultsOfOneVariableAreEachTheirOwn",
     {{"compose.yaml",
       "services:\n  os1: {image: 'r:5000/os:${V:-2.17.1}'}\n"
       "  os2: {image: 'r:5000/os:${V:-2.17.1}'}\n"}},
     {}},
};

INSTANTIATE_TEST_SUITE_P(Table, ImageEditorShared, testing::ValuesIn(kShared),
                         [](const auto& entry) { return entry.param.name; });

// A rollback puts back what there was, however loosely it named the image.
TEST(ImageEditor, GoesBackToAnImageWithoutTagOrDigest) {
  const TempFolder folder;
  const std::string pinned = "r:5000/os:2.19.1@" + kDigestB;
  folder.Write("compose.yaml", With(pinned));
  for (const char* before : {"r:5000/os", "r:5000/os:latest"}) {
    const auto edit = Plan(folder, {{"compose.yaml", ""}}, {}, {"os1", before, pinned, true});
    ASSERT_TRUE(edit.ok()) << edit.status();
    EXPECT_EQ(edit->new_text, With(before));
  }
}

TEST(ImageEditor, SaysWhereTheImageIsAlreadySet) {
  const TempFolder folder;
  folder.Write("compose.yaml", With("r:5000/os:2.19.1"));
  const auto edit =
      Plan(folder, {{"compose.yaml", ""}}, {}, {"os1", "r:5000/os:2.19.1", "r:5000/os:2.17.1"});
  ASSERT_TRUE(edit.ok()) << edit.status();
  EXPECT_TRUE(edit->already_set);
  EXPECT_EQ(edit->old_text, edit->new_text);
}

TEST(ImageEditor, FollowsSymlinksToTheFileItself) {
  const TempFolder folder;
  folder.Write("real/site.yaml", With("r:5000/os:2.17.1"));
  std::filesystem::create_symlink(folder.At("real/site.yaml"), folder.At("compose.yaml"));
  const auto edit =
      Plan(folder, {{"compose.yaml", ""}}, {}, {"os1", "r:5000/os:2.19.1", "r:5000/os:2.17.1"});
  ASSERT_TRUE(edit.ok()) << edit.status();
  EXPECT_EQ(edit->path, folder.At("real/site.yaml"));
}

}  // namespace
}  // namespace drover::agent
