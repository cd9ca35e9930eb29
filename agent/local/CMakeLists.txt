drover_room(drover_agent_local
  SOURCES directory_report.cc inspect.cc node_services.cc takeover.cc
  DEPENDS drover_compose drover_docker drover_policy drover_process drover_health drover_base)
