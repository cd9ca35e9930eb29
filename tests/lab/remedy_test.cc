// What the checks tell an operator to do, typed word for word on real nodes: the cluster takes it,
// and the check passes afterwards.
#include <gmock/gmock.h>

#include <regex>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr char kFrom[] = "2.19.1";
constexpr char kTo[] = "3.8.0";
constexpr char kBlocks[] = "VERDICT_BLOCK";
constexpr char kPasses[] = "VERDICT_PASS";

class RemedyTest : public RollTest {
 protected:
  // The result of one check.
  json Check(const std::string& id, const std::string& to = kTo, const Arguments& options = {}) {
    Arguments command = {"cluster", "check", name(), "--to", to, "-o", "json"};
    command.insert(command.end(), options.begin(), options.end());
    const json checks = Drover(command).Json()["checks"];
    for (const json& check : checks) {
      if (check["id"] == id) return check;
    }
    ADD_FAILURE() << id << " was not run: " << checks;
    return json::object();
  }

  void Expect(const std::string& id, const std::string& verdict, const std::string& to = kTo) {
    const json check = Check(id, to);
    EXPECT_EQ(check.value("verdict", ""), verdict) << check;
  }

  // Sends each call that stands in the text, as it stands there; returns how many there were.
  int Type(const std::string& text) {
    static const std::regex kCall(R"((PUT|POST|DELETE) (\S+) (\{))");
    int calls = 0;
    std::string rest = text;
    for (std::smatch found; std::regex_search(rest, found, kCall);) {
      const size_t start = static_cast<size_t>(found.position(3));
      const size_t end = EndOfObject(rest, start);
      Call(found[1], "/" + found[2].str(), rest.substr(start, end - start));
      ++calls;
      rest = rest.substr(end);
    }
    return calls;
  }

  // The check blocks, its remedy is typed, and it passes.
  void Mend(const std::string& id, const std::string& evidence) {
    const json check = Check(id);
    EXPECT_EQ(check.value("verdict", ""), kBlocks) << check;
    EXPECT_THAT(check.value("evidence", ""), HasSubstr(evidence));
    EXPECT_GT(Type(check.value("remedy", "")), 0) << check;
    AwaitRest();
    Expect(id, kPasses);
  }

  void AwaitRest() {
    WaitUntil("a green cluster at rest", [this] {
      const json health = Call("GET", "/_cluster/health?wait_for_events=languid");
      return health["status"] == "green" && health["relocating_shards"] == 0;
    });
  }

  // One more line in the environment of the host's service.
  void Insert(const std::string& host, const std::string& line) {
    const std::string anchor = "      - path.repo=/snap\n";
    std::string text = ReadText(File(host));
    const size_t at = text.find(anchor);
    ASSERT_NE(at, std::string::npos) << text;
    WriteText(File(host), text.insert(at + anchor.size(), "      - " + line + "\n"));
  }

  std::string File(const std::string& host) const {
    return LabHome() + "/hosts/" + host + "/projects/" + name() + "/docker-compose.yml";
  }

 private:
  static size_t EndOfObject(const std::string& text, size_t start) {
    int depth = 0;
    for (size_t at = start; at < text.size(); ++at) {
      depth += text[at] == '{' ? 1 : 0;
      depth -= text[at] == '}' ? 1 : 0;
      if (depth == 0) return at + 1;
    }
    ADD_FAILURE() << "no whole call: " << text;
    return text.size();
  }
};

TEST_F(RemedyTest, CallsAreTakenAsTheyArePrinted) {
  ASSERT_NO_FATAL_FAILURE(Bring("remedies", kFrom, {kTo}, {"--style", "plain"}));

  // P7: a copy that one node alone may have.
  Call("PUT", "/pinned", R"({"settings": {"number_of_shards": 1, "number_of_replicas": 1}})");
  AwaitRest();
  Call("PUT", "/pinned/_settings", R"({"index.routing.allocation.require._name": "os-1"})");
  AwaitRest();
  Mend("P7", "pinned");

  // P7: the server's note on a shrunk index restricts nothing.
  Call("PUT", "/wide", R"({"settings": {"number_of_shards": 2, "number_of_replicas": 0}})");
  Call("PUT", "/wide/_settings",
       R"({"index.routing.allocation.require._name": "os-2", "index.blocks.write": true})");
  AwaitRest();
  Call("POST", "/wide/_shrink/small",
       R"({"settings": {"index.number_of_replicas": 1, "index.blocks.write": null,
                        "index.routing.allocation.require._name": null}})");
  Call("DELETE", "/wide");
  AwaitRest();
  const json state = Call("GET", "/_cluster/state/metadata/small");
  EXPECT_THAT(state.dump(), HasSubstr("initial_recovery"));
  Expect("P7", kPasses);

  // P6: several at once, of both kinds, in a cluster that is read-only.
  Call("PUT", "/_cluster/settings",
       R"({"persistent": {"cluster.routing.allocation.enable": "primaries",
                          "cluster.routing.rebalance.enable": "none"},
           "transient": {"cluster.routing.allocation.node_concurrent_recoveries": "3"}})");
  Call("PUT", "/_cluster/settings", R"({"persistent": {"cluster.blocks.read_only": true}})");
  Mend("P6", "cluster.blocks.read_only=true");

  // P18
  Call("PUT", "/small/_settings", R"({"index.write.wait_for_active_shards": "all"})");
  Mend("P18", "small");

  // P10: the first call before the upgrade; the second is for afterwards, and refused until then.
  Call("PUT", "/_cluster/settings",
       R"({"persistent": {"wlm.query_group.mode": "disabled",
                          "wlm.query_group.node.memory_rejection_threshold": "0.7"}})");
  const std::string remedy = Check("P10").value("remedy", "");
  EXPECT_THAT(remedy, HasSubstr(R"("wlm.workload_group.mode": "disabled")"));
  EXPECT_EQ(Type(remedy.substr(0, remedy.find(", and after"))), 1);
  Expect("P10", kPasses);

  // P38: a version that does not know the setting leaves it alone.
  Call("PUT", "/_snapshot/backups",
       R"({"type": "fs", "settings": {"location": "/snap",
                                      "server_side_encryption_type": "bucket_default"}})");
}

class LongRemedyTest : public RemedyTest {};

TEST_F(LongRemedyTest, TheWatermarkIsReadAsTheClusterReadsIt) {
  ASSERT_NO_FATAL_FAILURE(Bring("watermarks", kFrom, {kTo}, {"--style", "plain"}));
  const std::string prefix = "cluster.routing.allocation.disk.";
  const auto put = [&](const json& values) {
    json named = json::object();
    for (const auto& [name, value] : values.items()) named[prefix + name] = value;
    Call("PUT", "/_cluster/settings", json{{"persistent", named}}.dump());
  };

  put({{"watermark.low", "0.01"}});
  Expect("P19", kBlocks);
  put({{"threshold_enabled", false}});
  Expect("P19", kPasses);
  put({{"threshold_enabled", nullptr},
       {"watermark.low", "100tb"},
       {"watermark.high", "2mb"},
       {"watermark.flood_stage", "1mb"}});
  Expect("P19", kBlocks);
  put({{"watermark.low", "3mb"}});
  Expect("P19", kPasses);
}

// Hot and warm nodes, two of the one kind: nothing has to be taken off.
TEST_F(LongRemedyTest, AnIndexThatTwoNodesMayHaveIsRolled) {
  ASSERT_NO_FATAL_FAILURE(Bring("tiers", "2.17.1", {kFrom}, {"--style", "plain"}));
  Call("PUT", "/hot",
       R"({"settings": {"number_of_shards": 2, "number_of_replicas": 1,
                        "index.routing.allocation.total_shards_per_node": 2,
                        "index.routing.allocation.include._name": "os-1,os-2"}})");
  AwaitRest();
  Expect("P7", kPasses, kFrom);
  Roll(kFrom);
}

// The role, a searchable snapshot and an index with segment replication, each of which stops a roll
// to 3.x half way, go there by what the checks say. A setting that goes on the way is named.
TEST_F(LongRemedyTest, RolesAndSearchableSnapshotsGoToTheNextMajor) {
  ASSERT_NO_FATAL_FAILURE(Bring("roles", kFrom, {kTo}, {"--style", "plain"}));
  Insert("h1", "node.roles=cluster_manager,data,search");
  Insert("h1", "node.search.cache.size=50mb");
  const Outcome restart = Drover({"restart", name(), "--members", "os-1", "--yes"});
  ASSERT_EQ(restart.exit_code, 0) << restart.out << restart.err;
  Call("PUT", "/old", R"({"settings": {"number_of_shards": 1, "number_of_replicas": 0}})");
  Call("PUT", "/old/_doc/1?refresh=true", R"({"n": 1})");
  Call("PUT", "/_snapshot/backups", R"({"type": "fs", "settings": {"location": "/snap"}})");
  Call("PUT", "/_snapshot/backups/once?wait_for_completion=true", R"({"indices": "old"})");
  Call("DELETE", "/old");
  Call("POST", "/_snapshot/backups/once/_restore?wait_for_completion=true",
       R"({"indices": "old", "storage_type": "remote_snapshot"})");
  Call("PUT", "/segments",
       R"({"settings": {"index.replication.type": "SEGMENT", "number_of_shards": 1,
                        "number_of_replicas": 1}})");
  Call("PUT", "/segments/_doc/1?refresh=true", R"({"n": 1})");
  Call("PUT", "/_cluster/settings", R"({"persistent": {"wlm.query_group.mode": "disabled"}})");
  AwaitRest();

  const json roles = Check("P36");
  EXPECT_EQ(roles.value("verdict", ""), kBlocks) << roles;
  const std::string wanted = "node.roles=cluster_manager,data,warm";
  EXPECT_THAT(roles.value("remedy", ""), HasSubstr("write " + wanted));
  const json engines = Check("P11");
  EXPECT_THAT(engines.value("evidence", ""),
              AllOf(HasSubstr("old is a searchable snapshot"), HasSubstr("segments has segment")));
  EXPECT_THAT(engines.value("remedy", ""),
              HasSubstr("drover upgrade roles --to 3.8.0 --strategy full"));

  std::string file = ReadText(File("h1"));
  const std::string present = "node.roles=cluster_manager,data,search";
  file.replace(file.find(present), present.size(), wanted);
  WriteText(File("h1"), file);
  const Outcome early = Drover({"restart", name(), "--members", "os-1", "--yes"});
  EXPECT_EQ(early.exit_code, 2) << early.out << early.err;
  EXPECT_THAT(early.Text(), HasSubstr("P36"));
  const Outcome upgrade =
      Drover({"upgrade", name(), "--to", kTo, "--strategy", "full", "--accept-no-return", "--waive",
              "P10", "--waive", "P16", "--reason", "to see what becomes of it", "--yes"});

  EXPECT_EQ(upgrade.exit_code, 0) << upgrade.out << upgrade.err;
  EXPECT_THAT(upgrade.Text(),
              AllOf(HasSubstr("does not support were removed"), HasSubstr("wlm.query_group.mode")));
  AwaitRest();
  for (const char* index : {"old", "segments"}) {
    EXPECT_EQ(Call("GET", std::string("/") + index + "/_count")["count"], 1) << index;
  }
}

}  // namespace
}  // namespace drover::lab
