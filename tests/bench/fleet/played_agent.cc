#include "tests/bench/fleet/played_agent.h"

#include <algorithm>
#include <utility>

#include "common/rpc/channel.h"
#include "common/rpc/limits.h"
#include "common/rpc/proto_time.h"

namespace drover::bench {
namespace {

namespace pb = agent::v1;

constexpr size_t kHostsOfACluster = 3;

HostWords WordsOf(const std::vector<Identity>& hosts, size_t number) {
  const size_t first = number - number % kHostsOfACluster;
  std::string seeds;
  for (size_t i = first; i < std::min(first + kHostsOfACluster, hosts.size()); ++i) {
    seeds += (seeds.empty() ? "" : ",") + hosts[i].name;
  }
  return {hosts[number].name, "search-" + std::to_string(first / kHostsOfACluster), seeds};
}

}  // namespace

PlayedAgent::PlayedAgent(Stage& stage, size_t number)
    : stage_(stage),
      identity_(stage.identities.hosts[number]),
      words_(WordsOf(stage.identities.hosts, number)),
      random_(static_cast<unsigned>(number) + 1),
      backoff_([this] { return std::uniform_real_distribution<double>()(random_); }) {}

void PlayedAgent::Connect() {
  const auto channel = rpc::MakeTlsChannel(
      stage_.address, {stage_.identities.authority, identity_.key, identity_.certificate_chain});
  const auto stream = agent::ControlStream::Make(
      channel, [](const std::string&) { return 0; }, this);
  std::unique_lock lock(mutex_);
  stream_ = stream;
  const int attempt = ++attempt_;
  const uint64_t epoch = epoch_;
  lock.unlock();
  stream->Open(words_.Hello(epoch, clock_.Now()));
  stage_.timers.Post([this, attempt] { GiveUpUnlessWelcome(attempt); }, rpc::kHandshakeTimeout);
}

void PlayedAgent::GiveUpUnlessWelcome(int attempt) {
  std::unique_lock lock(mutex_);
  const auto late = attempt == attempt_ && !welcome_ ? stream_ : nullptr;
  lock.unlock();
  if (late != nullptr) late->Close();
}

void PlayedAgent::OnMessage(pb::ControllerMessage message) {
  if (message.has_welcome()) return OnWelcome(message.welcome());
  if (!message.has_query()) return;
  pb::AgentMessage answer;
  *answer.mutable_query_result() = words_.Answer(message.query());
  std::unique_lock lock(mutex_);
  const auto stream = stream_;
  lock.unlock();
  if (stream != nullptr) stream->Send(std::move(answer));
}

void PlayedAgent::OnWelcome(const pb::Welcome& welcome) {
  std::unique_lock lock(mutex_);
  if (std::exchange(welcome_, true)) return;
  epoch_ = welcome.epoch();
  window_ = ToMillis(welcome.reconnect_window());
  const int attempt = attempt_;
  lock.unlock();
  stage_.scores.Connected();
  stage_.timers.Post([this, attempt] { Report(attempt); }, rpc::kReportInterval);
}

void PlayedAgent::Report(int attempt) {
  std::unique_lock lock(mutex_);
  const auto stream = attempt == attempt_ && welcome_ ? stream_ : nullptr;
  lock.unlock();
  if (stream == nullptr) return;
  stream->SendReport(words_.Report(clock_.Now()));
  stage_.timers.Post([this, attempt] { Report(attempt); }, rpc::kReportInterval);
}

void PlayedAgent::OnClosed(const grpc::Status& status) {
  std::unique_lock lock(mutex_);
  const bool was_welcome = std::exchange(welcome_, false);
  lock.unlock();
  stage_.scores.Closed(was_welcome, status.error_message());
  // The stream is let go outside of its own reaction.
  stage_.timers.Post([this, was_welcome] {
    std::unique_lock held(mutex_);
    const auto gone = std::exchange(stream_, nullptr);
    backoff_.SetWindow(window_);
    held.unlock();
    if (was_welcome) backoff_.Reset();
    stage_.timers.Post([this] { Connect(); }, backoff_.Next());
  });
}

}  // namespace drover::bench
