// Three nodes that a test can break, diagnose and repair.
#ifndef DROVER_TESTS_UNIT_ROLLOUT_REPAIR_FIXTURE_H_
#define DROVER_TESTS_UNIT_ROLLOUT_REPAIR_FIXTURE_H_

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controller/rollout/repair/repair_plan.h"
#include "tests/unit/rollout/harness.h"

namespace drover::rollout::testing {

// All data was written by kOld.
class RepairTest : public ::testing::Test {
 protected:
  static constexpr Version kWritten{2, 17, 1};

  RepairTest() {
    for (const std::string number : {"1", "2", "3"}) {
      auto& facts = facts_["h" + number] = std::make_shared<NodeFacts>();
      facts->has_data = true;
      facts->data_path = facts->directory = "/data";
      facts->version = kOld;
      facts->node_id = Node(world_, "os-" + number).id;
      Service("h" + number).node = facts;
    }
    healthy_ = world_;
  }

  ServiceView& Service(const std::string& host) { return Project(world_, host).services.front(); }

  void Break(const std::vector<std::string>& hosts, const std::string& tag) {
    for (const std::string& host : hosts) {
      Service(host).image = WithTag(kImage, tag);
      Service(host).container->state = "exited";
      std::erase_if(world_.cluster.nodes,
                    [&](const auto& node) { return node.id == facts_[host]->node_id; });
    }
    if (hosts.size() > 1) world_.cluster_error = "down";
  }

  // A data move has recreated them with their images, and their files name `tag`.
  void Move(const std::vector<std::string>& hosts, const std::string& tag) {
    Break(hosts, tag);
    for (const std::string& host : hosts) {
      Service(host).container->state = "created";
      Service(host).image_id = Service(host).container->image_id = "sha256:old";
      facts_[host]->moved = true;
    }
  }

  std::vector<DiagnosedNode> Nodes() { return Diagnose(HealthySpec(), world_).value(); }

  std::vector<RepairTarget> Targets(std::optional<Version> upgrade = std::nullopt) {
    return RepairTargets(Nodes(), HealthySpec(), world_, upgrade);
  }

  Harness Begin(const RepairTarget& target = {kWritten}) {
    Plan plan;
    plan.id = PlanId("0000beef");
    plan.spec = HealthySpec();
    plan.request.repair = true;
    plan.request.restored = restored_;
    ProjectView project;
    project.images.emplace_back().reference = WithTag(kImage, target.version.ToString());
    for (const DiagnosedNode& node : Nodes()) {
      if (!node.down) continue;
      plan.members.push_back(
          PlanStartAfterMove(node, target).value_or(PlanRepairOf(node, target, project)));
    }
    CompleteRepairPlan(Nodes(), target, world_, &plan);
    Harness h(plan, healthy_);
    for (const PlannedMember& planned : plan.members) {
      Harness::Member& member = h.members[planned.name];
      member.running = false;
      member.container->state = "exited";
      member.container->id = Service(planned.host).container->id;
      member.file_image = Service(planned.host).image;
    }
    h.Ask(Request::kStart);
    return h;
  }

  std::optional<BackupContents> restored_;
  World world_ = HealthyWorld(), healthy_;
  std::map<std::string, std::shared_ptr<NodeFacts>> facts_;
};

}  // namespace drover::rollout::testing

#endif  // DROVER_TESTS_UNIT_ROLLOUT_REPAIR_FIXTURE_H_
