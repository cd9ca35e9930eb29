// Graylog's Data Node, which both single-host mode and the planner refuse.
#ifndef DROVER_COMMON_BASE_DATA_NODE_H_
#define DROVER_COMMON_BASE_DATA_NODE_H_

namespace drover {

// The last part of its image's repository.
inline constexpr char kDataNodeImage[] = "graylog-datanode";
inline constexpr char kDataNodeRefusal[] =
    "Graylog's Data Node starts, configures and upgrades its own OpenSearch, so Drover cannot "
    "upgrade it. Upgrade it together with Graylog, as Graylog's manual describes";

}  // namespace drover

#endif  // DROVER_COMMON_BASE_DATA_NODE_H_
