#include "controller/model/observation.h"

#include <algorithm>

#include "controller/model/operation.h"

namespace drover::rollout {
namespace {

template <typename Range, typename Predicate>
auto* FindIn(Range& range, Predicate predicate) {
  const auto it = std::find_if(range.begin(), range.end(), predicate);
  return it == range.end() ? nullptr : &*it;
}

struct NameOfVerb {
  std::string operator()(const PullImage&) const { return "PullImage"; }
  std::string operator()(const SetImage&) const { return "SetImage"; }
  std::string operator()(const RestoreFile&) const { return "RestoreFile"; }
  std::string operator()(const StopService&) const { return "StopService"; }
  std::string operator()(const UpService&) const { return "UpService"; }
  std::string operator()(const DownProject&) const { return "DownProject"; }
  std::string operator()(const CopyVolume&) const { return "CopyVolume"; }
  std::string operator()(const RestoreVolume&) const { return "RestoreVolume"; }
  std::string operator()(const SetAsideVolume&) const { return "SetAsideVolume"; }
  std::string operator()(const RunHook&) const { return "RunHook"; }
  std::string operator()(const TrialStart&) const { return "TrialStart"; }
  std::string operator()(const CompareVolume&) const { return "CompareVolume"; }
  std::string operator()(const RestoreContainer&) const { return "RestoreContainer"; }
  std::string operator()(const ReleaseBackup&) const { return "ReleaseBackup"; }
  std::string operator()(const AwaitAnswer&) const { return "AwaitAnswer"; }
};

}  // namespace

std::string VerbName(const Verb& verb) { return std::visit(NameOfVerb{}, verb); }

bool IsCancelable(const Verb& verb) {
  return std::holds_alternative<PullImage>(verb) || std::holds_alternative<CopyVolume>(verb) ||
         std::holds_alternative<TrialStart>(verb) || std::holds_alternative<CompareVolume>(verb) ||
         std::holds_alternative<AwaitAnswer>(verb);
}

const ImageEdit* ProjectView::Edit(const std::string& service, const std::string& image) const {
  const auto it = std::find_if(edits.begin(), edits.end(), [&](const ImageEdit& edit) {
    return edit.service == service && edit.image == image;
  });
  return it == edits.end() ? nullptr : &*it;
}

const ServiceView* ProjectView::Service(const std::string& service) const {
  return FindIn(services, [&](const ServiceView& s) { return s.name == service; });
}

const ProjectView* HostView::Project(const std::string& project) const {
  return FindIn(projects, [&](const ProjectView& p) { return p.name == project; });
}

bool ShardView::RecoversFromAnother() const {
  return state == ShardState::kInitializing && !primary && !node_id.empty();
}

bool NodeView::HasRole(const std::string& role) const {
  return std::find(roles.begin(), roles.end(), role) != roles.end();
}

bool NodeView::ManagerEligible() const { return HasRole("cluster_manager") || HasRole("master"); }

bool NodeView::HoldsData() const { return HasRole("data"); }

const NodeView* ClusterObservation::NodeNamed(const std::string& name) const {
  return FindIn(nodes, [&](const NodeView& n) { return n.name == name; });
}

const NodeView* ClusterObservation::NodeWithId(const std::string& id) const {
  return FindIn(nodes, [&](const NodeView& n) { return n.id == id; });
}

const NodeView* ClusterObservation::SoleManager() const {
  const NodeView* sole = nullptr;
  for (const NodeView& node : nodes) {
    if (!node.ManagerEligible()) continue;
    if (sole != nullptr) return nullptr;
    sole = &node;
  }
  return sole;
}

std::string TaskView::ToString() const {
  return action + " task " + id + " (" + std::to_string(done) + " of " + std::to_string(total) +
         " documents)";
}

}  // namespace drover::rollout
