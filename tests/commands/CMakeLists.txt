# The real CLI and controller on the simulator's hosts and clusters. See README.md.
add_library(drover_installation OBJECT installation.cc site.cc site_cluster.cc site_copier.cc site_hosts.cc virtual_time.cc)
target_link_libraries(drover_installation PUBLIC drover_cli drover_api drover_cluster_file drover_simulated_world
                      PRIVATE drover_options)

# The linker sends the calls of Executor::Post and PostKeyed to virtual_time.cc.
set(post _ZN6drover8Executor4PostESt8functionIFvvEENSt6chrono8durationIlSt5ratioILl1ELl1000EEEE)
set(post_keyed _ZN6drover8Executor9PostKeyedERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEESt8functionIFvvEE)
target_link_options(drover_installation INTERFACE LINKER:--wrap=${post} LINKER:--wrap=${post_keyed})
target_compile_definitions(drover_installation PRIVATE DROVER_POST="${post}" DROVER_POST_KEYED="${post_keyed}")

add_executable(drover_commands describe.cc generator.cc goals.cc main.cc oracle.cc output.cc owner.cc player.cc sequence.cc)
target_link_libraries(drover_commands PRIVATE drover_options drover_installation drover_shared_runtime CLI11::CLI11 ${DROVER_TCMALLOC})

file(GLOB cases CONFIGURE_DEPENDS cases/*.txt)
foreach(path IN LISTS cases)
  cmake_path(GET path STEM name)
  add_test(NAME commands_${name} COMMAND drover_commands ${path})
  set_tests_properties(commands_${name} PROPERTIES LABELS "unit;commands" TIMEOUT 300)
endforeach()
# Sanitized builds are not optimized, and their sample is too small to apply every rule.
set(seeds --seeds 100 --all-rules)
if(DROVER_SANITIZER)
  set(seeds --seeds 10)
endif()
foreach(first 1 101)
  add_test(NAME commands_from_seed_${first} COMMAND drover_commands --from ${first} ${seeds})
  set_tests_properties(commands_from_seed_${first} PROPERTIES LABELS "simulation;commands" TIMEOUT 1800)
endforeach()
