// Which plugins a node must keep in an upgrade.
#ifndef DROVER_CONTROLLER_ROLLOUT_CHECKS_P12_PLUGINS_H_
#define DROVER_CONTROLLER_ROLLOUT_CHECKS_P12_PLUGINS_H_

#include <string>

#include "controller/model/observation.h"
#include "controller/model/operation.h"

namespace drover::rollout {

// Whether the plugin came with a maker's image, and `next_image` is another release of that image.
// If that release lacks the plugin, its maker has dropped it.
bool MakerMayDropPlugin(const ServiceView& service, const NodeView& node, const std::string& plugin,
                        const std::string& next_image);

}  // namespace drover::rollout

#endif  // DROVER_CONTROLLER_ROLLOUT_CHECKS_P12_PLUGINS_H_
