#include "web/config/reader.h"

#include <filesystem>

#include "common/base/person_name.h"
#include "common/base/words.h"
#include "common/yaml/yaml_file.h"
#include "web/config/config.h"

namespace drover::web {
namespace {

// Later errors show the path, so a pasted key must not pass as one.
bool CanBePath(const YAML::Node& node) {
  return node.IsScalar() && !node.Scalar().empty() && node.Scalar().find('\n') == std::string::npos;
}

}  // namespace

std::string ValueReader::Where(const YAML::Mark& mark) const {
  return file_name_ + ":" + std::to_string(mark.line + 1) + ":" + std::to_string(mark.column + 1);
}

Status ValueReader::Wrong(const YAML::Node& node, const std::string& key,
                          const std::string& expected) const {
  return yaml::WrongValue(file_name_, node, key, expected);
}

Status ValueReader::Unknown(const YAML::Node& key, const std::string& what,
                            const std::string& known) const {
  return InvalidArgument(Where(key.Mark()) + ": " + what + "unknown key '" +
                         (key.IsScalar() ? key.Scalar() : "") + "'; expected one of " + known);
}

Status ValueReader::Map(const YAML::Node& node, const std::string& name,
                        const std::map<std::string, Set>& keys) const {
  const std::string known = Joined(keys, ", ", [](const auto& one) { return one.first; });
  const std::string what = name.empty() ? "" : name + ": ";
  if (!node.IsMap()) {
    return InvalidArgument(Where(node.Mark()) + ": " + what + "expected keys and values: " + known);
  }
  for (const auto& entry : node) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "";
    const auto found = keys.find(key);
    if (found == keys.end()) {
      return Unknown(entry.first, what, known);
    }
    Status status = found->second(entry.second);
    if (status.ok()) continue;
    DROVER_RETURN_IF_ERROR(yaml::RequireValue(file_name_, entry.first, entry.second));
    return status;
  }
  return OkStatus();
}

std::string ValueReader::Beside(const std::string& path) const {
  return (std::filesystem::path(file_name_).parent_path() / path).string();
}

Set ValueReader::Text(std::string* text, const std::string& name) const {
  return [this, text, name](const YAML::Node& node) {
    if (!node.IsScalar() || node.Scalar().empty()) return Wrong(node, name, "a text");
    *text = node.Scalar();
    return OkStatus();
  };
}

Set ValueReader::Flag(bool* flag, const std::string& name) const {
  return [this, flag, name](const YAML::Node& node) {
    return yaml::ReadBool(file_name_, node, name, flag);
  };
}

Set ValueReader::Span(Millis* span, const std::string& name) const {
  return [this, span, name](const YAML::Node& node) {
    const auto read = ParseDuration(node.IsScalar() ? node.Scalar() : "");
    if (!read || *read < Millis(1'000)) return Wrong(node, name, "a time like 30s, 15m or 12h");
    *span = *read;
    return OkStatus();
  };
}

Set ValueReader::Path(std::string* path, const std::string& name) const {
  return [this, path, name](const YAML::Node& node) {
    if (!CanBePath(node)) return Wrong(node, name, "a path");
    *path = Beside(node.Scalar());
    return OkStatus();
  };
}

Set ValueReader::Secret(std::string* secret, const std::string& name) const {
  return [this, secret, name](const YAML::Node& node) -> Status {
    if (!CanBePath(node)) return Wrong(node, name, "a file's path");
    StatusOr<std::string> text = ReadSecret(Beside(node.Scalar()));
    if (!text.ok()) return Annotate(text.status(), Where(node.Mark()) + ": " + name);
    *secret = std::move(*text);
    return OkStatus();
  };
}

Set ValueReader::SecretLine(std::string* line, const std::string& name) const {
  return [this, line, name](const YAML::Node& node) -> Status {
    if (!CanBePath(node)) return Wrong(node, name, "a file's path");
    const auto lines = ReadSecretLines(Beside(node.Scalar()));
    if (!lines.ok()) return Annotate(lines.status(), Where(node.Mark()) + ": " + name);
    if (lines->size() != 1) return Wrong(node, name, "a file with one line");
    *line = lines->front();
    return OkStatus();
  };
}

Set ValueReader::List(std::vector<std::string>* items, const std::string& name,
                      const std::string& expected, const IsGood& is_good) const {
  return [this, items, name, expected, is_good](const YAML::Node& node) {
    if (!node.IsSequence() || node.size() == 0) return Wrong(node, name, "a list of " + expected);
    for (const YAML::Node& item : node) {
      if (!item.IsScalar() || !is_good(item.Scalar())) return Wrong(item, name, expected);
      items->push_back(item.Scalar());
    }
    return OkStatus();
  };
}

Set ValueReader::Name(std::string* text, const std::string& name) const {
  return [this, text, name](const YAML::Node& node) {
    const std::string word = node.IsScalar() ? node.Scalar() : "";
    if (!IsPersonName(word)) return Wrong(node, name, "letters, digits and -_.@, at most 64");
    *text = word;
    return OkStatus();
  };
}

}  // namespace drover::web
