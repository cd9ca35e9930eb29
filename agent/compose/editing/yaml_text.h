// Edits the text of a YAML document in place, so that all other bytes stay as they are.
#ifndef DROVER_AGENT_COMPOSE_EDITING_YAML_TEXT_H_
#define DROVER_AGENT_COMPOSE_EDITING_YAML_TEXT_H_

#include <yaml-cpp/yaml.h>
#include <string>
#include <utility>
#include <vector>

namespace drover::agent {

// `node` on one line, with its aliases expanded.
std::string FlowText(const YAML::Node& node);

// A new entry of a mapping. Its parts are YAML.
struct NewEntry {
  std::string key;
  std::string flow;                // the value on one line
  std::vector<std::string> block;  // the same as lines below the key; a leading tab is one level
};

// It knows the usual layouts, not all of YAML: parse the result, and compare it with what you
// meant. A path consists of keys that are written there, not merged. Throws yaml-cpp's exceptions,
// and std::out_of_range.
class YamlText {
 public:
  using Path = std::vector<std::string>;

  explicit YamlText(std::string text);

  [[nodiscard]] std::string text() const { return byte_order_mark_ + text_; }
  [[nodiscard]] YAML::Node Root() const { return YAML::Load(text_); }

  // The value at `path` is a mapping, an alias of one, or empty.
  void AddEntry(const Path& path, const NewEntry& entry);
  // Gives the list at `path` these items, as FlowText writes them. It may have one item less. An
  // alias is replaced, and its anchor stays as it is.
  void SetList(const Path& path, const std::vector<std::string>& items);

 private:
  using Span = std::pair<size_t, size_t>;
  struct Value {
    YAML::Node node;
    size_t key = 0, colon_end = 0, begin = 0;  // `begin` is after its anchor and tag
  };

  [[nodiscard]] Value Find(const Path& path) const;
  [[nodiscard]] size_t Column(size_t at) const;
  [[nodiscard]] size_t EndOfLine(size_t at) const;
  [[nodiscard]] size_t EndOfWord(size_t at) const;
  [[nodiscard]] size_t EndOfQuoted(size_t at) const;
  [[nodiscard]] size_t SkipBlanksAndComments(size_t at) const;
  // Of the entry or the item that begins at `at`.
  [[nodiscard]] size_t EndOfBlock(size_t at) const;
  [[nodiscard]] std::vector<Span> Items(size_t begin) const;
  void AppendInFlow(size_t begin, const std::string& item);
  void ReplaceScalar(const Value& value, const std::string& by);

  std::string byte_order_mark_, text_, newline_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_EDITING_YAML_TEXT_H_
