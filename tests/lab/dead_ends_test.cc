// Failed rollbacks, moved endpoints, other clusters and manual upgrades, on real nodes.
#include <gmock/gmock.h>

#include <filesystem>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class DeadEndTest : public RollTest {
 protected:
  void BringOneNode() {
    hosts_ = {"h1"};
    seed_ = {"--docs", "200", "--indices", "2", "--replicas", "0"};
    Bring("ends", "2.17.1", {"2.19.1"}, {"--style", "plain"});
  }

  // Its output; the exit code has to be `expected`.
  static std::string Expect(int expected, const Arguments& arguments) {
    const Outcome outcome = Drover(arguments);
    EXPECT_EQ(outcome.exit_code, expected) << outcome.command << "\n" << outcome.out << outcome.err;
    return outcome.Text();
  }

  std::string Upgrade(int expected) {
    return Expect(expected, {"upgrade", name(), "--to", "2.19.1", "--strategy", "rolling",
                             "--accept-downtime", "--yes", "-v"});
  }
  std::string Show() { return Drover({"rollout", "show", name()}).Text(); }
  void AwaitShown(const std::string& text) {
    WaitUntil(
        text, [&] { return Show().find(text) != std::string::npos; }, Millis(180'000));
  }
  void Apply(const std::string& from, const std::string& to) {
    Expect(0, {"cluster", "apply", ClusterFile(name(), name(), from, to)});
  }
  void Compose(Arguments arguments) {
    arguments.insert(arguments.begin(),
                     {"host", "exec", "h1", "--", "docker", "compose", "--project-directory",
                      LabHome() + "/hosts/h1/projects/" + name()});
    MustLab(arguments);
  }
};

TEST_F(DeadEndTest, ARollbackKeepsEverythingAndCanBeReverted) {
  ASSERT_NO_FATAL_FAILURE(BringOneNode());
  Call("PUT", "/_index_template/logs", R"({"index_patterns": ["logs"], "data_stream": {}})");
  Call("PUT", "/_data_stream/logs");
  Call("PUT", "/.kibana_1",
       R"({"aliases": {".kibana": {}}, "settings": {"refresh_interval": -1}})");
  Call("PUT", "/.kibana_1/_doc/1", "{}");
  Call("PUT", "/_snapshot/archive", R"({"type": "fs", "settings": {"location": "/snap/archive"}})");
  const auto whole =
      AllOf(HasSubstr("settings: as before"),
            HasSubstr("as before: indexes, metadata, plugins, repositories and services on h1"));
  EXPECT_THAT(Upgrade(0), AllOf(whole, HasSubstr("documents: 201 before, 201 now")));
  const std::string id = Rollouts()[0].value("id", "");
  Call("DELETE", "/.kibana_1");
  Expect(0,
         {"snapshot", "restore", name(), "drover-" + id, ".kibana_1", "--global-state", "--yes"});
  Call("PUT", "/later/_doc/1", "{}");
  const json upgraded = Call("GET", "/");

  EXPECT_THAT(
      Expect(0, {"rollout", "rollback", id, "--tier", "3", "--discard-writes", "--yes", "-v"}),
      AllOf(whole, HasSubstr("not kept: index later"), HasSubstr("pass B6"), HasSubstr("pass B7")));
  EXPECT_EQ(Call("PUT", "/_snapshot/archive/nightly?wait_for_completion=true")["snapshot"]["state"],
            "SUCCESS");

  EXPECT_THAT(Expect(0, {"rollout", "revert", name(), "--yes", "-v"}), whole);
  EXPECT_EQ(Call("GET", "/"), upgraded);
  EXPECT_EQ(Call("GET", "/later/_doc/1")["found"], true);
  EXPECT_EQ(Call("PUT", "/_snapshot/archive/next?wait_for_completion=true")["snapshot"]["state"],
            "SUCCESS");
  Expect(0, {"rollout", "rollback", id, "--plan"});
}

class LongDeadEndTest : public DeadEndTest {};

TEST_F(LongDeadEndTest, FollowsACorrectedEndpointAndLeavesAnotherClusterAlone) {
  ASSERT_NO_FATAL_FAILURE(BringOneNode());
  Expect(0, {"upgrade", name(), "--to", "2.19.1", "--strategy", "rolling", "--accept-downtime",
             "--yes", "--detach"});
  WaitUntil(
      "the stop",
      [&] {
        return Drover({"events", "--rollout", Rollouts()[0].value("id", "")})
                   .Text()
                   .find("os-1 waiting to join") != std::string::npos;
      },
      Millis(120'000));
  Apply(":92", ":91");
  Expect(0, {"rollout", "abort", name(), "--yes"});
  AwaitShown("Connection refused");
  EXPECT_THAT(Show(), AllOf(HasSubstr("allocation primaries"), HasSubstr("rollout close")));

  Compose({"down", "-v"});
  Compose({"up", "-d"});
  const std::string settings =
      R"({"persistent": {"cluster.routing.rebalance.enable": "replicas"}})";
  WaitUntil(
      "another cluster",
      [&] {
        return Lab({"cluster", "call", name(), "PUT", "/_cluster/settings", settings})
                   .out.find("replicas") != std::string::npos;
      },
      Millis(120'000));
  Apply(":92", ":92");
  AwaitShown("another cluster answers there");

  EXPECT_THAT(
      Expect(0, {"rollout", "close", name(), "--yes"}),
      HasSubstr(
          R"(PUT _cluster/settings {"persistent": {"cluster.routing.allocation.enable": null)"));
  EXPECT_THAT(Call("GET", "/_cluster/settings").dump(), HasSubstr("replicas"));
  Expect(0, {"cluster", "remove", name(), "--yes"});
}

// The snapshot's metadata is intact, so no check can tell that its restore will fail.
TEST_F(LongDeadEndTest, AFailedRollbackIsReverted) {
  ASSERT_NO_FATAL_FAILURE(BringOneNode());
  Upgrade(0);
  const json upgraded = Call("GET", "/");
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(LabHome() + "/snap/" + name())) {
    if (file.path().filename().string().starts_with("__")) std::filesystem::resize_file(file, 10);
  }
  EXPECT_THAT(Expect(4, {"rollout", "rollback", name(), "--tier", "3", "--yes"}),
              AllOf(HasSubstr("gave up restoring"), HasSubstr("It has 200 documents"),
                    ::testing::Not(HasSubstr("resume"))));
  Expect(0, {"rollback", name(), "--tier", "3", "--plan"});
  EXPECT_EQ(Call("GET", "/"), upgraded);
  EXPECT_EQ(Call("GET", "/seed-*/_count")["count"], 200);
}

TEST_F(LongDeadEndTest, AFileAddedDuringAPauseIsKeptAndAnEndpointCorrected) {
  ASSERT_NO_FATAL_FAILURE(BringOneNode());
  Apply("rules: {", "rules: {pause_after: [start], ");
  Upgrade(5);
  const std::string file = "/usr/share/opensearch/config/stop.txt";
  Compose({"exec", "-T", "-u", "0", "opensearch", "touch", file});
  EXPECT_THAT(Expect(5, {"rollout", "resume", name(), "-w"}), HasSubstr("stop.txt was added"));
  Compose({"exec", "-T", "-u", "0", "opensearch", "rm", file});
  Apply(":92", ":91");
  Expect(0, {"rollout", "resume", name()});
  AwaitShown("Connection refused");
  Apply(":92", ":92");
  EXPECT_THAT(Expect(0, {"rollout", "watch", name(), "-v"}), HasSubstr("settings: as before"));
}

TEST_F(LongDeadEndTest, TheGateWaitsForAReindex) {
  ASSERT_NO_FATAL_FAILURE(BringOneNode());
  Apply("rules: {", "rules: {pause_after: [start], ");
  Upgrade(5);
  const std::string task =
      Call("POST", "/_reindex?wait_for_completion=false&requests_per_second=0.5",
           R"({"source": {"index": "seed-*", "size": 2}, "dest": {"index": "copy"}})")
          .value("task", "");
  WaitUntil(
      "P42 to count the task's documents",
      [&] {
        return Expect(2, {"cluster", "check", name()}).find("of 200 documents") !=
               std::string::npos;
      },
      Millis(60'000));
  Expect(0, {"rollout", "resume", name()});
  AwaitShown("would interrupt reindex task");
  Call("POST", "/_reindex/" + task + "/_rethrottle?requests_per_second=-1");
  Expect(0, {"rollout", "watch", name()});
  const json result = Call("GET", "/_tasks/" + task)["response"];
  EXPECT_EQ(result.value("created", 0) + result.value("updated", 0), 200) << result;
}

}  // namespace

}  // namespace drover::lab
