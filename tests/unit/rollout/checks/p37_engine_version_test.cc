#include <gtest/gtest.h>

#include "tests/unit/rollout/world_builder.h"

namespace drover::rollout {
namespace {

using testing::ExpectBlocks;
using testing::ExpectPasses;
using testing::HealthySpec;
using testing::HealthyWorld;
using testing::RunOne;
using testing::UpgradeRequest;

CheckResult Upgrade(const std::string& from, const std::string& to, const std::string& engine) {
  World world = HealthyWorld();
  for (NodeView& node : world.cluster.nodes) node.version = from;
  for (HostView& host : world.hosts) host.engine_version = "26.1.3";
  world.hosts[1].engine_version = engine;
  PlanRequest request = UpgradeRequest();
  request.to_version = to;
  return RunOne("P37", world, HealthySpec(), request);
}

TEST(P37Test, AnEngineThatRefusesTheNewBaseSystem) {
  for (const char* engine : {"20.10.9", "20.10.5+dfsg1", "19.03.8", "18.09.1-ce", "1.13.1"}) {
    const CheckResult result = Upgrade("2.9.0", "2.19.1", engine);
    ExpectBlocks(result, "the Docker Engine of h2 is " + std::string(engine));
    EXPECT_NE(result.remedy.find("docker run --rm registry.test:5000/opensearch:2.19.1"),
              std::string::npos);
  }
  testing::ExpectNotChecked(Upgrade("2.9.0", "2.19.1", ""), "h2 is not known");
  for (const char* engine : {"20.10.10", "20.10.24+dfsg1", "26.1.3", "4.3.1"}) {
    ExpectPasses(Upgrade("2.9.0", "2.19.1", engine), "");
  }
}

TEST(P37Test, WhatRunsThereAlreadyHasShownThatItCan) {
  ExpectPasses(Upgrade("2.10.0", "2.19.1", "20.10.5"), "");
  ExpectPasses(Upgrade("1.3.20", "2.9.0", "20.10.5"), "");
}

}  // namespace
}  // namespace drover::rollout
