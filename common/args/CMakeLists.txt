drover_room(drover_args SOURCES arg_parser.cc)
