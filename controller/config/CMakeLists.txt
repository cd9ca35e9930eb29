drover_room(drover_config SOURCES config.cc DEPENDS drover_args drover_base drover_yaml)
