drover_room(drover_tunnel SOURCES io_loop.cc pump.cc DEPENDS drover_base)
