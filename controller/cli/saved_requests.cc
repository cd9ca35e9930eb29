#include "controller/cli/saved_requests.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "controller/cli/curl_command.h"

namespace drover::cli {
namespace {

constexpr size_t kMostReplacedBytes = size_t{2} << 20;
constexpr char kRequestStart[] =
    R"((?:(?i:GET|POST|PUT|DELETE|HEAD|PATCH|OPTIONS|(?:\$ )?curl)[ \t\pZ]|https?://))";
constexpr char kExpectedRequest[] =
    "expected a request such as GET /products/_search, a curl command, a JSON body or a comment";
constexpr char kBodyInFile[] = "the body is in another file; paste it here";

class SavedRequestScanner {
 public:
  SavedRequestScanner(std::string_view text, const std::string& name, size_t line)
      : rest_(text), name_(name), line_(line) {}

  StatusOr<std::vector<SavedRequest>> Scan() {
    for (SkipBlanks(); !rest_.empty() && error_.ok(); SkipBlanks()) TakeItem();
    DROVER_RETURN_IF_ERROR(error_);
    return std::move(requests_);
  }

 private:
  void Refuse(size_t line, const std::string& text) {
    error_.Update(ErrorAtLine(name_, line, text));
  }

  std::string Take(size_t size) {
    std::string taken(rest_.substr(0, size));
    rest_.remove_prefix(taken.size());
    line_ += static_cast<size_t>(std::ranges::count(taken, '\n'));
    return taken;
  }

  template <typename... Groups>
  bool TakeMatch(const RE2& pattern, Groups... groups) {
    re2::StringPiece after(rest_.data(), rest_.size());
    return RE2::Consume(&after, pattern, groups...) && !Take(rest_.size() - after.size()).empty();
  }

  // A quote that was left open ends in a later request, and would hide the searches up to there.
  std::string TakeEnclosed(size_t size) {
    static const RE2 search(std::string(R"(\n[ \t\pZ]*)") + kRequestStart +
                            R"((?s:.*)(\b|%2F)_(m?search|count)\b)");
    const size_t first = line_;
    std::string text = Take(size);
    if (RE2::PartialMatch(text, search))
      Refuse(first, "a quote, comment or script that begins here encloses a search; close it");
    return text;
  }

  // With comments. Returns as many line breaks, so that a parser counts the same lines.
  std::string SkipBlanks() {
    static const RE2 blank(R"([\s\pZ\x{200B}\x{FEFF}]+|(?:#|//)[^\r\n]*)");
    const size_t first = line_, size = rest_.size();
    for (;;) {
      if (rest_.starts_with("###") && line_ > first) is_open_ = false;
      if (TakeMatch(blank)) continue;
      if (!rest_.starts_with("/*") || !has_comment_end_) break;
      const size_t end = rest_.find("*/", 2);
      has_comment_end_ = end != std::string_view::npos;
      if (!has_comment_end_) break;
      // One that begins its line may disable requests on purpose.
      line_ > first || requests_.empty() ? Take(end + 2) : TakeEnclosed(end + 2);
    }
    return line_ == first && rest_.size() < size ? " " : std::string(line_ - first, '\n');
  }

  std::string TakeToken() {
    static const RE2 token(R"(("(?:[^"\\\n]|\\.)*"?|\w+|.))");
    constexpr std::string_view kTriple = R"(""")";
    if (const size_t end = rest_.starts_with(kTriple) ? rest_.find(kTriple, 3) : 0;
        end != 0 && end != std::string_view::npos) {
      const size_t first = line_;
      const std::string quoted = nlohmann::json(TakeEnclosed(end + 3).substr(3, end - 3)).dump();
      return quoted + std::string(line_ - first, '\n');
    }
    std::string text;
    return TakeMatch(token, &text) ? text : Take(1);
  }

  // Up to the closing brace or, if that is missing, the next request.
  SavedBody TakeBody() {
    static const RE2 next(std::string(R"(^(?:@\w|)") + kRequestStart + ")");
    SavedBody body{line_, ""};
    for (int depth = 0; !rest_.empty();) {
      const std::string token = TakeToken();
      if (token == "_search" || token == "_msearch" || token == "_count" || token == "curl")
        Refuse(line_, kExpectedRequest);
      body.text += token;
      depth += static_cast<int>(token == "{") - static_cast<int>(token == "}");
      if (depth == 0) break;
      body.text += SkipBlanks();
      if (body.text.ends_with('\n') && RE2::PartialMatch({rest_.data(), rest_.size()}, next)) break;
    }
    body.text = WithValues(body.text);
    return body;
  }

  // Unknown names stay, because search templates have the same syntax.
  std::string WithValues(const std::string& text) {
    static const RE2 variable(R"((?s)(.*?)(\{\{ *([\w.-]+) *\}\}))");
    re2::StringPiece rest(text);
    std::string result, before, whole, name;
    while (error_.ok() && RE2::Consume(&rest, variable, &before, &whole, &name)) {
      const auto found = variables_.find(name);
      const std::string& value = found == variables_.end() ? whole : found->second;
      result += before + value;
      replaced_bytes_ += value.size();
      if (replaced_bytes_ > kMostReplacedBytes)
        Refuse(line_, "the values of variables add more than 2 MiB; split the file");
    }
    return result.append(rest.data(), rest.size());
  }

  // A comment or the body may follow on the same line.
  std::string TakeUrl() {
    static const RE2 part(R"((?m)\A(.*?)(?:[ \t\r\pZ]*$|[ \t\pZ]+(?:#|//|/\*|\{[^{]|\{$)))");
    static const RE2 protocol(R"([ \t\pZ]+(?i:HTTP)/[\d.]+( \(Prior Knowledge\))?$)");
    std::string url;
    RE2::PartialMatch({rest_.data(), rest_.size()}, part, &url);
    Take(url.size());
    RE2::Replace(&url, protocol, "");
    return WithValues(url);
  }

  void TakeRequest(const std::string& method) {
    // Not every name, because "size: 0" is a body without its braces.
    static const RE2 header(R"((?:[A-Z]\w*|\w+-[\w-]+|accept|authorization|connection|cookie|host|)"
                            R"(origin|referer|security_?tenant) *:(?:[^\d\n].*|\d*\r?\n))");
    static const RE2 continued(R"(^(?:[?&]|/[^*]))");
    SavedRequest& request = requests_.emplace_back(SavedRequest{line_, method});
    is_open_ = true;
    do {
      request.url += TakeUrl();
      // A path continues only on an indented line; otherwise it is a request without a method.
      if (SkipBlanks().empty() || (rest_.starts_with('/') && *(rest_.data() - 1) == '\n')) break;
    } while (is_open_ && RE2::PartialMatch({rest_.data(), rest_.size()}, continued));
    while (is_open_ && TakeMatch(header)) SkipBlanks();
  }

  void TakeCurl() {
    static const RE2 has_start(R"(^(\w+://|(\$\{\w+\}|\{\{[^{}]*\}\})+([^:@.]|$)))");
    const StatusOr<CurlCommand> curl = ParseCurlCommand(rest_);
    if (!curl.ok()) return Refuse(line_, Message(curl.status()));
    SavedRequest request{line_, curl->method, WithValues(curl->url)};
    if (!RE2::PartialMatch(request.url, has_start)) request.url.insert(0, "http://");
    const std::string text = WithValues(curl->body);
    SavedRequestScanner body(text, name_, line_);
    body.line_ += static_cast<size_t>(std::ranges::count(rest_.substr(0, curl->body_offset), '\n'));
    if (text.starts_with('@')) body.Refuse(body.line_, kBodyInFile);
    if (!curl->body_problem.empty()) body.Refuse(body.line_, curl->body_problem);
    for (body.SkipBlanks(); body.rest_.starts_with('{'); body.SkipBlanks())
      request.bodies.push_back(body.TakeBody());
    if (!body.rest_.empty()) body.Refuse(body.line_, "expected a JSON object as the body");
    request.problem = body.error_;
    requests_.push_back(std::move(request));
    TakeEnclosed(curl->size);
    is_open_ = false;
  }

  void TakeItem() {
    static const RE2 method(R"(((?i)GET|POST|PUT|DELETE|HEAD|PATCH|OPTIONS)[ \t\pZ]+)");
    static const RE2 curl(R"((?:\$ )?curl[ \t\pZ])");
    static const RE2 definition(R"((?m)@([\w.-]+)[ \t\pZ]*=[ \t\pZ]*(.*?)[ \t\r\pZ]*$)");
    const size_t line = line_;
    if (std::string word, value; TakeMatch(method, &word)) {
      TakeRequest(word);
    } else if (rest_.starts_with("http://") || rest_.starts_with("https://")) {
      TakeRequest("GET");
    } else if (TakeMatch(curl)) {
      TakeCurl();
    } else if (TakeMatch(definition, &word, &value)) {
      value = WithValues(value);
      if (variables_.emplace(word, value).first->second != value)
        Refuse(line, "the variable {{" + word + "}} has a second value; rename one of them");
    } else if (rest_.starts_with("> {%")) {
      TakeEnclosed(rest_.find("%}"));
      Take(2);
    } else if (rest_.starts_with('{') && !rest_.starts_with("{{")) {
      if (!is_open_ && !requests_.empty()) return Refuse(line, kBodyNeedsRequest);
      if (requests_.empty()) requests_.push_back({line, "GET", "_msearch"});
      requests_.back().bodies.push_back(TakeBody());
      is_open_ = true;
    } else {
      TakeOtherLine();
    }
  }

  void TakeOtherLine() {
    static const RE2 search(R"(\bcurl\b|(^|[^"\w])_(m?search|count)\b|^\{\{|^< \{%)");
    static const RE2 ignored(R"((>|>>!?|<>) [^\s{]+\s*|)"  // what to do with the response
                             R"((export )?[A-Z][A-Z\d_]*=.*|set -[\w -]+\s*)");
    const std::string text = Take(rest_.find('\n'));
    if (RE2::PartialMatch(text, search)) return Refuse(line_, kExpectedRequest);
    if (RE2::FullMatch(text, ignored)) return;
    (is_open_ ? requests_.back().problem : error_)
        .Update(ErrorAtLine(name_, line_, text.starts_with('<') ? kBodyInFile : kExpectedRequest));
  }

  std::string_view rest_;
  const std::string& name_;
  size_t line_;
  std::vector<SavedRequest> requests_;
  bool is_open_ = false;         // what follows belongs to the last request
  bool has_comment_end_ = true;  // so that the rest is searched in vain only once
  std::map<std::string, std::string> variables_;
  size_t replaced_bytes_ = 0;
  Status error_;  // the first
};

}  // namespace

Status ErrorAtLine(const std::string& file, size_t line, const std::string& text) {
  return InvalidArgument(file + ":" + std::to_string(line) + ": " + text);
}

StatusOr<std::vector<SavedRequest>> SplitSavedRequests(std::string text, const std::string& file) {
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\r' && text[at + 1] != '\n') text[at] = '\n';
  }
  return SavedRequestScanner(text, file, 1).Scan();
}

}  // namespace drover::cli
