drover_room(drover_registry
  SOURCES registry_http.cc registry_proxy.cc registry_tags.cc tag_search.cc
  DEPENDS drover_docker drover_base)
