# Each test starts one server for all its cases.
set(contract ${PROJECT_SOURCE_DIR}/tests/contract)
add_executable(drover_postgres_test cutting_proxy.cc lease_test.cc
  ${contract}/campaign_contract.cc ${contract}/store_contract.cc ${contract}/token_contract.cc)
target_link_libraries(drover_postgres_test PRIVATE drover_options drover_lifecycle drover_store drover_shared_runtime
  drover_build_version GTest::gmock GTest::gtest_main)

add_test(NAME postgres_store
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/server.py $<TARGET_FILE:drover_postgres_test>)
add_test(NAME postgres_programs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/programs_test.py ${PROJECT_BINARY_DIR}/bin)
add_test(NAME postgres_takeover COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/takeover_test.py ${PROJECT_BINARY_DIR}/bin)
set_tests_properties(postgres_store PROPERTIES LABELS contract TIMEOUT 600 SKIP_RETURN_CODE 77)
set_tests_properties(postgres_programs postgres_takeover PROPERTIES LABELS unit TIMEOUT 600 SKIP_RETURN_CODE 77)
