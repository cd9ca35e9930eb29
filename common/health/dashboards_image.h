// Which images run OpenSearch Dashboards, or a vendor's build of it.
#ifndef DROVER_COMMON_HEALTH_DASHBOARDS_IMAGE_H_
#define DROVER_COMMON_HEALTH_DASHBOARDS_IMAGE_H_

#include <string_view>

namespace drover::health {

inline bool IsDashboardsImage(std::string_view image) {
  image.remove_prefix(image.rfind('/') + 1);
  image = image.substr(0, image.find_first_of(":@"));
  return image.ends_with("dashboards") || image == "wazuh-dashboard";
}

}  // namespace drover::health

#endif  // DROVER_COMMON_HEALTH_DASHBOARDS_IMAGE_H_
