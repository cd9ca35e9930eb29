#include "controller/fleet/comparison.h"
#include "common/rpc/proto_time.h"
#include "controller/rollout/checks/layer_rules.h"

namespace drover::fleet {
namespace {

rollout::DifferenceKind ToKind(agent::v1::DifferenceKind kind) {
  switch (kind) {
    case agent::v1::DIFFERENCE_KIND_MOUNT:
      return rollout::DifferenceKind::kMount;
    case agent::v1::DIFFERENCE_KIND_IMAGE:
      return rollout::DifferenceKind::kImage;
    case agent::v1::DIFFERENCE_KIND_VOLUME_OPTIONS:
      return rollout::DifferenceKind::kVolumeOptions;
    case agent::v1::DIFFERENCE_KIND_VARIABLE:
      return rollout::DifferenceKind::kVariable;
    case agent::v1::DIFFERENCE_KIND_FILE:
      return rollout::DifferenceKind::kFile;
    case agent::v1::DIFFERENCE_KIND_NETWORK_OPTIONS:
      return rollout::DifferenceKind::kNetworkOptions;
    default:
      return rollout::DifferenceKind::kSetting;
  }
}

}  // namespace

void AskForComparison(const std::vector<std::string>& services, agent::v1::InspectProject* query) {
  if (services.empty()) return;
  query->mutable_compared_services()->Add(services.begin(), services.end());
  agent::v1::LayerRules& rules = *query->mutable_layer_rules();
  for (const char* path : rollout::kIgnoredPaths) rules.add_ignored_paths(path);
  for (const char* path : rollout::kEssentialPaths) rules.add_essential_paths(path);
  for (const auto& [path, bytes] : rollout::kStartupMarkers)
    (*rules.mutable_startup_markers())[path] = bytes;
}

void ReadComparison(const agent::v1::Service& service, rollout::ServiceView* view) {
  for (const agent::v1::Difference& one : service.differences()) {
    view->differences.push_back({ToKind(one.kind()), one.name(), one.now(), one.next(), one.loss(),
                                 one.fix(), one.unused_file()});
  }
  view->image_variable = service.image_variable();
  if (!service.has_comparison()) return;
  const agent::v1::Comparison& from = service.comparison();
  rollout::ContainerComparison& to = view->comparison.emplace();
  view->return_obstacle = from.return_obstacle();
  to.gaps.assign(from.gaps().begin(), from.gaps().end());
  to.unverified_mounts.assign(from.unverified_mounts().begin(), from.unverified_mounts().end());
  to.unreachable_mounts.insert(from.unreachable_mounts().begin(), from.unreachable_mounts().end());
  for (const uint32_t port : from.lost_ports()) to.lost_ports.insert(static_cast<int>(port));
  to.shell_password = from.shell_password();
  to.env_file = from.env_file();
  to.foreground_pids.assign(from.foreground_pids().begin(), from.foreground_pids().end());
  to.added_at_startup.assign(from.added_at_startup().begin(), from.added_at_startup().end());
  to.edited_files.assign(from.edited_files().begin(), from.edited_files().end());
  to.foreground_error = from.foreground_error();
  to.may_have_edits = from.may_have_edits();
  for (const agent::v1::CertificateFile& one : from.certificates())
    to.certificates.push_back({one.layer(), one.host_path(), ToTime(one.expires_at()),
                               one.is_replaced(), one.is_untrusted(), one.issuer()});
}

}  // namespace drover::fleet
