drover_room(drover_rpc
  SOURCES addresses.cc channel.cc identity_file.cc set_up.cc status.cc
  DEPENDS drover_crypto drover_base)
