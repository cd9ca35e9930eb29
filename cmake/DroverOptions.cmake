# Compiler settings of Drover's own code, linked PRIVATE; generated code does not get them.
set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no C++ modules. The scan would preprocess each file twice.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Drover needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. Put a newer one first "
                      "in PATH, and delete ${PROJECT_BINARY_DIR}. docs/getting-started/install.md says where to get it.")
endif()

# CI uses GCC 16. A new warning of another compiler must not stop a user's build.
set(checked_compiler OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 17)
  set(checked_compiler ON)
endif()
option(DROVER_WERROR "Treat warnings as errors" ${checked_compiler})
option(DROVER_BUILD_TESTS "Build the tests" ON)
set(DROVER_SANITIZER "" CACHE STRING "Value for -fsanitize=, empty for none")
option(DROVER_STATIC "Link Debian's static archives into the programs" OFF)
option(DROVER_PACKAGING "Add the target `package`; needs DROVER_STATIC" OFF)
option(DROVER_LAB_TESTS "Add the tests on real Docker Engines, which need root" OFF)
option(DROVER_BROWSER_TESTS "Add the tests of the web UI in Chromium" OFF)
option(DROVER_LINT_TESTS "Add the linters to the tests" OFF)
if(DROVER_PACKAGING AND NOT DROVER_STATIC)
  message(FATAL_ERROR "Packages contain statically linked programs. Add -DDROVER_STATIC=ON, or use `cmake --preset release`.")
endif()
if(DROVER_SANITIZER AND DROVER_STATIC)
  message(FATAL_ERROR "A sanitizer cannot be linked statically. Use `cmake --preset asan` or `cmake --preset tsan`.")
endif()

if(NOT CMAKE_BUILD_TYPE AND NOT DROVER_SANITIZER)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel" FORCE)
endif()

# Line tables are what a stack trace needs; full debug information costs a third of the build.
# Most code waits for a disk or a network, and compiles a quarter faster at -O1. drover_optimize() names the rest.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1 -DNDEBUG")

# GCC compiles faster at -Og than at -O0, because it emits less code. Its flow analysis is then too weak for this warning.
set(DROVER_FAST_COMPILE "$<IF:$<CXX_COMPILER_ID:GNU>,-Og;-Wno-maybe-uninitialized,-O0>")
option(DROVER_FAST_REBUILD "Compile the modules with the flags of the tests (the preset module)" OFF)

# A unity build reads the headers once for many files. It omits -Wshadow, which would compare names of different files.
option(CMAKE_UNITY_BUILD "Compile several files of a module as one" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 24)

# Paths below the source folder are cached relative to it, so that a second clone finds everything.
find_program(DROVER_CCACHE ccache)
if(DROVER_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
      ${DROVER_CCACHE})
endif()

# A unity file includes its sources by absolute path. Without this, __FILE__ would differ between clones.
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)

# -Wno-cpp: Debian's Abseil includes <ciso646>, which has a #warning.
add_library(drover_options INTERFACE)
target_compile_options(drover_options INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor -Woverloaded-virtual -Wno-cpp
  $<$<BOOL:${DROVER_WERROR}>:-Werror> $<$<BOOL:${CMAKE_UNITY_BUILD}>:-Wno-shadow>)
target_include_directories(drover_options INTERFACE ${PROJECT_SOURCE_DIR})
target_link_libraries(drover_options INTERFACE drover_libraries)

if(DROVER_SANITIZER)
  # By default UBSan prints its finding and continues, and the test passes.
  add_compile_options(-fsanitize=${DROVER_SANITIZER} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${DROVER_SANITIZER})
else()
  add_compile_options(-ffunction-sections -fdata-sections)
endif()
