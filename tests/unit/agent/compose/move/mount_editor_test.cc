#include "agent/compose/editing/mount_editor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using ::testing::ElementsAre;

// In `marked`, «text» is what the edit adds, and ‹text› what it removes.
void ExpectMountEdit(const std::string& marked,
                     const std::vector<WantedMount>& mounts = {{"a", "/d", "v"}}) {
  const auto without = [](std::string text, const std::string& open, const std::string& close) {
    for (size_t at = 0; (at = text.find(open)) != std::string::npos;)
      text.erase(at, text.find(close, at) + close.size() - at);
    for (const std::string mark : {"«", "»", "‹", "›"}) {
      for (size_t at = 0; (at = text.find(mark)) != std::string::npos;) text.erase(at, mark.size());
    }
    return text;
  };
  const StatusOr<std::string> edited = WithMounts(without(marked, "«", "»"), mounts);
  EXPECT_EQ(edited.value_or(Message(edited.status())), without(marked, "‹", "›"));
}

TEST(MountEditorTest, KeepsTheLayout) {
  ExpectMountEdit(
      "services:\n  a:\n    image: é # é\n«    volumes:\n      - v:/d\n»\n  # b\n  b:\n    image: "
      "y\n«volumes:\n  v:\n»");
  ExpectMountEdit(
      "\xEF\xBB\xBFservices:\r\n a:\r\n  ports:\r\n  - 1«\r\n  volumes:\r\n   - "
      "v:/d\r\nvolumes:\r\n  v:»");
  ExpectMountEdit(
      "---\nvolumes:\n  w:\n«  v:\n»services:\n  'a':\n    volumes:\n    - w:/w\n#   - x\n    - "
      "./c:/c\n«    - v:/d\n»    image: x\n...\n");
  ExpectMountEdit(
      "services:\n  a:\n    command: |\n      run\n\n      # end\n«    volumes:\n      - "
      "v:/d\n»volumes:« {v: {}}»\n");
  ExpectMountEdit(
      "services:\n  a:\n    volumes:« [v:/d]» # none\n    image: x\nvolumes: {«v: {}»}\n");
  ExpectMountEdit("{services: {a: {volumes: ['it''s]:/x'«, v:/d», # ]\n ]}}«, volumes: {v: {}}»}");
}

TEST(MountEditorTest, ReplacesWhatIsAtTheTarget) {
  ExpectMountEdit(
      "services:\n  a:\n    volumes:\n      - ‹/d/›«v:/d»  # data\n      - /d:/other\n«volumes:\n  "
      "v:\n»");
  ExpectMountEdit(
      "services:\n  a:\n    volumes:\n      - ‹type: volume\n        target: "
      "/d›«v:/d»\n«volumes:\n  v:\n    external: true\n    name: \"123\"\n»",
      {{"a", "/d", "v", "123"}});
  ExpectMountEdit(
      "services:\n  a:\n    volumes: [‹\"${X:-./x}:/d:z\"›«v:/d», /e]\n«volumes:\n  v:\n»");
}

TEST(MountEditorTest, NoOtherServiceGetsTheMountThroughAnAnchor) {
  ExpectMountEdit(
      "x-n: &n\n  volumes: [./c:/c]\nservices:\n  a:\n    <<: *n\n«    volumes:\n      - ./c:/c\n  "
      "    - v:/d\n»  b: *n\n«volumes:\n  v:\n»");
  ExpectMountEdit(
      "services:\n  a: &n\n    volumes: &l\n      - /c\n«      - v:/d\n»  b:\n    volumes: "
      "‹*l›«[/c]»\n  c: «{<<: »*n«, volumes: [/c]}\nvolumes:\n  v:»\n");
  ExpectMountEdit(
      "services:\n  a: &n\n    image: x\n«    volumes:\n      - v:/d\n»  b:\n    <<: *n\n«    "
      "volumes:\n      - w:/d\n»  c: {<<: *n«, volumes: []»}\n«volumes:\n  v:\n  w:\n»",
      {{"a", "/d", "v"}, {"b", "/d", "w"}});
}

TEST(MountEditorTest, RefusesWhatItCannotVerify) {
  for (const char* text : {"x-all: &all\n  a: {image: x}\nservices:\n  <<: *all\n",
                           "services:\n  a:\n    volumes: [&p /d]\n    working_dir: *p\n",
                           "services: &s\n  a: *s\n", "services: ["})
    EXPECT_FALSE(WithMounts(text, {{"a", "/d", "v"}}).ok()) << text;
}

TEST(MountEditorTest, ChoosesTheFileThatEveryCommandReads) {
  const TempFolder folder;
  folder.Write("base.yml", "services:\n  a: {image: x}\n  b: {extends: a}\n");
  folder.Write("more.yml", "services:\n  a: {image: y, volumes: [/e]}\n");
  const auto files = LoadProjectFiles(
      {"p", folder.path(), {folder.At("base.yml"), folder.At("more.yml")}, {}, "", ""}, {});
  ASSERT_TRUE(files.ok());
  EXPECT_EQ(FileForMount(*files, "a", "/d")->path, folder.At("base.yml"));
  EXPECT_EQ(FileForMount(*files, "a", "/e")->path, folder.At("more.yml"));
  EXPECT_THAT(HeirsOfMount(*files, {"a", "/d", "v"}), ElementsAre("b"));
}

TEST(MountEditorTest, TheDiffHasOnlyChangedLines) {
  EXPECT_THAT(DiffLines("f", "a\n  b\nc\n", "a\n  x\nc\nd\n"),
              ElementsAre("f:2", "-  b", "+  x", "f:4", "+d"));
}

TEST(MountEditorTest, RefusesAliasesThatExpandWithoutLimit) {
  std::string text = "x-0: &a0 x\n";
  for (int level = 1; level <= 40; ++level) {
    const std::string name = std::to_string(level), alias = "*a" + std::to_string(level - 1);
    text += "x-" + name + ": &a" + name + " [" + alias + ", " + alias + "]\n";
  }
  EXPECT_FALSE(WithMounts(text + "services:\n  a:\n    image: i\n", {{"a", "/d", "v"}}).ok());
}

}  // namespace
}  // namespace drover::agent
