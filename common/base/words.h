// Lists and sentences. The first functions wrap Abseil, whose headers are slow to compile, and
// whose string_view is a type of its own in Debian.
#ifndef DROVER_COMMON_BASE_WORDS_H_
#define DROVER_COMMON_BASE_WORDS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace drover {

// Without empty parts.
std::vector<std::string> Split(std::string_view text, char separator);
// The same at each of the separators, and without the white space around each part.
std::vector<std::string> SplitList(std::string_view text, const char* separators = ",");
// With the empty ones. The last one may lack its end.
std::vector<std::string> SplitLines(std::string_view text, char end = '\n');

// The lines that are NAME=VALUE. The last of a name counts.
std::map<std::string, std::string> SplitAssignments(std::string_view text, char end = '\n');

std::string Trimmed(std::string_view text);
std::string Lower(std::string_view text);  // only ASCII letters
std::string Replaced(std::string_view text, std::string_view each, std::string_view by);

// "a, b, c".
std::string Joined(const std::vector<std::string>& parts, const std::string& between);
template <typename Range, typename Text = std::identity>
std::string Joined(const Range& items, const std::string& between, Text text = {}) {
  std::vector<std::string> parts;
  for (const auto& item : items) parts.emplace_back(std::invoke(text, item));
  return Joined(parts, between);
}

// "a", "a and b", "a, b and c".
std::string ListInWords(const std::vector<std::string>& parts);

// "1 node", "3 nodes", "2 indexes".
std::string Count(uint64_t count, const std::string& noun);

// "once", "3 times".
std::string Times(int64_t count);

// Two sentences, of which the first may or may not end in a period: it often quotes a log.
std::string Sentences(const std::string& first, const std::string& second);

// "from replicas (tier 1)": a rollback method, and the value of --tier that selects it.
std::string RollbackMethod(int64_t tier);

// Letters to insert, drop, replace or swap with their neighbour (optimal string alignment).
size_t EditDistance(const std::string& a, const std::string& b);

// "a, b and 3 more": those first that begin most like `wanted`. There may be thousands.
std::string NearestInWords(std::vector<std::string> names, const std::string& wanted);

// "there are h1 and h2" or "there is none yet": the end of a NOT_FOUND of `wanted` that helps.
std::string WhatExists(const std::vector<std::string>& names, const std::string& wanted);

// `text` as one word of a shell command: names come from hosts, and operators paste the commands.
std::string ShellWord(const std::string& text);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_WORDS_H_
