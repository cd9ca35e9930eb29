#include "tests/simulation/scenario_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <variant>
#include <vector>

namespace drover::simulation {
namespace {

using Trigger = LeaseFault::Trigger;
constexpr std::array kTriggerNames = {"time", "commit", "change", "order"};

struct Field {
  std::string name;
  std::variant<bool*, int*, uint64_t*, Millis*, Trigger*> value;
};

std::vector<Field> FieldsOf(Scenario& s) {
  return {{"seed", &s.seed},
          {"members", &s.members},
          {"max_unavailable", &s.max_unavailable},
          {"managers", &s.managers},
          {"companions", &s.companions},
          {"undo", &s.undo},
          {"revert", &s.revert},
          {"set_back", &s.set_back},
          {"damaged", &s.damaged},
          {"pause_after_first", &s.pause_after_first},
          {"unreplicated_index", &s.unreplicated_index},
          {"allocation_was_set", &s.allocation_was_set},
          {"restart", &s.restart},
          {"restart_one", &s.restart_one},
          {"major", &s.major},
          {"via_agents", &s.via_agents},
          {"full_stop", &s.full_stop},
          {"shared", &s.shared},
          {"no_repository", &s.no_repository},
          {"homeless_replica", &s.homeless_replica},
          {"search_replica", &s.search_replica},
          {"external_files", &s.external_files},
          {"built", &s.built},
          {"same_version", &s.same_version},
          {"waits_for_window", &s.waits_for_window},
          {"waits_for_approval", &s.waits_for_approval},
          {"creates_indexes", &s.creates_indexes},
          {"clients", &s.clients},
          {"watches", &s.watches},
          {"links", &s.links},
          {"hooks", &s.hooks},
          {"owner", &s.owner},
          {"adds_node", &s.adds_node},
          {"removes_node", &s.removes_node},
          {"controllers", &s.standbys.controllers},
          {"fence", &s.standbys.fence},
          {"guard", &s.standbys.guard},
          {"checks_terms", &s.standbys.checks_terms}};
}

std::vector<Field> FieldsOf(Fault& f) {
  return {{"host", &f.host}, {"count", &f.count}, {"at", &f.at}, {"lasts", &f.lasts}};
}

std::vector<Field> FieldsOf(LeaseFault& f) {
  return {{"of_standby", &f.of_standby}, {"trigger", &f.trigger},
          {"count", &f.count},           {"at", &f.at},
          {"lasts", &f.lasts},           {"forgotten", &f.forgotten}};
}

// What follows the name of a field.
struct ValueText {
  std::string operator()(const bool* value) const { return *value ? "" : "=false"; }
  std::string operator()(const Millis* value) const { return "=" + std::to_string(value->count()); }
  std::string operator()(const Trigger* value) const {
    return std::string("=") + kTriggerNames.at(static_cast<size_t>(*value));
  }
  std::string operator()(const int* value) const { return "=" + std::to_string(*value); }
  std::string operator()(const uint64_t* value) const { return "=" + std::to_string(*value); }
};

std::string WordOf(const Field& field) { return field.name + std::visit(ValueText{}, field.value); }

// The caller detects a bad value by printing the field again.
struct ValueReader {
  std::string text;

  void operator()(bool* value) const { *value = text.empty(); }
  void operator()(Millis* value) const {
    int64_t count = 0;
    (*this)(&count);
    *value = Millis(count);
  }
  void operator()(Trigger* value) const {
    for (size_t i = 0; i < kTriggerNames.size(); ++i) {
      if (text == kTriggerNames.at(i)) *value = static_cast<Trigger>(i);
    }
  }
  template <typename Number>
  void operator()(Number* value) const {
    std::from_chars(text.data(), text.data() + text.size(), *value);
  }
};

template <typename Struct>
std::string WriteFields(Struct given) {
  Struct plain;
  const std::vector<Field> fields = FieldsOf(given), defaults = FieldsOf(plain);
  std::string text;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string word = WordOf(fields[i]);
    // The seed keeps the first line from being empty.
    if (word != WordOf(defaults[i]) || fields[i].name == "seed") text += " " + word;
  }
  return text;
}

Status ReadFields(std::istream& words, const std::vector<Field>& fields) {
  for (std::string word; words >> word;) {
    const size_t equals = word.find('=');
    const auto field = std::ranges::find(fields, word.substr(0, equals), &Field::name);
    if (field == fields.end()) return InvalidArgument("unknown field: " + word);
    std::visit(ValueReader{equals == std::string::npos ? "" : word.substr(equals + 1)},
               field->value);
    if (WordOf(*field) != word || word.find("=-") != std::string::npos) {
      return InvalidArgument("invalid value: " + word);
    }
  }
  return OkStatus();
}

template <typename AnyFault>
Status ReadFault(std::istream& words, int kinds, std::vector<AnyFault>* faults) {
  std::string name;
  words >> name;
  AnyFault& fault = faults->emplace_back();
  for (int kind = 0; kind < kinds; ++kind) {
    fault.kind = static_cast<decltype(fault.kind)>(kind);
    if (Name(fault.kind) == name) return ReadFields(words, FieldsOf(fault));
  }
  return InvalidArgument("unknown fault: " + name);
}

}  // namespace

std::string Describe(const Scenario& scenario) {
  std::string text = WriteFields(scenario).substr(1);
  for (const Fault& fault : scenario.faults) text += "\n" + Name(fault.kind) + WriteFields(fault);
  for (const LeaseFault& fault : scenario.standbys.faults) {
    text += "\nlease " + Name(fault.kind) + WriteFields(fault);
  }
  return text;
}

StatusOr<Scenario> ParseScenario(const std::string& text) {
  Scenario scenario;
  std::istringstream lines(text);
  std::string line;
  if (!std::getline(lines >> std::ws, line)) return InvalidArgument("the scenario is empty");
  std::istringstream first(line);
  DROVER_RETURN_IF_ERROR(ReadFields(first, FieldsOf(scenario)));
  if (scenario.managers < 1 || scenario.managers > scenario.members) {
    return InvalidArgument("managers, which is 3 by default, must be between 1 and members");
  }
  if (scenario.undo > 3) return InvalidArgument("undo must be a rollback tier, at most 3");
  while (std::getline(lines >> std::ws, line)) {
    const bool of_lease = line.starts_with("lease ");
    std::istringstream words(of_lease ? line.substr(line.find(' ')) : line);
    DROVER_RETURN_IF_ERROR(of_lease ? ReadFault(words, kLeaseFaultKinds, &scenario.standbys.faults)
                                    : ReadFault(words, kFaultKinds, &scenario.faults));
  }
  for (const Fault& fault : scenario.faults) {
    if (fault.host >= 0 && fault.host < scenario.members) continue;
    return InvalidArgument("no such host: " + Name(fault.kind) + WriteFields(fault));
  }
  return scenario;
}

}  // namespace drover::simulation
