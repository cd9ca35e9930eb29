#include "controller/cli/search_file.h"

#include <re2/re2.h>

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>
#include <utility>

#include "common/base/files.h"
#include "controller/cli/text_file.h"

namespace drover::cli {
namespace {

constexpr size_t kLargestSearchFile = size_t{2} << 20;
constexpr size_t kMostGivenSearches = 1000;
constexpr int kDeepestBody = 100;

// A request line, or a JSON object without comments and triple quotes.
struct SearchFileItem {
  size_t line = 0;
  std::string text;
  [[nodiscard]] bool IsJson() const { return text.starts_with('{'); }
};

Status ErrorAtLine(const std::string& file, size_t line, const std::string& text) {
  return InvalidArgument(file + ":" + std::to_string(line) + ": " + text);
}

class SearchFileScanner {
 public:
  SearchFileScanner(std::string_view text, const std::string& name) : rest_(text), name_(name) {}

  StatusOr<std::vector<SearchFileItem>> Scan() {
    std::vector<SearchFileItem> items;
    for (SkipBlanks(); !rest_.empty(); SkipBlanks()) {
      SearchFileItem item{line_, ""};
      if (rest_.front() == '{') {
        DROVER_ASSIGN_OR_RETURN(item.text, TakeObject());
      } else {
        // The body may begin on the same line.
        const std::string_view line = rest_.substr(0, rest_.find('\n'));
        const size_t body = line.find(" {");
        item.text = Take(body < line.find(" #") && body < line.find(" //") ? body : line.size());
      }
      items.push_back(std::move(item));
    }
    return items;
  }

 private:
  std::string Take(size_t size) {
    std::string taken(rest_.substr(0, size));
    rest_.remove_prefix(taken.size());
    line_ += static_cast<size_t>(std::ranges::count(taken, '\n'));
    return taken;
  }

  // With comments. Returns the line breaks, so that a parser counts the same lines.
  std::string SkipBlanks() {
    const size_t first = line_;
    for (;;) {
      Take(rest_.find_first_not_of(" \t\r\n"));
      if (rest_.starts_with('#') || rest_.starts_with("//")) {
        Take(rest_.find('\n'));
      } else if (const size_t end = rest_.starts_with("/*") ? rest_.find("*/", 2) : 0;
                 end != 0 && end != std::string_view::npos) {
        Take(end + 2);
      } else {
        return std::string(line_ - first, '\n');
      }
    }
  }

  std::string TakeString() {
    constexpr std::string_view kTriple = R"(""")";
    if (const size_t end = rest_.starts_with(kTriple) ? rest_.find(kTriple, 3) : 0;
        end != 0 && end != std::string_view::npos) {
      const size_t first = line_;
      const std::string quoted = nlohmann::json(Take(end + 3).substr(3, end - 3)).dump();
      return quoted + std::string(line_ - first, '\n');
    }
    size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"' && rest_[end] != '\n')
      end += rest_[end] == '\\' ? 2 : 1;
    return Take(end + 1);
  }

  StatusOr<std::string> TakeObject() {
    const size_t first = line_;
    std::string text;
    for (int depth = 0; !rest_.empty();) {
      const char c = rest_.front();
      depth += static_cast<int>(c == '{' || c == '[') - static_cast<int>(c == '}' || c == ']');
      if (depth > kDeepestBody) return ErrorAtLine(name_, line_, "the JSON is nested too deeply");
      text += c == '"' ? TakeString() : Take(1);
      if (depth == 0) break;
      const size_t before = rest_.size();
      const std::string breaks = SkipBlanks();
      text += breaks.empty() && rest_.size() < before ? " " : breaks;
    }
    try {
      if (nlohmann::json::parse(text).is_object()) return text;
    } catch (const nlohmann::json::parse_error& error) {
      const std::string_view read = std::string_view(text).substr(0, error.byte - 1);
      return ErrorAtLine(name_, first + static_cast<size_t>(std::ranges::count(read, '\n')),
                         "the JSON that begins in line " + std::to_string(first) +
                             " is not valid; check its commas, quotes and braces");
    } catch (const nlohmann::json::out_of_range&) {
      return ErrorAtLine(name_, first, "the JSON has a number that is too large");
    }
    return ErrorAtLine(name_, first, "expected a JSON object");
  }

  std::string_view rest_;
  const std::string& name_;
  size_t line_ = 1;
};

void AddGivenSearch(size_t line, const std::string& path, const std::string& body,
                    SearchFile* file) {
  control::v1::GivenSearch& search = file->searches.emplace_back();
  search.set_name(file->name.substr(file->name.rfind('/') + 1) + ":" + std::to_string(line));
  search.set_path(path);
  search.set_body(body);
}

// "a,b" for a list.
std::string HeaderValue(const nlohmann::json& value) {
  std::string text;
  for (const nlohmann::json& one : value)
    text += (text.empty() ? "" : ",") + (one.is_string() ? one.get<std::string>() : one.dump());
  return text;
}

// `target` is "/" or "/INDEX/", for headers that name none.
Status AddMultiSearch(std::span<const SearchFileItem> objects, const std::string& target,
                      const std::string& endpoint, SearchFile* file) {
  for (; !objects.empty(); objects = objects.subspan(2)) {
    const nlohmann::json header = nlohmann::json::parse(objects[0].text);
    if (objects.size() == 1 || header.contains("query") || header.contains("aggs")) {
      return ErrorAtLine(file->name, objects[0].line,
                         "a search needs a line such as GET /products/_search before its body, or "
                         "the header and the body of _msearch");
    }
    std::string path = header.contains("index") ? "/" + HeaderValue(header["index"]) + "/" : target;
    path += endpoint + "?";
    for (const auto& [key, value] : header.items()) {
      if (key == "index") continue;
      std::string text = HeaderValue(value);
      for (const auto& [plain, encoded] : {std::pair("%", "%25"), std::pair("&", "%26"),
                                           std::pair("[+]", "%2B"), std::pair(";", "%3B")})
        RE2::GlobalReplace(&text, plain, encoded);
      path.append(key).append("=").append(text).append("&");
    }
    path.pop_back();
    AddGivenSearch(objects[0].line, path, objects[1].text, file);
  }
  return OkStatus();
}

Status AddRequest(const SearchFileItem& request, std::span<const SearchFileItem> bodies,
                  SearchFile* file) {
  static const RE2 line(
      R"(((?i)GET|POST|PUT|DELETE|HEAD|PATCH)\s+(?:https?://[^/\s]+)?/?(.*?)(?:\s+(?:#|//).*)?\s*)");
  static const RE2 search(R"(([^?]*/)?(_m?search(?:/template)?|_count)/?(?:\?.*)?)");
  std::string method, url, target, endpoint;
  if (!RE2::FullMatch(request.text, line, &method, &url)) {
    return ErrorAtLine(
        file->name, request.line,
        "expected a request such as GET /products/_search, a JSON body or a comment");
  }
  // Plugins have searches of their own.
  if (!RE2::FullMatch(url, search, &target, &endpoint) || target.starts_with("_plugins/") ||
      target.starts_with("_opendistro/")) {
    file->skipped_lines.push_back(std::to_string(request.line));
    return OkStatus();
  }
  if (endpoint.starts_with("_m"))
    return AddMultiSearch(bodies, "/" + target, "_" + endpoint.substr(2), file);
  if (bodies.size() > 1)
    return ErrorAtLine(file->name, bodies[1].line,
                       "a second body follows; put a request line before it");
  AddGivenSearch(request.line, "/" + url, bodies.empty() ? "" : bodies[0].text, file);
  return OkStatus();
}

}  // namespace

StatusOr<SearchFile> ParseSearchFile(const std::string& bytes, const std::string& name) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, ToUtf8(bytes, name));
  DROVER_ASSIGN_OR_RETURN(const auto items, SearchFileScanner(text, name).Scan());
  SearchFile file{name};
  for (auto at = items.begin(); at != items.end();) {
    const auto next = std::find_if_not(at + 1, items.end(), std::mem_fn(&SearchFileItem::IsJson));
    DROVER_RETURN_IF_ERROR(at->IsJson() ? AddMultiSearch({at, next}, "/", "_search", &file)
                                        : AddRequest(*at, {at + 1, next}, &file));
    at = next;
  }
  if (file.searches.empty())
    return InvalidArgument(name +
                           " has no search; expected requests such as GET /products/_search");
  if (file.searches.size() <= kMostGivenSearches) return file;
  return InvalidArgument(name + " has " + std::to_string(file.searches.size()) +
                         " searches, and the limit is " + std::to_string(kMostGivenSearches) +
                         "; split it");
}

StatusOr<SearchFile> ReadSearchFile(const std::string& path) {
  DROVER_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(path, kLargestSearchFile));
  return ParseSearchFile(bytes, path);
}

}  // namespace drover::cli
