#include <gmock/gmock.h>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::HasSubstr;

constexpr char kAllocation[] = "cluster.routing.allocation.enable";

// A cluster whose settings read back as `settings`, whatever was put.
class SettingsTest : public ::testing::Test {
 protected:
  Status Put(const std::string& settings, const SettingChanges& persistent,
             const SettingChanges& transient = {}) {
    settings_ = settings;
    return ApiOf(SpecOf({server_.url()}))->PutSettings(persistent, transient);
  }

  std::string settings_ = "{}";
  HttpServer server_{[this](const SeenRequest& seen) {
    return Reply{200, seen.method == "GET" ? settings_ : R"({"acknowledged":true})"};
  }};
};

TEST_F(SettingsTest, PutsValuesAndNulls) {
  const Status status =
      Put(R"({"persistent":{"cluster.routing.allocation.enable":"primaries"},"transient":{}})",
          {{kAllocation, "primaries"}, {"a.b", std::nullopt}}, {{"c", std::nullopt}});
  EXPECT_TRUE(status.ok()) << status;
  ASSERT_EQ(server_.requests().size(), 2U);
  EXPECT_EQ(server_.requests()[0].Line(), "PUT /_cluster/settings");
  EXPECT_EQ(nlohmann::json::parse(server_.requests()[0].body),
            nlohmann::json::parse(
                R"({"persistent":{"cluster.routing.allocation.enable":"primaries","a.b":null},
                    "transient":{"c":null}})"));
  EXPECT_EQ(server_.requests()[1].target, "/_cluster/settings?flat_settings=true");
}

TEST_F(SettingsTest, ExclusionsNameTheirNodesAndWaitForTheVote) {
  const std::vector<std::string> names = {"os-1", "a b"};
  EXPECT_TRUE(ApiOf(SpecOf({server_.url()}))->AddVotingExclusions(names).ok());
  ASSERT_EQ(server_.requests().size(), 1U);
  EXPECT_EQ(server_.requests()[0].method, "POST");
  EXPECT_EQ(server_.requests()[0].target,
            "/_cluster/voting_config_exclusions?node_names=os-1,a%20b&timeout=30000ms");
}

TEST_F(SettingsTest, ExclusionsAreTakenBackWithoutWaitingForNodes) {
  EXPECT_TRUE(ApiOf(SpecOf({server_.url()}))->ClearVotingExclusions().ok());
  ASSERT_EQ(server_.requests().size(), 1U);
  EXPECT_EQ(server_.requests()[0].method, "DELETE");
  EXPECT_EQ(server_.requests()[0].target,
            "/_cluster/voting_config_exclusions?wait_for_removal=false");
}

TEST_F(SettingsTest, AsksNothingForNoChange) {
  EXPECT_TRUE(Put("{}", {}).ok());
  EXPECT_EQ(server_.requests().size(), 0U);
}

TEST_F(SettingsTest, FailsWhereAValueDoesNotReadBack) {
  const Status status = Put(R"({"persistent":{},"transient":{}})", {{kAllocation, "primaries"}});
  EXPECT_EQ(status.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("persistent setting cluster.routing.allocation.enable was "
                                         "set to \"primaries\" but reads back as its default"));
}

TEST_F(SettingsTest, FailsWhereAResetDoesNotReadBack) {
  const Status status =
      Put(R"({"persistent":{},"transient":{"cluster.routing.allocation.enable":"none"}})", {},
          {{kAllocation, std::nullopt}});
  EXPECT_THAT(Message(status), HasSubstr("transient setting cluster.routing.allocation.enable was "
                                         "set to its default but reads back as \"none\""));
}

TEST_F(SettingsTest, FailsWhereATransientSettingComesFirst) {
  const std::string settings =
      R"({"persistent":{"cluster.routing.allocation.enable":"all"},
          "transient":{"cluster.routing.allocation.enable":"primaries"}})";
  const Status status = Put(settings, {{kAllocation, "all"}});
  EXPECT_EQ(status.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("has no effect: the transient value \"primaries\""));
  EXPECT_TRUE(Put(settings, {{kAllocation, "all"}}, {{kAllocation, "primaries"}}).ok());
}

TEST_F(SettingsTest, TakesAWildcardResetForAllKeysThatItMatches) {
  EXPECT_TRUE(Put(R"({"persistent":{"b":"1"}})", {{"archived.*", std::nullopt}}).ok());
  const Status status =
      Put(R"({"persistent":{"archived.plugins.x":"1"}})", {{"archived.*", std::nullopt}});
  EXPECT_THAT(Message(status), HasSubstr("persistent setting archived.plugins.x was set to"));
}

TEST(PutSettings, PassesTheClustersRefusalOn) {
  HttpServer server([](const SeenRequest&) {
    return Reply{400,
                 R"({"error":{"type":"illegal_argument_exception","reason":"unknown setting"}})"};
  });
  const Status status = ApiOf(SpecOf({server.url()}))->PutSettings({{"x", "1"}}, {});
  EXPECT_EQ(status.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("answered PUT /_cluster/settings with 400: "
                                         "illegal_argument_exception: unknown setting"));
}

TEST(PutSettings, AReadOnlyClusterHoldsUpOnlyAChange) {
  HttpServer server([](const SeenRequest& seen) {
    return seen.method == "PUT" ? Reply{403, R"({"error":{"type":"cluster_block_exception"}})"}
                                : Reply{200, R"({"persistent":{"x":"1"},"transient":{}})"};
  });
  const auto api = ApiOf(SpecOf({server.url()}));
  EXPECT_TRUE(api->PutSettings({{"x", "1"}, {"y", std::nullopt}}, {}).ok());
  EXPECT_EQ(api->PutSettings({{"x", "2"}}, {}).code(), StatusCode::kPermissionDenied);
  EXPECT_THAT(api->RestoreTransientSettings({{"z", "1"}}).value(),
              ::testing::ElementsAre(HasSubstr("not set again: transient z")));
}

TEST(ClearArchivedSettings, TakesAllAwayAndNamesThem) {
  std::string settings =
      R"({"persistent":{"archived.plugins.x":"1","b":"2"},"transient":{"archived.y":"3"}})";
  HttpServer server([&](const SeenRequest& seen) {
    if (seen.method == "PUT") settings = R"({"persistent":{"b":"2"},"transient":{}})";
    return Reply{200, settings};
  });
  const auto names = ApiOf(SpecOf({server.url()}))->ClearArchivedSettings();
  ASSERT_TRUE(names.ok()) << names.status().ToString();
  EXPECT_THAT(*names, ::testing::ElementsAre("archived.plugins.x", "archived.y"));
  EXPECT_EQ(server.requests()[1].body,
            R"({"persistent":{"archived.*":null},"transient":{"archived.*":null}})");
}

TEST(ClearArchivedSettings, PutsNothingWhereThereAreNone) {
  HttpServer server([](const SeenRequest&) { return Reply{200, R"({"persistent":{"b":"2"}})"}; });
  const auto names = ApiOf(SpecOf({server.url()}))->ClearArchivedSettings();
  ASSERT_TRUE(names.ok());
  EXPECT_TRUE(names->empty());
  EXPECT_EQ(server.requests().size(), 1U);
}

TEST(Flush, IsFineWithConflictsAndPartialFailures) {
  for (const unsigned status : {200U, 409U}) {
    HttpServer server([&](const SeenRequest&) {
      return Reply{status, R"({"_shards":{"total":4,"successful":3,"failed":1}})"};
    });
    EXPECT_TRUE(ApiOf(SpecOf({server.url()}))->Flush().ok());
    EXPECT_EQ(server.requests()[0].Line(), "POST /_flush");
  }
  HttpServer server([](const SeenRequest&) { return Reply{500, "{}"}; });
  EXPECT_EQ(ApiOf(SpecOf({server.url()}))->Flush().code(), StatusCode::kFailedPrecondition);
}

TEST(TransientSettingsTest, OnlyThoseThatTheClusterRejectsAreLeftOut) {
  const HttpServer server([](const SeenRequest& seen) {
    if (seen.body.find("gone") == std::string::npos) return Reply{200, "{}"};
    return Reply{400, R"({"error":{"reason":"transient setting [a.gone], not recognized"}})"};
  });
  const auto refusals =
      ApiOf(SpecOf({server.url()}))
          ->RestoreTransientSettings({{"a.gone", "1"}, {"low", "9gb"}, {"high", "5gb"}});
  ASSERT_TRUE(refusals.ok()) << refusals.status();
  EXPECT_THAT(*refusals, ::testing::ElementsAre(HasSubstr("transient a.gone: ")));
  EXPECT_EQ(server.requests().back().body, R"({"transient":{"high":"5gb","low":"9gb"}})");
}

TEST(TransientSettingsTest, AnyOtherRefusalIsAnError) {
  const HttpServer server([](const SeenRequest&) { return Reply{403, "{}"}; });
  EXPECT_FALSE(ApiOf(SpecOf({server.url()}))->RestoreTransientSettings({{"a", "1"}}).ok());
}

}  // namespace
}  // namespace drover::opensearch
