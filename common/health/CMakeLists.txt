drover_room(drover_health SOURCES log_line.cc node_log.cc node_verdict.cc DEPENDS drover_base)
drover_optimize(drover_health)
