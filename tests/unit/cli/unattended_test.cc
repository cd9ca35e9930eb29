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
  }

  void ExpireBackups() {
    for (const auto kind : {v1::LEFTOVER_KIND_COLD_COPY, v1::LEFTOVER_KIND_SNAPSHOT}) {
      v1::Leftover& backup = *fleet_.expired_backups.add_expired()->mutable_backup();
      backup.set_kind(kind);
      backup.set_name("drover-a");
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
  v1::AttentionItem& item = *attention_.list.add_items();
  item.set_kind(v1::ATTENTION_KIND_CLUSTER_NODE_UNHEALTHY);
  item.add_clusters("logs");
  item.set_summary("os has crashed once");
  item.set_reason("logs is up\nJava heap space");
  item.set_command("drover rollout rollback 1");
  v1::Cluster& cluster = *clusters_.clusters.add_clusters();
  cluster.set_name("logs");
  cluster.mutable_verdict()->set_state("impaired");
  cluster.mutable_verdict()->set_text("is up");
  const Result result = Run({"upgrade", "logs", "--to", "patch"});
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

TEST_F(UnattendedTest, OnlyExpiredBackupsAreRemoved) {
  EXPECT_EQ(Patch("2").err, "");
  ExpireBackups();
  EXPECT_THAT(Patch("0").err, HasSubstr("at least 1"));
  EXPECT_EQ(fleet_.removal.name(), "");
  const Result result = Patch("1");
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_EQ(std::ranges::count(result.err, '\n'), 2) << result.err;
  EXPECT_EQ(fleet_.removal.name(), "drover-a");
  EXPECT_EQ(fleet_.removal.kind(), v1::LEFTOVER_KIND_COLD_COPY);
  EXPECT_THAT(snapshots_.deleted.names(), ElementsAre("drover-a"));

  fleet_.expired_backups.add_unseen()->set_what("host h3");
  EXPECT_EQ(Patch("1").exit, Exit::kError);
}

TEST_F(UnattendedTest, BackupsGoAfterAFailureTooButNotWithoutConfirmation) {
  ExpireBackups();
  rollouts_.create_plan = [](const auto&, auto&) {
    return grpc::Status(grpc::StatusCode::FAILED_PRECONDITION, "rate limited");
  };
  Run({"upgrade", "logs", "--to", "patch", "--keep-backups", "1"});
  Run({"upgrade", "logs", "--to", "pacth", "--keep-backups", "1", "--yes"});
  EXPECT_THAT(Run({"upgrade", "logs", "--max-backup-age", "0s"}).err, HasSubstr("such as 36h"));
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
  EXPECT_EQ(clusters_.applied.file(), "");
  EXPECT_TRUE(clusters_.removed.empty());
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
