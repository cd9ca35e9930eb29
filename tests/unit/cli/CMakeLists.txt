drover_test(cli_test unit
  SOURCES
    args_test.cc campaign_test.cc checks_test.cc completion_test.cc context_test.cc events_test.cc fake_control.cc index_test.cc
    leftovers_test.cc local_test.cc member_grid_test.cc operator_test.cc plan_test.cc rehearse_test.cc restore_test.cc rollout_list_test.cc search_file_test.cc several_test.cc snapshot_test.cc table_test.cc
    examples_test.cc facts_test.cc protocol_test.cc text_file_test.cc text_test.cc unattended_test.cc watch_test.cc wrong_command_test.cc
  DEPENDS drover_cli)
drover_test(host_add_test unit SOURCES admin_certificate_test.cc host_add_plan_test.cc host_add_ssh_test.cc DEPENDS drover_cli)
