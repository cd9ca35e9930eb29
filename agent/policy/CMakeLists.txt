drover_room(drover_policy SOURCES hooks.cc policy.cc policy_file.cc DEPENDS drover_base drover_yaml drover_docker)
