# The real CLI and controller, on fake hosts and a fake clock. See docs/internals/simulation.md.
drover_test(drover_nights_test simulation TIMEOUT 300
  SOURCES cases_test.cc fake_cluster.cc fake_hosts.cc installation.cc oracle.cc site.cc virtual_time.cc year_test.cc
  DEPENDS drover_cli drover_api drover_cluster_file drover_memory_store)
set_target_properties(drover_nights_test PROPERTIES UNITY_BUILD "${unity}")

# The linker sends the calls of Executor::Post and PostKeyed to virtual_time.cc.
set(post _ZN6drover8Executor4PostESt8functionIFvvEENSt6chrono8durationIlSt5ratioILl1ELl1000EEEE)
set(post_keyed _ZN6drover8Executor9PostKeyedERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEESt8functionIFvvEE)
target_link_options(drover_nights_test PRIVATE LINKER:--wrap=${post} LINKER:--wrap=${post_keyed})
target_compile_definitions(drover_nights_test PRIVATE DROVER_POST="${post}" DROVER_POST_KEYED="${post_keyed}")
