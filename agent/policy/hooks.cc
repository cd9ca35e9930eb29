#include "agent/policy/hooks.h"

#include <re2/re2.h>
#include <sys/stat.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>

#include "common/base/words.h"
#include "common/yaml/yaml_file.h"

namespace drover::agent {
namespace {

constexpr Millis kHookTimeout = std::chrono::minutes(1);
constexpr Millis kActionTimeout = std::chrono::minutes(20);
constexpr Millis kLongestHookTimeout = std::chrono::hours(24);
constexpr size_t kMaxHooks = 50;
constexpr int kMaxSymlinks = 40;

// One key of a hook, with its value.
struct HookEntry {
  const std::string& path;
  std::string name;  // "hooks.lb.run"
  YAML::Node value;

  Status Wrong(const std::string& expected) const {
    return yaml::WrongValue(path, value, name, expected);
  }

  Status ReadCommand(std::vector<std::string>* command) const {
    const std::string expected =
        "a list that starts with an absolute path, such as [/usr/local/sbin/lb, drain]";
    if (!value.IsSequence()) return Wrong(expected);
    for (const YAML::Node& word : value) {
      if (!word.IsScalar() || word.Scalar().find('\0') != std::string::npos) {
        return yaml::WrongValue(path, word, name, "text");
      }
      command->push_back(word.Scalar());
    }
    return !command->empty() && command->front().starts_with('/') ? OkStatus() : Wrong(expected);
  }

  Status ReadText(const char* pattern, const std::string& expected, std::string* text) const {
    if (!value.IsScalar() || !RE2::FullMatch(value.Scalar(), RE2(pattern, RE2::Latin1))) {
      return Wrong(expected);
    }
    *text = value.Scalar();
    return OkStatus();
  }

  Status Read(const std::string& key, Hook* hook) const {
    if (key == "run") return ReadCommand(&hook->run);
    if (key == "undo") return ReadCommand(&hook->undo);
    if (key == "if") return ReadCommand(&hook->condition);
    if (key == "reboots") return yaml::ReadBool(path, value, name, &hook->reboots);
    if (key == "if_exists")
      return ReadText("/[^\r\n]{0,1000}", "an absolute path", &hook->if_exists);
    if (key == "user") return ReadText("\\w[\\w.-]{0,31}", "a user name", &hook->user);
    if (key == "unit") {
      return ReadText("\\w[\\w:.@-]{0,200}\\.service", "a name such as upgrade-docker.service",
                      &hook->unit);
    }
    hook->timeout = ParseDuration(value.IsScalar() ? value.Scalar() : "").value_or(Millis(0));
    const bool valid =
        hook->timeout >= std::chrono::seconds(1) && hook->timeout <= kLongestHookTimeout;
    return valid ? OkStatus() : Wrong("a duration from 1s to 24h");
  }
};

Status ErrorAtNode(const std::string& path, const YAML::Node& node, const std::string& text) {
  return InvalidArgument(path + ":" + std::to_string(node.Mark().line + 1) + ":" +
                         std::to_string(node.Mark().column + 1) + ": " + text);
}

StatusOr<Hook> ParseHook(const std::string& path, const std::string& name, bool is_action,
                         const YAML::Node& node) {
  const std::vector<std::string> keys =
      is_action
          ? std::vector<std::string>{"run", "unit", "if", "if_exists", "reboots", "timeout", "user"}
          : std::vector<std::string>{"run", "undo", "timeout", "user"};
  if (!node.IsMap()) return yaml::WrongValue(path, node, name, "keys and values");
  Hook hook{.timeout = is_action ? kActionTimeout : kHookTimeout};
  std::set<std::string> seen;
  for (const auto& entry : node) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "?";
    if (std::ranges::count(keys, key) == 0) {
      return ErrorAtNode(
          path, entry.first,
          "unknown key \"" + key + "\" in " + name + "; expected " + Joined(keys, ", "));
    }
    if (!seen.insert(key).second) return ErrorAtNode(path, entry.first, key + " appears twice");
    DROVER_RETURN_IF_ERROR(yaml::RequireValue(path, entry.first, entry.second));
    const HookEntry value{path, name + "." + key, entry.second};
    DROVER_RETURN_IF_ERROR(value.Read(key, &hook));
  }
  if (hook.run.empty() == hook.unit.empty()) {
    return ErrorAtNode(path, node, name + (is_action ? " needs either run or unit" : " needs run"));
  }
  if (!hook.unit.empty() && !hook.user.empty()) {
    return ErrorAtNode(path, node, name + " has both unit and user; set User= in the unit instead");
  }
  return hook;
}

// Checks every directory and symlink on the way to `path`, and `path` itself.
Status CheckOwners(const std::filesystem::path& path, uid_t owner, int symlinks) {
  std::filesystem::path reached;
  for (const std::filesystem::path& part : path) {
    reached /= part;
    struct stat about {};
    if (::lstat(reached.c_str(), &about) != 0 || symlinks > kMaxSymlinks) {
      return PermissionDenied(reached.string() + " does not exist or is not readable");
    }
    // In a sticky directory such as /tmp, others cannot replace an entry that they do not own.
    const bool sticky = S_ISDIR(about.st_mode) && (about.st_mode & S_ISVTX) != 0;
    const bool shared = !S_ISLNK(about.st_mode) && (about.st_mode & (S_IWGRP | S_IWOTH)) != 0;
    if ((about.st_uid != 0 && about.st_uid != owner) || (shared && !sticky)) {
      return PermissionDenied(reached.string() +
                              " must be owned by root and not writable by others");
    }
    if (!S_ISLNK(about.st_mode)) continue;
    std::error_code error;
    const std::filesystem::path target = std::filesystem::read_symlink(reached, error);
    if (error) return PermissionDenied(reached.string() + " is not readable");
    DROVER_RETURN_IF_ERROR(CheckOwners(reached.parent_path() / target, owner, symlinks + 1));
  }
  return OkStatus();
}

}  // namespace

StatusOr<Hooks> ParseHooks(const std::string& path, const std::string& section,
                           const YAML::Node& node) {
  if (!node.IsMap() || node.size() > kMaxHooks) {
    return yaml::WrongValue(path, node, section,
                            "a map of at most " + std::to_string(kMaxHooks) + " names");
  }
  Hooks hooks;
  for (const auto& entry : node) {
    if (!entry.first.IsScalar() || !IsHookName(entry.first.Scalar())) {
      return yaml::WrongValue(path, entry.first, "a name in " + section,
                              "lowercase letters, digits, - and _");
    }
    const std::string name = entry.first.Scalar();
    if (hooks.contains(name)) return ErrorAtNode(path, entry.first, name + " appears twice");
    DROVER_RETURN_IF_ERROR(yaml::RequireValue(path, entry.first, entry.second));
    DROVER_ASSIGN_OR_RETURN(
        hooks[name], ParseHook(path, section + "." + name, section == "actions", entry.second));
  }
  return hooks;
}

bool IsHookName(const std::string& name) {
  static const RE2 kPattern("[a-z0-9][a-z0-9_-]{0,62}");
  return RE2::FullMatch(name, kPattern);
}

Status CheckProgram(const std::string& program, uid_t owner) {
  DROVER_RETURN_IF_ERROR(CheckOwners(program, owner, 0));
  struct stat about {};
  if (::stat(program.c_str(), &about) != 0 || !S_ISREG(about.st_mode) ||
      (about.st_mode & S_IXUSR) == 0) {
    return PermissionDenied(program + " is not an executable file");
  }
  return OkStatus();
}

}  // namespace drover::agent
