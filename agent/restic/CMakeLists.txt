drover_room(drover_restic
  SOURCES download.cc repository.cc restore.cc restore_plan.cc serve.cc task.cc upload.cc
  DEPENDS drover_agent_local drover_compose drover_volumes drover_docker drover_policy drover_process drover_base)
