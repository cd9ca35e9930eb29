drover_test(docker_test unit
  SOURCES container_test.cc create_request_test.cc engine_client_test.cc engine_guard_test.cc engine_json_test.cc image_reference_test.cc log_frames_test.cc
          podman_test.cc fake_engine_server.cc ${PROJECT_SOURCE_DIR}/tests/unit/opensearch/http_server.cc
  DEPENDS drover_docker)
