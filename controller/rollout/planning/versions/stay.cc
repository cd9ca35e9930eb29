#include "controller/rollout/planning/versions/stay.h"

#include <optional>

#include "controller/model/version.h"

namespace drover::rollout {
namespace {

std::string MinorOf(const Version& version) {
  return std::to_string(version.major) + "." + std::to_string(version.minor);
}

}  // namespace

bool IsMinorVersion(const std::string& text) {
  const std::optional<Version> version = ParseVersion(text + ".0");
  return version && MinorOf(*version) == text;
}

std::string KeptFrom(const ClusterSpec& spec, const std::string& version) {
  const std::optional<Version> wanted = ParseVersion(version);
  if (spec.stay.empty() || !wanted || MinorOf(*wanted) == spec.stay) return "";
  return "the cluster file says stay: \"" + spec.stay + "\", and " + version +
         " is not a patch release of " + spec.stay;
}

}  // namespace drover::rollout
