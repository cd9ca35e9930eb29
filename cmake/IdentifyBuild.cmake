# cmake -D SOURCE=DIR -D VERSION=X.Y.Z -P IdentifyBuild.cmake
# Writes build_version.cc and package_version.cmake into the working directory, if their content has changed.
cmake_minimum_required(VERSION 4.4)
set(ENV{TZ} UTC)
set(git git --no-optional-locks --git-dir=${SOURCE}/.git --work-tree=${SOURCE})
execute_process(COMMAND ${git} log -1 --no-show-signature --abbrev=7 --date=format-local:%Y%m%d%H%M%S "--format=%cd %h"
                OUTPUT_VARIABLE head ERROR_QUIET)
if(head MATCHES "^([0-9]+) ([0-9a-f]+)")
  set(time ${CMAKE_MATCH_1})
  set(commit ${CMAKE_MATCH_2})
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no OUTPUT_VARIABLE changes)
  if(changes)
    string(APPEND commit .dirty)
  endif()
else()
  set(time 0)
  set(commit unknown)
endif()

file(CONFIGURE OUTPUT build_version.cc CONTENT [[
#include "common/base/build_version.h"
const char* drover::BuildVersion() { return "@VERSION@+@commit@"; }
]])
# Package managers need versions that increase, so the time of the commit comes first.
file(CONFIGURE OUTPUT package_version.cmake CONTENT "set(CPACK_PACKAGE_VERSION @VERSION@+@time@.@commit@)\n")
