drover_room(drover_crypto
  SOURCES hash.cc key.cc certificate.cc pinning.cc join_token.cc seal.cc key_store.cc tls_relay.cc
  DEPENDS drover_base)
