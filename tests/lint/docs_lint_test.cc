// The links of README and documentation, and the pages that other files name.
#include <gtest/gtest.h>

#include <cctype>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/lint/tree.h"

namespace drover::lint {
namespace {

namespace fs = std::filesystem;

// Its links are examples.
constexpr std::string_view kTemplate = "docs/adr/template.md";
constexpr std::string_view kRules = "docs/internals/opensearch-rules.md";
constexpr std::string_view kChecks = "docs/checks/README.md";

struct Link {
  std::string page;    // relative to the root of the tree
  std::string anchor;  // of a heading; empty: the page's beginning
  std::string at;
};

std::vector<const SourceFile*> Pages() {
  std::vector<const SourceFile*> pages;
  for (const SourceFile& file : Tree()) {
    if (file.path.ends_with(".md") && file.path != kTemplate) pages.push_back(&file);
  }
  return pages;
}

bool Exists(const std::string& path) { return fs::exists(fs::path(DROVER_SOURCE_DIR) / path); }

// Calls `visit(line, number)` for what is not in a block of code.
template <typename Visit>
void ForProse(const SourceFile& page, const Visit& visit) {
  bool code = false;
  for (size_t i = 0; i < page.lines.size(); ++i) {
    const std::string& line = page.lines[i];
    const size_t begin = line.find_first_not_of(' ');
    if (begin != std::string::npos && line.compare(begin, 3, "```") == 0) {
      code = !code;
    } else if (!code) {
      visit(line, static_cast<int>(i + 1));
    }
  }
}

Link Resolve(const SourceFile& page, const std::string& target, int line) {
  const size_t hash = target.find('#');
  const std::string path = target.substr(0, hash);
  const fs::path folder = fs::path(page.path).parent_path();
  return {path.empty() ? page.path : (folder / path).lexically_normal().generic_string(),
          hash == std::string::npos ? "" : target.substr(hash + 1), At(page, line)};
}

// Those that stay in the tree.
std::vector<Link> LinksOf(const SourceFile& page) {
  std::vector<Link> links;
  ForProse(page, [&](const std::string& line, int number) {
    for (size_t at = line.find("]("); at != std::string::npos; at = line.find("](", at + 1)) {
      const std::string target = line.substr(at + 2, line.find(')', at) - at - 2);
      if (target.find(':') != std::string::npos) continue;
      links.push_back(Resolve(page, target, number));
    }
  });
  return links;
}

// As GitHub makes them of headings: small letters, no punctuation, a dash for each space.
std::set<std::string> AnchorsOf(const SourceFile& page) {
  std::set<std::string> anchors;
  ForProse(page, [&](const std::string& line, int) {
    const size_t begin = line.find_first_not_of("# ");
    if (!line.starts_with('#') || begin == std::string::npos) return;
    std::string anchor;
    for (const char c : line.substr(begin)) {
      const auto letter = static_cast<unsigned char>(c);
      if (std::isalnum(letter) != 0 || c == '-' || c == '_') {
        anchor += static_cast<char>(std::tolower(letter));
      } else if (c == ' ') {
        anchor += '-';
      }
    }
    anchors.insert(anchor);
  });
  return anchors;
}

TEST(DocsLintTest, EachLinkLeadsSomewhere) {
  std::map<std::string, std::set<std::string>> anchors;
  for (const SourceFile* page : Pages()) anchors[page->path] = AnchorsOf(*page);
  for (const SourceFile* page : Pages()) {
    for (const Link& link : LinksOf(*page)) {
      EXPECT_TRUE(Exists(link.page)) << link.at << ": there is no " << link.page;
      if (link.anchor.empty() || !Exists(link.page)) continue;
      EXPECT_TRUE(anchors[link.page].contains(link.anchor))
          << link.at << ": " << link.page << " has no heading #" << link.anchor;
    }
  }
}

TEST(DocsLintTest, EachPageIsLinked) {
  std::set<std::string> linked;
  for (const SourceFile* page : Pages()) {
    for (const Link& link : LinksOf(*page)) {
      if (link.page != page->path) linked.insert(link.page);
    }
  }
  for (const SourceFile* page : Pages()) {
    // Decisions are found by their folder.
    if (!page->path.starts_with("docs/") || page->path.starts_with("docs/adr/")) continue;
    EXPECT_TRUE(linked.contains(page->path)) << page->path << ": no other page leads there";
  }
}

// Comments, scripts and packages too.
TEST(DocsLintTest, APageThatIsNamedIsThere) {
  constexpr std::string_view kFolder = "docs/", kEnding = ".md";
  for (const SourceFile& file : Tree()) {
    if (file.path == kTemplate) continue;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      const std::string& line = file.lines[i];
      for (size_t at = line.find(kFolder); at != std::string::npos;
           at = line.find(kFolder, at + 1)) {
        size_t end = at;
        while (end < line.size() && (std::isalnum(static_cast<unsigned char>(line[end])) != 0 ||
                                     line[end] == '/' || line[end] == '-' || line[end] == '_')) {
          ++end;
        }
        if (line.compare(end, kEnding.size(), kEnding) != 0) continue;
        const std::string page = line.substr(at, end - at + kEnding.size());
        EXPECT_TRUE(Exists(page)) << At(file, static_cast<int>(i + 1)) << ": there is no " << page;
      }
    }
  }
}

// "P1" of "| [P1](README.md#p1) | …" and of "| P1 | …"; empty where the line is no such row.
std::string CheckOfRow(const std::string& line) {
  if (!line.starts_with("| P") && !line.starts_with("| [P")) return "";
  const size_t begin = line.find('P');
  return line.substr(begin, line.find_first_of(" ]", begin) - begin);
}

TEST(DocsLintTest, EachCheckHasItsRowInTheRulesOfOpenSearch) {
  std::set<std::string> rows;
  for (const SourceFile* page : Pages()) {
    if (page->path != kRules) continue;
    for (const std::string& line : page->lines) rows.insert(CheckOfRow(line));
  }
  for (const SourceFile* page : Pages()) {
    if (page->path != kChecks) continue;
    for (const std::string& line : page->lines) {
      if (!line.starts_with("### P")) continue;
      const std::string check = line.substr(4);
      EXPECT_TRUE(rows.contains(check))
          << kRules << " does not say what " << check << " reads, and what decides it";
    }
  }
}

// Packages and the archive have the README and the manual, without these two directories.
bool IsInternal(const std::string& path) {
  return path.starts_with("docs/internals") || path.starts_with("docs/adr");
}

TEST(DocsLintTest, NoShippedPageLinksToInternals) {
  for (const SourceFile* page : Pages()) {
    const bool is_manual = page->path == "README.md" || page->path.starts_with("docs/");
    if (!is_manual || IsInternal(page->path)) continue;
    for (const Link& link : LinksOf(*page)) {
      EXPECT_FALSE(IsInternal(link.page)) << link.at << ": " << link.page << " is not shipped";
    }
  }
}

}  // namespace
}  // namespace drover::lint
