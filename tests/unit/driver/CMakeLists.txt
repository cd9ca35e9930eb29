drover_test(drover_driver_test unit
  SOURCES campaign_views_test.cc campaigns_test.cc event_intake_test.cc find_rollout_test.cc fleet_history_test.cc health_test.cc live_effects_test.cc open_times_test.cc rollout_driver_test.cc saved_rollback_test.cc service_api_test.cc world_observer_test.cc
          cluster_locks_test.cc retention_test.cc targets_test.cc unkept_writes_test.cc failed_reads_test.cc ../opensearch/http_server.cc
  DEPENDS drover_driver drover_opensearch drover_memory_store drover_world_builder drover_store drover_store_proto
          drover_rollout drover_crypto drover_base)
