// The simulator's agents and hosts, behind the interfaces of the gateway.
#ifndef DROVER_TESTS_COMMANDS_SITE_HOSTS_H_
#define DROVER_TESTS_COMMANDS_SITE_HOSTS_H_

#include <map>
#include <memory>

#include "controller/fleet/agents.h"
#include "controller/fleet/leftovers.h"
#include "tests/commands/site.h"
#include "tests/simulation/sim_agent.h"

namespace drover::commands {

class SiteHosts final : public fleet::Agents, public fleet::Leftovers {
 public:
  template <typename T>
  using Done = std::function<void(StatusOr<T>)>;

  explicit SiteHosts(Fleet& all);

  // The agents connect to it, and repeat their unacknowledged events. Null: it has stopped.
  void SetListener(fleet::AgentListener* listener);
  // The machine loses power, and is back after that time.
  void Reboot(const std::string& host, Millis away);
  // It is gone, with its node, until it is set again.
  void SetReachable(const std::string& host, bool reachable);
  [[nodiscard]] bool IsReachable(const std::string& host) const {
    return links_.at(host).reachable;
  }

  std::vector<rollout::HostView> Hosts() override;
  std::optional<rollout::HostView> Host(const std::string& name) override;
  Status Start(const rollout::OperationOrder& order) override;
  Status Cancel(const std::string& host, const OperationId& id) override;
  void Acknowledge(const std::string& host, const OperationId& id, uint64_t sequence) override;
  void InspectProject(const std::string& host, const std::string& project,
                      const fleet::ProjectQuestion& question, Millis timeout,
                      Done<rollout::ProjectView> done) override;
  // Every release is old enough for the shipped units.
  void ReadImageAge(const std::string& /*host*/, const std::string& /*image*/, Millis /*timeout*/,
                    const std::function<void(StatusOr<Millis>)>& done) override {
    done(Millis(std::chrono::days(30)));
  }
  void ListTags(const std::string& host, const std::string& image, bool host_only, Millis timeout,
                const Done<fleet::ImageTags>& done) override;
  void TryStart(const std::string& host, const std::string& project,
                const rollout::TrialStart& trial, const Done<rollout::OperationEnd>& done) override;
  void TailLog(const std::string& host, const std::string& project, const std::string& service,
               int lines, bool last_start, Millis timeout, Done<fleet::LogChunk> done) override;
  void FollowLog(const std::string& host, const std::string& project, const std::string& service,
                 int lines, std::function<bool(const fleet::LogChunk&)> sink,
                 std::function<void(Status)> done) override;
  void ListLeftovers(const std::string& host, Millis timeout,
                     Done<std::vector<fleet::Leftover>> done) override;
  void RemoveLeftover(const std::string& host, const fleet::Leftover& which, Millis timeout,
                      Done<fleet::Leftover> done) override;

 private:
  struct Link {
    Site* site = nullptr;
    SimHost* host = nullptr;
    std::unique_ptr<simulation::SimAgent> agent = nullptr;
    bool reachable = true;
    std::map<OperationId, rollout::Verb> unfinished = {};
  };

  void SendEnd(Link& link, const OperationId& id, const rollout::OperationEnd& end);
  void Connect(Link& link);
  // Calls `done` with the answer of `read`, unless the host is away.
  template <typename T>
  void Ask(const std::string& host, const Done<T>& done, const std::function<T(Link&)>& read);

  Fleet& fleet_;
  std::map<std::string, Link> links_;
  fleet::AgentListener* listener_ = nullptr;
};

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SITE_HOSTS_H_
