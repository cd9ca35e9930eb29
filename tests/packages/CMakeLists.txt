add_test(NAME packages_quick COMMAND ${PROJECT_SOURCE_DIR}/scripts/check-packages ${PROJECT_BINARY_DIR} --quick)
add_test(NAME packages_all COMMAND ${PROJECT_SOURCE_DIR}/scripts/check-packages ${PROJECT_BINARY_DIR})
set_tests_properties(packages_quick packages_all PROPERTIES RUN_SERIAL TRUE FIXTURES_REQUIRED lab SKIP_RETURN_CODE 77)
set_tests_properties(packages_quick PROPERTIES LABELS lab TIMEOUT 900)
set_tests_properties(packages_all PROPERTIES LABELS lab-all TIMEOUT 3600)

add_test(NAME packages_build COMMAND flock ${PROJECT_BINARY_DIR}/.lock ninja -C ${PROJECT_BINARY_DIR} package)
set_tests_properties(packages_build PROPERTIES LABELS lab-all RUN_SERIAL TRUE FIXTURES_SETUP packages TIMEOUT 900)
foreach(suite ClusterTest HostsTest)
  add_test(NAME lab_host_add_${suite} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/host_add_test.py ${PROJECT_BINARY_DIR} ${suite})
  set_tests_properties(lab_host_add_${suite} PROPERTIES LABELS lab-all RUN_SERIAL TRUE FIXTURES_REQUIRED "lab;packages"
                       SKIP_RETURN_CODE 77 TIMEOUT 1800 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lab)
endforeach()
add_test(NAME lab_first_months COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/first_months_test.py ${PROJECT_BINARY_DIR} LongTest)
add_test(NAME lab_lost_access COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/first_months_test.py ${PROJECT_BINARY_DIR} AccessTest)
set_tests_properties(lab_first_months lab_lost_access PROPERTIES LABELS lab-all RUN_SERIAL TRUE FIXTURES_REQUIRED "lab;packages"
                     SKIP_RETURN_CODE 77 TIMEOUT 3600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lab)
add_test(NAME lab_host_add COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/host_add_test.py ${PROJECT_BINARY_DIR}
                                   HostsTest.test_a_remote_admin_needs_no_sudo)
set_tests_properties(lab_host_add PROPERTIES LABELS lab RUN_SERIAL TRUE FIXTURES_REQUIRED "lab;packages" SKIP_RETURN_CODE 77
                     TIMEOUT 1800 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lab)
foreach(suite FleetTest SingleHostTest)
  add_test(NAME lab_previous_release_${suite}
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/previous_release_test.py ${PROJECT_BINARY_DIR} ${suite})
  set_tests_properties(lab_previous_release_${suite} PROPERTIES LABELS lab-all RUN_SERIAL TRUE FIXTURES_REQUIRED "lab;packages"
                       SKIP_RETURN_CODE 77 TIMEOUT 3600 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lab)
endforeach()
