# Benchmarks are built on demand (ninja drover_bench_store).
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

# drover_bench_case(NAME ARGUMENTS...): a small run of scripts/bench as a long case. A limit needs a record of the same size.
function(drover_bench_case name)
  add_test(NAME bench_${name} COMMAND ${PROJECT_SOURCE_DIR}/scripts/bench ${name} ${ARGN})
  set_tests_properties(bench_${name} PROPERTIES LABELS lab-all TIMEOUT 3600 RUN_SERIAL TRUE FIXTURES_REQUIRED lab
                       ENVIRONMENT DROVER_BENCH_LOG=${CMAKE_CURRENT_BINARY_DIR}/${name}.log)
endfunction()

if(DROVER_LAB_TESTS)
  foreach(name hosts local postgres recovery roll tunnel verdict)
    drover_bench_case(${name} --runs 1)
  endforeach()
  drover_bench_case(backup --runs 1 --gigabytes 0.4)
  drover_bench_case(commands --seeds 20)
  drover_bench_case(copy --gigabytes 0.3)
  drover_bench_case(downtime --runs 1 --gigabytes 0.4)
  drover_bench_case(failover --runs 1 --hosts 100)
  drover_bench_case(fleet --hosts 2000 --clusters 20 --rollouts 200)
  drover_bench_case(keep_writes)
  drover_bench_case(page)
  drover_bench_case(polling)
  drover_bench_case(rehearsal --gigabytes 0.4)
endif()
