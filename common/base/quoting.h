// Names in the commands and requests that Drover prints. Any client of a cluster can choose the
// name of an index, snapshot, repository or policy, and an admin pastes the result.
#ifndef DROVER_COMMON_BASE_QUOTING_H_
#define DROVER_COMMON_BASE_QUOTING_H_

#include <optional>
#include <string>
#include <vector>

namespace drover {

// The last arguments of a command, each quoted; after "--" if one would be read as an option.
std::string ShellArguments(const std::vector<std::string>& names);

// "--skip os-1", or "--skip=-x" if the value would be read as an option.
std::string ShellOption(const std::string& option, const std::string& value);

// Percent-encoded, for a path or a query. The result needs no quotes in a shell either.
std::string UrlWord(const std::string& name);

// A JSON string without an apostrophe, so that it can stand in curl -d '…'.
std::string JsonString(const std::string& text);

std::string ToBase64(const std::string& bytes);
// Nothing unless `text` is padded Base64 without white space.
std::optional<std::string> FromBase64(const std::string& text);

// A program with its arguments, as a shell reads it.
std::string ShellCommand(const std::vector<std::string>& words);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_QUOTING_H_
