# Generated code: no warnings on it, its headers are system headers for everyone else.
# The library NAME has the gRPC stubs, if there are any, and depends on NAME_messages.
function(drover_proto_library name)
  cmake_parse_arguments(ARG "GRPC" "" "PROTOS" ${ARGN})
  add_library(${name}_messages STATIC ${ARG_PROTOS})
  target_include_directories(${name}_messages SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  target_link_libraries(${name}_messages PUBLIC drover_libraries)
  protobuf_generate(TARGET ${name}_messages LANGUAGE cpp IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR} OUT_VAR generated)
  # protoc gives each file two static arrays of the same names, so a unity build renames them.
  set_target_properties(${name}_messages PROPERTIES UNITY_BUILD_UNIQUE_ID DROVER_FILE_ID UNITY_BUILD_CODE_BEFORE_INCLUDE [[
#include <google/protobuf/generated_message_reflection.h>
#define DROVER_PASTE(name, id) name##id
#define DROVER_RENAME(name, id) DROVER_PASTE(name, id)
#define schemas DROVER_RENAME(schemas_, DROVER_FILE_ID)
#define file_default_instances DROVER_RENAME(instances_, DROVER_FILE_ID)]])
  # Later versions have other such names.
  if(Protobuf_VERSION VERSION_GREATER_EQUAL 3.22)
    set_target_properties(${name}_messages PROPERTIES UNITY_BUILD OFF)
  endif()
  if(ARG_GRPC)
    add_library(${name} STATIC ${ARG_PROTOS})
    target_link_libraries(${name} PUBLIC ${name}_messages)
    protobuf_generate(TARGET ${name} LANGUAGE grpc IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR}
      GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
      PLUGIN "protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>" OUT_VAR stubs)
  else()
    add_library(${name} ALIAS ${name}_messages)
  endif()
  set(all_generated ${all_generated} ${generated} ${stubs} PARENT_SCOPE)
endfunction()

drover_proto_library(drover_agent_proto GRPC PROTOS
  drover/agent/v1/gateway.proto
  drover/agent/v1/host.proto
  drover/agent/v1/kept_rehearsal.proto
  drover/agent/v1/path_fault.proto
  drover/agent/v1/operation.proto
  drover/agent/v1/rehearsal.proto
  drover/agent/v1/trial.proto
  drover/agent/v1/volume.proto)
# These have `optimize_for = CODE_SIZE`, which compiles faster, except the files whose messages list thousands of hosts.
drover_proto_library(drover_control_proto GRPC PROTOS
  drover/control/v1/access.proto
  drover/control/v1/action.proto
  drover/control/v1/attention.proto
  drover/control/v1/campaign.proto
  drover/control/v1/cluster.proto
  drover/control/v1/common.proto
  drover/control/v1/event.proto
  drover/control/v1/fleet.proto
  drover/control/v1/index.proto
  drover/control/v1/metrics.proto
  drover/control/v1/rehearsal.proto
  drover/control/v1/rollout.proto
  drover/control/v1/snapshot.proto)
# What the controller's database holds: messages alone, no gRPC.
drover_proto_library(drover_store_proto PROTOS
  drover/store/v1/campaign.proto
  drover/store/v1/cluster_file.proto
  drover/store/v1/plan.proto
  drover/store/v1/rollout.proto)

# Of the programs only the CLI links these stubs, and it makes a few calls.
target_compile_options(drover_control_proto PRIVATE "${DROVER_FAST_COMPILE}")

# What the linters need.
add_custom_target(drover_proto_sources DEPENDS ${all_generated})
