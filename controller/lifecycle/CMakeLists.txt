drover_room(drover_lifecycle
  SOURCES commands.cc leader_watch.cc restart.cc standby.cc
  DEPENDS drover_api drover_config drover_fleet drover_metrics drover_opensearch drover_store drover_rpc drover_base)
