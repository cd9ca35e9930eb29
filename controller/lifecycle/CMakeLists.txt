drover_room(drover_lifecycle
  SOURCES commands.cc front.cc leader_watch.cc peers.cc ports.cc relay.cc restart.cc self_check.cc standby.cc
  DEPENDS drover_api drover_cluster_file drover_config drover_fleet drover_metrics drover_opensearch drover_store drover_rpc
          drover_control_proto drover_base)
