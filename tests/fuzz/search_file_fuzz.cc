// Input: a file for `drover rehearse --searches`.
#include <nlohmann/json.hpp>
#include <string>

#include "absl/strings/str_replace.h"
#include "controller/cli/search_file.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

// A quoted URL can hold characters that would end a request line.
std::string ForRequestLine(std::string path) {
  for (char& c : path) {
    if (c <= ' ' || c > '~' || c == '#') c = '~';
  }
  return path;
}

nlohmann::json Parsed(const std::string& body) {
  if (body.empty()) return nullptr;
  nlohmann::json json = nlohmann::json::parse(body, nullptr, false);
  Require(json.is_object(), "a body is a JSON object");
  return json;
}

bool ReadsAs(const std::string& text, const std::string& path, const std::string& body) {
  const auto file = cli::ParseSearchFile(text, "file");
  return file.ok() && file->searches.size() == 1 && file->searches[0].path() == path &&
         Parsed(file->searches[0].body()) == Parsed(body);
}

}  // namespace

void CheckInput(const std::string& input) {
  const auto file = cli::ParseSearchFile(input, "file");
  if (!file.ok()) {
    Require(file.status().code() == StatusCode::kInvalidArgument, "errors are INVALID_ARGUMENT");
    Require(Message(file.status()).starts_with("file"), "errors name the file");
    return;
  }
  for (const auto& search : file->searches) {
    const std::string path = ForRequestLine(search.path());
    const std::string& body = search.body();
    Require(ReadsAs("GET " + path + "\n" + body, path, body),
            "a search is read back the same in the form of Dev Tools");
    Require(ReadsAs("curl me:secret@db/_search -d '" + absl::StrReplaceAll(body, {{"'", "'\\''"}}) +
                        "'",
                    "/_search", body),
            "a body is read back the same from a curl command");
  }
  if (input.starts_with('\xFF') || input.starts_with('\xFE')) return;  // UTF-16
  const auto longer = cli::ParseSearchFile(input + "\n\nGET /last/_search", "file");
  Require(!longer.ok() || (longer->searches.size() == file->searches.size() + 1 &&
                           longer->searches.back().path() == "/last/_search"),
          "nothing hides a search that follows it");
}

}  // namespace drover::fuzz
