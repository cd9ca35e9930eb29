drover_room(drover_fleet
  SOURCES agent_port.cc authority.cc comparison.cc convert.cc convert_start.cc convert_volumes.cc gateway/gateway.cc gateway/gateway_admin.cc gateway/gateway_enrolment.cc
    gateway/gateway_leftovers.cc gateway/gateway_query.cc gateway/gateway_service.cc gateway/gateway_stream.cc host_table.cc identity.cc
    gateway/gateway_rehearsal.cc gateway/gateway_tunnels.cc operators.cc
          gateway/output_upload.cc gateway/queries.cc gateway/session.cc shared_identities.cc gateway/standby_gateway.cc tunnel_hub.cc
  DEPENDS drover_base drover_crypto drover_rpc drover_tunnel drover_rollout drover_agent_proto)
