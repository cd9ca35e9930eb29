drover_test(fleet_test unit
  SOURCES admin_test.cc authority_test.cc convert_test.cc enrolment_test.cc fleet_fixture.cc
          host_table_test.cc identity_test.cc order_test.cc output_upload_test.cc query_test.cc stream_test.cc
  DEPENDS drover_fleet drover_memory_store)
