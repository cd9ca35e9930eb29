#include "controller/opensearch/rejections.h"

#include <thread>
#include "controller/opensearch/observe.h"
#include "controller/opensearch/parse/json_access.h"

namespace drover::opensearch {
namespace {

using Rejections = std::map<std::string, std::string>;

// The node that is asked always lists its own breaker. Any other may reject that request too.
StatusOr<Rejections> ReadParentBreakers(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(
      const nlohmann::json stats,
      AskJson(client,
              {.path = "/_nodes/stats/breaker?timeout=2s&filter_path=_nodes.failures,nodes.*.name,"
                       "nodes.*.breakers.parent"}));
  Rejections rejections;
  for (const nlohmann::json& node : At(stats, {"nodes"})) {
    const nlohmann::json& breaker = At(node, {"breakers", "parent"});
    const nlohmann::json& limit = At(breaker, {"limit_size_in_bytes"});
    if (!limit.is_number() || limit <= 0 || At(breaker, {"estimated_size_in_bytes"}) < limit)
      continue;
    rejections[Text(At(node, {"name"}))] =
        "circuit_breaking_exception: its heap holds " + Text(At(breaker, {"estimated_size"})) +
        ", and the parent breaker allows " + Text(At(breaker, {"limit_size"}));
  }
  nlohmann::json state;
  for (const nlohmann::json& failure : At(stats, {"_nodes", "failures"})) {
    const nlohmann::json& cause = At(failure, {"caused_by"});
    if (Text(At(cause, {"type"})) != "circuit_breaking_exception") continue;
    if (state.is_null()) {
      DROVER_ASSIGN_OR_RETURN(
          state, AskJson(client, {.path = "/_cluster/state/nodes?filter_path=nodes.*.name"}));
    }
    const std::string id = Text(At(failure, {"node_id"})), reason = Text(At(cause, {"reason"}));
    rejections[Text(At(state, {"nodes", id.c_str(), "name"}))] =
        "circuit_breaking_exception: " + reason.substr(0, reason.find(", real usage"));
  }
  return rejections;
}

}  // namespace

StatusOr<Rejections> ObserveRejections(RestClient& client) {
  DROVER_ASSIGN_OR_RETURN(Rejections first, ReadParentBreakers(client));
  if (first.empty()) return first;
  // A busy node reaches the limit just before a garbage collection.
  std::this_thread::sleep_for(std::chrono::seconds(1));
  DROVER_ASSIGN_OR_RETURN(Rejections lasting, ReadParentBreakers(client));
  std::erase_if(lasting, [&first](const auto& one) { return !first.contains(one.first); });
  return lasting;
}

}  // namespace drover::opensearch
