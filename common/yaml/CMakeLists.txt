drover_room(drover_yaml SOURCES yaml_file.cc DEPENDS drover_base)
