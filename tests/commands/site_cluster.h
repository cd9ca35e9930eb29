// The simulator's cluster, behind the interface of the REST client.
#ifndef DROVER_TESTS_COMMANDS_SITE_CLUSTER_H_
#define DROVER_TESTS_COMMANDS_SITE_CLUSTER_H_

#include <memory>

#include "controller/opensearch/cluster_api.h"
#include "tests/commands/site.h"

namespace drover::commands {

std::shared_ptr<opensearch::ClusterApi> MakeClusterApi(Site& site);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_SITE_CLUSTER_H_
