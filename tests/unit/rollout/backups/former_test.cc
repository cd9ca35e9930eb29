// Nothing is stopped before it is proved that the same thing comes back, and the container from
// before is the way back until another one has started.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/rollout/control.h"
#include "tests/unit/rollout/harness.h"
#include "tests/unit/rollout/matchers.h"

namespace drover::rollout {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using testing::Fails;
using testing::Harness;
using ::testing::HasSubstr;
using testing::HealthySpec;
using testing::HealthyWorld;
using ::testing::IsEmpty;
using testing::kImage;
using testing::kNew;
using testing::kOld;
using ::testing::Not;
using testing::Orders;
using testing::UpgradeRequest;
using testing::VerbOf;

constexpr char kData[] = "/usr/share/opensearch/data";

World WorldWithIds() {
  World world = HealthyWorld();
  for (auto& [key, project] : world.projects) {
    ServiceView& service = project.services.front();
    service.container->image_id = "sha256:old";
    service.stop_grace_period = Millis(600'000);
  }
  for (NodeView& node : world.cluster.nodes) node.data_paths = {kData};
  return world;
}

Plan PlanOf(PlanRequest request) {
  StatusOr<Plan> plan =
      MakePlan(PlanId("7f3c9a1e"), request, HealthySpec(), WorldWithIds(), History{});
  EXPECT_TRUE(plan.ok()) << plan.status().ToString();
  return *plan;
}

PlanRequest RestartRequest() {
  PlanRequest request;
  request.cluster = "search-prod";
  request.kind = Kind::kRestart;
  return request;
}

class FormerTest : public ::testing::Test {
 protected:
  explicit FormerTest(const PlanRequest& request = UpgradeRequest())
      : h(PlanOf(request), WorldWithIds()) {}

  void Start() {
    h.Ask(Request::kStart);
    h.Run();
  }
  Harness::Member& os2() { return h.members["os-2"]; }

  Harness h;
};

TEST_F(FormerTest, AnUpgradeNamesWhatHasToComeBack) {
  std::optional<StopService> stop;
  std::optional<UpService> up;
  Millis room{};
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (Orders<PullImage>(action)) {
      OperationEnd end;
      end.image_id = "sha256:new";
      return OperationEnded{action.id, end};
    }
    if (action.member != 0) return std::nullopt;
    if (const auto* order = VerbOf<StopService>(action)) {
      stop = *order;
      room = std::get<StartOperation>(action.action).order.deadline - h.now();
    }
    if (const auto* order = VerbOf<UpService>(action)) up = *order;
    return std::nullopt;
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  const Kept kept{{kData}, std::string(kImage) + ":" + kNew, "sha256:new"};
  ASSERT_TRUE(stop && up);
  EXPECT_EQ(stop->kept, kept);
  EXPECT_EQ(up->kept, kept);
  EXPECT_TRUE(up->or_former);
  EXPECT_GE(room, Millis(600'000)) << "its file gives it longer than the rules do";
}

TEST_F(FormerTest, AStopThatIsRefusedLeavesAMemberThatRuns) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<StopService>(action)) return std::nullopt;
    return Fails(action, OperationErrorCode::kInvalidProject, "its data would be in a new volume");
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason, HasSubstr("its data would be in a new volume"));
  EXPECT_FALSE(h.state("os-2").node.stopped());
  EXPECT_EQ(h.Count("UpService os-2"), 0);
  EXPECT_THAT(h.rollout().outcome, Not(Contains(HasSubstr("started again"))));
  EXPECT_THAT(h.settings, IsEmpty());
  h.override = nullptr;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// Its file cannot be edited, and Compose makes nothing: only what is there can start.
TEST_F(FormerTest, AHostWhereComposeFailsGetsItsContainerBack) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    const bool compose = Orders<SetImage>(action) || (up != nullptr && up->former.empty());
    if (!compose || action.member != 0) return std::nullopt;
    return Fails(action, OperationErrorCode::kComposeFailed, "no such plugin: compose");
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_TRUE(os2().running);
  EXPECT_EQ(os2().container->id, "old-os-2");
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("the new image never ran")));
  EXPECT_THAT(h.rollout().outcome,
              Contains(AllOf(HasSubstr("os-2"), HasSubstr("file could not be restored"))));
}

TEST_F(FormerTest, ItStartsBeforeItsFileIsPutBack) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    if (up == nullptr || !up->former.empty()) return std::nullopt;
    return Fails(action, OperationErrorCode::kComposeFailed, "port is taken");
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  const std::vector<std::string> last(h.verbs().end() - 2, h.verbs().end());
  EXPECT_THAT(last, ElementsAre("UpService os-2", "RestoreFile os-2"));
  EXPECT_TRUE(os2().file_image.ends_with(kOld));
}

// Somebody has edited the file since: the image alone goes back.
TEST_F(FormerTest, AFileThatWasChangedGetsItsImageBack) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    if (Orders<RestoreFile>(action)) {
      return Fails(action, OperationErrorCode::kFileChanged, "changed by somebody else");
    }
    if (up == nullptr || !up->former.empty()) return std::nullopt;
    return Fails(action, OperationErrorCode::kComposeFailed, "port is taken");
  };
  Start();
  EXPECT_TRUE(os2().running);
  EXPECT_TRUE(os2().file_image.ends_with(kOld));
  EXPECT_THAT(h.rollout().outcome, Not(Contains(HasSubstr("could not be restored"))));
}

// The agent itself has started it again: the rollout sees it in the cluster and says so.
TEST_F(FormerTest, AnUpThatFailedAndGaveTheContainerBackSaysSo) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    if (up == nullptr || !up->or_former) return std::nullopt;
    os2().running = true;
    os2().container->state = "running";
    OperationEnded failed = Fails(action, OperationErrorCode::kComposeFailed, "port is taken");
    failed.end.former = true;
    failed.end.container_id = "old-os-2";
    return failed;
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_THAT(h.rollout().reason,
              AllOf(HasSubstr("port is taken"), HasSubstr("in its previous container")));
  EXPECT_FALSE(h.state("os-2").NewImageRan());
  EXPECT_FALSE(h.state("os-2").node.stopped());
  EXPECT_TRUE(os2().file_image.ends_with(kOld));
  EXPECT_THAT(h.rollout().outcome, Contains(HasSubstr("the new image never ran")));
  h.override = nullptr;
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
}

// Seed 9040: it has run, and its next container was made and never started.
TEST_F(FormerTest, AnImageThatHasRunIsNotForgotten) {
  os2().boot = Harness::Member::Boot::kCrashes;
  Start();
  ASSERT_EQ(h.rollout().phase, Phase::kPaused);
  os2().boot = Harness::Member::Boot::kJoins;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (!Orders<UpService>(action)) return std::nullopt;
    EXPECT_FALSE(VerbOf<UpService>(action)->or_former);
    os2().container->id = "never-started";
    os2().container->started_at = Time{};
    os2().container->state = "created";
    return Fails(action, OperationErrorCode::kComposeFailed, "port is taken");
  };
  h.Ask(Request::kResume);
  h.Run();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_TRUE(h.state("os-2").NewImageRan());
  EXPECT_TRUE(os2().file_image.ends_with(kNew)) << "the old image never starts there again";
}

// Of an older controller's database: the container that is there is of the old image.
TEST_F(FormerTest, WhereNoStopHasSaidWhichItIsTheOneThatIsThere) {
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (Orders<StopService>(action)) {
      os2().running = false;
      os2().container->state = "exited";
      return OperationEnded{action.id, OperationEnd{}};
    }
    if (!Orders<SetImage>(action)) return std::nullopt;
    return Fails(action, OperationErrorCode::kDiskFull, "no space left");
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kPaused);
  EXPECT_TRUE(os2().running);
  EXPECT_EQ(os2().container->id, "old-os-2");
}

TEST_F(FormerTest, AFullStopNeverMixesVersions) {
  PlanRequest request = UpgradeRequest();
  request.strategy = Strategy::kFull;
  Harness full(PlanOf(request), WorldWithIds());
  full.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    const auto* up = VerbOf<UpService>(action);
    EXPECT_FALSE(up != nullptr && up->or_former);
    return std::nullopt;
  };
  full.Ask(Request::kStart);
  full.Run();
  EXPECT_EQ(full.rollout().phase, Phase::kSucceeded) << full.rollout().reason;
}

class FormerOfRestartTest : public FormerTest {
 protected:
  FormerOfRestartTest() : FormerTest(RestartRequest()) {}
};

TEST_F(FormerOfRestartTest, ItKeepsTheImageThatRuns) {
  std::optional<StopService> stop;
  h.override = [&](const Outstanding& action) -> std::optional<EventBody> {
    if (const auto* order = VerbOf<StopService>(action)) stop = *order;
    return std::nullopt;
  };
  Start();
  EXPECT_EQ(h.rollout().phase, Phase::kSucceeded) << h.rollout().reason;
  ASSERT_TRUE(stop);
  EXPECT_EQ(stop->kept, (Kept{{kData}, "", "sha256:old"}));
}

}  // namespace
}  // namespace drover::rollout
