# Cases on real Docker Engines and real OpenSearch nodes. Each case is a test of its own in ctest, one after the other; the
# lab and its clusters live on between them (lab_fixture.h), and `lab_down` at the end takes them away.
#   label lab      the quick set
#   label lab-all  the rest
add_test(NAME lab_unit COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/lab_unit_test.py)
set_tests_properties(lab_unit PROPERTIES LABELS unit TIMEOUT 60)

add_test(NAME lab_down COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lab down)
set_tests_properties(lab_down PROPERTIES LABELS "lab;lab-all" FIXTURES_CLEANUP lab RUN_SERIAL TRUE TIMEOUT 300)

add_test(NAME lab_scenario_unit COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/scenario_unit_test.py)
add_test(NAME lab_walk_unit COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/walk_unit_test.py)
set_tests_properties(lab_scenario_unit lab_walk_unit PROPERTIES LABELS unit TIMEOUT 60)

# drover_lab_script(NAME LABEL SCRIPT ARGUMENTS...): a lab case in Python.
function(drover_lab_script name label script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 1800 RUN_SERIAL TRUE FIXTURES_REQUIRED lab
                                          SKIP_RETURN_CODE 77)
endfunction()

drover_lab_script(lab_isolation lab isolation_test.py)
drover_lab_script(lab_closed_ports lab closed_ports_test.py ${PROJECT_BINARY_DIR}/bin PlainTest)
foreach(name Plain Secured Canary)
  drover_lab_script(lab_closed_ports_${name} lab-all closed_ports_test.py ${PROJECT_BINARY_DIR}/bin Long${name}Test)
endforeach()
drover_lab_script(lab_failover lab-all failover_test.py ${PROJECT_BINARY_DIR}/bin)
drover_lab_script(lab_from_files lab-all from_files_test.py ${PROJECT_BINARY_DIR}/bin)
foreach(name Auto Window)
  drover_lab_script(lab_shared_repository_${name} lab-all shared_repository_test.py ${PROJECT_BINARY_DIR}/bin Long${name}Test)
endforeach()
drover_lab_script(lab_move_data lab-all move_data_test.py ${PROJECT_BINARY_DIR}/bin)
drover_lab_script(lab_load_balancer lab-all load_balancer_test.py ${PROJECT_BINARY_DIR}/bin)
foreach(name SharedHosts OneHost ClosedPorts)
  drover_lab_script(lab_maintenance_${name} lab-all host_maintenance_test.py ${PROJECT_BINARY_DIR}/bin Long${name}Test)
endforeach()
drover_lab_script(lab_single_host lab single_host_test.py ${PROJECT_BINARY_DIR}/bin OwnProjectTest)
drover_lab_script(lab_single_host_official lab-all single_host_test.py ${PROJECT_BINARY_DIR}/bin LongOfficialSampleTest)
drover_lab_script(lab_single_host_faults lab-all single_host_test.py ${PROJECT_BINARY_DIR}/bin LongFaultTest)
# scenario_unit_test.py checks what these seeds cover.
set(quick_scenarios 152 428 637)
foreach(seed ${quick_scenarios})
  drover_lab_script(lab_scenario_${seed} lab lab scenario run ${seed} --strict --bin ${PROJECT_BINARY_DIR}/bin)
endforeach()
foreach(name secured-tier-1 secured-tier-2 secured-tier-3 major-tier-3)
  drover_lab_script(lab_scenario_${name} lab-all lab scenario run ${name} --strict --bin ${PROJECT_BINARY_DIR}/bin)
endforeach()

if(NOT DROVER_SANITIZER)
  drover_lab_script(lab_ansible_role lab ../packages/ansible_role_test.py ${PROJECT_BINARY_DIR})
  # packages_quick builds the packages.
  set_tests_properties(lab_ansible_role PROPERTIES DEPENDS packages_quick ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR})
endif()

add_library(drover_lab_fixture STATIC lab_fixture.cc fault_fixture.cc roll_fixture.cc way_back_fixture.cc)
target_link_libraries(drover_lab_fixture PUBLIC drover_process PRIVATE drover_options)
target_include_directories(drover_lab_fixture PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_definitions(drover_lab_fixture PRIVATE DROVER_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                           DROVER_BINARY_DIR="${PROJECT_BINARY_DIR}")

# drover_lab_test(NAME LABEL SOURCES...): cases of suites that are called Long… always have the label lab-all.
function(drover_lab_test name label)
  add_executable(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE drover_options drover_lab_fixture drover_shared_runtime GTest::gmock
                        GTest::gtest_main)
  target_compile_definitions(${name} PRIVATE DROVER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  add_dependencies(${name} drover drover-agent drover-controller)
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST TEST_FILTER -Long*
                       PROPERTIES LABELS ${label} TIMEOUT 900 RUN_SERIAL TRUE FIXTURES_REQUIRED lab)
  gtest_discover_tests(${name} DISCOVERY_MODE PRE_TEST TEST_FILTER Long*
                       PROPERTIES LABELS lab-all TIMEOUT 900 RUN_SERIAL TRUE FIXTURES_REQUIRED lab)
endfunction()

drover_lab_test(drover_lab_programs_test lab programs_test.cc)
drover_lab_test(drover_lab_enrolment_test lab enrolment_test.cc)
drover_lab_test(drover_lab_refusal_test lab refusal_test.cc)
drover_lab_test(drover_lab_endpoint_test lab endpoint_test.cc)
drover_lab_test(drover_lab_many_clusters_test lab-all many_clusters_test.cc)
drover_lab_test(drover_lab_campaign_test lab campaign_test.cc)
drover_lab_test(drover_lab_roll_test lab roll_test.cc)
drover_lab_test(drover_lab_restart_test lab restart_test.cc)
drover_lab_test(drover_lab_same_again_test lab-all same_again_test.cc)
drover_lab_test(drover_lab_drift_test lab drift_test.cc)
drover_lab_test(drover_lab_real_projects_test lab-all real_projects_test.cc)
drover_lab_test(drover_lab_small_cluster_test lab-all small_cluster_test.cc)
drover_lab_test(drover_lab_copies_test lab copies_test.cc)
drover_lab_test(drover_lab_batches_test lab batches_test.cc)
drover_lab_test(drover_lab_hops_test lab hops_test.cc)
drover_lab_test(drover_lab_refusal_more_test lab refusal_more_test.cc)
drover_lab_test(drover_lab_remedy_test lab-all remedy_test.cc)
drover_lab_test(drover_lab_companion_test lab-all companion_test.cc)
drover_lab_test(drover_lab_service_test lab-all service_test.cc)
drover_lab_test(drover_lab_major_test lab major_test.cc)
drover_lab_test(drover_lab_reindex_test lab-all reindex_test.cc)
drover_lab_test(drover_lab_snapshot_test lab-all snapshot_test.cc)
drover_lab_test(drover_lab_full_stop_test lab full_stop_test.cc)
drover_lab_test(drover_lab_rollback_test lab rollback_test.cc)
drover_lab_test(drover_lab_dead_ends_test lab dead_ends_test.cc)
drover_lab_test(drover_lab_rehearse_test lab-all rehearse_test.cc)
drover_lab_test(drover_lab_snapshot_trouble_test lab snapshot_trouble_test.cc)
drover_lab_test(drover_lab_restore_end_test lab-all restore_end_test.cc)
drover_lab_test(drover_lab_damage_test lab damage_test.cc)
drover_lab_test(drover_lab_own_hosts_test lab own_hosts_test.cc)
drover_lab_test(drover_lab_fault_kill_test lab fault_kill_test.cc)
drover_lab_test(drover_lab_fault_host_test lab-all fault_host_test.cc)
drover_lab_test(drover_lab_fault_prepare_test lab-all fault_prepare_test.cc)
drover_lab_test(drover_lab_fault_member_test lab fault_member_test.cc)
drover_lab_test(drover_lab_fault_adopt_test lab fault_adopt_test.cc)
drover_lab_test(drover_lab_fault_clock_test lab fault_clock_test.cc)
