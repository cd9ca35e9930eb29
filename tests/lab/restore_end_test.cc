// Restores that cannot come to their end, and an index that is gone before its backup.
#include <gmock/gmock.h>

#include <chrono>

#include "tests/lab/roll_fixture.h"

namespace drover::lab {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr char kOld[] = "2.17.1";
constexpr char kNew[] = "2.19.1";
constexpr char kOneCopy[] = R"({"settings":{"number_of_replicas":0}})";
constexpr char kTwoCopies[] = R"({"settings":{"number_of_replicas":1}})";
// Of a restore that is given up: the cluster says so at once.
constexpr std::chrono::seconds kSoon{60};

class RestoreEndTest : public RollTest {
 protected:
  void OnOneHost() {
    hosts_ = {"h1"};
    seed_ = {"--docs", "400", "--indices", "1", "--replicas", "0"};
  }
  void AddIndex(const std::string& index, const std::string& settings = kOneCopy) {
    Call("PUT", "/" + index, settings);
    Call("PUT", "/" + index + "/_doc/1?refresh=true", R"({"kept":true})");
  }
  void Must(const Arguments& command) {
    const Outcome outcome = Drover(command);
    ASSERT_EQ(outcome.exit_code, 0) << outcome.command << "\n" << outcome.out << outcome.err;
  }
};

TEST_F(RestoreEndTest, OfAnIndexThatNoNodeMayHoldEndsWithTheReason) {
  OnOneHost();
  ASSERT_NO_FATAL_FAILURE(Bring("boxes", kNew, {}, {"--style", "plain"}));
  AddIndex("boxed");
  Call("PUT", "/boxed/_settings", R"({"index.routing.allocation.require.box":"warm"})");
  Must({"snapshot", "create", name(), "--name", "boxed1"});
  Call("DELETE", "/boxed");

  const auto begun = std::chrono::steady_clock::now();
  const Outcome restore = Drover({"snapshot", "restore", name(), "boxed1", "boxed", "--yes"});

  EXPECT_NE(restore.exit_code, 0);
  EXPECT_LT(std::chrono::steady_clock::now() - begun, kSoon);
  EXPECT_THAT(restore.Text(), AllOf(HasSubstr("shard 0 of boxed"), HasSubstr("box:\"warm\""),
                                    HasSubstr("delete it"), Not(HasSubstr("empty primary"))));
  Call("DELETE", "/boxed");
  // A sample is not bound to a place.
  Must({"snapshot", "prove", name(), "boxed1", "--sample", "1"});
}

// Index management, or a nightly job, deletes an old index between the plan and its night.
TEST_F(RestoreEndTest, AnIndexThatWasDeletedSinceThePlanNeedsNoBackup) {
  ASSERT_NO_FATAL_FAILURE(Bring("nightly", kOld, {kNew}, {"--style", "plain"}));
  AddIndex("daily", kTwoCopies);
  const std::string file = LabHome() + "/nightly-plan.json";
  Must({"plan", name(), "--to", kNew, "-o", file});
  Call("DELETE", "/daily");

  RollBy({"apply", file, "--yes"}, {.version = kNew});

  const std::vector<json> said = EventsOf("snapshot.without");
  ASSERT_EQ(said.size(), 1U);
  EXPECT_THAT(said[0].value("text", ""), HasSubstr("daily"));
}

class LongRestoreEndTest : public RestoreEndTest {
 protected:
  // With the certificate that Drover does not have.
  void AsAdmin(const std::string& method, const std::string& path, const std::string& body = "{}") {
    const std::string file = ReadText(LabHome() + "/clusters/" + name() + ".yaml");
    const size_t at = file.find("https://");
    ASSERT_NE(at, std::string::npos) << file;
    const std::string endpoint = file.substr(at, file.find_first_of(" ,]\"'\n", at) - at);
    const std::string tls = LabHome() + "/clusters/" + name() + "-tls/";
    const Outcome outcome =
        Execute({"curl", "-sSf", "--cacert", tls + "ca.pem", "--cert", tls + "admin.pem", "--key",
                 tls + "admin-key.pem", "-X", method, "-H", "Content-Type: application/json", "-d",
                 body, endpoint + path});
    ASSERT_EQ(outcome.exit_code, 0) << outcome.err;
  }
};

// The lab's secured nodes keep .plugins-flow-config for the admin certificate, as official images
// keep the indexes of their plugins. One of them took the whole restore down.
TEST_F(LongRestoreEndTest, WhatOnlyTheAdminCertificateRestoresIsLeftOut) {
  OnOneHost();
  ASSERT_NO_FATAL_FAILURE(Bring("kept", kNew, {}, {"--style", "plain"}, "opensearch-security"));
  AddIndex("shop");
  AddIndex(".flow-free");
  AsAdmin("PUT", "/.plugins-flow-config", kOneCopy);
  Must({"snapshot", "create", name(), "--name", "s1"});
  Call("DELETE", "/shop");
  Call("DELETE", "/.flow-free");
  AsAdmin("DELETE", "/.plugins-flow-config");

  const Outcome restore = Drover({"snapshot", "restore", name(), "s1", "--yes"});

  EXPECT_EQ(restore.exit_code, 0) << restore.Text();
  EXPECT_THAT(restore.out, AllOf(HasSubstr("shop"), HasSubstr(".flow-free")));
  EXPECT_THAT(restore.Text(), HasSubstr(".plugins-flow-config is skipped"));
  const Outcome check = Drover({"cluster", "check", name(), "--to", "2.19.4"});
  EXPECT_THAT(check.Text(), HasSubstr("needs the admin certificate"));
}

}  // namespace
}  // namespace drover::lab
