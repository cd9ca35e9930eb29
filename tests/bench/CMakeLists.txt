# Benchmarks are built on demand (ninja drover_bench_store) and are no part of ctest.
find_package(benchmark CONFIG QUIET)
if(benchmark_FOUND)
  drover_program(drover_bench_store shared SOURCES store_bench.cc DEPENDS drover_store)
  target_link_libraries(drover_bench_store PRIVATE benchmark::benchmark)
  drover_program(drover_bench_plan shared SOURCES plan_bench.cc DEPENDS drover_rollout)
  target_link_libraries(drover_bench_plan PRIVATE benchmark::benchmark)
  set_target_properties(drover_bench_store drover_bench_plan PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

drover_program(drover_bench_copy shared SOURCES copy_bench.cc DEPENDS drover_volumes)
set_target_properties(drover_bench_copy PROPERTIES EXCLUDE_FROM_ALL ON)

# Always built, because the test web_end_to_end uses it.
drover_program(drover_bench_fleet shared
  SOURCES fleet/fleet_play.cc fleet/host_words.cc fleet/identities.cc fleet/main.cc fleet/played_agent.cc
          fleet/played_docker.cc fleet/questions.cc fleet/scores.cc
  DEPENDS drover_session drover_fleet drover_store drover_control_proto drover_rpc drover_crypto
          ${DROVER_TCMALLOC})

drover_program(drover_bench_page shared
  SOURCES page/main.cc ../unit/web/client.cc ../unit/web/fake_controller.cc
  DEPENDS drover_web_server drover_api)
set_target_properties(drover_bench_page PROPERTIES EXCLUDE_FROM_ALL ON)
