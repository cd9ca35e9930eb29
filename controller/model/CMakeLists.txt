drover_room(drover_model SOURCES access_fault.cc agent_protocol.cc byte_size.cc observation.cc plugin_objects.cc version.cc version_id.cc DEPENDS drover_health drover_base)
drover_optimize(drover_model)
