# drover_fuzz_target(NAME LIBRARY SOURCES...)
# The fuzz preset builds NAME_fuzz with libFuzzer from SOURCES only, because LIBRARY depends on much more.
# Other builds link it with LIBRARY, as a test that replays seeds/NAME.
function(drover_fuzz_target name library)
  add_executable(${name}_fuzz ${name}_fuzz.cc)
  if(DROVER_SANITIZER MATCHES fuzzer)
    list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE sources)
    target_sources(${name}_fuzz PRIVATE libfuzzer_entry.cc ${sources})
    # The linker drops functions that the target does not call, and with them their references to other sources.
    target_compile_options(${name}_fuzz PRIVATE -ffunction-sections -fdata-sections)
    target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer -Wl,--gc-sections,-z,start-stop-gc)
  else()
    target_sources(${name}_fuzz PRIVATE replay_main.cc)
    target_link_libraries(${name}_fuzz PRIVATE ${library})
    add_test(NAME fuzz_seeds_${name} COMMAND ${name}_fuzz ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${name})
    set_tests_properties(fuzz_seeds_${name} PROPERTIES LABELS unit TIMEOUT 60)
  endif()
  target_link_libraries(${name}_fuzz PRIVATE drover_options drover_shared_runtime)
endfunction()

drover_fuzz_target(answers drover_index_calls
  controller/jobs/rehearsal/answer_summary.cc controller/jobs/rehearsal/search_results.cc controller/opensearch/parse/json_access.cc)
drover_fuzz_target(container_http drover_docker agent/docker/container_http.cc common/base/status.cc)
drover_fuzz_target(engine_guard drover_docker agent/docker/engine_guard.cc)
drover_fuzz_target(image_editor drover_compose
  agent/compose/project/accounts.cc agent/compose/editing/image_editor.cc agent/compose/project/operator_environment.cc
  agent/compose/project/project_files.cc agent/compose/editing/traced_image.cc agent/compose/project/variables.cc agent/compose/project/yaml_lookup.cc
  agent/docker/engine.cc agent/docker/image_reference.cc agent/policy/policy.cc
  common/base/files.cc common/base/status.cc common/crypto/hash.cc)
drover_fuzz_target(mount_editor drover_compose
  agent/compose/editing/mount_editor.cc agent/compose/editing/yaml_text.cc agent/compose/project/yaml_lookup.cc
  agent/compose/project/discovery.cc agent/compose/project/outcome.cc agent/compose/project/project_files.cc
  agent/docker/engine.cc agent/policy/policy.cc
  common/base/files.cc common/base/status.cc common/base/words.cc)
target_link_libraries(mount_editor_fuzz PRIVATE drover_agent_proto_messages)
drover_fuzz_target(node_log drover_health common/health/log_line.cc common/health/node_log.cc common/base/words.cc)
drover_fuzz_target(node_metadata drover_volumes agent/volumes/node_metadata.cc)
drover_fuzz_target(search_file drover_cli
  common/base/quoting.cc common/base/status.cc
  controller/cli/curl_command.cc controller/cli/saved_requests.cc controller/cli/search_file.cc controller/cli/text_file.cc)
target_link_libraries(search_file_fuzz PRIVATE drover_control_proto_messages)
drover_fuzz_target(selector drover_base common/base/selector.cc common/base/status.cc)
drover_fuzz_target(variables drover_compose agent/compose/project/variables.cc common/base/status.cc)
drover_fuzz_target(windows drover_cluster_file
  common/base/files.cc common/base/secret_names.cc common/base/status.cc common/base/time_zone.cc controller/clusterfile/keys.cc
  controller/clusterfile/windows.cc controller/clusterfile/yaml_reader.cc controller/rollout/planning/windows.cc)
