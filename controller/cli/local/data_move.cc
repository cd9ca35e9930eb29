#include "controller/cli/local/data_move.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "controller/cli/local/mode.h"
#include "controller/cli/local/programs.h"
#include "controller/cli/render/short/short_plan.h"
#include "controller/cli/render/text.h"

namespace drover::cli::local {
namespace {

StatusOr<std::string> RunMoveData(Session& session, const VolumeChoices& choices,
                                  const std::string& option) {
  const LocalState& state = session.local()->state;
  DROVER_ASSIGN_OR_RETURN(const ProcessVariables variables, ChildVariables(session.env(), state));
  DROVER_ASSIGN_OR_RETURN(const std::string agent, FindProgram(session.env(), "drover-agent"));
  Arguments arguments = {agent,       "--state-dir", state.AgentDirectory(), "--log-level=error",
                         "move-data", option};
  for (const VolumeChoice& choice : choices) arguments.push_back(choice.Argument());
  DROVER_ASSIGN_OR_RETURN(const ProcessOutput output, RunProcess(arguments, variables));
  if (output.ok) return output.text;
  const std::string prefix = "drover-agent: ";
  if (output.text.starts_with(prefix)) return FailedPrecondition(output.text.substr(prefix.size()));
  return Aborted("drover-agent move-data has ended early" +
                 (output.text.empty() ? "" : " (" + output.text + ")") +
                 ". To continue: " + printed::Repair(session.local()->cluster));
}

}  // namespace

std::string VolumeChoice::Argument() const {
  return need.member().project() + "/" + need.member().service() +
         (volume.empty() ? "" : "=" + volume);
}

VolumeChoices MovableNodes(const v1::PlanRepairResponse& diagnosis) {
  VolumeChoices choices;
  for (const v1::VolumeNeed& need : diagnosis.volume_needs()) {
    if (need.movable()) choices.push_back({need});
  }
  return choices;
}

StatusOr<VolumeChoices> NamedVolumes(const v1::PlanRepairResponse& diagnosis,
                                     const std::vector<std::string>& typed) {
  VolumeChoices choices;
  for (const std::string& word : typed) {
    const std::string volume = word.substr(word.rfind('=') + 1);
    const size_t before = choices.size();
    std::vector<std::string> nodes;
    for (const v1::VolumeNeed& need : diagnosis.volume_needs()) {
      if (std::count(need.unused_volumes().begin(), need.unused_volumes().end(), volume) == 0)
        continue;
      nodes.push_back(need.member().name());
      if (word == volume || word == nodes.back() + "=" + volume) choices.push_back({need, volume});
    }
    if (nodes.empty())
      return InvalidArgument(
          "--mount-volume " + word +
          ": no unused volume of that name holds an index; omit the option to see the diagnosis");
    if (choices.size() != before + 1)
      return InvalidArgument("--mount-volume " + word + ": expected NODE=VOLUME, where NODE is " +
                             Joined(nodes, " or "));
  }
  return choices;
}

VolumeChoices SuggestedVolumes(const v1::PlanRepairResponse& diagnosis) {
  VolumeChoices mounts;
  VolumeChoices moves;
  for (const v1::VolumeNeed& need : diagnosis.volume_needs()) {
    if (need.blocks_repair()) moves.push_back({need});
    if (!need.lacks_data()) continue;
    for (const std::string& volume : need.unused_volumes()) mounts.push_back({need, volume});
  }
  return mounts.size() == 1 ? mounts : moves;
}

StatusOr<DataMove> PlanDataMove(Session& session, const VolumeChoices& choices) {
  DROVER_ASSIGN_OR_RETURN(const std::string text, RunMoveData(session, choices, "--json"));
  const View view = session.is_table() ? session.OutView() : session.ErrView();
  try {
    const nlohmann::json plan = nlohmann::json::parse(text);
    DataMove move{choices, plan.at("id"), {}};
    for (const std::string& step : plan.at("steps").get<std::vector<std::string>>())
      AppendPlanRow(move.lines, "Data", step, Tone::kPlain, view);
    AppendPlanRow(move.lines, "Downtime",
                  "from the stop until the version that wrote the data has started again",
                  Tone::kPlain, view);
    if (!plan.at("diff").empty()) move.lines.emplace_back();
    for (const std::string& line : plan.at("diff").get<std::vector<std::string>>()) {
      const Tone tone = line.starts_with('-') ? Tone::kBad : Tone::kDim;
      move.lines.push_back(
          Line("  ").Add(Sanitize(line), line.starts_with('+') ? Tone::kGood : tone).KeepWhole());
    }
    return move;
  } catch (const nlohmann::json::exception&) {
    return FailedPrecondition("drover-agent move-data printed no plan: " + text);
  }
}

Status RunDataMove(Session& session, const DataMove& move) {
  session.Say("Changing the data volume; Ctrl-C undoes this step…", Tone::kDim);
  // The agent gets the signal from the terminal too, and reports how it has ended.
  const Interrupts::Scope scope(*session.env().interrupts, [] {});
  return RunMoveData(session, move.choices, "--confirm=" + move.id).status();
}

}  // namespace drover::cli::local
