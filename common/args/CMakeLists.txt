drover_room(drover_args SOURCES arg_parser.cc PRIVATE_DEPENDS CLI11::CLI11)
