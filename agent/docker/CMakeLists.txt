drover_room(drover_docker
  SOURCES
    container_fields.cc create_container.cc create_request.cc dry_run.cc guard_scope.cc
    container_http.cc engine.cc exec.cc engine_api.cc engine_client.cc engine_guard.cc engine_http.cc engine_json.cc engine_process.cc
    image_reference.cc image_store.cc listening_ports.cc log_frames.cc polled_signals.cc process_tree.cc
    registry_config.cc tar_names.cc volumes/volume_calls.cc
  DEPENDS drover_base drover_crypto)
