# Generated code: no warnings on it, its headers are system headers for everyone else.
function(drover_proto_library name)
  cmake_parse_arguments(ARG "GRPC" "" "PROTOS;DEPENDS" ${ARGN})
  add_library(${name} STATIC ${ARG_PROTOS})
  if(ARG_DEPENDS)
    target_link_libraries(${name} PUBLIC ${ARG_DEPENDS})
  endif()
  target_include_directories(${name} SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
  protobuf_generate(TARGET ${name} LANGUAGE cpp IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR} OUT_VAR messages)
  # protoc gives every file a `schemas` of its own.
  set_source_files_properties(${messages} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  if(ARG_GRPC)
    protobuf_generate(TARGET ${name} LANGUAGE grpc IMPORT_DIRS ${CMAKE_CURRENT_SOURCE_DIR}
      GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc
      PLUGIN "protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin>")
  endif()
endfunction()

drover_proto_library(drover_agent_proto GRPC PROTOS
  drover/agent/v1/gateway.proto
  drover/agent/v1/host.proto
  drover/agent/v1/operation.proto
  drover/agent/v1/rehearsal.proto)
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
  drover/store/v1/plan.proto
  drover/store/v1/rollout.proto)
