#include "common/base/words.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

namespace drover {
namespace {

constexpr size_t kMostNamed = 12;

size_t SharedBeginning(const std::string& a, const std::string& b) {
  const auto [end, unused] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  return static_cast<size_t>(end - a.begin());
}

absl::string_view View(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace

std::string ShellWord(const std::string& text) {
  const bool plain = std::ranges::all_of(text, [](char c) {
    return (c >= '-' && c <= ':') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '_' ||
           c == '=' || c == '@';
  });
  if (plain && !text.empty()) return text;
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'') {
      quoted += "'\\''";
    } else if ((c > 0 && c < ' ') || c == '\x7f') {
      // Output drops escape sequences, which could take the closing quote with them.
      const auto digit = [c](int shift) { return static_cast<char>('0' + ((c >> shift) & 7)); };
      quoted += std::string("'$'\\") + digit(6) + digit(3) + digit(0) + "''";
    } else {
      quoted += c;
    }
  }
  return quoted + "'";
}

std::vector<std::string> Split(std::string_view text, char separator) {
  return absl::StrSplit(View(text), separator, absl::SkipEmpty());
}

std::vector<std::string> SplitList(std::string_view text, const char* separators) {
  std::vector<std::string> parts =
      absl::StrSplit(View(text), absl::ByAnyChar(separators), absl::SkipWhitespace());
  for (std::string& part : parts) absl::StripAsciiWhitespace(&part);
  return parts;
}

std::vector<std::string> SplitLines(std::string_view text, char end) {
  std::vector<std::string> lines = absl::StrSplit(View(text), end);
  if (!lines.empty() && lines.back().empty()) lines.pop_back();
  return lines;
}

std::map<std::string, std::string> SplitAssignments(std::string_view text, char end) {
  std::map<std::string, std::string> values;
  for (const std::string& line : Split(text, end)) {
    if (const size_t equals = line.find('='); equals != std::string::npos)
      values[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return values;
}

std::string Trimmed(std::string_view text) {
  return std::string(absl::StripAsciiWhitespace(View(text)));
}

std::string Lower(std::string_view text) { return absl::AsciiStrToLower(View(text)); }

std::string Replaced(std::string_view text, std::string_view each, std::string_view by) {
  return absl::StrReplaceAll(View(text), {{View(each), View(by)}});
}

std::string Joined(const std::vector<std::string>& parts, const std::string& between) {
  return absl::StrJoin(parts, between);
}

std::string Count(uint64_t count, const std::string& noun) {
  const char* plural = noun.ends_with("x") || noun.ends_with("ch") ? "es" : "s";
  return std::to_string(count) + " " + noun + (count == 1 ? "" : plural);
}

std::string Times(int64_t count) { return count == 1 ? "once" : std::to_string(count) + " times"; }

std::string Sentences(const std::string& first, const std::string& second) {
  return first + (first.ends_with('.') ? " " : ". ") + second;
}

std::string RollbackMethod(int64_t tier) {
  const std::string name = tier == 0   ? "abort"
                           : tier == 1 ? "from replicas"
                           : tier == 2 ? "from volume backups"
                                       : "from the snapshot";
  return name + " (tier " + std::to_string(tier) + ")";
}

std::string ListInWords(const std::vector<std::string>& parts) {
  if (parts.size() < 2) return Joined(parts, "");
  const std::vector<std::string> most(parts.begin(), parts.end() - 1);
  return Joined(most, ", ") + " and " + parts.back();
}

size_t EditDistance(const std::string& a, const std::string& b) {
  std::vector<std::vector<size_t>> d(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) d[i][0] = i;
  for (size_t j = 0; j <= b.size(); ++j) d[0][j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    for (size_t j = 1; j <= b.size(); ++j) {
      const size_t change = a[i - 1] == b[j - 1] ? 0 : 1;
      d[i][j] = std::min({d[i - 1][j] + 1, d[i][j - 1] + 1, d[i - 1][j - 1] + change});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        d[i][j] = std::min(d[i][j], d[i - 2][j - 2] + 1);
      }
    }
  }
  return d[a.size()][b.size()];
}

std::string NearestInWords(std::vector<std::string> names, const std::string& wanted) {
  std::stable_sort(names.begin(), names.end(), [&wanted](const auto& a, const auto& b) {
    return SharedBeginning(a, wanted) > SharedBeginning(b, wanted);
  });
  if (names.size() > kMostNamed) {
    std::string more = std::to_string(names.size() - kMostNamed) + " more";
    names.resize(kMostNamed);
    names.push_back(std::move(more));
  }
  return ListInWords(names);
}

std::string WhatExists(const std::vector<std::string>& names, const std::string& wanted) {
  if (names.empty()) return "there is none yet";
  return (names.size() == 1 ? "there is " : "there are ") + NearestInWords(names, wanted);
}

}  // namespace drover
