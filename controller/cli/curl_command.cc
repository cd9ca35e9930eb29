#include "controller/cli/curl_command.h"

#include <re2/re2.h>

#include <nlohmann/json.hpp>
#include <vector>

namespace drover::cli {
namespace {

struct CurlWord {
  size_t offset = 0;
  std::string text = {};
  std::string problem = {};  // if it is the body
};

// The rest of $'…', with the escapes that browsers write. False for any other.
bool TakeDollarQuoted(re2::StringPiece* rest, std::string* text) {
  static const RE2 plain(R"(([^'\\]+)|\\(['"\\]))");
  static const RE2 escape(R"((\\[nrt]|\\u[0-9a-cA-CefEF][[:xdigit:]]{3}|\\041))");
  for (std::string part, escaped;;) {
    if (RE2::Consume(rest, plain, &part, &escaped)) {
      *text += part + escaped;
    } else if (RE2::Consume(rest, escape, &part)) {
      if (part == "\\n") part = "\\r";  // the same to JSON, and not counted as a line of the file
      *text += part == "\\041" ? "!" : nlohmann::json::parse('"' + part + '"').get<std::string>();
    } else {
      static const RE2 end("'");
      return RE2::Consume(rest, end);
    }
  }
}

// False if a quote stays open.
bool TakeCurlWord(re2::StringPiece* rest, CurlWord* word) {
  static const RE2 outside(R"('([^']*)'|\\\r?\n|\\(\S))");
  static const RE2 inside(R"(\\\r?\n|\\(["\\$`])|([^"\\$`]+|\\))");
  static const RE2 bare(R"(([^\s\pZ'"\\$`|&;<>()^‘’“”]+))");
  static const RE2 variable(R"(\$(\w+)|\$\{(\w+)[^{}\n]*\})");
  bool is_quoted = false;
  for (std::string a, b;;) {
    const std::string_view next(rest->data(), rest->size());
    if (next.starts_with('"')) {
      rest->remove_prefix(1);
      is_quoted = !is_quoted;
    } else if (!is_quoted && next.starts_with("$'")) {
      rest->remove_prefix(2);
      if (!TakeDollarQuoted(rest, &word->text)) return false;
    } else if (RE2::Consume(rest, is_quoted ? inside : outside, &a, &b)) {
      word->text += a + b;
    } else if (RE2::Consume(rest, variable, &a, &b)) {
      word->text += "${" + a + b + "}";
      word->problem = "the body has the variable ${" + a + b + "}; write its value instead";
    } else if (RE2::Consume(rest, bare, &a)) {
      // As in '{"script": "doc['a']"}'.
      if (!word->text.empty())
        word->problem = R"(a shell would drop quotes from the body; write an apostrophe as '\'')";
      word->text += a;
    } else {
      return !is_quoted;
    }
  }
}

StatusOr<std::vector<CurlWord>> CurlArguments(std::string_view text, size_t* size) {
  static const RE2 ignored(R"((?:[ \t\r\pZ]|\\[ \t\r]*\n|\d?>>?(?:&\d| *[\w./~-]+)|#.*)*)");
  static const RE2 next_command(R"((?:\|\|?|&&)\s*|;(?m:[ \r]|$))");
  static const RE2 request(R"(\bcurl\b|/_(m?search|count)\b)");
  std::vector<CurlWord> words;
  re2::StringPiece rest(text.data(), text.size());
  for (bool has_ended = false; RE2::Consume(&rest, ignored) && !rest.empty() && rest[0] != '\n';) {
    CurlWord word{text.size() - rest.size()};
    if (RE2::Consume(&rest, next_command)) {
      has_ended = true;
    } else if (!TakeCurlWord(&rest, &word) || word.offset == text.size() - rest.size()) {
      return InvalidArgument(
          "the curl command has an open quote or unsupported shell syntax; put each value in "
          "plain single quotes, as for bash");
    } else if (!has_ended) {
      words.push_back(word);
    } else if (RE2::PartialMatch(word.text, request)) {
      return InvalidArgument("another request follows in this command; give it a line of its own");
    }
  }
  *size = text.size() - rest.size();
  return words;
}

}  // namespace

StatusOr<CurlCommand> ParseCurlCommand(std::string_view text) {
  static const RE2 flag(
      "-[fgikLNsSv46]+|--(compressed|fail|fail-with-body|globoff|http[0-9.]+|include|insecure|"
      "location|no-progress-meter|show-error|silent|verbose)");
  static const RE2 with_value(
      "(?s)-[fgikLNsSv46]*([AbdeEHmouwxX])(.*)|--(data|data-raw|data-binary|json|request|url|"
      "aws-sigv4|cacert|cert|connect-timeout|cookie|header|key|max-time|output|proxy|referer|"
      "resolve|retry|user|user-agent|write-out)");
  CurlCommand command;
  DROVER_ASSIGN_OR_RETURN(const auto words, CurlArguments(text, &command.size));
  int urls = 0;
  for (auto word = words.begin(); word != words.end(); ++word) {
    std::string letter, value = word->text, option = "url";
    if (RE2::FullMatch(word->text, flag)) continue;
    if (word->text.starts_with('-')) {
      if (!RE2::FullMatch(word->text, with_value, &letter, &value, &option) ||
          (value.empty() && word + 1 == words.end())) {
        return InvalidArgument("argument " + std::to_string(word - words.begin() + 1) +
                               " of curl is an unsupported or incomplete option; write the "
                               "request as curl -X METHOD 'URL' -d 'BODY'");
      }
      if (value.empty()) value = (++word)->text;
    }
    if (letter == "X" || option == "request") command.method = value;
    if (option == "url" && ++urls == 1) command.url = value;
    if (letter == "d" || option.starts_with("data") || option == "json") {
      command.body_problem = command.body.empty() ? word->problem : "curl has two bodies; keep one";
      command.body += value;
      command.body_offset = word->offset;
    }
  }
  if (urls == 1) return command;
  return InvalidArgument(
      "curl needs exactly one URL; check its quotes, and remove variables that stand for options");
}

}  // namespace drover::cli
