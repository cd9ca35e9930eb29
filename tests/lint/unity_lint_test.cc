// The release preset compiles files of a room together (CMake's unity build), where their anonymous
// namespaces are one. The compiler sees only files that happen to be side by side.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <regex>
#include <string>
#include <vector>

#include "tests/lint/tree.h"

namespace drover::lint {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string RoomOf(const std::string& path) {
  const std::string folder = path.substr(0, path.rfind('/'));
  if (folder.starts_with("controller/rollout/planning") || folder == "controller/rollout/checks") {
    return "controller/rollout/planning";
  }
  if (folder == "controller/api/convert") return folder;
  // The other subdirectories belong to their module's library.
  return folder.substr(0, folder.find('/', folder.find('/') + 1));
}

// What a line of an anonymous namespace defines: a constant or a type by its name, a function by
// its name and the parameters that stand on the same line. Empty where it defines nothing.
std::string DefinedBy(const std::string& line) {
  static const std::regex constant(
      R"(^(?:constexpr|const) [^=({]*\b(k[A-Z]\w*)(?:\[.*|\{.*| =.*)$)");
  static const std::regex type(R"(^(?:struct|class|enum class) (\w+)(?: .*)?\{.*$)");
  static const std::regex function(R"(^[A-Za-z][^=(]* [*&]?(\w+\(.*)$)");
  std::smatch found;
  for (const std::regex* kind : {&constant, &type, &function}) {
    if (std::regex_match(line, found, *kind)) return found[1];
  }
  return "";
}

// "name: path:line and path:line" for each name that two files of a room define.
std::vector<std::string> DefinedTwice(const std::vector<SourceFile>& files) {
  std::map<std::string, std::string> first;  // room and name → where
  std::vector<std::string> twice;
  for (const SourceFile& file : files) {
    if (!file.path.ends_with(".cc") || file.path.starts_with("tests/")) continue;
    bool anonymous = false;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      const std::string& line = file.lines[i];
      if (line == "namespace {") anonymous = true;
      if (line == "}  // namespace") anonymous = false;
      const std::string name = anonymous ? DefinedBy(line) : "";
      if (name.empty()) continue;
      const std::string here = At(file, static_cast<int>(i + 1));
      const auto [it, is_new] = first.emplace(RoomOf(file.path) + " " + name, here);
      if (!is_new) twice.push_back(name + ": " + it->second + " and " + here);
    }
  }
  return twice;
}

TEST(UnityLintTest, ANameInAnAnonymousNamespaceIsItsRoomsOnlyOne) {
  EXPECT_THAT(DefinedTwice(Tree()), IsEmpty()) << "rename one, or share it in a header";
}

TEST(UnityLintTest, SeesNamesThatTwoFilesDefine) {
  const SourceFile one{"agent/x/one.cc",
                       {"namespace {", "constexpr int kMost = 3;", "struct Seen {", "};",
                        "bool Has(int a) {", "}", "}  // namespace", "bool Is(int a) {", "}"}};
  SourceFile two = one;
  two.path = "agent/x/two.cc";
  EXPECT_THAT(DefinedTwice({one, two}),
              ElementsAre(HasSubstr("kMost"), HasSubstr("Seen"), HasSubstr("Has(int a)")));
  two.path = "agent/y/two.cc";
  EXPECT_THAT(DefinedTwice({one, two}), IsEmpty());
}

}  // namespace
}  // namespace drover::lint
