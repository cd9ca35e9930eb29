#include "controller/cli/host_add/retired_nodes.h"

#include <algorithm>
#include <utility>
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "common/rpc/channel.h"
#include "controller/cli/answers.h"
#include "controller/cli/commands/cluster_now.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/host_add/cluster_plan.h"

namespace drover::cli::host_add {
namespace {

bool HasAllCopies(const v1::Cluster& cluster) {
  const v1::ClusterVerdict& verdict = cluster.verdict();
  return cluster.health() == "green" ||
         (cluster.health() == "yellow" && verdict.has_single_copy_shards() &&
          verdict.single_copy_shards() == 0);
}

// While the other nodes make progress with replacing the lost copies.
v1::Cluster AwaitCopies(Session& session, v1::Cluster cluster) {
  // OpenSearch first waits a minute for the node, and a rollout may have to pause.
  constexpr Millis kStall = std::chrono::minutes(3), kPoll = std::chrono::seconds(2);
  const auto may_recover = [&cluster] {
    return cluster.health() == "yellow" && cluster.nodes_size() > 1 && !HasAllCopies(cluster);
  };
  if (may_recover())
    session.Say("Waiting for " + cluster.name() + " to replace the lost shard copies, or for " +
                FormatDuration(kStall) + " without progress.");
  for (Millis stalled{}; may_recover() && stalled < kStall; stalled += kPoll) {
    session.env().sleep(kPoll);
    const uint32_t before = cluster.verdict().single_copy_shards();
    cluster = FetchClusterNow(session, cluster.name()).value_or(cluster);
    if (cluster.verdict().single_copy_shards() < before) stalled = {};
  }
  return cluster;
}

}  // namespace

StatusOr<std::vector<local::ServiceRef>> FindRetiredServices(Session& session,
                                                             const local::ClusterFile& file) {
  v1::ListHostsResponse hosts;
  DROVER_RETURN_IF_ERROR(
      rpc::FromGrpc(AllHosts(session.connection(), session.Patience(), true, hosts)));
  const auto is_enrolled = [&hosts](const std::string& name) {
    return std::ranges::any_of(hosts.hosts(), [&name](const v1::Host& host) {
      return host.name() == name && !host.revoked();
    });
  };
  v1::Cluster cluster = FetchClusterNow(session, file.name).value_or(v1::Cluster());
  std::vector<local::ServiceRef> gone;
  for (const v1::ClusterMember& node : cluster.members()) {
    const v1::MemberRef& place = node.member();
    if (node.node_id().empty() && (!is_enrolled(place.host()) || node.health().lacks_container()))
      gone.push_back({place.host(), place.project(), place.service()});
    const auto host = std::ranges::find_if(hosts.hosts(), [&place](const v1::Host& one) {
      return one.name() == place.host() && !one.revoked() && !one.connected();
    });
    if (node.node_id().empty() && host != hosts.hosts().end())
      session.Say("Host " + place.host() + " is not connected. If it is gone for good, run " +
                      printed::RevokeHost(place.host()) + ", and then this command again.",
                  Tone::kWarn);
  }
  const bool has_left =
      std::cmp_less_equal(cluster.nodes_size(), file.members.size() - gone.size());
  if (!gone.empty() && has_left) cluster = AwaitCopies(session, std::move(cluster));
  if (!gone.empty() && !(has_left && HasAllCopies(cluster))) {
    session.Say(ListInWords(ServicesNotIn(gone, {})) + " stays in the cluster file, because " +
                    file.name +
                    (cluster.health().empty() ? " does not answer"
                     : has_left ? " is " + cluster.health() + ", and may still need its data"
                                : " may still have that node") +
                    ".",
                Tone::kWarn);
    gone.clear();
  }
  for (const local::ServiceRef& companion : file.companions) {
    if (!is_enrolled(companion.host)) gone.push_back(companion);
  }
  return gone;
}

}  // namespace drover::cli::host_add
