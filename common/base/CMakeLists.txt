drover_room(drover_base
  SOURCES assert.cc executor.cc files.cc local_state.cc log.cc notify.cc person_name.cc printed_commands.cc printed_requests.cc quoting.cc secret_names.cc selector.cc status.cc time.cc time_name.cc time_zone.cc words.cc)
# spdlog is used header-only, so that the static programs need no archive of it. It is slow to compile, so log.cc is its own unit.
set_source_files_properties(log.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
  COMPILE_DEFINITIONS "FMT_HEADER_ONLY=1;$<TARGET_PROPERTY:spdlog::spdlog_header_only,INTERFACE_COMPILE_DEFINITIONS>")
target_include_directories(drover_base SYSTEM PRIVATE $<TARGET_PROPERTY:spdlog::spdlog_header_only,INTERFACE_INCLUDE_DIRECTORIES>)

add_library(drover_glibc_compat OBJECT EXCLUDE_FROM_ALL glibc_compat.cc)
target_link_libraries(drover_glibc_compat PRIVATE drover_options)

# Checked at every build. A new commit recompiles only this file, and only the programs link it.
add_custom_target(drover_identify_build
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${PROJECT_SOURCE_DIR} -D VERSION=${PROJECT_VERSION}
          -P ${PROJECT_SOURCE_DIR}/cmake/IdentifyBuild.cmake
  BYPRODUCTS ${PROJECT_BINARY_DIR}/build_version.cc
  WORKING_DIRECTORY ${PROJECT_BINARY_DIR}
  COMMENT "Identifying the build")
drover_room(drover_build_version SOURCES ${PROJECT_BINARY_DIR}/build_version.cc)
add_dependencies(drover_build_version drover_identify_build)
set_target_properties(drover_build_version drover_glibc_compat PROPERTIES UNITY_BUILD OFF)
