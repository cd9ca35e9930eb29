drover_room(drover_attention
  SOURCES campaigns.cc clusters.cc dashboards.cc drains.cc evaluate.cc held_back.cc infrastructure.cc metrics.cc nodes.cc rollouts.cc unkept_writes.cc
  DEPENDS drover_rollout drover_metrics drover_control_proto drover_base)
