# How third-party libraries are linked. tests/lint/include_lint_test.cc says which module may use which.
#   drover_libraries       what every module links
#   drover_shared_runtime  what tests link, and the programs unless DROVER_STATIC is on

add_library(drover_imported INTERFACE)
target_link_libraries(drover_imported INTERFACE
  gRPC::grpc++ protobuf::libprotobuf
  absl::status absl::statusor absl::synchronization absl::time absl::strings $<TARGET_NAME_IF_EXISTS:absl::log_sink_registry>
  $<TARGET_NAME_IF_EXISTS:absl::log_globals> $<TARGET_NAME_IF_EXISTS:absl::log_initialize>
  SQLiteCpp SQLite3::SQLite3 yaml-cpp::yaml-cpp drover::xxhash drover::re2 ZLIB::ZLIB OpenSSL::SSL OpenSSL::Crypto
  Boost::headers nlohmann_json::nlohmann_json Threads::Threads)

add_library(drover_shared_runtime INTERFACE)
target_link_libraries(drover_shared_runtime INTERFACE drover_imported)

add_library(drover_tsan_grpc OBJECT EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/support/tsan_grpc.cc)
target_link_libraries(drover_tsan_grpc PRIVATE drover_libraries)
if(DROVER_SANITIZER STREQUAL thread)
  target_link_libraries(drover_shared_runtime INTERFACE drover_tsan_grpc $<TARGET_OBJECTS:drover_tsan_grpc>)
endif()

add_library(drover_libraries INTERFACE)
if(DROVER_STATIC)
  # Static programs and tests share the modules, so these get only the compiler settings.
  foreach(property INTERFACE_COMPILE_DEFINITIONS INTERFACE_COMPILE_OPTIONS INTERFACE_INCLUDE_DIRECTORIES)
    set_property(TARGET drover_libraries PROPERTY ${property} $<TARGET_PROPERTY:drover_imported,${property}>)
  endforeach()
  include(DroverStatic)
  return()
endif()

target_link_libraries(drover_libraries INTERFACE drover_imported)
set(DROVER_GRPC_REFLECTION gRPC::grpc++_reflection)

# Optional, for programs that make many small allocations. A sanitizer has its own allocator.
find_library(DROVER_TCMALLOC_LIBRARY tcmalloc_minimal)
if(DROVER_TCMALLOC_LIBRARY AND NOT DROVER_SANITIZER)
  set(DROVER_TCMALLOC ${DROVER_TCMALLOC_LIBRARY})
endif()

option(CMAKE_INSTALL_RPATH_USE_LINK_PATH "Let installed programs find libraries outside the system's directories" ON)
