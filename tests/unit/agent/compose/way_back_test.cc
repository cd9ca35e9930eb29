// A service's container from before stays until a new one has started, and nothing is stopped that
// would come back as something else.
#include "agent/compose/containers/next_container.h"
#include "agent/compose/containers/settle.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kData[] = "/usr/share/opensearch/data";

class WayBackTest : public HostTest {
 protected:
  WayBackTest() {
    engine_.containers[0].mounts = {{"volume", "lab_data", "/docker/lab_data", kData}};
    next_mounts_ = engine_.containers[0].mounts;
    engine_.images["r:5000/os:2.19.1"] = {"sha256:new", {}, {}, Time{}};
  }

  v1::StartOperation KeepingStop() {
    v1::StartOperation order = StopOrder();
    order.mutable_verb()->mutable_stop_service()->mutable_kept()->add_paths(kData);
    return order;
  }
  v1::StartOperation KeepingUp(bool or_former = true) {
    v1::StartOperation order = UpOrder(true);
    v1::UpService& verb = *order.mutable_verb()->mutable_up_service();
    verb.mutable_kept()->add_paths(kData);
    verb.set_or_former(or_former);
    return order;
  }
  v1::StartOperation FormerStart(const std::string& id) {
    v1::StartOperation order = Order();
    order.mutable_verb()->mutable_start_former()->set_service("os1");
    order.mutable_verb()->mutable_start_former()->set_container_id(id);
    return order;
  }
  // Compose's configuration mounts this at the data path.
  void ConfigMounts(const std::string& source, const std::string& type = "bind") {
    const nlohmann::json mount = {{"type", type}, {"source", source}, {"target", kData}};
    ConfigHas("volumes", nlohmann::json::array({mount}));
  }
  void ConfigGives(const std::string& grace) { ConfigHas("stop_grace_period", grace); }

  void ConfigHas(const std::string& key, const nlohmann::json& value) {
    nlohmann::json config;
    config["services"]["os1"] = {
        {"image", "r:5000/os:2.17.1"},
        {"volumes", {{{"type", "volume"}, {"source", "data"}, {"target", kData}}}}};
    config["services"]["os1"][key] = value;
    config["volumes"]["data"]["name"] = "lab_data";
    instead_ = [this, config](const std::string& line) -> StatusOr<CommandResult> {
      if (line.find("yaml config") != std::string::npos) return Printed(config.dump());
      for (ContainerDetail& c : engine_.containers) c.state = "exited";
      return CommandResult();
    };
  }
};

TEST_F(WayBackTest, NothingIsStoppedThatWouldHaveOtherData) {
  ConfigMounts("/root/data");
  const v1::OperationEnd end = Run(KeepingStop());
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_INVALID_PROJECT);
  EXPECT_THAT(end.error().message(), AllOf(HasSubstr("volume lab_data"), HasSubstr("/root/data")));
  EXPECT_EQ(Called("stop"), 0u);
  EXPECT_EQ(engine_.containers[0].state, "running");
}

TEST_F(WayBackTest, WhatComesBackAsItIsIsStopped) {
  ConfigMounts("data", "volume");
  const v1::OperationEnd end = Run(KeepingStop());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(Called("stop"), 1u);
}

TEST_F(WayBackTest, NothingIsStoppedWhoseTagHasMoved) {
  ConfigMounts("data", "volume");
  engine_.images["r:5000/os:2.17.1"].id = "sha256:moved";
  v1::StartOperation order = KeepingStop();
  order.mutable_verb()->mutable_stop_service()->mutable_kept()->set_image_id("sha256:old");
  const v1::OperationEnd end = Run(order);
  EXPECT_THAT(end.error().message(), HasSubstr("the tag has moved"));
  EXPECT_EQ(Called("stop"), 0u);
}

TEST_F(WayBackTest, NothingIsStoppedWhoseNewImageIsGone) {
  ConfigMounts("data", "volume");
  v1::StartOperation order = KeepingStop();
  order.mutable_verb()->mutable_stop_service()->mutable_kept()->set_image("r:5000/os:2.19.4");
  EXPECT_EQ(Run(order).error().code(), v1::OPERATION_ERROR_CODE_IMAGE_NOT_FOUND);
  EXPECT_EQ(Called("stop"), 0u);
}

TEST_F(WayBackTest, ANewContainerWithOtherDataIsNotStartedAndTheOldOneServes) {
  next_mounts_ = {{"bind", "", "/root/data", kData}};
  const v1::OperationEnd end = Run(KeepingUp());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_THAT(end.error().message(), AllOf(HasSubstr("volume lab_data"), HasSubstr("/root/data")));
  EXPECT_TRUE(end.up_service().former());
  ASSERT_EQ(engine_.containers.size(), 1u);
  EXPECT_EQ(engine_.containers[0].id, "c1");
  EXPECT_EQ(engine_.containers[0].name, "lab-os1-1");
  EXPECT_EQ(engine_.containers[0].state, "running");
}

TEST_F(WayBackTest, WhateverComposeSaysTheOldContainerServesAgain) {
  instead_of_up_ = [this] {
    engine_.containers[0].state = "exited";
    return Printed("", 1, "network lab_default declared as external, but could not be found\n");
  };
  const v1::OperationEnd end = Run(KeepingUp());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_THAT(end.error().message(), HasSubstr("could not be found"));
  EXPECT_EQ(end.up_service().container_id(), "c1");
  EXPECT_EQ(engine_.containers[0].state, "running");
}

TEST_F(WayBackTest, WhereItMayNotServeAgainTheOldContainerStaysStopped) {
  next_mounts_ = {{"bind", "", "/root/data", kData}};
  const v1::OperationEnd end = Run(KeepingUp(/*or_former=*/false));
  EXPECT_FALSE(end.has_up_service());
  ASSERT_EQ(engine_.containers.size(), 1u);
  EXPECT_EQ(engine_.containers[0].id, "c1");
  EXPECT_EQ(engine_.containers[0].state, "exited");
}

TEST_F(WayBackTest, TheOldContainerIsRemovedOnceTheNewOneHasStarted) {
  const v1::OperationEnd end = Run(KeepingUp());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_TRUE(end.up_service().recreated());
  ASSERT_EQ(engine_.containers.size(), 1u);
  EXPECT_EQ(engine_.containers[0].id, "c2");
}

TEST_F(WayBackTest, ANewContainerThatRanAndEndedIsNotReplacedByTheOldOne) {
  up_leaves_ = "exited";
  const v1::OperationEnd end = Run(KeepingUp());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_FAILED);
  EXPECT_FALSE(end.up_service().former());
  ASSERT_EQ(engine_.containers.size(), 1u);
  EXPECT_EQ(engine_.containers[0].id, "c2");
}

// No file, registry, network or Compose: the folder of the project is gone.
TEST_F(WayBackTest, TheOldContainerStartsByTheEngineAlone) {
  engine_.containers[0].state = "exited";
  std::filesystem::remove_all(folder_.At("srv/lab"));
  const v1::StartOperation order = FormerStart("c1");
  const v1::OperationEnd end = Run(order);
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_TRUE(end.up_service().former());
  EXPECT_EQ(engine_.containers[0].state, "running");
  EXPECT_EQ(Called("up"), 0u);
}

TEST_F(WayBackTest, WhereTheOldContainerIsGoneNothingElseIsStarted) {
  const v1::OperationEnd end = Run(FormerStart("gone"));
  EXPECT_EQ(end.error().code(), v1::OPERATION_ERROR_CODE_UNKNOWN_SERVICE);
  EXPECT_EQ(Called("up"), 0u);
}

TEST_F(WayBackTest, WhatLivesInItsNetworkIsMadeAnewAfterIt) {
  AddContainer("x1", "exporter", "r:5000/os:2.17.1", "running");
  engine_.containers[1].network_mode = "container:c1";
  const v1::OperationEnd end = Run(KeepingUp());
  EXPECT_THAT(end.up_service().followed(), HasSubstr("exporter"));
  EXPECT_THAT(runner_.lines().back(), HasSubstr("--force-recreate exporter"));
}

TEST_F(WayBackTest, WhatLivesInTheNetworkOfTheOldContainerIsStartedAgainWithIt) {
  AddContainer("x1", "exporter", "r:5000/os:2.17.1", "running");
  engine_.containers[1].network_mode = "container:c1";
  engine_.containers[0].state = "exited";
  const v1::StartOperation order = FormerStart("c1");
  EXPECT_THAT(Run(order).up_service().followed(), HasSubstr("exporter"));
  EXPECT_THAT(engine_.restarted, ElementsAre("x1"));
}

TEST_F(WayBackTest, WhatLivedInTheNetworkOfAFailedContainerIsRecreated) {
  AddContainer("x1", "exporter", "r:5000/os:2.17.1", "running");
  engine_.containers[1].network_mode = "container:removed";
  engine_.containers[0].state = "exited";
  config_patch_["exporter"]["network_mode"] = "service:os1";
  EXPECT_THAT(Run(FormerStart("c1")).up_service().followed(), HasSubstr("exporter"));
  EXPECT_THAT(runner_.lines().back(), HasSubstr("--force-recreate exporter"));
}

// The agent died after the new container was made and before it was started.
TEST_F(WayBackTest, AnUpThatWasCutOffLeavesTheOldContainerAlone) {
  engine_.containers[0].state = "exited";
  engine_.containers[0].name = NameAside("lab-os1-1");
  AddContainer("c2", "os1", "r:5000/os:2.17.1", "created");
  engine_.containers[1].started_at = Time{};
  EXPECT_EQ(verbs_->Examine(KeepingUp(), clock_.now).state(), v1::OPERATION_STATE_INTERRUPTED);
  ASSERT_EQ(engine_.containers.size(), 1u);
  EXPECT_EQ(engine_.containers[0].id, "c1");
  EXPECT_EQ(engine_.containers[0].name, "lab-os1-1");
}

// Built or loaded on the host; no registry has it, or none answers.
TEST_F(WayBackTest, AnImageThatIsThereAndCannotBePulledIsUsed) {
  engine_.registry.clear();
  const v1::OperationEnd end = Run(PullOrder());
  EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
  EXPECT_EQ(end.pull_image().image_id(), "sha256:new");
  EXPECT_THAT(end.pull_image().not_pulled(), HasSubstr("does not offer r:5000/os:2.19.1"));
}

TEST_F(WayBackTest, TheFileMayGiveAServiceMoreTimeToStop) {
  ConfigGives("45s");
  EXPECT_EQ(Run(KeepingStop()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_THAT(runner_.lines().back(), HasSubstr("stop -t 45 os1"));
}

TEST_F(WayBackTest, ButNotMoreThanTheHostsPolicyAllows) {
  ConfigGives("10m");
  EXPECT_EQ(Run(KeepingStop()).state(), v1::OPERATION_STATE_SUCCEEDED);
  EXPECT_THAT(runner_.lines().back(), HasSubstr("stop -t 60 os1"));
}

TEST(Settle, KnowsTheNameFromBefore) {
  EXPECT_EQ(NameBefore("lab-os1-1"), "lab-os1-1");
  EXPECT_EQ(NameBefore(NameAside("node1")), "node1");
  EXPECT_EQ(NameBefore("0123456789ab_lab_os1_1"), "lab_os1_1");
  EXPECT_EQ(NameBefore("0123456789ab"), "0123456789ab");
}

}  // namespace
}  // namespace drover::agent
