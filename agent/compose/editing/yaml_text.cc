#include "agent/compose/editing/yaml_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string_view>

#include "common/base/words.h"

namespace drover::agent {
namespace {

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
// Aliases can form cycles.
constexpr int kDeepestYaml = 64;
constexpr int kMostYamlValues = 200'000;

bool IsOneOf(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }

// Aliases of aliases make a short file expand without limit, so the values are counted.
std::string FlowTextAt(const YAML::Node& node, int depth, int* values) {
  if (depth > kDeepestYaml || ++*values > kMostYamlValues) throw std::out_of_range("too large");
  if (node.IsScalar()) {
    const std::string& text = node.Scalar();
    const bool is_plain = node.Tag() != "!" && !text.empty() &&
                          text.find_first_of(" \t\n,[]{}#?\"'") == std::string::npos;
    return is_plain ? text : nlohmann::json(text).dump();
  }
  if (!node.IsMap() && !node.IsSequence()) return "null";
  std::vector<std::string> parts;
  for (const auto& entry : node) {
    parts.push_back(node.IsMap() ? FlowTextAt(entry.first, depth + 1, values) + ": " +
                                       FlowTextAt(entry.second, depth + 1, values)
                                 : FlowTextAt(entry, depth + 1, values));
  }
  return node.IsMap() ? "{" + Joined(parts, ", ") + "}" : "[" + Joined(parts, ", ") + "]";
}

size_t OffsetOf(const YAML::Node& node) { return static_cast<size_t>(node.Mark().pos); }

}  // namespace

std::string FlowText(const YAML::Node& node) {
  int values = 0;
  return FlowTextAt(node, 0, &values);
}

YamlText::YamlText(std::string text)
    : byte_order_mark_(text.starts_with(kUtf8Mark) ? kUtf8Mark : ""),
      text_(std::move(text.erase(0, byte_order_mark_.size()))),
      newline_(text_.find("\r\n") == std::string::npos ? "\n" : "\r\n") {}

size_t YamlText::Column(size_t at) const { return at - (text_.rfind('\n', at) + 1); }

size_t YamlText::EndOfLine(size_t at) const {
  return std::min(text_.find_first_of("\r\n", at), text_.size());
}

size_t YamlText::EndOfWord(size_t at) const {
  return std::min(text_.find_first_of(" \t\r\n,]}", at), text_.size());
}

size_t YamlText::EndOfQuoted(size_t at) const {
  const char quote = text_.at(at);
  for (++at;; ++at) {
    if (quote == '"' ? text_.at(at) == '\\' : text_.compare(at, 2, "''") == 0) {
      ++at;
    } else if (text_.at(at) == quote) {
      return at + 1;
    }
  }
}

size_t YamlText::SkipBlanksAndComments(size_t at) const {
  for (;; at = EndOfLine(at)) {
    at = std::min(text_.find_first_not_of(" \t\r\n", at), text_.size());
    if (text_[at] != '#') return at;
  }
}

size_t YamlText::EndOfBlock(size_t at) const {
  size_t end = EndOfLine(at);
  for (size_t next = text_.find_first_not_of(" \t\r\n", end); next != std::string::npos;
       next = text_.find_first_not_of(" \t\r\n", EndOfLine(next))) {
    // A list, and the end of a flow collection, need not be indented.
    const bool is_own = Column(next) == Column(at) && text_[at] != '-' &&
                        (text_.compare(next, 2, "- ") == 0 || IsOneOf(text_[next], "]}"));
    if (Column(next) > Column(at) || is_own) {
      end = EndOfLine(next);
    } else if (text_[next] != '#') {
      break;
    }
  }
  return end;
}

std::vector<YamlText::Span> YamlText::Items(size_t begin) const {
  std::vector<Span> items;
  if (text_.at(begin) == '-') {
    for (size_t at = begin; text_[at] == '-' && Column(at) == Column(begin);
         at = SkipBlanksAndComments(EndOfBlock(at)))
      items.emplace_back(SkipBlanksAndComments(at + 1), EndOfBlock(at));
    return items;
  }
  int depth = 0;
  char previous = ',';
  for (size_t at = SkipBlanksAndComments(begin + 1); depth > 0 || !IsOneOf(text_.at(at), "]}");) {
    const char c = text_.at(at);
    if (depth == 0 && previous == ',') items.emplace_back(at, at);
    if (IsOneOf(c, "[{")) ++depth;
    if (IsOneOf(c, "]}")) --depth;
    at = IsOneOf(c, "\"'") && IsOneOf(previous, ",:[{") ? EndOfQuoted(at) : at + 1;
    if (depth > 0 || c != ',') items.back().second = at;
    previous = c;
    if (text_.at(at) != '#') at = SkipBlanksAndComments(at);
  }
  return items;
}

YamlText::Value YamlText::Find(const Path& path) const {
  Value value{Root()};
  // An empty document has no position.
  if (!value.node.IsMap()) throw std::out_of_range("the document is no mapping");
  value.begin = OffsetOf(value.node);
  for (const std::string& key : path) {
    const YAML::Node map = value.node;
    const auto entry = std::find_if(map.begin(), map.end(),
                                    [&key](const auto& one) { return one.first.Scalar() == key; });
    if (entry == map.end()) throw std::out_of_range(key + " is inherited");
    value.node.reset(entry->second);
    value.key = OffsetOf(entry->first);
    value.colon_end = text_.find(':', value.key) + 1;
    value.begin = SkipBlanksAndComments(value.colon_end);
    while (IsOneOf(text_[value.begin], "&!"))
      value.begin = SkipBlanksAndComments(EndOfWord(value.begin));
  }
  return value;
}

void YamlText::AppendInFlow(size_t begin, const std::string& item) {
  const std::vector<Span> items = Items(begin);
  text_.insert(items.empty() ? begin + 1 : items.back().second, items.empty() ? item : ", " + item);
}

void YamlText::ReplaceScalar(const Value& value, const std::string& by) {
  if (text_[value.begin] == '*' || value.begin < EndOfLine(value.key)) {
    text_.replace(value.begin, EndOfWord(value.begin) - value.begin, by);
  } else {
    text_.insert(value.colon_end, " " + by);
  }
}

void YamlText::AddEntry(const Path& path, const NewEntry& entry) {
  const Value value = Find(path);
  if (value.node.IsSequence() || !value.node.Scalar().empty())
    throw std::out_of_range("the value is no mapping");
  const std::string flow = entry.key + ": " + entry.flow;
  if (text_[value.begin] == '{') return AppendInFlow(value.begin, flow);
  if (text_[value.begin] == '*') {
    const std::string alias = text_.substr(value.begin, EndOfWord(value.begin) - value.begin);
    return ReplaceScalar(value, "{<<: " + alias + ", " + flow + "}");
  }
  if (!value.node.IsMap()) return ReplaceScalar(value, "{" + flow + "}");
  size_t last = 0;
  for (const auto& one : value.node) last = OffsetOf(one.first);
  const std::string line_break = newline_ + std::string(Column(last), ' ');
  const std::string level(path.empty() ? 2 : Column(last) - Column(value.key), ' ');
  std::string lines = line_break + entry.key + ":";
  for (const std::string& line : entry.block)
    lines.append(line_break)
        .append(level)
        .append(line.starts_with('\t') ? level + line.substr(1) : line);
  text_.insert(EndOfBlock(last), lines);
}

void YamlText::SetList(const Path& path, const std::vector<std::string>& items) {
  const Value value = Find(path);
  if (text_[value.begin] == '*' || !value.node.IsSequence())
    return ReplaceScalar(value, "[" + Joined(items, ", ") + "]");
  const std::vector<Span> spans = Items(value.begin);
  if (items.size() > spans.size() && text_[value.begin] == '[') {
    AppendInFlow(value.begin, items.back());
  } else if (items.size() > spans.size()) {
    text_.insert(spans.at(spans.size() - 1).second,
                 newline_ + std::string(Column(value.begin), ' ') + "- " + items.back());
  }
  for (size_t i = spans.size(); i-- > 0;) {
    if (FlowText(value.node[i]) == items.at(i)) continue;
    std::string old = text_.substr(spans[i].first, spans[i].second - spans[i].first);
    if (value.node[i].IsScalar()) old.erase(old.find_last_not_of(" \t\r\n", old.find(" #")) + 1);
    text_.replace(spans[i].first, old.size(), items[i]);
  }
}

}  // namespace drover::agent
