drover_room(drover_health SOURCES node_log.cc node_verdict.cc DEPENDS drover_base)
drover_optimize(drover_health)
