# The shipped service's command, night after night. See docs/internals/simulation.md.
drover_test(drover_nights_test simulation TIMEOUT 1800 SOURCES cases_test.cc oracle.cc site.cc year_test.cc
  DEPENDS drover_installation drover_memory_store)
target_compile_definitions(drover_nights_test PRIVATE DROVER_SAMPLE_STEP=${sample_step})
