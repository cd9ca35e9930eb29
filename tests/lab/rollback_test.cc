// The ways back of a rolling upgrade, by their tiers; documents are compared one by one with what
// each promises.
#include <gmock/gmock.h>

#include <algorithm>
#include <functional>

#include "tests/lab/way_back_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class RollbackTest : public WayBackTest {
 protected:
  // A cluster whose upgrade pauses after its first member.
  void BringPausing() {
    ASSERT_NO_FATAL_FAILURE(Bring("back", "2.17.1", {"2.19.1"}, {"--style", "mixed"}));
    const Outcome apply =
        Drover({"cluster", "apply",
                ClusterFile("back", "back", "rules: {", "rules: {pause_after: [first], ")});
    ASSERT_EQ(apply.exit_code, 0) << apply.out << apply.err;
  }

  // Each member's volume is kept beside the snapshot; one is removed, and nothing else.
  void ExpectLeftoversRemovedByName() {
    const json before = Leftovers();
    ASSERT_EQ(CountOf(before, "LEFTOVER_KIND_KEPT_VOLUME"), 3) << before;
    EXPECT_EQ(CountOf(before, "LEFTOVER_KIND_SNAPSHOT"), 1) << before;
    for (const json& one : before) {
      EXPECT_GT(std::stoull(one.value("bytes", "0")), 100'000u) << one;
      EXPECT_NE(one.value("created_at", ""), "") << one;
    }
    const json& volume =
        *std::find_if(before.begin(), before.end(), IsOf("LEFTOVER_KIND_KEPT_VOLUME"));
    const std::string place = volume.value("host", "") + "/" + volume.value("project", "") + "/" +
                              volume.value("service", "");
    const Outcome other = Drover({"leftovers", "remove", place, "another", "--yes"});
    EXPECT_EQ(other.exit_code, 1) << other.Text();
    EXPECT_EQ(Leftovers(), before);
    const Outcome removed =
        Drover({"leftovers", "remove", place, volume.value("name", ""), "--yes"});
    EXPECT_EQ(removed.exit_code, 0) << removed.Text();
    json after = before;
    after.erase(std::find(after.begin(), after.end(), volume));
    EXPECT_EQ(Leftovers(), after);
  }

  json Leftovers() {
    const Outcome listed = Drover({"leftovers", name(), "-o", "json"});
    EXPECT_EQ(listed.exit_code, 0) << listed.Text();
    return listed.Json().value("leftovers", json::array());
  }

  static std::function<bool(const json&)> IsOf(const std::string& kind) {
    return [kind](const json& one) { return one.value("kind", "") == kind; };
  }
  static int CountOf(const json& leftovers, const std::string& kind) {
    return static_cast<int>(std::count_if(leftovers.begin(), leftovers.end(), IsOf(kind)));
  }

  // A data stream and a closed index, of one document each; the cluster has settled after that.
  void AddStreamAndClosedIndex() {
    Call("PUT", "/_index_template/streams",
         R"({"index_patterns": ["stream-*"], "data_stream": {}})");
    Call("PUT", "/_data_stream/stream-one");
    Call("PUT", "/.kibana_1");
    WriteToStream();
    Call("PUT", "/closed-one/_doc/1?refresh=true", R"({"n": 1})");
    Call("POST", "/closed-one/_close");
    Call("GET", "/_cluster/health?wait_for_status=green&wait_for_events=languid&timeout=60s");
  }
  void WriteToStream() {
    Call("POST", "/stream-one/_doc?refresh=true",
         R"({"@timestamp": "2026-01-01T00:00:00Z", "n": 1})");
  }
  int Count(const std::string& index) {
    return Call("GET", "/" + index + "/_count").value("count", -1);
  }
  // The stream takes documents again, and the index is closed again. All are taken away.
  void ExpectStreamAndClosedIndex() {
    EXPECT_EQ(Call("GET", "/_cat/indices/closed-one?format=json")[0]["status"], "close");
    Call("POST", "/closed-one/_open?wait_for_active_shards=1");
    EXPECT_EQ(Count("closed-one"), 1);
    EXPECT_EQ(Count("stream-one"), 1);
    WriteToStream();
    EXPECT_EQ(Count("stream-one"), 2);
    EXPECT_EQ(Call("GET", "/_data_stream/stream-one")["data_streams"].size(), 1u);
    Call("DELETE", "/_data_stream/stream-one");
    Call("DELETE", "/closed-one");
    Call("DELETE", "/.kibana_1");
  }

  std::string PlanOf(const Arguments& options = {}) {
    Arguments command = {"rollout", "rollback", id_, "--plan", "-v"};
    command.insert(command.end(), options.begin(), options.end());
    return Drover(command).Text();
  }
};

// From the middle of a roll: the upgraded member is rebuilt from the copies on old nodes, under
// load.
TEST_F(RollbackTest, TierOneFromTheMiddleOfARoll) {
  ASSERT_NO_FATAL_FAILURE(BringPausing());
  ASSERT_NO_FATAL_FAILURE(Begin("2.19.1"));
  EXPECT_EQ(AwaitEnd(id_), 5);
  EXPECT_THAT(Show(), AllOf(HasSubstr("from replicas, rebuild"), HasSubstr("no loss")));
  EXPECT_THAT(PlanOf(), HasSubstr("from replicas (tier 1): no loss"));
  EXPECT_THAT(RollBack(), AllOf(HasSubstr("ROLLED_BACK"), HasSubstr("kept: the volume of")));
  ExpectKept({.version = "2.17.1",
              .stops = {{"os-1", -1}, {"os-2", -1}, {"os-3", -1}},
              .is_one_rollout = false});
}

class LongRollbackTest : public RollbackTest {};

// After its end: a fresh cluster, filled from the snapshot. What was there when it was taken is
// back.
TEST_F(LongRollbackTest, TierThreeAfterItsEnd) {
  ASSERT_NO_FATAL_FAILURE(Bring("back", "2.17.1", {"2.19.1"}, {"--style", "mixed"}));
  Watch();
  HoldClients();
  AddStreamAndClosedIndex();
  const Outcome upgrade = Drover({"upgrade", name(), "--to", "2.19.1", "--yes"});
  ASSERT_EQ(upgrade.exit_code, 0) << upgrade.out << upgrade.err;
  id_ = Rollouts()[0].value("id", "");
  Call("PUT", "/seed-01/_doc/after-the-snapshot", "{\"n\": 1}");
  Call("PUT", "/_cluster/settings", R"({"persistent": {"cluster.max_shards_per_node": 500}})");
  EXPECT_THAT(Show(), HasSubstr("from volume backups"));
  EXPECT_THAT(
      PlanOf({"--tier", "3", "--discard-writes"}),
      AllOf(HasSubstr("from the snapshot (tier 3): loses what was written since"),
            HasSubstr("setting cluster.max_shards_per_node"), HasSubstr("registered read-only")));
  EXPECT_THAT(PlanOf({"--tier", "1"}), HasSubstr("every node has run the new image"));
  EXPECT_THAT(RollBack({"--tier", "3", "--discard-writes"}), HasSubstr("ROLLED_BACK"));
  // The clients wrote before the snapshot alone: each of their documents is back.
  ExpectStreamAndClosedIndex();
  ExpectBack("2.17.1", 3);
  ExpectLeftoversRemovedByName();
}

TEST_F(LongRollbackTest, TierOneWithTheControllerKilledAtEachStep) {
  ASSERT_NO_FATAL_FAILURE(BringPausing());
  ASSERT_NO_FATAL_FAILURE(Begin("2.19.1"));
  EXPECT_EQ(AwaitEnd(id_), 5);
  const std::string back = BeginRollBack();
  KillControllerAt({{"PREFETCHING", State("PREFETCHING")}, {"ROLLING", State("ROLLING")}});
  for (const char* step : {"FREEZE", "FLUSH", "STOP", "LEFT", "COPY", "SET_IMAGE", "UP", "JOINED",
                           "THAW", "RECOVERED"}) {
    KillControllerAt({{step, Step(step)}});
  }
  EXPECT_EQ(AwaitEnd(back), 6);
  ExpectKept({.version = "2.17.1",
              .stops = {{"os-1", -1}, {"os-2", -1}, {"os-3", -1}},
              .is_one_rollout = false});
}

}  // namespace
}  // namespace drover::lab
