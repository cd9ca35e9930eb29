// Registrations against a fake of an S3 repository that gives the replies of a real node.
#include "controller/opensearch/snapshots/repositories.h"

#include <gmock/gmock.h>

#include <mutex>

#include "controller/opensearch/snapshots/refill.h"
#include "controller/opensearch/snapshots/upgrade_snapshots.h"
#include "tests/unit/opensearch/helpers.h"
#include "tests/unit/opensearch/unused_cluster_api.h"

namespace drover::opensearch {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kNotVerified[] = R"({"error":{"type":"repository_verification_exception",
  "reason":"[r] path [a] is not accessible on cluster-manager node",
  "caused_by":{"type":"i_o_exception","reason":"Unable to upload object [a/master.dat]",
  "caused_by":{"type":"s3_exception","reason":"The request signature does not match"}}}})";
constexpr char kNotListed[] = R"({"error":{"type":"repository_exception",
  "reason":"[r] Could not determine repository generation from root blobs"}})";
constexpr char kDisabled[] = R"({"error":{"type":"repository_exception","reason":"[r] Could not )"
                             R"(read repository data because the contents of the repository do )"
                             R"(not match its expected state."}})";

class S3RepositoryTest : public ::testing::Test {
 protected:
  static Reply Missing(const std::string& type) {
    return {404, json{{"error", {{"type", type}, {"reason", "missing"}}}}.dump()};
  }
  bool HasKeys(const std::string& name) {
    return keys_in_keystore || registered[name]["settings"].contains("access_key");
  }

  Reply AnswerForRepository(const SeenRequest& seen, const std::string& name) {
    if (seen.method == "PUT") {
      registered[name] = json::parse(seen.body);
      return HasKeys(name) ? Reply() : Reply{500, kNotVerified};
    }
    if (!registered.contains(name)) return Missing("repository_missing_exception");
    json shown = registered[name];
    shown["settings"].erase("access_key");
    if (seen.method == "DELETE") registered.erase(name);
    if (seen.method == "DELETE" && name == "r") disabled = false;
    return {200, json{{name, shown}}.dump()};
  }

  Reply Answer(const SeenRequest& seen) {
    const std::lock_guard lock(mutex);
    const std::string path = seen.Line().substr(seen.method.size() + 1);
    if (path == "/_snapshot") return {200, registered.dump()};
    if (!path.starts_with("/_snapshot/")) return {};
    const std::string rest = path.substr(std::string("/_snapshot/").size());
    const std::string name = rest.substr(0, rest.find('/'));
    if (rest == name) return AnswerForRepository(seen, name);
    if (!registered.contains(name)) return Missing("repository_missing_exception");
    if (rest.ends_with("/_status")) return {200, R"({"snapshots":[]})"};
    if (rest.ends_with("/_verify")) return {200, R"({"nodes":{"n1":{"name":"os-1"}}})"};
    if (disabled && name == "r") return {500, kDisabled};
    if (!HasKeys(name)) return {500, kNotListed};
    if (!rest.ends_with("/drover-1") || registered[name]["settings"]["bucket"] != "backups") {
      return Missing("snapshot_missing_exception");
    }
    return {200, R"({"snapshots":[{"snapshot":"drover-1","state":"SUCCESS"}]})"};
  }

  void RegisterWithKeys(const json& more = json::object()) {
    registered["r"] = {{"type", "s3"}, {"settings", {{"bucket", "backups"}, {"access_key", "k"}}}};
    registered["r"]["settings"].update(more);
  }

  std::mutex mutex;
  json registered = json::object();
  bool keys_in_keystore = false, disabled = false;
  rollout::RepositorySpec stored{"r", "s3", {{"bucket", "backups"}}};
  HttpServer server{[this](const SeenRequest& seen) { return Answer(seen); }};
  std::shared_ptr<ClusterApi> api = ApiOf(SpecOf({server.url()}));
};

TEST_F(S3RepositoryTest, ANewRepositoryStaysOnlyIfItWorks) {
  EXPECT_THAT(Message(RegisterNewRepository(*api, stored)), HasSubstr("signature does not match"));
  EXPECT_TRUE(registered.empty());
  keys_in_keystore = true;
  EXPECT_TRUE(RegisterNewRepository(*api, stored).ok());
  EXPECT_TRUE(registered.contains("r"));
}

TEST_F(S3RepositoryTest, AProbeFindsHiddenKeysAndLeavesNothing) {
  RegisterWithKeys();
  const json before = registered;
  const Status status = api->ProbeRepository(stored, "");
  EXPECT_EQ(status.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("s3_exception: The request signature does not match"));
  EXPECT_EQ(registered, before);

  keys_in_keystore = true;
  EXPECT_TRUE(api->ProbeRepository(stored, "").ok());
  EXPECT_TRUE(api->ProbeRepository(stored, "drover-1").ok());
  EXPECT_EQ(registered, before);
  for (const SeenRequest& seen : server.requests()) {
    if (seen.method != "PUT") continue;
    EXPECT_EQ(json::parse(seen.body)["settings"]["readonly"], "true");
  }
}

TEST_F(S3RepositoryTest, APlaceholderForASecretIsNeverSent) {
  stored.settings["endpoint"] = rollout::kOmittedSecret;
  EXPECT_EQ(api->ProbeRepository(stored, "").code(), StatusCode::kFailedPrecondition);
  EXPECT_TRUE(server.requests().empty());
}

TEST_F(S3RepositoryTest, AnInventoryDoesNotRecordAProbe) {
  RegisterWithKeys();
  registered[kProbeRepository] = registered["r"];
  EXPECT_EQ(api->ReadContents(false).repositories.size(), 1U);
}

TEST_F(S3RepositoryTest, ARollbackIsValidatedWithTheStoredSettings) {
  rollout::SnapshotView snapshot;
  snapshot.name = "drover-1";
  rollout::RepositoryView view;
  view.name = "r";
  view.type = "s3";
  view.settings = stored.settings;
  EXPECT_THAT(Message(ValidateRefill(*api, snapshot, view)),
              HasSubstr("repository r cannot be read with the settings that Drover has stored"));
  keys_in_keystore = true;
  EXPECT_TRUE(ValidateRefill(*api, snapshot, view).ok());
  view.settings["bucket"] = "moved";
  EXPECT_THAT(Message(ValidateRefill(*api, snapshot, view)),
              HasSubstr("does not contain snapshot drover-1"));
}

TEST_F(S3RepositoryTest, TheOwnersRegistrationWithKeysIsNeverOverwritten) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_THAT(Message(EnsureReadableRepository(*api, stored, "drover-1")),
                AllOf(HasSubstr("if its keys were in its settings"), HasSubstr("PUT _snapshot/r")));
  }
  RegisterWithKeys({{"region", "eu"}});
  const json owners = registered;
  EXPECT_TRUE(EnsureReadableRepository(*api, stored, "drover-1").ok());
  EXPECT_THAT(Message(RestoreRegistration(*api, stored)), HasSubstr("PUT _snapshot/r"));
  EXPECT_EQ(registered, owners);
  EXPECT_EQ(server.Count("PUT /_snapshot/r"), 1);
}

TEST_F(S3RepositoryTest, ARegistrationWithoutTheSnapshotIsReplaced) {
  keys_in_keystore = true;
  RegisterWithKeys({{"bucket", "other"}});
  EXPECT_TRUE(EnsureReadableRepository(*api, stored, "drover-1").ok());
  EXPECT_EQ(registered["r"]["settings"]["bucket"], "backups");
  stored.settings["compress"] = "true";
  EXPECT_TRUE(RestoreRegistration(*api, stored).ok());
  EXPECT_EQ(registered["r"]["settings"]["compress"], "true");
}

TEST_F(S3RepositoryTest, ADisabledRepositoryIsRegisteredAnewUnlessThatLosesItsKeys) {
  RegisterWithKeys();
  const json owners = registered;
  disabled = true;
  EXPECT_THAT(Message(RestoreRegistration(*api, stored)), HasSubstr("PUT _snapshot/r"));
  EXPECT_EQ(registered, owners);
  EXPECT_THAT(api->VerifyRepository("r")->verify_error, HasSubstr("has disabled the repository"));

  keys_in_keystore = true;
  EXPECT_TRUE(RestoreRegistration(*api, stored).ok());
  EXPECT_TRUE(api->VerifyRepository("r")->verified);
}

TEST_F(S3RepositoryTest, ARepositoryThatCannotBeReadIsNeitherVerifiedNorRestored) {
  registered["r"] = {{"type", "s3"}, {"settings", {{"bucket", "backups"}}}};
  const auto view = api->VerifyRepository("r");
  EXPECT_FALSE(view->verified);
  EXPECT_THAT(view->verify_error, HasSubstr("Could not determine repository generation"));
  const Status restored = RestoreRegistration(*api, stored);
  EXPECT_EQ(restored.code(), StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(restored), HasSubstr("cannot be read"));
}

TEST_F(S3RepositoryTest, OnlyADisabledRepositoryFailsTheSnapshotAtOnce) {
  registered["r"] = {{"type", "s3"}, {"settings", json::object()}};
  EXPECT_FALSE(AsFailedSnapshot(api->BeginSnapshot("r", "drover-2")));
  disabled = true;
  for (const Status& error :
       {api->BeginSnapshot("r", "drover-2"), api->GetSnapshot("r", "drover-2").status()}) {
    EXPECT_THAT(AsFailedSnapshot(error).value_or(rollout::SnapshotView()).failures,
                ElementsAre(HasSubstr("another cluster may be writing")));
  }
  std::vector<std::string> left;
  EXPECT_TRUE(RemoveSnapshot(*api, {"r", "drover-2"}, &left).ok());
  EXPECT_THAT(left, ElementsAre(HasSubstr("repository r is disabled")));
}

// It refuses every registration.
class ClusterWithWritableRepository final : public UnusedClusterApi {
 public:
  rollout::ClusterContents ReadContents(bool /*count*/) override {
    rollout::ClusterContents contents;
    contents.repositories_error.clear();
    contents.repositories.emplace_back().name = "nightly";
    return contents;
  }
  StatusOr<rollout::RepositoryView> GetRepository(const std::string& /*name*/) override {
    return rollout::RepositoryView();
  }
  Status DeleteRepository(const std::string& /*name*/) override { return deletion; }

  Status deletion;
};

TEST(RestoredRepositoriesTest, ACopyUnregistersWhatStaysWritableOrFails) {
  ClusterWithWritableRepository cluster;
  EXPECT_THAT(AdaptRestoredRepositories(cluster, /*is_copy=*/true).value(),
              ElementsAre(HasSubstr("is not registered here")));
  cluster.deletion = FailedPrecondition("it is in use");
  EXPECT_FALSE(AdaptRestoredRepositories(cluster, /*is_copy=*/true).ok());
}

}  // namespace
}  // namespace drover::opensearch
