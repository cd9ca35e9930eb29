// Identifies the build. cmake/IdentifyBuild.cmake generates the definition.
#ifndef DROVER_COMMON_BASE_BUILD_VERSION_H_
#define DROVER_COMMON_BASE_BUILD_VERSION_H_

namespace drover {

// VERSION+COMMIT, with ".dirty" if tracked files were modified. COMMIT is "unknown" outside git.
const char* BuildVersion();

}  // namespace drover

#endif  // DROVER_COMMON_BASE_BUILD_VERSION_H_
