#include "controller/cli/host_add/cluster_plan.h"

#include <algorithm>

namespace drover::cli::host_add {
namespace {

bool HasMoreThan(const local::ClusterFile& one, const local::ClusterFile& other) {
  return !ServicesNotIn(one.members, other.members).empty() ||
         !ServicesNotIn(one.companions, other.companions).empty() ||
         (one.has_repository && !other.has_repository);
}

}  // namespace

ClusterChange PlanCluster(const local::ClusterFile& found, const local::ClusterFile* registered) {
  if (registered == nullptr) return ClusterChange::kRegister;
  const bool only_adds = HasMoreThan(found, *registered) && !HasMoreThan(*registered, found);
  return registered->is_generated && only_adds ? ClusterChange::kUpdate : ClusterChange::kNone;
}

std::vector<std::string> ServicesNotIn(const std::vector<local::ServiceRef>& some,
                                       const std::vector<local::ServiceRef>& all) {
  std::vector<std::string> names;
  for (const local::ServiceRef& one : some) {
    if (std::ranges::count(all, one) == 0)
      names.push_back(one.host + "/" + one.project + "/" + one.service);
  }
  return names;
}

}  // namespace drover::cli::host_add
