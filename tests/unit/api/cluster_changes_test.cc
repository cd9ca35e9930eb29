#include "controller/api/clusters/cluster_changes.h"

#include <gtest/gtest.h>

#include "tests/unit/api/fakes.h"

namespace drover::api {
namespace {

TEST(ChangesTest, NamesEachDifference) {
  rollout::ClusterSpec before = *ParseTestFile("search h1/search/opensearch", "f");
  rollout::ClusterSpec now = *ParseTestFile("search h2/search/opensearch", "f");
  EXPECT_TRUE(Changes(before, before).empty());
  now.rules.max_unavailable = 2;
  now.snapshot.repository = "backups";
  const std::vector<std::string> expected{
      "member h1/search/opensearch removed", "rules.max_unavailable: 1 → 2",
      "snapshot.repository: (none) → backups", "member h2/search/opensearch added"};
  EXPECT_EQ(Changes(before, now), expected);
}

TEST(ChangesTest, NamesLabelsAndWhatKeepsAVersion) {
  const rollout::ClusterSpec before = *ParseTestFile("search env:dev ring:a", "f");
  const rollout::ClusterSpec now = *ParseTestFile("search env:prod region:eu stay=2.19", "f");
  const std::vector<std::string> expected{"label env: dev → prod", "label ring removed",
                                          "stay: (none) → 2.19", "label region added"};
  EXPECT_EQ(Changes(before, now), expected);
}

TEST(CheckHostsTest, AnUnknownHostIsAnErrorThatNamesTheKnown) {
  const auto spec = *ParseTestFile("search h1/search/opensearch h9/search/opensearch", "f");
  const Status status = CheckHosts(spec, {}, "prod.yaml", {TestHost("h1"), TestHost("h2")});
  EXPECT_EQ(status.code(), StatusCode::kInvalidArgument);
  EXPECT_EQ(Message(status),
            "prod.yaml: member h9/search/opensearch: host 'h9' is not enrolled; enrolled: h1, h2. "
            "To enroll one: drover token create");
  EXPECT_TRUE(CheckHosts(spec, {}, "prod.yaml", {TestHost("h1"), TestHost("h9")}).ok());
  EXPECT_TRUE(CheckHosts(spec, /*before=*/spec, "prod.yaml", {TestHost("h1")}).ok());
}

TEST(WarningsTest, WhatMayBeWrongButComesAndGoes) {
  auto spec = *ParseTestFile(
      "search repo=backups h1/search/opensearch h2/search/opensearch h3/other/x h4/search/nothing",
      "f");
  auto away = TestHost("h2");
  away.connected = false;
  const auto lines = Warnings(spec, {TestHost("h1"), away, TestHost("h3"), TestHost("h4")});
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_EQ(lines[0], "warning: the agent of h2 is not connected now");
  EXPECT_NE(lines[1].find("no project 'other'"), std::string::npos);
  EXPECT_NE(lines[2].find("no service 'nothing'"), std::string::npos);
  spec.snapshot.repository.clear();
  EXPECT_NE(Warnings(spec, {})[0].find("drover snapshot setup search"), std::string::npos);
  spec.members.resize(1);
  EXPECT_TRUE(Warnings(spec, {TestHost("h1")}).empty());
}

TEST(CheckCredentialFilesTest, AKeyThatTheControllerCannotReadIsRefused) {
  auto spec = *ParseTestFile("search h1/search/opensearch", "f");
  spec.auth.username = "drover";
  spec.auth.password_file = "/nonexistent/password";
  EXPECT_TRUE(CheckCredentialFiles(spec, "prod.yaml").ok());
  spec.tls.client_certificate = spec.tls.client_key = "/nonexistent/admin.pem";
  const Status status = CheckCredentialFiles(spec, "prod.yaml");
  EXPECT_EQ(status.code(), StatusCode::kInvalidArgument);
  EXPECT_NE(Message(status).find("cannot read /nonexistent/admin.pem"), std::string::npos);
}

}  // namespace
}  // namespace drover::api
