drover_test(api_test unit
  SOURCES
    access_test.cc
    actions_test.cc
    authorize_test.cc
    backup_test.cc
    campaign_draft_test.cc
    cluster_changes_test.cc
    cluster_service_test.cc
    comparison_test.cc
    confirmation_test.cc
    control_server_test.cc
    control_streams_test.cc
    convert_test.cc
    discover_projects_test.cc
    discover_test.cc
    discovery_world.cc
    fake_cluster_api.cc
    fake_reindex.cc
    fakes.cc
    gathering_test.cc
    history_page_test.cc
    host_drains_test.cc
    large_fleet_test.cc
    cluster_events_test.cc leftovers_test.cc numbers_test.cc outlooks_test.cc rehearsal_test.cc
    plan_request_test.cc
    reindex_test.cc
    restore_test.cc
    rollout_view_test.cc
    selection_test.cc
    served.cc
    snapshot_removal_test.cc
    undone_test.cc
    upgrade_history_test.cc
    offers_test.cc
  DEPENDS drover_api drover_numbers drover_fleet drover_memory_store drover_web_bridge drover_world_builder)

drover_test(kept_writes_test unit SOURCES copy_preview_test.cc failed_copy_test.cc fake_opensearch.cc kept_objects_test.cc
  kept_writes_property_test.cc kept_writes_test.cc DEPENDS drover_kept_writes)
