drover_test(opensearch_test unit
  SOURCES
    ask_urls_test.cc endpoint_pool_test.cc health_test.cc http_server.cc in_use_test.cc inspect_test.cc no_home_test.cc observe_test.cc parse_test.cc
    analysis_files_test.cc connection_settings_test.cc data_streams_test.cc ism_test.cc plugin_objects_test.cc repositories_test.cc
    refill_test.cc refusal_test.cc refused_logins_test.cc rehearsal_test.cc reindex_proof_test.cc reindex_test.cc rest_client_test.cc restore_test.cc retry_shards_test.cc security_check_test.cc
    search_results_test.cc searches_test.cc settings_test.cc settled_test.cc snapshot_calls_test.cc snapshot_test.cc tls_test.cc version_id_test.cc upgrade_snapshots_test.cc write_aliases_test.cc
  DEPENDS drover_index_calls drover_opensearch drover_crypto)

# The guard applies to the whole process.
drover_test(change_guard_test unit SOURCES change_guard_test.cc http_server.cc DEPENDS drover_opensearch)
