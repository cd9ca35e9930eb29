// Hosts of which a test uses a few calls: it overrides those; the others take orders and say
// nothing.
#ifndef DROVER_TESTS_UNIT_DRIVER_SILENT_HOSTS_H_
#define DROVER_TESTS_UNIT_DRIVER_SILENT_HOSTS_H_

#include <functional>
#include <string>
#include <vector>

#include "controller/fleet/agents.h"
#include "controller/fleet/leftovers.h"

namespace drover::driver {

class SilentHosts : public fleet::Agents {
 public:
  std::vector<rollout::HostView> Hosts() override { return {}; }
  Status Start(const rollout::OperationOrder&) override { return OkStatus(); }
  Status Cancel(const std::string&, const OperationId&) override { return OkStatus(); }
  void Acknowledge(const std::string&, const OperationId&, uint64_t) override {}
  void InspectProject(const std::string&, const std::string&, const fleet::ProjectQuestion&, Millis,
                      std::function<void(StatusOr<rollout::ProjectView>)> done) override {
    done(Unavailable("fake"));
  }
  void TailLog(const std::string&, const std::string&, const std::string&, int, bool, Millis,
               std::function<void(StatusOr<fleet::LogChunk>)> done) override {
    done(Unavailable("fake"));
  }
  void FollowLog(const std::string&, const std::string&, const std::string&, int,
                 std::function<bool(const fleet::LogChunk&)>,
                 std::function<void(Status)> done) override {
    done(Unavailable("fake"));
  }
};

class NoLeftovers final : public fleet::Leftovers {
 public:
  void ListLeftovers(const std::string&, Millis,
                     std::function<void(StatusOr<std::vector<fleet::Leftover>>)> done) override {
    done(Unavailable("fake"));
  }
  void RemoveLeftover(const std::string&, const fleet::Leftover&, Millis,
                      std::function<void(StatusOr<fleet::Leftover>)> done) override {
    done(Unavailable("fake"));
  }
};

}  // namespace drover::driver

#endif  // DROVER_TESTS_UNIT_DRIVER_SILENT_HOSTS_H_
