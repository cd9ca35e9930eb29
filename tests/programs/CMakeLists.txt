# The real programs as processes, without Docker: controllers, an agent and the drover command on loopback.
function(drover_programs_test name)
  drover_test(${name} unit TIMEOUT 120 SOURCES ${name}.cc programs.cc DEPENDS drover_process)
  add_dependencies(${name} drover drover-agent drover-controller)
endfunction()

drover_programs_test(two_controllers_test)
drover_programs_test(backup_program_test)
drover_programs_test(open_files_test)

add_test(NAME join_tokens COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/join_tokens_test.py ${PROJECT_BINARY_DIR}/bin)
add_test(NAME install_into_prefix
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py ${CMAKE_COMMAND} ${PROJECT_BINARY_DIR})
set_tests_properties(install_into_prefix join_tokens PROPERTIES LABELS unit TIMEOUT 300)

foreach(name attention guides mail released_database restic single_host)
  add_test(NAME ${name}_programs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${PROJECT_BINARY_DIR}/bin)
  set_tests_properties(${name}_programs PROPERTIES LABELS unit TIMEOUT 300)
endforeach()
add_test(NAME hook_examples COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/hook_examples_test.py)
set_tests_properties(hook_examples PROPERTIES LABELS unit TIMEOUT 300)
set_tests_properties(restic_programs single_host_programs hook_examples PROPERTIES SKIP_RETURN_CODE 77)
