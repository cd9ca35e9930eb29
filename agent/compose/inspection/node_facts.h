// What a repair needs to know of a node that may not be running.
#ifndef DROVER_AGENT_COMPOSE_INSPECTION_NODE_FACTS_H_
#define DROVER_AGENT_COMPOSE_INSPECTION_NODE_FACTS_H_

#include <optional>
#include <string>

#include "agent/compose/project/project_catalog.h"
#include "drover/agent/v1/gateway.pb.h"

namespace drover::agent {

struct NodeService {
  std::string name;
  const ResolvedService& config;
  const ProjectFiles& files;
  std::optional<ContainerDetail> container;
};

// In `node.container`, which must be set.
std::string DataPathOf(Engine* engine, const NodeService& node);

v1::NodeFacts ReadNodeFacts(Engine* engine, const std::string& proc, const NodeService& node);

// For the errors of its last run and for those that `query` quotes.
void AddFaultsOfErrors(Engine* engine, const v1::InspectProject& query, const NodeService& node,
                       v1::Service* service);

// Only PEM files that a mounted opensearch.yml or the environment names.
void AddNextCertificates(Engine* engine, const NodeService& node, v1::Comparison* comparison);

}  // namespace drover::agent

#endif  // DROVER_AGENT_COMPOSE_INSPECTION_NODE_FACTS_H_
