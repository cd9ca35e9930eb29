#include "common/base/words.h"

#include <algorithm>
#include <utility>

namespace drover {
namespace {

constexpr size_t kMostNamed = 12;

size_t SharedBeginning(const std::string& a, const std::string& b) {
  const auto [end, unused] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  return static_cast<size_t>(end - a.begin());
}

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

std::string Joined(const std::vector<std::string>& parts, const std::string& between) {
  std::string text;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i > 0) text += between;
    text += parts[i];
  }
  return text;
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
