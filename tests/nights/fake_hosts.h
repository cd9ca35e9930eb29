// The agents of a fleet. Every operation ends at once.
#ifndef DROVER_TESTS_NIGHTS_FAKE_HOSTS_H_
#define DROVER_TESTS_NIGHTS_FAKE_HOSTS_H_

#include <utility>

#include "controller/fleet/agents.h"
#include "controller/fleet/leftovers.h"
#include "tests/nights/site.h"

namespace drover::nights {

class FakeHosts final : public fleet::Agents, public fleet::Leftovers {
 public:
  template <typename T>
  using Done = std::function<void(StatusOr<T>)>;

  explicit FakeHosts(Fleet& all) : fleet_(all) {}
  void set_listener(fleet::AgentListener* listener) { listener_ = listener; }

  std::vector<rollout::HostView> Hosts() override;
  std::optional<rollout::HostView> Host(const std::string& name) override;
  Status Start(const rollout::OperationOrder& order) override;
  void InspectProject(const std::string& host, const std::string& project,
                      const fleet::ProjectQuestion& question, Millis timeout,
                      Done<rollout::ProjectView> done) override;
  void ListTags(const std::string& host, const std::string& image, bool host_only, Millis timeout,
                const Done<fleet::ImageTags>& done) override;
  void ListLeftovers(const std::string& host, Millis timeout,
                     Done<std::vector<fleet::Leftover>> done) override;
  void RemoveLeftover(const std::string& host, const fleet::Leftover& which, Millis timeout,
                      Done<fleet::Leftover> done) override;

  Status Cancel(const std::string& /*host*/, const OperationId& /*id*/) override {
    return OkStatus();
  }
  void Acknowledge(const std::string& /*host*/, const OperationId& /*id*/,
                   uint64_t /*sequence*/) override {}
  void TailLog(const std::string& /*host*/, const std::string& /*project*/,
               const std::string& /*service*/, int /*lines*/, bool /*last_start*/,
               Millis /*timeout*/, Done<fleet::LogChunk> done) override {
    done(fleet::LogChunk());
  }
  void FollowLog(const std::string& /*host*/, const std::string& /*project*/,
                 const std::string& /*service*/, int /*lines*/,
                 std::function<bool(const fleet::LogChunk&)> /*sink*/,
                 std::function<void(Status)> done) override {
    done(OkStatus());
  }

 private:
  std::pair<Site&, Node&> Find(const std::string& host);

  Fleet& fleet_;
  fleet::AgentListener* listener_ = nullptr;
};

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_FAKE_HOSTS_H_
