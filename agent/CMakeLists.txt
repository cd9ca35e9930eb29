foreach(room process docker registry volumes compose policy journal session local restic)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()

drover_program(drover-agent static
  SOURCES main.cc
  DEPENDS drover_restic drover_agent_local drover_session drover_journal drover_compose drover_registry drover_volumes drover_docker drover_policy drover_process
          drover_args drover_rpc drover_crypto drover_agent_proto drover_base)
