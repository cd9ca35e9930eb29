#include "controller/jobs/host_look.h"

#include <set>
#include <string>
#include <vector>

#include "controller/jobs/gathering.h"

namespace drover::jobs {
namespace {

// Each costs the host a run of Compose.
constexpr size_t kMostProjects = 30;

// What is only named, as it is not Drover's to look after.
bool IsForeign(const rollout::ProjectView& project) {
  return !project.error.empty() && project.services.empty();
}

}  // namespace

bool LookAfresh(fleet::Agents& agents, Millis limit, rollout::HostView* host) {
  if (!host->connected) return true;
  std::set<std::string> names;
  for (const rollout::ProjectView& project : host->projects) {
    if (!IsForeign(project) && names.size() < kMostProjects) names.insert(project.name);
  }
  Gathering<std::string, rollout::ProjectView> asked(
      names, [&](const std::string& project, auto done) {
        agents.InspectProject(host->name, project, {}, limit, done);
      });
  const auto answers = asked.Await(limit);
  std::vector<rollout::ProjectView> projects;
  for (rollout::ProjectView& project : host->projects) {
    const auto answer = IsForeign(project) ? answers.end() : answers.find(project.name);
    if (answer == answers.end()) {
      projects.push_back(std::move(project));
    } else if (answer->second.ok()) {
      projects.push_back(*answer->second);
    } else if (answer->second.status().code() != StatusCode::kNotFound) {
      projects.push_back(std::move(project));
    }
  }
  host->projects = std::move(projects);
  return names.empty() || std::ranges::any_of(answers, [](const auto& one) {
           return one.second.status().code() != StatusCode::kDeadlineExceeded;
         });
}

}  // namespace drover::jobs
