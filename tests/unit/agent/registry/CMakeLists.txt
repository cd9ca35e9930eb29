drover_test(registry_test unit
  SOURCES registry_test.cc ${PROJECT_SOURCE_DIR}/tests/unit/opensearch/http_server.cc
  DEPENDS drover_registry drover_crypto)
