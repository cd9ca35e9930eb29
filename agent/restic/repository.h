// A restic repository, through the host's restic.
#ifndef DROVER_AGENT_RESTIC_REPOSITORY_H_
#define DROVER_AGENT_RESTIC_REPOSITORY_H_

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::agent::restic {

// One that Drover has uploaded.
struct Snapshot {
  std::string id, host, project, cluster_uuid;
  Time time;  // of the stop, in whole seconds
};

// The newest, or the one with this `id`. If they are of several clusters, `project` has to single
// one out. `all` has the newest first.
StatusOr<Snapshot> ChooseSnapshot(std::vector<Snapshot> all, const std::string& id,
                                  const std::string& project);

class Repository {
 public:
  using OnMessage = std::function<void(const nlohmann::json&)>;

  // `variables` are restic's whole environment, and name the repository and its password.
  // `transfer_limit` is the longest that a backup or a restore may take.
  Repository(std::string program, std::map<std::string, std::string> variables,
             std::optional<Millis> transfer_limit = std::nullopt)
      : program_(std::move(program)),
        variables_(std::move(variables)),
        transfer_limit_(transfer_limit) {}

  // Runs `restic --json` in `directory`. It can use the terminal, and ends with this process. It
  // removes locks that are older than 30 minutes, and waits for others.
  [[nodiscard]] Status Run(const std::vector<std::string>& arguments,
                           const std::string& directory = "/",
                           const OnMessage& on_message = nullptr) const;

  // The same, but fails at a lock.
  [[nodiscard]] Status RunOnce(std::vector<std::string> arguments,
                               const std::string& directory = "/",
                               const OnMessage& on_message = nullptr) const;
  // Newest first. A lock shows that the repository can be written.
  [[nodiscard]] StatusOr<std::vector<Snapshot>> List(bool lock) const;
  // Restores the paths of a snapshot that `filter`, an option of restic, selects.
  [[nodiscard]] Status Restore(const std::string& id, const std::string& filter,
                               const std::string& directory) const;
  // Finds missing files, and reads a sample of the others.
  [[nodiscard]] Status Check() const;

 private:
  // Its first two numbers; no value if it does not say.
  [[nodiscard]] std::optional<std::pair<int, int>> Version() const;

  std::string program_;
  std::map<std::string, std::string> variables_;
  std::optional<Millis> transfer_limit_;
};

// Whether restic gives that name to the snapshots of this host, unless RESTIC_HOST is set.
bool IsThisHost(const std::string& name);

}  // namespace drover::agent::restic

#endif  // DROVER_AGENT_RESTIC_REPOSITORY_H_
