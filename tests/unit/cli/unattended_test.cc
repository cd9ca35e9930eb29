// What timers and pipelines run: ranges, --keep-backups, outdated and cluster apply.
#include <gmock/gmock.h>

#include <fstream>

#include "drover/control/v1/attention.grpc.pb.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class UnattendedTest : public CliTest {
 protected:
  UnattendedTest() {
    rollouts_.create_plan = [this](const auto& request, auto& response) {
      planned_ = request;
      v1::Plan& plan = *response.mutable_plan();
      plan.set_cluster("logs");
      plan.set_kind(v1::ROLLOUT_KIND_UPGRADE);
      plan.set_from_version("2.19.4");
      plan.set_startable(true);
      plan.set_changed(false);
      plan.add_target_notes("3.8.0 is held back");
      return grpc::Status::OK;
    };
    rollouts_.list = [this](const auto&, auto& response) {
      response = history_;
      return grpc::Status::OK;
    };
  }

  // Newest first. It leaves a volume backup, a snapshot and retained data.
  void AddRollout(const std::string& id, v1::RolloutState state) {
    v1::Rollout& rollout = *history_.add_rollouts();
    rollout.set_id(id);
    rollout.set_kind(v1::ROLLOUT_KIND_UPGRADE);
    rollout.set_state(state);
    if (state != v1::ROLLOUT_STATE_PAUSED) rollout.mutable_ended_at()->set_seconds(1);
    for (const auto kind :
         {v1::LEFTOVER_KIND_COLD_COPY, v1::LEFTOVER_KIND_SNAPSHOT, v1::LEFTOVER_KIND_KEPT_VOLUME}) {
      v1::Leftover& leftover = *fleet_.leftovers.add_leftovers();
      leftover.set_kind(kind);
      leftover.set_name("drover-" + id);
      leftover.set_rollout(id);
    }
  }

  Result Patch(const std::string& keep) {
    return Run({"upgrade", "logs", "--to", "patch", "--yes", "--keep-backups", keep});
  }

  std::string File(const std::string& name, const std::string& text) {
    std::ofstream(Path(name)) << text;
    return Path(name);
  }

  v1::CreatePlanRequest planned_;
  v1::ListRolloutsResponse history_;
};

TEST_F(UnattendedTest, NothingToDoIsASuccess) {
  const Result result = Run({"upgrade", "logs", "--to", "latest"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_THAT(result.out, AllOf(HasSubstr("logs already runs 2.19.4; nothing was changed"),
                                HasSubstr("3.8.0 is held back")));
  EXPECT_EQ(planned_.to_version(), "latest");
}

TEST_F(UnattendedTest, TheMinimumHealthyTimeIsPassedOn) {
  EXPECT_EQ(Run({"restart", "logs", "--min-healthy-time", "0s"}).exit, Exit::kOk);
  EXPECT_TRUE(planned_.has_min_healthy_time());
  EXPECT_EQ(Run({"plan", "logs", "--to", "patch", "--min-healthy-time", "2m"}).exit, Exit::kOk);
  EXPECT_EQ(planned_.min_healthy_time().seconds(), 120);
  for (const char* wrong : {"--min-healthy-time=-1s", "--min-healthy-time=soon"})
    EXPECT_THAT(Run({"restart", "logs", wrong}).err, HasSubstr("expected a duration"));
}

TEST_F(UnattendedTest, NothingToDoStillReportsACrashingNode) {
  struct OneCrash final : v1::AttentionService::Service {
    grpc::Status GetAttention(grpc::ServerContext*, const v1::GetAttentionRequest*,
                              v1::GetAttentionResponse* list) override {
      v1::AttentionItem& item = *list->add_items();
      item.set_kind(v1::ATTENTION_KIND_CLUSTER_NODE_UNHEALTHY);
      item.add_clusters("logs");
      item.set_summary("os has crashed once");
      item.set_reason("logs is up\nJava heap space");
      item.set_command("drover rollout rollback 1");
      return grpc::Status::OK;
    }
  } attention;
  v1::Cluster& cluster = *clusters_.clusters.add_clusters();
  cluster.set_name("logs");
  cluster.mutable_verdict()->set_state("impaired");
  cluster.mutable_verdict()->set_text("is up");
  StopServer();
  StartServer(&attention);
  const Result result = Run({"upgrade", "logs", "--to", "patch"});
  StopServer();
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_THAT(result.err,
              AllOf(HasSubstr("logs is up\nneeds attention"),
                    HasSubstr("once\n    Java heap space\n    drover rollout rollback 1")));
}

TEST_F(UnattendedTest, AnImageIsEnough) {
  EXPECT_EQ(Run({"upgrade", "logs", "--image", "r/indexer:4.14.3"}).exit, Exit::kOk);
  EXPECT_EQ(planned_.image(), "r/indexer:4.14.3");
  EXPECT_THAT(Run({"upgrade", "logs"}).err, HasSubstr("--to is required"));
}

TEST_F(UnattendedTest, FailedAttemptsDoNotPushOutTheBackupOfASuccessfulUpgrade) {
  AddRollout("c", v1::ROLLOUT_STATE_ABORTED);
  AddRollout("b", v1::ROLLOUT_STATE_SUCCEEDED);
  AddRollout("a", v1::ROLLOUT_STATE_SUCCEEDED);
  EXPECT_EQ(Patch("2").err, "");
  EXPECT_EQ(fleet_.removal.name(), "");
  const Result result = Patch("1");
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_EQ(std::ranges::count(result.err, '\n'), 2) << result.err;
  EXPECT_EQ(fleet_.removal.name(), "drover-a");
  EXPECT_EQ(fleet_.removal.kind(), v1::LEFTOVER_KIND_COLD_COPY);
  EXPECT_THAT(snapshots_.deleted.names(), ElementsAre("drover-a"));

  fleet_.leftovers.add_unseen()->set_what("host h3");
  EXPECT_EQ(Patch("1").exit, Exit::kError);
}

TEST_F(UnattendedTest, ARolledBackUpgradeDoesNotPushOutTheBackupOfTheRunningVersion) {
  AddRollout("revert", v1::ROLLOUT_STATE_ABORTED);
  AddRollout("rollback", v1::ROLLOUT_STATE_ROLLED_BACK);
  for (v1::Rollout& rollout : *history_.mutable_rollouts()) {
    rollout.set_kind(v1::ROLLOUT_KIND_ROLLBACK);
    rollout.set_undoes("b");
  }
  history_.mutable_rollouts(0)->set_reverts("rollback");
  AddRollout("b", v1::ROLLOUT_STATE_SUCCEEDED);
  AddRollout("a", v1::ROLLOUT_STATE_SUCCEEDED);
  EXPECT_EQ(Patch("1").err, "");
  history_.mutable_rollouts(0)->set_state(v1::ROLLOUT_STATE_ROLLED_BACK);
  EXPECT_EQ(Patch("1").exit, Exit::kOk);
  EXPECT_THAT(snapshots_.deleted.names(), ElementsAre("drover-a"));
}

TEST_F(UnattendedTest, ANewClusterDoesNotPushOutTheLastBackupOfTheEarlierOne) {
  for (const std::string id : {"c", "b", "a"}) {
    AddRollout(id, v1::ROLLOUT_STATE_SUCCEEDED);
    history_.mutable_rollouts()->rbegin()->set_cluster_uuid(id == "c" ? "new" : "earlier");
  }
  EXPECT_THAT(Patch("1").err, AllOf(HasSubstr("drover-a"), ::testing::Not(HasSubstr("drover-b"))));
}

TEST_F(UnattendedTest, AnUpgradeWithoutABackupDoesNotPushOutTheLastOne) {
  AddRollout("c", v1::ROLLOUT_STATE_SUCCEEDED);
  fleet_.leftovers.clear_leftovers();
  AddRollout("b", v1::ROLLOUT_STATE_SUCCEEDED);
  EXPECT_EQ(Patch("1").err, "");
  AddRollout("a", v1::ROLLOUT_STATE_SUCCEEDED);
  EXPECT_EQ(Patch("1").exit, Exit::kOk);
  EXPECT_THAT(snapshots_.deleted.names(), ElementsAre("drover-a"));
}

TEST_F(UnattendedTest, NoBackupGoesWhileARolloutIsOpenOrWithZero) {
  AddRollout("c", v1::ROLLOUT_STATE_PAUSED);
  AddRollout("b", v1::ROLLOUT_STATE_SUCCEEDED);
  AddRollout("a", v1::ROLLOUT_STATE_SUCCEEDED);
  EXPECT_EQ(Patch("1").exit, Exit::kOk);
  EXPECT_THAT(Patch("0").err, HasSubstr("at least 1"));
  EXPECT_EQ(fleet_.removal.name(), "");
}

TEST_F(UnattendedTest, BackupsGoAfterAFailureTooButNotWithoutConfirmation) {
  AddRollout("b", v1::ROLLOUT_STATE_SUCCEEDED);
  AddRollout("a", v1::ROLLOUT_STATE_SUCCEEDED);
  rollouts_.create_plan = [](const auto&, auto&) {
    return grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, "rate limited");
  };
  Run({"upgrade", "logs", "--to", "patch", "--keep-backups", "1"});
  Run({"upgrade", "logs", "--to", "pacth", "--keep-backups", "1", "--yes"});
  EXPECT_THAT(Run({"upgrade", "logs", "--max-backup-age", "0s"}).err, HasSubstr("such as 36h"));
  EXPECT_THAT(Run({"upgrade", "logs", "--to", "patch", "--yes", "--max-backup-age", "7d"}).err,
              HasSubstr("upgrade drover-controller"));
  EXPECT_EQ(fleet_.removal.name(), "");
  EXPECT_EQ(Patch("1").exit, Exit::kError);
  EXPECT_EQ(fleet_.removal.name(), "drover-a");
}

TEST_F(UnattendedTest, OutdatedTellsNoneFromUnknown) {
  v1::ClusterVersions& logs = *clusters_.versions.add_clusters();
  logs.set_name("logs");
  logs.set_version("2.17.1");
  logs.mutable_minor()->set_version("2.19.6");
  logs.mutable_major()->set_held_back("Graylog");
  Result result = Run({"outdated"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_THAT(result.out, ContainsRegex("logs +2.17.1 +- +2.19.6 +held back\n"));
  EXPECT_THAT(result.out, HasSubstr("logs: a newer release is held back: Graylog"));
  logs.set_problem("rate limited");
  result = Run({"outdated"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_THAT(result.out, ContainsRegex("2.17.1 +\\? +\\? +\\?\nlogs: rate limited"));
}

TEST_F(UnattendedTest, OneBadFileOrADuplicateAppliesNone) {
  const std::string good = File("a.yaml", "a");
  const Result result =
      Run({"cluster", "apply", good, File("b.yaml", "bad"), File("c.yaml", "bad")});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_THAT(result.err, AllOf(HasSubstr("b.yaml"), HasSubstr("c.yaml")));
  EXPECT_THAT(Run({"cluster", "apply", good, File("d.yaml", "a")}).err, HasSubstr("both define"));
  EXPECT_EQ(clusters_.applied.file(), "");
}

TEST_F(UnattendedTest, PruneAsksAndADryRunChangesNothing) {
  for (const char* name : {"a", "gone"}) clusters_.clusters.add_clusters()->set_name(name);
  const std::string file = File("a.yaml", "a");
  EXPECT_EQ(Run({"cluster", "apply", file, "--prune", "--dry-run"}).out,
            "cluster a would be created\ncluster gone would be unregistered\n");
  EXPECT_EQ(Run({"cluster", "apply", file, "--prune"}).exit, Exit::kError);
  clusters_.validate_status = {grpc::StatusCode::UNIMPLEMENTED, ""};
  EXPECT_THAT(Run({"cluster", "apply", file, "--dry-run"}).err,
              HasSubstr("upgrade drover-controller"));
  EXPECT_EQ(clusters_.applied.file(), "");
  EXPECT_TRUE(clusters_.removed.empty());
  clusters_.validate_status = grpc::Status::OK;
  EXPECT_EQ(Run({"cluster", "apply", file, "--prune", "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(clusters_.applied.file(), "a");
  EXPECT_THAT(clusters_.removed, ElementsAre("gone"));
}

TEST_F(UnattendedTest, WithoutAClusterNothingIsCurrent) {
  const Result result = Run({"upgrade", "--all", "--to", "patch", "--unattended"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_THAT(result.err, HasSubstr("failed: no cluster is selected"));
}

}  // namespace
}  // namespace drover::cli
