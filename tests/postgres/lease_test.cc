// The store on PostgreSQL: the contract, the lease, the fence, and commits without an answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "controller/lifecycle/peers.h"
#include "controller/store/backup.h"
#include "controller/store/postgres.h"
#include "controller/store/postgres/postgres_database.h"
#include "tests/contract/store_contract.h"
#include "tests/postgres/cutting_proxy.h"
#include "tests/support/sample_rollout.h"
#include "tests/support/temp_folder.h"

namespace drover::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Fault = CuttingProxy::Fault;

constexpr Millis kShortLease{1'000};
constexpr Millis kNever = std::chrono::hours(24 * 365 * 100);

std::string ServerDirectory() {
  const char* const directory = std::getenv("DROVER_TEST_POSTGRES");
  if (directory == nullptr) throw std::runtime_error("run this through tests/postgres/server.py");
  return directory;
}

store::PostgresOptions OptionsVia(const std::string& directory) {
  static const TempFolder keys;
  return {.url = "postgresql://drover@/postgres?host=" + directory,
          .fleet_key_file = keys.File("fleet.key"),
          .lease = kShortLease,
          .renew_interval = Millis(50),
          .poll_interval = Millis(10),
          .answer_timeout = Millis(30'000),
          .lock_timeout = Millis(20)};
}

std::unique_ptr<store::PostgresDatabase> Superuser() {
  return store::PostgresDatabase::Connect(
             {"postgresql://postgres@/postgres?host=" + ServerDirectory()})
      .value();
}

void EmptyDatabase() {
  Superuser()->Execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public AUTHORIZATION drover");
}

Status NewFleet() {
  EmptyDatabase();
  return store::CreatePostgresFleet(OptionsVia(ServerDirectory()),
                                    {"the CA key", "the certificate"});
}

StatusOr<std::unique_ptr<store::Store>> MakePostgresStore() {
  DROVER_RETURN_IF_ERROR(NewFleet());
  DROVER_ASSIGN_OR_RETURN(
      store::Term term,
      store::BeginTerm(OptionsVia(ServerDirectory()),
                       {"", "test", [](const std::string&, Millis) { return false; },
                        [](const Status& cause) { ADD_FAILURE() << cause; }}));
  return std::move(term.store);
}

INSTANTIATE_TEST_SUITE_P(Postgres, StoreContract,
                         ::testing::Values(StoreKind{"Postgres", MakePostgresStore}));
INSTANTIATE_TEST_SUITE_P(Postgres, CampaignContract,
                         ::testing::Values(StoreKind{"Postgres", MakePostgresStore}));

bool Eventually(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(Millis(2));
  }
  return true;
}

// What a controller has of the store, behind a proxy of its own.
struct Contender {
  explicit Contender(std::string its_name)
      : name(std::move(its_name)), options(OptionsVia(proxy.directory())) {}

  Status Lead(Millis patience = Millis(30'000)) {
    term = {};
    end_code = StatusCode::kOk;
    const auto wait = [this, &patience](const std::string&, Millis pause) {
      has_waited = true;
      patience -= pause;
      if (patience > Millis(0)) std::this_thread::sleep_for(pause);
      return patience > Millis(0);
    };
    const auto on_end = [this](const Status& cause) { end_code = cause.code(); };
    DROVER_ASSIGN_OR_RETURN(
        term, store::BeginTerm(options, {directory.path(), name, wait, on_end, nullptr,
                                         [this] { return fit; }, successor}));
    return OkStatus();
  }

  bool Ended() const { return end_code != StatusCode::kOk; }
  bool Settles() const {
    return Eventually([this] { return Ended() || term.lease->Problem().empty(); });
  }
  Status Put(const std::string& cluster) const {
    return term.store->PutCluster({cluster, "", Time()});
  }
  StatusCode Get(const std::string& cluster) const {
    return term.store->GetCluster(cluster).status().code();
  }

  const std::string name;
  const TempFolder directory;
  CuttingProxy proxy{ServerDirectory()};
  store::PostgresOptions options;
  std::atomic<StatusCode> end_code{StatusCode::kOk};
  bool fit = true;
  std::string successor;
  std::atomic<bool> has_waited{false};
  store::Term term;
};

// Fails at the first message of the transaction that contains `text`.
CuttingProxy::Rule AtStatement(const std::string& text, Fault fault) {
  return [=](bool, const std::string& message) {
    return message.find(text) == std::string::npos ? Fault::kNone : fault;
  };
}

class LeaseTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_EQ(NewFleet(), OkStatus()); }

  Contender a_{"first"};
  Contender b_{"second"};
};

TEST_F(LeaseTest, AnIdleLeaderKeepsTheLeaseUntilItReleasesIt) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  const Status refused = b_.Lead(kShortLease * 3 / 2);
  EXPECT_EQ(refused.code(), StatusCode::kCancelled);
  EXPECT_THAT(Message(refused), AllOf(HasSubstr("stands by"), HasSubstr("first")));
  ASSERT_EQ(a_.Put("logs"), OkStatus());
  a_.term = {};
  ASSERT_EQ(b_.Lead(Millis(0)), OkStatus());
  EXPECT_EQ(b_.Get("logs"), StatusCode::kOk);
  EXPECT_EQ(b_.term.ca.key, "the CA key");
}

TEST_F(LeaseTest, ALeaderThatIsCutOffStopsActingBeforeAnotherLeads) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  a_.proxy.SetDown(true);
  ASSERT_EQ(b_.Lead(), OkStatus());
  EXPECT_LE(a_.term.lease->Remaining(), Millis(0));
  EXPECT_THAT(a_.term.lease->Problem(),
              AllOf(::testing::StartsWith("the database "), HasSubstr("unavailable since")));
  a_.proxy.SetDown(false);
  ASSERT_TRUE(a_.Settles());
  EXPECT_EQ(a_.end_code, StatusCode::kAborted);
  EXPECT_EQ(a_.Put("late").code(), StatusCode::kUnavailable);
  EXPECT_EQ(b_.Get("late"), StatusCode::kNotFound);
  EXPECT_FALSE(b_.Ended());
}

// The first one neither renews nor notices anything, as if it were frozen.
TEST_F(LeaseTest, TheFenceRefusesTheWholePipelineOfAnOldTerm) {
  Contender old("old");
  old.options.renew_interval = kNever;
  ASSERT_EQ(old.Lead(), OkStatus());
  ASSERT_EQ(b_.Lead(), OkStatus());
  const Status status = old.Put("late");
  EXPECT_EQ(status.code(), StatusCode::kUnavailable);
  EXPECT_THAT(Message(status), ::testing::Not(HasSubstr("not known whether")));
  EXPECT_EQ(b_.Get("late"), StatusCode::kNotFound);
  EXPECT_EQ(old.Get("late"), StatusCode::kUnavailable);
}

TEST_F(LeaseTest, ALeaderThatStallsInAPipelineCannotKeepTheRowLocked) {
  a_.options.answer_timeout = kShortLease;
  ASSERT_EQ(a_.Lead(), OkStatus());
  a_.proxy.Arm([this](bool, const std::string& message) {
    if (message.find("INSERT INTO clusters") == std::string::npos) return Fault::kNone;
    a_.proxy.SetDown(true);
    return Fault::kMute;
  });
  EXPECT_THAT(Message(a_.Put("late")),
              AllOf(HasSubstr("no answer within"), HasSubstr("not known whether")));
  ASSERT_EQ(b_.Lead(), OkStatus());
  a_.proxy.DeliverHeld();
  EXPECT_EQ(b_.Get("late"), StatusCode::kNotFound);
}

TEST_F(LeaseTest, AnUnfitStandbyTakesOverOnlyIfNoOtherDoes) {
  b_.fit = false;
  EXPECT_EQ(b_.Lead(Millis(0)).code(), StatusCode::kCancelled);
  ASSERT_EQ(a_.Lead(Millis(0)), OkStatus());
  a_.term = {};
  EXPECT_EQ(b_.Lead(), OkStatus());
}

TEST_F(LeaseTest, AHandOverReservesTheLeaseForOneLease) {
  Contender third("third");
  const auto hand_over = [this] {
    ASSERT_EQ(a_.Lead(), OkStatus());
    // Like a restart, this does not release the lease.
    a_.proxy.SetDown(true);
    a_.term = {};
    a_.proxy.SetDown(false);
    a_.successor = "second";
    ASSERT_EQ(a_.Lead(Millis(0)).code(), StatusCode::kCancelled);
  };
  hand_over();
  EXPECT_EQ(a_.Lead(Millis(0)).code(), StatusCode::kCancelled);
  EXPECT_EQ(third.Lead(Millis(0)).code(), StatusCode::kCancelled);
  ASSERT_EQ(b_.Lead(Millis(0)), OkStatus());
  b_.term = {};
  hand_over();
  EXPECT_EQ(third.Lead(), OkStatus());
}

TEST_F(LeaseTest, OfTwoStandbysOneTakesOver) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  a_.proxy.SetDown(true);
  Contender third("third");
  auto other = std::async(std::launch::async, [&] { return third.Lead(kShortLease * 3 / 2); });
  const bool second_leads = b_.Lead(kShortLease * 3 / 2).ok();
  EXPECT_NE(second_leads, other.get().ok());
}

TEST_F(LeaseTest, OnlyTheSameDataDirectoryTakesAnUnreleasedLeaseAtOnce) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  a_.proxy.SetDown(true);
  a_.term = {};
  a_.proxy.SetDown(false);
  EXPECT_EQ(b_.Lead(Millis(0)).code(), StatusCode::kCancelled);
  EXPECT_EQ(a_.Lead(Millis(0)), OkStatus());
}

TEST_F(LeaseTest, TheLeaderContinuesAfterAnOutage) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  a_.proxy.SetDown(true);
  ASSERT_TRUE(Eventually([this] { return a_.term.lease->Remaining() < Millis(0); }));
  EXPECT_EQ(a_.Put("during").code(), StatusCode::kUnavailable);
  a_.proxy.SetDown(false);
  ASSERT_TRUE(a_.Settles());
  EXPECT_FALSE(a_.Ended());
  EXPECT_EQ(a_.Put("after"), OkStatus());
  EXPECT_EQ(a_.Get("during"), StatusCode::kNotFound);
  EXPECT_GT(a_.term.lease->Remaining(), Millis(0));
}

TEST_F(LeaseTest, LostCommitsEndTheTermAndBecomeAnEvent) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  ASSERT_EQ(a_.Put("one"), OkStatus());
  ASSERT_EQ(a_.Put("two"), OkStatus());
  Superuser()->Execute("UPDATE leadership SET turn = 1, commits = commits - 2");
  ASSERT_TRUE(Eventually([this] { return a_.Ended(); }));
  EXPECT_EQ(a_.end_code, StatusCode::kDataLoss);
  for (int start = 0; start < 2; ++start) ASSERT_EQ(a_.Lead(), OkStatus());
  const auto events = a_.term.store->ListRecords(RolloutId(), 0, 10).value();
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].record.kind, "database.lost");
  EXPECT_GT(events[0].sequence, 1'000U) << "a client may have seen the numbers of lost events";
  EXPECT_THAT(events[0].record.text, AllOf(HasSubstr("lost 2 "), HasSubstr("revocations")));
}

TEST_F(LeaseTest, AStandbyNoticesLostCommitsToo) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  ASSERT_EQ(a_.Put("one"), OkStatus());
  auto standby = std::async(std::launch::async, [this] { return b_.Lead(); });
  ASSERT_TRUE(Eventually([this] { return b_.has_waited.load(); }));
  a_.proxy.SetDown(true);
  Superuser()->Execute("UPDATE leadership SET turn = 1, commits = commits - 1, holder = ''");
  ASSERT_EQ(standby.get(), OkStatus());
  EXPECT_EQ(b_.term.store->ListRecords(RolloutId(), 0, 10).value().at(0).record.kind,
            "database.lost");
}

TEST_F(LeaseTest, AStatementThatIsRefusedLeavesTheTermAlone) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  EXPECT_EQ(a_.Put("not UTF-8: \xff").code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(a_.term.lease->Problem(), "");
  EXPECT_EQ(a_.Put("logs"), OkStatus());
}

// Either the store says that it failed and it never takes effect, or the term ends.
TEST_F(LeaseTest, ACommitThatIsCutAtAnyMessageIsSettled) {
  a_.options.renew_interval = kNever;
  ASSERT_EQ(a_.Lead(), OkStatus());
  rollout::Rollout rollout = SampleRollout("aaaa0001");
  ASSERT_EQ(a_.term.store->SavePlan(*rollout.plan), OkStatus());
  const auto commit = [&] {
    return a_.term.store->Commit(&rollout, Time(), {SampleRecord("r")}, nullptr);
  };
  size_t stored = 0, refused = 0, landed = 0;
  for (const auto& [direction, fault] :
       {std::pair{true, Fault::kCut}, {true, Fault::kHold}, {false, Fault::kCut}}) {
    for (int position = 0;; ++position) {
      SCOPED_TRACE(::testing::Message() << "to server " << direction << ", message " << position);
      ASSERT_EQ(commit(), OkStatus());
      ++stored;
      a_.proxy.Arm([left = position, wanted = direction, kind = fault](bool to_server,
                                                                       const std::string&) mutable {
        return to_server == wanted && left-- == 0 ? kind : Fault::kNone;
      });
      const Status status = commit();
      a_.proxy.Arm(nullptr);
      ASSERT_TRUE(a_.Settles());
      a_.proxy.DeliverHeld();
      if (status.ok() || a_.Ended()) ++stored;
      if (!status.ok()) ++(a_.Ended() ? landed : refused);
      if (a_.Ended()) {
        EXPECT_EQ(commit().code(), StatusCode::kUnavailable);
        ASSERT_EQ(a_.Lead(), OkStatus());
      }
      const auto records = a_.term.store->ListRecords(RolloutId(), 0, 1'000).value();
      ASSERT_EQ(records.size(), stored);
      ASSERT_EQ(a_.term.store->LoadRollout(rollout.id).value().sequence, stored);
      if (status.ok()) break;
    }
  }
  EXPECT_GE(refused, 40U);
  EXPECT_GE(landed, 15U);
}

TEST_F(LeaseTest, HistoryIsFoundAndRemoved) {
  ASSERT_EQ(a_.Lead(), OkStatus());
  store::Store& kept = *a_.term.store;
  ASSERT_EQ(kept.SavePlan(SamplePlan("unstarted", "logs")), OkStatus());
  for (const std::string id : {"aaaa0001", "bbbb0002"}) {
    rollout::Rollout rollout = SampleRollout(id);
    rollout.phase = rollout::Phase::kSucceeded;
    ASSERT_EQ(kept.SavePlan(*rollout.plan), OkStatus());
    ASSERT_EQ(kept.Commit(&rollout, Time(), {SampleRecord("r")}, nullptr), OkStatus());
  }
  const Time later = SystemClock().Now() + std::chrono::hours(1'000'000);
  EXPECT_EQ(kept.FindEntries({.id_prefix = "bb"}).value().at(0).id, "bbbb0002");
  EXPECT_EQ(kept.FindEntries({.open = false, .older_than = later}).value().size(), 2U);
  EXPECT_EQ(kept.FindEntries({.kind = store::EntryKind::kUnstartedPlan, .older_than = later})
                .value()
                .size(),
            1U);
  EXPECT_EQ(
      kept.FindEntries({.kind = store::EntryKind::kCampaign, .older_than = later}).value().size(),
      0U);
  // The second owns the newest event.
  EXPECT_EQ(kept.RemoveEntries(store::EntryKind::kRollout, {"aaaa0001", "bbbb0002"}).value(), 1U);
  EXPECT_EQ(kept.RemoveEntries(store::EntryKind::kUnstartedPlan, {"unstarted"}).value(), 1U);
  EXPECT_GT(kept.SizeInBytes(), 0U);
}

// Plan and rollout are in different tables; more events than fit one batch.
TEST_F(LeaseTest, ABackupIsOnePointInTimeWhileTheLeaderCommits) {
  Contender leader("leader");
  ASSERT_EQ(leader.Lead(), OkStatus());
  store::Store& live = *leader.term.store;
  ASSERT_TRUE(live.AppendRecords(Time(), std::vector(1'200, SampleRecord("fleet"))).ok());
  EXPECT_FALSE(live.Backups().last);
  a_.proxy.Arm([&](bool, const std::string& message) {
    if (message.find("FROM \"rollouts\"") == std::string::npos) return Fault::kNone;
    rollout::Rollout rollout = SampleRollout("aaaa0001");
    EXPECT_EQ(live.SavePlan(*rollout.plan), OkStatus());
    EXPECT_EQ(live.Commit(&rollout, Time(), {SampleRecord("r")}, nullptr), OkStatus());
    return Fault::kNone;
  });
  const std::string file = a_.directory.File("backup");
  ASSERT_EQ(store::BackUp(a_.options, file, false), OkStatus());
  ASSERT_EQ(live.ListRollouts("", 10).value().size(), 1U);
  EXPECT_TRUE(live.Backups().last);
  leader.term = {};

  // A restore that is interrupted leaves the database empty.
  EmptyDatabase();
  a_.proxy.Arm(AtStatement("INSERT INTO authority", Fault::kCut));
  EXPECT_EQ(store::Restore(file, a_.options).code(), StatusCode::kUnavailable);
  ASSERT_EQ(store::Restore(file, a_.options), OkStatus());
  ASSERT_EQ(b_.Lead(), OkStatus());
  EXPECT_EQ(b_.term.store->ListRollouts("", 10).value().size(), 0U);
  EXPECT_EQ(b_.term.store->ListRecords(RolloutId(), 0, 10'000).value().size(), 1'200U);
  EXPECT_TRUE(b_.term.store->Epochs().value().restored);
}

TEST_F(LeaseTest, AChangedCaIsRefused) {
  Superuser()->Execute("UPDATE authority SET certificate = 'another'");
  EXPECT_EQ(a_.Lead().code(), StatusCode::kDataLoss);
}

TEST(HandOver, ChecksObstaclesIfTheStandbyStartedAfterTheLastPoll) {
  ASSERT_TRUE(NewFleet().ok());
  store::PostgresOptions options = OptionsVia(ServerDirectory());
  options.poll_interval = std::chrono::hours(1);
  const char* const program = "drover-controller";
  const lifecycle::Restarter restarter(1, &program);
  lifecycle::Peers leader(options, "127.0.0.1:1", {}, restarter);
  leader.SetObstacles([] { return lifecycle::Peers::Obstacles{{"a reindex"}, ""}; });
  ASSERT_TRUE(store::Roster(options).Report({"127.0.0.1:2", "test", ""}).ok());

  EXPECT_THAT(Message(leader.ChooseSuccessor({}).status()), HasSubstr("would end a reindex"));
}

}  // namespace
}  // namespace drover::testing
