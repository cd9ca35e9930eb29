drover_room(drover_fleet
  SOURCES agent_port.cc authority.cc comparison.cc convert.cc gateway.cc gateway_admin.cc gateway_enrolment.cc
    gateway_leftovers.cc gateway_query.cc gateway_service.cc gateway_stream.cc host_table.cc identity.cc
    gateway_rehearsal.cc gateway_tunnels.cc operators.cc
          output_upload.cc queries.cc session.cc shared_identities.cc standby_gateway.cc tunnel_hub.cc
  DEPENDS drover_base drover_crypto drover_rpc drover_tunnel drover_rollout drover_agent_proto)
