drover_room(drover_cluster_file
  SOURCES cluster_file.cc endpoints.cc hooks.cc keys.cc labels.cc service_keys.cc values.cc windows.cc writer.cc yaml_reader.cc
  DEPENDS drover_base drover_yaml drover_rollout)
