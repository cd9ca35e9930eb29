// For the contract between the simulated cluster and a real one (tests/lab/model_test.py).
#ifndef DROVER_TESTS_COMMANDS_DESCRIBE_H_
#define DROVER_TESTS_COMMANDS_DESCRIBE_H_

#include <string>

#include "common/base/status.h"

namespace drover::commands {

// The fields that decisions read, a line each, without the names and IDs that may differ.
// `state`: idle, recovering, failed-primary, snapshot, tripped-breaker or no-quorum.
StatusOr<std::string> DescribeModel(const std::string& state);
StatusOr<std::string> DescribeRealCluster(const std::string& cluster_file);

}  // namespace drover::commands

#endif  // DROVER_TESTS_COMMANDS_DESCRIBE_H_
