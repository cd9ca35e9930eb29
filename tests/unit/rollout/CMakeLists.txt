add_library(drover_world_builder STATIC harness.cc service_runs.cc shared_world.cc undo_runs.cc world_builder.cc)
target_link_libraries(drover_world_builder PUBLIC drover_rollout GTest::gtest PRIVATE drover_options)

file(GLOB DROVER_CHECK_TESTS CONFIGURE_DEPENDS checks/p[0-9]*_test.cc)
drover_test(drover_rollout_test unit
  SOURCES ${DROVER_CHECK_TESTS}
    access_change_test.cc adopt_test.cc approval_test.cc backup_test.cc batch_test.cc checks_test.cc companions_test.cc election_test.cc
    engine_outage_test.cc failed_rollback_test.cc failing_test.cc finishing_test.cc
    former_test.cc fresh_cluster_test.cc from_files_test.cc full_stop_test.cc gates_test.cc grouping_test.cc hooks_test.cc host_locks_test.cc
    dead_ends_test.cc drain_test.cc inventory_test.cc leaving_test.cc majors_test.cc match_test.cc recheck_test.cc
    opening_test.cc own_repository_test.cc paths_test.cc plan_test.cc refill_test.cc recovering_test.cc rehearsal_test.cc renamed_test.cc
    restorable_test.cc
    repository_setup_test.cc restart_test.cc restore_test.cc rollback_loss_test.cc left_to_owner_test.cc rollback_test.cc said_test.cc services_test.cc
    sharing_test.cc silence_test.cc stale_test.cc state_samples.cc state_samples_kinds.cc state_samples_undo.cc
    state_table.cc state_table_test.cc step_test.cc telling_test.cc undo_basis_test.cc version_test.cc voting_test.cc waits_test.cc
    evidence_test.cc interrupting_test.cc membership_test.cc node_state_test.cc
    red_indexes_test.cc repair_advice_test.cc repair_test.cc
    safeguards_test.cc snapshotting_test.cc wanted_image_test.cc snapshot_inventory_test.cc
    node_return_test.cc repeated_checks_test.cc goals_test.cc serving_test.cc trial_verdict_test.cc
  DEPENDS drover_world_builder drover_index_calls drover_rollout drover_base)

# Apart from the others, so that a mutation of route.cc needs only this one built.
drover_test(drover_route_test unit SOURCES route_test.cc DEPENDS drover_rollout drover_base)
