# checks/p9_index_version.cc defines P9(): the table of all checks, in the order of their numbers, is
# made from the names of the files.
file(GLOB DROVER_CHECK_SOURCES CONFIGURE_DEPENDS checks/p[0-9]*_*.cc)
list(SORT DROVER_CHECK_SOURCES COMPARE NATURAL)
set(DROVER_CHECK_DECLARATIONS "")
set(DROVER_CHECK_CALLS "")
foreach(source ${DROVER_CHECK_SOURCES})
  string(REGEX REPLACE ".*/p([0-9]+)_.*" "P\\1" check ${source})
  string(APPEND DROVER_CHECK_DECLARATIONS "Check ${check}();\n")
  string(APPEND DROVER_CHECK_CALLS "      ${check}(),\n")
endforeach()
configure_file(checks/check_table.cc.in check_table.cc @ONLY)

# What would be done and whether it may be: decided from what was seen, before and during a rollout.
drover_room(drover_planning
  SOURCES
    ${DROVER_CHECK_SOURCES}
    ${CMAKE_CURRENT_BINARY_DIR}/check_table.cc
    checks/adopt_checks.cc
    checks/allocation_filters.cc
    checks/calls.cc
    checks/checks.cc
    checks/companion_hosts.cc
    checks/containers.cc
    checks/demo_certificates.cc
    checks/file_targets.cc
    checks/image_edits.cc
    checks/mounts.cc
    checks/recreate.cc
    checks/removed_settings.cc
    checks/repository_state.cc
    checks/shared_networks.cc
    checks/waivers.cc
    checks/write_blocks.cc
    planning/versions/applications.cc
    planning/snapshots/backup.cc
    planning/batches.cc
    planning/drain_plan.cc
    planning/fingerprint.cc
    planning/from_files.cc
    planning/gates.cc
    planning/goal.cc
    planning/grouping.cc
    planning/health/cluster_health.cc
    planning/health/dependencies.cc
    planning/health/node_health.cc
    planning/health/path_advice.cc
    planning/health/restart_together.cc
    planning/inventory.cc
    planning/match.cc
    planning/versions/old_indexes.cc
    planning/snapshots/own_repository.cc
    planning/paths.cc
    planning/plan.cc
    planning/planned_members.cc
    planning/versions/releases.cc
    planning/snapshots/repository_setup.cc
    planning/snapshots/restore.cc
    planning/snapshots/restore_obstacles.cc
    planning/safeguards.cc
    planning/same_members.cc
    planning/services.cc
    planning/shard_copies.cc
    planning/shard_map.cc
    planning/sharing.cc
    planning/snapshots/snapshot_cost.cc
    planning/versions/stay.cc
    planning/wanted_image.cc
    planning/windows.cc
    planning/zones.cc
    checks/config_mounts.cc
    planning/versions/dashboards.cc
    planning/versions/dashboards_owner.cc
    planning/unattended/checks.cc
    planning/versions/file_downgrade.cc
  DEPENDS drover_model drover_base)

# The engine: Step.
drover_room(drover_rollout
  SOURCES
    phases/cleanup.cc
    phases/closing.cc
    phases/companions.cc
    phases/comparing.cc
    phases/downtime.cc
    control.cc
    drain/drain_peers.cc
    drain/draining.cc
    engine.cc
    node/evidence.cc
    gate/external_files.cc
    node/failing.cc
    phases/finishing.cc
    full_restart/full_stop.cc
    gate/gate_step.cc
    health/retrying.cc
    health/started_node.cc
    health/watching.cc
    holds.cc
    hooks/hook_orders.cc
    hooks/hook_undo.cc
    hooks/hooks.cc
    drain/host_action.cc
    gate/host_locks.cc
    identity.cc
    phases/interrupting.cc
    node/goals.cc
    node/joining.cc
    node/kept.cc
    phases/leaving.cc
    gate/majors.cc
    node/members.cc
    gate/membership.cc
    missed_time.cc
    names.cc
    node/node_state.cc
    gate/opening.cc
    phases/pausing.cc
    observe_options.cc
    pending_cleanup.cc
    polling.cc
    phases/preparing.cc
    phases/pulling.cc
    gate/recheck.cc
    phases/recovering.cc
    phases/restoring.cc
    full_restart/inspect_nodes.cc
    returning/return_to_service.cc
    repair/advice.cc
    repair/diagnosis.cc
    repair/repair_plan.cc
    repair/repair_steps.cc repair/restored_backup.cc repair/serving_advice.cc
    rollback/current_nodes.cc
    rollback/estimate.cc
    rollback/fresh_cluster.cc
    rollback/planned_loss.cc
    rollback/restore_check.cc
    rollback/revert_plan.cc
    rollback/rollback.cc
    rollback/undo_basis.cc
    rollback/undo_checks.cc
    rollback/undo_files.cc
    rollback/undo_plan.cc
    rollback/undo_refusal.cc
    rollback/undo_validation.cc
    rollback/undoing.cc
    rollback/undone.cc
    rollback/unmoved_data.cc
    rollback/newer_data.cc
    phases/rolling.cc
    rolling/new_shards.cc
    rolling/rolling_steps.cc
    rolling/voting.cc
    gate/repeated_checks.cc
    service/serving.cc
    settings.cc
    node/shared_files.cc
    phases/snapshotting.cc
    phases/stack.cc
    phases/starting.cc
    step.cc
    gate/stop_gate.cc
    telling.cc
    trial/access_change.cc
    trial/trial_starts.cc
    trial/trial_verdict.cc
    node/volumes.cc
    wait.cc
    waits.cc
    rollback/snapshot_loss.cc
    rollback/left_to_owner.cc
    rollback/lost_writes.cc
    rollback/upgrade_history.cc
    rolling/skipping.cc
    backups/linking.cc
    backups/volume_backups.cc
    backups/return_backup.cc
    returning/return_rules.cc
    returning/saving.cc
    returning/join_rules.cc
    rollback/backup_retention.cc
    rollback/deleted_backups.cc
    gate/booting_node.cc
    rollback/choice.cc
    route/advice.cc
    route/descriptions.cc
    route/next_request.cc
    route/route.cc
    route/same_request.cc
    route/situation.cc
    route/image_choice.cc
    writes/automatic_revert.cc
    writes/changed_objects.cc
    writes/closed_start.cc
    writes/planned_copy.cc
    writes/unkept_history.cc
  DEPENDS drover_planning drover_base)
drover_optimize(drover_planning drover_rollout)
# Its headers are cheap to parse, and scripts/mutate recompiles one unit for each mutation.
set_target_properties(drover_rollout PROPERTIES UNITY_BUILD_BATCH_SIZE 12)
