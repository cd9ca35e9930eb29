// The REST API of a site.
#ifndef DROVER_TESTS_NIGHTS_FAKE_CLUSTER_H_
#define DROVER_TESTS_NIGHTS_FAKE_CLUSTER_H_

#include <memory>

#include "controller/opensearch/cluster_api.h"
#include "tests/nights/site.h"

namespace drover::nights {

std::string EndpointOf(const Node& node);
std::shared_ptr<opensearch::ClusterApi> MakeFakeCluster(Fleet& fleet, Site& site);

}  // namespace drover::nights

#endif  // DROVER_TESTS_NIGHTS_FAKE_CLUSTER_H_
