// Which nodes need a repair, and why. See docs/adr/2026-12-27-repair.md.
#ifndef DROVER_CONTROLLER_ROLLOUT_REPAIR_DIAGNOSIS_H_
#define DROVER_CONTROLLER_ROLLOUT_REPAIR_DIAGNOSIS_H_

#include <optional>
#include <string>
#include <vector>

#include "common/health/node_verdict.h"
#include "controller/model/version.h"
#include "controller/rollout/planning/plan.h"

namespace drover::rollout {

struct DiagnosedNode {
  MemberSpec member;
  std::string name;  // its service, name or place: the first that is unique
  ServiceView service;
  health::NodeHealth health;
  bool down = false;  // also if it runs a version that cannot join the others
  std::optional<Version> data_version, image_version;
  std::string node_name = {};  // in OpenSearch; empty if only the node itself could say
  bool is_stuck = false;       // it runs but does not serve, and a restart may cure that

  [[nodiscard]] const NodeFacts& facts() const { return *service.node; }
  // "PATH:LINE" of a setting; empty if it is unknown.
  [[nodiscard]] std::string LocationOf(const std::string& setting) const;
  // It did not end by a stop.
  [[nodiscard]] bool HasFailed() const;
  // The Compose file has changed since.
  [[nodiscard]] bool ExitedOnAnotherImage() const;
  [[nodiscard]] std::vector<std::string> IndexesTooOldFor(const Version& version) const;
  // "opensearch has exited with code 1"
  [[nodiscard]] std::string Summary() const;
};

// One for each member. Fails if a host has not described one.
StatusOr<std::vector<DiagnosedNode>> Diagnose(const ClusterSpec& spec, const World& world);

// The container of a service with NodeFacts. These stand in for its `run` if it does not look like
// a node to its agent.
std::optional<ContainerView> ContainerWithFacts(const ServiceView& service);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_REPAIR_DIAGNOSIS_H_
