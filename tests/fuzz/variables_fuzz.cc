// Input: one line to expand, followed by an env file.
#include <string>

#include "absl/strings/str_replace.h"
#include "agent/compose/project/variables.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

using agent::ByteOrigin;
using agent::TracedText;

// The image editor writes to these offsets.
void CheckOrigins(const TracedText& result, const std::string& line, const std::string& env_file) {
  Require(result.origins.size() == result.text.size(), "each byte has an origin");
  for (size_t i = 0; i < result.text.size(); ++i) {
    const auto [file, offset] = result.origins[i];
    if (file == ByteOrigin::kFixed) continue;
    const std::string& source = file == 0 ? line : env_file;
    Require(offset < source.size(), "an origin is inside its file");
    const bool escaped = file == 1 && offset > 0 && source[offset - 1] == '\\';
    Require(escaped || source[offset] == result.text[i], "an origin points at the same byte");
  }
}

}  // namespace

void CheckInput(const std::string& input) {
  const auto [line, env_file] = Cut(input, "\n");
  agent::Variables variables({{"SET", line}, {"EMPTY", ""}});
  variables.AddFile(env_file, 1);
  const auto expand = [&variables](const std::string& text) {
    return variables.Interpolate(TracedText::Of(text, 0, 0));
  };
  Require(expand("${SET}").value().text == line, "the environment wins and is not expanded");
  Require(expand(absl::StrReplaceAll(line, {{"$", "$$"}})).value().text == line,
          "$$ escapes any text");
  if (const auto result = expand(line); result.ok()) {
    CheckOrigins(*result, line, env_file);
  } else {
    Require(result.status().code() == StatusCode::kInvalidArgument, "errors are INVALID_ARGUMENT");
  }
}

}  // namespace drover::fuzz
