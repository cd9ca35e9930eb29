// Reads the YAML files that Drover defines, so that all of them report mistakes in the same way.
// Errors are INVALID_ARGUMENT and start with "FILE:LINE:COLUMN: ".
#ifndef DROVER_COMMON_YAML_YAML_FILE_H_
#define DROVER_COMMON_YAML_YAML_FILE_H_

#include <yaml-cpp/yaml.h>

#include <functional>
#include <optional>
#include <string>

#include "common/base/status.h"

namespace drover::yaml {

// Parses `text` and passes its first document to `read`, which may throw yaml-cpp's exceptions.
// Rejects CR-only line endings. If parsing or `read` fails, the error gains a line that locates the
// first invisible character that may be the cause. Such a character alone is not an error.
// A second document is logged as a warning.
Status Read(const std::string& text, const std::string& file_name,
            const std::function<Status(const YAML::Node&)>& read);

// Read, for a function that returns StatusOr<T>.
template <typename T, typename Function>
StatusOr<T> ReadAs(const std::string& text, const std::string& file_name, const Function& read) {
  StatusOr<T> result;
  DROVER_RETURN_IF_ERROR(Read(text, file_name, [&](const YAML::Node& root) {
    result = read(root);
    return result.status();
  }));
  return result;
}

// Where a second document begins; throws as YAML::Load does. YAML::LoadAll never returns from some
// malformed texts, such as ",".
std::optional<YAML::Mark> SecondDocument(const std::string& text);

// Fails if a map entry has no value. Reports the key's position: an empty value has none.
Status RequireValue(const std::string& file_name, const YAML::Node& key, const YAML::Node& value);

// The error for a `value` of `key` that is not what is `expected`.
Status WrongValue(const std::string& file_name, const YAML::Node& value, const std::string& key,
                  const std::string& expected);

// Accepts every YAML spelling of a boolean, such as FALSE, True, yes and off.
Status ReadBool(const std::string& file_name, const YAML::Node& value, const std::string& key,
                bool* out);

}  // namespace drover::yaml

#endif  // DROVER_COMMON_YAML_YAML_FILE_H_
