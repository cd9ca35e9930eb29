# The controller's structs as messages of the control services.
drover_room(drover_convert
  SOURCES
    advice/actions.cc advice/confirmation.cc advice/costs.cc advice/next_steps.cc advice/offer.cc
    convert/common.cc convert/next_commands.cc
    convert/drain.cc
    convert/host.cc
    convert/plan_promises.cc
    convert/problems.cc
    convert/rollout.cc
    convert/rollout_view.cc
    convert/snapshot.cc convert/volume_backup.cc
  DEPENDS drover_messages drover_campaign drover_rollout drover_rpc drover_crypto drover_control_proto drover_base)

drover_room(drover_api
  SOURCES
    access_service.cc
    attention_health_checks.cc
    attention_monitor.cc
    attention_service.cc
    silent_hosts.cc
    server/authorize.cc
    server/call_pools.cc
    campaigns/campaign_draft.cc campaigns/campaign_overlap.cc
    campaigns/campaign_service.cc
    campaigns/campaign_view.cc
    campaigns/campaign_watch.cc
    campaigns/campaign_waves.cc
    clusters/cluster_changes.cc
    clusters/cluster_service.cc
    control_server.cc
    server/control_socket.cc
    server/desk.cc
    event_service.cc
    hosts/fleet_service.cc
    campaigns/host_campaign.cc
    hosts/host_drains.cc
    hosts/host_list.cc
    hosts/host_watch.cc
    clusters/index_service.cc
    hosts/log_tail.cc
    metrics_service.cc
    clusters/newer_releases.cc
    clusters/outlook.cc
    clusters/outlooks.cc
    clusters/plan_repair.cc
    clusters/stored_passwords.cc
    rollouts/plan_request.cc
    snapshots/prepare_repository.cc
    clusters/rehearsal_service.cc
    snapshots/restores.cc
    rollouts/rollout_service.cc
    rollouts/rollout_watch.cc
    server/rpcs.cc
    server/service.cc
    sign_ins.cc
    snapshots/snapshot_removal.cc
    snapshots/snapshot_service.cc
    snapshots/snapshots.cc
    server/stream.cc
    server/unary.cc
    hosts/expired_backups.cc
  DEPENDS drover_attention drover_kept_writes drover_jobs drover_driver drover_convert drover_opensearch drover_campaign drover_rollout drover_rpc drover_crypto drover_control_proto
          drover_base)
