# Separate, so that the converters can use it without linking the jobs.
drover_room(drover_messages SOURCES messages.cc DEPENDS drover_rpc drover_control_proto drover_base)

# The rules and REST calls of two jobs, which are tested without a controller.
drover_room(drover_index_calls
  SOURCES
    rehearsal/answer_summary.cc
    rehearsal/generated_searches.cc
    rehearsal/index_choice.cc
    rehearsal/live_cluster.cc
    rehearsal/rehearsal.cc
    rehearsal/rehearsal_node.cc
    rehearsal/request_collector.cc
    rehearsal/search_results.cc
    rehearsal/searches.cc
    reindex/reindex.cc
    reindex/reindex_api.cc
    reindex/reindex_body.cc
    reindex/reindex_client.cc
    reindex/reindex_fit.cc
    reindex/reindex_proof.cc
    temporary_node/node_plan.cc
    temporary_node/node_recovery.cc
  DEPENDS drover_opensearch drover_rollout drover_crypto drover_base)

drover_room(drover_jobs
  SOURCES
    cluster_looks.cc
    cluster_status.cc
    file_downgrade.cc
    discovery/cluster_survey.cc
    discovery/discover.cc
    discovery/discovery.cc
    discovery/fleet_search.cc
    discovery/found_nodes.cc
    host_look.cc
    reindex/index_reindex.cc
    leftovers.cc
    discovery/node_endpoints.cc
    discovery/node_groups.cc
    rehearsal/comparison.cc
    rehearsal/index_results.cc
    rehearsal/rehearsal_data.cc
    rehearsal/rehearsal_run.cc
    reindex/reindex_care.cc
    reindex/reindex_run.cc
    restore_run.cc
    discovery/seed_groups.cc
    selection.cc
    temporary_node/confirmed_node.cc
    temporary_node/failures.cc
    temporary_node/rehearsal_host.cc
  DEPENDS drover_messages drover_index_calls drover_driver drover_opensearch drover_rollout drover_rpc drover_control_proto drover_base)

drover_room(drover_kept_writes
  SOURCES
    kept_writes/closed/closed_copy.cc
    kept_writes/closed/closed_ending.cc
    kept_writes/closed/closed_plan.cc
    kept_writes/closed/closed_shard.cc
    kept_writes/closed/primary_terms.cc
    kept_writes/closed/rollovers.cc
    kept_writes/closed_index.cc
    kept_writes/cluster_objects.cc
    kept_writes/copy_permissions.cc
    kept_writes/copy_run.cc
    kept_writes/index_definition.cc
    kept_writes/keep_plan.cc
    kept_writes/keep_run.cc
    kept_writes/lifted_settings.cc
    kept_writes/merge.cc
    kept_writes/objects/cluster_settings.cc
    kept_writes/objects/object_copy.cc
    kept_writes/objects/object_documents.cc
    kept_writes/retained_cluster.cc
    kept_writes/retained_node.cc
    kept_writes/rollback_copier.cc
    kept_writes/shard_choice.cc
    kept_writes/shard_copy.cc
    kept_writes/shard_reader.cc
    kept_writes/target_index.cc
  DEPENDS drover_jobs)
