#include "controller/config/config.h"

#include <unistd.h>
#include <yaml-cpp/yaml.h>

#include <iostream>
#include <map>

#include "common/args/arg_parser.h"
#include "common/base/files.h"
#include "common/yaml/yaml_file.h"

namespace drover::config {
namespace {

const std::map<std::string, LogLevel> kLogLevels = {{"debug", LogLevel::kDebug},
                                                    {"info", LogLevel::kInfo},
                                                    {"warning", LogLevel::kWarning},
                                                    {"error", LogLevel::kError}};

constexpr char kKnownKeys[] =
    "data_folder, agent_listen, agent_address, control_socket, control_group, fleet, keep_events, "
    "keep_plans, keep_rollouts, log_level, reflection, health_interval, renewable_certificates, "
    "database, version_check_interval";
// Somebody is to have read them.
constexpr Millis kKeepEventsMin{3'600'000};

std::string Where(const std::string& file_name, const YAML::Mark& mark) {
  return file_name + ":" + std::to_string(mark.line + 1) + ":" + std::to_string(mark.column + 1);
}

// Errors quote no value, because it may contain a password.
StatusOr<Database> ParseDatabase(const std::string& file_name, const YAML::Node& node) {
  Database database;
  const std::map<std::string, std::string*> keys = {{"url", &database.url},
                                                    {"password_file", &database.password_file},
                                                    {"fleet_key_file", &database.fleet_key_file}};
  const auto wrong = [&](const YAML::Node& at, const std::string& problem) {
    return InvalidArgument(Where(file_name, at.Mark()) + ": database" + problem);
  };
  const std::string expected = " takes the keys url, password_file and fleet_key_file";
  if (!node.IsMap()) return wrong(node, expected);
  for (const auto& entry : node) {
    const auto key = keys.find(entry.first.Scalar());
    if (key == keys.end()) return wrong(entry.first, expected);
    if (!entry.second.IsScalar()) return wrong(entry.first, "." + key->first + " must be a string");
    *key->second = entry.second.Scalar();
    if (key->first != "url" && !key->second->starts_with('/')) {
      return wrong(entry.second, "." + key->first + " must be an absolute path");
    }
  }
  if (database.url.empty()) return wrong(node, " needs a url");
  return database;
}

Status SetKey(const std::string& file_name, const std::string& key, const YAML::Node& key_node,
              const YAML::Node& value, Config* config) {
  const std::map<std::string, std::string*> texts = {
      {"data_folder", &config->data_folder},     {"agent_listen", &config->agent_listen},
      {"agent_address", &config->agent_address}, {"control_socket", &config->control_socket},
      {"control_group", &config->control_group}, {"fleet", &config->fleet}};
  if (const auto it = texts.find(key); it != texts.end()) {
    if (!value.IsScalar()) return yaml::WrongValue(file_name, value, key, "a string");
    *it->second = value.Scalar();
  } else if (key == "log_level") {
    const auto level = value.IsScalar() ? kLogLevels.find(value.Scalar()) : kLogLevels.end();
    if (level == kLogLevels.end()) {
      return yaml::WrongValue(file_name, value, key, "debug, info, warning or error");
    }
    config->log_level = level->second;
  } else if (key == "keep_events" || key == "keep_plans" || key == "keep_rollouts") {
    const auto age = value.IsScalar() ? ParseDuration(value.Scalar()) : std::nullopt;
    if (!age || *age < kKeepEventsMin) {
      return yaml::WrongValue(file_name, value, key,
                              "a duration of at least 1h, for example 2160h (90 days)");
    }
    if (key == "keep_events") config->keep_events = *age;
    if (key == "keep_plans") config->keep_plans = *age;
    if (key == "keep_rollouts") config->keep_rollouts = *age;
  } else if (key == "health_interval") {
    const auto interval = value.IsScalar() ? ParseDuration(value.Scalar()) : std::nullopt;
    if (!interval || *interval < std::chrono::seconds(1) || *interval > std::chrono::hours(1)) {
      return yaml::WrongValue(file_name, value, key, "a duration between 1s and 1h");
    }
    config->health_interval = *interval;
  } else if (key == "version_check_interval") {
    const auto interval = value.IsScalar() ? ParseDuration(value.Scalar()) : std::nullopt;
    if (!interval || *interval < std::chrono::hours(1)) {
      return yaml::WrongValue(file_name, value, key, "a duration of at least 1h");
    }
    config->version_check_interval = *interval;
  } else if (key == "renewable_certificates") {
    if (!value.IsSequence())
      return yaml::WrongValue(file_name, value, key, "a list of names, such as [web]");
    config->renewable_certificates.clear();
    for (const YAML::Node& name : value) {
      if (!name.IsScalar())
        return yaml::WrongValue(file_name, name, key, "the name of an operator certificate");
      config->renewable_certificates.push_back(name.Scalar());
    }
  } else if (key == "database") {
    DROVER_ASSIGN_OR_RETURN(config->database, ParseDatabase(file_name, value));
  } else if (key == "reflection") {
    return yaml::ReadBool(file_name, value, key, &config->reflection);
  } else {
    return InvalidArgument(Where(file_name, key_node.Mark()) + ": unknown key '" + key +
                           "'; expected one of " + kKnownKeys);
  }
  return OkStatus();
}

Status CheckConfig(const Config& config, const std::string& file_name) {
  if (config.data_folder.empty() || config.data_folder.front() != '/') {
    return InvalidArgument(file_name + ": data_folder '" + config.data_folder +
                           "' is wrong; expected an absolute path");
  }
  if (config.control_socket.empty() || config.control_socket.front() != '/') {
    return InvalidArgument(file_name + ": control_socket '" + config.control_socket +
                           "' is wrong; expected an absolute path");
  }
  if (const auto address = SplitAddress(config.agent_listen); !address.ok()) {
    return Annotate(address.status(), file_name + ": agent_listen");
  }
  if (!config.agent_address.empty()) {
    if (const auto address = SplitAddress(config.agent_address); !address.ok()) {
      return Annotate(address.status(), file_name + ": agent_address");
    }
    if (config.agent_address.find(',') != std::string::npos) {
      return InvalidArgument(file_name +
                             ": agent_address is a list; expected this controller's own address. "
                             "Agents learn those of the standbys by themselves");
    }
  }
  return OkStatus();
}

StatusOr<Config> ParseDocument(const YAML::Node& document, const std::string& file_name) {
  Config config;
  if (!document || document.IsNull()) return config;
  if (!document.IsMap()) {
    return InvalidArgument(Where(file_name, document.Mark()) +
                           ": expected keys and values: " + kKnownKeys);
  }
  for (const auto& entry : document) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "";
    DROVER_RETURN_IF_ERROR(yaml::RequireValue(file_name, entry.first, entry.second));
    DROVER_RETURN_IF_ERROR(SetKey(file_name, key, entry.first, entry.second, &config));
  }
  DROVER_RETURN_IF_ERROR(CheckConfig(config, file_name));
  return config;
}

struct Flags {
  std::string config_path = kDefaultConfigPath;
  std::optional<std::string> data_folder, listen, socket, advertise, log_level;
  bool take_over = false;
  bool replace_lost_ca = false;
  std::string successor;
};

StatusOr<Config> Combine(const Flags& flags, bool path_was_given) {
  Config config;
  StatusOr<std::string> text = ReadFile(flags.config_path);
  if (text.ok()) {
    DROVER_ASSIGN_OR_RETURN(config, ParseConfig(*text, flags.config_path));
  } else if (path_was_given || text.status().code() != StatusCode::kNotFound) {
    return text.status();
  }
  if (flags.data_folder) config.data_folder = *flags.data_folder;
  if (flags.listen) config.agent_listen = *flags.listen;
  if (flags.socket) config.control_socket = *flags.socket;
  if (flags.advertise) config.agent_address = *flags.advertise;
  config.take_over = flags.take_over;
  config.replace_lost_ca = flags.replace_lost_ca;
  config.successor = flags.successor;
  if (flags.log_level) config.log_level = kLogLevels.at(*flags.log_level);
  DROVER_RETURN_IF_ERROR(CheckConfig(config, "command line"));
  if (config.agent_address.empty()) {
    char name[256] = {};
    if (::gethostname(name, sizeof(name) - 1) != 0) return Internal("this machine has no name");
    DROVER_ASSIGN_OR_RETURN(const Address listen, SplitAddress(config.agent_listen));
    config.agent_address = std::string(name) + ":" + listen.port;
  }
  return config;
}

}  // namespace

StatusOr<Config> ParseConfig(const std::string& text, const std::string& file_name) {
  return yaml::ReadAs<Config>(
      text, file_name, [&](const YAML::Node& root) { return ParseDocument(root, file_name); });
}

CommandLine ReadCommandLine(int argc, const char* const* argv, const std::string& version) {
  CommandLine out;
  Flags flags;
  ArgParser app("Run the Drover controller, which stores rollouts and directs agents and clusters",
                "drover-controller");
  app.set_version_flag("--version", "drover-controller " + version);
  const ArgOption* path =
      app.add_option("--config", flags.config_path, "Configuration file")->capture_default_str();
  app.add_option("--data-folder", flags.data_folder,
                 "Directory for the database, certificate authority (CA) and keys");
  app.add_option("--listen", flags.listen, "Address to listen on for agents: IP:PORT");
  app.add_option("--advertise", flags.advertise, "Address that agents connect to: HOST:PORT");
  app.add_option("--socket", flags.socket, "Unix socket for the drover command");
  app.add_flag("--take-over", flags.take_over,
               "Take the agents over from a controller that ran since this one stopped. Use this "
               "only if that controller is permanently gone");
  app.add_option("--log-level", flags.log_level, "debug, info, warning or error")
      ->OneOf({"debug", "info", "warning", "error"});
  app.add_flag("--replace-lost-ca", flags.replace_lost_ca,
               "Create a new CA if ca.pem is missing. Every host must then be re-enrolled");
  app.add_option("--successor", flags.successor)->Hide();
  app.fallthrough();
  ArgParser* const init = app.add_subcommand("init",
                                             "Create a new fleet in an empty PostgreSQL database, "
                                             "and the fleet key. Not needed with SQLite.");
  init->footer("Example:\n  drover-controller init");
  ArgParser* const backup = app.add_subcommand(
      "backup",
      "Back up the controller to one file, whether or not it is running. Keep the file secret: it "
      "contains the CA key, which can issue agent and operator certificates.");
  backup->add_option("file", out.file, "Backup file to create (mode 0600)")->required();
  backup->add_flag("--force", out.force, "Overwrite the file if it exists");
  backup->add_flag("--move", out.move,
                   "Move the fleet: require that no controller runs, and let none start on this "
                   "database afterwards");
  ArgParser* const restore =
      app.add_subcommand("restore",
                         "Restore a backup into an empty data directory, or the configured "
                         "PostgreSQL database. Stop the old controller "
                         "first: the restored one takes over the agents when it starts.");
  restore->add_option("file", out.file, "File written by drover-controller backup")->required();
  app.footer("Example:\n  drover-controller --advertise controller.example:7441");
  backup->footer("Example:\n  drover-controller backup /srv/backups/drover.backup");
  restore->footer("Example:\n  drover-controller restore /srv/backups/drover.backup");
  app.require_subcommand(0, 1);
  out.exit_code = app.ParseOrExplain(argc, argv, 2);
  if (out.exit_code) return out;
  if (init->parsed()) out.command = Command::kInit;
  if (backup->parsed()) out.command = Command::kBackUp;
  if (restore->parsed()) out.command = Command::kRestore;
  StatusOr<Config> config = Combine(flags, path->count() > 0);
  if (!config.ok()) {
    std::cerr << "drover-controller: " << Message(config.status()) << "\n";
    out.exit_code = 2;
    return out;
  }
  out.config = std::move(*config);
  return out;
}

StatusOr<Address> SplitAddress(const std::string& address) {
  const size_t colon = address.rfind(':');
  Address out;
  if (colon != std::string::npos) {
    out.host = address.substr(0, colon);
    out.port = address.substr(colon + 1);
  }
  if (out.host.size() > 2 && out.host.front() == '[' && out.host.back() == ']') {
    out.host = out.host.substr(1, out.host.size() - 2);
  }
  const bool is_port = !out.port.empty() && out.port.size() <= 5 &&
                       out.port.find_first_not_of("0123456789") == std::string::npos &&
                       std::stoi(out.port) <= 65535;
  if (out.host.empty() || !is_port) {
    return InvalidArgument("'" + address + "' is not an address; expected HOST:PORT");
  }
  return out;
}

}  // namespace drover::config
