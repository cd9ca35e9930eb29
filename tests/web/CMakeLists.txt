# The page in headless Chromium, served by drover-web, with a mock fleet.
# Where Chromium or another of their tools is not installed they are skipped and say so.
function(drover_page_test name label script)
  add_test(NAME web_${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
  set_tests_properties(web_${name} PROPERTIES LABELS ${label} TIMEOUT 300 SKIP_RETURN_CODE 77 RESOURCE_LOCK browser)
endfunction()

if(DROVER_LINT_TESTS)
  drover_page_test(lint lint lint)
endif()
foreach(suite look steer live overview plan wording)
  drover_page_test(${suite}_served web ${suite}_test)
  set_tests_properties(web_${suite}_served PROPERTIES ENVIRONMENT "DROVER_WEB=$<TARGET_FILE:drover-web>")
endforeach()

# The real programs, Prometheus and a browser on the mock fleet.
if(TARGET drover-web)
  drover_page_test(end_to_end web end_to_end_test)
  drover_page_test(drain web drain_test)
  drover_page_test(current web current_test)
  set_tests_properties(web_end_to_end web_drain web_current PROPERTIES TIMEOUT 900 ENVIRONMENT "DROVER_BIN=$<TARGET_FILE_DIR:drover-web>")
endif()

# The page before the lab's fleet.
if(TARGET drover-web)
  add_test(NAME web_lab COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lab_test.py)
  set_tests_properties(web_lab PROPERTIES LABELS lab-all TIMEOUT 900 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE
                       FIXTURES_REQUIRED lab ENVIRONMENT "DROVER_BIN=$<TARGET_FILE_DIR:drover-web>")
endif()
