#include "tests/unit/rollout/service_runs.h"

#include <gtest/gtest.h>

#include <utility>

#include "controller/rollout/planning/services.h"

namespace drover::rollout::testing {

ClusterSpec ServiceSpecOf(int members) {
  ClusterSpec spec;
  spec.name = "data-prepper";
  spec.service.emplace().url = "http://{host}:4900/list";
  spec.rules.max_unavailable = 2;
  spec.rules.join_timeout = Millis(60'000);
  for (int i = 1; i <= members; ++i) {
    spec.members.push_back({"h" + std::to_string(i), "ingest", "prepper", ""});
  }
  NameMembers(&spec);
  return spec;
}

World ServiceWorld(const ClusterSpec& spec) {
  World world = HealthyWorld();
  const HostView like = world.hosts.front();
  world.hosts.clear();
  world.projects.clear();
  for (const MemberSpec& member : spec.members) {
    ServiceView service;
    service.comparison.emplace();
    service.name = member.service;
    service.image = std::string(kImage) + ":" + kOld;
    ContainerView& container = service.container.emplace();
    container.id = "old-" + member.node;
    container.image = service.image;
    container.state = "running";
    container.restart_policy = "unless-stopped";
    container.image_bytes = 1;
    ProjectView project;
    project.name = member.project;
    project.services = {service};
    HostView host = like;
    host.name = member.host;
    host.projects = {project};
    world.hosts.push_back(host);
    world.projects[{member.host, member.project}] = project;
  }
  world.cluster = ObserveService(spec, world.hosts, {});
  world.repository = {};
  return world;
}

PlanRequest ServiceRequest(const std::string& to_version) {
  PlanRequest request;
  request.cluster = "data-prepper";
  request.to_version = to_version;
  return request;
}

PlanRequest ServiceRestart() {
  PlanRequest request = ServiceRequest("");
  request.kind = Kind::kRestart;
  return request;
}

Plan ServicePlan(const ClusterSpec& spec, const World& world, const PlanRequest& request) {
  StatusOr<Plan> plan = MakePlan(PlanId("7f3c9a1e"), request, spec, world, {});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  for (const CheckResult& check : plan->checks) {
    EXPECT_NE(check.verdict, Verdict::kBlock) << check.id << ": " << check.evidence;
  }
  return *plan;
}

Plan ServicePlan(const ClusterSpec& spec, const PlanRequest& request) {
  return ServicePlan(spec, ServiceWorld(spec), request);
}

ServiceRun::ServiceRun(Plan plan) : Harness(plan, ServiceWorld(plan.spec)) {
  for (auto& [name, member] : members) member.has_volume = false;
  override = [this](const Outstanding& action) -> std::optional<EventBody> {
    const auto* read = std::get_if<ReadContainer>(&action.action);
    if (read == nullptr || read->url.empty()) return std::nullopt;
    const std::string& name = rollout().plan->members[static_cast<size_t>(action.member)].name;
    return ContainerSeen{action.id, true, members.at(name).container, no_answer[name]};
  };
}

}  // namespace drover::rollout::testing
