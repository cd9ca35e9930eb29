# The controller's structs as messages of the control services.
drover_room(drover_convert
  SOURCES
    convert/actions.cc
    convert/common.cc
    convert/host.cc
    convert/rollout.cc
    convert/rollout_view.cc
    convert/snapshot.cc
  DEPENDS drover_messages drover_campaign drover_rollout drover_rpc drover_control_proto drover_base)

drover_room(drover_api
  SOURCES
    access_service.cc
    attention_monitor.cc
    attention_service.cc
    authorize.cc
    call_pools.cc
    campaign_draft.cc
    campaign_service.cc
    campaign_view.cc
    campaign_watch.cc
    cluster_changes.cc
    cluster_service.cc
    control_server.cc
    control_socket.cc
    desk.cc
    event_service.cc
    fleet_service.cc
    host_list.cc
    host_watch.cc
    index_service.cc
    log_tail.cc
    metrics_service.cc
    outlook.cc
    outlooks.cc
    plan_request.cc
    prepare_repository.cc
    rehearsal_service.cc
    restores.cc
    rollout_service.cc
    rollout_watch.cc
    sign_ins.cc
    snapshot_removal.cc
    snapshot_service.cc
    snapshots.cc
  DEPENDS drover_attention drover_jobs drover_driver drover_convert drover_opensearch drover_campaign drover_rollout drover_rpc drover_crypto drover_control_proto
          drover_base)
