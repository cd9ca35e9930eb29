drover_test(common_base_test unit
  SOURCES base/executor_test.cc base/files_test.cc base/selector_test.cc base/status_test.cc base/time_test.cc
          base/log_test.cc base/split_test.cc base/time_zone_test.cc base/words_test.cc
  DEPENDS drover_base)
drover_test(common_crypto_test unit
  SOURCES crypto/certificate_test.cc crypto/hash_test.cc crypto/join_token_test.cc
          crypto/key_test.cc crypto/pinning_test.cc crypto/tls_relay_test.cc
  DEPENDS drover_crypto drover_rpc drover_agent_proto)
drover_test(common_rpc_test unit
  SOURCES rpc/channel_test.cc rpc/status_test.cc
  DEPENDS drover_rpc drover_crypto drover_agent_proto)
drover_test(common_yaml_test unit
  SOURCES yaml_files_test.cc
  DEPENDS drover_cli drover_cluster_file drover_config drover_policy drover_web_config)
drover_test(common_node_log_test unit
  SOURCES health/join_fault_test.cc health/node_log_test.cc
  DEPENDS drover_health)
