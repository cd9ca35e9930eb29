// Compose through its command line, in either spelling.
#ifndef DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CLI_H_
#define DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CLI_H_

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/compose/project/compose.h"
#include "agent/docker/engine.h"

namespace drover::agent {

class ComposeCli final : public Compose {
 public:
  // `runner` and `engine` outlive this. `engine_socket` is the Engine client's, so that both use
  // the same Engine. `engine` says what v1 may do there; null: everything.
  ComposeCli(CommandRunner* runner, std::string engine_socket, Engine* engine = nullptr);

  std::vector<ComposeSpelling> Spellings() override;
  void Forget() override;
  StatusOr<CommandResult> Config(const ProjectPlace& project,
                                 const std::vector<std::string>& profiles,
                                 const RunOptions& options) override;
  StatusOr<CommandResult> Stop(const ProjectPlace& project, const std::string& service,
                               int64_t timeout_seconds, const std::string& engine_socket,
                               const RunOptions& options) override;
  StatusOr<CommandResult> Up(const ProjectPlace& project, const UpRequest& request,
                             const RunOptions& options) override;
  StatusOr<std::vector<std::string>> UpCommand(const ProjectPlace& project) override;
  StatusOr<CommandResult> Pull(const std::string& image, const std::string& platform,
                               const RunOptions& options) override;

 private:
  // The plugin, unless v1 made the project's containers, is here and can still replace them: their
  // names and hashes differ.
  StatusOr<ComposeSpelling> Choose(const ProjectPlace& project);
  // The Engine's own socket is hidden from a command that gets another `engine_socket`.
  StatusOr<CommandResult> Run(const ProjectPlace& project, const ComposeSpelling& spelling,
                              const std::vector<std::string>& verb, const RunOptions& options,
                              const std::string& engine_socket = "");
  std::optional<ComposeSpelling> Ask(const std::vector<std::string>& argv, bool* answered);

  CommandRunner* const runner_;
  const std::string engine_socket_;
  Engine* const engine_;
  std::mutex mutex_;
  std::optional<std::vector<ComposeSpelling>> spellings_;
};

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_PROJECT_COMPOSE_CLI_H_
