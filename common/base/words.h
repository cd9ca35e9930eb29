// Lists in sentences.
#ifndef DROVER_COMMON_BASE_WORDS_H_
#define DROVER_COMMON_BASE_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace drover {

// "a, b, c".
std::string Joined(const std::vector<std::string>& parts, const std::string& between);

// "a", "a and b", "a, b and c".
std::string ListInWords(const std::vector<std::string>& parts);

// "once", "3 times".
std::string Times(int64_t count);

// Two sentences, of which the first may or may not end in a period: it often quotes a log.
std::string Sentences(const std::string& first, const std::string& second);

// "from replicas (tier 1)": a rollback method, and the value of --tier that selects it.
std::string RollbackMethod(int64_t tier);

// "a, b and 3 more": those first that begin most like `wanted`. There may be thousands.
std::string NearestInWords(std::vector<std::string> names, const std::string& wanted);

// "there are h1 and h2" or "there is none yet": the end of a NOT_FOUND of `wanted` that helps.
std::string WhatExists(const std::vector<std::string>& names, const std::string& wanted);

// `text` as one word of a shell command: names come from hosts, and operators paste the commands.
std::string ShellWord(const std::string& text);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_WORDS_H_
