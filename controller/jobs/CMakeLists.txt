# Separate, so that the converters can use it without linking the jobs.
drover_room(drover_messages SOURCES messages.cc DEPENDS drover_rpc drover_control_proto drover_base)

drover_room(drover_jobs
  SOURCES
    cluster_looks.cc
    cluster_survey.cc
    discover.cc
    discovery.cc
    fleet_search.cc
    found_nodes.cc
    host_look.cc
    index_reindex.cc
    leftovers.cc
    node_endpoints.cc
    node_groups.cc
    rehearsal_host.cc
    rehearsal_run.cc
    reindex_care.cc
    reindex_run.cc
    restore_run.cc
    seed_groups.cc
    selection.cc
  DEPENDS drover_messages drover_driver drover_opensearch drover_rollout drover_rpc drover_control_proto drover_base)
