// What the agent does so that a node can get its previous container back.
#include <filesystem>

#include "agent/compose/containers/definition.h"
#include "agent/docker/image_store.h"
#include "tests/unit/agent/compose/host_fixture.h"

namespace drover::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr char kOldImage[] = "r:5000/os:2.17.1";

class ContainerReturnTest : public HostTest {
 protected:
  ContainerReturnTest() {
    folder_.Write("volume/nodes/state", "old");
    container().mounts = {{"bind", "", folder_.At("volume"), "/data"}};
  }

  ContainerDetail& container() { return engine_.containers.at(0); }
  void Configure(const std::string& line) {
    folder_.Write("srv/lab/compose.yaml", kCompose + ("    " + line + "\n"));
  }
  v1::OperationEnd Succeed(const v1::StartOperation& order) {
    v1::OperationEnd end = Run(order);
    EXPECT_EQ(end.state(), v1::OPERATION_STATE_SUCCEEDED) << end.error().message();
    return end;
  }

  void BackUpAndFail() {
    container().state = "exited";
    Succeed(CopyOrder());
    container().id = "failed";
    RunFailed("new");
  }
  void RunFailed(const std::string& state) {
    container().started_at += Millis(1);
    folder_.Write("volume/nodes/state", state);
  }
  v1::StartOperation ReturnOrder(bool keep_data = false) {
    v1::StartOperation order = Order();
    v1::RestoreContainer& verb = *order.mutable_verb()->mutable_restore_container();
    verb.mutable_volume()->set_service("os1");
    verb.mutable_volume()->set_name("drover-1");
    verb.set_image_id("sha256:old");
    verb.set_keep_data(keep_data);
    if (keep_data) return order;
    verb.mutable_volume()->set_path("/data");
    verb.mutable_volume()->set_aside("failed");
    verb.add_unless_added("nodes/*.tlog");
    verb.set_ignore_empty_translogs(true);
    return order;
  }
  void CutOffAfterTheData() {
    BackUpAndFail();
    engine_.remove_result = Unavailable("no power");
    EXPECT_THAT(Run(ReturnOrder()).error().message(), HasSubstr("no power"));
    engine_.remove_result = OkStatus();
  }
  void CutOffBetweenTheMoves() {
    CutOffAfterTheData();
    const std::string staging = folder_.At("volume/.drover-kept/.restoring-failed");
    std::filesystem::create_directory(staging);
    std::filesystem::rename(folder_.At("volume/nodes"), staging + "/nodes");
    EXPECT_TRUE(KeptRecords(folder_.At("state/kept"))
                    .Save({"lab", "os1", "failed"},
                          {folder_.At("volume"), "drover-1", 3, clock_.now, KeptState::kPlacing})
                    .ok());
  }
  // Twice, because the answer may be lost.
  void ExpectReturn(bool keep_data = false) {
    const v1::RestoreContainerResult result = Succeed(ReturnOrder(keep_data)).restore_container();
    EXPECT_TRUE(result.intact());
    EXPECT_EQ(Succeed(ReturnOrder(keep_data)).restore_container().container_id(),
              result.container_id());
    ASSERT_EQ(engine_.containers.size(), 1U);
    EXPECT_EQ(container().id, result.container_id());
    EXPECT_EQ(container().name + " " + container().state, "lab-os1-1 created");
    EXPECT_EQ(folder_.Read("volume/nodes/state"), keep_data ? "new" : "old");
  }
  std::string Retained(const std::string& name) {
    return folder_.Read("volume/.drover-kept/" + name + "/nodes/state");
  }
  v1::Service Compared() {
    v1::Query query;
    query.mutable_inspect_project()->set_project("lab");
    query.mutable_inspect_project()->add_compared_services("os1");
    return verbs_->Answer(query).project().services().at(0);
  }
};

TEST_F(ContainerReturnTest, KeepsTheDataIfAsked) {
  BackUpAndFail();
  folder_.Write("volume/nodes/1.tlog", "written");
  ExpectReturn(/*keep_data=*/true);
}

TEST_F(ContainerReturnTest, ContinuesIfNothingHasRun) {
  CutOffBetweenTheMoves();
  ExpectReturn();
  EXPECT_FALSE(std::filesystem::exists(folder_.At("volume/.drover-kept/failed-2")));
}

TEST_F(ContainerReturnTest, RestoresAgainAfterARunOnRestoredData) {
  CutOffAfterTheData();
  RunFailed("again");
  container().state = "restarting";
  EXPECT_THAT(Run(ReturnOrder()).error().message(), HasSubstr("is restarting"));
  container().state = "exited";
  ExpectReturn();
  EXPECT_EQ(Retained("failed") + " " + Retained("failed-2"), "new again");
}

TEST_F(ContainerReturnTest, RestoresAgainAfterARunOnHalfRestoredData) {
  CutOffBetweenTheMoves();
  folder_.Write("state/copies/lab/os1/drover-1/data/nodes/1.tlog", "a shard that is not in place");
  RunFailed("empty");
  v1::StartOperation order = Order();
  v1::CompareVolume& compare = *order.mutable_verb()->mutable_compare_volume();
  compare.set_service("os1");
  compare.set_name("drover-1");
  compare.add_patterns("nodes/*.tlog");
  compare.set_ignore_empty_translogs(true);
  EXPECT_EQ(Succeed(order).compare_volume().added(), "");
  std::filesystem::remove(folder_.At("state/copies/lab/os1/drover-1/data/nodes/1.tlog"));
  ExpectReturn();
  EXPECT_EQ(Retained("failed") + " " + Retained("failed-2"), "new empty");
  EXPECT_FALSE(std::filesystem::exists(folder_.At("volume/.drover-kept/.restoring-failed")));
}

TEST_F(ContainerReturnTest, RefusesIfThatRunHasWritten) {
  CutOffBetweenTheMoves();
  RunFailed("empty");
  folder_.Write("volume/nodes/1.tlog", "written");
  const v1::OperationEnd end = Run(ReturnOrder());
  EXPECT_THAT(end.error().message(), HasSubstr("1.tlog"));
  EXPECT_FALSE(end.restore_container().intact());
  EXPECT_EQ(folder_.Read("volume/nodes/state"), "empty");
}

TEST_F(ContainerReturnTest, NeedsNoFailedContainerAndLeavesNoOldOneOnNewData) {
  BackUpAndFail();
  engine_.containers.clear();
  folder_.Write("volume/nodes/1.tlog", "written");
  EXPECT_THAT(Run(ReturnOrder()).error().message(), HasSubstr("1.tlog"));
  EXPECT_TRUE(engine_.containers.empty());
  std::filesystem::remove(folder_.At("volume/nodes/1.tlog"));
  ExpectReturn();
}

TEST_F(ContainerReturnTest, RestoresAgainIfTheOwnerHasRemovedTheContainerThatRan) {
  CutOffAfterTheData();
  RunFailed("again");
  engine_.containers.erase(engine_.containers.begin());
  ExpectReturn();
}

TEST_F(ContainerReturnTest, PullsAPrunedImageByItsDigest) {
  BackUpAndFail();
  engine_.images.clear();
  engine_.registry["r:5000/os@" + Digest('a')].id = "sha256:other";
  EXPECT_THAT(Run(ReturnOrder()).error().message(), HasSubstr("another image"));
  EXPECT_EQ(folder_.Read("volume/nodes/state"), "new");
  engine_.images.clear();
  engine_.registry["r:5000/os@" + Digest('a')].id = "sha256:old";
  ExpectReturn();
  EXPECT_EQ(container().image, kOldImage);
}

TEST_F(ContainerReturnTest, HoldsABuiltImageUntilTheReturn) {
  config_patch_["os1"]["build"] = ".";
  BackUpAndFail();
  EXPECT_EQ(engine_.containers.at(1).image, "sha256:old");
  ExpectReturn();
}

TEST_F(ContainerReturnTest, KnowsARebuiltImageByItsManifest) {
  container().manifest = "sha256:contents";
  engine_.images[kOldImage].id = "sha256:rebuilt";
  engine_.images[kOldImage].manifests = {"sha256:contents"};
  const v1::Service service = Compared();
  EXPECT_EQ(service.container().image_id(), service.image_id());
  EXPECT_EQ(
      std::ranges::count(service.differences(), v1::DIFFERENCE_KIND_IMAGE, &v1::Difference::kind),
      0);
  engine_.images["r:5000/os:previous"] = engine_.images[kOldImage];
  engine_.images[kOldImage] = engine_.registry["r:5000/os:2.19.1"];
  EXPECT_EQ(LocalImageId(&engine_, container()), "sha256:rebuilt");
}

TEST_F(ContainerReturnTest, APlanProvesThatTheEngineAcceptsTheDefinition) {
  EXPECT_EQ(Compared().comparison().return_obstacle(), "");
  EXPECT_EQ(engine_.created, 1);
  EXPECT_EQ(engine_.containers.size(), 1U);
  engine_.create_result = Internal("invalid mount");
  EXPECT_THAT(Compared().comparison().return_obstacle(), HasSubstr("invalid mount"));
  folder_.Write("policy.yaml",
                "project_roots: [" + folder_.At("srv") + "]\nimages: ['*']\nverbs: [CopyVolume]\n");
  EXPECT_THAT(Compared().comparison().return_obstacle(), HasSubstr("RestoreVolume"));
}

TEST_F(ContainerReturnTest, GetsThePreviousInlineFilesAndReportsDifferences) {
  config_patch_["os1"]["configs"] = {"ca"};
  configs_["ca"]["content"] = "edited";
  const InlineFile previous{"/ca", "previous\xff", 0400, 1000};
  engine_.copied["c1"] = {previous};
  engine_.files[{"c1", "/ca"}] = {9, container().created_at, true};
  container().fields[{"HostConfig", "Annotations", "team"}] = "a";
  BackUpAndFail();
  engine_.defined["c1"].fields.clear();
  EXPECT_THAT(Succeed(ReturnOrder()).restore_container().differences(),
              ElementsAre("HostConfig.Annotations.team"));
  EXPECT_THAT(engine_.copied[container().id], ElementsAre(previous));
}

TEST(InlineFilesTest, ComeFromContentsAndVariables) {
  const auto config = ParseComposeConfig(R"({
    "services": {"os": {"configs": [{"source": "a", "target": "/c/a", "mode": 288}, "file"],
                        "secrets": [{"source": "b", "mode": "0400", "uid": "7"}]}},
    "configs": {"a": {"content": "$$x"}, "file": {"file": "/f"}},
    "secrets": {"b": {"environment": "KEY"}}})",
                                         "lab");
  ProjectFiles files;
  files.groups.push_back({{}, Variables(Variables::Environment{{"KEY", "key"}})});
  EXPECT_THAT(InlineFilesOf(config.value().services.at("os"), files),
              ElementsAre(InlineFile{"/c/a", "$x", 0440},
                          InlineFile{"/run/secrets/b", "key", 0400, 7, 0, true}));
}

TEST_F(ContainerReturnTest, OnlyANodeThatDoesNotServeIsStoppedWithoutItsHook) {
  Configure("pre_stop: [{command: flush}]");
  instead_ = [](const std::string&) { return Printed("", 1, "Connection refused\n"); };
  v1::StartOperation order = StopOrder();
  order.mutable_verb()->mutable_stop_service()->set_process("java");
  EXPECT_THAT(Run(order).error().message(), HasSubstr("Connection refused"));
  container().state = "restarting";
  EXPECT_TRUE(Succeed(order).stop_service().skipped_hooks());
  container().state = "running";
  order.mutable_verb()->mutable_stop_service()->set_by_engine(true);
  EXPECT_TRUE(Succeed(order).stop_service().skipped_hooks());
  container().state = "running";
  order.mutable_verb()->mutable_stop_service()->set_by_engine(false);
  engine_.log = "uncaught exception in thread [main]\nSettingsException: unknown setting [a]\n";
  EXPECT_TRUE(Succeed(order).stop_service().skipped_hooks());
  EXPECT_EQ(Called("stop"), 1U);
}

TEST_F(ContainerReturnTest, TheImageOfAHookIsPulledOrPreventsTheStop) {
  Configure("pre_start: [{image: 'r:5000/tools:1'}, {command: x}]");
  v1::StartOperation stop = StopOrder();
  stop.mutable_verb()->mutable_stop_service()->mutable_kept();
  EXPECT_THAT(Run(stop).error().message(), HasSubstr("r:5000/tools:1"));
  EXPECT_EQ(container().state, "running");
  engine_.registry["r:5000/tools:1"].id = engine_.registry["x:1/tools:1"].id = "sha256:tools";
  Succeed(PullOrder());
  EXPECT_TRUE(engine_.images.contains("r:5000/tools:1"));
  Configure("volumes: [{type: image, source: 'x:1/tools:1', target: /t}]");
  EXPECT_THAT(Run(PullOrder()).error().message(), HasSubstr("policy does not allow"));
}

}  // namespace
}  // namespace drover::agent
