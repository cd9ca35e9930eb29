# Simulated hosts and a cluster, which tests/commands uses too.
add_library(drover_simulated_world STATIC
  promises.cc scenario.cc scenario_text.cc sim_agent.cc sim_backups.cc sim_boot.cc sim_clients.cc sim_cluster.cc sim_cluster_view.cc
  sim_companion.cc sim_file.cc sim_former.cc sim_hooks.cc sim_host.cc sim_images.cc sim_rest.cc sim_safeguards.cc sim_snapshots.cc
  sim_copy.cc sim_network.cc sim_volumes.cc standbys/setup.cc world_faults.cc)
target_link_libraries(drover_simulated_world
  PUBLIC drover_convert drover_driver drover_opensearch drover_store drover_rollout drover_base PRIVATE drover_options)

# The engine, the driver and the store in that world, with an operator.
add_library(drover_simulation STATIC
  campaigns/controller.cc campaigns/controller_terms.cc campaigns/coordinator.cc campaigns/gates.cc campaigns/judge.cc campaigns/operator.cc
  campaigns/run.cc campaigns/scenario.cc campaigns/site.cc
  hosts/controller.cc hosts/machine.cc hosts/run.cc hosts/scenario.cc offers.cc
  standbys/database.cc standbys/group.cc standbys/machine.cc standbys/machine_lease.cc run_standbys.cc
  run_checks.cc run_clients.cc run_faults.cc run_owner.cc run_repair.cc run_undo.cc sim_controller.cc sim_reach.cc
  sim_world.cc simulation.cc)
target_link_libraries(drover_simulation PUBLIC drover_simulated_world PRIVATE drover_options)

drover_optimize(drover_simulated_world drover_simulation)

add_executable(drover_simulate simulate_main.cc)
target_link_libraries(drover_simulate PRIVATE drover_options drover_simulation
                      drover_shared_runtime CLI11::CLI11 ${DROVER_TCMALLOC})

# A case takes about 30 s. scripts/test runs them at the lowest priority, so one gets no core while the browser uses both.
drover_test(drover_simulation_test simulation TIMEOUT 1800
  SOURCES campaigns_test.cc crash_points_test.cc external_files_test.cc found_test.cc hooks_test.cc
    hosts_test.cc late_stop_test.cc owner_test.cc promises_test.cc
    regressions_rollback_test.cc regressions_takeover_test.cc regressions_test.cc
    simulation_test.cc standbys_test.cc
  DEPENDS drover_simulation)
target_compile_definitions(drover_simulation_test PRIVATE DROVER_SAMPLE_STEP=${sample_step})

# Each break of mutations.json still fits the code that it breaks.
add_test(NAME mutations_fit COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/scripts/mutate --check)
set_tests_properties(mutations_fit PROPERTIES LABELS lint TIMEOUT 60)
