#include "agent/policy/policy.h"

#include <fnmatch.h>
#include <re2/re2.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <optional>

#include "agent/docker/image_reference.h"
#include "common/base/words.h"
#include "common/yaml/yaml_file.h"

namespace drover::agent {
namespace {

const std::string kDocument = "the document";

std::string At(const std::string& path, const YAML::Mark& mark) {
  if (mark.is_null()) return path;
  return path + ":" + std::to_string(mark.line + 1) + ":" + std::to_string(mark.column + 1);
}

std::string Shown(const YAML::Node& node) {
  if (node.IsScalar()) return "\"" + node.Scalar() + "\"";
  if (node.IsSequence()) return "a list";
  if (node.IsMap()) return "a map";
  return "nothing";
}

bool IsPattern(const std::string& text) {
  static const RE2 pattern("[A-Za-z0-9*][A-Za-z0-9._:/*-]*");
  return RE2::FullMatch(text, pattern);
}

bool IsAbsolute(const std::string& text) { return !text.empty() && text[0] == '/'; }

bool IsPort(const std::string& text) {
  static const RE2 pattern("[1-9][0-9]{0,4}");
  return RE2::FullMatch(text, pattern) && std::stoi(text) <= UINT16_MAX;
}

bool IsVerbOrAll(const std::string& text) {
  const std::vector<std::string>& known = PolicyVerbs();
  return text == "all" || std::find(known.begin(), known.end(), text) != known.end();
}

}  // namespace

// The value of one key of the file at `path`.
class Policy::Value {
 public:
  Value(const std::string& path, const std::string& key, const YAML::Node& node)
      : path_(path), key_(key), node_(node) {}

  Status Wrong(const YAML::Node& node, const std::string& expected) const {
    return InvalidArgument(At(path_, node.Mark()) + ": " + key_ + " is " + Shown(node) +
                           "; expected " + expected);
  }

  // A list of texts that `good` accepts; `kind` names them in the plural, `expected` one of them.
  StatusOr<std::vector<std::string>> List(const std::string& kind, const std::string& expected,
                                          bool (*good)(const std::string&)) const {
    std::vector<std::string> result;
    if (!node_.IsSequence()) return Wrong(node_, "a list of " + kind);
    for (const YAML::Node& entry : node_) {
      if (!entry.IsScalar() || !good(entry.Scalar())) return Wrong(entry, expected);
      result.push_back(entry.Scalar());
    }
    return result;
  }

  StatusOr<std::vector<std::string>> Verbs() const {
    const std::string known = Joined(PolicyVerbs(), ", ");
    if (node_.IsScalar() && node_.Scalar() == "all") return PolicyVerbs();
    DROVER_ASSIGN_OR_RETURN(
        std::vector<std::string> verbs,
        List("operations (" + known + ") or all", "one of " + known + " or all", IsVerbOrAll));
    if (std::find(verbs.begin(), verbs.end(), "all") != verbs.end()) return PolicyVerbs();
    return verbs;
  }

  StatusOr<Hooks> Commands() const { return ParseHooks(path_, key_, node_); }

  StatusOr<Millis> StopTime() const {
    const std::optional<Millis> limit =
        node_.IsScalar() ? ParseDuration(node_.Scalar()) : std::nullopt;
    if (!limit || *limit == Millis(0)) return Wrong(node_, "a duration such as 90s or 5m");
    return *limit;
  }

 private:
  const std::string& path_;
  const std::string& key_;
  const YAML::Node& node_;
};

// DownProject allows nothing, but policy files may name it.
const std::vector<std::string>& PolicyVerbs() {
  static const std::vector<std::string> verbs = {
      "PullImage",  "SetImage",      "RestoreFile",    "StopService",    "UpService", "DownProject",
      "CopyVolume", "RestoreVolume", "SetAsideVolume", "RemoveLeftover", "Rehearse"};
  return verbs;
}

Policy Policy::DenyAll(const std::string& why) {
  Policy policy;
  policy.nothing_because_ = why;
  return policy;
}

Status Policy::Take(const std::string& key, const Value& value) {
  if (key == "project_roots") {
    DROVER_ASSIGN_OR_RETURN(
        project_roots_,
        value.List("absolute paths", "an absolute path such as /srv/opensearch", IsAbsolute));
  } else if (key == "images") {
    DROVER_ASSIGN_OR_RETURN(
        images_, value.List("repository patterns",
                            "a repository without a tag, such as registry.example:5000/opensearch "
                            "or docker.io/opensearchproject/*",
                            IsPattern));
    for (const std::string& image : images_) {
      normalized_images_.push_back(image == "*" ? "*" : NormalizeRepository(image));
    }
  } else if (key == "verbs") {
    DROVER_ASSIGN_OR_RETURN(const std::vector<std::string> verbs, value.Verbs());
    verbs_ = {verbs.begin(), verbs.end()};
  } else if (key == "reach") {
    DROVER_ASSIGN_OR_RETURN(
        reach_, value.List("container ports, such as [9200]", "a port from 1 to 65535", IsPort));
  } else if (key == "hooks") {
    DROVER_ASSIGN_OR_RETURN(hooks_, value.Commands());
  } else if (key == "actions") {
    DROVER_ASSIGN_OR_RETURN(actions_, value.Commands());
  } else {
    DROVER_ASSIGN_OR_RETURN(max_stop_time_, value.StopTime());
  }
  return OkStatus();
}

StatusOr<Policy> Policy::Parse(const std::string& text, const std::string& path) {
  Policy policy;
  policy.path_ = path;
  return yaml::ReadAs<Policy>(text, path, [&](const YAML::Node& root) -> StatusOr<Policy> {
    if (root.IsNull()) return policy;
    if (!root.IsMap()) return Value(path, kDocument, root).Wrong(root, "keys and values");
    std::set<std::string> seen;
    for (const auto& entry : root) {
      const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "?";
      const std::string where = At(path, entry.first.Mark());
      if (!seen.insert(key).second) return InvalidArgument(where + ": " + key + " appears twice");
      if (key != "project_roots" && key != "images" && key != "verbs" && key != "reach" &&
          key != "max_stop_time" && key != "hooks" && key != "actions") {
        return InvalidArgument(where + ": unknown key \"" + key +
                               "\"; expected project_roots, images, verbs, reach, max_stop_time, "
                               "hooks or actions");
      }
      const YAML::Node node = entry.second;
      DROVER_RETURN_IF_ERROR(yaml::RequireValue(path, entry.first, node));
      DROVER_RETURN_IF_ERROR(policy.Take(key, Value(path, key, node)));
    }
    return policy;
  });
}

Status Policy::Deny(const std::string& sentence) const {
  return PermissionDenied(nothing_because_.empty() ? sentence : nothing_because_);
}

Status Policy::AllowsVerb(const std::string& verb) const {
  if (verbs_.count(verb) > 0) return OkStatus();
  return Deny("The host's policy does not allow " + verb + "; add it to verbs in " + path_);
}

StatusOr<Hook> Policy::FindHook(const std::string& name) const {
  if (hooks_.contains(name)) return hooks_.at(name);
  return Deny("The host's policy has no hook " + name + "; add it to hooks in " + path_);
}

StatusOr<Hook> Policy::FindAction(const std::string& name) const {
  if (actions_.contains(name)) return actions_.at(name);
  return Deny("The host's policy has no action " + name + "; add it to actions in " + path_);
}

Status Policy::AllowsImage(const std::string& reference) const {
  const StatusOr<ImageReference> image = ParseImageReference(reference);
  if (!image.ok()) return image.status();
  const std::string repository = image->Repository();
  for (const std::string& pattern : normalized_images_) {
    if (pattern == "*" ||
        fnmatch(pattern.c_str(), repository.c_str(), FNM_PATHNAME | FNM_NOESCAPE) == 0) {
      return OkStatus();
    }
  }
  return Deny("The host's policy does not allow the image " + image->name + " (" + repository +
              "); add it to images in " + path_);
}

Status Policy::AllowsRollback() const {
  return verbs_.contains("SetAsideVolume") ? OkStatus() : AllowsVerb("RestoreVolume");
}

Status Policy::AllowsTunnel(uint32_t port) const {
  if (port == 0) return AllowsRollback();
  const std::string number = std::to_string(port);
  if (std::find(reach_.begin(), reach_.end(), number) != reach_.end()) return OkStatus();
  std::vector<std::string> wanted = reach_;
  wanted.push_back(number);
  return Deny("The host's policy does not allow connections to container port " + number +
              "; set reach: [" + Joined(wanted, ", ") + "] in " + path_);
}

Status Policy::AllowsStopTime(Millis timeout) const {
  if (nothing_because_.empty() && timeout <= max_stop_time_) return OkStatus();
  return Deny("The host's policy allows a stop to take " + FormatDuration(max_stop_time_) +
              " at most, not " + FormatDuration(timeout) + "; change max_stop_time in " + path_);
}

Status Policy::AllowsPath(const std::string& path) const {
  const StatusOr<std::string> resolved = ResolvePath(path);
  if (!resolved.ok()) return Deny(Message(resolved.status()));
  for (const std::string& root : ResolvedRoots()) {
    if (LiesUnder(*resolved, root)) return OkStatus();
  }
  const std::string shown = *resolved == path ? path : path + " (that is " + *resolved + ")";
  return Deny(shown +
              " is outside the directories that the host's policy allows; add its directory to "
              "project_roots in " +
              path_);
}

std::vector<std::string> Policy::ResolvedRoots() const {
  std::vector<std::string> result;
  for (const std::string& root : project_roots_) {
    StatusOr<std::string> resolved = ResolvePath(root);
    if (resolved.ok()) result.push_back(std::move(resolved).value());
  }
  return result;
}

std::vector<std::string> Policy::Summary() const {
  if (!nothing_because_.empty()) return {nothing_because_};
  const auto shown = [](const std::vector<std::string>& words) {
    return words.empty() ? std::string("none") : Joined(words, ", ");
  };
  std::vector<std::string> lines = {"project roots: " + shown(project_roots_),
                                    "images: " + shown(images_),
                                    "verbs: " + shown({verbs_.begin(), verbs_.end()}),
                                    "longest stop: " + FormatDuration(max_stop_time_)};
  if (!reach_.empty()) lines.push_back("reach: " + Joined(reach_, ", "));
  for (const auto& [title, hooks] : {std::pair("hooks: ", &hooks_), {"actions: ", &actions_}}) {
    std::vector<std::string> names;
    for (const auto& [name, hook] : *hooks) names.push_back(name);
    if (!names.empty()) lines.push_back(title + Joined(names, ", "));
  }
  return lines;
}

StatusOr<std::string> ResolvePath(const std::string& path) {
  char* resolved = realpath(path.c_str(), nullptr);
  if (resolved == nullptr) return NotFound(path + " does not exist or is not readable");
  std::string result(resolved);
  std::free(resolved);
  return result;
}

bool LiesUnder(const std::string& path, const std::string& root) {
  if (root == "/") return true;
  return path == root || path.rfind(root + "/", 0) == 0;
}

bool IsProjectName(const std::string& name) {
  static const RE2 pattern("[a-z0-9][a-z0-9_-]{0,127}");
  return RE2::FullMatch(name, pattern);
}

bool IsServiceName(const std::string& name) {
  static const RE2 pattern("[a-zA-Z0-9._][a-zA-Z0-9._-]{0,127}");
  return RE2::FullMatch(name, pattern);
}

}  // namespace drover::agent
