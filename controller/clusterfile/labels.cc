#include "controller/clusterfile/labels.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>

#include "common/base/selector.h"
#include "common/base/words.h"
#include "controller/clusterfile/keys.h"
#include "controller/rollout/planning/versions/stay.h"

namespace drover::clusterfile {
namespace {

constexpr char kPlain[] = "?";  // yaml-cpp's tag of a text without quotes

// Why the value of label `name` cannot be taken; "" where it can.
std::string ValueProblem(const std::string& name, const YAML::Node& value) {
  if (value.IsSequence()) {
    return "is a list; expected one value. Give each its own label, such as " + name +
           "-eu: \"yes\"";
  }
  if (value.IsMap()) return "is a map; expected one value such as prod";
  if (value.IsNull() || value.Scalar().empty()) {
    return "has no value; give it one such as \"yes\", or remove it";
  }
  const std::string& text = value.Scalar();
  const std::string problem = LabelValueProblem(text);
  if (!problem.empty()) return "is \"" + text + "\"; " + problem;
  const std::string other = value.Tag() == kPlain ? TakenFor(text) : "";
  if (other.empty()) return "";
  return "is " + other + " " + text + "; labels are strings, so write " + name + ": \"" + text +
         "\"";
}

}  // namespace

std::string TakenFor(const std::string& text) {
  static constexpr std::array<const char*, 6> kBooleans = {"true", "false", "yes",
                                                           "no",   "on",    "off"};
  const std::string small = Lower(text);
  if (std::find(kBooleans.begin(), kBooleans.end(), small) != kBooleans.end()) {
    return "the boolean";
  }
  static const RE2 number(R"(0x[0-9a-f]+|0o[0-7]+|[0-9][0-9_]*(\.[0-9]*)?(e[-+]?[0-9]+)?)");
  return RE2::FullMatch(small, number) ? "the number" : "";
}

std::map<std::string, std::string> ReadLabels(const YAML::Node& node, Problems& problems) {
  std::map<std::string, std::string> labels;
  for (const Entry& entry : ReadMap(node, "labels", problems)) {
    if (NamesSecret(entry.key)) {
      problems.Add(entry.key_mark, SecretHint("labels", entry.key));
      continue;
    }
    const std::string name_problem = LabelNameProblem(entry.key);
    if (!name_problem.empty()) {
      problems.Add(entry.key_mark, "labels has the name \"" + entry.key + "\"; " + name_problem);
      continue;
    }
    const std::string problem = ValueProblem(entry.key, entry.value);
    if (problem.empty()) {
      labels[entry.key] = entry.value.Scalar();
    } else {
      const bool null = entry.value.IsNull();
      problems.Add(null ? entry.key_mark : entry.value.Mark(),
                   "labels." + entry.key + " " + problem);
    }
  }
  return labels;
}

std::string ReadStay(const YAML::Node& node, Problems& problems) {
  const std::string expected = "a minor version such as \"2.19\"";
  const std::string text = ReadText(node, "stay", expected, problems);
  if (text.empty() || rollout::IsMinorVersion(text)) return text;
  problems.Add(node.Mark(), "stay is \"" + text + "\"; expected " + expected);
  return "";
}

}  // namespace drover::clusterfile
