#include "controller/cli/host_add/retired_nodes.h"

#include <algorithm>
#include <utility>
#include "common/base/printed_commands.h"
#include "common/base/words.h"
#include "common/rpc/channel.h"
#include "controller/cli/answers.h"
#include "controller/cli/commands/clusters/cluster_now.h"
#include "controller/cli/commands/commands.h"
#include "controller/cli/host_add/cluster_plan.h"

namespace drover::cli::host_add {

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
  const v1::Cluster cluster = FetchClusterNow(session, file.name).value_or(v1::Cluster());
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
  const v1::ClusterVerdict& verdict = cluster.verdict();
  // A revoked host gives no copies back, and the others may get theirs only once an upgrade ends.
  const bool are_revoked = std::ranges::none_of(gone, is_enrolled, &local::ServiceRef::host);
  const bool has_replicas = verdict.has_single_copy_shards() && verdict.single_copy_shards() == 0;
  const bool has_all_data = cluster.health() == "green" ||
                            (cluster.health() == "yellow" && (has_replicas || are_revoked));
  if (!gone.empty() && !(has_left && has_all_data)) {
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
