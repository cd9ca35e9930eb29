#include "agent/compose/inspection/field_differences.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "agent/docker/container_fields.h"

namespace drover::agent {
namespace {

// What the plan shows of a variable that the next container adds.
std::string ShownValue(const std::string& variable) {
  ContainerPreview next;
  next.fields = FieldsOf({{"Config", {{"Env", nlohmann::json::array({variable})}}}});
  const std::vector<v1::Difference> differences = FieldDifferences({}, next);
  return differences.size() == 1 ? differences.front().next() : "no single difference";
}

TEST(FieldDifferencesTest, ShowsOnlyValuesThatCannotBeSecrets) {
  EXPECT_EQ(ShownValue("thread_pool.write.size=8"), "8");
  EXPECT_EQ(ShownValue("discovery.seed_hosts=os-1,os-2:9300"), "os-1,os-2:9300");
  EXPECT_EQ(ShownValue("node.roles=data,ingest"), "data,ingest");
  EXPECT_EQ(ShownValue("indices.queries.cache.size=15%"), "15%");
  EXPECT_EQ(ShownValue("OPENSEARCH_JAVA_OPTS=-Xms1g -Xmx1g"), "-Xms1g -Xmx1g");
  EXPECT_EQ(ShownValue("OPENSEARCH_JAVA_OPTS=-Xmx1g -Dkey=hunter2"), "-Xmx1g and other options");
  for (const char* secret : {"ssl.keystore_password=123456", "PIN=1234", "node.attr.key=hunter2"})
    EXPECT_EQ(ShownValue(secret), "set") << secret;
}

TEST(FieldDifferencesTest, AHealthCheckIsOneDifference) {
  ContainerPreview next;
  next.fields = FieldsOf(nlohmann::json::parse(R"({"Config": {"Healthcheck":
      {"Test": ["CMD", "curl", "-u", "admin:hunter2"], "Interval": 5000000000, "Retries": 3}}})"));
  const std::vector<v1::Difference> differences = FieldDifferences({}, next);
  ASSERT_EQ(differences.size(), 1U);
  EXPECT_EQ(differences.front().name(), "healthcheck");
  EXPECT_EQ(differences.front().next(), "set");
}

}  // namespace
}  // namespace drover::agent
