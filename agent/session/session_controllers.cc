// How a session follows the leader of several controllers.
#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/session/session.h"
#include "common/base/log.h"
#include "common/base/words.h"

namespace drover::agent {
namespace {

// Longer than a takeover. After it, the names are resolved again.
constexpr Millis kLeaderWait{15'000};

}  // namespace

std::shared_ptr<grpc::Channel> Session::ChannelToLeader(const HostIdentity& identity) {
  auto channel = std::exchange(kept_channel_, nullptr);
  if (channel == nullptr || identity != kept_identity_) channel = parts_.channels(identity);
  kept_identity_ = identity;
  if (SplitList(identity.Addresses()).size() < 2) return channel;
  for (Millis waited{0}; waited < kLeaderWait && !Stopping(); waited += options_.change_slice) {
    if (channel->WaitForConnected(std::chrono::system_clock::now() + options_.change_slice)) {
      kept_channel_ = channel;
      break;
    }
  }
  // Without a leader, the stream fails and says why.
  return channel;
}

bool Session::LearnControllers(HostIdentity* identity) {
  std::unique_lock lock(mutex_);
  const auto announced = std::exchange(announced_, std::nullopt);
  lock.unlock();
  if (!announced || *announced == identity->controllers) return false;
  // The host may have joined again since.
  if (parts_.identity->Load().value_or(HostIdentity()) != *identity) return false;
  HostIdentity learned = *identity;
  learned.controllers = *announced;
  if (const Status saved = parts_.identity->Save(learned); !saved.ok()) {
    LogError("session",
             "cannot save the controllers' addresses, so this host would miss a "
             "takeover: " +
                 Message(saved));
    return false;
  }
  *identity = learned;
  LogInfo("session", "the controllers are at " + learned.Addresses());
  const std::vector<std::string> dialed = SplitList(address_);
  const bool has_new = std::ranges::any_of(*announced, [&dialed](const std::string& address) {
    return std::ranges::find(dialed, address) == dialed.end();
  });
  if (!has_new) kept_identity_ = learned;
  return has_new;
}

}  // namespace drover::agent
