#include "controller/cli/local/calls.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <utility>

#include "drover/control/v1/campaign.grpc.pb.h"

namespace drover::cli::local {

std::unique_ptr<Connection> ConnectIfListening(const LocalState& state) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  state.Socket().copy(address.sun_path, sizeof(address.sun_path) - 1);
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return nullptr;
  const int result = ::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  ::close(fd);
  if (result != 0) return nullptr;
  Target target;
  target.address = "unix://" + state.Socket();
  StatusOr<std::unique_ptr<Connection>> connection = Connection::Open(target);
  return connection.ok() ? *std::move(connection) : nullptr;
}

StatusOr<v1::Host> GetLocalHost(Connection& connection) {
  DROVER_ASSIGN_OR_RETURN(
      const v1::ListHostsResponse response,
      Ask(connection.fleet(), &v1::FleetService::Stub::ListHosts, v1::ListHostsRequest()));
  for (const v1::Host& host : response.hosts()) {
    if (host.name() == kLocalHost && !host.revoked()) return host;
  }
  return NotFound("the local agent is not enrolled");
}

StatusOr<std::vector<OpenWork>> ListOpenWork(Connection& connection) {
  // The stub borrows the connection's channel.
  v1::CampaignService::Stub stub(std::shared_ptr<grpc::ChannelInterface>(
      std::shared_ptr<grpc::ChannelInterface>(), &connection.channel()));
  v1::ListCampaignsRequest open_campaigns;
  open_campaigns.set_open_only(true);
  DROVER_ASSIGN_OR_RETURN(const v1::ListCampaignsResponse campaigns,
                          Ask(stub, &v1::CampaignService::Stub::ListCampaigns, open_campaigns));
  v1::ListRolloutsRequest open_rollouts;
  open_rollouts.set_open_only(true);
  DROVER_ASSIGN_OR_RETURN(
      const v1::ListRolloutsResponse rollouts,
      Ask(connection.rollouts(), &v1::RolloutService::Stub::ListRollouts, open_rollouts));
  std::vector<OpenWork> work;
  for (const v1::Campaign& one : campaigns.campaigns()) {
    work.push_back({one.id(), one.cluster(), one.kind(), one.to_version(), true});
  }
  for (const v1::Rollout& one : rollouts.rollouts()) {
    work.push_back({one.id(), one.cluster(), one.kind(), one.to_version()});
    work.back().sequence = one.sequence();
    work.back().is_repair = one.repair();
    work.back().is_backup = one.backup_only();
    work.back().is_restore = one.restores_backup();
    if (one.state() == v1::ROLLOUT_STATE_PAUSED) work.back().paused_at = one.sequence();
    work.back().paused_by_failure =
        one.pause_cause() == v1::PAUSE_CAUSE_FAILURE && one.holds_size() <= 1;
    for (const v1::MemberProgress& member :
         one.members().empty() ? one.companions() : one.members()) {
      work.back().images.insert(member.to_image());
    }
  }
  return work;
}

bool IsBusy(Connection& connection, const std::string& cluster) {
  const auto open = ListOpenWork(connection);
  return !open.ok() || std::ranges::count(*open, cluster, &OpenWork::cluster) > 0;
}

}  // namespace drover::cli::local
