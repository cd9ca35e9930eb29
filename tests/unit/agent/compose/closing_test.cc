#include "agent/compose/containers/closing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/docker/create_request.h"
#include "tests/unit/agent/compose/fake_engine.h"
#include "tests/unit/agent/compose/temp_folder.h"

namespace drover::agent {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;

constexpr char kHttpKeyStore[] = "plugins.security.ssl.http.keystore_filepath";
constexpr char kHttpTrustStore[] = "plugins.security.ssl.http.truststore_filepath";

class ClosingTest : public testing::Test {
 protected:
  ClosingTest() {
    engine_.contents["os:1"] = {"/usr/share/opensearch/plugins/opensearch-security"};
  }

  Closing Prepare() { return PrepareClosing(&engine_, order_).value(); }

  FakeEngine engine_;
  TempFolder state_;
  ClosingOrder order_{"shop", "os", "os:1", ClosedDirectory(state_.path(), "shop", "os"), {}};
};

TEST_F(ClosingTest, TheNodeTrustsOnlyANewCertificateWhoseKeyIsInNoSetting) {
  const Closing closing = Prepare();
  const std::string key = ReadClosedKey(order_.directory);
  EXPECT_THAT(key, HasSubstr("PRIVATE KEY"));
  ASSERT_EQ(closing.files.mounts.size(), 1);
  EXPECT_THAT(closing.settings, testing::IsSupersetOf(std::map<std::string, std::string>{
                                    {"plugins.security.ssl.http.clientauth_mode", "REQUIRE"},
                                    {kHttpTrustStore, closing.files.mounts[0].destination}}));
  EXPECT_THAT(closing.settings, Not(Contains(Pair(testing::_, HasSubstr("PRIVATE")))));
  Prepare();
  EXPECT_NE(ReadClosedKey(order_.directory), key);
}

TEST_F(ClosingTest, AnOwnKeyStoreStaysButNoOwnTrustStore) {
  order_.before.emplace().id = "old";
  engine_.copied["old"] = {{"/usr/share/opensearch/config/opensearch.yml",
                            "plugins.security.ssl.http:\n  keystore_filepath: own.jks\n"
                            "  truststore_filepath: trust.jks\n"}};
  const Closing closing = Prepare();
  EXPECT_THAT(closing.settings, Not(Contains(Key(kHttpKeyStore))));
  EXPECT_THAT(closing.settings, Contains(Pair(kHttpTrustStore, HasSubstr("drover-closed"))));
}

TEST_F(ClosingTest, ANodeWithoutSecurityGetsNoneOfItsSettings) {
  for (const char* name : {"DISABLE_SECURITY_PLUGIN", "plugins.security.disabled", ""}) {
    order_.environment = {{name, "true"}};
    if (*name == '\0') engine_.contents.clear();
    EXPECT_THAT(Prepare().settings, testing::ElementsAre(Key(kHttpPortSetting))) << name;
    EXPECT_EQ(ReadClosedKey(order_.directory), "");
  }
}

TEST_F(ClosingTest, ASingleNodeGetsNoInitialClusterManagers) {
  order_.bootstrap = {{"cluster.initial_cluster_manager_nodes", "os"}};
  EXPECT_THAT(Prepare().settings, testing::IsSupersetOf(order_.bootstrap));
  order_.environment = {{"discovery.type", "single-node"}};
  EXPECT_THAT(Prepare().settings, Not(Contains(Key(order_.bootstrap.begin()->first))));
}

TEST_F(ClosingTest, TheKeyGoesWithTheClosedContainer) {
  Prepare();
  engine_.containers.emplace_back().labels = {{kClosedLabel, "21000"},
                                              {"com.docker.compose.project", "shop"},
                                              {"com.docker.compose.service", "os"}};
  RemoveUnusedClosings(&engine_, state_.path());
  EXPECT_NE(ReadClosedKey(order_.directory), "");
  engine_.containers[0].labels.erase(kClosedLabel);
  RemoveUnusedClosings(&engine_, state_.path());
  EXPECT_FALSE(std::filesystem::exists(order_.directory));
}

}  // namespace
}  // namespace drover::agent
