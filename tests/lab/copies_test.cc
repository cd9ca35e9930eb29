// Copies that are no matter of course: replicas that no node could ever take, and indexes that have
// search replicas alone.
#include <gmock/gmock.h>

#include "tests/lab/fault_fixture.h"
#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class CopiesTest : public RollTest {
 protected:
  // More lines in the environment of the host's service.
  void Insert(const std::string& host, const std::vector<std::string>& lines) {
    const std::string anchor = "      - path.repo=/snap\n";
    const std::string file = File(host);
    std::string text = ReadText(file);
    const size_t at = text.find(anchor);
    ASSERT_NE(at, std::string::npos) << text;
    std::string more;
    for (const std::string& line : lines) more += "      - " + line + "\n";
    WriteText(file, text.insert(at + anchor.size(), more));
  }

  // The host's own Compose, whichever spelling it has.
  void Compose(const std::string& host, const Arguments& verb) {
    Arguments command = {"host", "exec", host, "--"};
    if (host == "h2") {
      command.emplace_back("docker-compose");
    } else {
      command.insert(command.end(), {"docker", "compose"});
    }
    command.insert(command.end(), {"-f", File(host)});
    command.insert(command.end(), verb.begin(), verb.end());
    MustLab(command);
  }

  void AwaitStatus(const std::string& status) {
    WaitUntil(
        "the cluster is " + status,
        [&] {
          const Outcome health =
              Lab({"cluster", "call", name(), "GET",
                   "/_cluster/health?wait_for_no_relocating_shards=true&timeout=5s"});
          return health.exit_code == 0 && health.Json()["status"] == status &&
                 health.Json()["number_of_nodes"] == 3 && health.Json()["relocating_shards"] == 0;
        },
        Millis(180'000));
  }

 private:
  std::string File(const std::string& host) const {
    return LabHome() + "/hosts/" + host + "/projects/" + name() + "/docker-compose.yml";
  }
};

class LongCopiesTest : public CopiesTest {
 protected:
  // The same cluster with a remote store, which it can have from its first start only, and a node
  // for search replicas.
  void BeginAnewWithRemoteStore() {
    const std::string store = "node.attr.remote_store.";
    for (const std::string host : {"h1", "h2", "h3"}) {
      Compose(host, {"down", "--volumes"});
      std::vector<std::string> lines = {
          store + "segment.repository=far", store + "translog.repository=far",
          store + "state.repository=far", store + "repository.far.type=fs",
          store + "repository.far.settings.location=/snap/far"};
      if (host == "h3") lines.emplace_back("node.roles=search");
      ASSERT_NO_FATAL_FAILURE(Insert(host, lines));
    }
    for (const std::string host : {"h1", "h2", "h3"}) Compose(host, {"up", "-d"});
    AwaitStatus("green");
  }
};

// Two zones have nodes, the third is to come: of three copies one has no home.
TEST_F(LongCopiesTest, AZoneWithoutNodesHoldsNoUpgradeUp) {
  constexpr char kTo[] = "2.19.1";
  ASSERT_NO_FATAL_FAILURE(Bring("zones", "2.17.1", {kTo}, {"--style", "plain"}));
  for (const std::string host : {"h1", "h2", "h3"}) {
    ASSERT_NO_FATAL_FAILURE(
        Insert(host, {std::string("node.attr.zone=") + (host == "h3" ? "b" : "a")}));
  }
  const Outcome restart = Drover({"restart", name(), "--yes"});
  ASSERT_EQ(restart.exit_code, 0) << restart.out << restart.err;
  Call("PUT", "/_cluster/settings",
       R"({"persistent": {"cluster.routing.allocation.awareness.attributes": "zone",
                          "cluster.routing.allocation.awareness.force.zone.values": "a,b,c"}})");
  AwaitStatus("green");
  Call("PUT", "/logs?wait_for_active_shards=1",
       R"({"settings": {"number_of_shards": 2, "number_of_replicas": 2}})");
  AwaitStatus("yellow");

  EXPECT_THAT(Drover({"cluster", "check", name(), "--to", kTo}).Text(),
              AllOf(HasSubstr("P2"), HasSubstr("too many copies of the shard")));
  Watch();
  Feed feed;
  const Outcome begun = Drover({"upgrade", name(), "--to", kTo, "--yes", "--detach", "-o", "json"});
  ASSERT_EQ(begun.exit_code, 0) << begun.out << begun.err;
  // Of an index that is born between two members the plan knows nothing.
  ASSERT_FALSE(feed.Await("a member is done", Step("DONE")).is_null());
  Call("PUT", "/born?wait_for_active_shards=1",
       R"({"settings": {"number_of_shards": 2, "number_of_replicas": 2}})");
  const Outcome watch =
      Drover({"rollout", "watch", begun.Json()["id"].get<std::string>(), "--timeout", "5m"});

  EXPECT_EQ(watch.exit_code, 0) << watch.out << watch.err;
  const json health = Call("GET", "/_cluster/health");
  EXPECT_EQ(health["status"], "yellow");
  EXPECT_EQ(health["unassigned_shards"], 4);
  EXPECT_EQ(MustLab({"load", "stop", name()}).Json()["lost"], 0);
}

TEST_F(LongCopiesTest, ASearchOnlyIndexIsNamedBeforeItsSnapshotFails) {
  ASSERT_NO_FATAL_FAILURE(Bring("cold", "3.6.0", {"3.8.0"}, {"--style", "plain"}));
  ASSERT_NO_FATAL_FAILURE(BeginAnewWithRemoteStore());
  Call("PUT", "/cold",
       R"({"settings": {"number_of_shards": 1, "number_of_replicas": 1,
                        "number_of_search_replicas": 1}})");
  AwaitStatus("green");
  Call("POST", "/cold/_scale", R"({"search_only": true})");
  AwaitStatus("green");

  const Outcome refused = Drover({"upgrade", name(), "--to", "3.8.0", "--yes"});
  EXPECT_EQ(refused.exit_code, kRefused) << refused.out << refused.err;
  EXPECT_THAT(refused.Text(), AllOf(HasSubstr("P35"), HasSubstr("POST /cold/_scale")));

  // os-3 was to be a cluster manager when the cluster began, and is a search node alone.
  const std::string exclusions = "/_cluster/voting_config_exclusions?";
  EXPECT_THAT(refused.Text(), HasSubstr("the voting configuration has a placeholder for os-3"));
  Call("POST", exclusions + "node_ids=%7Bbootstrap-placeholder%7D-os-3");
  Call("DELETE", exclusions + "wait_for_removal=false");

  const Outcome restart = Drover({"restart", name(), "--yes"});
  EXPECT_EQ(restart.exit_code, 0) << restart.out << restart.err;
  AwaitStatus("green");

  Call("POST", "/cold/_scale", R"({"search_only": false})");
  AwaitStatus("green");
  EXPECT_THAT(Drover({"cluster", "check", name(), "--to", "3.8.0"}).Text(),
              Not(HasSubstr("POST /cold/_scale")));
}

}  // namespace
}  // namespace drover::lab
