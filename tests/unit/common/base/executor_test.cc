#include "common/base/executor.h"

#include <gtest/gtest.h>

#include <future>
#include <map>
#include <string>

namespace drover {
namespace {

TEST(ExecutorTest, RunsDelayedJobsInTheOrderOfTheirTime) {
  Executor executor(1, 10);
  std::promise<void> last;
  std::vector<int> order;
  ASSERT_TRUE(executor.Post(
      [&] {
        order.push_back(2);
        last.set_value();
      },
      Millis(30)));
  ASSERT_TRUE(executor.Post([&] { order.push_back(1); }));
  last.get_future().wait();
  executor.Shutdown();
  EXPECT_EQ(order, (std::vector<int>{1, 2}));
}

TEST(ExecutorTest, OneLongJobDoesNotHoldUpAnother) {
  Executor executor(2, 10);
  std::promise<void> release, ran;
  const auto released = release.get_future().share();
  ASSERT_TRUE(executor.Post([released] { released.wait(); }, Millis(20)));
  ASSERT_TRUE(executor.Post([&] { ran.set_value(); }, Millis(20)));
  EXPECT_EQ(ran.get_future().wait_for(std::chrono::seconds(10)), std::future_status::ready);
  release.set_value();
}

TEST(ExecutorTest, ShutdownRunsWhatIsDueAndDropsTheRest) {
  Executor executor(1, 10);
  std::promise<void> release;
  const auto released = release.get_future().share();
  bool due = false, later = false;
  ASSERT_TRUE(executor.Post([released] { released.wait(); }));
  ASSERT_TRUE(executor.Post([&] { due = true; }));
  ASSERT_TRUE(executor.Post([&] { later = true; }, Millis(3'600'000)));
  release.set_value();
  executor.Shutdown();
  EXPECT_TRUE(due);
  EXPECT_FALSE(later);
  EXPECT_FALSE(executor.Post([] {}));
}

TEST(ExecutorTest, RefusesMoreThanItsLimit) {
  std::promise<void> release, begun;
  const auto released = release.get_future().share();
  Executor executor(1, 2);
  ASSERT_TRUE(executor.Post([&] {
    begun.set_value();
    released.wait();
  }));
  begun.get_future().wait();
  EXPECT_TRUE(executor.Post([] {}));
  EXPECT_TRUE(executor.Post([] {}));
  EXPECT_FALSE(executor.Post([] {}));
  release.set_value();
}

TEST(ExecutorTest, CallReturnsTheResultOrTheFallback) {
  Executor loop;
  std::vector<int> order;
  for (int i = 0; i < 3; ++i) loop.Post([&order, i] { order.push_back(i); });
  EXPECT_EQ(loop.Call<std::vector<int>>([&] { return order; }, {}), (std::vector<int>{0, 1, 2}));
  loop.Stop();
  EXPECT_EQ(loop.Call<int>([] { return 1; }, -1), -1);
}

TEST(ExecutorTest, CancelDropsWaitingTasksAndDoesNotWaitForRunningOnes) {
  std::promise<void> started, release;
  bool ran = false;
  Executor executor;
  executor.PostKeyed("a", [&] {
    started.set_value();
    release.get_future().wait();
  });
  started.get_future().wait();
  executor.PostKeyed("a", [&] { ran = true; });
  executor.Post([&] { ran = true; });
  executor.Cancel();
  EXPECT_FALSE(executor.WaitIdle(Millis(1)));
  release.set_value();
  EXPECT_TRUE(executor.WaitIdle(Millis(10'000)));
  EXPECT_FALSE(executor.PostKeyed("a", [&] { ran = true; }));
  EXPECT_FALSE(ran);
}

TEST(ExecutorTest, ShutdownRunsWhatTasksPost) {
  Executor executor;
  int runs = 0;
  std::function<void()> again = [&] {
    if (++runs < 1'000) executor.Post(again);
  };
  executor.Post(again);
  executor.Shutdown();
  EXPECT_EQ(runs, 1'000);
}

TEST(ExecutorTest, RunsTheTasksOfAKeyInOrder) {
  std::map<std::string, std::vector<int>> seen = {{"a", {}}, {"b", {}}, {"c", {}}};
  std::vector<int> expected;
  Executor executor(4);
  for (int i = 0; i < 100; ++i) {
    expected.push_back(i);
    for (auto& one : seen) executor.PostKeyed(one.first, [&one, i] { one.second.push_back(i); });
  }
  executor.Shutdown();
  for (const auto& [key, order] : seen) EXPECT_EQ(order, expected) << key;
}

TEST(ExecutorTest, OneKeyCannotTakeAllThreads) {
  std::promise<void> release, ran;
  const std::shared_future<void> released = release.get_future().share();
  Executor executor(3, 100, 2);
  for (int i = 0; i < 50; ++i) executor.PostKeyed("dead", [released] { released.wait(); });
  executor.PostKeyed("healthy", [&] { ran.set_value(); });
  EXPECT_EQ(ran.get_future().wait_for(Millis(10'000)), std::future_status::ready);
  release.set_value();
}

}  // namespace
}  // namespace drover
