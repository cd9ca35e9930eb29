// The parts of P23: why a host could not do what the rollout would order.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_HOSTS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_HOSTS_H_

#include <string>

#include "controller/rollout/checks/checks.h"
#include "controller/rollout/planning/sharing.h"

namespace drover::rollout {

// image_edits.cc
// Why the member's tag cannot be replaced by the target's version; the whole image has to be named.
Problem TagProblem(const CheckInput& in, const Match& match);
// How a node with `build:` gets a new version. Empty if it has none.
std::string BuildRemedy(const CheckInput& in, const Match& match);
// Why the service cannot get `wanted` by an edit of its files that changes nobody else's image.
Problem EditProblem(const CheckInput& in, const ServicePlace& place, const std::string& wanted);
// What the host's policy says against it.
Problem DenialProblem(const ProjectView& project, const std::string& where);

// file_targets.cc
// Why the image that the request or the files name is not the rollout's target.
Problem FileTargetProblem(const CheckInput& in, const Match& match);
// Whether the files turn security or TLS on or off, which no upgrade applies.
bool ChangesSecurity(const ServiceView& service);
// The steps to the image that the files name, if --from-files would be refused; otherwise empty.
std::string DetourFromFiles(const CheckInput& in, const Match& match);
// Why the image that the files name cannot be rolled out on this host.
Problem LocalImageProblem(const HostView& host, const ProjectView& project,
                          const ServiceView& service);

// containers.cc
// Why the member's container is not what its file says, or does not run.
Problem ContainerProblem(const CheckInput& in, const Match& match);

// companion_hosts.cc
// Why an upgrade could not bring a companion along.
Problem CompanionProblem(const CheckInput& in, const CompanionSpec& companion);

// Where the host has said it all.
inline constexpr char kAsTold[] = "fix that, then check again";

inline std::string JoinAgent(const std::string& host) {
  return "start drover-agent on " + host + ", or enroll it with drover token create";
}

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_HOSTS_H_
