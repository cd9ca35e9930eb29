#include "controller/rollout/checks/allocation_filters.h"

#include <algorithm>
#include <vector>

#include "common/base/words.h"

namespace drover::rollout {
namespace {

// Whether `text` is like `pattern`, in which a * stands for anything.
bool IsLike(const std::string& pattern, const std::string& text) {
  const size_t star = pattern.find('*');
  if (star == std::string::npos) return pattern == text;
  if (!text.starts_with(pattern.substr(0, star))) return false;
  const std::string rest = pattern.substr(star + 1);
  for (size_t at = star; at <= text.size(); ++at) {
    if (IsLike(rest, text.substr(at))) return true;
  }
  return false;
}

// "192.0.2.1" of "192.0.2.1:9300", "fd00::1" of "[fd00::1]:9300".
std::string AddressOf(const std::string& address) {
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return address.substr(0, address.rfind(':'));
}

// Everything by which a filter can mean the node.
std::vector<std::string> ValuesOf(const NodeView& node, const std::string& attribute) {
  if (attribute == "_ip") return {node.ip, AddressOf(node.transport_address)};
  if (attribute == "_host_ip") return {node.ip};
  if (attribute == "_publish_ip") return {AddressOf(node.transport_address)};
  if (attribute == "_host") return {node.host, node.ip};
  if (attribute == "_id") return {node.id};
  if (attribute == "_name" || attribute == "name") return {node.name};
  const auto found = node.attributes.find(attribute);
  return found == node.attributes.end() ? std::vector<std::string>()
                                        : std::vector<std::string>{found->second};
}

bool Means(const std::string& word, const NodeView& node, const std::string& attribute) {
  const std::vector<std::string> values = ValuesOf(node, attribute);
  return std::any_of(values.begin(), values.end(),
                     [&](const std::string& value) { return IsLike(word, value); });
}

// `require` wants each word of each filter; an address is one of several even there.
bool HasAll(const std::vector<std::string>& words, const NodeView& node,
            const std::string& attribute) {
  const auto means = [&](const std::string& word) { return Means(word, node, attribute); };
  if (attribute.ends_with("_ip")) return std::any_of(words.begin(), words.end(), means);
  return std::all_of(words.begin(), words.end(), means);
}

}  // namespace

bool IsFilter(const std::string& prefix, const std::string& name) {
  for (const char* group : {"require.", "include.", "exclude."}) {
    const std::string start = prefix + group;
    if (name.starts_with(start)) return !name.substr(start.size()).starts_with("_tier");
  }
  return false;
}

bool FiltersAllow(const std::map<std::string, std::string>& settings, const std::string& prefix,
                  const NodeView& node) {
  bool may_include = true, included = false;
  for (const auto& [name, value] : settings) {
    const std::vector<std::string> words = SplitList(value);
    if (!IsFilter(prefix, name) || words.empty()) continue;
    const size_t dot = name.find('.', prefix.size());
    const std::string group = name.substr(prefix.size(), dot - prefix.size());
    const std::string attribute = name.substr(dot + 1);
    if (group == "require") {
      if (!HasAll(words, node, attribute)) return false;
      continue;
    }
    const bool meant = std::any_of(words.begin(), words.end(), [&](const std::string& word) {
      return Means(word, node, attribute);
    });
    if (group == "exclude" && meant) return false;
    if (group == "include") {
      may_include = false;
      included = included || meant;
    }
  }
  return may_include || included;
}

}  // namespace drover::rollout
