# Finds the libraries. docs/internals/dependencies.md gives the reason for each one.
set(THREADS_PREFER_PTHREAD_FLAG ON)
find_package(Threads REQUIRED)
# Only Protobuf's own config file knows that it needs Abseil, but Debian has none. gRPC's config needs Protobuf's targets.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf 3.21 MODULE REQUIRED)
endif()
find_package(gRPC CONFIG REQUIRED)
find_package(absl CONFIG REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(SQLite3 REQUIRED)
find_package(SQLiteCpp CONFIG REQUIRED)
# SQLiteCpp's config file uses the old name of this target, and CMake would warn about that once per module.
set_property(TARGET SQLite::SQLite3 PROPERTY DEPRECATION)
find_package(yaml-cpp CONFIG REQUIRED)
find_package(spdlog CONFIG REQUIRED)
find_package(CLI11 CONFIG REQUIRED)
find_package(nlohmann_json CONFIG REQUIRED)
find_package(Boost CONFIG REQUIRED)
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
# Only the header: the controller loads libpq at run time.
find_path(DROVER_LIBPQ_INCLUDE_DIR libpq-fe.h PATH_SUFFIXES postgresql pgsql REQUIRED)
if(DROVER_BUILD_TESTS)
  find_package(GTest CONFIG REQUIRED)
  include(GoogleTest)
endif()

# Defines the target drover::NAME for a library that some distributions ship without a config file.
function(drover_import name header)
  find_path(DROVER_${name}_INCLUDE_DIR ${header} REQUIRED)
  find_library(DROVER_${name}_LIBRARY ${name} REQUIRED)
  add_library(drover::${name} UNKNOWN IMPORTED)
  set_target_properties(drover::${name} PROPERTIES
    IMPORTED_LOCATION ${DROVER_${name}_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${DROVER_${name}_INCLUDE_DIR})
endfunction()
drover_import(re2 re2/re2.h)
drover_import(xxhash xxhash.h)

# yaml-cpp 0.8 renamed this target.
if(NOT TARGET yaml-cpp::yaml-cpp)
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()
