#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/planning/health/dependencies.h"
#include "controller/rollout/repair/advice.h"
#include "controller/rollout/repair/repair_plan.h"
#include "controller/rollout/repair/serving_advice.h"
#include "controller/rollout/rollback/undo_plan.h"
#include "tests/unit/rollout/repair_fixture.h"

namespace drover::rollout::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST_F(RepairTest, TriesTheVersionOfTheDataFirstAndNeverAnOlderOne) {
  Break({"h1", "h2", "h3"}, kOld);
  const Version newer{2, 19, 1};
  EXPECT_THAT(Targets(newer), ElementsAre(RepairTarget{kWritten}, RepairTarget{newer}));
  facts_["h2"]->version = kNew;
  EXPECT_THAT(Targets(kWritten), ElementsAre(RepairTarget{newer}));
  facts_["h2"]->version = "";
  EXPECT_THAT(Targets(newer), IsEmpty());
}

TEST_F(RepairTest, ARestoreUndoesTheSettingsOfTheStopAndReportsWhatIsMissing) {
  const std::string allocation = "cluster.routing.allocation.enable",
                    rebalance = "cluster.routing.rebalance.enable";
  restored_ = {.settings = {{allocation, std::nullopt}, {rebalance, "replicas"}},
               .policies = {"daily"}};
  restored_->inventory.sections[kIndexSection].objects["index lost"] = "";
  restored_->inventory.documents[world_.cluster.indices.front().name] = 1'000'000'000;
  Break({"h1", "h2", "h3"}, kOld);
  Harness h = Begin();
  h.settings = {{allocation, "primaries"}, {rebalance, "none"}};
  h.policies_stopped = {"daily"};
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.settings, (std::map<std::string, std::string>{{rebalance, "replicas"}}));
  EXPECT_THAT(h.policies_stopped, IsEmpty());
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("index lost"));
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("of the 1000000000 documents"));
}

TEST_F(RepairTest, ACopyProtectsItsRepositoriesBeforeItRecoversAndReportsAWritableOne) {
  restored_ = {.is_copy = true};
  restored_->inventory.sections[kRepositorySection].objects["repository nightly"] = "";
  healthy_.contents.repositories.emplace_back().name = "nightly";
  Break({"h1", "h2", "h3"}, kOld);
  Harness h = Begin();
  h.Run([&h] { return h.rollout().members.front().step == MemberStep::kRecovered; });
  EXPECT_TRUE(h.rollout().finishing.metadata_restored);
  h.Run();
  EXPECT_THAT(h.rollout().stack.problems,
              ::testing::Contains(
                  ::testing::Field(&StackProblem::text, HasSubstr("DELETE /_snapshot/nightly"))));
}

TEST_F(RepairTest, ACopyStaysClosedAndRunsNoJobUntilItsRepositoriesAreReadOnly) {
  restored_ = {.is_copy = true};
  restored_->inventory.sections[kRepositorySection].objects["repository nightly"] = "";
  restored_->inventory.documents[".opendistro-ism-config"] = 1;
  Break({"h1", "h2", "h3"}, kOld);
  Harness h = Begin();
  std::set<std::tuple<bool, bool, bool>> starts;
  h.Run([&] {
    for (const Outstanding& one : h.rollout().outstanding) {
      const auto* start = std::get_if<StartOperation>(&one.action);
      if (const auto* up = start == nullptr ? nullptr : std::get_if<UpService>(&start->order.verb))
        starts.emplace(h.rollout().finishing.metadata_restored, up->closed, up->without_jobs);
    }
    return false;
  });
  EXPECT_THAT(starts, ElementsAre(std::tuple(false, true, true), std::tuple(true, false, false)));
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_TRUE(std::ranges::none_of(h.rollout().members, &MemberState::closed));
}

TEST_F(RepairTest, AFailedNodeGetsTheVersionOfItsOwnDataIfThatCanJoin) {
  const RepairTarget newer{{2, 19, 1}};
  facts_["h3"]->version = Node(world_, "os-3").version = kNew;
  Break({"h1"}, kNew);
  EXPECT_THAT(Targets(), ElementsAre(newer, RepairTarget{kWritten})) << "it was only stopped";
  Service("h1").container->exit_code = 1;
  facts_["h1"]->exit_code = 1;
  EXPECT_THAT(Targets(), ElementsAre(RepairTarget{kWritten}, newer));
  world_.cluster.indices.front().created_version = kNew;
  EXPECT_THAT(Targets(), ElementsAre(newer));
}

TEST_F(RepairTest, DoesNotFallBackToAVersionThatAnApplicationForbids) {
  Break({"h1", "h2", "h3"}, kOld);
  for (const auto& [host, facts] : facts_) facts->version = "2.15.0";
  ServiceView& graylog = Project(world_, "h1").services.emplace_back();
  graylog.name = "logs";
  graylog.image = "graylog/graylog:6.0.5";
  const Version written{2, 15, 0}, newer{2, 19, 1};
  EXPECT_THAT(Targets(newer), ElementsAre(RepairTarget{written}));
  PlanRequest waived;
  waived.waivers = {{"P50", "tested", "ann"}};
  EXPECT_EQ(RepairTargets(Nodes(), HealthySpec(), world_, newer, waived).size(), 2U);
}

TEST_F(RepairTest, RebuildsANodeOnlyIfTheOthersHaveEveryShard) {
  Break({"h3"}, kNewMajor);
  facts_["h3"]->version = kNewMajor;
  EXPECT_THAT(Targets(), ElementsAre(RepairTarget{kWritten, true}));
  world_.cluster.shards.push_back(CopyOf("only-there", true));
  EXPECT_THAT(Targets(), IsEmpty());
}

TEST_F(RepairTest, BacksUpAndStartsOnlyTheNodeThatIsDown) {
  Break({"h3"}, "2.11.0");
  Harness h = Begin();
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.verbs(), ElementsAre("PullImage os-3", "StopService os-3", "CopyVolume os-3",
                                     "SetImage os-3", "UpService os-3"));
  EXPECT_THAT(Message(UndoRequest(h.rollout(), 0, h.Now()).status()),
              HasSubstr("cannot be rolled back"));
}

TEST_F(RepairTest, StartsTheContainerOfADataMoveWhateverItsFileNames) {
  Move({"h1", "h2", "h3"}, kNew);
  const std::vector<RepairTarget> targets = Targets(ParseVersion(kNew));
  ASSERT_THAT(targets, ElementsAre(RepairTarget{.version = kWritten, .moved = true}));
  Harness h = Begin(targets.front());
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_FALSE(h.rollout().plan->ChangesVersion());
  EXPECT_THAT(h.verbs(), ::testing::Each(::testing::ContainsRegex("^(Stop|Up)Service")));
  for (const PlannedMember& planned : h.rollout().plan->members) {
    EXPECT_EQ(planned.to_image, WithTag(kImage, kOld));
    EXPECT_EQ(h.members[planned.name].container->id, planned.container);
    EXPECT_EQ(h.members[planned.name].file_image, WithTag(kImage, kNew));
  }
}

TEST_F(RepairTest, AMovedNodeKeepsItsImageAndVersion) {
  facts_["h1"]->version = Node(world_, "os-1").version = kNew;
  Move({"h3"}, kOld);
  const RepairTarget own{.version = kWritten, .moved = true};
  EXPECT_THAT(Targets(), ElementsAre(own)) << "although another node is newer";
  EXPECT_EQ(PlanStartAfterMove(Nodes()[2], own).value().container, "") << "Compose starts it";
  Service("h3").image_id = "sha256:rebuilt";
  const PlannedMember planned = PlanStartAfterMove(Nodes()[2], own).value();
  EXPECT_EQ(planned.container, Service("h3").container->id);
  EXPECT_EQ(planned.to_image_id, "sha256:old");

  Plan plan;
  plan.request.to_version = kOld;
  EXPECT_EQ(WhyRepairDoesNotFit(plan, planned, world_), "");
  Service("h3").container->id = "by-the-owner";
  EXPECT_THAT(WhyRepairDoesNotFit(plan, planned, world_), HasSubstr("was replaced"));
}

TEST_F(RepairTest, EditsOnlyTheFileOfTheNodeThatWasNotMoved) {
  Move({"h1"}, kNew);
  Break({"h2", "h3"}, kNew);
  Harness h = Begin(Targets().front());
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_EQ(h.members["os-1"].file_image, WithTag(kImage, kNew));
  EXPECT_EQ(h.members["os-2"].file_image, WithTag(kImage, kOld));
}

TEST_F(RepairTest, SucceedsBesideANodeOfAnotherVersionAndSaysSo) {
  facts_["h1"]->version = Node(world_, "os-1").version = kNew;
  Break({"h3"}, kNew);
  Harness h = Begin({{2, 19, 1}});
  h.members["os-1"].running_version = kNew;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_THAT(h.rollout().outcome, ::testing::Each(::testing::Not(HasSubstr("all 3 nodes"))));
  ASSERT_EQ(h.rollout().stack.problems.size(), 1U);
  EXPECT_THAT(h.rollout().stack.problems[0].text, HasSubstr("the nodes run different versions"));
}

TEST_F(RepairTest, StopsNothingWithoutSpaceForTheBackup) {
  Break({"h3"}, kOld);
  Project(healthy_, "h3").services[0].backup = {.copied_bytes = 100 << 20, .free_bytes = 99 << 20};
  Harness h = Begin();
  h.Run();
  EXPECT_EQ(h.rollout().refused, Refused::kCheck);
  EXPECT_THAT(h.verbs(), IsEmpty());
}

TEST_F(RepairTest, StartsARunningNodeAgainIfItsDataWasNotMoved) {
  Break({"h3"}, kOld);
  Harness h = Begin({kWritten, true});
  std::optional<ContainerView>& container = h.members["os-3"].container;
  container->state = "running";
  Project(h.world, "h3").services[0].container->run = {.started = true};
  h.members["os-3"].boot = Harness::Member::Boot::kHangs;
  h.override = [](const Outstanding& o) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&o.action);
    if (start == nullptr || VerbName(start->order.verb) != "SetAsideVolume") return std::nullopt;
    OperationEnd end;
    end.state = OperationState::kFailed;
    end.nothing_moved = true;
    return OperationEnded{o.id, end};
  };
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused) << h.rollout().reason;
  EXPECT_EQ(h.Count("StopService os-3"), 1);
  EXPECT_EQ(container->state, "running");
}

TEST_F(RepairTest, NoAbortStartsTheImageThatWasTooOld) {
  Break({"h1", "h2", "h3"}, "2.11.0");
  for (int steps = 0;; ++steps) {
    Harness h = Begin();
    h.Run([left = steps]() mutable { return left-- == 0; });
    if (HasEnded(h.rollout().phase)) {
      EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
      break;
    }
    h.Ask(Request::kAbort);
    h.Run();  // which checks each start against the volume
    ASSERT_EQ(h.rollout().phase, Phase::kAborted) << steps;
    EXPECT_EQ(h.Count("RestoreFile os-1"), 0);
  }
}

TEST_F(RepairTest, ReadsTheDataAgainAfterAPause) {
  Break({"h3"}, "2.11.0");
  Harness h = Begin();
  h.members["os-3"].boot = Harness::Member::Boot::kCrashes;
  h.Run();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  facts_["h3"]->version = kNew;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kFailed);
  EXPECT_THAT(h.rollout().reason, HasSubstr("2.19.1 has written the data of os-3"));
  EXPECT_EQ(h.Count("UpService os-3"), 1);
}

TEST_F(RepairTest, StopsNoNodeThatItsOwnerHasStartedMeanwhile) {
  Break({"h3"}, "2.11.0");
  Harness h = Begin();
  h.members["os-3"].running = true;
  h.Run();
  EXPECT_THAT(h.rollout().reason, HasSubstr("runs again without the repair"));
  EXPECT_EQ(h.Count("StopService os-3"), 0);
}

TEST_F(RepairTest, SucceedsIfTheNodeComesBackAsPlanned) {
  Break({"h3"}, kOld);
  Harness h = Begin();
  h.members["os-3"].running = true;
  h.members["os-3"].container->state = "running";
  h.members["os-3"].container->restart_count = 7;
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  EXPECT_TRUE(h.rollout().summary.documents.has_value());
  EXPECT_EQ(h.Count("StopService os-3"), 0);
}

TEST_F(RepairTest, ReplacesTheContainerUnlessThatMayLoseSomething) {
  Break({"h1"}, kOld);
  ServiceView& service = Service("h1");
  PlanRequest request;
  const auto recreates = [&] { return MayRecreate(Nodes().front(), request); };
  service.comparison.reset();
  EXPECT_FALSE(recreates());
  service.comparison.emplace();
  service.differences = {{DifferenceKind::kMount, "/data", "/srv/damaged", "/srv/data", true}};
  EXPECT_TRUE(recreates());
  service.comparison->may_have_edits = true;
  EXPECT_FALSE(recreates());
  service.comparison.emplace();
  service.differences = {{DifferenceKind::kFile, "/config/opensearch.yml", "changed", "", true}};
  EXPECT_FALSE(recreates());
  request.waivers = {{"P31", "saved", "ann"}};
  EXPECT_TRUE(recreates());
  service.differences = {{DifferenceKind::kSetting, "network proxy", "connected", "", true}};
  EXPECT_FALSE(recreates());
}

TEST_F(RepairTest, StartsTheRestoredDirectoryAndNamesTheOther) {
  Break({"h3"}, kOld);
  facts_["h3"]->mounted_directory = "/srv/data.damaged";
  Harness h = Begin();
  EXPECT_THAT(h.rollout().plan->members.front().note,
              HasSubstr("use the data in /data instead of /srv/data.damaged"));
  bool was_told = false;
  h.override = [&was_told](const Outstanding& action) -> std::optional<EventBody> {
    const auto* start = std::get_if<StartOperation>(&action.action);
    const auto* stop = start == nullptr ? nullptr : std::get_if<StopService>(&start->order.verb);
    if (stop != nullptr) was_told = stop->kept.data_was_replaced;
    return std::nullopt;
  };
  h.Run();
  EXPECT_TRUE(was_told);
}

TEST_F(RepairTest, AMoveIsRefusedIfItLosesOtherFiles) {
  const auto verdict = [&] { return CheckBeforeMove(Nodes()[0], Plan(), world_).verdict; };
  Service("h1").differences = {{DifferenceKind::kMount, "/data", "volume a", "volume b", true}};
  EXPECT_EQ(verdict(), Verdict::kPass);
  Service("h1").differences.push_back({DifferenceKind::kFile, "/config/keys", "added", "", true});
  EXPECT_EQ(verdict(), Verdict::kBlock);
  Break({"h1"}, kOld);
  EXPECT_EQ(verdict(), Verdict::kBlock);
}

TEST_F(RepairTest, ANodeThatRejectsRequestsIsRestartedOnceItsFileHasChanged) {
  world_.cluster.rejections["os-2"] = "Data too large";
  EXPECT_EQ(Nodes()[1].health.Text(), "rejects requests: Data too large");
  EXPECT_FALSE(Nodes()[1].down);
  EXPECT_EQ(AdviceForRunningNode(Nodes()[1], HealthySpec(), world_).value().command,
            "drover restart " + HealthySpec().name);
  for (const char* host : {"h1", "h2"})
    Service(host).differences.emplace_back().kind = DifferenceKind::kVariable;
  EXPECT_FALSE(Nodes()[0].down);
  EXPECT_TRUE(Nodes()[1].down);
}

TEST_F(RepairTest, ALostQuorumNamesOnlyTheVolumeOfAVoter) {
  for (const auto& [name, node_id] : {std::pair("voter", "AbC"), std::pair("other", "XyZ")}) {
    UnusedVolume& volume = facts_["h1"]->unused_volumes.emplace_back();
    volume.name = name;
    volume.node_id = node_id;
  }
  const std::string text =
      AdviceForLostQuorum(
          Nodes()[0],
          {"{XyZ} does not have quorum in voting configuration VotingConfiguration{AbC}"})
          .value()
          .text;
  EXPECT_THAT(text, HasSubstr("the unused volume voter has the data of node AbC. Put"));
  EXPECT_FALSE(AdviceForLostQuorum(Nodes()[0], {"started"}));
}

TEST_F(RepairTest, StartsOnlyTheDependenciesThatWereStoppedWithTheNode) {
  Break({"h1"}, kOld);
  const Time stop = Service("h1").container->finished_at = world_.at;
  ProjectView project = Project(world_, "h1");
  for (const auto& [name, exited] :
       {std::pair("collector", stop + Millis(1)), std::pair("job", stop - Millis(9000))}) {
    ServiceView& service = project.services.emplace_back();
    service.name = name;
    service.container = ContainerView{};
    service.container->state = "exited";
    service.container->finished_at = exited;
    project.services.front().depends_on[name] = "service_started";
  }
  EXPECT_EQ(DescribeDependencies(project.services.front(), project),
            "start collector, which it depends on");
}

TEST_F(RepairTest, AnEarlierWaitForAnElectionDoesNotExplainAnExit) {
  facts_["h1"]->log = {"[t][WARN ][Helper] [os-1] an election requires a node with id [AbC]",
                       "ERROR: [1] bootstrap checks failed",
                       "[1]: max virtual memory areas vm.max_map_count [65530] is too low"};
  EXPECT_THAT(AdviceForExit(Nodes()[0], LastRun(Nodes()[0])).value().command, HasSubstr("sysctl"));
}

TEST_F(RepairTest, OnlyALastingWaitOfThePresentRunShowsThatThereIsNoManager) {
  const std::string wait =
      "[t][WARN ][o.o.c.c.ClusterFormationFailureHelper] [os-1] an election requires a node";
  const auto shows = [&](const std::string& next, int age) {
    for (const char* host : {"h1", "h2", "h3"})
      Service(host).container->started_at = world_.at - std::chrono::minutes(age);
    facts_["h1"]->log = {wait, next};
    World silent = world_;
    silent.cluster_error = "OpenSearch Security not initialized";
    EXPECT_EQ(MayAwaitElection(HealthySpec(), silent), age > 2);
    FindLostQuorumInLogs(HealthySpec(), &silent);
    return silent.cluster_fault == AccessFault::kNoManager;
  };
  EXPECT_TRUE(shows("[t][INFO ][o.o.n.Node] [os-1] started", 5));
  EXPECT_FALSE(shows(wait, 1));
  EXPECT_FALSE(shows("[t][INFO ][o.o.n.Node] [os-1] starting ...", 5));
  EXPECT_FALSE(shows("[t][INFO ][Applier] [os-1] cluster-manager node changed {previous []}", 5));
}

}  // namespace
}  // namespace drover::rollout::testing
