# Both ends together: the REST client, the gateway and an agent's session, with a node on loopback.
drover_test(tunnel_test unit TIMEOUT 180
  SOURCES container_dialer_test.cc tunnel_test.cc ../fleet/fleet_fixture.cc ../opensearch/http_server.cc
  DEPENDS drover_compose drover_session drover_fleet drover_opensearch drover_memory_store)
