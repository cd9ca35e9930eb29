#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/wanted_image.h"

namespace drover::rollout {
namespace {

// The images' base system calls clone3 from here on, and older Engines refuse that with an error
// that the new glibc does not get over (opensearch-build#4088, moby#42836).
constexpr Version kNewBase{2, 10, 0};
constexpr Version kEngine{20, 10, 10};
// Docker went from 1.13 to 17.03; what is between them is another program's version.
constexpr int kFirstOfYears = 17;

// The numbers at the beginning of "20.10.5+dfsg1" and "19.03.8"; nothing where there are not three.
std::optional<Version> ParseEngine(const std::string& text) {
  Version version;
  const char* at = text.data();
  const char* const end = at + text.size();
  for (int* number : {&version.major, &version.minor, &version.patch}) {
    const auto [rest, error] = std::from_chars(at, end, *number);
    if (error != std::errc()) return std::nullopt;
    at = rest != end && *rest == '.' ? rest + 1 : rest;
  }
  return version;
}

bool IsOld(const std::string& text) {
  const std::optional<Version> engine = ParseEngine(text);
  return engine && *engine < kEngine && (engine->major <= 1 || engine->major >= kFirstOfYears);
}

// What runs there already has shown that it can.
bool Crosses(const Match& match, const Version& to) {
  const std::optional<Version> from =
      match.node == nullptr ? std::nullopt : ParseVersion(match.node->version);
  return from && *from < kNewBase && to >= kNewBase;
}

Finding RunP37(const CheckInput& in) {
  const std::optional<Version> to = ParseVersion(in.request.to_version);
  if (!to) return Block("the target is not a valid version", "specify a version such as 2.19.1");
  std::vector<Problem> problems;
  for (const Match& match : in.matches) {
    if (match.host == nullptr || match.service == nullptr || !Crosses(match, *to)) continue;
    if (!IsOld(match.host->engine_version)) continue;
    const std::string image = WantedImage(in.request, match.service->image);
    problems.push_back(
        {"the Docker Engine of " + match.host->name + " is " + match.host->engine_version +
             ": images since 2.10 exit at startup on Engines older than 20.10.10 (pthread_create "
             "failed, EPERM)",
         "upgrade the Engine on " + match.host->name +
             ". Some distributions have backported the fix: if docker run --rm " + image +
             " java -version prints a version there, use --waive P37 --reason TEXT"});
  }
  if (!problems.empty()) return BlockOf(problems);
  for (const Match& match : in.matches) {
    if (!Crosses(match, *to) || ParseEngine(match.host->engine_version)) continue;
    return NotChecked("the Docker Engine version of " + match.host->name + " is not known",
                      "check that docker version shows 20.10.10 or newer there");
  }
  return Pass("no Docker Engine is too old for the new image");
}

}  // namespace

Check P37() {
  return {.id = "P37",
          .title = "Docker Engine version",
          .asks = "the agent of each host: the version of its Engine",
          .needs_target = true,
          .relies_on = {.containers = true, .nodes = true},
          .repeat = Repeat::kOnce,
          .run = &RunP37};
}

}  // namespace drover::rollout
