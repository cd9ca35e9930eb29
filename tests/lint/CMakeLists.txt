# Checks of the sources, and tests of the scripts that CI runs.
drover_test(drover_proto_lint_test lint
  SOURCES proto_baseline_test.cc proto_files.cc proto_style_test.cc
  DEPENDS drover_agent_proto drover_control_proto drover_store_proto)
drover_test(drover_tree_lint_test lint
  SOURCES docs_lint_test.cc include_lint_test.cc tree.cc tree_lint_test.cc unity_lint_test.cc)
add_test(NAME test_script COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/test_script_test.py)
add_test(NAME manual COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py)
add_test(NAME guide_form COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/guide_form_test.py)
add_test(NAME setup_script COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/setup_script_test.py)
add_test(NAME report_of_benchmarks COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench_report_test.py)
set_tests_properties(report_of_benchmarks setup_script test_script manual guide_form PROPERTIES LABELS lint TIMEOUT 120)
# How --help shows default values depends on the version of CLI11; the page has that of Debian 12.
if(CLI11_VERSION VERSION_LESS 2.2)
  add_test(NAME command_reference COMMAND ${PROJECT_SOURCE_DIR}/scripts/command-reference --check --bin ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(command_reference PROPERTIES LABELS lint TIMEOUT 120)
endif()

# These need the tools of `scripts/setup lint`.
add_test(NAME lint_new_files COMMAND ${PROJECT_SOURCE_DIR}/scripts/lint --build ${PROJECT_BINARY_DIR})
set_tests_properties(lint_new_files PROPERTIES LABELS lint TIMEOUT 1800 RUN_SERIAL TRUE)
add_test(NAME lint_script COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint_script_test.py)
add_test(NAME prometheus_rules COMMAND promtool test rules drover.rules.test.yml
         WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/deploy/prometheus)
set_tests_properties(lint_script prometheus_rules PROPERTIES LABELS lint TIMEOUT 300)
