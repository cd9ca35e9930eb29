// Several clusters in one command: what is asked, what is shown, how it ends.
#include "controller/cli/output.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

class SeveralTest : public CliTest {
 protected:
  SeveralTest() { clusters_.outlooks.resize(1); }

  v1::ClusterOutlook& Add(const std::string& name, v1::Outlook outlook,
                          const std::string& version = "2.17.1") {
    v1::CheckClustersResponse& message = clusters_.outlooks.emplace_back();
    v1::ClusterOutlook& cluster = *message.add_clusters();
    cluster.set_name(name);
    cluster.set_outlook(outlook);
    cluster.set_version(version);
    const auto chosen = static_cast<uint32_t>(clusters_.outlooks.size() - 1);
    for (v1::CheckClustersResponse& one : clusters_.outlooks) one.set_chosen(chosen);
    return cluster;
  }

  static void Block(v1::ClusterOutlook& cluster, const std::string& id,
                    const std::string& evidence) {
    v1::CheckResult& check = *cluster.add_checks();
    check.set_id(id);
    check.set_verdict(v1::VERDICT_BLOCK);
    check.set_evidence(evidence);
  }
};

TEST_F(SeveralTest, WhatNeedsAPersonComesFirst) {
  Add("there", v1::OUTLOOK_DONE, "2.19.1");
  Add("newer", v1::OUTLOOK_NEWER, "2.20.0").set_reason("it runs something newer");
  Add("calm", v1::OUTLOOK_READY);
  Add("away", v1::OUTLOOK_UNREACHABLE, "").set_reason("http://h1:9200: connection refused");
  v1::ClusterOutlook& blocked = Add("logs", v1::OUTLOOK_BLOCKED);
  Block(blocked, "P2", "3 shards are missing");
  Block(blocked, "P17", "no repository");
  const Result result = Run({"cluster", "check", "--selector", "env=prod", "--to", "2.19.1"});
  EXPECT_EQ(result.exit, Exit::kHostsUnreachable) << result.err;
  EXPECT_EQ(clusters_.several.selector(), "env=prod");
  EXPECT_FALSE(clusters_.several.all());
  EXPECT_EQ(clusters_.several.plan().to_version(), "2.19.1");
  EXPECT_TRUE(clusters_.several.plan().follow_path());
  EXPECT_EQ(result.out,
            "CLUSTER  VERSION  TO 2.19.1    WHY\n"
            "logs     2.17.1   blocked      P2, P17: 3 shards are missing\n"
            "away     -        unreachable  http://h1:9200: connection refused\n"
            "calm     2.17.1   ready\n"
            "newer    2.20.0   newer        it runs something newer\n"
            "there    2.19.1   at target\n"
            "\n"
            "5 clusters to 2.19.1: 1 blocked · 1 unreachable · 1 ready · 1 already newer · 1 at "
            "the target\n"
            "blocking checks: P17 in 1, P2 in 1\n");
  EXPECT_TRUE(Has(result.err, "drover cluster check CLUSTER --to 2.19.1")) << result.err;
}

TEST_F(SeveralTest, OnATerminalManyThatCanGoAreOnlyCounted) {
  for (int i = 0; i < 30; ++i) Add("calm-" + std::to_string(i), v1::OUTLOOK_READY);
  Block(Add("logs", v1::OUTLOOK_BLOCKED), "P2", "3 shards are missing");
  v1::Hop& hop = *Add("old", v1::OUTLOOK_READY, "1.3.20").add_hops();
  hop.add_needs()->set_kind(v1::HOP_NEED_KIND_NO_RETURN);
  const std::vector<std::string> command = {"cluster", "check",  "--all",
                                            "--to",    "2.19.1", "--no-color"};
  EXPECT_TRUE(Has(Run(command).out, "calm-29"));
  env_.out_is_terminal = true;
  EXPECT_EQ(Run(command).out,
            "CLUSTER  VERSION  TO 2.19.1  WHY\n"
            "logs     2.17.1   blocked    P2: 3 shards are missing\n"
            "old      1.3.20   ready      major upgrade: needs --accept-no-return\n"
            "and 30 that need no preparation; -v lists them\n"
            "\n"
            "32 clusters to 2.19.1: 1 blocked · 31 ready\n"
            "blocking checks: P2 in 1\n");
}

TEST_F(SeveralTest, APlanSaysHowLongAndWhichWay) {
  v1::ClusterOutlook& old = Add("old", v1::OUTLOOK_READY, "1.3.20");
  old.set_batches(3);
  old.mutable_expected()->set_seconds(600);
  for (const auto& [from, to] : {std::pair("1.3.20", "2.19.4"), std::pair("2.19.4", "3.8.0")}) {
    v1::Hop& hop = *old.add_hops();
    hop.set_from_version(from);
    hop.set_to_version(to);
  }
  v1::HopNeed& need = *old.mutable_hops(1)->add_needs();
  need.set_kind(v1::HOP_NEED_KIND_REINDEX);
  need.set_text("2 indexes must be reindexed");
  const Result result = Run({"plan", "--all", "--to", "3.8.0"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_TRUE(clusters_.several.all());
  EXPECT_TRUE(Has(result.out,
                  "in 2 hops  first hop: 3 batches, about 10 min  1.3.20 → 2.19.4 → "
                  "3.8.0; 2 indexes must be reindexed"))
      << result.out;
  EXPECT_EQ(rollouts_.calls, 0) << "a plan was saved";
}

TEST_F(SeveralTest, TheWorstCounts) {
  Add("calm", v1::OUTLOOK_READY);
  Add("kept", v1::OUTLOOK_STAYS);
  EXPECT_EQ(Run({"plan", "--all", "--to", "2.19.1"}).exit, Exit::kOk);
  Block(Add("logs", v1::OUTLOOK_BLOCKED), "P2", "red");
  EXPECT_EQ(Run({"plan", "--all", "--to", "2.19.1"}).exit, Exit::kRefused);
  EXPECT_EQ(Run({"plan", "--all", "--to", "2.19.1", "--output", "json"}).exit, Exit::kRefused);
}

TEST_F(SeveralTest, LongEvidenceIsShortened) {
  Block(Add("logs", v1::OUTLOOK_BLOCKED), "P2", std::string(300, 'x') + "\nend");
  const std::vector<std::string> command = {"plan", "--all", "--to", "2.19.1"};
  EXPECT_TRUE(Has(Run(command).out, "xxx…\n"));
  EXPECT_TRUE(Has(Run({"plan", "--all", "--to", "2.19.1", "-v"}).out, "xxx end\n"));
}

TEST_F(SeveralTest, JsonHasAllOfThemInThatOrder) {
  Add("calm", v1::OUTLOOK_READY);
  Add("logs", v1::OUTLOOK_BLOCKED);
  const Result result = Run({"cluster", "check", "--all", "--to", "2.19.1", "-o", "json"});
  v1::CheckClustersResponse read;
  ASSERT_TRUE(FromJson(result.out, "stdout", read).ok());
  EXPECT_EQ(read.chosen(), 2U);
  ASSERT_EQ(read.clusters_size(), 2);
  EXPECT_EQ(read.clusters(0).name(), "logs");
}

TEST_F(SeveralTest, ProgressIsForTerminalsAndGoes) {
  Add("calm", v1::OUTLOOK_READY);
  EXPECT_FALSE(Has(Run({"plan", "--all", "--to", "2.19.1"}).err, "checked "));
  env_.err_is_terminal = true;
  const Result result = Run({"plan", "--all", "--to", "2.19.1"});
  EXPECT_TRUE(Has(result.err, "checked 0 of 1 clusters"));
  EXPECT_TRUE(Has(result.err, "checked 1 of 1 clusters\x1b[K\n\x1b[J\x1b[1A\r\x1b[J\x1b[?25h"));
}

TEST_F(SeveralTest, CtrlCLeavesIt) {
  Add("calm", v1::OUTLOOK_READY);
  clusters_.then_hang = [this] { EXPECT_TRUE(interrupts_.Trigger()); };
  const Result result = Run({"plan", "--all", "--to", "2.19.1"});
  EXPECT_EQ(result.exit, Exit::kWatchEnded);
  EXPECT_EQ(result.out, "");
  EXPECT_TRUE(Has(result.err, "nothing was changed")) << result.err;
}

TEST_F(SeveralTest, WhatTheControllerSaysOfASelectorIsPassedOn) {
  clusters_.several_status = {grpc::StatusCode::NOT_FOUND, "no cluster fits env=prd"};
  const Result result = Run({"plan", "--selector", "env=prd", "--to", "2.19.1"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(Has(result.err, "error: no cluster fits env=prd")) << result.err;
}

class ListClustersTest : public CliTest {
 protected:
  ListClustersTest() {
    for (const std::string name : {"logs", "search"}) {
      clusters_.clusters.add_clusters()->set_name(name);
    }
  }
};

TEST_F(ListClustersTest, LabelsHaveAColumnWhereThereAreAny) {
  EXPECT_FALSE(Has(Run({"cluster", "ls"}).out, "LABELS"));
  auto& labels = *clusters_.clusters.mutable_clusters(1)->mutable_labels();
  labels["region"] = "eu";
  labels["env"] = "prod";
  const Result result = Run({"cluster", "ls"});
  EXPECT_TRUE(Has(result.out, "LABELS")) << result.out;
  EXPECT_TRUE(Has(result.out, "env=prod,region=eu")) << result.out;
  EXPECT_TRUE(Has(Run({"cluster", "ls", "-o", "json"}).out, "\"labels\""));
  EXPECT_TRUE(Has(Run({"cluster", "show", "search"}).out, "env=prod,region=eu"));
}

TEST_F(ListClustersTest, TheSelectorIsPassedOn) {
  EXPECT_EQ(Run({"cluster", "ls", "--selector", "env=prod"}).exit, Exit::kOk);
  EXPECT_EQ(clusters_.listed.selector(), "env=prod");
}

}  // namespace
}  // namespace drover::cli
