#include "agent/docker/exec.h"

#include <nlohmann/json.hpp>
#include <thread>

namespace drover::agent {

StatusOr<int> Exec(EngineApi* api, const std::string& id, const std::vector<std::string>& command,
                   const CallLimits& limits) {
  constexpr Millis kExecPoll{20};
  const nlohmann::json request = {{"Cmd", command}};
  DROVER_ASSIGN_OR_RETURN(
      const auto exchange,
      api->Open("POST", "/containers/" + Escaped(id) + "/exec", limits, request.dump()));
  DROVER_ASSIGN_OR_RETURN(const std::string created, ReadAll(*exchange, limits));
  try {
    const std::string exec = "/exec/" + Escaped(nlohmann::json::parse(created).at("Id"));
    DROVER_RETURN_IF_ERROR(
        api->Open("POST", exec + "/start", limits, R"({"Detach":true})").status());
    for (; std::chrono::steady_clock::now() < limits.deadline;
         std::this_thread::sleep_for(kExecPoll)) {
      DROVER_ASSIGN_OR_RETURN(const std::string text, api->Get(exec + "/json"));
      const nlohmann::json state = nlohmann::json::parse(text);
      if (!state.at("Running").get<bool>() && !state.at("ExitCode").is_null())
        return state.at("ExitCode").get<int>();
    }
  } catch (const nlohmann::json::exception&) {
    return Internal("The Docker Engine's answer about a command cannot be read");
  }
  return DeadlineExceeded(command.front() + " did not end in time");
}

}  // namespace drover::agent
