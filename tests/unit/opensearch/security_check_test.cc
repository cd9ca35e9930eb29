#include "controller/opensearch/security_check.h"

#include <gmock/gmock.h>

#include <atomic>
#include <nlohmann/json.hpp>

#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

RestAnswer Answer(int status, const std::string& body) {
  RestAnswer answer;
  answer.status = status;
  answer.body = body;
  return answer;
}

TEST(SecurityCheck, SaysWhatTheNewVersionWouldAdd) {
  const std::string said =
      DescribeUpgradeCheck(Answer(200, R"({"status":"OK","upgradeAvailable":true,
               "upgradeActions":{"roles":{"add":["flow_framework_full_access","x"],"modify":["x","y"]}}})"));
  EXPECT_THAT(said, AllOf(HasSubstr("(3 roles)"), HasSubstr("_upgrade_perform")));
}

TEST(SecurityCheck, SaysThatNothingIsToBeDone) {
  EXPECT_EQ(DescribeUpgradeCheck(Answer(200, R"({"status":"OK","upgradeAvailable":false})")),
            "its configuration is up to date for the new version");
}

TEST(SecurityCheck, IsSilentWithoutThePlugin) {
  EXPECT_EQ(DescribeUpgradeCheck(Answer(400, R"({"error":"no handler found for uri"})")), "");
  EXPECT_EQ(DescribeUpgradeCheck(Answer(404, "")), "");
}

TEST(SecurityCheck, SaysThatTheUserMayNotAsk) {
  EXPECT_THAT(DescribeUpgradeCheck(Answer(403, R"({"status":"FORBIDDEN"})")),
              AllOf(HasSubstr("403"), HasSubstr("security admin permissions")));
}

TEST(SecurityCheck, IsAskedOfTheCluster) {
  HttpServer server([](const SeenRequest& seen) {
    if (seen.target == "/") return Reply{200, R"({"name":"n","cluster_uuid":"u"})"};
    return Reply{200, R"({"upgradeAvailable":false})"};
  });
  const auto said = ApiOf(SpecOf({server.url()}))->CheckSecurityUpgrade();
  ASSERT_TRUE(said.ok()) << said.status();
  EXPECT_EQ(*said, "its configuration is up to date for the new version");
  EXPECT_EQ(server.requests().back().target, "/_plugins/_security/api/_upgrade_check");
}

TEST(SecurityCheck, AReloadSucceedsOnlyIfEveryNodeIsInitialized) {
  std::atomic<bool> is_up = false;
  HttpServer first([](const SeenRequest&) { return Reply{200, R"({"is_admin":true})"}; });
  HttpServer second([&is_up](const SeenRequest&) {
    return is_up ? Reply() : Reply{503, R"({"message":"Not initialized","status":"DOWN"})"};
  });
  rollout::ClusterSpec spec = SpecOf({first.url(), RefusingUrl(), second.url()});
  spec.tls.client_certificate = WriteTemporary("pem", "certificate");
  spec.tls.client_key = WriteTemporary("key", "key");
  const Status down = ApiOf(spec)->ReloadSecurity();
  EXPECT_EQ(down.code(), StatusCode::kUnavailable);
  EXPECT_THAT(Message(down), AllOf(HasSubstr(second.url()), HasSubstr("docker restart")));
  is_up = true;
  EXPECT_THAT(Message(ApiOf(spec)->ReloadSecurity()), HasSubstr("was not checked"));
  spec.endpoints.erase(spec.endpoints.begin() + 1);
  EXPECT_TRUE(ApiOf(spec)->ReloadSecurity().ok());
}

}  // namespace
}  // namespace drover::opensearch
