drover_room(drover_compose
  SOURCES
    accounts.cc answer.cc cli_credentials.cc compose_cli.cc compose_config.cc compose_verbs.cc container_place.cc
    compare.cc field_differences.cc host_processes.cc writable_layer.cc
    discovery.cc edits.cc examine.cc find_processes.cc foresee.cc image_editor.cc kept_files.cc leftovers.cc look.cc
    make_host_verbs.cc mount_identity.cc next_container.cc operator_environment.cc outcome.cc project_catalog.cc project_files.cc
    rehearsals.cc report.cc settle.cc shared_place.cc shell_variables.cc signal_relay.cc stopped_folder.cc traced_image.cc variables.cc
    verb_copy.cc verb_pull.cc verb_service.cc verb_set_image.cc verb_up.cc verb_volume.cc watch.cc yaml_lookup.cc
  DEPENDS drover_base drover_crypto drover_process drover_docker drover_volumes drover_policy drover_agent_proto)
