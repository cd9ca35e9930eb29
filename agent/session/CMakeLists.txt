drover_room(drover_session
  SOURCES callback_threads.cc failure.cc identity.cc join.cc operations.cc queries.cc
          renewal.cc session.cc session_controllers.cc stream.cc tunnels.cc upload.cc
  DEPENDS drover_journal drover_agent_proto drover_base drover_crypto drover_rpc drover_tunnel)
