// Aliases that have rolled over during a snapshot.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

class WriteAliasesTest : public ::testing::Test {
 protected:
  // The requests that changed something, each with its body.
  std::vector<std::string> Restore() {
    sentences_ = ApiOf(SpecOf({server_.url()}))->RestoreWriteAliases("backups", "s").value();
    std::vector<std::string> changes;
    for (const SeenRequest& seen : server_.requests()) {
      if (seen.method == "POST") changes.push_back(seen.Line() + seen.body);
    }
    return changes;
  }

  [[nodiscard]] Reply Answer(const SeenRequest& seen) const {
    if (seen.target.starts_with("/_snapshot/backups/s")) {
      return {200, R"({"snapshots":[{"snapshot":"s","state":"SUCCESS",
                      "start_time_in_millis":50000,"end_time_in_millis":70000}]})"};
    }
    if (seen.target.starts_with("/_cluster/state/")) {
      return {200, R"({"metadata":{"indices":{
                      "logs-000001":{"rollover_info":{"logs":{"time":20000}}},
                      "logs-000002":{"rollover_info":{"logs":{"time":60000}}},
                      "old-000001":{"rollover_info":{"retired":{"time":20000}}},
                      ".ds-web-000001":{"rollover_info":{"web":{"time":60000}}}}}})"};
    }
    if (seen.target.starts_with("/_alias/logs") && !holders_.empty()) return {200, holders_};
    if (seen.target.starts_with("/_alias/")) return {404, R"({"error":"missing","status":404})"};
    if (seen.target == "/logs/_rollover" && refuses_)
      return {400, R"({"error":{"type":"illegal_argument_exception","reason":"no number"}})"};
    return {200, R"({"acknowledged":true})"};
  }

  std::string holders_;
  bool refuses_ = false;
  std::vector<std::string> sentences_;
  HttpServer server_{[this](const SeenRequest& seen) { return Answer(seen); }};
};

TEST_F(WriteAliasesTest, AnAliasWithoutAWriteIndexRollsOverAgain) {
  holders_ = R"({"logs-000001":{"aliases":{"logs":{"is_write_index":false}}},
                 "logs-000002":{"aliases":{"logs":{"is_write_index":false,"index_routing":"1"}}}})";
  EXPECT_THAT(Restore(),
              ::testing::ElementsAre(
                  R"(POST /_aliases{"actions":[{"add":{"alias":"logs","index":"logs-000002",)"
                  R"("index_routing":"1","is_write_index":true}}]})",
                  "POST /logs/_rollover"));
  EXPECT_TRUE(sentences_.empty());
}

TEST_F(WriteAliasesTest, AnAliasThatHadMovedToTheNewIndexReturns) {
  EXPECT_THAT(Restore(),
              ::testing::ElementsAre(
                  R"(POST /_aliases{"actions":[{"add":{"alias":"logs","index":"logs-000002"}}]})",
                  "POST /logs/_rollover"));
}

TEST_F(WriteAliasesTest, ASecondRunChangesNothing) {
  holders_ = R"({"logs-000003":{"aliases":{"logs":{}}}})";
  EXPECT_TRUE(Restore().empty());
  holders_ = R"({"logs-000002":{"aliases":{"logs":{"is_write_index":false}}},
                 "logs-000003":{"aliases":{"logs":{"is_write_index":true}}}})";
  EXPECT_TRUE(Restore().empty());
}

TEST_F(WriteAliasesTest, ARefusalIsReported) {
  refuses_ = true;
  Restore();
  EXPECT_THAT(sentences_,
              ::testing::ElementsAre(::testing::ContainsRegex("alias logs.*no number")));
}

}  // namespace
}  // namespace drover::opensearch
