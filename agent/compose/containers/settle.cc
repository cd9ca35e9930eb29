#include "agent/compose/containers/settle.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <vector>

#include "agent/compose/project/discovery.h"

namespace drover::agent {
namespace {

constexpr char kAside[] = ".former";
constexpr size_t kShortId = 12;

using Group = std::vector<ContainerDetail>;

// Running ones first, then those that ever ran, then the newest.
bool Better(const ContainerDetail& a, const ContainerDetail& b) {
  const auto rank = [](const ContainerDetail& c) {
    return std::tuple(c.state == "running", Ran(c), c.created_at);
  };
  return rank(a) > rank(b);
}

Status SettleGroup(Engine* engine, Group* group) {
  std::sort(group->begin(), group->end(), Better);
  for (auto it = group->begin() + 1; it != group->end();) {
    const bool left = !Ran(*it) || NameBefore(it->name) != it->name;
    if (!left || it->state == "running") {
      ++it;
      continue;
    }
    DROVER_RETURN_IF_ERROR(engine->RemoveStopped(it->id));
    it = group->erase(it);
  }
  ContainerDetail& kept = group->front();
  const std::string name = NameBefore(kept.name);
  if (name == kept.name) return OkStatus();
  DROVER_RETURN_IF_ERROR(engine->RenameContainer(kept.id, name));
  kept.name = name;
  return OkStatus();
}

}  // namespace

std::string NameAside(const std::string& name) { return name + kAside; }

std::string NameBefore(const std::string& name) {
  std::string before = name;
  if (before.ends_with(kAside)) before.erase(before.size() - (sizeof(kAside) - 1));
  const bool prefixed = before.size() > kShortId + 1 && before[kShortId] == '_' &&
                        std::all_of(before.begin(), before.begin() + kShortId, [](unsigned char c) {
                          return std::isdigit(c) != 0 || (c >= 'a' && c <= 'f');
                        });
  if (prefixed) before.erase(0, kShortId + 1);
  return before;
}

StatusOr<std::optional<ContainerDetail>> SettleContainers(Engine* engine,
                                                          const std::string& project,
                                                          const std::string& service) {
  DROVER_ASSIGN_OR_RETURN(const std::vector<ContainerSummary> all,
                          engine->ListContainers({std::string(kProjectLabel) + "=" + project,
                                                  std::string(kServiceLabel) + "=" + service}));
  std::map<std::string, Group> by_number;
  for (const ContainerSummary& container : all) {
    if (!IsServiceContainer(container.labels)) continue;
    const StatusOr<ContainerDetail> detail = engine->InspectContainer(container.id);
    if (detail.status().code() == StatusCode::kNotFound) continue;
    DROVER_RETURN_IF_ERROR(detail.status());
    by_number[Label(container.labels, kNumberLabel)].push_back(*detail);
  }
  std::optional<ContainerDetail> best;
  for (auto& [number, group] : by_number) {
    DROVER_RETURN_IF_ERROR(SettleGroup(engine, &group));
    const ContainerDetail& kept = group.front();
    if (!best || (kept.state == "running" && best->state != "running")) best = kept;
  }
  return best;
}

}  // namespace drover::agent
