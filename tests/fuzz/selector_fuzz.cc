// Input: a label selector.
#include <string>

#include "absl/strings/str_join.h"
#include "common/base/selector.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

std::string Negation(const Condition& condition) {
  if (condition.kind == Condition::Kind::kHas) return "!" + condition.label;
  if (condition.kind == Condition::Kind::kLacks) return condition.label;
  return condition.label + (condition.kind == Condition::Kind::kIn ? " notin (" : " in (") +
         absl::StrJoin(condition.values, ",") + ")";
}

std::string WithoutSpaces(std::string text) {
  std::erase(text, ' ');
  return text;
}

void CheckCondition(const Condition& condition) {
  Require(LabelNameProblem(condition.label).empty(), "the label name is valid");
  const auto alone = Selector::Parse(condition.text);
  const auto negated = Selector::Parse(Negation(condition));
  Require(alone.ok() && negated.ok(), "a condition and its negation parse on their own");
  const auto check = [&](const Labels& labels) {
    Require(alone->Matches(labels) == condition.Fits(labels),
            "a condition means the same on its own");
    Require(negated->Matches(labels) != condition.Fits(labels), "the negation selects the rest");
  };
  check({});
  check({{condition.label, "other"}});
  for (const std::string& value : condition.values) {
    Require(LabelValueProblem(value).empty(), "the label value is valid");
    check({{condition.label, value}});
  }
}

}  // namespace

void CheckInput(const std::string& input) {
  const auto selector = Selector::Parse(input);
  if (!selector.ok()) {
    Require(selector.status().code() == StatusCode::kInvalidArgument,
            "errors are INVALID_ARGUMENT");
    return;
  }
  std::string consumed;
  for (const Condition& condition : selector->conditions()) {
    CheckCondition(condition);
    consumed += condition.text + ",";
  }
  Require(WithoutSpaces(consumed) == WithoutSpaces(input) + ",", "no part of the input is ignored");
}

}  // namespace drover::fuzz
