#include "agent/docker/exec.h"

#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "agent/docker/log_frames.h"

namespace drover::agent {
namespace {

constexpr char kUnreadableExec[] = "The Docker Engine's answer about a command cannot be read";

// Returns "/exec/ID".
StatusOr<std::string> CreateExec(EngineApi* api, const std::string& id,
                                 const nlohmann::json& request, const CallLimits& limits) {
  DROVER_ASSIGN_OR_RETURN(
      const auto exchange,
      api->Open("POST", "/containers/" + UrlWord(id) + "/exec", limits, request.dump()));
  DROVER_ASSIGN_OR_RETURN(const std::string created, ReadAll(*exchange, limits));
  try {
    return "/exec/" + UrlWord(nlohmann::json::parse(created).at("Id"));
  } catch (const nlohmann::json::exception&) {
    return Internal(kUnreadableExec);
  }
}

// The Engine takes over the connection of the request that starts the command.
class AttachedCommand final : public CommandStream {
 public:
  explicit AttachedCommand(std::unique_ptr<HttpExchange> exchange)
      : exchange_(std::move(exchange)) {}

  Status Write(const std::string& bytes, const CallLimits& limits) override {
    return exchange_->Write(bytes, limits);
  }

  StatusOr<std::string> Read(const CallLimits& limits) override {
    for (;;) {
      DROVER_ASSIGN_OR_RETURN(const std::string piece, exchange_->Read(limits));
      std::string output = frames_.Feed(piece);
      if (piece.empty() || !output.empty()) return output;
    }
  }

 private:
  const std::unique_ptr<HttpExchange> exchange_;
  LogFrames frames_{/*tty=*/false};
};

}  // namespace

StatusOr<int> Exec(EngineApi* api, const std::string& id, const std::vector<std::string>& command,
                   const CallLimits& limits) {
  constexpr Millis kExecPoll{20};
  DROVER_ASSIGN_OR_RETURN(const std::string exec, CreateExec(api, id, {{"Cmd", command}}, limits));
  DROVER_RETURN_IF_ERROR(api->Open("POST", exec + "/start", limits, R"({"Detach":true})").status());
  try {
    for (; std::chrono::steady_clock::now() < limits.deadline;
         std::this_thread::sleep_for(kExecPoll)) {
      DROVER_ASSIGN_OR_RETURN(const std::string text, api->Get(exec + "/json"));
      const nlohmann::json state = nlohmann::json::parse(text);
      if (!state.at("Running").get<bool>() && !state.at("ExitCode").is_null())
        return state.at("ExitCode").get<int>();
    }
  } catch (const nlohmann::json::exception&) {
    return Internal(kUnreadableExec);
  }
  return DeadlineExceeded(command.front() + " did not end in time");
}

StatusOr<std::unique_ptr<CommandStream>> ExecAttached(EngineApi* api, const std::string& id,
                                                      const std::vector<std::string>& command,
                                                      const CallLimits& limits) {
  const nlohmann::json request = {{"Cmd", command}, {"AttachStdin", true}, {"AttachStdout", true}};
  DROVER_ASSIGN_OR_RETURN(const std::string exec, CreateExec(api, id, request, limits));
  DROVER_ASSIGN_OR_RETURN(auto exchange,
                          api->Open("POST", exec + "/start", limits, R"({"Detach":false})"));
  return std::make_unique<AttachedCommand>(std::move(exchange));
}

}  // namespace drover::agent
