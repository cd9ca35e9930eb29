#include "controller/opensearch/http/change_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "controller/opensearch/http/rest_client.h"
#include "tests/unit/opensearch/helpers.h"

namespace drover::opensearch {
namespace {

class ChangeGuardTest : public ::testing::Test {
 protected:
  ChangeGuardTest() {
    GuardChanges([this] {
      if (!allowed_) ++refusals_;
      return allowed_.load();
    });
  }
  ~ChangeGuardTest() override { GuardChanges(nullptr); }

  std::future<StatusOr<RestAnswer>> Put(RestClient& client) {
    return std::async(std::launch::async, [&client] {
      return client.Call({.method = "PUT", .path = "/index", .body = "{}", .repeatable = false});
    });
  }

  std::atomic<bool> allowed_{false};
  std::atomic<int> refusals_{0};
};

TEST_F(ChangeGuardTest, AChangeWaitsForTheLeaseAndAReadDoesNot) {
  HttpServer server([](const SeenRequest&) { return Reply(); });
  RestClient client(SpecOf({server.url()}), {});
  auto put = Put(client);
  while (refusals_ < 2 && put.wait_for(Millis(10)) != std::future_status::ready) {
  }
  EXPECT_TRUE(client.Call({.path = "/_cluster/health"}).ok());
  EXPECT_EQ(server.Count("PUT /index"), 0);
  allowed_ = true;
  EXPECT_TRUE(put.get().ok());
  EXPECT_EQ(server.Count("PUT /index"), 1);
}

TEST_F(ChangeGuardTest, AShutdownEndsTheWaitButNotAnAllowedChange) {
  HttpServer server([](const SeenRequest&) { return Reply(); });
  RestClient client(SpecOf({server.url()}), {});
  auto put = Put(client);
  ReleaseChangeGuard();
  EXPECT_FALSE(put.get().ok());
  EXPECT_EQ(server.Count("PUT /index"), 0);
  allowed_ = true;
  EXPECT_TRUE(Put(client).get().ok());
}

TEST_F(ChangeGuardTest, AChangeThatOutlastsTheLeaseIsCanceledAndNotRepeated) {
  std::promise<void> done;
  HttpServer server([this, finished = done.get_future().share()](const SeenRequest&) {
    allowed_ = false;
    finished.wait();
    return Reply();
  });
  RestClient client(SpecOf({server.url()}), {});
  allowed_ = true;
  const Status status = Put(client).get().status();
  done.set_value();
  EXPECT_THAT(Message(status), ::testing::AllOf(::testing::HasSubstr("lease"),
                                                ::testing::HasSubstr("not known whether")));
}

}  // namespace
}  // namespace drover::opensearch
