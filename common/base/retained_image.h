// The tag that keeps a service's previous image on its host after its own tag has moved.
#ifndef DROVER_COMMON_BASE_RETAINED_IMAGE_H_
#define DROVER_COMMON_BASE_RETAINED_IMAGE_H_

#include <string>

namespace drover {

inline constexpr char kRetainedRepository[] = "drover-kept";

// The names are in the tag because a repository cannot hold every service name. `project` and
// `name` contain no dot.
inline std::string RetainedImage(const std::string& project, const std::string& service,
                                 const std::string& name) {
  return std::string(kRetainedRepository) + ":" + project + "." + service + "." + name;
}

}  // namespace drover

#endif  // DROVER_COMMON_BASE_RETAINED_IMAGE_H_
