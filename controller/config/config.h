// The controller's settings: embedded defaults, then /etc/drover/controller.yaml, then flags.
#ifndef DROVER_CONTROLLER_CONFIG_CONFIG_H_
#define DROVER_CONTROLLER_CONFIG_CONFIG_H_

#include <optional>
#include <string>
#include <vector>

#include "common/base/log.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace drover::config {

// A PostgreSQL database. The store checks the URL, which must not be printed before that.
struct Database {
  std::string url;
  std::string password_file;
  std::string fleet_key_file = "/etc/drover/fleet.key";
};

struct Config {
  // Unset: SQLite in the data directory.
  std::optional<Database> database;
  std::string data_folder = "/var/lib/drover";
  // Where the controller listens for agents and for operators with a certificate.
  std::string agent_listen = "0.0.0.0:7441";
  // What agents dial; empty: this machine's name and the port of agent_listen.
  std::string agent_address;
  std::string control_socket = "/run/drover/control.sock";
  // Members of this group may use the socket; where there is no such group, root alone.
  std::string control_group = "drover";
  // Of a new authority; empty: a random one.
  std::string fleet;
  LogLevel log_level = LogLevel::kInfo;
  // How long the fleet's events are kept; those of a rollout stay with it.
  Millis keep_events{90LL * 24 * 3'600'000};
  // Time between two health checks of a cluster.
  Millis health_interval{30'000};
  // Time between two lookups of each cluster's newer releases; unset: only on request.
  std::optional<Millis> version_check_interval;
  // Operator certificates that their holder may renew, by name.
  std::vector<std::string> renewable_certificates = {"web"};
  // How long a plan that was never started is kept.
  Millis keep_plans{7LL * 24 * 3'600'000};
  // How long finished rollouts and campaigns are kept; unset: forever.
  std::optional<Millis> keep_rollouts;
  // gRPC server reflection, for debugging with generic clients.
  bool reflection = false;
  // Only a flag, for one start: this controller commands although agents have obeyed another one.
  bool take_over = false;
  // Only a flag: create a missing CA although certificates of the old one are in use.
  bool replace_lost_ca = false;
  // Only a flag, which a leader passes to its next process: see store::Candidate::successor.
  std::string successor;
};

inline constexpr char kDefaultConfigPath[] = "/etc/drover/controller.yaml";

// `text` over the defaults. INVALID_ARGUMENT names `file_name`, line and column, the wrong value
// and what was expected; an unknown key is one.
StatusOr<Config> ParseConfig(const std::string& text, const std::string& file_name);

enum class Command { kServe, kInit, kBackUp, kRestore };

// What main does with the command line.
struct CommandLine {
  Config config;
  Command command = Command::kServe;
  std::string file;    // of the backup
  bool force = false;  // of the backup: replace the file
  bool move = false;   // of the backup: no controller may start on the source afterwards
  // Set where the program has nothing to run: help, version or a wrong flag; with the exit code.
  std::optional<int> exit_code;
};

// Reads the flags and the file they name; a file that was not named by a flag may be missing.
// Prints help, version and errors itself.
CommandLine ReadCommandLine(int argc, const char* const* argv, const std::string& version);

// The names of agent_address and the machine, for the controller's certificate.
struct Address {
  std::string host;
  std::string port;
};
// "host:port", "1.2.3.4:7441", "[::1]:7441". INVALID_ARGUMENT for anything else.
StatusOr<Address> SplitAddress(const std::string& address);

}  // namespace drover::config

#endif  // DROVER_CONTROLLER_CONFIG_CONFIG_H_
