// The Security plugin counts each 401, so a refused login is repeated only rarely.
#include "controller/opensearch/http/refused_logins.h"

#include <gmock/gmock.h>

#include <atomic>
#include <chrono>

#include "common/base/files.h"
#include "controller/opensearch/http/ask_urls.h"
#include "tests/support/temp_folder.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

using std::chrono::minutes;

class LimitedNode {
 public:
  enum class Mode : uint8_t { kRefusing, kAccepting, kDown, kWithoutSecurity };

  std::atomic<Mode> mode = Mode::kRefusing;
  std::atomic<int> failures = 0;
  HttpServer server{[this](const SeenRequest& request) -> Reply {
    if (mode == Mode::kDown) return {.hang_up = true};
    if (request.target == "/_plugins/_security/health")
      return {mode == Mode::kWithoutSecurity ? 400U : 200U};
    if (mode != Mode::kRefusing || request.authorization == "Basic ZHJvdmVyOm5ldw==") return {};
    if (request.target != "/api/status" || !request.authorization.empty()) ++failures;
    return {401, ""};
  }};
};

class RefusedLoginsTest : public ::testing::Test, public Clock {
 protected:
  RefusedLoginsTest() {
    spec_.auth = {"drover", folder_.File("password")};
    StorePassword("outdated");
    StartProcess();
  }
  ~RefusedLoginsTest() override { RememberRefusedLogins("", nullptr); }

  Time Now() override { return now_; }
  void StartProcess() { RememberRefusedLogins(folder_.File("refused"), this); }
  void StorePassword(const std::string& password) {
    EXPECT_EQ(WriteFileAtomically(spec_.auth.password_file, password), OkStatus());
  }
  StatusCode Ask() { return RestClient(spec_, {}).Call({.path = "/"}).status().code(); }

  const drover::testing::TempFolder folder_;
  Time now_ = FromUnixMillis(1'800'000'000'000);
  LimitedNode node_, other_;
  rollout::ClusterSpec spec_ = SpecOf({node_.server.url(), other_.server.url()});
};

TEST_F(RefusedLoginsTest, NoKindOfRequestReachesTheDefaultLimit) {
  const Time end = now_ + minutes(60);
  for (; now_ < end; now_ += Millis(30'000)) {
    StartProcess();
    const std::shared_ptr<ClusterApi> api = ApiOf(spec_);
    EXPECT_EQ(api->Observe().status().code(), StatusCode::kUnauthenticated);
    EXPECT_EQ(api->Health().status().code(), StatusCode::kUnauthenticated);
    EXPECT_EQ(api->Flush().code(), StatusCode::kUnauthenticated);
    EXPECT_EQ(api->Identify().at(1).fault, rollout::AccessFault::kLogin);
    EXPECT_EQ(ApiOf(SpecOf(spec_.endpoints))->Identify().at(0).fault, rollout::AccessFault::kLogin);
  }
  EXPECT_EQ(node_.failures, 6);
  EXPECT_LE(other_.failures, 6);
  EXPECT_THAT(ReadFile(folder_.File("refused")).value(),
              ::testing::Not(::testing::HasSubstr("outdated")));
}

TEST_F(RefusedLoginsTest, AServiceGetsARefusedPasswordOnce) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(AskUrls(spec_, {node_.server.url() + "/api/status"}).at(0),
                ::testing::HasSubstr("answers 401"));
  }
  EXPECT_EQ(node_.failures, 1);
}

TEST_F(RefusedLoginsTest, AnotherStoredPasswordIsSentAtOnce) {
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  StorePassword("new");
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

TEST_F(RefusedLoginsTest, APassingRefusalEndsAfterAMinute) {
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  node_.mode = LimitedNode::Mode::kAccepting;
  EXPECT_EQ(Ask(), StatusCode::kUnauthenticated);
  now_ += minutes(1);
  EXPECT_EQ(Ask(), StatusCode::kOk);
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

TEST_F(RefusedLoginsTest, APersonGetsOneMoreTry) {
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  RetryPassword(spec_.auth.password_file);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Ask(), StatusCode::kUnauthenticated);
  EXPECT_EQ(node_.failures, 2);
  node_.mode = LimitedNode::Mode::kAccepting;
  RetryPassword(spec_.auth.password_file);
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

TEST_F(RefusedLoginsTest, ANodeThatStopsIsSeenDownAndGetsThePasswordWhenItIsBack) {
  spec_.endpoints.pop_back();
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  node_.mode = LimitedNode::Mode::kDown;
  EXPECT_EQ(Ask(), StatusCode::kUnavailable);
  node_.mode = LimitedNode::Mode::kAccepting;
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

TEST_F(RefusedLoginsTest, ANodeThatHasLostItsSecurityIsAskedAtOnce) {
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  node_.mode = LimitedNode::Mode::kWithoutSecurity;
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

TEST_F(RefusedLoginsTest, AClockThatIsSetBackDelaysNoRetry) {
  ASSERT_EQ(Ask(), StatusCode::kUnauthenticated);
  node_.mode = LimitedNode::Mode::kAccepting;
  now_ -= minutes(120);
  EXPECT_EQ(Ask(), StatusCode::kOk);
}

}  // namespace
}  // namespace drover::opensearch
