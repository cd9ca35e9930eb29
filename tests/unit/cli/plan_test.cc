// plan, apply, upgrade: what is called, in which order, and how each refusal ends.
#include "common/base/files.h"
#include "tests/unit/cli/fake_control.h"

namespace drover::cli {
namespace {

class PlanTest : public CliTest {
 protected:
  PlanTest() {
    plan_.set_id("7f3c9a1e");
    plan_.set_cluster("search-prod");
    plan_.set_kind(v1::ROLLOUT_KIND_UPGRADE);
    plan_.set_from_version("2.17.1");
    plan_.set_to_version("2.19.1");
    plan_.set_startable(true);
    rollouts_.create_plan = [this](const v1::CreatePlanRequest& request,
                                   v1::CreatePlanResponse& response) {
      created_ = request;
      *response.mutable_plan() = plan_;
      return grpc::Status::OK;
    };
    rollouts_.get_plan = [this](const v1::GetPlanRequest& request, v1::GetPlanResponse& response) {
      asked_ = request.id();
      *response.mutable_plan() = plan_;
      return grpc::Status::OK;
    };
    rollouts_.start = [this](const v1::StartRolloutRequest& request,
                             v1::StartRolloutResponse& response) {
      started_ = request.plan_id();
      response.mutable_rollout()->set_id(request.plan_id());
      return start_status_;
    };
    rollouts_.watch = [](grpc::ServerContext*, const v1::WatchRolloutRequest& request,
                         grpc::ServerWriter<v1::WatchRolloutResponse>* writer) {
      v1::WatchRolloutResponse message;
      message.mutable_rollout()->set_id(request.id());
      message.mutable_rollout()->set_kind(v1::ROLLOUT_KIND_UPGRADE);
      message.mutable_rollout()->set_state(v1::ROLLOUT_STATE_SUCCEEDED);
      writer->Write(message);
      return grpc::Status::OK;
    };
  }

  void Block() {
    v1::CheckResult& check = *plan_.add_checks();
    check.set_id("P6");
    check.set_title("No foreign allocation setting");
    check.set_verdict(v1::VERDICT_BLOCK);
    check.set_evidence("allocation.enable is none");
    check.set_remedy("clear it");
    plan_.set_startable(false);
  }

  v1::Plan plan_;
  v1::CreatePlanRequest created_;
  std::string asked_;
  std::string started_;
  grpc::Status start_status_;
};

TEST_F(PlanTest, UpgradeRunsToItsEnd) {
  const Result result = Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_EQ(created_.cluster(), "search-prod");
  EXPECT_EQ(created_.to_version(), "2.19.1");
  EXPECT_EQ(created_.strategy(), v1::STRATEGY_ROLLING);
  EXPECT_EQ(started_, "7f3c9a1e");
  EXPECT_TRUE(Has(result.out, "  Checks  "));
  EXPECT_TRUE(Has(result.err, "Upgraded to"));
  EXPECT_TRUE(interrupts_.work_requested());
}

TEST_F(PlanTest, FromFilesStartsNothingIfNothingDiffers) {
  const std::vector<std::string> command = {"upgrade", "search-prod", "--from-files",
                                            "--yes",   "-o",          "json"};
  plan_.set_changed(false);
  const Result result = Run(command);
  EXPECT_TRUE(created_.from_files());
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_TRUE(Has(result.out, "\"changed\": false")) << result.out;
  EXPECT_EQ(started_, "");
  EXPECT_FALSE(interrupts_.work_requested());
}

TEST_F(PlanTest, RestartOfSomeMembers) {
  const Result result = Run({"restart", "search-prod", "--members", "os-1,os-2", "--yes"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_EQ(created_.kind(), v1::ROLLOUT_KIND_RESTART);
  EXPECT_EQ(created_.to_version(), "");
  EXPECT_FALSE(created_.accept_downtime());
  ASSERT_EQ(created_.members_size(), 2);
  EXPECT_EQ(created_.members(0), "os-1");
  EXPECT_EQ(created_.members(1), "os-2");
  EXPECT_EQ(started_, "7f3c9a1e");
}

TEST_F(PlanTest, DowntimeIsAcceptedByName) {
  for (const std::string command : {"restart", "upgrade"}) {
    std::vector<std::string> arguments = {command, "search-prod", "--accept-downtime", "--yes"};
    if (command == "upgrade") arguments.insert(arguments.end(), {"--to", "2.19.1"});
    EXPECT_EQ(Run(arguments).exit, Exit::kOk);
    EXPECT_TRUE(created_.accept_downtime());
  }
}

// Two hops, which the controller carries out as a campaign of one cluster.
class HopsTest : public PlanTest {
 protected:
  HopsTest() {
    plan_.set_from_version("1.3.20");
    plan_.set_to_version("2.19.4");
    plan_.set_final_version("3.8.0");
    for (const auto& [from, to] : {std::pair("1.3.20", "2.19.4"), std::pair("2.19.4", "3.8.0")}) {
      v1::Hop* hop = plan_.add_hops();
      hop->set_from_version(from);
      hop->set_to_version(to);
    }
    campaigns_.campaign.set_id("5e21c0aa");
    campaigns_.campaign.set_cluster("search-prod");
    campaigns_.one_by_one = true;
    Say(v1::CAMPAIGN_STATE_WAVE, "hop1");
    Say(v1::CAMPAIGN_STATE_WAVE, "hop2");
    Say(v1::CAMPAIGN_STATE_DONE, "hop2");
  }

  // What the campaign looks like to the next watch of it.
  void Say(v1::CampaignState state, const std::string& rollout) {
    v1::Campaign& campaign = *campaigns_.messages.emplace_back().mutable_campaign();
    campaign = campaigns_.campaign;
    campaign.set_state(state);
    v1::CampaignCluster& cluster = *campaign.add_clusters();
    cluster.set_name("search-prod");
    cluster.set_rollout_id(rollout);
    cluster.set_standing(v1::CLUSTER_STANDING_ROLLING);
  }
};

TEST_F(HopsTest, TheControllerGoesThroughAllOfThem) {
  const Result result = Run({"upgrade", "search-prod", "--to", "3.8.0", "--via", "2.19.4", "--yes",
                             "--own-backup", "anna's restic", "--reason", "restored", "-v"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  ASSERT_EQ(campaigns_.started.size(), 1U);
  const v1::CreatePlanRequest& wanted = campaigns_.started[0].plan();
  EXPECT_EQ(wanted.cluster(), "search-prod");
  EXPECT_TRUE(wanted.follow_path());
  EXPECT_EQ(wanted.via_size(), 1);
  EXPECT_EQ(wanted.own_backup(), "anna's restic");
  EXPECT_EQ(started_, "") << "no rollout is started from here";
  EXPECT_TRUE(Has(result.err, "hop1") && Has(result.err, "hop2")) << result.err;
}

TEST_F(HopsTest, ARefusalAfterTheFirstHopDoesNotClaimThatNothingChanged) {
  campaigns_.messages.resize(1);
  Say(v1::CAMPAIGN_STATE_DONE, "hop1");
  v1::Campaign& ended = *campaigns_.messages.back().mutable_campaign();
  (*ended.mutable_counts())["blocked"] = 1;
  ended.mutable_clusters(0)->set_standing(v1::CLUSTER_STANDING_BLOCKED);
  ended.mutable_clusters(0)->set_hops(1);
  rollouts_.create_plan = [this, first = rollouts_.create_plan](const auto& request,
                                                                auto& response) {
    if (campaigns_.started.empty()) return first(request, response);
    response.mutable_plan()->set_from_version("2.19.4");
    v1::CheckResult& check = *response.mutable_plan()->add_checks();
    check.set_id("P9");
    check.set_verdict(v1::VERDICT_BLOCK);
    check.set_remedy("drover index reindex search-prod logs");
    return grpc::Status::OK;
  };
  const Result result = Run({"upgrade", "search-prod", "--to", "latest", "--yes"});
  EXPECT_EQ(campaigns_.started.at(0).plan().to_version(), "3.8.0") << "as it was confirmed";
  EXPECT_EQ(result.exit, Exit::kPartlyUpgraded);
  EXPECT_TRUE(result.err.ends_with(
      "search-prod runs 2.19.4\nfirst (P9): drover index reindex search-prod logs\n"
      "then run the remaining hops: drover upgrade search-prod --to latest\n"))
      << result.err;
}

TEST_F(HopsTest, AllAreAskedForAtOnce) {
  env_.in_is_terminal = env_.err_is_terminal = true;
  in_.str("n\n");
  const Result result = Run({"upgrade", "search-prod", "--to", "3.8.0"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(campaigns_.started.empty());
  EXPECT_TRUE(Has(result.err, "search-prod 1.3.20 → 3.8.0, in 2 hops, now? [y/N]")) << result.err;
  EXPECT_TRUE(Has(result.err, "to start it later: drover upgrade search-prod --to 3.8.0"))
      << result.err;
}

TEST_F(HopsTest, OneThatPausesLeavesTheWayOpen) {
  rollouts_.watch = [](grpc::ServerContext*, const v1::WatchRolloutRequest& request,
                       grpc::ServerWriter<v1::WatchRolloutResponse>* writer) {
    v1::WatchRolloutResponse message;
    message.mutable_rollout()->set_id(request.id());
    message.mutable_rollout()->set_state(v1::ROLLOUT_STATE_PAUSED);
    writer->Write(message);
    return grpc::Status::OK;
  };
  const Result result = Run({"upgrade", "search-prod", "--to", "3.8.0", "--yes"});
  EXPECT_EQ(result.exit, Exit::kPaused);
  EXPECT_TRUE(Has(result.err, "drover rollout watch 5e21c0aa")) << result.err;
  EXPECT_FALSE(Has(result.err, "hop2")) << result.err;
}

TEST_F(HopsTest, DetachLeavesAllOfThemToTheController) {
  const Result result = Run({"upgrade", "search-prod", "--to", "3.8.0", "--yes", "--detach"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_TRUE(Has(result.out, "campaign 5e21c0aa started")) << result.out;
  EXPECT_TRUE(Has(result.err, "drover rollout watch 5e21c0aa")) << result.err;
}

TEST_F(HopsTest, OneHopIsAskedForAsSuch) {
  Block();
  const Result result = Run({"upgrade", "search-prod", "--to", "3.8.0", "--one-hop", "--yes"});
  EXPECT_EQ(result.exit, Exit::kRefused);
  EXPECT_FALSE(created_.follow_path());
}

TEST_F(PlanTest, WithoutATerminalAndYesNothingIsStarted) {
  const std::vector<std::vector<std::string>> commands = {
      {"upgrade", "search-prod", "--to", "2.19.1"},
      {"apply", "7f3c9a1e"},
      {"restart", "search-prod"}};
  for (const std::vector<std::string>& arguments : commands) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_TRUE(Has(result.err, "add --yes")) << result.err;
  }
  Block();
  for (const std::vector<std::string>& arguments : commands) {
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kRefused);
    EXPECT_FALSE(Has(result.err, "add --yes")) << result.err;
  }
  EXPECT_EQ(started_, "");
}

TEST_F(PlanTest, TheAnswerDecides) {
  env_.in_is_terminal = env_.err_is_terminal = true;
  for (const std::string answer : {"n\n", "\n", "", "yep\n"}) {
    in_.clear();
    in_.str(answer);
    const Result result = Run({"upgrade", "search-prod", "--to", "2.19.1"});
    EXPECT_EQ(result.exit, Exit::kError);
    EXPECT_TRUE(Has(result.err, "now? [y/N]")) << result.err;
    EXPECT_TRUE(Has(result.err, "nothing was changed")) << result.err;
    EXPECT_FALSE(Has(result.out, "[y/N]"));
  }
  EXPECT_EQ(started_, "");
  in_.clear();
  in_.str("y\n");
  EXPECT_EQ(Run({"upgrade", "search-prod", "--to", "2.19.1"}).exit, Exit::kOk);
  EXPECT_EQ(started_, "7f3c9a1e");
}

TEST_F(PlanTest, ABlockingCheckIsExitTwoAndStartsNothing) {
  Block();
  for (const std::string command : {"plan", "upgrade"}) {
    std::vector<std::string> arguments = {command, "search-prod", "--to", "2.19.1"};
    if (command == "upgrade") arguments.emplace_back("--yes");
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kRefused);
    EXPECT_TRUE(Has(result.out, "allocation.enable is none"));
    EXPECT_TRUE(Has(result.out, "remedy: clear it"));
  }
  EXPECT_EQ(started_, "");
}

TEST_F(PlanTest, AClosedWindowRefusesAnUpgradeAndKeepsItsPlan) {
  v1::CheckResult& closed = *plan_.add_checks();
  closed.set_id("P40");
  closed.set_verdict(v1::VERDICT_WARN);
  closed.set_evidence("the next one opens Sat 22:00");
  closed.set_remedy("begin it then, or now with --outside-window");
  const Result refused = Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes"});
  EXPECT_EQ(refused.exit, Exit::kRefused);
  for (const std::string text :
       {"refused: the next one opens Sat 22:00", "--outside-window", "drover apply 7f3c9a1e"}) {
    EXPECT_TRUE(Has(refused.err, text)) << refused.err;
  }
  EXPECT_EQ(started_, "");
  EXPECT_EQ(Run({"apply", "7f3c9a1e", "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(started_, "7f3c9a1e");
}

TEST_F(PlanTest, AWindowIsPassedLikeACheck) {
  for (const std::string command : {"upgrade", "restart"}) {
    std::vector<std::string> arguments = {command, "search-prod", "--yes", "--outside-window"};
    if (command == "upgrade") arguments.insert(arguments.end(), {"--to", "2.19.1"});
    EXPECT_EQ(Run(arguments).exit, Exit::kError) << "without a reason";
    arguments.insert(arguments.end(), {"--reason", "the disk fails"});
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kOk) << result.err;
    ASSERT_EQ(created_.waive_size(), 1);
    EXPECT_EQ(created_.waive(0), "P40");
    EXPECT_EQ(created_.waive_reason(), "the disk fails");
  }
}

TEST_F(PlanTest, WaiversGoWithTheirReason) {
  const Result result = Run({"plan", "search-prod", "--to", "2.19.1", "--waive", "P16", "--waive",
                             "P20", "--reason", "logs can wait"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  ASSERT_EQ(created_.waive_size(), 2);
  EXPECT_EQ(created_.waive(1), "P20");
  EXPECT_EQ(created_.waive_reason(), "logs can wait");
}

TEST_F(PlanTest, AWaiverWithoutAReasonIsNotSent) {
  const Result result =
      Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes", "--waive", "P16"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(Has(result.err, "--reason")) << result.err;
  EXPECT_EQ(rollouts_.calls, 0);
}

TEST_F(PlanTest, AnOwnBackupGoesWithItsReason) {
  for (const std::string command : {"plan", "upgrade", "restart"}) {
    std::vector<std::string> arguments = {command,        "search-prod",
                                          "--own-backup", "restic 2026-12-17 on nas1",
                                          "--reason",     "restored"};
    if (command != "restart") arguments.insert(arguments.end(), {"--to", "2.19.1"});
    if (command != "plan") arguments.emplace_back("--yes");
    const Result result = Run(arguments);
    EXPECT_EQ(result.exit, Exit::kOk) << result.err;
    EXPECT_EQ(created_.own_backup(), "restic 2026-12-17 on nas1");
    EXPECT_EQ(created_.own_backup_reason(), "restored");
    EXPECT_EQ(created_.waive_reason(), "");
  }
}

TEST_F(PlanTest, OneReasonServesAWaiverAndAnOwnBackup) {
  const Result result = Run({"plan", "search-prod", "--to", "2.19.1", "--waive", "P16",
                             "--own-backup", "restic", "--reason", "restored last week"});
  EXPECT_EQ(result.exit, Exit::kOk) << result.err;
  EXPECT_EQ(created_.waive_reason(), "restored last week");
  EXPECT_EQ(created_.own_backup_reason(), "restored last week");
}

TEST_F(PlanTest, AWaivedCheckIsShownWithWhoAndWhy) {
  v1::CheckResult& check = *plan_.add_checks();
  check.set_id("P16");
  check.set_title("index replicas");
  check.set_verdict(v1::VERDICT_WAIVED);
  check.set_evidence("index logs has no replica");
  check.set_waived_by("alice");
  check.set_waived_reason("logs can wait");
  const Result result = Run({"plan", "search-prod", "--to", "2.19.1"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_TRUE(Has(result.out, "waived by alice: logs can wait")) << result.out;
}

TEST_F(PlanTest, ARolloutThatACheckRefusedLaterIsExitTwo) {
  rollouts_.watch = [](grpc::ServerContext*, const v1::WatchRolloutRequest& request,
                       grpc::ServerWriter<v1::WatchRolloutResponse>* writer) {
    v1::WatchRolloutResponse message;
    message.mutable_rollout()->set_id(request.id());
    message.mutable_rollout()->set_state(v1::ROLLOUT_STATE_FAILED);
    message.mutable_rollout()->set_refusal(v1::ERROR_REASON_REFUSED_BY_CHECK);
    writer->Write(message);
    return grpc::Status::OK;
  };
  EXPECT_EQ(Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes"}).exit, Exit::kRefused);
}

TEST_F(PlanTest, AStalePlanIsExitThreeWithItsChanges) {
  v1::ErrorDetail detail;
  detail.set_reason(v1::ERROR_REASON_PLAN_STALE);
  detail.add_changes("h2: compose.yaml was edited");
  start_status_ = WithDetail(grpc::StatusCode::FAILED_PRECONDITION, "the plan is stale", detail);
  const Result result = Run({"apply", "7f3c9a1e", "--yes"});
  EXPECT_EQ(result.exit, Exit::kStale);
  EXPECT_TRUE(Has(result.err, "error: the plan is stale")) << result.err;
  EXPECT_TRUE(Has(result.err, "- h2: compose.yaml was edited")) << result.err;
}

TEST_F(PlanTest, EachReasonHasItsExitCode) {
  const std::vector<std::pair<v1::ErrorReason, Exit>> wanted = {
      {v1::ERROR_REASON_REFUSED_BY_CHECK, Exit::kRefused},
      {v1::ERROR_REASON_REFUSED_BY_POLICY, Exit::kRefused},
      {v1::ERROR_REASON_CLUSTER_BUSY, Exit::kRefused},
      {v1::ERROR_REASON_HOSTS_UNREACHABLE, Exit::kHostsUnreachable},
      {v1::ERROR_REASON_UNSPECIFIED, Exit::kError}};
  for (const auto& [reason, exit] : wanted) {
    v1::ErrorDetail detail;
    detail.set_reason(reason);
    detail.add_hosts("h2");
    start_status_ = WithDetail(grpc::StatusCode::FAILED_PRECONDITION, "no", detail);
    const Result result = Run({"apply", "7f3c9a1e", "--yes"});
    EXPECT_EQ(result.exit, exit) << v1::ErrorReason_Name(reason);
    EXPECT_TRUE(Has(result.err, "hosts not reachable: h2"));
  }
}

TEST_F(PlanTest, AStartWithoutAnAnswerMayHaveBegun) {
  start_status_ = grpc::Status(grpc::StatusCode::UNAVAILABLE, "restarting");
  const Result result = Run({"apply", "7f3c9a1e", "--yes"});
  EXPECT_EQ(result.exit, Exit::kError);
  EXPECT_TRUE(Has(result.err, "drover rollout show 7f3c9a1e")) << result.err;
}

TEST_F(PlanTest, PlanFilesCanBeApplied) {
  const std::string file = Path("plan.json");
  const Result made = Run({"plan", "search-prod", "--to", "2.19.1", "-o", file});
  EXPECT_EQ(made.exit, Exit::kOk) << made.err;
  EXPECT_TRUE(Has(made.err, "drover apply " + file));
  EXPECT_EQ(started_, "");
  EXPECT_EQ(Run({"apply", file, "--yes"}).exit, Exit::kOk);
  EXPECT_EQ(asked_, "7f3c9a1e");
  EXPECT_EQ(started_, "7f3c9a1e");
}

TEST_F(PlanTest, DetachStartsAndReturns) {
  const Result result = Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes", "--detach"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_TRUE(Has(result.out, "rollout 7f3c9a1e started"));
  EXPECT_TRUE(Has(result.err, "drover rollout watch 7f3c9a1e"));
}

TEST_F(PlanTest, MinusOOfPlanIsAFileAndNoFormat) {
  EXPECT_TRUE(Has(Run({"plan", "x", "--to", "2", "-o", "json"}).err, "--output json"));
  EXPECT_EQ(rollouts_.calls, 0);
  const Result json = Run({"plan", "x", "--to", "2", "--output", "json"});
  EXPECT_EQ(json.exit, Exit::kOk);
  EXPECT_TRUE(Has(json.out, "\"id\": \"7f3c9a1e\""));
}

TEST_F(PlanTest, JsonOfAnUpgradeIsTheRolloutAlone) {
  const Result result = Run({"upgrade", "search-prod", "--to", "2.19.1", "--yes", "-o", "json"});
  EXPECT_EQ(result.exit, Exit::kOk);
  EXPECT_TRUE(Has(result.out, "ROLLOUT_STATE_SUCCEEDED"));
  EXPECT_EQ(result.out.front(), '{');
  EXPECT_TRUE(Has(result.err, "  Checks  "));
}

}  // namespace
}  // namespace drover::cli
