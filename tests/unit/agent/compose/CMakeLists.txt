drover_test(compose_test unit
  SOURCES
    as_started_test.cc cold_copy_test.cc compose_cli_test.cc compose_config_test.cc discovery_test.cc edits_test.cc
    examine_test.cc foresee_test.cc image_editor_test.cc image_refusals_test.cc leftovers_test.cc looks_test.cc outcome_test.cc
    compare_test.cc containment_test.cc hook_runner_test.cc host_processes_test.cc local_images_test.cc mount_identity_test.cc
    project_files_test.cc public_projects_test.cc reads_test.cc rehearsals_test.cc build_time_test.cc shared_version_test.cc shell_variables_test.cc
    node_runs_test.cc path_faults_test.cc signal_relay_test.cc trial_test.cc variables_test.cc verbs_test.cc volume_verbs_test.cc way_back_test.cc
  DEPENDS drover_compose)
drover_test(dashboards_probe_test unit
  SOURCES dashboards_probe_test.cc ${PROJECT_SOURCE_DIR}/tests/unit/opensearch/http_server.cc
  DEPENDS drover_compose)
drover_test(closing_test unit SOURCES closing_test.cc DEPENDS drover_compose)
drover_test(field_differences_test unit SOURCES field_differences_test.cc DEPENDS drover_compose)
drover_test(container_return_test unit SOURCES return/container_return_test.cc DEPENDS drover_compose)
drover_test(move_test unit SOURCES move/mount_editor_test.cc move/staged_copy_test.cc DEPENDS drover_compose)
