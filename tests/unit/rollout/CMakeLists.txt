add_library(drover_world_builder STATIC harness.cc service_runs.cc shared_world.cc undo_runs.cc world_builder.cc)
target_link_libraries(drover_world_builder PUBLIC drover_rollout GTest::gtest PRIVATE drover_options)

file(GLOB DROVER_CHECK_TESTS CONFIGURE_DEPENDS checks/p[0-9]*_test.cc)
drover_test(drover_rollout_test unit
  SOURCES ${DROVER_CHECK_TESTS}
    health/access_change_test.cc planning/adopt_test.cc phases/approval_test.cc backups/backup_test.cc rolling/batch_test.cc
    planning/checks_test.cc phases/companions_test.cc rolling/election_test.cc
    node/engine_outage_test.cc rollback/failed_rollback_test.cc node/failing_test.cc phases/finishing_test.cc
    backups/former_test.cc rollback/fresh_cluster_test.cc gate/from_files_test.cc full_restart/full_stop_test.cc
    gate/gates_test.cc planning/grouping_test.cc hooks/hooks_test.cc drain/host_locks_test.cc
    rollback/changed_objects_test.cc rollback/dead_ends_test.cc drain/drain_test.cc planning/inventory_test.cc phases/leaving_test.cc planning/majors_test.cc
    phases/downtime_test.cc planning/dashboards_owner_test.cc planning/match_test.cc gate/recheck_test.cc planning/agent_protocol_test.cc
    gate/opening_test.cc planning/own_repository_test.cc planning/paths_test.cc planning/plan_test.cc rollback/refill_test.cc
    node/recovering_test.cc planning/rehearsal_test.cc node/renamed_test.cc
    planning/restorable_test.cc
    planning/repository_setup_test.cc rolling/restart_test.cc planning/restore_test.cc rollback/rollback_loss_test.cc
    rollback/left_to_owner_test.cc rollback/rollback_test.cc phases/said_test.cc service/services_test.cc
    planning/sharing_test.cc health/silence_test.cc phases/stale_test.cc state_samples.cc state_samples_kinds.cc
    state_samples_undo.cc
    state_table.cc state_table_test.cc step_test.cc phases/telling_test.cc rollback/undo_basis_test.cc planning/version_test.cc
    rolling/voting_test.cc phases/waits_test.cc
    gate/evidence_test.cc phases/interrupting_test.cc gate/membership_test.cc node/node_state_test.cc
    phases/red_indexes_test.cc repair/repair_advice_test.cc repair/repair_test.cc
    returning/safeguards_test.cc phases/snapshotting_test.cc planning/wanted_image_test.cc rollback/snapshot_inventory_test.cc
    returning/node_return_test.cc gate/repeated_checks_test.cc node/goals_test.cc health/serving_test.cc trial/trial_verdict_test.cc
  DEPENDS drover_world_builder drover_index_calls drover_rollout drover_base)

# Apart from the others, so that a mutation of route.cc needs only this one built.
drover_test(drover_route_test unit SOURCES route/route_test.cc DEPENDS drover_rollout drover_base)
