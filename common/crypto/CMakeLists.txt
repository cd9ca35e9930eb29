drover_room(drover_crypto
  SOURCES hash.cc key.cc certificate.cc pinning.cc join_token.cc seal.cc
  DEPENDS drover_base)
