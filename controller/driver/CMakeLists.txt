drover_room(drover_driver
  SOURCES
    campaigns/campaign_driver.cc campaigns/campaign_views.cc campaigns/campaign_work.cc
    cluster_locks.cc clusters.cc
    coordinator_plans.cc repair/coordinator_repair.cc repair/disk_advice.cc coordinator_takeover.cc coordinator_undo.cc
    drains.cc
    event_intake.cc
    find_rollout.cc unkept_writes.cc
    fleet_history.cc
    campaigns/host_work.cc
    campaigns/live_campaigns.cc
    live_coordinator.cc
    live_effects.cc
    open_times.cc
    project_questions.cc
    reactions.cc
    repair/repair_search.cc repair/volume_advice.cc
    retention.cc
    rollout_driver.cc rollout_driver_drain.cc
    service_api.cc
    targets.cc
    world_observer.cc
    releases/rejections.cc releases/tags.cc
  DEPENDS drover_campaign drover_rollout drover_base drover_crypto)
