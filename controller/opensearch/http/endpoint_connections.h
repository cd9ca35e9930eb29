// The connections to the endpoints of one cluster, and what they have shown of each.
#ifndef DROVER_CONTROLLER_OPENSEARCH_HTTP_ENDPOINT_CONNECTIONS_H_
#define DROVER_CONTROLLER_OPENSEARCH_HTTP_ENDPOINT_CONNECTIONS_H_

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "controller/fleet/tunnels.h"
#include "controller/opensearch/http/curl_lane.h"

namespace drover::opensearch {

// Thread safe. Endpoints are named by their place in the cluster file.
class EndpointConnections {
 public:
  struct Seen {
    std::optional<Time> certificate_ends = std::nullopt;  // of the one that it showed last
    std::string certificate_issuer = {};
    bool other_scheme = false;  // see EndpointView
  };

  // `spec` outlives this. `tunnels` may be null.
  EndpointConnections(const rollout::ClusterSpec& spec, fleet::Tunnels* tunnels,
                      size_t answer_limit)
      : spec_(spec), tunnels_(tunnels), answer_limit_(answer_limit) {}

  // Runs them side by side. A read that is cut off is repeated, then also with the other scheme if
  // MayUseOtherScheme.
  void Run(const ConnectionSettings& settings, std::vector<Transfer>& transfers);
  Seen SeenAt(size_t endpoint);

 private:
  std::unique_ptr<CurlLane> TakeLane();
  void RunOn(CurlLane& lane, const ConnectionSettings& settings, std::vector<Transfer>& transfers);
  [[nodiscard]] bool MayTryOtherScheme(const Transfer& failed) const;
  // False if it has no answer again.
  bool Repeat(CurlLane& lane, const ConnectionSettings& settings, Transfer unsent,
              Transfer* result);

  const rollout::ClusterSpec& spec_;
  fleet::Tunnels* const tunnels_;
  const size_t answer_limit_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<CurlLane>> idle_lanes_;  // guarded by mutex_
  std::map<size_t, Seen> seen_;                        // likewise
};

}  // namespace drover::opensearch

#endif  // DROVER_CONTROLLER_OPENSEARCH_HTTP_ENDPOINT_CONNECTIONS_H_
