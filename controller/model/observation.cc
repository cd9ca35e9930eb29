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
  struct Names {
    const char* name;
    const char* words;
  };
  Names operator()(const PullImage&) const { return {"PullImage", "the image pull"}; }
  Names operator()(const SetImage&) const { return {"SetImage", "the edit of the Compose file"}; }
  Names operator()(const RestoreFile&) const {
    return {"RestoreFile", "the restore of the Compose file"};
  }
  Names operator()(const StopService&) const { return {"StopService", "the stop"}; }
  Names operator()(const UpService&) const { return {"UpService", "the start"}; }
  Names operator()(const CopyVolume&) const { return {"CopyVolume", "the volume backup"}; }
  Names operator()(const RestoreVolume&) const {
    return {"RestoreVolume", "the restore of the volume"};
  }
  Names operator()(const SetAsideVolume&) const {
    return {"SetAsideVolume", "the move of the data"};
  }
  Names operator()(const RunHook&) const { return {"RunHook", "the hook"}; }
  Names operator()(const TrialStart&) const { return {"TrialStart", "the trial start"}; }
  Names operator()(const CompareVolume&) const {
    return {"CompareVolume", "the comparison with the backup"};
  }
  Names operator()(const RestoreContainer&) const {
    return {"RestoreContainer", "the restore of the container"};
  }
  Names operator()(const ReleaseBackup&) const {
    return {"ReleaseBackup", "the removal of the backup"};
  }
  Names operator()(const AwaitAnswer&) const { return {"AwaitAnswer", "the status request"}; }
};

}  // namespace

std::string VerbName(const Verb& verb) { return std::visit(NameOfVerb{}, verb).name; }
std::string OperationInWords(const Verb& verb) { return std::visit(NameOfVerb{}, verb).words; }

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
