drover_test(drover_campaign_test unit TIMEOUT 300
  SOURCES asking_test.cc campaign_world.cc earlier_waves_test.cc expected_test.cc followers_test.cc gates_test.cc property_test.cc step_test.cc
  DEPENDS drover_campaign drover_rollout drover_base)
# It plays thousands of campaigns.
target_compile_options(drover_campaign_test PRIVATE -O2)
target_compile_definitions(drover_campaign_test PRIVATE DROVER_SAMPLE_STEP=${sample_step})
