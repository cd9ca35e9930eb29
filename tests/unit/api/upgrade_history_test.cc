// One table of histories, checked against every call that depends on UpgradeHistory.
#include "controller/rollout/rollback/upgrade_history.h"

#include <gmock/gmock.h>

#include <sstream>

#include "controller/api/campaigns/campaign_overlap.h"
#include "controller/driver/releases/rejections.h"
#include "controller/rollout/rollback/backup_retention.h"
#include "drover/control/v1/fleet.grpc.pb.h"
#include "drover/control/v1/rollout.grpc.pb.h"
#include "drover/control/v1/snapshot.grpc.pb.h"
#include "tests/unit/api/served.h"

namespace drover::api {
namespace {

namespace pb = drover::control::v1;
using rollout::Phase;
using rollout::Rollout;

// The rollouts get the IDs a, b, c… from the oldest. The expectations are strings of those.
struct HistoryCase {
  std::string name;
  std::vector<std::string> rollouts;  // "FROM TO" as minor versions, and then any traits
  std::string last_upgrade, can_roll_back;
  std::string expired;  // with --keep-backups 1
  std::string snapshots_in_use;
};

void PrintTo(const HistoryCase& row, std::ostream* out) { *out << row.name; }

std::vector<HistoryCase> HistoryCases() {
  return {{"OnlyARestart", {"1 1"}, "", "", "", ""},
          {"TwoUpgrades", {"1 2", "2 2", "2 3", "3 3"}, "c", "c", "ab", "c"},
          {"BackupsOnRequest", {"1 2", "2 2 backup", "2 2 backup"}, "a", "a", "", "a"},
          {"Rollback", {"1 2", "2 3", "3 2 undoes=b"}, "b", "a", "", "a"},
          {"FailedRollback", {"1 2", "2 3", "3 2 undoes=b aborted"}, "b", "b", "a", "b"},
          {"Revert", {"1 2", "2 3", "3 2 undoes=b", "2 3 undoes=b reverts=c"}, "b", "b", "a", "b"},
          {"FailedRevert",
           {"1 2", "2 3", "3 2 undoes=b", "2 3 undoes=b reverts=c aborted"},
           "b",
           "b",
           "a",
           "b"},
          {"RevertOfTheSecondRollback",
           {"1 2", "2 3", "3 2 undoes=b", "2 1 undoes=a", "1 2 undoes=a reverts=d"},
           "b",
           "a",
           "",
           "a"},
          {"Open", {"1 2", "2 3", "3 4 paused nodes=1"}, "c", "c", "", "bc"},
          {"ReturnOfTheFirstNode", {"1 2", "2 3 aborted nodes=0 returned"}, "a", "a", "", "a"},
          {"ReturnOfTheSecondNode", {"1 2", "2 3 aborted nodes=1 returned"}, "b", "b", "", "ab"},
          {"FailedRepair", {"1 2 aborted nodes=2", "1 2 repair aborted"}, "a", "a", "", "a"},
          {"PausedRepair", {"1 2 aborted nodes=2", "1 2 repair paused"}, "a", "a", "", "a"},
          {"Repair", {"1 2", "2 3 aborted nodes=2", "2 3 repair"}, "b", "b", "", "ab"},
          {"RepairOnTheSameVersion", {"1 2", "2 2 repair"}, "a", "a", "", "a"},
          {"Adoption", {"1 2", "2 3 aborted nodes=1", "2 3 adopts=b"}, "c", "c", "a", "b"},
          {"RollbackOfAnAdoption",
           {"1 2", "2 3 aborted nodes=1", "2 3 adopts=b", "3 2 undoes=c"},
           "c",
           "a",
           "",
           "a"},
          {"FinishedWithAMixedSnapshot", {"1 2 aborted nodes=1", "1 2 mixed"}, "a", "a", "", "ab"},
          {"ExternalBackup", {"1 2", "2 3 external"}, "b", "a", "", "a"},
          {"NewUuid", {"1 2", "2 3", "3 4 uuid=new"}, "c", "c", "a", "c"}};
}

Rollout ParseRollout(const std::string& id, const std::string& description) {
  std::istringstream words(description);
  std::string from, to;
  words >> from >> to;
  std::map<std::string, std::string> traits = {{"nodes", "3"}, {"uuid", "first"}};
  for (std::string word; words >> word;)
    traits[word.substr(0, word.find('='))] = word.substr(word.find('=') + 1);
  Rollout one = TestRollout(id);
  auto plan = std::make_shared<rollout::Plan>(*one.plan);
  one.plan = plan;
  one.phase = Phase::kSucceeded;
  one.snapshot_done = true;
  plan->id = PlanId(id);
  plan->from_version = "2." + from + ".0";
  plan->request.to_version = "2." + to + ".0";
  plan->request.repair = traits.contains("repair");
  plan->request.backup_only = traits.contains("backup");
  if (traits.contains("restore")) plan->request.restored.emplace();
  plan->mixed_versions = traits.contains("mixed");
  plan->fingerprint["cluster uuid"] = traits["uuid"];
  plan->snapshot = traits.contains("external") || plan->request.repair ? "" : "drover-" + id;
  if (from == to) plan->request.kind = rollout::Kind::kRestart;
  if (plan->request.repair) plan->others.emplace_back();
  if (traits.contains("adopts")) {
    plan->adopted.emplace().rollout = traits["adopts"];
    plan->snapshot = "drover-" + traits["adopts"];
  }
  if (traits.contains("undoes")) {
    plan->request.kind = rollout::Kind::kRollback;
    rollout::Undo& undo = plan->undo.emplace();
    undo.rollout = traits["undoes"];
    undo.reverts = traits["reverts"];
    plan->snapshot = "drover-" + undo.rollout;
    one.phase = Phase::kRolledBack;
  }
  for (rollout::PlannedMember& node : plan->members) {
    node.from_image = "os:" + plan->from_version;
    node.to_image = "os:" + plan->request.to_version;
  }
  if (traits.contains("refused")) {
    one.phase = Phase::kFailed;
    one.refused = rollout::Refused::kCheck;
    traits["nodes"] = "0";
  }
  if (traits.contains("aborted")) one.phase = Phase::kAborted;
  if (traits.contains("paused")) one.phase = Phase::kPaused;
  const size_t upgraded = std::stoul(traits["nodes"]);
  for (size_t i = 0; i < upgraded; ++i) one.members[i].node.NewImageSeen();
  if (traits.contains("returned"))
    one.members[upgraded].return_step = rollout::ReturnStep::kRestored;
  return one;
}

class UpgradeHistoryTest : public ::testing::TestWithParam<HistoryCase> {
 protected:
  UpgradeHistoryTest() {
    EXPECT_TRUE(
        served_.clusters.PutCluster({kName, "search-prod repo=backups h1/search/os", {}}).ok());
    served_.leftovers.kept["h1"] = {};
    for (const std::string& description : GetParam().rollouts) {
      const std::string id(1, static_cast<char>('a' + newest_.size()));
      const Rollout& one = *newest_.insert(newest_.begin(), ParseRollout(id, description));
      served_.coordinator.Commit(one, {});
      if (one.SnapshotName() == "drover-" + id) {
        AddSnapshot(id);
      } else if (!one.plan->undo) {  // of a repaired node, or of a cluster manager
        served_.leftovers.kept["h1"].push_back({.kind = fleet::LeftoverKind::kColdCopy,
                                                .project = "search",
                                                .service = "os",
                                                .name = "drover-" + id});
      }
    }
    AddSnapshot("z");  // pruning always leaves the newest
  }

  void AddSnapshot(const std::string& id) {
    rollout::SnapshotView& snapshot = served_.cluster_api->snapshots.emplace_back();
    snapshot.repository = "backups";
    snapshot.name = "drover-" + id;
    snapshot.state = "SUCCESS";
    snapshot.ended_at = FromUnixMillis(id.front());
    snapshots_ += id;
  }

  static constexpr char kName[] = "search-prod";
  Served served_;
  std::vector<Rollout> newest_;
  std::string snapshots_;
  grpc::ClientContext context_;
};

TEST_P(UpgradeHistoryTest, RollbackOfTheCluster) {
  pb::RollBackRolloutRequest request;
  request.set_cluster(kName);
  pb::RollBackRolloutResponse response;
  const grpc::Status status =
      pb::RolloutService::NewStub(served_.channel)->RollBackRollout(&context_, request, &response);
  EXPECT_NE(status.error_code(), grpc::StatusCode::NOT_FOUND);
  const auto& asked = served_.coordinator.undo_asked;
  // It never goes back further than the last upgrade.
  const std::string& last = GetParam().last_upgrade;
  const bool is_undone =
      !last.empty() && rollout::UpgradeHistory(newest_).UndoneBy(last) != nullptr;
  EXPECT_EQ(asked.empty() ? "" : asked.front().first, is_undone ? "" : last);
}

TEST_P(UpgradeHistoryTest, OfferedRollbacks) {
  std::string offered;
  for (const Rollout& one : newest_) {
    grpc::ClientContext context;
    pb::GetRolloutRequest request;
    request.set_id(one.id.str());
    pb::GetRolloutResponse response;
    ASSERT_TRUE(pb::RolloutService::NewStub(served_.channel)
                    ->GetRollout(&context, request, &response)
                    .ok());
    for (const pb::Action& action : response.rollout().actions()) {
      if (action.command() == "drover rollout rollback " + request.id()) offered += request.id();
    }
  }
  EXPECT_EQ(offered, GetParam().can_roll_back);
}

TEST_P(UpgradeHistoryTest, ListedRollbacks) {
  pb::ListRolloutsResponse response;
  ASSERT_TRUE(
      pb::RolloutService::NewStub(served_.channel)->ListRollouts(&context_, {}, &response).ok());
  std::string offered;
  for (const pb::Rollout& one : response.rollouts()) {
    if (std::ranges::count(one.actions(), "drover rollout rollback " + one.id(),
                           &pb::Action::command) > 0)
      offered += one.id();
  }
  EXPECT_EQ(offered, GetParam().can_roll_back);
}

TEST_P(UpgradeHistoryTest, AdviceOfARepairAfterRetention) {
  std::erase_if(newest_, [](const Rollout& one) { return !IsNeededForRollback(one); });
  const rollout::UpgradeHistory history(newest_);
  const Rollout* last = history.LastRestorable(/*only_upgrades=*/true);
  EXPECT_EQ(last == nullptr ? "" : last->id.str(), GetParam().can_roll_back);
}

TEST_P(UpgradeHistoryTest, ExpiredBackups) {
  pb::ListExpiredBackupsRequest request;
  request.set_cluster(kName);
  request.set_keep(1);
  pb::ListExpiredBackupsResponse response;
  ASSERT_TRUE(pb::FleetService::NewStub(served_.channel)
                  ->ListExpiredBackups(&context_, request, &response)
                  .ok());
  std::string expired;
  for (const pb::JudgedBackup& one : response.expired()) {
    expired += one.backup().rollout();
    EXPECT_EQ(one.reason(), "a newer upgrade has a backup");
  }
  EXPECT_EQ(expired, GetParam().expired);
  ASSERT_GT(response.kept_size(), 0);
  for (const pb::JudgedBackup& one : response.kept()) {
    const bool is_needed = one.backup().rollout() == GetParam().can_roll_back;
    EXPECT_THAT(one.reason(), ::testing::ContainsRegex(is_needed ? "needs it|not finished" : "."));
  }
}

TEST_P(UpgradeHistoryTest, PrunedSnapshots) {
  pb::ListExpiredSnapshotsRequest request;
  request.set_cluster(kName);
  pb::ListExpiredSnapshotsResponse response;
  ASSERT_TRUE(pb::SnapshotService::NewStub(served_.channel)
                  ->ListExpiredSnapshots(&context_, request, &response)
                  .ok());
  for (const pb::Snapshot& one : response.snapshots()) std::erase(snapshots_, one.name().back());
  EXPECT_EQ(snapshots_, GetParam().snapshots_in_use + "z");
}

INSTANTIATE_TEST_SUITE_P(Table, UpgradeHistoryTest, ::testing::ValuesIn(HistoryCases()),
                         ::testing::PrintToStringParamName());

class BackupRetentionTest : public ::testing::Test {
 protected:
  // Each rollout but a rollback leaves a backup of 200 bytes, one day before the next.
  void Add(const std::vector<std::string>& descriptions) {
    for (const std::string& description : descriptions) {
      const std::string id(1, static_cast<char>('a' + newest_.size()));
      newest_.insert(newest_.begin(), ParseRollout(id, description));
      if (!newest_.front().plan->undo)
        stored_.items.push_back({.rollout = id, .created_at = stored_.now, .bytes = 200});
      stored_.now += std::chrono::hours(24);
    }
  }
  std::string Expired(const rollout::RetentionRules& rules) {
    std::string names;
    const auto verdicts = rollout::UpgradeHistory(newest_).JudgeBackups(stored_, rules);
    for (size_t i = 0; i < verdicts.size(); ++i) {
      EXPECT_NE(verdicts[i].reason, "");
      if (verdicts[i].expired) names += stored_.items[i].rollout + stored_.items[i].image;
    }
    return names;
  }
  // On a disk of 1000 bytes.
  std::string ExpiredWithFree(uint64_t bytes) {
    for (rollout::StoredBackup& one : stored_.items) one.disks = {{"h1", 1000, bytes}};
    return Expired({.keep = 9, .below_watermark = true});
  }

  std::vector<Rollout> newest_;
  rollout::StoredBackups stored_{.serving = true};
};

TEST_F(BackupRetentionTest, TheCountIsBoundedWhateverTheOutcome) {
  Add({"1 2", "2 3 refused", "2 3 refused", "2 3 refused"});
  EXPECT_EQ(Expired({.keep = 2}), "bc");
  Add({"2 3", "3 2 undoes=e", "2 4 aborted nodes=0 returned", "2 5 aborted nodes=0 returned"});
  EXPECT_EQ(Expired({.keep = 2}), "bcde");
}

TEST_F(BackupRetentionTest, AgeSparesWhatMayBeNeededNowAndWhatIsNotOurs) {
  Add({"1 2", "2 3"});
  stored_.items.push_back({.rollout = "unknown"});
  EXPECT_EQ(Expired({.max_age = std::chrono::hours(36)}), "a");
  const rollout::RetentionRules all{.max_age = Millis(1)};
  EXPECT_EQ(Expired(all), "ab");
  stored_.uuid = "on an empty volume";
  EXPECT_EQ(Expired(all), "");
  stored_.uuid = "";
  stored_.serving = false;
  EXPECT_EQ(Expired(all), "a");
  stored_.serving = true;
  Add({"3 4 aborted nodes=1"});
  EXPECT_THAT(Expired(all), ::testing::Not(::testing::HasSubstr("c")));
}

TEST_F(BackupRetentionTest, OnlyARolloutThatHasReturnedLetsOlderBackupsGo) {
  Add({"1 2", "2 3 paused nodes=0 returned"});
  EXPECT_EQ(ExpiredWithFree(0), "a");
  EXPECT_EQ(Expired({.max_age = Millis(1)}), "a");
  newest_.front().members[1].node.NewImageSeen();
  EXPECT_EQ(ExpiredWithFree(0), "");
}

TEST_F(BackupRetentionTest, TheOldestGoesBeforeTheHighWatermarkIsReached) {
  Add({"1 2", "2 3"});
  EXPECT_EQ(ExpiredWithFree(150), "");
  stored_.items[1].shared_bytes = 150;
  EXPECT_EQ(ExpiredWithFree(150), "a") << "b grows by 50 a day";
  EXPECT_EQ(Expired({.keep = 2}), "");
  stored_.high_watermark = "400b";
  EXPECT_EQ(ExpiredWithFree(150), "ab");
}

TEST_F(BackupRetentionTest, AnUnhealthyClusterLosesItsLastBackupOnlyIfThatFillsTheDisk) {
  Add({"1 2"});
  stored_.serving = false;
  EXPECT_EQ(ExpiredWithFree(80), "");
  EXPECT_EQ(ExpiredWithFree(0), "a");
  stored_.items[0].shared_bytes = 190;
  EXPECT_EQ(ExpiredWithFree(0), "");
}

TEST_F(BackupRetentionTest, AnImageGoesWithTheLastBackupThatNeedsIt) {
  Add({"1 2", "2 3", "3 4 refused"});
  for (const char* image : {"os:2.1.0", "os:2.2.0", "os:2.3.0", "os:2.4.0"})
    stored_.items.push_back({.type = rollout::StoredBackup::Type::kPulledImage, .image = image});
  EXPECT_EQ(Expired({.keep = 2}), "");
  EXPECT_EQ(Expired({.keep = 1}), "aos:2.1.0");
  EXPECT_EQ(Expired({.max_age = Millis(1)}), "abcos:2.1.0os:2.2.0");
  stored_.complete = false;
  EXPECT_EQ(Expired({.keep = 1}), "a");
}

TEST_F(BackupRetentionTest, ASecondRollbackNamesTheCommandThatGoesFurtherBack) {
  Add({"1 2", "2 3", "3 2 undoes=b"});
  EXPECT_THAT(Message(rollout::UpgradeHistory(newest_).CheckOrder("b")),
              ::testing::EndsWith("to 2.1.0: drover rollout rollback a"));
}

TEST(RejectedReleaseTest, MonthsOfRefusedNightsDoNotHideARollback) {
  Served served;
  served.coordinator.Commit(ParseRollout("a", "1 2"), {});
  served.coordinator.Commit(ParseRollout("b", "2 1 undoes=a"), {});
  for (int i = 0; i < 120; ++i)
    served.coordinator.Commit(ParseRollout(std::to_string(i), "1 3 refused"), {});
  rollout::PlanRequest request;
  request.to_version = "patch";
  ASSERT_TRUE(driver::ShareRejections(served.store, "search-prod", &request).ok());
  EXPECT_THAT(request.rejected_elsewhere,
              ::testing::ElementsAre(::testing::Pair("2.2.0", "search-prod")));
}

TEST(RejectedReleaseTest, OnlyANewerReleaseSupersedesAStoppedCampaign) {
  Served served;
  jobs::Parts parts;
  parts.coordinator = &served.coordinator;
  parts.rollouts = &served.store;
  campaign::Campaign draft;
  draft.wanted.to_version = "2";
  draft.wanted.unattended = true;
  draft.clusters = {{.name = "search-prod", .standing = campaign::Standing::kFailed, .plan = "a"}};
  campaign::Campaign other = draft;
  other.phase = campaign::Phase::kStopped;
  const auto supersedes = [&](const std::string& tried, const std::string& next) {
    served.coordinator.Commit(ParseRollout("a", tried), {});
    served.coordinator.drafts.insert_or_assign("search-prod", *ParseRollout("b", next).plan);
    return Supersedes(parts, draft, other);
  };
  EXPECT_FALSE(supersedes("1 2 paused nodes=1", "1 3"));
  EXPECT_FALSE(supersedes("1 2 paused nodes=0 returned", "1 2"));
  EXPECT_TRUE(supersedes("1 2 paused nodes=0 returned", "1 3"));
  other.phase = campaign::Phase::kPaused;
  EXPECT_FALSE(Supersedes(parts, draft, other));
  other.phase = campaign::Phase::kStopped;
  draft.wanted.unattended = false;
  EXPECT_FALSE(Supersedes(parts, draft, other));
}

TEST(RequestedBackupsTest, OnlyANewerCompleteOneOfTheSameClusterReplacesOne) {
  std::vector<Rollout> newest;
  rollout::StoredBackups stored{.serving = true};
  for (const char* description : {"1 1 backup uuid=lost", "1 2", "2 3", "3 3 backup", "3 3 backup",
                                  "3 3 backup aborted", "3 3 backup paused"}) {
    const std::string id = std::to_string(newest.size());
    newest.insert(newest.begin(), ParseRollout(id, description));
    stored.items.push_back({.rollout = id});
  }
  std::string expired;
  for (const auto& verdict :
       rollout::UpgradeHistory(newest).JudgeBackups(stored, {.keep = 1, .backup_only = true}))
    expired += verdict.expired ? "x" : "-";
  EXPECT_EQ(expired, "---x-x-");
}

TEST(RestoreHistoryTest, UndoesOnlyTheUpgradesBeyondItsVersion) {
  const rollout::UpgradeHistory history({ParseRollout("c", "2 2 repair restore"),
                                         ParseRollout("b", "2 3"), ParseRollout("a", "1 2")});
  EXPECT_THAT(Message(history.CheckOrder("b")),
              ::testing::HasSubstr("a restore has already undone"));
  EXPECT_EQ(history.UndoneBy("a"), nullptr);
  EXPECT_EQ(history.RejectedReleases().size(), 1U);
}

}  // namespace
}  // namespace drover::api
