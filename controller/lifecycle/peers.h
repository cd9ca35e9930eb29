// What a controller on PostgreSQL knows about the others. It reports its self-check to them, and
// chooses the successor for a hand-over.
#ifndef DROVER_CONTROLLER_LIFECYCLE_PEERS_H_
#define DROVER_CONTROLLER_LIFECYCLE_PEERS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "common/base/executor.h"
#include "common/rpc/channel.h"
#include "controller/jobs/controllers.h"
#include "controller/lifecycle/restart.h"
#include "controller/lifecycle/self_check.h"
#include "controller/store/roster.h"

namespace drover::lifecycle {

// Thread safe.
class Peers final : public jobs::Controllers {
 public:
  // Reports once before it returns. `restarter` must outlive it.
  Peers(const store::PostgresOptions& options, std::string own_address, rpc::IdentityFiles identity,
        const Restarter& restarter);

  // Whether this controller lacks nothing that the leader has.
  bool IsFit();
  // The address and the term, as last read.
  std::pair<std::string, int64_t> Leader();
  // Reads the list again without waiting for the next poll.
  void RefreshSoon();
  // A new channel, with this controller's certificate.
  StatusOr<std::shared_ptr<grpc::Channel>> Dial(const std::string& address) const;
  // Of all controllers; empty if there is no other.
  std::vector<std::string> AddressesForAgents();

  // For the leader. `tell_agents` gets AddressesForAgents now, and then repeatedly until it is
  // replaced.
  void TellAgents(std::function<void(const std::vector<std::string>&)> tell_agents);
  // What a hand-over would harm.
  struct Obstacles {
    std::vector<std::string> jobs;
    std::string commit_problem;
  };
  void SetObstacles(std::function<Obstacles()> obstacles) { obstacles_ = std::move(obstacles); }
  std::string Metrics();  // in Prometheus format

  std::string Addresses() override;
  void Describe(control::v1::GetControllerResponse* response) override;
  StatusOr<std::string> ChooseSuccessor(const control::v1::HandOverRequest& request) override;
  void HandOver(const std::string& successor) override;

 private:
  void Poll();
  void Refresh();
  StatusOr<store::RosterView> ReportAndRead();
  Status CheckSuccessor(const control::v1::ControllerStatus& standby) const;

  const store::PostgresOptions options_;
  const std::string own_address_;
  const rpc::IdentityFiles identity_;
  const Restarter& restarter_;
  std::function<Obstacles()> obstacles_;  // set before the first call

  // On thread_.
  store::Roster roster_;
  SelfCheck self_check_;
  std::string own_problems_;
  Millis next_check_{0};
  Millis next_report_{0};
  Millis address_shared_until_{0};

  std::mutex mutex_;
  store::RosterView view_;  // guarded by mutex_, like read_at_
  Millis read_at_{0};
  std::mutex tell_mutex_;  // held while tell_agents_ runs
  std::function<void(const std::vector<std::string>&)> tell_agents_;

  Executor hand_over_;
  Executor thread_;
};

}  // namespace drover::lifecycle

#endif  // DROVER_CONTROLLER_LIFECYCLE_PEERS_H_
