drover_room(drover_opensearch
  SOURCES
    change_guard.cc ism.cc repositories.cc
    ask_urls.cc connection_settings.cc contents.cc curl_lane.cc endpoint_pool.cc inspect.cc json_access.cc no_home.cc observe.cc parse_cluster.cc
    parse_indices.cc parse_nodes.cc parse_snapshots.cc refill.cc
    parse_tasks.cc permissions.cc refusal.cc
    rest_client.cc rest_cluster_api.cc restore_calls.cc retry_shards.cc searchable_snapshots.cc security_check.cc settled.cc
    settings_calls.cc snapshot_calls.cc transfer_failure.cc tunnel_routing.cc upgrade_snapshots.cc version_id.cc
  DEPENDS drover_base drover_rollout CURL::libcurl)
