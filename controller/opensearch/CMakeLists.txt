drover_room(drover_opensearch
  SOURCES
    analysis_files.cc http/change_guard.cc snapshots/data_streams.cc snapshots/write_aliases.cc snapshots/ism.cc snapshots/repositories.cc
    http/ask_urls.cc http/connection_settings.cc contents.cc routing.cc write_marks.cc http/curl_lane.cc http/endpoint_connections.cc http/endpoint_pool.cc inspect.cc parse/json_access.cc no_home.cc observe.cc parse/parse_cluster.cc
    parse/parse_indices.cc parse/parse_nodes.cc parse/parse_snapshots.cc snapshots/refill.cc
    snapshots/ism_deletion.cc
    documents/bulk_writer.cc documents/documents.cc documents/page_reader.cc
    parse/parse_tasks.cc permissions.cc plugin_objects.cc http/refusal.cc http/refused_logins.cc
    http/rest_client.cc rejections.cc rest_cluster_api.cc snapshots/restore_calls.cc retry_shards.cc snapshots/searchable_snapshots.cc security_check.cc settled.cc
    settings_calls.cc snapshots/restorable.cc snapshots/snapshot_calls.cc http/transfer_failure.cc http/tunnel_routing.cc snapshots/upgrade_snapshots.cc
  DEPENDS drover_base drover_rollout CURL::libcurl)
drover_optimize(drover_opensearch)
