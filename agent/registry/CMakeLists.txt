drover_room(drover_registry
  SOURCES registry_http.cc registry_tags.cc
  DEPENDS drover_docker drover_base)
