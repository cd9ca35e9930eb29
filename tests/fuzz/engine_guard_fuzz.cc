// Input: "METHOD TARGET" of a request to the Engine. It is only classified; no socket is opened.
#include <algorithm>
#include <cctype>
#include <string>

#include "agent/docker/engine_guard.h"
#include "tests/fuzz/fuzz.h"

namespace drover::fuzz {
namespace {

using agent::GuardedCall;
using agent::ReadGuardedCall;
using Kind = GuardedCall::Kind;

bool Same(const GuardedCall& a, const GuardedCall& b) {
  return a.kind == b.kind && a.container == b.container;
}

bool IsObjectName(const std::string& name) {
  const auto allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.';
  };
  return !name.empty() && name[0] != '.' && std::all_of(name.begin(), name.end(), allowed);
}

void CheckGuardedRoutes(const std::string& name) {
  Require(ReadGuardedCall("DELETE", "/v1.41/volumes/" + name).kind == Kind::kRemoveVolume,
          "removing a volume is recognized");
  const std::string container = "/v1.41/containers/" + name;
  Require(Same(ReadGuardedCall("DELETE", container), {Kind::kRemoveContainer, name}),
          "removing a container is recognized");
  Require(Same(ReadGuardedCall("POST", container + "/start"), {Kind::kStartContainer, name}),
          "starting a container is recognized");
}

}  // namespace

void CheckInput(const std::string& input) {
  const auto [method, target] = Cut(input, " ");
  const std::string path = Cut(target, "?").first;
  const GuardedCall call = ReadGuardedCall(method, target);
  Require(Same(call, ReadGuardedCall(method, path)), "the query makes no difference");
  for (const char* resource : {"/containers/", "/images/", "/volumes/"}) {
    if (!path.starts_with(resource)) continue;
    Require(Same(call, ReadGuardedCall(method, "/v1.41" + target)), "the API version is optional");
  }
  const std::string name = path.substr(path.rfind('/') + 1);
  if (IsObjectName(name)) CheckGuardedRoutes(name);
}

}  // namespace drover::fuzz
