// Indexes of 1.3 made anew at 2.19 on a real node: nothing of them is lost or changed, whoever
// writes to them and whenever the controller dies.
#include <gmock/gmock.h>
#include <signal.h>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr char kOld[] = "1.3.20";
constexpr char kNew[] = "2.19.1";

class ReindexTest : public RollTest {
 protected:
  ReindexTest() {
    hosts_ = {"h1"};
    seed_ = {"--docs", "100", "--indices", "1", "--replicas", "0"};
  }

  // Makes what `make` makes at the old version, then has the node run the new one.
  void BringWith(const std::function<void()>& make) {
    ASSERT_NO_FATAL_FAILURE(Bring("remade", kOld, {kNew}, {"--style", "plain"}));
    make();
    MustLab({"cluster", "by-hand", name(), "h1", "--to", kNew});
    WaitUntil(
        "a node of " + std::string(kNew),
        [&] {
          const Outcome state = Lab({"cluster", "call", name(), "GET", "/"});
          return state.exit_code == 0 && state.Json()["version"]["number"] == kNew;
        },
        Millis(120'000));
    Call("GET", "/_cluster/health?wait_for_status=yellow&timeout=60s");
  }

  Outcome Reindex(const std::string& index) {
    return Drover({"index", "reindex", name(), index, "--yes"});
  }

  std::string Url() {
    const std::string file = ReadText(LabHome() + "/clusters/" + name() + ".yaml");
    const size_t begin = file.find("http://");
    return file.substr(begin, file.find_first_of("]\"', \n", begin) - begin);
  }

  // Everything of an index that a client can see.
  json Picture(const std::string& index) {
    json settings = Call("GET", "/" + index + "/_settings?flat_settings=true")[index]["settings"];
    for (const char* own :
         {"index.creation_date", "index.uuid", "index.version.created", "index.version.upgraded",
          "index.replication.type", "index.routing_partition_size", "index.resize.source.name",
          "index.resize.source.uuid", "index.routing.allocation.initial_recovery._id"}) {
      settings.erase(own);
    }
    json documents = json::object();
    const json found =
        Call("GET", "/" + index + "/_search?version=true&size=100&search_pipeline=_none");
    for (json hit : found["hits"]["hits"]) {
      hit.erase("_score");
      documents[hit["_id"].get<std::string>()] = hit;
    }
    return {{"settings", settings},
            {"mappings", Call("GET", "/" + index + "/_mapping")[index]["mappings"]["properties"]},
            {"aliases", Call("GET", "/" + index + "/_alias")[index]},
            {"documents", documents}};
  }

  void ExpectNothingLeft() {
    const std::string names = Call("GET", "/_cat/indices?format=json&expand_wildcards=all").dump() +
                              Call("GET", "/_index_template").dump();
    EXPECT_THAT(names, testing::Not(HasSubstr("drover-")));
  }
};

// Updates in large bulks all the time, and a controller that is killed in the middle.
TEST_F(ReindexTest, NoUpdateIsLostWhileOthersWriteAndTheControllerDies) {
  ASSERT_NO_FATAL_FAILURE(BringWith([&] {
    Call("PUT", "/written", R"({"settings": {"number_of_shards": 1, "number_of_replicas": 0}})");
  }));
  Daemon client({std::string(DROVER_SOURCE_DIR) + "/tests/lab/update_client.py", Url(), "written"},
                LabHome() + "/update-client.log");
  client.AwaitLog("writes");
  {
    Daemon reindex({Program("drover"), "--address", "unix://" + LabHome() + "/drover/control.sock",
                    "index", "reindex", name(), "written", "--yes"},
                   LabHome() + "/reindex.log");
    reindex.AwaitLog("copying written");
    MustLab({"drover", "controller", "kill"});
  }
  MustLab({"drover", "controller", "start"});
  const auto block = [&] {
    return Call("GET", "/written/_settings?flat_settings=true")["written"]["settings"].contains(
        "index.blocks.write");
  };
  WaitUntil("the write block to be taken back", [&] { return !block(); });

  const Outcome outcome = Reindex("written");
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_THAT(outcome.Text(), HasSubstr("written was reindexed by 2.19.1"));
  client.End(SIGTERM);
  const std::string log = client.Log();
  const json counts = json::parse(log.substr(log.find('{')), nullptr, false);
  EXPECT_GT(counts["acknowledged"], 0) << log;
  EXPECT_EQ(counts["lost"], 0) << log;
  ExpectNothingLeft();
}

TEST_F(ReindexTest, EverythingIsAsBeforeOrRefusedBeforehand) {
  ASSERT_NO_FATAL_FAILURE(BringWith([&] {
    Call("PUT", "/mails", R"({"mappings": {"_source": {"excludes": ["body"]},
                                           "properties": {"body": {"type": "text"}}}})");
    Call("PUT", "/mails/_doc/1?refresh=true", R"({"body": "the invoice is overdue"})");
    // A pipeline that is not there refuses every document that goes through it.
    Call("PUT", "/orders", R"({
        "settings": {"number_of_shards": 2, "number_of_replicas": 2, "default_pipeline": "gone",
                     "refresh_interval": "7s"},
        "aliases": {"mine": {"filter": {"term": {"k": "a"}}, "routing": "x"},
                    "write": {"is_write_index": true}},
        "mappings": {"_routing": {"required": true},
                     "properties": {"k": {"type": "keyword"},
                                    "lines": {"type": "nested"}}}})");
    Call("PUT", "/orders/_doc/1?routing=x&pipeline=_none&version=42&version_type=external",
         R"({"k": "a", "lines": [{"price": 1}, {"price": 2}]})");
    Call("PUT", "/orders/_doc/2?routing=y&pipeline=_none&refresh=true", R"({"k": "b"})");
  }));

  const Outcome refused = Reindex("mails");
  EXPECT_EQ(refused.exit_code, 1) << refused.err;
  EXPECT_THAT(refused.Text(), AllOf(HasSubstr("excludes: body"), HasSubstr("nothing was changed")));
  EXPECT_EQ(Call("GET", "/mails/_count?q=body:invoice")["count"], 1);
  Call("PUT", "/mails/_doc/2", "{}");

  const json before = Picture("orders");
  const Outcome outcome = Reindex("orders");
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(before["documents"]["1"]["_version"], 42);
  EXPECT_EQ(Picture("orders"), before);
  ExpectNothingLeft();
}

}  // namespace
}  // namespace drover::lab
