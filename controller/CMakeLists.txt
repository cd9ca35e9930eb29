foreach(room model rollout campaign clusterfile opensearch store fleet driver metrics attention jobs api config lifecycle cli)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()

drover_program(drover-controller portable
  SOURCES main.cc
  DEPENDS drover_lifecycle drover_api drover_kept_writes drover_numbers drover_driver drover_fleet drover_store drover_opensearch drover_cluster_file
          drover_config drover_rollout drover_rpc drover_crypto drover_base CURL::libcurl
          ${DROVER_GRPC_REFLECTION} ${DROVER_TCMALLOC})
